/**
 * Extracts from a congruence closure which columns of a head are functions of other columns. The
 * enumeration is bounded, so it is sound but incomplete.
 */

import { by, inOrder, sorted } from '../../../base/order.ts';
import type { Equation } from './congruence.ts';
import { type Congruence, column, columnsOf, type Term, termKey } from './congruence.ts';

/**
 * Terms kept per class. Together with `rounds`, this suffices for keys behind two nested functions.
 */
const expressionsMax = 6;
const rounds = 3;
/**
 * Terms kept per class and set of columns. Another clause may confirm only one of the alternatives.
 */
const alternativesMax = 2;
/** Argument combinations tried per function application. */
const combinationsMax = 24;

/** Returns the equations `column = term over other columns` of a head, smallest terms first. */
export function columnEquations(
  congruence: Congruence,
  heads: readonly Term[],
): readonly Equation[] {
  const classes = heads.map((term) => congruence.add(term));
  const found = termsOverColumns(congruence, heads);
  return classes.flatMap((classId, index) => {
    const terms = (found.get(classId) ?? []).filter((term) => !columnsOf(term).includes(index));
    return terms.map((term) => ({ column: index, term }));
  });
}

/**
 * Maps each class to the terms over columns that equal it, smallest first. `heads` holds the term
 * of each column, or null for a column that must not be used.
 */
export function termsOverColumns(
  congruence: Congruence,
  heads: readonly (Term | null)[],
): ReadonlyMap<number, readonly Term[]> {
  const found = new Map<number, Map<string, Term>>();
  const record = (classId: number, term: Term): void => {
    const known = found.get(classId) ?? new Map<string, Term>();
    found.set(classId, known);
    if (known.size < expressionsMax && isNew(term, [...known.values()])) {
      known.set(termKey(term), term);
    }
  };
  for (const [index, term] of heads.entries()) {
    if (term !== null) record(congruence.add(term), column(index));
  }
  for (let round = 0; round < rounds; round++) {
    const built: { readonly classId: number; readonly term: Term }[] = [];
    for (const { symbol, args, result } of congruence.applications()) {
      const options = args.map((arg) => [...(found.get(arg)?.values() ?? [])]);
      for (const chosen of combinations(options)) {
        built.push({ classId: result, term: { kind: 'apply', symbol, args: chosen } });
      }
    }
    for (const { classId, term } of built) record(classId, term);
  }
  return new Map([...found].map(([classId, terms]) => [classId, sorted(terms.values(), smallest)]));
}

const smallest = inOrder<Term>(
  by((term) => columnsOf(term).length),
  by((term) => termKey(term).length),
  by(termKey),
);

/**
 * Rejects a term that only recomputes a column of its own class, or that has enough alternatives.
 */
function isNew(term: Term, known: readonly Term[]): boolean {
  if (term.kind !== 'apply') return true;
  const columns = columnsOf(term);
  const same = known.filter(
    (other) =>
      columnsOf(other).length === columns.length &&
      columnsOf(other).every((c) => columns.includes(c)),
  );
  const isDetour = known.some((other) => other.kind === 'column' && columns.includes(other.index));
  return !isDetour && same.length < alternativesMax;
}

function combinations(options: readonly (readonly Term[])[]): readonly (readonly Term[])[] {
  let chosen: readonly (readonly Term[])[] = [[]];
  for (const choices of options) {
    chosen = chosen
      .flatMap((prefix) => choices.map((choice) => [...prefix, choice]))
      .slice(0, combinationsMax);
  }
  return chosen;
}
