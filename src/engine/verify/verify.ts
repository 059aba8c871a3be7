/**
 * Verifies that a plan refines its original program (ADR 1), by random testing and model checking.
 * Both programs are executed; no code of the optimizer is involved.
 *
 * A *history* is what clients observe: `send(c, fact)` and `recv(c, fact)` events, with the
 * receive-before-send pairs across all clients. Clients are the most general ones: they send any
 * command at any time, and may retry one. Timers, ticks and internal messages are
 * hidden. An output counts only at its first arrival, unless its channel is a `bag`. A plan P' of P
 * is correct when both of these hold:
 *
 * - Safety (trace inclusion): every history of P' under faults F is a history of P under the
 *   corresponding faults. Faults hit logical members, and the processes of a member share its
 *   incarnation (model/faults.ts).
 * - Liveness: every complete history of P' is a complete history of P, without faults or with
 *   faults in one member. A history is complete when its run is fair and can produce no further
 *   output. Safety alone would accept the plan that sends nothing.
 *
 * Model checking is exhaustive within a `Scope`. A history that P lacks is searched again with
 * higher bounds. The verdict is `violated` only once raising the bounds changes nothing, and
 * `unknown` before that. See docs/explanations/testing.md#verification.
 */

import type { Program } from '../../language/ir/program.ts';
import { droppedInvariants } from '../../language/ir/schema.ts';
import { type EventualOutcome, mergeEventual, uncheckedOutcomes } from '../sim/eventual-monitor.ts';
import type { InvariantOutcome } from '../sim/invariant-monitor.ts';
import type { Counterexample, Culprit } from './counterexample.ts';
import { blameModelCheck } from './culprit.ts';
import { clientChannels } from './model/client-values.ts';
import type { CommandSet } from './model/command-set.ts';
import { defaultScope, type Scope } from './model/scope.ts';
import { randomCounterexample } from './random/random-counterexample.ts';
import { type RandomOptions, type RandomReport, testRandomly } from './random/random-testing.ts';
import { type ExhaustiveReport, type ModelCheckResult, modelCheck } from './search/model-check.ts';

const VERDICT_SCHEMA = 'compart/verdict@1';

export type Verdict =
  /**
   * The whole scope was searched, the plan refines the original in it, and random testing found
   * nothing.
   */
  | 'refines'
  | 'stalls'
  | 'violated'
  /** No violation was found, but part of the scope, or a random history, is undecided. */
  | 'no-violation-found'
  /**
   * The plan has a history that the original lacks within its bounds, but may have beyond them. Or
   * nothing has been checked, or no run became quiescent for some eventual property.
   */
  | 'unknown';

/** The outcome of `verify`, and the document that `verify --json` prints. */
export interface VerificationResult {
  readonly schema: typeof VERDICT_SCHEMA;
  readonly verdict: Verdict;
  /** The program at fault. Present only if the verdict is `violated` or `stalls`. */
  readonly culprit?: Culprit;
  /** The client channels on which the plan was never sent a command. */
  readonly notCovered: readonly string[];
  /** Null if model checking was not requested, or if random testing found a safety violation. */
  readonly exhaustive: ExhaustiveReport | null;
  readonly random: RandomReport | null;
  /** The declared invariants, with their verdicts over both model checking and random testing. */
  readonly invariants: readonly InvariantOutcome[];
  /** The same for eventual properties. Absent if there are none. */
  readonly eventually?: readonly EventualOutcome[];
  /** The `now` invariants that the plan lacks, which were not checked. Absent if there are none. */
  readonly notInPlan?: readonly string[];
  readonly counterexample: Counterexample | null;
}

export interface VerifyOptions extends Omit<RandomOptions, 'scope'> {
  /** The bounds of model checking. Null skips model checking. */
  readonly scope: Scope | null;
  /** The command sets to check. Null derives them from the client channels. */
  readonly commandSets: readonly CommandSet[] | null;
}

export const defaultVerifyOptions: VerifyOptions = {
  scope: defaultScope,
  commandSets: null,
  functions: {},
  seeds: 60,
  seed: 0,
  commands: 40,
  comparedSeeds: 4,
  comparedCommands: 300,
};

/**
 * Tests the plan with random runs, then model-checks it against the original. Model checking is
 * skipped if random testing finds a safety violation, which takes precedence over a liveness
 * violation. To check a program on its own, pass it as both arguments.
 */
export function verify(
  original: Program,
  plan: Program,
  options: VerifyOptions = defaultVerifyOptions,
): VerificationResult {
  const { functions, commandSets } = options;
  const subject = { original, plan, functions, scope: options.scope ?? defaultScope };
  const { report, finding } = testRandomly(original, plan, { ...options, scope: subject.scope });
  const shown = finding === null ? null : randomCounterexample(subject, finding);
  const random = options.seeds + options.comparedSeeds === 0 ? null : { report, shown };
  if (options.scope === null || shown?.kind === 'violated') {
    return combineResults(subject, null, random);
  }
  const exhaustive = modelCheck(original, plan, { scope: options.scope, functions, commandSets });
  return combineResults(subject, blameModelCheck(subject, commandSets, exhaustive), random);
}

/** The report of random testing, with its counterexample if it found one. */
export interface RandomConclusion {
  readonly report: RandomReport;
  readonly shown: Counterexample | null;
}

/**
 * Combines model checking and random testing into one verdict. Null stands for a phase that did not
 * run.
 */
export function combineResults(
  { original, plan }: Readonly<Record<'original' | 'plan', Program>>,
  modelChecked: ModelCheckResult | null,
  random: RandomConclusion | null,
): VerificationResult {
  const shown = random?.shown ?? null;
  const exhaustive = shown?.kind === 'violated' ? null : modelChecked;
  // The counterexample of model checking is the shorter one.
  const prefersSearched = exhaustive?.verdict === 'violated' || exhaustive?.verdict === 'stalls';
  const searched = exhaustive?.counterexample ?? null;
  const counterexample = prefersSearched ? searched : (shown ?? searched);
  const channels = clientChannels(original.written ?? original).map(({ name }) => name);
  const covered = [...(exhaustive?.report.channels ?? []), ...(random?.report.channels ?? [])];
  const isViolation = counterexample !== null && counterexample.kind !== 'unknown';
  const eventually = mergeEventual([
    ...uncheckedOutcomes(original, 0),
    ...(exhaustive?.report.eventual?.outcomes ?? []),
    ...(random?.report.eventually ?? []),
  ]);
  const notInPlan = droppedInvariants(original, plan);
  return {
    schema: VERDICT_SCHEMA,
    verdict: counterexample?.kind ?? cleanVerdict(exhaustive, random?.report ?? null, eventually),
    ...(isViolation ? { culprit: counterexample.culprit } : {}),
    notCovered: channels.filter((name) => !covered.includes(name)),
    exhaustive: exhaustive?.report ?? null,
    random: random?.report ?? null,
    invariants: invariantsOf(exhaustive?.report.invariants ?? [], random?.report ?? null),
    ...(eventually.length > 0 && { eventually }),
    ...(notInPlan.length > 0 && { notInPlan }),
    counterexample,
  };
}

/** Takes the stronger verdict of the two phases. The list is empty if neither phase ran. */
function invariantsOf(
  exhaustive: readonly InvariantOutcome[],
  report: RandomReport | null,
): readonly InvariantOutcome[] {
  if (report === null || report.seeds === 0) return exhaustive;
  return report.invariants.map((random) => {
    const searched = exhaustive.find(({ name }) => name === random.name) ?? random;
    return searched.verdict === 'violated' || random.verdict === 'not-tested' ? searched : random;
  });
}

/** Returns the verdict if there is no counterexample. */
function cleanVerdict(
  exhaustive: ModelCheckResult | null,
  random: RandomReport | null,
  eventually: readonly EventualOutcome[],
): Verdict {
  if (eventually.some(({ checked }) => checked === 0)) return 'unknown';
  if (eventually.some(({ unchecked }) => unchecked > 0)) return 'no-violation-found';
  if (exhaustive?.verdict === 'refines' && (random?.comparedUnknown ?? 0) === 0) return 'refines';
  const { states = 0, near = null, channels = [] } = exhaustive?.report ?? {};
  const checked = states + (near?.states ?? 0) + channels.length + (random?.seeds ?? 0);
  return checked === 0 ? 'unknown' : 'no-violation-found';
}
