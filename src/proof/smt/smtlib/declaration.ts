/**
 * Collects the sorts and symbols that a set of terms uses. They are listed in order of first
 * occurrence, so equal obligations print identically.
 */

import { type Compound, freeVariables, type Term, visit } from '../formula.ts';
import { type DatatypeSort, type FunctionSymbol, type Sort, symbolKey } from '../sort.ts';

export interface Declarations {
  /** Names of uninterpreted sorts. */
  readonly sorts: readonly string[];
  /** In dependency order: a datatype follows those that its fields use. */
  readonly datatypes: readonly DatatypeSort[];
  /** The names of the datatypes that some term constructs or takes apart. */
  readonly opened: readonly string[];
  /** Constants are functions without parameters. */
  readonly functions: readonly FunctionSymbol[];
}

export function collectDeclarations(terms: readonly Term[]): Declarations {
  const sorts = new Set<string>();
  const datatypes = new Map<string, DatatypeSort>();
  const functions = new Map<string, FunctionSymbol>();
  const opened = new Set<string>();
  const seen = new Set<Compound>();
  for (const term of terms) {
    const collect = (inside: Term): void => {
      addSort(inside.sort, sorts, datatypes);
      if (inside.kind !== 'compound') return;
      const { operator } = inside;
      if (operator.kind === 'construct' || operator.kind === 'field') opened.add(operator.tag);
      if (operator.kind === 'apply') addFunction(operator.function, sorts, datatypes, functions);
      if (operator.kind === 'forall' || operator.kind === 'exists') {
        for (const bound of operator.variables) addSort(bound.sort, sorts, datatypes);
      }
    };
    visit(term, collect, seen);
    for (const free of freeVariables(term)) {
      const symbol = { name: free.name, parameters: [], result: free.sort };
      addFunction(symbol, sorts, datatypes, functions);
    }
  }
  return {
    sorts: [...sorts],
    datatypes: [...datatypes.values()],
    opened: [...opened],
    functions: [...functions.values()],
  };
}

function addFunction(
  symbol: FunctionSymbol,
  sorts: Set<string>,
  datatypes: Map<string, DatatypeSort>,
  functions: Map<string, FunctionSymbol>,
): void {
  for (const sort of [...symbol.parameters, symbol.result]) addSort(sort, sorts, datatypes);
  functions.set(symbolKey(symbol), symbol);
}

function addSort(sort: Sort, sorts: Set<string>, datatypes: Map<string, DatatypeSort>): void {
  if (sort.kind === 'named') sorts.add(sort.name);
  if (sort.kind !== 'datatype' || datatypes.has(sort.name)) return;
  for (const item of sort.items) addSort(item, sorts, datatypes);
  datatypes.set(sort.name, sort);
}
