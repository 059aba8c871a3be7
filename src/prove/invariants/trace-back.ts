/**
 * Claims that a claim may rest on. Where a case isn't shown, the reason often is a fact of its body, which had the same to say
 * earlier: that a vote is on disk where it is sent follows from what is said of the answer that is sent with it. So what the
 * case should conclude is claimed of each fact of the body that has all the values it speaks of.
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
import type { Case } from './case.ts';
import type { Claim } from './claim.ts';

/** Each would show the case. */
export function reasonsFor(found: Case): readonly Claim[] {
  const choices = found.ways.reduce<readonly (readonly Atom[])[]>(
    (all, { head, body }) =>
      all.flatMap((before) => [head, ...body].map((atom) => [...before, atom])),
    [[]],
  );
  const heads = found.ways.map(({ head }) => head);
  return choices
    .filter((chosen) => chosen.some((atom, at) => atom !== heads[at]))
    .flatMap((chosen) => claimAbout(found, chosen) ?? []);
}

function claimAbout({ claim, given, conclusion }: Case, facts: readonly Atom[]): Claim | null {
  const columns = new Columns();
  const premises = facts.map((fact, at) => columns.read(fact, at));
  const some = new Set(claim.some.map(termKey));
  const isSaid = (term: Term): boolean =>
    freeVariables(term).every(
      (each) => columns.has(each) || some.has(termKey(each)) || isConstant(each),
    );
  const { atoms, formula } = conclusion;
  if (![formula, ...atoms.flatMap((atom) => atom.args)].every(isSaid)) return null;
  const said = (term: Term): Term => substitute(term, columns.found);
  const kept: readonly Formula[] = given.filter(isSaid).map(said);
  const concluded = {
    atoms: atoms.map((atom) => ({ ...atom, args: atom.args.map(said) })),
    formula: said(formula),
  };
  return {
    name: `${claim.name} of ${facts.map((fact) => fact.relation.name).join(' and ')}`,
    variables: columns.all,
    some: claim.some,
    premises,
    given: kept,
    conclusion: concluded,
  };
}

/** A parameter or a text of the program: the encoder renames the variables of each way. */
function isConstant({ name }: Variable): boolean {
  return !/\.\d+$/.test(name);
}

/** Variables of a case, by the columns of facts that have their values. */
class Columns {
  readonly all: Variable[] = [];
  readonly #found = new Map<string, Term>();

  get found(): Substitution {
    return this.#found;
  }

  has(of: Variable): boolean {
    return this.#found.has(termKey(of));
  }

  /** The fact with a variable in each column. */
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
    const { tag } = term.operator;
    const { sort } = value;
    if (sort.kind !== 'datatype') return;
    const fields = sort.constructors.find((each) => each.name === tag)?.fields ?? [];
    for (const [index, item] of term.args.entries()) {
      const name = fields[index]?.name;
      if (name !== undefined) this.#note(item, field(value, tag, name));
    }
  }
}
