/**
 * The data of the explorer's page (`compart/explorer@1`). It only collects documents that other
 * commands print or save.
 */

import type { VerificationResult } from '../../engine/verify/verify.ts';
import type { PlanDocument } from '../../language/plan/document.ts';
import type { ENodeNotes } from '../../optimizer/search/print-egraph.ts';
import type { BenchDocument } from '../../service/measure/bench-document.ts';
import type { SimulationDocument } from '../api/simulate.ts';

export const EXPLORER_SCHEMA = 'compart/explorer@1';

export interface ExplorerDocument {
  readonly schema: typeof EXPLORER_SCHEMA;
  /** Null if the page has only the playground. */
  readonly plan: PlanDocument | null;
  /** How the plan differs from the one that its certificate is for, or null. */
  readonly edit: string | null;
  readonly egraph: EGraphDocument | null;
  readonly runs: readonly TitledRun[];
  readonly bench: BenchDocument | null;
}

export interface TitledRun {
  readonly title: string;
  /** True if the run is not known to be of the plan or of its original. */
  readonly isForeign?: boolean;
  /** The job that repeats a simulated run. Without `input`, it runs the page's plan. */
  readonly job?: Omit<JobRequest, 'input'> & Partial<Pick<JobRequest, 'input'>>;
  readonly document: SimulationDocument | VerificationResult;
}

/** The file `egraph.json` of a saved run. */
export interface EGraphDocument {
  readonly nodes: Readonly<Record<string, ENodeDocument>>;
  readonly root_eclasses: readonly string[];
  readonly class_data: Readonly<Record<string, { readonly type: string }>>;
}

export interface ENodeDocument extends ENodeNotes {
  readonly op: string;
  readonly eclass: string;
  /** The ids of e-nodes, each of which stands for its e-class. */
  readonly children: readonly string[];
}

/** What a served page knows beyond its document. */
export interface PlaygroundFiles {
  /** The texts that can be chosen and imported, by their paths. */
  readonly files: Readonly<Record<string, string>>;
  /** The paths of the programs among them. The first is shown at the start. */
  readonly programs: readonly string[];
}

/** The body of `POST /jobs`. */
export interface JobRequest {
  readonly command: 'optimize' | 'sim' | 'verify';
  readonly name: string;
  /** A program with all of its imports, or a plan. */
  readonly input: string | PlanDocument;
  /** Flags of the command, by their names without dashes. */
  readonly flags: {
    readonly machines?: number | undefined;
    readonly seed?: number | undefined;
    readonly commands?: number | undefined;
    readonly clients?: number | undefined;
    readonly why?: string | undefined;
    readonly 'why-not'?: string | undefined;
    readonly faults?: 'none' | 'all' | undefined;
    readonly model?: 'node' | 'published' | undefined;
    /** Each has the form `name=value`. */
    readonly set?: readonly string[] | undefined;
    readonly 'route-clients'?: boolean | undefined;
  };
}

/** One line of the response: text that the command wrote to stderr, or at last its result. */
export type JobEvent =
  | { readonly progress: string }
  | { readonly status: number | null; readonly output: string };
