/**
 * Checks the structural invariants of the IR. The checker establishes them and every rewrite must
 * preserve them, so a violation is a compiler bug rather than a user error.
 */

import { invariant } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
import type { Clause, Head, Literal } from './clause.ts';
import { widthOf } from './clause.ts';
import { evaluateInteger, parameterValues } from './constant.ts';
import { type Expression, subexpressions, variablesOf } from './expression.ts';
import { boundBy } from './pattern.ts';
import type { Channel, Program, Role } from './program.ts';
import { baseRole, roleNamed, type VisibleNames, visibleIn } from './schema.ts';
import { entersFamily } from './size.ts';
import { tickDependences, unstratifiableCycles } from './stratification.ts';

/**
 * Throws an `InvariantError` at the first violation. Its message states the invariant that failed.
 */
export function validateProgram(program: Program): void {
  uniqueNames('role', program.roles);
  uniqueNames('channel', program.channels);
  uniqueNames('parameter', program.parameters);
  uniqueNames('function', program.functions);
  const ids = program.roles.flatMap((role) => role.clauses.map((clause) => clause.id));
  invariant(new Set(ids).size === ids.length, 'clause ids are unique in the program');
  const channels = new Map(program.channels.map((channel) => [channel.name, channel]));
  for (const role of program.roles) validateRole(program, role, channels);
  for (const channel of program.channels) validateChannel(program, channel);
}

function uniqueNames(what: string, items: readonly { readonly name: string }[]): void {
  const seen = new Set<string>();
  for (const { name } of items) {
    invariant(!seen.has(name), `${what} \`${name}\` is declared once`);
    seen.add(name);
  }
}

function validateRole(program: Program, role: Role, channels: ReadonlyMap<string, Channel>): void {
  const values = parameterValues(program);
  for (const size of [role.size, role.parts]) {
    if (size === null) continue;
    const value = evaluateInteger(size, values);
    invariant(
      value.kind === 'ok' && value.value >= 1,
      `role \`${role.name}\` has at least one member and one partition`,
    );
  }
  invariant(
    role.groups === undefined ||
      (role.of === null && !role.external && (values.get(role.groups) ?? 0) >= 1),
    `role \`${role.name}\` has groups only as a base role, and then at least one`,
  );
  const owner = role.of === null ? undefined : roleNamed(program, role.of);
  invariant(
    role.of === null || owner?.of === null,
    `role \`${role.name}\` is a component of a base role`,
  );
  uniqueNames(`in \`${role.name}\` the relation`, role.relations);
  invariant(
    !role.external || role.clauses.length === 0,
    `external role \`${role.name}\` has no clauses`,
  );
  const visible = visibleIn(program, role);
  for (const clause of role.clauses) validateClause(program, role, clause, visible, channels);
  const [cycle] = unstratifiableCycles(tickDependences(role));
  invariant(
    cycle === undefined,
    `\`${role.name}\` has no unstratifiable cycle through \`${cycle?.dependence.from}\``,
  );
}

function validateClause(
  program: Program,
  role: Role,
  clause: Clause,
  visible: VisibleNames,
  channels: ReadonlyMap<string, Channel>,
): void {
  const { id, head, body } = clause;
  invariant(body.length > 0, `clause ${id} has a body`);
  const width = sum(head.args.map(widthOf));
  if (clause.kind === 'send') {
    const channel = channels.get(head.relation);
    invariant(channel !== undefined, `clause ${id} sends on a declared channel`);
    const isSender = channel.from === role.name || channel.from === baseRole(program, role.name);
    invariant(isSender, `clause ${id} sends on a channel from its role`);
    invariant(head.destination !== null, `clause ${id} has a destination`);
    invariant(width === channel.columns.length, `clause ${id} fills every column of its channel`);
  } else {
    const relation = visible.get(head.relation);
    invariant(relation?.kind === 'relation', `clause ${id} derives a relation of its role`);
    invariant(head.destination === null, `clause ${id} has no destination`);
    invariant(width === relation.columns.length, `clause ${id} fills every column of its head`);
  }
  for (const literal of body) validateLiteral(literal, id, visible);
  validateVariables(program, clause);
}

function validateLiteral(literal: Literal, id: string, visible: VisibleNames): void {
  if (literal.kind === 'condition' || literal.kind === 'bind') return;
  const { relation, args, at } = literal.atom;
  const found = visible.get(relation);
  invariant(found !== undefined, `\`${relation}\` is in scope in clause ${id}`);
  invariant(
    args.length === found.columns.length,
    `clause ${id} reads all columns of \`${relation}\``,
  );
  invariant(at === null, `clause ${id} reads \`${relation}\` without \`@\``);
}

/** Checks range restriction, and that no variable would be read as a parameter after printing. */
function validateVariables(program: Program, clause: Clause): void {
  const bound = new Set<string>();
  for (const literal of clause.body) {
    if (literal.kind === 'atom' || literal.kind === 'stable' || literal.kind === 'expired') {
      for (const name of literal.atom.args.flatMap(boundBy)) bound.add(name);
    }
  }
  const binds = clause.body.filter((literal) => literal.kind === 'bind');
  for (const _ of binds) {
    for (const { variable, value } of binds) {
      if (variablesOf(value).every((name) => bound.has(name))) bound.add(variable);
    }
  }
  for (const parameter of program.parameters) {
    invariant(
      !bound.has(parameter.name),
      `clause ${clause.id} has no variable named like parameter \`${parameter.name}\``,
    );
  }
  const used = [...headValues(clause.head), ...clause.body.flatMap(expressionsUsedBy)];
  for (const name of used.flatMap(variablesOf)) {
    invariant(bound.has(name), `\`${name}\` has a value in clause ${clause.id}`);
  }
  for (const expression of headValues(clause.head)) {
    invariant(!hasWildcard(expression), `the head of clause ${clause.id} has no wildcard`);
  }
}

function expressionsUsedBy(literal: Literal): readonly Expression[] {
  switch (literal.kind) {
    case 'negated':
      return literal.atom.args;
    case 'condition':
      return [literal.expression];
    case 'bind':
      return [literal.value];
    default:
      return [];
  }
}

function headValues(head: Head): readonly Expression[] {
  const args = head.args.flatMap((argument) =>
    argument.kind === 'plain' ? [argument.value] : argument.of,
  );
  return head.destination === null ? args : [head.destination, ...args];
}

function hasWildcard(expression: Expression): boolean {
  return expression.kind === 'wildcard' || subexpressions(expression).some(hasWildcard);
}

function validateChannel(program: Program, channel: Channel): void {
  const { name, from, to, route } = channel;
  const sender = roleNamed(program, from);
  const receiver = roleNamed(program, to);
  invariant(sender !== undefined && receiver !== undefined, `both ends of \`${name}\` are roles`);
  invariant(
    entersFamily(program, channel)
      ? channel.group !== undefined || channel.columns[0]?.type.kind === 'int'
      : channel.group === undefined,
    `\`${name}\` selects a group if and only if it enters a family`,
  );
  const isRouted = route.length > 0;
  invariant(
    isRouted === (receiver.parts !== null),
    `\`${name}\` has a route if and only if \`${to}\` is partitioned`,
  );
}
