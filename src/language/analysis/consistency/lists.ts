/** Follows one element through `collect` and enumeration, which pack and unpack batches of facts. */

import { at } from '../../../base/assert.ts';
import { reachable } from '../../../base/graph.ts';
import { memoized } from '../../../base/memoized.ts';
import { binary, call, holds, is, now, plain } from '../../ir/build.ts';
import { atomsOf, type Clause, headColumns } from '../../ir/clause.ts';
import { type Expression, int, subexpressions } from '../../ir/expression.ts';
import { isCallOf, LIST } from '../../ir/notation.ts';
import { printClause } from '../../ir/print/clause.ts';
import type { Role } from '../../ir/program.ts';
import { areDistinctVariables } from '../clause-shape.ts';
import { type Dataflow, type Producer, positiveAtoms, type Stream } from './dataflow.ts';
import { COLLECTED, ELEMENTS, ITEM, sameTerm } from './terms.ts';

/**
 * Returns the clauses of a role by id, with the recursion that enumerates a list replaced
 * by one clause that takes some element of it.
 */
export const elementwiseClauses: (role: Role) => ReadonlyMap<string, Clause> = memoized((role) => {
  const clauses = new Map(role.clauses.map((clause) => [clause.id, clause]));
  for (const clause of role.clauses) {
    const enumeration = enumerationEndingIn(role, clause);
    if (enumeration === null) continue;
    for (const { id } of enumeration.recursion) clauses.delete(id);
    clauses.set(clause.id, enumeration.replacement);
  }
  return clauses;
});

/**
 * Matches the three clauses to which an enumeration is lowered. They must be the only readers of
 * `parts`, and `leaf` is the first:
 *
 *     item(.., single(xs)) :- parts(.., xs), size(xs) == 1
 *     parts(.., slice(xs, 0, size(xs) / 2)) :- parts(.., xs), size(xs) > 1
 *     parts(.., slice(xs, size(xs) / 2, size(xs))) :- parts(.., xs), size(xs) > 1
 */
function enumerationEndingIn(role: Role, leaf: Clause) {
  if (!headColumns(leaf).some((column) => isCallOf('single', column))) return null;
  const [parts] = positiveAtoms(leaf);
  const list = parts?.args.at(-1);
  if (!parts || !list || !areDistinctVariables(parts.args)) return null;
  const step = (head: string, value: Expression, test: Expression): Clause => {
    const args = parts.args.with(-1, value).map(plain);
    return now(head, args, [holds(parts.relation, parts.args), is(test)], leaf.id);
  };
  const size = call('size', list);
  const half = binary(size, '/', int(2));
  const expected = [
    step(leaf.head.relation, call('single', list), binary(size, '==', int(1))),
    step(parts.relation, call('slice', list, int(0), half), binary(size, '>', int(1))),
    step(parts.relation, call('slice', list, half, size), binary(size, '>', int(1))),
  ];
  const recursion = role.clauses.filter((clause) =>
    atomsOf(clause).some(({ relation }) => relation === parts.relation),
  );
  // Clauses are compared as text, which leaves out their ids.
  const texts = new Set(recursion.map(printClause));
  if (recursion.length !== expected.length) return null;
  if (!expected.every((clause) => texts.has(printClause(clause)))) return null;
  return { recursion, replacement: step(leaf.head.relation, call(ITEM, list), nonEmpty(list)) };
}

/** Checks whether a relation is one of the two that an enumeration expands to. */
export function isEnumeration({ producers }: Stream): boolean {
  return producers.some(({ role, clause }) => elementwiseClauses(role).get(clause.id) !== clause);
}

/** Returns the stream itself, or for an enumeration the streams that the user's clause reads. */
export function asWritten(flow: Dataflow, stream: Stream): readonly Stream[] {
  const behind = reachable([stream], (each) => (isEnumeration(each) ? flow.sourcesOf(each) : []));
  return [...behind].filter((each) => !isEnumeration(each));
}

export function nonEmpty(list: Expression): Expression {
  return binary(call('size', list), '>', int(0));
}

/** Returns the lists from which a term takes an element. */
export function listsIn(term: Expression): readonly Expression[] {
  return isCallOf(ITEM, term) ? subexpressions(term) : subexpressions(term).flatMap(listsIn);
}

/** Returns what a valuation adds to the list, if the only aggregate of the head is a `collect`. */
export function collectedBy({ head }: Clause): Expression | null {
  const [collect, ...others] = head.args.filter((arg) => arg.kind !== 'plain');
  if (collect?.kind !== 'aggregate' || collect.aggregate !== 'collect') return null;
  if (others.length > 0) return null;
  if (collect.fallback !== null && !isEmptyList(collect.fallback.value)) return null;
  return collect.of.length === 1 ? at(collect.of, 0) : { kind: 'tuple', items: collect.of };
}

function isEmptyList(term: Expression): boolean {
  return isCallOf(LIST, term) && subexpressions(term).length === 0;
}

/** Returns a lower bound on a sum of sizes. */
export function leastSize(term: Expression): number {
  if (term.kind === 'binary' && term.operator === '+')
    return leastSize(term.left) + leastSize(term.right);
  if (!isCallOf('size', term)) return Number.NEGATIVE_INFINITY;
  // Only a collected list is known to have an element.
  return isCallOf(COLLECTED, at(subexpressions(term), 0)) ? 1 : 0;
}

/**
 * Rewrites the start of an enumeration, `parts(toList(s)) :- .., size(toList(s)) > 0`, to use
 * `#elements(s)`. Only the elements of that list are ever read, and a growing set keeps them.
 */
export function withElements(producer: Producer): Producer {
  const { role, clause, target } = producer;
  const list = headColumns(clause).at(-1);
  const isEnumerated = target.producers.some(
    (each) => !elementwiseClauses(role).has(each.clause.id),
  );
  if (!list || !isCallOf('toList', list) || !isEnumerated) return producer;
  const head = {
    ...clause.head,
    args: clause.head.args.with(-1, plain(call(ELEMENTS, ...subexpressions(list)))),
  };
  const body = clause.body.filter(
    (each) => each.kind !== 'condition' || !sameTerm(each.expression, nonEmpty(list)),
  );
  return { ...producer, clause: { ...clause, head, body } };
}
