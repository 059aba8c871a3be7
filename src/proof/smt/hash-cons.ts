/**
 * Lossy hash-consing of compound terms in a direct-mapped cache. A term that is built again is
 * usually the same object, so it is traversed, printed and sent to the solver once. An eviction
 * only loses sharing.
 */

import { defined } from '../../base/assert.ts';
import { type Compound, sameOperator, sameTerm, type Term } from './formula.ts';
import { type FunctionSymbol, type Sort, sameSort } from './sort.ts';

const slots = 1 << 14;
const recent: (Compound | undefined)[] = new Array<Compound | undefined>(slots);

/** Returns an interchangeable cached term if there is one. Otherwise caches and returns `term`. */
export function hashCons(term: Compound): Compound {
  // Quantified terms are not shared, because the datatypes of bound variables are not compared.
  if (term.isQuantified) return term;
  const slot = term.hash & (slots - 1);
  const known = recent[slot];
  if (known !== undefined && isInterchangeable(known, term)) return known;
  recent[slot] = term;
  return term;
}

/**
 * Stricter than `sameTerm`: datatypes must be the same object, because two programs may use one
 * name for different datatypes.
 */
function isInterchangeable(known: Compound, term: Compound): boolean {
  return (
    known.hash === term.hash &&
    known.args.length === term.args.length &&
    isIdenticalSort(known.sort, term.sort) &&
    sameOperator(known.operator, term.operator, isIdenticalFunction) &&
    known.args.every((arg, index) =>
      isIdenticalArgument(arg, defined(term.args[index], 'the lists have the same length')),
    )
  );
}

function isIdenticalArgument(known: Term, arg: Term): boolean {
  return (
    known === arg ||
    (known.kind !== 'compound' && isIdenticalSort(known.sort, arg.sort) && sameTerm(known, arg))
  );
}

function isIdenticalFunction(known: FunctionSymbol, symbol: FunctionSymbol): boolean {
  if (known === symbol) return true;
  const { name, parameters, result } = symbol;
  return (
    known.name === name &&
    known.parameters.length === parameters.length &&
    isIdenticalSort(known.result, result) &&
    known.parameters.every((sort, index) =>
      isIdenticalSort(sort, defined(parameters[index], 'the lists have the same length')),
    )
  );
}

function isIdenticalSort(known: Sort, sort: Sort): boolean {
  return known === sort || (known.kind !== 'datatype' && sameSort(known, sort));
}
