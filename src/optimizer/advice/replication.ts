/** Says how a plan replicates lattice state, or what declaring its reads `stale` would gain. */

import { at } from '../../base/assert.ts';
import { quotedList } from '../../base/quoted.ts';
import type { Channel, Program } from '../../language/ir/program.ts';
import { isExternal } from '../../language/ir/schema.ts';
import { isStale, storesOf } from '../../language/ir/stale.ts';
import { hasLattice } from '../../language/ir/type.ts';
import { applyReplacements } from '../../language/plan/changes.ts';
import type { BlockedRewrite, UncheckedPlan } from '../../language/plan/document.ts';
import { channelSpan, staleFlags } from './edits.ts';
import type { Suspect, TrialContext } from './trials.ts';

interface Input extends TrialContext {
  readonly document: UncheckedPlan;
  readonly routeClients: boolean;
}

type Remedy = 'throughput' | 'machines' | 'gainIfUnblocked' | 'suggestion' | 'edits' | 'option';

export interface ReplicationAdvice {
  readonly notes: readonly string[];
  /** What the user must allow so that replication pays, or null if nothing does. */
  readonly unblocked: (Suspect & Pick<BlockedRewrite, Remedy>) | null;
}

/** Optimizes the program again with stale reads and routing clients, unless it has both already. */
export async function adviseReplication(input: Input, rule: string): Promise<ReplicationAdvice> {
  const { checked, document, routeClients } = input;
  const only = (...notes: string[]): ReplicationAdvice => ({ notes, unblocked: null });
  const applied = document.trace.filter((step) => step.rule === rule);
  const notes = [
    ...applied.map((step) => `${step.at} ${step.summary}`),
    ...rejectionsIn(document, rule),
  ];
  const reads = latticeReads(checked.program);
  if (notes.length > 0 || reads.length === 0) return only(...notes);

  const missing = reads.filter((channel) => !isStale(channel)).map(({ name }) => name);
  const names = quotedList(missing, ' and ');
  const what = missing.length === 0 ? 'replicas' : `declaring ${names} as \`stale\``;
  const futile = `none: ${what} would gain too little with this workload and machine limit`;
  if (missing.length === 0 && routeClients) return only(futile);
  const edits = staleFlags(checked, missing);
  const edited = input.load(applyReplacements(checked.source.text, edits));
  const trial = edited && (await input.planOf(edited, { routeClients: true }));
  if (trial === null) return only();
  const step = trial.trace.find((each) => each.rule === rule);
  if (step === undefined) return only(rejectionsIn(trial, rule)[0] ?? futile);

  const { machines, predicted } = trial.plan;
  const needsRoutes = !routeClients && trial.cost.routeClients === true;
  const output = missing[0] ?? at(reads, 0).name;
  const reason =
    missing.length > 0
      ? `\`${output}\` must reflect every acknowledged write, so one process serves a hot key`
      : `\`${output}\` may be stale, but clients send all requests to one process`;
  const suggestion = [
    missing.length > 0 && `Declare ${names} as \`stale\`. A read may then miss recent writes.`,
    needsRoutes && 'Pass --route-clients.',
    `The plan ${step.summary}.`,
  ].filter(Boolean);
  const unblocked = {
    role: step.at,
    cause: { rule, span: channelSpan(checked, output), reason },
    throughput: predicted.throughput,
    machines,
    gainIfUnblocked: predicted.throughput / trial.original.predicted.throughput,
    suggestion: suggestion.join(' '),
    ...(edits.length > 0 ? { edits } : {}),
    ...(needsRoutes ? { option: '--route-clients' as const } : {}),
  };
  return { notes: [], unblocked };
}

function rejectionsIn({ declined }: UncheckedPlan, rule: string): readonly string[] {
  return declined
    .filter((each) => each.rule === rule)
    .map((each) => `none at ${each.at}: ${each.reason}`);
}

/** Returns the outputs of the stores that are declared stale, or could be and have lattice columns. */
function latticeReads(program: Program): readonly Channel[] {
  const hasLatticeColumn = ({ columns }: Pick<Channel, 'columns'>): boolean => hasLattice(columns);
  const relations = program.roles.flatMap((role) => role.relations);
  if (!relations.some(hasLatticeColumn) && !program.channels.some(isStale)) return [];
  const stores = storesOf(program).filter(({ state, reads, obstacle }) => {
    const isCandidate = state.some(hasLatticeColumn) || reads.some(isStale);
    const answersOnlyClients = reads.every(({ to }) => isExternal(program, to));
    return isCandidate && obstacle === null && answersOnlyClients;
  });
  return stores.flatMap(({ reads }) => reads);
}
