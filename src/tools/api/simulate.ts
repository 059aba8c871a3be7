/**
 * The `sim` job: one deterministic simulated run, checked against the declarations of the program.
 */

import { runTimeSliced } from '../../base/time-slice.ts';
import type { Explanation } from '../../engine/provenance/explanation.ts';
import { describeBrokenDependency } from '../../engine/sim/dependency-monitor.ts';
import type { Causes } from '../../engine/sim/failed-run.ts';
import type { RunRecord } from '../../engine/sim/run-record.ts';
import { withSmallConstants } from '../../engine/sim/shrink.ts';
import {
  defaultSimulationLimits,
  defaultSimulationOptions,
  type SimulationLimits,
  type SimulationOptions,
  type SimulationResult,
  simulateTimeSliced,
} from '../../engine/sim/simulate.ts';
import { withFewerKeys } from '../../engine/sim/workload.ts';
import type { HistoryCheck } from '../../engine/verify/history/role-history.ts';
import { checkSimulatedHistory } from '../../engine/verify/random/observed-history.ts';
import type { Program } from '../../language/ir/program.ts';
import type { BrokenDependencyText } from '../../language/plan/document.ts';

/**
 * - `ok`: every command was answered and nothing was violated.
 * - `unanswered`: commands are pending after injected faults, which is not a violation.
 * - `unfinished`: a tick limit ended the run, or a signal did while commands were pending.
 * - `unknown`: every command was answered, but the search for a linearization reached its limit.
 *   Or the run did not become quiescent, so an eventual property is not checked.
 * - `stalls`: commands are pending although no fault was injected, a liveness violation.
 * - `violated`: a declared property, a declared dependency, `once` or linearizability does not hold.
 * - `failed`: evaluating the program raised an error, or the evaluator of deployed nodes is wrong.
 */
export type SimulationVerdict =
  | 'ok'
  | 'unanswered'
  | 'unfinished'
  | 'unknown'
  | 'stalls'
  | 'violated'
  | 'failed';

export interface Simulation extends SimulationResult {
  readonly verdict: SimulationVerdict;
  /** Null if the program has no `history` declaration, and its clients use no `once` or replicated role. */
  readonly linearizable: HistoryCheck | null;
}

export interface SimulateOptions extends Partial<Omit<SimulationOptions, 'limits'>> {
  readonly limits?: Partial<SimulationLimits>;
  /** The ticks that a process may take without input. It also raises the budget of the run. */
  readonly limitTicks?: number | null;
  /** The maximum number of distinct keys in the workload. By default, as many as it declares. */
  readonly keys?: number | null;
  /** Whether the constants of the templates are small, as in some runs of `verify`. */
  readonly shrinks?: boolean;
  /** Ends the run early. The result then describes the run so far. */
  readonly signal?: AbortSignal;
}

/** The default tick budget per command, far above what any shipped protocol needs. */
const ticksPerCommand = 50;

/** Simulates a program. All its `extern` functions must be in `options.functions`. */
export async function simulateAndCheck(
  program: Program,
  { limits, limitTicks = null, keys = null, shrinks, signal, ...overrides }: SimulateOptions,
): Promise<Simulation> {
  const options = { ...defaultSimulationOptions, checksEvaluator: true, ...overrides };
  const exec = {
    ...defaultSimulationLimits.exec,
    settleTicksMax: limitTicks ?? defaultSimulationLimits.exec.settleTicksMax,
  };
  const ticksMax = Math.max(
    defaultSimulationLimits.ticksMax,
    ticksPerCommand * options.commands,
    limitTicks ?? 0,
  );
  const sized = shrinks ? withSmallConstants(program, options.seed) : program;
  const run = simulateTimeSliced(keys === null ? sized : withFewerKeys(sized, keys), {
    ...options,
    limits: { ...defaultSimulationLimits, exec, ticksMax, ...limits },
  });
  const result = await runTimeSliced(run, signal);
  const linearizable = checkSimulatedHistory(program, result, options.functions);
  return { ...result, verdict: verdictOf(result, options.faults, linearizable), linearizable };
}

/** The document that `sim --json` prints. */
export interface SimulationDocument
  extends Pick<
    Simulation,
    'verdict' | 'seed' | 'stop' | 'figures' | 'invariants' | 'unanswered' | 'fault' | 'history'
  > {
  readonly schema: 'compart/simulation@1';
  readonly faults: readonly string[];
  readonly brokenDependencies: readonly BrokenDependencyText[];
  /** Present if the program declares eventual properties. */
  readonly eventually?: Simulation['eventually'];
  /** Present if a command was rejected. */
  readonly rejected?: Simulation['rejected'];
  /** The number of calls of a class that threw. Present if there are any. */
  readonly threw?: number;
  readonly defect?: Simulation['defect'];
  readonly linearizable?: HistoryCheck['kind'];
  /** Present with `--events`. */
  readonly events?: Simulation['lastEvents'];
  readonly run?: RunRecord;
  /** Present with `--why` or `--why-not`. */
  readonly provenance?: readonly Explanation[];
  /** Present if facts show a violation. */
  readonly causes?: Causes;
}

/** `faults` are the kinds of fault that the run could inject. */
export function simulationDocument(
  result: Simulation,
  faults: readonly string[],
): SimulationDocument {
  const { verdict, seed, stop, figures, invariants, linearizable, unanswered, fault, run } = result;
  const isUnchecked = linearizable?.kind === 'linearizable' && linearizable.operations === 0;
  return {
    schema: 'compart/simulation@1',
    verdict,
    seed,
    faults,
    stop,
    figures,
    invariants,
    ...(result.eventually.length > 0 && { eventually: result.eventually }),
    brokenDependencies: result.brokenDependencies.map(describeBrokenDependency),
    ...(linearizable && { linearizable: isUnchecked ? 'unknown' : linearizable.kind }),
    ...(result.rejected.expired + result.rejected.fault > 0 && { rejected: result.rejected }),
    ...(result.thrown.length > 0 && { threw: result.thrown.length }),
    ...(result.defect && { defect: result.defect }),
    unanswered,
    fault,
    history: result.history,
    ...(run && { run }),
  };
}

/** Under faults a protocol may block indefinitely, so unanswered commands are no violation. */
function verdictOf(
  result: SimulationResult,
  faults: readonly string[],
  linearizable: HistoryCheck | null,
): SimulationVerdict {
  if (result.fault !== null) return 'failed';
  if (result.defect !== null) return result.defect.kind === 'execution' ? 'violated' : 'failed';
  const breaksInvariant = result.violations.length > 0;
  const breaksDependency = result.brokenDependencies.length > 0;
  if (breaksInvariant || breaksDependency || linearizable?.kind === 'violated') return 'violated';
  // A process that is still busy at the limit has not finished, even if every command is answered.
  if (result.stop === 'ticks') return 'unfinished';
  // A run that was cut off shows nothing about the commands still pending or not yet issued.
  const { answered, commands } = result.figures;
  if (result.stop === 'interrupted' && answered < commands) return 'unfinished';
  if (result.unanswered.length > 0 && faults.length === 0) return 'stalls';
  if (result.eventually.some(({ verdict }) => verdict === 'unchecked')) return 'unknown';
  if (result.unanswered.length > 0) return 'unanswered';
  return linearizable?.kind === 'unknown' ? 'unknown' : 'ok';
}
