/**
 * Declared invariants, proved of every run, whatever its length, its faults and the number of its nodes: by induction on the ticks of a
 * run (by-ticks.ts), with the lemmas that are declared for it; else by induction on how facts come about (case.ts), with the claims that
 * they rest on found on the way (trace-back.ts). What isn't shown may hold all the same, and is for the judge.
 */

import { defined } from '../../base/assert.ts';
import type { Invariant, Program } from '../../ir/program.ts';
import type { Obligation } from '../../smt/obligation.ts';
import type { Answered } from '../../smt/recheck.ts';
import type { Solver } from '../../smt/solver.ts';
import { proveByTicks } from './by-ticks.ts';
import { type Case, casesOf, questionOf } from './case.ts';
import { type Claim, claimOf, textOf, waysOf } from './claim.ts';
import { type History, historyOf } from './history.ts';
import { reasonsFor } from './trace-back.ts';

export interface InvariantProof {
  readonly invariant: Invariant;
  readonly outcome: Shown | NotShown;
}

export interface Shown {
  readonly kind: 'proved';
  /** By induction on the ticks of a run, or on how facts come about. */
  readonly by: 'ticks' | 'origins';
  /** Names of the claims that it rests on, without itself. */
  readonly restsOn: readonly string[];
  /** What the solver was asked, all of it proved. */
  readonly answered: readonly Answered[];
}

export interface NotShown {
  readonly kind: 'not shown';
  readonly reason: string;
}

/** Claims that are looked at for one invariant. */
const claimsMax = 60;

/** By ticks, and what isn't shown so by origins: those about single facts first, since what is proved is used for the others. */
export async function proveInvariants(
  program: Program,
  solver: Solver,
  signal?: AbortSignal,
): Promise<readonly InvariantProof[]> {
  const history = historyOf(program);
  const outcomes = new Map<Invariant, Shown | NotShown>();
  for (const [invariant, found] of await proveByTicks(program, solver, signal)) {
    outcomes.set(invariant, { kind: 'proved', by: 'ticks', ...found });
  }
  const claims = program.invariants
    .filter(({ scope }) => scope === 'ever')
    .map((invariant) => ({ invariant, claim: claimOf(history, invariant) }))
    .sort((a, b) => a.claim.premises.length - b.claim.premises.length);
  const proved = claims.flatMap(({ invariant, claim }) => (outcomes.has(invariant) ? [claim] : []));
  for (const { invariant, claim } of claims) {
    if (outcomes.has(invariant)) continue;
    const outcome = await new Search({ history, solver, signal, proved }).prove(claim);
    if (outcome.kind === 'proved') proved.push(claim);
    outcomes.set(invariant, outcome);
  }
  const isLost = notShown('some tick may break it, as far as it is known what held before');
  return [...program.invariants, ...program.lemmas].map((invariant) => ({
    invariant,
    outcome: outcomes.get(invariant) ?? isLost,
  }));
}

interface Context {
  readonly history: History;
  readonly solver: Solver;
  readonly signal: AbortSignal | undefined;
  /** Claims that hold. */
  readonly proved: readonly Claim[];
}

/** A case of a claim's induction, and what would show it. */
interface Part {
  readonly found: Case;
  /** Asked by itself, without another claim. */
  readonly alone: Answer;
  /** Claims that may show it, the one that does first; looked for when first needed. */
  reasons: readonly Claim[] | null;
  /** Asked with the first of them. */
  withReason: Answer | null;
}

interface Answer {
  readonly isShown: boolean;
  /** Null where nothing had to be asked. */
  readonly answered: Answered | null;
}

/**
 * Looks for a set of claims each case of which is shown by itself or by another claim of the set. A claim that can't be one of
 * them is dead, and what was to rest on it looks for another reason.
 */
class Search {
  readonly #context: Context;
  readonly #parts = new Map<string, readonly Part[]>();
  readonly #dead = new Set<string>();

  constructor(context: Context) {
    this.#context = context;
  }

  async prove(claim: Claim): Promise<Shown | NotShown> {
    const root = textOf(claim);
    for (;;) {
      const found = await this.#attempt(claim);
      if (found !== null) return found;
      if (this.#isAborted()) return notShown('interrupted');
      if (this.#dead.has(root)) return notShown('it rests on more than how its facts come about');
      if (this.#parts.size > claimsMax) return notShown(`more than ${claimsMax} claims to rest on`);
    }
  }

  /** Null when a claim was found to be dead, or there are too many. */
  async #attempt(root: Claim): Promise<Shown | null> {
    const taken = new Map([[textOf(root), root]]);
    const answered: Answered[] = [];
    for (const [text, claim] of taken) {
      const parts = await this.#partsOf(text, claim);
      if (this.#parts.size > claimsMax || this.#isAborted()) return null;
      for (const part of parts) {
        const answer = part.alone.isShown ? part.alone : await this.#reasonFor(part);
        if (this.#isAborted()) return null;
        if (answer === null) {
          this.#dead.add(text);
          return null;
        }
        if (answer.answered !== null) answered.push(answer.answered);
        const reason = part.alone.isShown ? undefined : part.reasons?.[0];
        if (reason !== undefined) taken.set(textOf(reason), reason);
      }
    }
    const [, ...others] = taken.values();
    return { kind: 'proved', by: 'origins', restsOn: others.map(({ name }) => name), answered };
  }

  /** Puts a claim first that shows the case and isn't dead; null if there is none. */
  async #reasonFor(part: Part): Promise<Answer | null> {
    part.reasons ??= reasonsFor(part.found);
    for (;;) {
      const [reason] = part.reasons;
      if (reason === undefined) return null;
      if (!this.#dead.has(textOf(reason))) {
        const usable = { proved: this.#context.proved, assumed: [reason] };
        part.withReason ??= (await this.#ask([questionOf(part.found, usable)]))[0] ?? null;
        if (part.withReason?.isShown === true) return part.withReason;
      }
      part.reasons = part.reasons.slice(1);
      part.withReason = null;
    }
  }

  async #partsOf(text: string, claim: Claim): Promise<readonly Part[]> {
    const known = this.#parts.get(text);
    if (known !== undefined) return known;
    const { history, proved } = this.#context;
    const cases = casesOf(claim, (relation, copy) => waysOf(history, relation, copy));
    const alone = await this.#ask(cases.map((each) => questionOf(each, { proved, assumed: [] })));
    const parts = cases.map((found, at): Part => {
      const answer = defined(alone[at], 'an answer for each case');
      return { found, alone: answer, reasons: null, withReason: null };
    });
    this.#parts.set(text, parts);
    return parts;
  }

  async #ask(questions: readonly (Obligation | null)[]): Promise<readonly Answer[]> {
    const { solver, signal } = this.#context;
    const options = signal === undefined ? {} : { signal };
    const asked = questions.flatMap((each) => each ?? []);
    const verdicts = await solver.checkMany(asked, options);
    const found = new Map(asked.map((each, at) => [each, verdicts[at]]));
    return questions.map((obligation): Answer => {
      if (obligation === null) return { isShown: true, answered: null };
      const verdict = found.get(obligation) ?? { kind: 'unknown', reason: 'not asked' };
      return { isShown: verdict.kind === 'proved', answered: { obligation, verdict } };
    });
  }

  #isAborted(): boolean {
    return this.#context.signal?.aborted === true;
  }
}

function notShown(reason: string): NotShown {
  return { kind: 'not shown', reason };
}
