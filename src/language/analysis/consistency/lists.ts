/** Follows one element through `collect` and enumeration, which pack and unpack batches of facts. */

import { reachable } from '../../../base/graph.ts';
import { memoized } from '../../../base/memoized.ts';
import { binary, call, holds, is, now, plain } from '../../ir/build.ts';
import type { Clause, HeadArgument } from '../../ir/clause.ts';
import { type Expression, int, subexpressions } from '../../ir/expression.ts';
import { isCallOf, LIST } from '../../ir/notation.ts';
import { printClause } from '../../ir/print/clause.ts';
import type { Role } from '../../ir/program.ts';
import {
  type Dataflow,
  headColumns,
  type Producer,
  positiveAtoms,
  type Stream,
} from './dataflow.ts';
import { areDistinctVariables, COLLECTED, ELEMENTS, ITEM, sameTerm } from './terms.ts';

/**
 * Returns the clauses of a role by id, with the recursion that enumerates a list (ADR 25) replaced
 * by one clause that takes some element of it.
 */
export const elementwiseClauses: (role: Role) => ReadonlyMap<string, Clause> = memoized((role) => {
  const clauses = new Map(role.clauses.map((clause) => [clause.id, clause]));
  for (const clause of role.clauses) {
    const [parts] = positiveAtoms(clause);
    const list = parts?.args.at(-1);
    const isLeaf = headColumns(clause).some((each) => isCallOf('single', each));
    if (!isLeaf || !parts || !list || !areDistinctVariables(parts.args)) continue;
    const size = call('size', list);
    const half = binary(size, '/', int(2));
    const step = (head: string, value: Expression, test: Expression): Clause =>
      now(
        head,
        parts.args.with(-1, value).map(plain),
        [holds(parts.relation, parts.args), is(test)],
        clause.id,
      );
    const expected = [
      step(clause.head.relation, call('single', list), binary(size, '==', int(1))),
      step(parts.relation, call('slice', list, int(0), half), binary(size, '>', int(1))),
      step(parts.relation, call('slice', list, half, size), binary(size, '>', int(1))),
    ].map(printClause);
    const readers = role.clauses.filter(({ body }) =>
      body.some((each) => 'atom' in each && each.atom.relation === parts.relation),
    );
    if (readers.map(printClause).sort().join() !== expected.sort().join()) continue;
    for (const { id } of readers) clauses.delete(id);
    clauses.set(clause.id, step(clause.head.relation, call(ITEM, list), nonEmpty(list)));
  }
  return clauses;
});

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
  const [only, ...others]: readonly HeadArgument[] = head.args.filter(
    ({ kind }) => kind !== 'plain',
  );
  if (only?.kind !== 'aggregate' || only.aggregate !== 'collect' || others.length > 0) return null;
  const otherwise = only.fallback?.value ?? call(LIST);
  if (!isCallOf(LIST, otherwise) || subexpressions(otherwise).length > 0) return null;
  const [first, second] = only.of;
  return first && !second ? first : { kind: 'tuple', items: only.of };
}

/** Returns a lower bound on a sum of sizes. */
export function leastSize(term: Expression): number {
  if (term.kind === 'binary' && term.operator === '+')
    return leastSize(term.left) + leastSize(term.right);
  if (!isCallOf('size', term)) return Number.NEGATIVE_INFINITY;
  return subexpressions(term).filter((list) => isCallOf(COLLECTED, list)).length;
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
