/**
 * Generates auxiliary claims that strengthen an induction on derivations.
 *
 * When a case fails, the conclusion often holds already for a fact in its body. For example, a vote
 * is on disk when it is sent because it is on disk for the answer from which it is derived. So each
 * candidate claims the conclusion of body facts that contain all the values it mentions.
 */

import { field, variable } from '../../smt/build.ts';
import {
  type Formula,
  freeVariables,
  type Term,
  termKey,
  type Variable,
} from '../../smt/formula.ts';
import { type Substitution, substitute } from '../../smt/substitute.ts';
import type { Atom } from '../encode/relational.ts';
import type { Claim } from './claim.ts';
import { type Case, cartesianProduct } from './derivation-induction.ts';

/** Returns the candidate claims for a case. Each replaces at least one premise by a body fact. */
export function auxiliaryClaims(found: Case): readonly Claim[] {
  const choices = cartesianProduct(found.derivations.map(({ head, body }) => [head, ...body]));
  const heads = found.derivations.map(({ head }) => head);
  return choices
    .filter((chosen) => chosen.some((atom, at) => atom !== heads[at]))
    .flatMap((chosen) => claimAbout(found, chosen) ?? []);
}

function claimAbout({ claim, given, conclusion }: Case, facts: readonly Atom[]): Claim | null {
  const columns = new Columns();
  const premises = facts.map((fact, at) => columns.read(fact, at));
  const existentials = new Set(claim.existentials.map(termKey));
  const isExpressible = (term: Term): boolean =>
    freeVariables(term).every(
      (each) => columns.has(each) || existentials.has(termKey(each)) || isConstant(each),
    );
  const { atoms, formula } = conclusion;
  if (![formula, ...atoms.flatMap((atom) => atom.args)].every(isExpressible)) return null;
  const overColumns = (term: Term): Term => substitute(term, columns.found);
  const kept: readonly Formula[] = given.filter(isExpressible).map(overColumns);
  const concluded = {
    atoms: atoms.map((atom) => ({ ...atom, args: atom.args.map(overColumns) })),
    formula: overColumns(formula),
  };
  return {
    name: `${claim.name} of ${facts.map((fact) => fact.relation.name).join(' and ')}`,
    variables: columns.all,
    existentials: claim.existentials,
    premises,
    given: kept,
    conclusion: concluded,
  };
}

/**
 * Recognizes parameters and string literals. Clause variables have a numeric suffix from renaming.
 */
function isConstant({ name }: Variable): boolean {
  return !/\.\d+$/.test(name);
}

/** Maps the variables of a case to the columns of the chosen facts that hold their values. */
class Columns {
  readonly all: Variable[] = [];
  readonly #found = new Map<string, Term>();

  get found(): Substitution {
    return this.#found;
  }

  has(of: Variable): boolean {
    return this.#found.has(termKey(of));
  }

  /** Returns the fact with a fresh variable in each column, and records the mapping. */
  read({ relation, args }: Atom, at: number): Atom {
    const read = args.map((arg, index) => {
      const column = variable(`${at}:${index}`, arg.sort);
      this.all.push(column);
      this.#note(arg, column);
      return column;
    });
    return { relation, args: read };
  }

  #note(term: Term, value: Term): void {
    const key = termKey(term);
    if (term.kind === 'variable') {
      if (!this.#found.has(key)) this.#found.set(key, value);
      return;
    }
    if (term.kind !== 'compound' || term.operator.kind !== 'construct') return;
    for (const [index, item] of term.args.entries()) this.#note(item, field(value, index));
  }
}
