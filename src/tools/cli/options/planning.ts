/** The flags that choose among the plans of a program. */

import type { Command } from 'commander';
import type { JobFlags } from './optimizer.ts';

/** The flags that configure optimizing a program. Only `functions` also applies to a plan. */
export type PlanFlags = Pick<
  JobFlags,
  | 'set'
  | 'machines'
  | 'cores'
  | 'functions'
  | 'model'
  | 'routeClients'
  | 'partition'
  | 'target'
  | 'latency'
  | 'zones'
  | 'zoneDelay'
>;

export function addPlanningOptions(command: Command): void {
  command
    .optionsGroup('Requirements:')
    .option('--machines <n>', 'machine limit (default: 3 times the machines of the original)')
    .option('--cores <n>', 'place up to n processes on each machine (default: 1)')
    .option('--route-clients', 'let clients address partitions themselves, without a relay')
    .option('--no-partition', 'keep each replicated role on one log')
    .option('--target <rate>', 'commands per second to reach with the fewest machines')
    .option('--latency <ms>', 'the highest predicted latency of one command, without load')
    .option('--zones <n>', 'spread the machines over n zones, and survive the loss of one')
    .option('--zone-delay <ms>', 'what a message between zones takes longer (default: 1)');
}

/** Spells each flag that was given, and names what it decides about a plan. */
export function planningWords(flags: PlanFlags | null): readonly { flag: string; what: string }[] {
  if (flags === null) return [];
  const withValue = (name: string, value: string | undefined, what = 'requirements') =>
    value === undefined ? [] : [{ flag: `--${name} ${value}`, what }];
  return [
    ...withValue('machines', flags.machines, 'number of machines'),
    ...withValue('cores', flags.cores, 'placement'),
    ...withValue('model', flags.model, 'cost model'),
    ...(flags.routeClients ? [{ flag: '--route-clients', what: 'routes' }] : []),
    ...(flags.partition === false ? [{ flag: '--no-partition', what: 'groups' }] : []),
    ...withValue('target', flags.target),
    ...withValue('latency', flags.latency),
    ...withValue('zones', flags.zones),
    ...withValue('zone-delay', flags.zoneDelay),
  ];
}
