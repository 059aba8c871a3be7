/**
 * Proves declared invariants for every run, of any length, with any faults and any number of nodes.
 *
 * Induction on ticks is tried first, with the declared lemmas (`tick-induction.ts`). The fallback
 * is induction on derivations (`derivation-induction.ts`), which finds its own auxiliary claims
 * (`auxiliary-claims.ts`). Both are incomplete, so an unproved invariant may still hold and is left
 * to the model checker.
 */

import { defined } from '../../../base/assert.ts';
import { atomOf, type Clause, defaultAtoms, plainArguments } from '../../../language/ir/clause.ts';
import { variablesOf, WILDCARD } from '../../../language/ir/expression.ts';
import { boundBy } from '../../../language/ir/pattern.ts';
import type { Invariant, Program } from '../../../language/ir/program.ts';
import { withoutEventualProperties } from '../../../language/ir/schema.ts';
import { hasLattice } from '../../../language/ir/type.ts';
import type { Obligation } from '../../smt/obligation.ts';
import type { ObligationResult } from '../../smt/query-file.ts';
import type { Solver } from '../../smt/solver.ts';
import { auxiliaryClaims } from './auxiliary-claims.ts';
import { type Claim, claimKey, claimOf, derivationsOf } from './claim.ts';
import type { InductionFailure } from './counterexample.ts';
import type { CoveredRuns } from './definedness.ts';
import { type Case, casesOf, obligationOf } from './derivation-induction.ts';
import { withGhostRelations } from './ghosts.ts';
import { type History, historyOf } from './history.ts';
import { proveByTicks } from './tick-induction.ts';

export interface InvariantProof {
  readonly invariant: Invariant;
  readonly outcome: ProvedInvariant | UnprovedInvariant;
}

export interface ProvedInvariant {
  readonly kind: 'proved';
  /** The method: induction on ticks, or induction on derivations (`origins`). */
  readonly by: 'ticks' | 'origins';
  /** The names of the other claims that the proof uses. */
  readonly restsOn: readonly string[];
  /** The texts of the inferred lemmas that the proof uses. */
  readonly inferred?: readonly string[];
  /** The obligations of the proof, all of them proved. */
  readonly answered: readonly ObligationResult[];
}

export interface UnprovedInvariant {
  readonly kind: 'not shown';
  readonly reason: string;
  readonly failure?: InductionFailure;
}

/** The maximum number of claims explored for one invariant. */
const claimsMax = 60;

/**
 * Returns an outcome for each invariant and lemma, in program order. Induction on derivations takes
 * invariants with fewer premises first, because later proofs can use them.
 */
export async function proveInvariants(
  declared: Program,
  solver: Solver,
  signal?: AbortSignal,
  runs: CoveredRuns = 'all',
): Promise<readonly InvariantProof[]> {
  // An eventual property is false at some moments, so it is neither a goal nor a hypothesis.
  const whole = withGhostRelations(withoutEventualProperties(declared));
  const all = [...whole.invariants, ...whole.lemmas];
  const history = historyOf(whole);
  const outcomes = new Map<Invariant, ProvedInvariant | UnprovedInvariant>();
  for (const invariant of all) {
    const reason = whyUnsupported(whole, history, invariant);
    if (reason !== null) outcomes.set(invariant, unproved(reason));
  }
  const isOpen = (invariant: Invariant): boolean => !outcomes.has(invariant);
  const [invariants, lemmas] = [whole.invariants.filter(isOpen), whole.lemmas.filter(isOpen)];
  const program = { ...whole, invariants, lemmas };
  const byTicks = await proveByTicks(program, solver, { signal, runs });
  for (const [invariant, found] of byTicks) {
    if (found.kind === 'proved') outcomes.set(invariant, { ...found, by: 'ticks' });
  }
  const claims = program.invariants
    .filter(({ scope }) => scope === 'ever')
    .filter((each) => !concludesMergedFact(program, each))
    .map((invariant) => ({ invariant, claim: claimOf(history, invariant) }))
    .sort((a, b) => a.claim.premises.length - b.claim.premises.length);
  const proved = claims.flatMap(({ invariant, claim }) => (outcomes.has(invariant) ? [claim] : []));
  for (const { invariant, claim } of claims) {
    if (outcomes.has(invariant)) continue;
    const outcome = await new Search({ history, solver, signal, proved }).prove(claim);
    if (outcome.kind === 'proved') proved.push(claim);
    if (outcome.kind === 'proved' || !byTicks.has(invariant)) outcomes.set(invariant, outcome);
  }
  const outcomeOf = (invariant: Invariant): InvariantProof['outcome'] => {
    const failed = byTicks.get(invariant);
    const unsupported = unproved('induction on ticks does not support it');
    return outcomes.get(invariant) ?? (failed?.kind === 'not shown' ? failed : unsupported);
  };
  return all
    .filter(({ isAssumed, ghost }) => !isAssumed && ghost === undefined)
    .map((invariant) => ({ invariant, outcome: outcomeOf(invariant) }));
}

/** Returns why the encoding would not mean what the invariant does, or null. */
function whyUnsupported(program: Program, history: History, invariant: Invariant): string | null {
  const loose = program.roles.flatMap(({ clauses }) => clauses).find(hasLooseDefault);
  if (loose !== undefined) {
    return `the \`over\` of \`${loose.head.relation}\` has a variable that is no column of its group`;
  }
  const recorded = [...history.scope.role.relations, ...program.roles].map(({ name }) => name);
  const { scope, body, conclusion, counted } = invariant;
  for (const literal of [...body, ...conclusion, ...(counted?.body ?? [])]) {
    const atom = atomOf(literal);
    if (atom === null) continue;
    const isPast = scope === 'ever' || atom.ever === true || counted?.body.includes(literal);
    if (isPast && !recorded.includes(atom.relation)) {
      return `the prover keeps no history of \`${atom.relation}\``;
    }
    if (!isPast && literal.kind === 'negated' && atom.at !== null) {
      return `it negates \`${atom.relation}\` at a named node`;
    }
  }
  return null;
}

/** Induction on derivations takes a flushed fact to have been held, but a lattice may have merged it. */
function concludesMergedFact({ roles }: Program, { conclusion }: Invariant): boolean {
  const merged = roles
    .flatMap(({ relations }) => relations)
    .filter(({ durable, columns }) => durable && hasLattice(columns));
  return conclusion.some(
    (each) => each.kind === 'atom' && merged.some(({ name }) => name === each.atom.relation),
  );
}

/** The encoding joins `over` with the body, which is right only for the variables of the group. */
function hasLooseDefault(clause: Clause): boolean {
  const { head } = clause;
  const group = [head.destination ?? WILDCARD, ...plainArguments(head)].flatMap(boundBy);
  const named = defaultAtoms(clause).flatMap(({ args }) => args.flatMap(variablesOf));
  return named.some((name) => !group.includes(name));
}

interface Context {
  readonly history: History;
  readonly solver: Solver;
  readonly signal: AbortSignal | undefined;
  /** Claims that are already proved. */
  readonly proved: readonly Claim[];
}

/** One case of a claim's induction, and the state of the search for its proof. */
interface CaseState {
  readonly found: Case;
  /** The result without any induction hypothesis. */
  readonly alone: CaseResult;
  /** The remaining candidate hypotheses, starting with the current one. Null until first needed. */
  candidates: readonly Claim[] | null;
  /** The result with the current candidate, or null if it was not checked yet. */
  withCandidate: CaseResult | null;
}

interface CaseResult {
  readonly isProved: boolean;
  /** Null if the case was trivial. */
  readonly answered: ObligationResult | null;
}

/**
 * Searches for a set of claims in which every case is proved alone or from one claim of the set. A
 * claim with an unprovable case is marked dead, and the cases that used it backtrack to their next
 * candidate.
 */
class Search {
  readonly #context: Context;
  readonly #cases = new Map<string, readonly CaseState[]>();
  readonly #dead = new Set<string>();

  constructor(context: Context) {
    this.#context = context;
  }

  async prove(claim: Claim): Promise<ProvedInvariant | UnprovedInvariant> {
    const root = claimKey(claim);
    for (;;) {
      const found = await this.#attempt(claim);
      if (found !== null) return found;
      if (this.#isAborted()) return unproved('interrupted');
      if (this.#dead.has(root))
        return unproved('it does not follow from the derivations of its facts alone');
      if (this.#cases.size > claimsMax)
        return unproved(`the proof needs more than ${claimsMax} auxiliary claims`);
    }
  }

  /**
   * Tries to close the set. Returns null after marking a claim dead, at the claim limit, or on
   * abort.
   */
  async #attempt(root: Claim): Promise<ProvedInvariant | null> {
    const taken = new Map([[claimKey(root), root]]);
    const answered: ObligationResult[] = [];
    // The loop also visits the hypotheses that it adds.
    for (const [key, claim] of taken) {
      const states = await this.#casesOf(key, claim);
      if (this.#cases.size > claimsMax || this.#isAborted()) return null;
      for (const state of states) {
        const answer = state.alone.isProved ? state.alone : await this.#findHypothesis(state);
        if (this.#isAborted()) return null;
        if (answer === null) {
          this.#dead.add(key);
          return null;
        }
        if (answer.answered !== null) answered.push(answer.answered);
        const hypothesis = state.alone.isProved ? undefined : state.candidates?.[0];
        if (hypothesis !== undefined) taken.set(claimKey(hypothesis), hypothesis);
      }
    }
    const [, ...others] = taken.values();
    return { kind: 'proved', by: 'origins', restsOn: others.map(({ name }) => name), answered };
  }

  /** Advances to the first live candidate that proves the case. Returns null if none is left. */
  async #findHypothesis(state: CaseState): Promise<CaseResult | null> {
    state.candidates ??= auxiliaryClaims(state.found);
    for (;;) {
      const [candidate] = state.candidates;
      if (candidate === undefined) return null;
      if (!this.#dead.has(claimKey(candidate))) {
        if (state.withCandidate === null) {
          const usable = { proved: this.#context.proved, assumed: [candidate] };
          const [result] = await this.#check([obligationOf(state.found, usable)]);
          state.withCandidate = defined(result, 'an answer for each case');
        }
        if (state.withCandidate.isProved) return state.withCandidate;
      }
      state.candidates = state.candidates.slice(1);
      state.withCandidate = null;
    }
  }

  async #casesOf(key: string, claim: Claim): Promise<readonly CaseState[]> {
    const known = this.#cases.get(key);
    if (known !== undefined) return known;
    const { history, proved } = this.#context;
    const cases = casesOf(claim, (relation, copy) => derivationsOf(history, relation, copy));
    const alone = await this.#check(
      cases.map((each) => obligationOf(each, { proved, assumed: [] })),
    );
    const states = cases.map((found, at): CaseState => {
      const answer = defined(alone[at], 'an answer for each case');
      return { found, alone: answer, candidates: null, withCandidate: null };
    });
    this.#cases.set(key, states);
    return states;
  }

  async #check(obligations: readonly (Obligation | null)[]): Promise<readonly CaseResult[]> {
    const { solver, signal } = this.#context;
    const options = signal === undefined ? {} : { signal };
    const nontrivial = obligations.flatMap((each) => each ?? []);
    const verdicts = await solver.checkMany(nontrivial, options);
    const found = new Map(nontrivial.map((each, at) => [each, verdicts[at]]));
    return obligations.map((obligation): CaseResult => {
      if (obligation === null) return { isProved: true, answered: null };
      const verdict = found.get(obligation) ?? { kind: 'unknown', reason: 'not asked' };
      return { isProved: verdict.kind === 'proved', answered: { obligation, verdict } };
    });
  }

  #isAborted(): boolean {
    return this.#context.signal?.aborted === true;
  }
}

function unproved(reason: string): UnprovedInvariant {
  return { kind: 'not shown', reason };
}
