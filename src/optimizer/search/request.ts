/** What the optimizer is asked for, and how it reports its progress. */

import type { Source } from '../../base/source.ts';
import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import type { Load, LogStatus, Objective, Zones } from '../../language/plan/document.ts';
import type { Checked } from '../../language/syntax/load.ts';
import type { Instances } from '../../proof/certify/proof.ts';
import type { CostModel } from '../extract/cost-model.ts';
import type { Rule } from '../rewrite/rule.ts';
import type { Progress, SearchLimits } from '../rewrite/saturate.ts';
import type { ServiceRule } from '../rewrite/services.ts';

export interface OptimizeRequest {
  /** The program's text, which includes the files that it imports (see `linkImports`). */
  readonly source: Source;
  /** Links the files that a program without a log needs for buckets. The optimizer itself reads none. */
  readonly withMoveTemplates?: (program: Checked) => Checked;
  /** Values that override the program's parameters. */
  readonly set?: Readonly<Record<string, number>>;
  readonly objective: Objective;
  readonly model: CostModel;
  readonly rules: readonly Rule[];
  /** The rules for replicated roles. Without any, those have the direct expansion. */
  readonly serviceRules?: readonly ServiceRule[];
  /** The machine limit. Null means three times the machines of the original. */
  readonly machinesMax: number | null;
  /** The most hosts on one machine. The default is 1. */
  readonly cores?: number;
  /** Whether the nodes of a replicated service may share hosts. By default they may. */
  readonly sharesHosts?: boolean;
  /** The target throughput in commands per second. Null means as high as possible. */
  readonly target: number | null;
  /** The highest predicted latency of one command without load, in milliseconds. */
  readonly latencyMs?: number;
  /** With several zones, the plan must survive the loss of any one. */
  readonly zones?: Zones;
  /** The default is the peak, without HTTP. `clients` needs the highest throughput as the objective. */
  readonly load?: Load;
  readonly seed: number;
  readonly limits: SearchLimits;
  readonly functions: ExternalFunctions;
  /** Keeps rewrites with an open obligation, which may be wrong. By default all are certified. */
  readonly allowUncertified?: boolean;
  /**
   * Allows plans in which clients address components and partitions themselves. If the plan does,
   * it has `cost.routeClients`, and its certificate lists the routes as assumptions.
   */
  readonly routeClients?: boolean;
  /** Prefers plans without buckets, which `apply` cannot change. So does `routeClients`. */
  readonly fixed?: boolean;
  /** Keeps the buckets of a program without a log, even if a plan without them is better. */
  readonly movable?: boolean;
  /** The name of an alternative, such as `batched+cuts`. The result is the best plan of that shape. */
  readonly alternative?: string;
  /** The ids of the proofs of logs that the user has recorded. Shipped records always count. */
  readonly localRecords?: readonly string[];
  /** Names the logs and templates of a plan that lack a recorded proof. Templates are files. */
  readonly openLinks?: (
    original: Checked,
    logs: readonly LogStatus[],
    instances: Instances | undefined,
  ) => readonly string[];
  /** Aborting it ends the job at once. Steps that are not checked yet count as uncertified. */
  readonly signal?: AbortSignal;
  /** Aborting it ends only the search. The best plan so far is still certified. */
  readonly searchSignal?: AbortSignal;
  readonly onProgress?: (event: OptimizeEvent) => void;
}

export type Phase = 'load' | 'measure' | 'saturate' | 'extract' | 'certify' | 'advise';

export type OptimizeEvent =
  | { readonly kind: 'phase'; readonly phase: Phase; readonly text: string }
  | { readonly kind: 'progress'; readonly progress: Progress };

export function hasRequirements({
  target,
  latencyMs,
  zones,
}: Omit<OptimizeRequest, 'source'>): boolean {
  return (target ?? latencyMs ?? zones) !== undefined;
}

export function report(request: OptimizeRequest, phase: Phase, text: string): void {
  request.onProgress?.({ kind: 'phase', phase, text });
}

export function allowsFixed({ fixed, routeClients }: Omit<OptimizeRequest, 'source'>): boolean {
  return fixed === true || routeClients === true;
}
