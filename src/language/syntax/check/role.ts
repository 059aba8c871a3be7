/**
 * Checks roles and channels: sizes, components, groups, timers, constant facts, stratification and
 * routes.
 */

import { defaultLimits } from '../../../base/limits.ts';
import { isOperator } from '../../ir/buckets.ts';
import { evaluateInteger, parameterValues } from '../../ir/constant.ts';
import type { Expression } from '../../ir/expression.ts';
import { printHead } from '../../ir/print/clause.ts';
import { printExpression } from '../../ir/print/expression.ts';
import type { Channel, Role } from '../../ir/program.ts';
import { isExternal, roleNamed, visibleIn } from '../../ir/schema.ts';
import { entersFamily } from '../../ir/size.ts';
import { tickDependences, unstratifiableCycles } from '../../ir/stratification.ts';
import { type Column, INT, printType } from '../../ir/type.ts';
import { syntaxMessages } from '../messages.ts';
import { columnExpectation } from './atom.ts';
import { requireAtMost, requirePeriod } from './bounds.ts';
import { checkClause } from './clause.ts';
import {
  type Context,
  declarationSpan,
  type Environment,
  localDeclarationSpan,
  spanOf,
  termOfType,
} from './context.ts';
import { erase } from './erase.ts';
import { expectType, infer } from './infer.ts';
import { requireBound } from './range-restriction.ts';
import { idTerm } from './unification.ts';

export function checkRole(role: Role, context: Context): void {
  checkRoleHeader(role, context);
  for (const timer of role.timers) {
    requirePeriod(timer.periodMs, `the period of timer \`${timer.name}\``, context);
  }
  checkFacts(role, context);
  const visible = visibleIn(context.program, role);
  for (const clause of role.clauses) checkClause(clause, role, visible, context);
}

function checkRoleHeader(role: Role, context: Context): void {
  const { program, diagnostics } = context;
  const span = declarationSpan(context, 'role', role.name);
  const report = (
    problem: 'external' | 'sized-part' | 'part-of-part' | 'part-of-external',
  ): void => {
    diagnostics.push(
      syntaxMessages.report('IR0511', span, { name: role.name, of: role.of ?? '', problem }),
    );
  };
  if (role.external && (role.size !== null || role.of !== null || role.parts !== null)) {
    report('external');
  }
  const owner = role.of === null ? undefined : roleNamed(program, role.of);
  if (owner !== undefined) {
    if (role.size !== null) report('sized-part');
    if (owner.of !== null || owner === role) report('part-of-part');
    if (owner.external) report('part-of-external');
  }
  if (role.size !== null) requireSize(role, role.size, 'members', context);
  if (role.parts !== null) requireSize(role, role.parts, 'parts', context);
  if (role.groups !== undefined) checkGroups(role, role.groups, context);
}

function checkGroups(role: Role, parameter: string, context: Context): void {
  const { program, diagnostics } = context;
  const span = declarationSpan(context, 'groups', role.name);
  const value = parameterValues(program).get(parameter);
  if (role.external || role.of !== null) {
    diagnostics.push(syntaxMessages.report('IR0515', span, { name: role.name, of: role.of }));
  } else if (value === undefined) {
    const known = program.parameters.map(({ name }) => name);
    diagnostics.push(syntaxMessages.report('IR0516', span, { name: parameter, known }));
  } else if (value < 1) {
    const parameters = { role: role.name, what: 'groups', text: parameter, value } as const;
    diagnostics.push(syntaxMessages.report('IR0308', span, parameters));
  } else {
    const amount = { what: `the number of groups of role \`${role.name}\``, value };
    requireAtMost(amount, defaultLimits.membersMax, span, context);
  }
}

function requireSize(
  role: Role,
  size: Expression,
  what: 'members' | 'parts',
  context: Context,
): void {
  const value = evaluateInteger(size, parameterValues(context.program));
  const span = spanOf(context, size);
  if (value.kind === 'err') {
    const of = what === 'members' ? 'size' : 'number of partitions';
    const parameters = { what: `the ${of} of role \`${role.name}\``, reason: value.error };
    context.diagnostics.push(syntaxMessages.report('IR0307', span, parameters));
  } else if (value.value < 1) {
    const text = printExpression(size);
    const parameters = { role: role.name, what, text, value: value.value };
    context.diagnostics.push(syntaxMessages.report('IR0308', span, parameters));
  } else {
    const noun = what === 'parts' ? 'partitions' : what;
    const amount = { what: `the number of ${noun} of role \`${role.name}\``, value: value.value };
    requireAtMost(amount, defaultLimits.membersMax, span, context);
  }
}

/**
 * Checks the facts of static relations and `init`. Both must be constant, but `init` may use `me`.
 */
function checkFacts(role: Role, context: Context): void {
  const shared: Environment = { context, variables: new Map(), me: null };
  const own: Environment = { ...shared, me: idTerm(context.program, role.name) };
  for (const table of role.statics) {
    for (const fact of table.facts) checkFact(fact, fact, table.name, table.columns, role, shared);
  }
  const relations = new Map(role.relations.map((relation) => [relation.name, relation]));
  for (const fact of role.initial) {
    const relation = relations.get(fact.relation);
    if (relation !== undefined) {
      checkFact(fact, fact.args, relation.name, relation.columns, role, own);
    }
  }
}

function checkFact(
  node: object,
  args: readonly Expression[],
  name: string,
  columns: readonly Column[],
  role: Role,
  environment: Environment,
): void {
  const { context } = environment;
  const declared = localDeclarationSpan(context, role.name, name) ?? null;
  if (args.length !== columns.length) {
    const parameters = { name, columns, given: args.length, declared };
    context.diagnostics.push(syntaxMessages.report('IR0302', spanOf(context, node), parameters));
  }
  for (const [index, arg] of args.entries()) {
    const column = columns[index];
    if (column === undefined) infer(arg, environment);
    else expectType(arg, columnExpectation(column, name, declared, context), environment);
    requireBound(erase(arg, context), new Set(), 'fact', context);
  }
}

export function checkChannel(channel: Channel, context: Context): void {
  const { program, diagnostics } = context;
  const span = declarationSpan(context, 'channel', channel.name);
  const role = (name: string): Role | undefined => roleNamed(program, name);
  const to = role(channel.to);
  if (to?.external === true && role(channel.from)?.external === true) {
    diagnostics.push(syntaxMessages.report('IR0513', span, { name: channel.name }));
  }
  if (channel.flags.stale && to?.external === false) {
    diagnostics.push(syntaxMessages.report('IR0514', span, { name: channel.name, to: to.name }));
  }
  const isPacked = channel.columns.some(({ type }) => printType(type).includes('packed<'));
  if (isPacked && role(channel.from)?.external === true) {
    diagnostics.push(syntaxMessages.report('IR0815', span, { name: channel.name }));
  }
  checkGroupKey(channel, context);
  checkRoute(channel, to, context);
}

function checkGroupKey(channel: Channel, context: Context): void {
  const { program, diagnostics } = context;
  const { name, from, to, group, route, columns } = channel;
  const span = declarationSpan(context, 'channel', name);
  const report = (code: 'IR0517' | 'IR0518' | 'IR0519'): void => {
    diagnostics.push(syntaxMessages.report(code, span, { name, from, to }));
  };
  // An operator addresses each node, whereas a client knows only one key.
  const hasTwoKeys = route.length > 0 && !isOperator(from);
  if (!entersFamily(program, channel)) {
    if (group !== undefined) report('IR0519');
  } else if (isExternal(program, from) && (group === undefined || hasTwoKeys)) {
    report('IR0517');
  } else if (group === undefined && columns[0]?.type.kind !== 'int') report('IR0518');
}

function checkRoute(channel: Channel, to: Role | undefined, context: Context): void {
  const { diagnostics } = context;
  const span = declarationSpan(context, 'channel', channel.name);
  const isRouted = channel.route.length > 0;
  if (to !== undefined && isRouted !== (to.parts !== null)) {
    const parameters = { name: channel.name, to: to.name, columns: channel.columns };
    diagnostics.push(syntaxMessages.report(isRouted ? 'IR0510' : 'IR0509', span, parameters));
  }
  const columns = channel.columns.map(
    ({ name, type }) => [name, termOfType(context, type)] as const,
  );
  const environment: Environment = { context, variables: new Map(columns), me: null };
  const known = new Set(channel.columns.map((column) => column.name));
  for (const expression of channel.route) {
    infer(expression, environment);
    requireBound(erase(expression, context), known, 'route', context);
  }
  if (channel.group === undefined) return;
  const expected = { type: termOfType(context, INT), of: 'the key of a group', declared: null };
  expectType(channel.group, expected, environment);
  requireBound(erase(channel.group, context), known, 'route', context);
}

/** Cycles with more relations than this are abbreviated in the message. */
const cycleNamesMax = 8;

/**
 * Reports cycles within a tick through a negation, an aggregate, a rank or a non-monotone lattice
 * use.
 */
export function checkStratification(role: Role, context: Context): void {
  for (const { dependence, back } of unstratifiableCycles(tickDependences(role))) {
    const { from, to, use, clause, node, reason } = dependence;
    const names = [from, to, ...back.map((step) => step.to)];
    const isLong = names.length > cycleNamesMax;
    const cycle = isLong ? [...names.slice(0, cycleNamesMax - 1), '..', from] : names;
    const last = back.at(-1);
    const parameters = {
      from,
      to,
      cycle,
      reason,
      head: printHead(clause.head),
      other: last === undefined ? null : (spanOf(context, last.clause.head) ?? null),
    };
    let code: 'IR0401' | 'IR0402' | 'IR0403' = 'IR0402';
    if (use === 'negation') code = 'IR0401';
    if (use === 'lattice') code = 'IR0403';
    context.diagnostics.push(syntaxMessages.report(code, spanOf(context, node), parameters));
  }
}
