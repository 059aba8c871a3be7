/**
 * Searches for proofs by induction on ticks (`induction.ts`). As in Houdini (Flanagan and Leino, FME
 * 2001), the statements that fail are dropped until the rest is inductive. The other strategies are
 * then tried on those that are left, and this repeats while it makes progress.
 */

import { at } from '../../../base/assert.ts';
import { groupBy } from '../../../base/collections.ts';
import { reachable } from '../../../base/graph.ts';
import { nameList } from '../../../base/quoted.ts';
import type { Invariant, Program } from '../../../language/ir/program.ts';
import { and, not } from '../../smt/build.ts';
import { sameTerm } from '../../smt/formula.ts';
import { assertionOf } from '../../smt/instantiate/instances.ts';
import { GOAL, type Proved, type Unproved } from '../../smt/instantiate/refute.ts';
import { obligation } from '../../smt/obligation.ts';
import type { ObligationResult } from '../../smt/query-file.ts';
import type { Solver } from '../../smt/solver.ts';
import { conjoinByName } from '../encode/relational.ts';
import { describeFailure, type InductionFailure } from './counterexample.ts';
import type { CoveredRuns } from './definedness.ts';
import { type Attempt, type Candidate, type Goal, hypothesisOf, Induction } from './induction.ts';
import { provenanceLemmas } from './provenance.ts';

export interface TickProof {
  readonly kind: 'proved';
  /** The names of the other declared statements that the proof uses. */
  readonly restsOn: readonly string[];
  /** The texts of the inferred lemmas that it uses. */
  readonly inferred?: readonly string[];
  readonly answered: readonly ObligationResult[];
}

export type TickOutcome =
  | TickProof
  | { readonly kind: 'not shown'; readonly reason: string; readonly failure?: InductionFailure };

/** The proofs of all goals of an attempt, or the first goal without one. */
type Result =
  | { readonly kind: 'proved'; readonly proofs: readonly Proved[] }
  | { readonly kind: 'unproved'; readonly goal: Goal; readonly answer: Unproved }
  | { readonly kind: 'inapplicable' };

export interface TickOptions {
  readonly signal?: AbortSignal | undefined;
  readonly runs?: CoveredRuns;
}

/** Returns an outcome for each invariant and lemma that it supports. Split roles are not supported. */
export async function proveByTicks(
  program: Program,
  solver: Solver,
  { signal, runs = 'all' }: TickOptions = {},
): Promise<ReadonlyMap<Invariant, TickOutcome>> {
  // The processes of a member share one id, so the history cannot record which of them held a fact.
  const isDivided = program.roles.some(
    ({ of, parts, groups }) => of !== null || parts !== null || groups !== undefined,
  );
  if (isDivided) return new Map();
  const searchIn = async (lemmas: readonly Invariant[], invariants: readonly Invariant[]) => {
    const search = new Search(
      new Induction({ ...program, lemmas, invariants }, runs),
      solver,
      signal,
    );
    await search.orderConsequences(invariants);
    await search.run();
    return search;
  };
  // Provenance needs no other lemma, so it is proved first and then taken as given.
  const inferred = (await searchIn(provenanceLemmas(program), [])).provedLemmas();
  const given = [...inferred.keys()].map((each): Invariant => ({ ...each, isAssumed: true }));
  const search = await searchIn([...given, ...program.lemmas], program.invariants);
  const byInvariant = groupBy(search.induction.candidates, ({ invariant }) => invariant);
  const outcomes = [...byInvariant].map(async ([invariant, candidates]) => {
    const outcome = await search.outcomeOf(candidates);
    return [
      invariant,
      outcome.kind === 'proved' ? withInferred(outcome, inferred) : outcome,
    ] as const;
  });
  return new Map(await Promise.all(outcomes));
}

/** Adds the inferred lemmas that a proof uses, directly or not, and their queries. */
function withInferred(proof: TickProof, inferred: ReadonlyMap<Invariant, TickProof>): TickProof {
  const byName = new Map([...inferred].map(([{ name }, each]) => [name, each]));
  const used = reachable(proof.restsOn, (name) => byName.get(name)?.restsOn ?? []);
  const names = [...used].filter((name) => byName.has(name));
  return {
    ...proof,
    restsOn: proof.restsOn.filter((name) => !byName.has(name)),
    inferred: names,
    answered: [...proof.answered, ...names.flatMap((name) => byName.get(name)?.answered ?? [])],
  };
}

class Search {
  readonly induction: Induction;
  readonly #proved = new Map<Candidate, readonly Proved[]>();
  readonly #solver: Solver;
  readonly #signal: AbortSignal | undefined;
  /** The attempts that have failed for each candidate. They would fail with fewer hypotheses too. */
  readonly #failed = new Map<Candidate, Extract<Result, { kind: 'unproved' }>[]>();

  constructor(induction: Induction, solver: Solver, signal: AbortSignal | undefined) {
    this.induction = induction;
    this.#solver = solver;
    this.#signal = signal;
    for (const each of induction.candidates)
      if (each.invariant.isAssumed) this.#proved.set(each, []);
  }

  /** Puts each invariant that follows from the others after them, so that it may assume them. */
  async orderConsequences(invariants: readonly Invariant[]): Promise<void> {
    const { induction } = this;
    for (const each of induction.candidates.filter(({ invariant }) =>
      invariants.includes(invariant),
    )) {
      const others = induction.candidates.filter((other) => other !== each);
      const { kind } = await this.#check(each, induction.byConsequence(each, others));
      if (kind === 'proved') induction.postpone(each);
    }
  }

  async run(): Promise<void> {
    for (let size = -1; size < this.#proved.size && this.#signal?.aborted !== true; ) {
      size = this.#proved.size;
      await this.#proveTogether();
      for (const each of this.#open) {
        const result = await this.#deriveFrom(each, [...this.#proved.keys()]);
        if (result !== null) this.#proved.set(each, result);
      }
    }
  }

  /** Combines the results for the candidates of one invariant. */
  async outcomeOf(candidates: readonly Candidate[]): Promise<TickOutcome> {
    const open = candidates.find((each) => !this.#proved.has(each));
    return open === undefined ? this.#proofOf(candidates) : this.explain(open);
  }

  provedLemmas(): ReadonlyMap<Invariant, TickProof> {
    const all = [...groupBy(this.induction.candidates, ({ invariant }) => invariant)];
    const proved = all.filter(([, candidates]) =>
      candidates.every((each) => this.#proved.has(each)),
    );
    return new Map(proved.map(([invariant, candidates]) => [invariant, this.#proofOf(candidates)]));
  }

  #proofOf(candidates: readonly Candidate[]): TickProof {
    const proofs = candidates.flatMap((each) => this.#proved.get(each) ?? []);
    const { invariant } = at(candidates, 0);
    const restsOn = this.#usedBy(proofs).filter((name) => name !== invariant.name);
    return {
      kind: 'proved',
      restsOn,
      answered: proofs.map((each) => groundQuery(invariant, each)),
    };
  }

  /** Says why a candidate is open. The cause is another one if it has a proof from all the others. */
  async explain(candidate: Candidate): Promise<TickOutcome> {
    const { candidates } = this.induction;
    const step = await this.#proveStep(candidate, candidates, new Set(this.#proved.keys()));
    // Two statements that follow from each other must not both pass the blame.
    const isUsable = (other: Candidate): boolean =>
      this.#proved.has(other) ||
      this.induction.precedes(other, candidate) ||
      !this.#failed.get(other)?.some(({ goal }) => goal.step !== null);
    const others = candidates.filter(isUsable).filter((each) => each !== candidate);
    const proofs = step.kind === 'proved' ? step.proofs : await this.#deriveFrom(candidate, others);
    if (proofs !== null) {
      const open = this.#open
        .filter((each) => each !== candidate)
        .map(({ invariant }) => invariant.name);
      const missing = this.#usedBy(proofs).filter((name) => open.includes(name));
      return { kind: 'not shown', reason: `its proof needs ${nameList(missing, 3)}` };
    }
    if (step.kind !== 'unproved')
      return { kind: 'not shown', reason: 'it does not follow from the lemmas' };
    const { counterexample, reason } = step.answer;
    if (counterexample === null) return { kind: 'not shown', reason };
    const failure = describeFailure(step.goal, counterexample);
    return { kind: 'not shown', reason, failure };
  }

  get #open(): readonly Candidate[] {
    return this.induction.candidates.filter((each) => !this.#proved.has(each));
  }

  #usedBy(proofs: readonly Proved[]): readonly string[] {
    const used = new Set(proofs.flatMap(({ core }) => core));
    const invariants = new Set(this.induction.candidates.map(({ invariant }) => invariant));
    return [...invariants].filter((each) => used.has(hypothesisOf(each))).map(({ name }) => name);
  }

  /** Proves the largest set of open candidates that is inductive as a whole. */
  async #proveTogether(): Promise<void> {
    let remaining = this.#open;
    const proofs = new Map<Candidate, readonly Proved[]>();
    const before = new Set(this.#proved.keys());
    while (remaining.some((each) => !proofs.has(each))) {
      const assumed = this.induction.candidates.filter(
        (each) => before.has(each) || remaining.includes(each),
      );
      const failed = new Set<string>();
      const attempt = async (each: Candidate): Promise<void> => {
        const result = await this.#proveStep(each, assumed, before);
        if (result.kind === 'proved') proofs.set(each, result.proofs);
        else failed.add(each.invariant.name);
      };
      await Promise.all(remaining.filter((each) => !proofs.has(each)).map(attempt));
      // Keep a proof only if its unsat cores use no failed candidate.
      remaining = remaining.filter(({ invariant }) => !failed.has(invariant.name));
      for (const [each, found] of proofs) {
        const needed = [each.invariant.name, ...this.#usedBy(found)];
        if (needed.some((name) => failed.has(name))) proofs.delete(each);
      }
    }
    for (const [each, found] of proofs) this.#proved.set(each, found);
  }

  /** A statement about the whole run often follows from those before it, which needs no tick. */
  async #proveStep(
    candidate: Candidate,
    assumed: readonly Candidate[],
    proved: ReadonlySet<Candidate>,
  ): Promise<Result> {
    const { induction } = this;
    const known = assumed.filter((each) => proved.has(each) || induction.precedes(each, candidate));
    const derived = await this.#check(candidate, induction.byConsequence(candidate, known));
    if (derived.kind === 'proved') return derived;
    return this.#check(candidate, induction.byStep(candidate, assumed, known));
  }

  /** Tries the strategies that need their hypotheses for the whole run. */
  async #deriveFrom(
    candidate: Candidate,
    known: readonly Candidate[],
  ): Promise<readonly Proved[] | null> {
    const { induction } = this;
    const strategies = [
      () => induction.byConsequence(candidate, known),
      ...candidate.statement.premise.body.map(
        (_, index) => () => induction.alongPremise(candidate, index, known),
      ),
    ];
    for (const strategy of strategies) {
      const result = await this.#check(candidate, strategy());
      if (result.kind === 'proved') return result.proofs;
    }
    return null;
  }

  async #check(candidate: Candidate, attempt: Attempt): Promise<Result> {
    if (attempt === null) return { kind: 'inapplicable' };
    const failures = this.#failed.get(candidate) ?? [];
    this.#failed.set(candidate, failures);
    const known = failures.find(({ goal }) => attempt.some((each) => isNoEasier(each, goal)));
    if (known !== undefined) return known;
    const options = this.#signal === undefined ? {} : { signal: this.#signal };
    const proofs: Proved[] = [];
    for (const goal of attempt) {
      const answer = await this.#solver.checkFinite(goal, options);
      if (answer.kind === 'proved') {
        proofs.push(answer);
        continue;
      }
      failures.push({ kind: 'unproved', goal, answer });
      return { kind: 'unproved', goal, answer };
    }
    return { kind: 'proved', proofs };
  }
}

/** Checks that a goal is the same as another, and has no further hypothesis. */
function isNoEasier(goal: Goal, other: Goal): boolean {
  if (goal.step !== other.step || !sameTerm(goal.goal, other.goal)) return false;
  const given = new Set(other.hypotheses.map(({ formula }) => formula));
  return goal.hypotheses.every(
    ({ name, formula }) => given.has(formula) || name.startsWith('law of'),
  );
}

/** Returns the instances of a proof as a query without quantifiers, which any solver can decide. */
function groundQuery({ name }: Invariant, { core, instances }: Proved): ObligationResult {
  const named = instances.map((each) => ({ name: each.axiom.source, formula: assertionOf(each) }));
  const flags = instances.flatMap(({ axiom }) =>
    axiom.isNested ? [] : [{ name: axiom.source, formula: axiom.flag }],
  );
  const all = [...flags, ...named];
  const query = obligation({
    rule: 'invariant',
    lemma: name,
    title: `${name}, by ticks`,
    hypotheses: conjoinByName(all.filter((each) => each.name !== GOAL)),
    goal: not(and(all.filter((each) => each.name === GOAL).map(({ formula }) => formula))),
    show: [],
  });
  return { obligation: query, verdict: { kind: 'proved', core } };
}
