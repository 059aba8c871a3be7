/** Removes what an instance of a template does not need. The user's own declarations stay. */

import { at } from '../../base/assert.ts';
import { repeatUntilStable } from '../../base/collections.ts';
import { reachable } from '../../base/graph.ts';
import {
  type Clause,
  defaultAtoms,
  type Literal,
  namesReadBy,
  plainArguments,
  presentAtoms,
} from '../ir/clause.ts';
import { eventRelations } from '../ir/events.ts';
import { type Expression, substitute, variable } from '../ir/expression.ts';
import { distinctNames, variablesOfClause } from '../ir/names.ts';
import type { Program, Role } from '../ir/program.ts';
import { relationsIn } from '../ir/schema.ts';
import type { Expansion } from './expansion.ts';
import { mapClause } from './rewrite.ts';
import { namesOf } from './rows.ts';

/** Removes those of the `added` names that are never derived, never read, or only rename an event. */
export function simplify(expansion: Expansion): Program {
  const { program, added } = expansion;
  return withoutUnread(withAliasesUnfolded(withoutUnderived(program, added), expansion), added);
}

/** Makes generated clauses read an event itself, rather than a selection of it under another name. */
function withAliasesUnfolded(program: Program, { added, aliases }: Expansion): Program {
  const unfolded = (role: Role): Role => {
    const events = eventRelations(program, role);
    let { clauses } = role;
    for (const { name } of role.relations) {
      const [definition, ...others] = clauses.filter(({ head }) => head.relation === name);
      if (definition === undefined || others.length > 0) continue;
      if (!aliases.has(name) || !events.has(name) || !isSelection(definition)) continue;
      clauses = clauses.map((reader) =>
        added.has(reader.head.relation) ? unfold(reader, definition) : reader,
      );
    }
    return { ...role, clauses };
  };
  return { ...program, roles: program.roles.map(unfolded) };
}

function isSelection({ head, body: [first, ...tests] }: Clause): boolean {
  const isPlain = head.args.every(({ kind }) => kind === 'plain');
  return isPlain && first?.kind === 'atom' && tests.every(({ kind }) => kind === 'condition');
}

/** Replaces an atom by the body of its definition, if its arguments are distinct variables or `_`. */
function unfold(reader: Clause, definition: Clause): Clause {
  const [read] = presentAtoms(reader, definition.head.relation);
  if (read === undefined) return reader;
  const own = variablesOfClause(definition);
  const apart = distinctNames(own, variablesOfClause(reader)).map(variable);
  const copy = substituted(definition, new Map(own.map((name, index) => [name, at(apart, index)])));
  const values = new Map<string, Expression>();
  for (const [index, arg] of read.args.entries()) {
    if (arg.kind === 'wildcard') continue;
    if (arg.kind !== 'variable' || values.has(arg.name)) return reader;
    values.set(arg.name, at(plainArguments(copy.head), index));
  }
  const rest = reader.body.filter((literal) => literal.kind !== 'atom' || literal.atom !== read);
  const { head, body } = substituted({ ...reader, body: rest }, values);
  return { ...reader, head, body: [...copy.body, ...body] };
}

function substituted(clause: Clause, values: ReadonlyMap<string, Expression>): Clause {
  return mapClause(clause, { expression: (of) => substitute(of, values) });
}

function withoutUnderived(program: Program, added: ReadonlySet<string>): Program {
  const clients = new Set(namesOf(program.roles.filter(({ external }) => external)));
  const internal = program.channels.filter(({ from }) => !clients.has(from));
  const initial = new Set(
    program.roles.flatMap((role) => role.initial.map(({ relation }) => relation)),
  );
  const candidates = namesOf([...internal, ...program.roles.flatMap(({ relations }) => relations)]);
  const empty = new Set(candidates.filter((name) => added.has(name) && !initial.has(name)));
  const isFalse = (literal: Literal): boolean => {
    if (literal.kind === 'condition') return switchValue(literal) === false;
    return 'atom' in literal && literal.kind !== 'negated' && empty.has(literal.atom.relation);
  };
  const isTrue = (literal: Literal): boolean =>
    literal.kind === 'negated' ? empty.has(literal.atom.relation) : switchValue(literal) === true;
  // A default derives facts although the body has no solution.
  const canFire = (clause: Clause) => defaultAtoms(clause).length > 0 || !clause.body.some(isFalse);
  repeatUntilStable(empty, () => {
    const firing = program.roles.flatMap(({ clauses }) => clauses.filter(canFire));
    for (const { head } of firing) empty.delete(head.relation);
  });
  const simplified = (clause: Clause): Clause => {
    const body = clause.body.filter((literal) => !isTrue(literal));
    return body.length === 0 || body.length === clause.body.length ? clause : { ...clause, body };
  };
  const roles = program.roles.map((role) => ({
    ...role,
    clauses: role.clauses.filter(canFire).map(simplified),
  }));
  return { ...program, roles };
}

/** Evaluates a template's test of a constant, such as `isPaced == 1`. Is null for other literals. */
function switchValue(literal: Literal): boolean | null {
  if (literal.kind !== 'condition' || literal.expression.kind !== 'binary') return null;
  const { operator, left, right } = literal.expression;
  const isSwitch = operator === '==' && left.kind === 'int' && right.kind === 'int';
  return isSwitch ? left.value === right.value : null;
}

function withoutUnread(program: Program, added: ReadonlySet<string>): Program {
  const clauses = program.roles.flatMap((role) => role.clauses);
  const relations = program.roles.flatMap((role) => role.relations);
  const clients = new Set(namesOf(program.roles.filter(({ external }) => external)));
  const observed = [
    ...namesOf([...relations, ...program.channels]).filter((name) => !added.has(name)),
    ...namesOf(program.channels.filter(({ from, to }) => clients.has(from) || clients.has(to))),
    ...namesOf(relations.filter(({ durable }) => durable)),
    ...program.invariants.flatMap(relationsIn),
  ];
  const live = reachable(observed, (name) =>
    clauses.filter(({ head }) => head.relation === name).flatMap(namesReadBy),
  );
  const isLive = ({ name }: { readonly name: string }) => live.has(name) || !added.has(name);
  const pruned = (role: Role): Role => ({
    ...role,
    relations: role.relations.filter(isLive),
    timers: role.timers.filter(isLive),
    initial: role.initial.filter(({ relation }) => live.has(relation)),
    clauses: role.clauses.filter(({ head }) => live.has(head.relation)),
  });
  return {
    ...program,
    roles: program.roles.map(pruned),
    channels: program.channels.filter(isLive),
  };
}
