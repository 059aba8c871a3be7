/**
 * Claims about a whole history, for induction on derivations. A claim states that if the premise
 * facts are in the history and their conditions hold, then the conclusion facts are in it too.
 */

import type { Clause } from '../../../language/ir/clause.ts';
import type { Invariant } from '../../../language/ir/program.ts';
import { and, equal, variable } from '../../smt/build.ts';
import { type Formula, type Term, termKey, type Variable } from '../../smt/formula.ts';
import { type Substitution, substitute, substitution } from '../../smt/substitute.ts';
import { type DependenciesOf, encodeClause, encodeClauses } from '../encode/clause.ts';
import {
  type Atom,
  copyClause,
  type Dependency,
  type Clause as Encoded,
  type Relation,
} from '../encode/relational.ts';
import { withDefinedness } from './definedness.ts';
import { asClauses, type History } from './history.ts';

export interface Claim {
  readonly name: string;
  /** The universally quantified variables. */
  readonly variables: readonly Variable[];
  /** The existentially quantified variables, which occur only in the conclusion. */
  readonly existentials: readonly Variable[];
  readonly premises: readonly Atom[];
  /** The conditions on the premises. */
  readonly given: readonly Formula[];
  readonly conclusion: Conclusion;
}

export interface Conclusion {
  readonly atoms: readonly Atom[];
  readonly formula: Formula;
}

/** One way to derive a fact: a clause with freshly renamed variables. */
export interface Derivation {
  readonly clause: string;
  readonly head: Atom;
  /** The earlier facts that the clause reads. */
  readonly body: readonly Atom[];
  readonly given: readonly Formula[];
}

/** Encodes a declared invariant as a claim. */
export function claimOf(history: History, invariant: Invariant): Claim {
  const { scope } = history;
  const clauses = asClauses(scope, withDefinedness(scope.program, invariant));
  const encode = (clause: Clause): Encoded => encodeClause(scope, clause, keysOfClients(history));
  const premise = encode(clauses.premise);
  const whole = encode(clauses.whole);
  const concluded = whole.conditions.slice(premise.conditions.length);
  return {
    name: invariant.name,
    variables: premise.variables,
    existentials: whole.variables.slice(premise.variables.length),
    premises: premise.body.filter(isFact),
    given: premise.conditions.map(({ formula }) => formula),
    conclusion: {
      atoms: whole.body.slice(premise.body.length).filter(isFact),
      formula: and(concluded.map(({ formula }) => formula)),
    },
  };
}

/** Excludes role membership atoms, which hold for every id and are not facts of a history. */
function isFact({ relation }: Atom): boolean {
  return !relation.constant;
}

/** Returns the derivations of a relation. A relation without clauses may hold any fact. */
export function derivationsOf(
  history: History,
  relation: Relation,
  copy: string,
): readonly Derivation[] {
  const clauses = history.clauses.get(relation.name);
  if (clauses === undefined) {
    const args = relation.columns.map(({ sort }, at) => variable(`any ${at}.${copy}`, sort));
    return [{ clause: 'nobody here', head: { relation, args }, body: [], given: [] }];
  }
  return clauses
    .flatMap((clause) => encodeClauses(history.scope, clause, keysOfClients(history)))
    .map((encoded) => {
      const { name, head, body, conditions, aggregates } = copyClause(encoded, copy);
      const picked = extremumSubstitution(aggregates);
      return {
        clause: name,
        head: { ...head, args: head.args.map((arg) => substitute(arg, picked)) },
        body: body.filter(isFact),
        given: conditions.map(({ formula }) => formula),
      };
    });
}

/**
 * For a single `min` or `max`, maps its results to the aggregated terms. This is sound because the
 * derivation can be chosen as the one that has the extreme value.
 */
export function extremumSubstitution([only, ...others]: Encoded['aggregates']): Substitution {
  if (only === undefined || others.length > 0) return new Map();
  const { operator, of, results } = only;
  if ((operator !== 'min' && operator !== 'max') || of.length !== results.length) return new Map();
  return substitution(results.map((result, at) => [result, of[at] ?? result] as const));
}

/** Returns the declared keys of client channels. They hold across all times and destinations. */
function keysOfClients({ scope, clientKeys }: History): DependenciesOf {
  return (name) => {
    const columns = scope.role.relations.find((each) => each.name === name)?.columns ?? [];
    // Column 0 is the destination, which a key does not determine.
    const payload = [...columns.keys()].slice(1);
    return (clientKeys.get(name) ?? []).map((key): Dependency => {
      return { from: key, to: payload.filter((column) => !key.includes(column)), ever: true };
    });
  };
}

/**
 * Instantiates a claim with one fact per premise. `given` includes the equations needed for the
 * match.
 */
export function instantiate(
  claim: Claim,
  facts: readonly Atom[],
): { readonly given: readonly Formula[]; readonly conclusion: Conclusion } {
  const matcher = new Matcher(claim.variables);
  for (const [at, { args }] of claim.premises.entries()) matcher.add(args, facts[at]?.args ?? []);
  const given = [...matcher.equations, ...claim.given.map((each) => matcher.of(each))];
  const { atoms, formula } = claim.conclusion;
  const conclusion = {
    atoms: atoms.map((atom) => ({ ...atom, args: atom.args.map((arg) => matcher.of(arg)) })),
    formula: matcher.of(formula),
  };
  return { given, conclusion };
}

/**
 * Matches patterns against terms. An open variable is bound at its first occurrence, and every
 * other position yields an equation.
 */
export class Matcher {
  readonly equations: Formula[] = [];
  readonly #open: Set<string>;
  readonly #found = new Map<string, Term>();

  constructor(open: readonly Variable[]) {
    this.#open = new Set(open.map(termKey));
  }

  add(patterns: readonly Term[], terms: readonly Term[]): void {
    for (const [at, pattern] of patterns.entries()) {
      const term = terms[at];
      if (term === undefined) continue;
      const key = termKey(pattern);
      if (pattern.kind === 'variable' && this.#open.has(key) && !this.#found.has(key)) {
        this.#found.set(key, term);
      } else this.equations.push(equal(this.of(pattern), term));
    }
  }

  of(term: Term): Term {
    return substitute(term, this.#found);
  }
}

/** Renames the variables of a claim with the suffix `copy`. */
export function renameClaim(claim: Claim, copy: string): Claim {
  const other = (from: Variable): Variable => variable(`${from.name}.${copy}`, from.sort);
  const names = substitution(
    [...claim.variables, ...claim.existentials].map((from) => [from, other(from)] as const),
  );
  const atoms = (all: readonly Atom[]): readonly Atom[] =>
    all.map((atom) => ({ ...atom, args: atom.args.map((arg) => substitute(arg, names)) }));
  return {
    ...claim,
    variables: claim.variables.map(other),
    existentials: claim.existentials.map(other),
    premises: atoms(claim.premises),
    given: claim.given.map((each) => substitute(each, names)),
    conclusion: {
      atoms: atoms(claim.conclusion.atoms),
      formula: substitute(claim.conclusion.formula, names),
    },
  };
}

/** Returns a key that is equal for claims with the same premises, conditions and conclusion. */
export function claimKey({ premises, given, conclusion }: Claim): string {
  const text = ({ relation, args }: Atom): string =>
    `${relation.name}(${args.map(termKey).join()})`;
  return [
    premises.map(text).join('&'),
    given.map(termKey).sort().join('&'),
    conclusion.atoms.map(text).join('&'),
    termKey(conclusion.formula),
  ].join(' => ');
}
