/**
 * Verifies that a plan refines its original program (ADR 1), by model checking and random testing.
 * Both programs are executed; no code of the optimizer is involved.
 *
 * A *history* is what clients observe: `send(c, fact)` and `recv(c, fact)` events, with the
 * receive-before-send pairs across all clients. Clients are the most general ones: they send any
 * command of the workload at any time, and may retry one. Timers, ticks and internal messages are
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
 * `unknown` before that. See docs/verification.md.
 */
import type { ExternalFunctions } from '../exec/functions.ts';
import type { Program } from '../ir/program.ts';
import type { InvariantOutcome } from '../sim/invariant-monitor.ts';
import type { Counterexample } from './counterexample.ts';
import type { CommandSet } from './model/command-set.ts';
import { defaultScope, type Scope } from './model/scope.ts';
import { randomCounterexample } from './random/random-counterexample.ts';
import { type RandomReport, testRandomly } from './random/random-testing.ts';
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
  /** No violation was found, but the scope was not searched completely. */
  | 'no-violation-found'
  /** The plan has a history that the original lacks within its bounds, but may have beyond them. */
  | 'unknown';

/** The outcome of `verify`, and the document that `verify --json` prints. */
export interface VerificationResult {
  readonly schema: typeof VERDICT_SCHEMA;
  readonly verdict: Verdict;
  /** Null if model checking was not requested. */
  readonly exhaustive: ExhaustiveReport | null;
  readonly random: RandomReport | null;
  /** The declared invariants, with their verdicts over both model checking and random testing. */
  readonly invariants: readonly InvariantOutcome[];
  readonly counterexample: Counterexample | null;
}

export interface VerifyOptions {
  /** The bounds of model checking. Null skips model checking. */
  readonly scope: Scope | null;
  /** The command sets to check. Null derives them from the workload. */
  readonly commandSets: readonly CommandSet[] | null;
  readonly functions: ExternalFunctions;
  /** The number of random runs. See `RandomOptions` for this field and the following ones. */
  readonly seeds: number;
  readonly seed: number;
  readonly commands: number;
  readonly comparedSeeds: number;
  readonly comparedCommands: number;
}

export const defaultVerifyOptions: VerifyOptions = {
  scope: defaultScope,
  commandSets: null,
  functions: {},
  seeds: 60,
  seed: 0,
  commands: 40,
  comparedSeeds: 12,
  comparedCommands: 3,
};

/**
 * Model-checks the plan against the original, then tests it with random runs. Random testing is
 * skipped if model checking finds a violation. A safety violation takes precedence over a liveness
 * violation.
 */
export function verify(
  original: Program,
  plan: Program,
  options: VerifyOptions = defaultVerifyOptions,
): VerificationResult {
  const { functions, commandSets } = options;
  const exhaustive =
    options.scope === null
      ? null
      : modelCheck(original, plan, { scope: options.scope, functions, commandSets });
  const random =
    exhaustive?.verdict === 'violated' || options.seeds + options.comparedSeeds === 0
      ? null
      : testRandomly(original, plan, { ...options, scope: options.scope ?? defaultScope });
  const finding = random?.finding ?? null;
  const subject = { original, plan, functions };
  const shown = finding === null ? null : randomCounterexample(subject, finding);
  return combineResults(exhaustive, random === null ? null : { report: random.report, shown });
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
  exhaustive: ModelCheckResult | null,
  random: RandomConclusion | null,
): VerificationResult {
  const isViolated = exhaustive?.verdict === 'violated';
  const counted = isViolated ? null : random;
  const shown = counted?.shown ?? null;
  const isWorse = shown?.kind === 'violated' || exhaustive?.verdict !== 'stalls';
  return {
    schema: VERDICT_SCHEMA,
    verdict: verdictOf(exhaustive?.verdict ?? null, shown?.kind ?? null),
    exhaustive: exhaustive?.report ?? null,
    random: counted?.report ?? null,
    invariants: invariantsOf(exhaustive?.report.invariants ?? [], counted?.report.invariants ?? []),
    counterexample: shown !== null && isWorse ? shown : (exhaustive?.counterexample ?? null),
  };
}

/**
 * An invariant is violated if either phase saw a violation. The list is empty if neither phase ran.
 */
function invariantsOf(
  exhaustive: readonly InvariantOutcome[],
  random: readonly InvariantOutcome[],
): readonly InvariantOutcome[] {
  const violated = [...exhaustive, ...random].filter((each) => each.verdict === 'violated');
  const names = new Set(violated.map((each) => each.name));
  const all = random.length > 0 ? random : exhaustive;
  return all.map(({ name }) => ({ name, verdict: names.has(name) ? 'violated' : 'held' }));
}

function verdictOf(
  exhaustive: ModelCheckResult['verdict'] | null,
  random: Counterexample['kind'] | null,
): Verdict {
  if (exhaustive === 'violated' || random === 'violated') return 'violated';
  if (exhaustive === 'stalls' || random === 'stalls') return 'stalls';
  if (exhaustive === 'unknown') return 'unknown';
  return exhaustive === 'refines' ? 'refines' : 'no-violation-found';
}
