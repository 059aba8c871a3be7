/**
 * Compares compart's plans with plans that experts wrote by hand, under the same cost model.
 *
 * Both plans implement the same program. For Paxos, the experts' plan is
 * `test/optimizer/experts/scalable-paxos.ir`. The published measurements used a smaller program
 * (`cost-models/calibration/multipaxos.ir`), so the prediction for that one is reported separately.
 */

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { publishedModel } from '../../cost-models/index.ts';
import type { Design } from '../../src/language/ir/design.ts';
import type { PlanDocument } from '../../src/language/plan/document.ts';
import { busiestRole } from '../cost-model/fit.ts';
import { workOfRoles } from '../cost-model/plan-load.ts';
import { type Case, optimizeText, readSource } from '../shipped.ts';

type Parameters = Readonly<Record<string, number>>;

interface LoadProgram {
  readonly file: string;
  readonly set: Parameters;
}

export interface ExpertsCase extends Case {
  readonly label: string;
  readonly set: Parameters;
  /** `machines` is counted by hand, because the program omits idle coordinators and proposers. */
  readonly experts: LoadProgram & { readonly machines: number };
  /** The published original and plan, if they differ from ours. Their replicas are not modelled. */
  readonly published?: readonly [LoadProgram, LoadProgram];
}

export interface ExpertsRow {
  readonly label: string;
  /** The machines of the experts' plan, which is also the limit for ours. */
  readonly machines: number;
  readonly used: number;
  /** For example `collector ×3·2`: three members with two processes each. */
  readonly roles: readonly string[];
  readonly rules: readonly string[];
  /** Predicted throughput relative to the original. */
  readonly ratio: number;
  readonly bottleneck: string;
  readonly experts: { readonly ratio: number; readonly bottleneck: string };
  /** The predicted gain for the published program, or null if it is the same as ours. */
  readonly published: number | null;
}

const root: string = fileURLToPath(new URL('../..', import.meta.url));

export const expertsCases: readonly ExpertsCase[] = [
  {
    label: 'voting',
    name: 'voting',
    machines: 26,
    set: {},
    experts: calibration('voting-plan', { spread: 5 }, 26),
  },
  {
    label: '2PC',
    name: '2pc',
    machines: 46,
    set: {},
    experts: calibration('2pc-plan', { spread: 5 }, 46),
  },
  // With one p2a proxy and two p2b proxies, acceptors with two partitions fit into 20 machines. The
  // published layout has three proxies of each kind and unpartitioned acceptors, which are limited
  // by their disks to a predicted 1.43x.
  paxos('Paxos, 20 machines', { f: 1, machines: 20 }, { p2aProxies: 1, p2bProxies: 2, shards: 2 }),
  paxos('Paxos, 29 machines', { f: 1, machines: 29 }, { p2aProxies: 3, p2bProxies: 3, shards: 3 }),
  paxos('Paxos, f = 2', { f: 2, machines: 46 }, { p2aProxies: 3, p2bProxies: 3, shards: 3 }),
  {
    label: 'verified KVS',
    name: 'verified-kvs',
    machines: 20,
    set: {},
    experts: {
      file: 'test/optimizer/experts/verified-kvs-plan.ir',
      set: { spread: 4, shards: 2 },
      machines: 19,
    },
  },
];

export async function compareWithExperts(
  each: ExpertsCase,
): Promise<ExpertsRow & { readonly document: PlanDocument }> {
  const file = `protocols/${each.name}.ir`;
  const { text } = readSource(join(root, file));
  // The experts split the roles of one log, so groups would make the comparison unfair.
  const { document } = await optimizeText({ ...each, keepsLog: true }, text);
  const { plan, original } = document;
  const before = busiestRoleOf({ file, set: each.set }, []);
  // Every plan of a replicated role has buckets, so the experts' plan gets the same ones.
  const after = busiestRoleOf(each.experts, [], document.design);
  return {
    document,
    label: each.label,
    machines: each.machines,
    used: plan.machines,
    roles: plan.roles.map(({ name, of, instances }) => {
      return `${name} ×${of}${instances === 1 ? '' : `·${instances}`}`;
    }),
    rules: rulesOf(document),
    ratio: plan.predicted.throughput / original.predicted.throughput,
    bottleneck: plan.predicted.bottleneck,
    experts: { ratio: before.microseconds / after.microseconds, bottleneck: after.role },
    published: publishedRatio(each),
  };
}

/** Predicts the gain of the experts' plan over the published program. Null if that is ours. */
export function publishedRatio({ published }: ExpertsCase): number | null {
  if (published === undefined) return null;
  const [before, after] = published.map(
    (program) => busiestRoleOf(program, ['replica']).microseconds,
  );
  return (before ?? Number.NaN) / (after ?? Number.NaN);
}

function busiestRoleOf(
  { file, set }: LoadProgram,
  outside: readonly string[],
  design?: Design,
): { role: string; microseconds: number } {
  const roles = workOfRoles(join(root, file), { set, outside }, design);
  return busiestRole({ roles }, publishedModel.work);
}

function rulesOf({ trace }: PlanDocument): readonly string[] {
  return [...new Set(trace.map((step) => step.rule))];
}

function calibration(name: string, set: Parameters, machines: number): ExpertsCase['experts'] {
  return { file: `cost-models/calibration/${name}.ir`, set, machines };
}

function paxos(
  label: string,
  { f, machines }: { f: number; machines: number },
  spread: { p2aProxies: number; p2bProxies: number; shards: number },
): ExpertsCase {
  // The published layout has three proxies of each kind per proposer. With 20 machines it does not
  // partition the acceptors.
  const shards = machines === 20 ? 1 : 3;
  const base = { file: 'cost-models/calibration/multipaxos.ir', set: { f } };
  const { file, set } = calibration('scalable-paxos', { f, proxies: 3, shards }, machines);
  return {
    label,
    name: 'paxos',
    machines,
    set: { f },
    experts: { file: 'test/optimizer/experts/scalable-paxos.ir', set: { f, ...spread }, machines },
    published: [base, { file, set }],
  };
}
