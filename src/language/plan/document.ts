/**
 * The plan document (`compart/plan@1`), which `optimize --json` prints and later commands read.
 *
 * It is self-contained: it holds the original program's text, the plan as a program, the
 * predictions, and the certificate of each step. A figure that was not computed is absent, never 0.
 * The field names are part of the file format.
 */

import type { ObligationVerdict, RejectedRewrite, SearchReport } from '../../base/search-record.ts';
import type { Span } from '../../base/source.ts';
import type { Design } from '../ir/design.ts';

export const PLAN_SCHEMA = 'compart/plan@1';

/** The compiler's version. A test checks that it matches package.json. */
export const VERSION = '0.1.0';

/** The bottleneck of a deployment whose only HTTP gateway is busier than any role. */
export const GATEWAY = 'gateway';

export interface PlanDocument {
  readonly schema: typeof PLAN_SCHEMA;
  /** The version of the compiler that wrote the document. */
  readonly version: string;
  /** The seed of the optimizer's simulated runs. */
  readonly seed: number;
  /** The original program. */
  readonly program: ProgramReference;
  /** The plan as the source text of a program. Every group of a managed deployment runs it. */
  readonly ir: string;
  /** The text that the directory of a managed deployment runs. Absent if `ir` has no buckets. */
  readonly directory?: string;
  /** What is proved about `ir`, in sum. `trace` has the details. */
  readonly certificate: Certificate;
  /** What is proved about each log. Absent if there is none, and in plans of earlier versions. */
  readonly logs?: readonly LogStatus[];
  /** The objective and constraints that the plan was chosen for. */
  readonly cost: CostRequest;
  /** How the replicated roles are expanded. Absent if the plan starts from the original. */
  readonly design?: Design;
  /** The deployment of the original program. */
  readonly original: Deployment;
  /** The deployment of `ir`. */
  readonly plan: Deployment & { readonly channels: readonly PlanChannel[] };
  /** Where the plan's bottleneck spends its time. Absent for the gateway, and in older plans. */
  readonly bottleneckTime?: BottleneckTime;
  /** The failures after which the plan still answers. Absent in plans of earlier versions. */
  readonly survives?: Survival;
  /** Absent if the request has neither a requirement nor a problem. */
  readonly requirements?: Assessment;
  /** One sentence on how the plan meets `--consistency`. Absent without that flag. */
  readonly consistency?: string;
  /** The design, passes and kinds of refinement, as in `batched+groups`. Earlier versions lack it. */
  readonly shape?: string;
  /** The best plan of each other shape, best first. Absent if this plan is itself an alternative. */
  readonly alternatives?: readonly Alternative[];
  /** The plans that `--measure` has benchmarked, in the order of their discovery. */
  readonly measured?: readonly MeasuredPlan[];
  /** The fewest concurrent requests with which the plan beats the original. Absent if it never does. */
  readonly breakEvenClients?: number;
  /** True if the search chose to leave out the buckets, so that `apply` cannot change the plan. */
  readonly leavesOutBuckets?: true;
  /** The Pareto front of machines against throughput, by ascending machines. */
  readonly frontier: readonly FrontierPoint[];
  /** The rewrites that lead from the original to the plan, in order. */
  readonly trace: readonly TraceStep[];
  /** The rejected rewrites, each with its reason. */
  readonly declined: readonly RejectedRewrite[];
  /**
   * Declared dependencies that the profiling run broke, although proofs may assume them. Absent if
   * there are none.
   */
  readonly brokenDependencies?: readonly BrokenDependencyText[];
  /** The size of the search and the reason why it ended. */
  readonly search: SearchReport;
  /** The rewrites that would relieve the bottleneck if they were legal, largest gain first. */
  readonly blocked: readonly BlockedRewrite[];
  /** For each role of the plan, why it is not divided further. Empty after an interrupt. */
  readonly diagnoses: readonly RoleDiagnosis[];
  /** Sentences on how lattice state is replicated, or why it is not. Absent if there is none. */
  readonly replication?: readonly string[];
}

/** Predicted shares of the time of a role's busiest process, from 0 to 1. Clauses take the rest. */
export interface BottleneckTime {
  readonly role: string;
  /** Receiving and sending messages, which includes waking up. */
  readonly messages: number;
  readonly disk: number;
  /** The overhead of the ticks off the fast path. */
  readonly fullTicks: number;
  /** Up to three clauses, the most expensive first. */
  readonly clauses: readonly CostlyClause[];
}

/** A statement of the original program, with the share of all clauses that come from it. */
export interface CostlyClause extends Pick<Obstacle, 'line' | 'span'> {
  /** The main file or an imported one. */
  readonly file: string;
  readonly share: number;
}

export interface LogStatus {
  readonly name: string;
  /** Where a proof of agreement and validity is recorded for this text and these parameters. */
  readonly proof: 'shipped' | 'local' | 'none';
  /** The parameters that keep a shipped proof of the same text from applying. */
  readonly uncovered?: Readonly<Record<string, number>>;
}

export interface Survival {
  /** How many machines may be down at once, whichever they are. Absent if that is unknown. */
  readonly machines?: number;
  /** The same for whole zones, instead of those machines. Absent without zones. */
  readonly zones?: number;
  /** The roles that make the number 0, or unknown. */
  readonly limitedBy: readonly string[];
}

/** A requirement, named like its flag. */
export type Requirement = 'tolerate' | 'target' | 'latency' | 'zones' | 'machines';

export interface Assessment {
  /** The requirements without which a better plan would do. */
  readonly binds: readonly Requirement[];
  /** If no plan meets the request: alternative sets of values with which one does. */
  readonly relax: readonly Readonly<Partial<Record<Requirement, number>>>[];
}

/** A plan that has run beside the original. Gains are its capacity over that of the original. */
export interface MeasuredPlan {
  readonly machines: number;
  readonly predictedGain: number;
  readonly gain: number;
  /** As in `bench`. */
  readonly verdict: 'faster' | 'same' | 'slower' | 'inconclusive';
  /** True for the plan of this document. */
  readonly isChosen: boolean;
}

/** A part of the original program that prevents a rewrite. */
export interface Obstacle {
  readonly rule: string;
  /** The 1-based line on which `span` starts, in the main file or an imported one. */
  readonly line: number;
  /** Offsets into `program.text`. */
  readonly span: Span;
  /** The cause, in the names of the original program. */
  readonly reason: string;
}

export interface BlockedRewrite extends Obstacle {
  /** The role of the original program. */
  readonly role: string;
  /** The other obstacles of the same bottleneck. A bound needs all of them removed. */
  readonly further?: readonly Obstacle[];
  /** Facts that the clause would join, but that have different keys. No run need have them. */
  readonly counterexample: readonly string[];
  /** `throughput` divided by that of the original program. */
  readonly gainIfUnblocked: number;
  /**
   * A `prediction` is the certified result of following `suggestion`. A `bound` assumes that the
   * blocked work divides evenly at no cost, and may use up to twice the machine limit.
   */
  readonly basis: 'prediction' | 'bound';
  /** Commands per second, if the rewrite were unblocked. */
  readonly throughput: number;
  readonly machines: number;
  /** The roles of other bottlenecks that the bound assumes to be relieved as well. */
  readonly togetherWith?: readonly string[];
  /** What to do, and how it changes the meaning of the program. Absent if no remedy is known. */
  readonly suggestion?: string;
  /** The suggestion as changes of `program.text`, to be applied one after the other. */
  readonly edits?: readonly Replacement[];
  /** The suggestion as an option of the command line. */
  readonly option?: '--route-clients';
}

/** Replaces a span of a text. */
export interface Replacement extends Span {
  readonly text: string;
}

export interface RoleDiagnosis {
  /** The role of the plan. */
  readonly role: string;
  /** The rules that could split or partition the role further. */
  readonly legal: readonly string[];
  readonly obstacles: readonly Obstacle[];
}

export interface Certificate {
  /** `certified` if every step is, for runs of any length, and no link is `open`. */
  readonly verdict: 'certified' | 'partial';
  /** The logs and templates that have lemmas, but no recorded proof for this text and these settings. */
  readonly open?: readonly string[];
  /** Declared facts that the plan relies on, and that are not proved. */
  readonly assumptions: readonly string[];
  /**
   * `sha256:` and a hash of all texts, witnesses and recorded results. It reveals edits. It is not
   * a signature, so only the checker can tell whether the record is true.
   */
  readonly digest: string;
}

/** Two facts that violate a declared dependency, printed in source syntax. */
export interface BrokenDependencyText {
  readonly relation: string;
  /** The dependency, such as `key (id)` or `(id) -> (x, y)`. */
  readonly dependency: string;
  /** The process that held both facts in one tick. Absent if the dependency is about the run. */
  readonly node?: string;
  readonly facts: readonly [string, string];
}

export interface ProgramReference {
  readonly name: string;
  /** The value of every parameter, after overrides. */
  readonly parameters: Readonly<Record<string, number>>;
  /** The SHA-256 hash of `text`. */
  readonly sha256: string;
  /** The source text. */
  readonly text: string;
}

/** The quantity to optimize. Throughput is maximized, and the others are minimized. */
export type Objective = 'throughput' | 'latency' | 'machines' | 'dollars';

/** The load that a plan is for. */
export interface Load {
  /** The number of concurrent requests. Without it, there are enough to saturate any plan. */
  readonly clients?: number;
  /** Present if the requests pass through the HTTP gateway. */
  readonly via?: 'http';
}

export interface CostRequest extends Load {
  readonly objective: Objective;
  /** The name of the cost model. */
  readonly model: string;
  /** The relative gain that did not justify more machines. Absent in plans of earlier versions. */
  readonly tolerance?: number;
  /** The shape that the search was restricted to. */
  readonly alternative?: string;
  /** The machine cap. Absent if the request was for the fewest machines that reach the target. */
  readonly machinesMax?: number;
  /** The most hosts on one machine. Absent if the request left that at 1. */
  readonly cores?: number;
  /** The required throughput, in commands per second. */
  readonly target?: number;
  /** The highest allowed latency of one command without load, in milliseconds. */
  readonly latencyMs?: number;
  readonly zones?: Zones;
  /** Present if clients must follow the receivers and routes of the plan's channels. */
  readonly routeClients?: true;
}

/** The machines are spread over `count` zones, between which a message takes `delayMs` longer. */
export interface Zones {
  readonly count: number;
  readonly delayMs: number;
}

/** The cost model's predictions for a deployment. */
export interface Prediction {
  /** Commands per second: with `cost.clients`, or else when the busiest host saturates. */
  readonly throughput: number;
  /** The latency of one command in an unloaded system, in milliseconds. */
  readonly latencyMs?: number;
  /** The price of all machines, in dollars per hour. */
  readonly dollarsPerHour?: number;
  /** The role with the most work on that host, or `GATEWAY`. */
  readonly bottleneck: string;
}

/** The roles of a program, with its machine count and predicted performance. */
export interface Deployment {
  /** The number of machines, excluding clients. */
  readonly machines: number;
  readonly roles: readonly PlanRole[];
  readonly predicted: Prediction;
  /** Absent in plans of earlier versions. */
  readonly traffic?: readonly RoleTraffic[];
  /** One entry for each replicated role. Absent if there is none. */
  readonly groups?: readonly ReplicaGroups[];
  /** Absent in plans of earlier versions. */
  readonly placement?: readonly PlacedMachine[];
  /** The number of hosts. Absent in plans of earlier versions. */
  readonly processes?: number;
}

/** Machines and zones are numbered from 0. */
export interface PlacedMachine {
  readonly machine: number;
  readonly zone: number;
  /** The names of all nodes on the machine. */
  readonly nodes: readonly string[];
  /** The same names by host, which is one process on one core. Absent if there is only one. */
  readonly hosts?: readonly (readonly string[])[];
}

/** How one replicated role is deployed. */
export interface ReplicaGroups {
  readonly role: string;
  readonly log: string;
  /** The number of replicas that each group may lose. */
  readonly tolerates: number;
  /** The number of groups, each with a log of its own. */
  readonly count: number;
  /** The expressions by which commands go to groups. Empty if there is one group. */
  readonly partitionKey: readonly string[];
  readonly batched: boolean;
  /** The requests that only one replica executes. Absent if there are none. */
  readonly reads?: readonly string[];
}

/** A deployment without its clauses: enough to draw it. It has a placement only if nodes share hosts. */
export interface DeploymentSummary extends Omit<Deployment, 'roles'> {
  readonly roles: readonly Omit<PlanRole, 'clauses'>[];
}

/** The channels from one role to another. Either may be a role of clients. */
export interface RoleTraffic {
  readonly from: string;
  readonly to: string;
  /**
   * By channel: the predicted messages per command that the busiest member of `from` sends, or
   * that the busiest member of `to` receives, whichever is more.
   */
  readonly messages: Readonly<Record<string, number>>;
}

export interface PlanRole {
  readonly name: string;
  /** The role of the original program that this role is a component of. */
  readonly origin: string;
  /** The rule that created the role, or `original`. */
  readonly by: string;
  /** The number of partitions (nodes) per member. */
  readonly instances: number;
  /** The number of members. Each group of the role has `instances * of` nodes. */
  readonly of: number;
  /** Present if the name of the only member ends with `:0`, because the role declares a size. */
  readonly numbered?: true;
  /** The number of groups. Absent if it is 1. */
  readonly groups?: number;
  /** The expressions that route messages to a partition. Empty if the role is not partitioned. */
  readonly partitionKey: readonly string[];
  /** The role's clauses, as source text. */
  readonly clauses: readonly string[];
  /** The share of a core that the role's busiest node takes at the predicted throughput, from 0 to 1. */
  readonly utilization?: number;
  /** The same for the busiest host that runs the role, if nodes share hosts. */
  readonly hostUtilization?: number;
  /** The messages per command that the role's busiest process exchanges with other processes. */
  readonly messages?: number;
  /** The messages that wait for that process when it wakes up, if the cost model counts them. */
  readonly inputsAtOnce?: number;
}

export interface PlanChannel {
  readonly name: string;
  readonly from: string;
  readonly to: string;
  /** How the receiving process is chosen, such as `member` or `member, id mod 5`. */
  readonly route: string;
  /** True for a channel that a rewrite introduced. */
  readonly introduced: boolean;
}

/** The fastest plan of a shape within the machine limit, or the smallest one that meets the request. */
export interface Alternative {
  /** The shape, which `--alternative` takes. */
  readonly name: string;
  readonly machines: number;
  /** In commands per second. */
  readonly throughput: number;
  readonly bottleneck: string;
  /** It is not certified. If it is absent, the shape was pruned, and the figures are its bound. */
  readonly deployment?: DeploymentSummary;
}

/** One plan on the Pareto front. */
export interface FrontierPoint {
  readonly machines: number;
  /** Predicted throughput, in commands per second. */
  readonly throughput: number;
  /** Predicted unloaded latency, in milliseconds. */
  readonly latencyMs?: number;
  readonly dollarsPerHour?: number;
  /** The plan, which is not certified unless it is the chosen one. */
  readonly deployment?: DeploymentSummary;
}

/** A solver query that the certificate checker ran. */
export interface QueryRecord {
  /** `sha256:` followed by the hash of the query. */
  readonly id: string;
  /** Every query is about the programs of this step. */
  readonly kind: 'instance';
  readonly lemma: string;
  readonly verdict: ObligationVerdict;
  readonly claim: string;
  readonly solver: string;
}

/** What the certificate checker found for one step. A plan never contains a refuted step. */
export interface StepResult {
  readonly status: 'certified' | 'uncertified';
  /** What remains to be proved. Empty if the step is certified. */
  readonly open: readonly string[];
  readonly obligations: readonly QueryRecord[];
  /** Those of `certificate.assumptions` that the checker used for this step. Absent if none. */
  readonly assumptions?: readonly string[];
}

/** A plan whose steps have not been checked yet. */
export interface UncheckedPlan extends Omit<PlanDocument, 'certificate' | 'trace'> {
  readonly trace: readonly Omit<TraceStep, keyof StepResult>[];
}

/** What a node's folder keeps of a step. It tells `migrate` where the step has put stored facts. */
export type StepRecord = Pick<TraceStep, 'rule' | 'summary' | 'witness'>;

/** One rewrite on the way from the original to the plan. */
export interface TraceStep extends StepResult {
  readonly rule: string;
  /** The role that the rule was applied to, as named before the step. */
  readonly at: string;
  /** What the step does. It starts with a verb, as in "inlines `votes`". */
  readonly summary: string;
  /** The rule's hints for the certificate checker, which validates them (`certify/witness.ts`). */
  readonly witness: unknown;
  /** Predicted throughput (commands per second) and machines before the step. */
  readonly before: { readonly throughput: number; readonly machines: number };
  /** The same figures after the step. */
  readonly after: { readonly throughput: number; readonly machines: number };
  /** If the step changes the design of a batched role: the commands per batch in its profile. */
  readonly batchSize?: number;
  /** The deployment after the step. */
  readonly deployment?: DeploymentSummary;
  /** The source text of the whole program after the step. */
  readonly ir: string;
}
