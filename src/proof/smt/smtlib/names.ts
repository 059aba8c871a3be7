/**
 * Assigns SMT-LIB names to symbols. Each name has a prefix, so that a user's `select` or `union`
 * cannot clash with a builtin: `v.` for values, `f.` for functions, `c.` for constructors, `s.` for
 * sorts and `d.` for definitions.
 */

import { type Compound, termKey, type Variable } from '../formula.ts';
import { type FunctionSymbol, type Sort, sortKey, symbolKey } from '../sort.ts';

export interface Names {
  readonly sort: (sort: Sort) => string;
  readonly variable: (variable: Variable) => string;
  readonly function: (symbol: FunctionSymbol) => string;
  readonly tag: (tuple: string) => string;
  readonly field: (tuple: string, index: number) => string;
  /** Assigns a name to a shared term. */
  readonly define: (term: Compound) => string;
  /** Returns the name of a term, or undefined if it was not defined. */
  readonly defined: (term: Compound) => string | undefined;
}

/** Creates a name table. Names depend only on the order of first use. */
export function createNames(): Names {
  const known = new Map<string, string>();
  const taken = new Set<string>();
  const definitions = new Map<Compound, string>();
  const name = (prefix: string, base: string, key: string): string => {
    const existing = known.get(`${prefix} ${key}`);
    if (existing !== undefined) return existing;
    const wanted = printable(`${prefix}.${base}`);
    let chosen = wanted;
    for (let n = 1; taken.has(chosen); n += 1) chosen = printable(`${prefix}.${base}~${n}`);
    taken.add(chosen);
    known.set(`${prefix} ${key}`, chosen);
    return chosen;
  };
  return {
    sort: (sort) => {
      if (sort.kind === 'bool') return 'Bool';
      return sort.kind === 'int' ? 'Int' : name('s', sort.name, sortKey(sort));
    },
    variable: (variable) => name('v', variable.name, termKey(variable)),
    function: (symbol) => {
      const { name: base, parameters, result } = symbol;
      return parameters.length === 0
        ? name('v', base, termKey({ kind: 'variable', name: base, sort: result }))
        : name('f', base, symbolKey(symbol));
    },
    tag: (tuple) => name('c', tuple, tuple),
    field: (tuple, index) => name('c', `${tuple}.${index}`, `${tuple} ${index}`),
    define: (term) => {
      const chosen = `d.${definitions.size}`;
      definitions.set(term, chosen);
      return chosen;
    },
    defined: (term) => definitions.get(term),
  };
}

/**
 * Quotes a name unless it is a simple symbol. Bars and backslashes cannot be quoted and are
 * replaced.
 */
function printable(name: string): string {
  return /^[A-Za-z0-9~!@$%^&*_+=<>.?/-]+$/.test(name)
    ? name
    : `|${name.replaceAll(/[|\\]/g, '_')}|`;
}
