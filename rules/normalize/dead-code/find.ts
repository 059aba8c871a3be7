/** Finds the clauses of a role that can never fire, and those whose results nothing observes. */

import { repeatUntilStable } from '../../../src/base/collections.ts';
import { reachable } from '../../../src/base/graph.ts';
import { type Clause, type Literal, readsOf } from '../../../src/language/ir/clause.ts';
import { evaluateConstant, parameterValues } from '../../../src/language/ir/constant.ts';
import type { Channel, Program, Role } from '../../../src/language/ir/program.ts';
import { isExternal, relationsIn } from '../../../src/language/ir/schema.ts';
import type { DeadCode } from '../../../src/proof/certify/witness.ts';

/** Checks whether no client and no clause sends on the channel. */
export function isSilent(program: Program, { name, from }: Channel): boolean {
  const isSent = ({ kind, head }: Clause): boolean => kind === 'send' && head.relation === name;
  return !isExternal(program, from) && !program.roles.some(({ clauses }) => clauses.some(isSent));
}

/**
 * Returns the role's clauses without the dead ones and without negations of relations that are always
 * empty, and the names that justify this. Unchanged clauses keep their identity. The result sends the
 * same messages and writes the same facts to disk, and it faults no more often. No message may arrive
 * on the `silent` channels.
 */
export function withoutDeadCode(
  program: Program,
  role: Role,
  silent: readonly string[],
): Pick<Role, 'clauses'> & Pick<DeadCode, 'empty' | 'unread'> {
  const empty = emptyRelations(program, role, silent);
  const firing = role.clauses
    .filter((clause) => canFire(program, clause, empty))
    .map((clause) => {
      const isTrue = (each: Literal) => each.kind === 'negated' && empty.has(each.atom.relation);
      const body = clause.body.filter((each) => !isTrue(each));
      return body.length === 0 || body.length === clause.body.length ? clause : { ...clause, body };
    });
  const observed = [
    ...firing.filter(({ kind }) => kind === 'send').flatMap(readsOf),
    ...role.relations.filter(({ durable }) => durable).map(({ name }) => name),
    ...program.invariants.flatMap(relationsIn),
  ];
  const live = reachable(observed, (name) =>
    firing.filter(({ head }) => head.relation === name).flatMap(readsOf),
  );
  return {
    empty: [...empty],
    unread: role.relations.map(({ name }) => name).filter((name) => !live.has(name)),
    clauses: firing.filter(({ kind, head }) => kind === 'send' || live.has(head.relation)),
  };
}

/** Returns the greatest set of names that no initial fact and no firing clause can fill. */
function emptyRelations(program: Program, role: Role, silent: readonly string[]) {
  const empty = new Set([...silent, ...role.relations.map(({ name }) => name)]);
  for (const { relation } of role.initial) empty.delete(relation);
  repeatUntilStable(empty, () => {
    for (const clause of role.clauses) {
      if (canFire(program, clause, empty)) empty.delete(clause.head.relation);
    }
  });
  return empty;
}

function canFire(program: Program, { head, body }: Clause, empty: ReadonlySet<string>): boolean {
  // A default derives facts although the body has no solution.
  if (head.args.some((arg) => arg.kind === 'aggregate' && arg.fallback !== null)) return true;
  return body.every((literal) => {
    if (literal.kind === 'condition') {
      const constant = evaluateConstant(literal.expression, parameterValues(program));
      return constant.kind === 'err' || constant.value !== false;
    }
    return (
      literal.kind === 'bind' || literal.kind === 'negated' || !empty.has(literal.atom.relation)
    );
  });
}
