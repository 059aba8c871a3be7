/**
 * Tries edits: each edited text is loaded and optimized like the original, so the promised gain is
 * the one that the user gets. Single edits come first. One that does not pay is combined with the
 * others, and with those that its own search asks for (breadth-first search).
 */

import { at } from '../../base/assert.ts';
import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import type { FaultName } from '../../engine/sim/faults.ts';
import { defaultSimulationOptions, simulate } from '../../engine/sim/simulate.ts';
import { withFewerKeys } from '../../engine/sim/workload.ts';
import { checkSimulatedHistory } from '../../engine/verify/random/observed-history.ts';
import type { Program, Workload } from '../../language/ir/program.ts';
import { applyReplacements } from '../../language/plan/changes.ts';
import type { UncheckedPlan } from '../../language/plan/document.ts';
import type { Checked } from '../../language/syntax/load.ts';
import type { Cause } from './cause.ts';
import { blockingFlags } from './diagnose.ts';
import type { AppliedEdit, Edit } from './edits.ts';

export interface TrialContext {
  readonly checked: Checked;
  readonly seed: number;
  readonly functions: ExternalFunctions;
  readonly signal: AbortSignal | undefined;
  /** Loads an edited text with the options of the original. Returns null if it has errors. */
  readonly load: (text: string) => Checked | null;
  /** Returns the best plan of an edited program for the same request, or null if that fails. */
  readonly planOf: (
    edited: Checked,
    overrides?: { readonly routeClients: boolean },
  ) => Promise<UncheckedPlan | null>;
}

/** A cause of a role's limit. */
export interface Suspect {
  readonly role: string;
  readonly cause: Cause;
}

/** Edits that pay. The first of them removes the suspect's cause. */
export interface Trial extends Suspect {
  readonly edits: readonly AppliedEdit[];
  readonly plan: UncheckedPlan;
  /** A property that simulated runs violate only after the edits, or null if none was found. */
  readonly breaks: string | null;
}

/** A trial repeats the search, so larger programs get fewer, but at least one. */
const limits = { trials: 6, clauses: 240 };

/** Returns the sets of edits with which the plan exceeds `throughputMin` commands per second. */
export async function tryEdits(
  context: TrialContext,
  suspects: readonly Suspect[],
  throughputMin: number,
): Promise<readonly Trial[]> {
  const { checked, signal } = context;
  const size = checked.program.roles.flatMap(({ clauses }) => clauses).length;
  let trialsLeft = Math.max(1, Math.min(limits.trials, Math.floor(limits.clauses / size)));
  const known = suspects.flatMap(({ cause }) => cause.edit ?? []);
  const roles = [...new Set(suspects.map(({ role }) => role))];
  const queue = suspects.flatMap((suspect) =>
    suspect.cause.edit === undefined ? [] : [{ suspect, edits: [suspect.cause.edit] }],
  );
  const tried = new Set<string>();
  const paying = new Set<string>();
  const trials: Trial[] = [];
  for (const { suspect, edits } of queue) {
    const ids = edits.map(({ id }) => id);
    const key = ids.toSorted().join();
    if (trialsLeft === 0 || tried.has(key) || ids.some((id) => paying.has(id))) continue;
    tried.add(key);
    const result = applyAll(context, edits);
    if (result === null) continue;
    trialsLeft -= 1;
    const plan = await context.planOf(result.edited);
    if (signal?.aborted === true) break;
    if (plan === null) continue;
    if (plan.plan.predicted.throughput > throughputMin) {
      for (const id of ids) paying.add(id);
      const breaks = brokenBy(context, result.edited.program);
      trials.push({ ...suspect, edits: result.applied, plan, breaks });
      continue;
    }
    const asked = roles
      .flatMap((role) => blockingFlags(result.edited, plan.declined, role))
      .flatMap(({ cause }) => cause.edit ?? []);
    const further = [...asked, ...known].filter(({ id }) => !ids.includes(id));
    queue.push(...further.map((edit) => ({ suspect, edits: [...edits, edit] })));
  }
  return trials;
}

function applyAll(
  { checked, load }: TrialContext,
  edits: readonly Edit[],
): { readonly edited: Checked; readonly applied: readonly AppliedEdit[] } | null {
  let edited = checked;
  const applied: AppliedEdit[] = [];
  for (const edit of edits) {
    const next = edit.applyTo(edited);
    const loaded = next && load(applyReplacements(edited.source.text, next.replacements));
    if (next === null || loaded === null) return null;
    edited = loaded;
    applied.push(next);
  }
  return { edited, applied };
}

/** A loss can stop a client for good, so one run has none. */
const faultSets: readonly (readonly FaultName[])[] = [
  ['duplicate', 'reorder'],
  ['loss', 'duplicate', 'reorder'],
];

/**
 * Commands rarely meet on one of the workload's many keys, so the runs are repeated with fewer. With
 * very few, later commands overwrite the damage before the run ends.
 */
const keyLimits = [Number.POSITIVE_INFINITY, 30, 3];

/** Tests whether the protocol needs the guarantee that an edit gives up. Passing is no proof. */
function brokenBy(context: TrialContext, edited: Program): string | null {
  const original = context.checked.program;
  for (const keys of new Set(keyLimits.map((max) => Math.min(max, edited.workload?.keys ?? 1)))) {
    const [before, after] = [withFewerKeys(original, keys), withFewerKeys(edited, keys)];
    const violated = newViolation(context, before, after);
    if (violated !== null) return violated;
  }
  return null;
}

function withWorkload({ workload, ...rest }: Program, changes: Partial<Workload>): Program {
  return { ...rest, workload: workload && { ...workload, ...changes } };
}

function newViolation(context: TrialContext, original: Program, edited: Program): string | null {
  const violations = (program: Program): readonly string[] =>
    faultSets.flatMap((faults) => violationsIn(program, faults, context));
  const found = violations(edited);
  const before = found.length === 0 ? [] : violations(original);
  const violated = found.find((each) => !before.includes(each));
  return violated ?? (stallsOnlyAfterEdit(context, original, edited) ? 'liveness' : null);
}

/** A lost message that nobody sends again is rare, so liveness needs longer runs, and several. */
const liveness = { runs: [0, 1, 2], commands: 300, retryMs: 500 };

/** Clients that never retry stall in any program, so the runs are repeated with clients that do. */
function stallsOnlyAfterEdit(
  { seed, functions }: TrialContext,
  original: Program,
  edited: Program,
): boolean {
  const isLive = (program: Program, run: number): boolean => {
    const options = { seed: seed + run, functions, commands: liveness.commands };
    const faults = at(faultSets, 1);
    const { unanswered, eventually } = simulate(program, {
      ...defaultSimulationOptions,
      ...options,
      faults,
    });
    return unanswered.length === 0 && eventually.every(({ verdict }) => verdict !== 'violated');
  };
  const variants = edited.workload?.retryMs === null ? [{ retryMs: liveness.retryMs }, {}] : [{}];
  return variants.some((changes) => {
    const [before, after] = [withWorkload(original, changes), withWorkload(edited, changes)];
    return liveness.runs.some((run) => !isLive(after, run) && isLive(before, run));
  });
}

function violationsIn(
  program: Program,
  faults: readonly FaultName[],
  { seed, functions }: TrialContext,
): readonly string[] {
  const run = simulate(program, { ...defaultSimulationOptions, seed, functions, faults });
  const order = checkSimulatedHistory(program, run, functions);
  return [
    ...run.invariants.flatMap(({ name, violation }) =>
      violation === null ? [] : [`the invariant \`${name}\``],
    ),
    ...run.brokenDependencies.map(({ relation }) => `a declared dependency of \`${relation}\``),
    ...(order?.kind === 'violated' ? ['linearizability'] : []),
  ];
}
