/** What is to hold of a whole history: where these facts are, and this is so, there are those facts. */

import type { Clause } from '../../ir/clause.ts';
import type { Invariant } from '../../ir/program.ts';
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
import { asClauses, type History } from './history.ts';

export interface Claim {
  readonly name: string;
  /** Stand for every value. */
  readonly variables: readonly Variable[];
  /** Of the conclusion alone: stand for some value. */
  readonly some: readonly Variable[];
  readonly premises: readonly Atom[];
  /** Conditions on the premises, all of them. */
  readonly given: readonly Formula[];
  readonly conclusion: Conclusion;
}

export interface Conclusion {
  readonly atoms: readonly Atom[];
  readonly formula: Formula;
}

/** One way in which a fact comes about, over variables of its own. */
export interface Way {
  readonly clause: string;
  readonly head: Atom;
  /** What was there before. */
  readonly body: readonly Atom[];
  readonly given: readonly Formula[];
}

export function claimOf(history: History, invariant: Invariant): Claim {
  const { scope } = history;
  const clauses = asClauses(scope, invariant);
  const encode = (clause: Clause): Encoded => encodeClause(scope, clause, keysOfClients(history));
  const premise = encode(clauses.premise);
  const whole = encode(clauses.whole);
  const concluded = whole.conditions.slice(premise.conditions.length);
  return {
    name: invariant.name,
    variables: premise.variables,
    some: whole.variables.slice(premise.variables.length),
    premises: premise.body.filter(isFact),
    given: premise.conditions.map(({ formula }) => formula),
    conclusion: {
      atoms: whole.body.slice(premise.body.length).filter(isFact),
      formula: and(concluded.map(({ formula }) => formula)),
    },
  };
}

/** Members of roles are no facts of a history: who is addressed, or asks for itself, is one. */
export function isFact({ relation }: Atom): boolean {
  return !relation.constant;
}

/** How a fact of the relation may have come about; what no clause derives may be any fact. */
export function waysOf(history: History, relation: Relation, copy: string): readonly Way[] {
  const clauses = history.clauses.get(relation.name);
  if (clauses === undefined) {
    const args = relation.columns.map(({ sort }, at) => variable(`any${at}.${copy}`, sort));
    return [{ clause: 'nobody here', head: { relation, args }, body: [], given: [] }];
  }
  return clauses
    .flatMap((clause) => encodeClauses(history.scope, clause, keysOfClients(history)))
    .map((encoded) => {
      const { name, head, body, conditions, aggregates } = copyClause(encoded, copy);
      const picked = pickedBy(aggregates);
      return {
        clause: name,
        head: { ...head, args: head.args.map((arg) => substitute(arg, picked)) },
        body: body.filter(isFact),
        given: conditions.map(({ formula }) => formula),
      };
    });
}

/** Where one value of a group is taken, the body that is looked at may be that of this value. */
export function pickedBy([only, ...others]: Encoded['aggregates']): Substitution {
  if (only === undefined || others.length > 0) return new Map();
  const { operator, of, results } = only;
  if ((operator !== 'min' && operator !== 'max') || of.length !== results.length) return new Map();
  return substitution(results.map((result, at) => [result, of[at] ?? result] as const));
}

/** A client says one thing under one key, whenever and to whomever it says it. */
function keysOfClients({ scope, promised }: History): DependenciesOf {
  const width = (name: string): number =>
    scope.role.relations.find((each) => each.name === name)?.columns.length ?? 0;
  return (name) =>
    (promised.get(name) ?? []).map(
      (key): Dependency => ({
        from: key,
        to: Array.from({ length: width(name) - 1 }, (_, at) => at + 1).filter(
          (at) => !key.includes(at),
        ),
        ever: true,
        how: 'promised by clients',
      }),
    );
}

/** The claim about these facts: its variables replaced, and what has to hold for the facts to be such. */
export function applied(
  claim: Claim,
  facts: readonly Atom[],
): { readonly given: readonly Formula[]; readonly conclusion: Conclusion } {
  const fitting = new Fitting(claim.variables);
  for (const [at, { args }] of claim.premises.entries()) fitting.add(args, facts[at]?.args ?? []);
  const given = [...fitting.equations, ...claim.given.map((each) => fitting.of(each))];
  const { atoms, formula } = claim.conclusion;
  const conclusion = {
    atoms: atoms.map((atom) => ({ ...atom, args: atom.args.map((arg) => fitting.of(arg)) })),
    formula: fitting.of(formula),
  };
  return { given, conclusion };
}

/** Patterns over variables that are to be found, made equal to terms. */
export class Fitting {
  readonly equations: Formula[] = [];
  readonly #open: Set<string>;
  readonly #found: Map<string, Term>;

  constructor(open: readonly Variable[], known: Substitution = new Map()) {
    this.#open = new Set(open.map(termKey));
    this.#found = new Map(known);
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

/** The claim with other names for its variables. */
export function renamed(claim: Claim, copy: string): Claim {
  const other = (from: Variable): Variable => variable(`${from.name}.${copy}`, from.sort);
  const names = substitution(
    [...claim.variables, ...claim.some].map((from) => [from, other(from)] as const),
  );
  const atoms = (all: readonly Atom[]): readonly Atom[] =>
    all.map((atom) => ({ ...atom, args: atom.args.map((arg) => substitute(arg, names)) }));
  return {
    ...claim,
    variables: claim.variables.map(other),
    some: claim.some.map(other),
    premises: atoms(claim.premises),
    given: claim.given.map((each) => substitute(each, names)),
    conclusion: {
      atoms: atoms(claim.conclusion.atoms),
      formula: substitute(claim.conclusion.formula, names),
    },
  };
}

/** Equal for claims that say the same. */
export function textOf({ premises, given, conclusion }: Claim): string {
  const text = ({ relation, args }: Atom): string =>
    `${relation.name}(${args.map(termKey).join()})`;
  return [
    premises.map(text).join('&'),
    given.map(termKey).sort().join('&'),
    conclusion.atoms.map(text).join('&'),
    termKey(conclusion.formula),
  ].join(' => ');
}
