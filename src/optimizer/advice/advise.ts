/** Tells the user which rewrites their program blocks, and what unblocking them gains (ADR 26). */

import { at } from '../../base/assert.ts';
import { locationOf } from '../../base/linked-source.ts';
import { memoized } from '../../base/memoized.ts';
import { sortedBy } from '../../base/order.ts';
import { positionAt } from '../../base/source.ts';
import { yieldToEventLoop } from '../../base/time-slice.ts';
import type {
  BlockedRewrite,
  FrontierPoint,
  Obstacle,
  PlanDocument,
  RoleDiagnosis,
  UncheckedPlan,
} from '../../language/plan/document.ts';
import type { LoadProfile } from '../../language/plan/load-profile.ts';
import { lowerPlacement } from '../../language/plan/lower.ts';
import { printCounterexample } from '../../proof/prove/encode/counterexample.ts';
import type { Solver } from '../../proof/smt/solver.ts';
import { leavesOfTree } from '../extract/cheapest-plan.ts';
import type { Extracted } from '../extract/extract.ts';
import { placeForest } from '../extract/place.ts';
import type { Leaf } from '../extract/plan-table.ts';
import { type Rule, replicates } from '../rewrite/rule.ts';
import { type Cause, ruleFor } from './cause.ts';
import { type Diagnosis, diagnose } from './diagnose.ts';
import { alternativesOf, type Headroom, headroomOf, isPartitionable } from './headroom.ts';
import { adviseReplication } from './replication.ts';
import { type Suspect, type Trial, type TrialContext, tryEdits } from './trials.ts';

export interface AdviceInput extends TrialContext {
  /** The profile of the original program. */
  readonly profile: LoadProfile;
  readonly document: UncheckedPlan;
  readonly extracted: Extracted;
  readonly routeClients: boolean;
  /** Predicts the best plan if clients routed their own messages, or null if that gains little. */
  readonly ifClientsRouted: () => Promise<FrontierPoint | null>;
  readonly rules: readonly Rule[];
  /** The roles that more batchers or groups would relieve. Nothing blocks that. */
  readonly scalable: ReadonlySet<string>;
  readonly solver: Solver;
}

export type Advice = Pick<PlanDocument, 'blocked' | 'diagnoses' | 'replication'>;
type Diagnoser = (leaf: Leaf) => Diagnosis | null;

/** Returns the advice for an extracted plan. An interrupted job gets none. */
export async function advise(input: AdviceInput): Promise<Advice> {
  const none = { blocked: [], diagnoses: [] };
  const { extracted, signal } = input;
  const { table, forest } = extracted;
  const { declined, trace } = input.document;
  const diagnosisOf = memoized((leaf: Leaf) =>
    input.scalable.has(leaf.view.component.role)
      ? null
      : diagnose({ ...input, declined, applied: trace.map(({ rule }) => rule) }, leaf),
  );
  const { roles } = lowerPlacement(table.searched.base, placeForest(table, forest).placement);
  const diagnoses: RoleDiagnosis[] = [];
  for (const [index, { leaf }] of forest.trees.flatMap(leavesOfTree).entries()) {
    await yieldToEventLoop();
    if (signal?.aborted === true) return none;
    diagnoses.push(roleDiagnosis(input, at(roles, index), leaf, diagnosisOf));
  }
  // The clauses of a class are generated, so its author could not act on a blocked rewrite.
  if (input.checked.types.methods.size > 0) return { blocked: [], diagnoses };
  const replicating = input.rules.find(replicates);
  const { notes, unblocked } = replicating
    ? await adviseReplication(input, replicating.name)
    : { notes: [], unblocked: null };
  // A bound is only a fallback for a role without a remedy.
  const blocked = [
    ...(await blockedByClients(input, diagnosisOf)),
    ...(await blockedByProgram(input, diagnosisOf)),
  ].filter(({ basis, role }) => basis !== 'bound' || role !== unblocked?.role);
  if (unblocked !== null) {
    const { role, cause, ...remedy } = unblocked;
    const entry = await entryOf(input, { role, cause }, 'prediction', remedy);
    blocked.push({ ...entry, ...remedy });
  }
  if (signal?.aborted === true) return none;
  return {
    blocked: sortedBy(blocked, ({ gainIfUnblocked }) => -gainIfUnblocked),
    diagnoses,
    ...(notes.length === 0 ? {} : { replication: notes }),
  };
}

function roleDiagnosis(
  input: AdviceInput,
  role: string,
  leaf: Leaf,
  diagnosisOf: Diagnoser,
): RoleDiagnosis {
  const { table } = input.extracted;
  const { partition = [], clients = [], split = [] } = diagnosisOf(leaf) ?? {};
  const causes = isPartitionable(table, leaf) ? split : [...partition, ...clients, ...split];
  const legal = new Set<string>();
  for (const node of alternativesOf(table, leaf)) {
    if (node.kind === 'cut') legal.add(node.rule);
    else if (leaf.partitioning === null && node.partitioning !== null) {
      legal.add(node.partitioning.rule);
    }
  }
  return {
    role,
    legal: [...legal],
    obstacles: causes.map((cause) => obstacleOf(input, cause)),
  };
}

function obstacleOf({ checked, rules }: AdviceInput, cause: Cause): Obstacle {
  const { span, reason } = cause;
  const rule = 'rule' in cause ? cause.rule : ruleFor(cause.prevents, rules);
  const place = locationOf(checked.source, span);
  const { line } = positionAt(place.index, place.span.start);
  return { rule, line, span: { start: span.start, end: span.end }, reason };
}

/** Returns the fields that every blocked rewrite has. */
async function entryOf(
  input: AdviceInput,
  { role, cause }: Suspect,
  basis: BlockedRewrite['basis'],
  { throughput, machines }: Pick<FrontierPoint, 'throughput' | 'machines'>,
): Promise<BlockedRewrite> {
  const { checked, document, solver } = input;
  // The solver would print a command as a tuple of arbitrary values, which explains nothing.
  const carriers = checked.program.display?.carriers ?? [];
  const hasCommands = carriers.some(({ name }) => cause.example?.relations.includes(name));
  const example = hasCommands ? undefined : cause.example;
  const verdict = example && (await solver.check(example.query()));
  const facts = verdict?.kind === 'refuted' ? printCounterexample(verdict.values) : [];
  return {
    ...obstacleOf(input, cause),
    role,
    counterexample: [...new Set(facts)].filter((fact) =>
      example?.relations.some((name) => fact.startsWith(`${name}(`)),
    ),
    gainIfUnblocked: throughput / document.original.predicted.throughput,
    basis,
    throughput,
    machines,
  };
}

/** Suggests `--route-clients`, and blames the busiest process that clients address. */
async function blockedByClients(
  input: AdviceInput,
  diagnosisOf: Diagnoser,
): Promise<readonly BlockedRewrite[]> {
  const routed = input.routeClients ? null : await input.ifClientsRouted();
  if (routed === null) return [];
  const leaves = input.extracted.forest.trees.flatMap(leavesOfTree);
  const [suspect] = sortedBy(leaves, ({ period }) => -period).flatMap(({ leaf }) => {
    const diagnosis = diagnosisOf(leaf);
    return diagnosis?.clients.map((cause) => ({ role: diagnosis.role, cause })) ?? [];
  });
  if (suspect === undefined) return [];
  return [
    {
      ...(await entryOf(input, suspect, 'prediction', routed)),
      suggestion: 'Pass --route-clients. Clients must then know the routes to the processes.',
      option: '--route-clients',
    },
  ];
}

/** Returns the edits that pay. If there is none, returns the bottlenecks with a bound. */
async function blockedByProgram(
  input: AdviceInput,
  diagnosisOf: Diagnoser,
): Promise<readonly BlockedRewrite[]> {
  const { extracted, document } = input;
  const { objective, target, model } = extracted.request;
  const wantsMore = target === null ? objective === 'throughput' : !extracted.reached;
  const headroom = wantsMore ? headroomOf(extracted) : null;
  if (headroom === null) return [];
  const diagnoses = headroom.leaves.flatMap((leaf) => diagnosisOf(leaf) ?? []);
  const suspects = diagnoses.flatMap(({ role, partition, split }) =>
    [...partition, ...split].map((cause) => ({ role, cause })),
  );
  const throughputMin = document.plan.predicted.throughput * (1 + model.tolerance);
  const trials = await tryEdits(input, suspects, throughputMin);
  const safe = trials.filter(({ breaks }) => breaks === null);
  if (safe.length > 0) return Promise.all(safe.map((trial) => suggestionOf(input, trial)));
  return boundsOf(input, headroom, diagnoses, trials);
}

async function suggestionOf(input: AdviceInput, trial: Trial): Promise<BlockedRewrite> {
  const { plan, edits } = trial;
  const outcome = { throughput: plan.plan.predicted.throughput, machines: plan.plan.machines };
  const isNew = (rule: string): boolean => !input.document.trace.some((step) => step.rule === rule);
  const instructions = edits.map(({ instruction }) => instruction).join(', and ');
  const capitalized = instructions.replace(/^./, (first) => first.toUpperCase());
  const effects = edits.map(({ effect }) => effect).join(', and ');
  const entry = await entryOf(input, trial, 'prediction', outcome);
  return {
    ...entry,
    rule: plan.trace.findLast(({ rule }) => isNew(rule))?.rule ?? entry.rule,
    suggestion: `${capitalized}. This changes the meaning of the program: ${effects}.`,
    edits: edits.flatMap(({ replacements }) => replacements),
  };
}

/** Lists all causes of each bottleneck. `unsafe` are edits that pay but break the protocol. */
function boundsOf(
  input: AdviceInput,
  headroom: Headroom,
  diagnoses: readonly Diagnosis[],
  unsafe: readonly Trial[],
): Promise<readonly BlockedRewrite[]> {
  const named = new Set<string>();
  const suspects = diagnoses.flatMap(({ role, partition, clients, hint }) => {
    const needed = unsafe
      .filter((trial) => trial.role === role)
      .map(({ cause, breaks }) => ({
        ...cause,
        reason: `${cause.reason}. The protocol relies on this: without it, a simulated run violates ${breaks}`,
      }));
    // If only the clients are in the way, the prediction for `--route-clients` is the better figure.
    const isNeeded = ({ span }: Cause) => needed.some((each) => each.span.start === span.start);
    const plain = partition.filter((each) => !isNeeded(each));
    const all = [...needed, ...plain, ...(headroom.leaves.length > 1 ? clients : [])];
    const [cause, ...further] = all.filter(({ reason }) => !named.has(`${role} ${reason}`));
    if (cause === undefined) return [];
    for (const { reason } of all) named.add(`${role} ${reason}`);
    return [{ role, cause, further, hint }];
  });
  const roles = headroom.leaves.map(({ view }) => view.component.role);
  return Promise.all(
    suspects.map(async ({ further, hint, ...suspect }) => {
      const others = roles.toSpliced(roles.indexOf(suspect.role), 1);
      return {
        ...(await entryOf(input, suspect, 'bound', headroom)),
        ...(further.length > 0 && { further: further.map((each) => obstacleOf(input, each)) }),
        ...(hint !== undefined && { suggestion: hint }),
        ...(others.length === 0 ? {} : { togetherWith: [...new Set(others)] }),
      };
    }),
  );
}
