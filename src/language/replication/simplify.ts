/** Removes what an instance of a template does not need. The user's own declarations stay. */

import { repeatUntilStable } from '../../base/collections.ts';
import { reachable } from '../../base/graph.ts';
import { type Clause, defaultAtoms, type Literal, namesReadBy } from '../ir/clause.ts';
import type { Program, Role } from '../ir/program.ts';
import { relationsIn } from '../ir/schema.ts';
import { namesOf } from './rows.ts';

/** Returns the program without those of the `added` names that are never derived or never read. */
export function simplify(program: Program, added: ReadonlySet<string>): Program {
  return withoutUnread(withoutUnderived(program, added), added);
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
