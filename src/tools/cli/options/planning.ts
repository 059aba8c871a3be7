/** The flags that choose among the plans of a program. */

import type { JobFlags } from './optimizer.ts';

/** The flags that configure optimizing a program. Only `functions` also applies to a plan. */
export type PlanFlags = Omit<JobFlags, 'seed'> & { readonly certifiedOnly?: boolean };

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
    ...(flags.movable ? [{ flag: '--movable', what: 'buckets' }] : []),
    ...(flags.partition === false ? [{ flag: '--no-partition', what: 'groups' }] : []),
    ...withValue('target', flags.target),
    ...withValue('latency', flags.latency),
    ...withValue('zones', flags.zones),
    ...withValue('zone-delay', flags.zoneDelay),
    ...withValue('via', flags.via, 'load'),
    ...withValue('cost', flags.cost, 'objective'),
    ...withValue('rules', flags.rules, 'rewrites'),
    ...withValue('alternative', flags.alternative, 'shape'),
    ...withValue('limit-ms', flags.limitMs, 'search'),
    ...(flags.certifiedOnly ? [{ flag: '--certified-only', what: 'rewrites' }] : []),
    ...(flags.allowUncertified ? [{ flag: '--allow-uncertified', what: 'rewrites' }] : []),
    ...(flags.measure ? [{ flag: '--measure', what: 'search' }] : []),
  ];
}
