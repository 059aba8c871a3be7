/**
 * Reads and writes plan documents as JSON. The reader reports all errors at once and ignores
 * unknown fields.
 */

import { z } from 'zod';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { sha256 } from '../../base/digest.ts';
import { describeJson, fieldName, parseJson, valueAt } from '../../base/json-document.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { serviceDesignSchema } from '../ir/design-schema.ts';
import { PLAN_SCHEMA, type PlanDocument } from './document.ts';
import { zonesMax } from './machines.ts';
import { codecMessages } from './messages.ts';

const amount = z.number().nonnegative();
const count = z.int().nonnegative();
const texts = z.array(z.string());

const prediction = z.object({
  throughput: amount,
  latencyMs: amount.exactOptional(),
  dollarsPerHour: amount.exactOptional(),
  bottleneck: z.string(),
});

const role = z.object({
  name: z.string(),
  origin: z.string(),
  by: z.string(),
  instances: z.int().positive(),
  of: z.int().positive(),
  numbered: z.literal(true).exactOptional(),
  groups: z.int().min(2).exactOptional(),
  partitionKey: texts,
  clauses: texts,
  utilization: amount.exactOptional(),
  hostUtilization: amount.exactOptional(),
  messages: amount.exactOptional(),
  inputsAtOnce: amount.exactOptional(),
});

const placedMachine = z.object({
  machine: count,
  zone: count,
  nodes: texts,
  hosts: z.array(texts).exactOptional(),
});

const placement = z.array(placedMachine).exactOptional();

const summary = z.object({
  machines: count,
  roles: z.array(role.omit({ clauses: true })),
  predicted: prediction,
  traffic: z
    .array(z.object({ from: z.string(), to: z.string(), messages: z.record(z.string(), amount) }))
    .exactOptional(),
  placement,
});

const replicaGroups = z.object({
  role: z.string(),
  log: z.string(),
  tolerates: count,
  count: z.int().positive(),
  partitionKey: texts,
  batched: z.boolean(),
  reads: texts.exactOptional(),
});

const deployment = summary.omit({ placement: true }).extend({
  processes: count.exactOptional(),
  roles: z.array(role),
  groups: z.array(replicaGroups).exactOptional(),
});

/** The keys of groups are plain columns. */
const design = z.record(z.string(), serviceDesignSchema(z.record(z.string(), z.array(count))));

const requirement = z.enum(['tolerate', 'target', 'latency', 'zones', 'machines']);

const assessment = z.object({
  binds: z.array(requirement),
  relax: z.array(z.partialRecord(requirement, amount)),
});

const survival = z.object({
  machines: count.exactOptional(),
  zones: count.exactOptional(),
  limitedBy: texts,
});

const logStatus = z.object({
  name: z.string(),
  proof: z.enum(['shipped', 'local', 'none']),
  uncovered: z.record(z.string(), z.int()).exactOptional(),
});

const alternative = z.object({
  name: z.string(),
  throughput: amount,
  bottleneck: z.string(),
  machines: count,
  deployment: summary.exactOptional(),
});

const channel = z.object({
  name: z.string(),
  from: z.string(),
  to: z.string(),
  route: z.string(),
  introduced: z.boolean(),
});

const query = z.object({
  id: z.string(),
  kind: z.literal('instance'),
  lemma: z.string(),
  verdict: z.enum(['proved', 'refuted', 'unknown']),
  claim: z.string(),
  solver: z.string(),
});

const certificate = z.object({
  verdict: z.enum(['certified', 'partial']),
  open: texts.exactOptional(),
  assumptions: texts,
  digest: z.string(),
});

const figures = z.object({ throughput: amount, machines: count });

const step = z.object({
  rule: z.string(),
  at: z.string(),
  summary: z.string(),
  witness: z.looseObject({}),
  before: figures,
  after: figures,
  batchSize: amount.exactOptional(),
  deployment: summary.exactOptional(),
  ir: z.string(),
  status: z.enum(['certified', 'uncertified']),
  open: texts,
  obligations: z.array(query),
  assumptions: texts.exactOptional(),
});

const declined = z.object({
  rule: z.string(),
  at: z.string(),
  condition: z.string(),
  reason: z.string(),
  verdict: z.enum(['refuted', 'unknown', 'not-applicable']),
  counterexample: texts,
  blockedBy: z
    .object({ channel: z.string(), flag: z.enum(['ordered', 'bag', 'lossy', 'duplicating']) })
    .exactOptional(),
  unproved: z.string().exactOptional(),
});

const span = z.object({ start: count, end: count });

const obstacle = z.object({ rule: z.string(), line: z.int().positive(), span, reason: z.string() });

const bottleneckTime = z.object({
  role: z.string(),
  messages: amount,
  disk: amount,
  fullTicks: amount,
  clauses: z.array(z.object({ file: z.string(), line: z.int().positive(), span, share: amount })),
});

const blocked = obstacle.extend({
  role: z.string(),
  further: z.array(obstacle).exactOptional(),
  counterexample: texts,
  gainIfUnblocked: amount,
  basis: z.enum(['prediction', 'bound']),
  throughput: amount,
  machines: count,
  togetherWith: texts.exactOptional(),
  suggestion: z.string().exactOptional(),
  edits: z.array(span.extend({ text: z.string() })).exactOptional(),
  option: z.literal('--route-clients').exactOptional(),
});

const diagnosis = z.object({ role: z.string(), legal: texts, obstacles: z.array(obstacle) });

const measuredPlan = z.object({
  machines: z.number(),
  predictedGain: z.number(),
  gain: z.number(),
  verdict: z.enum(['faster', 'same', 'slower', 'inconclusive']),
  isChosen: z.boolean(),
});

const brokenDependency = z.object({
  relation: z.string(),
  dependency: z.string(),
  node: z.string().exactOptional(),
  facts: z.tuple([z.string(), z.string()]),
});

const frontierPoint = z.object({
  machines: count,
  throughput: amount,
  latencyMs: amount.exactOptional(),
  dollarsPerHour: amount.exactOptional(),
  deployment: summary.exactOptional(),
});

const search = z.object({
  enodes: count,
  eclasses: count,
  iterations: count,
  stop: z.preprocess(
    // Earlier versions had this reason for a design that was pruned.
    (stop) => (stop === 'skipped' ? 'saturated' : stop),
    z.enum(['saturated', 'iterations', 'nodes', 'matches', 'time', 'interrupted']),
  ),
  rules: z.record(z.string(), count),
  cutOff: z.record(z.string(), count),
  optimal: z.boolean(),
  placementGap: amount.exactOptional(),
  elapsedMs: amount.exactOptional(),
});

const cost = z.object({
  objective: z.enum(['throughput', 'latency', 'machines', 'dollars']),
  model: z.string(),
  tolerance: amount.exactOptional(),
  machinesMax: count.exactOptional(),
  cores: z.int().positive().exactOptional(),
  target: amount.exactOptional(),
  latencyMs: amount.exactOptional(),
  clients: z.int().positive().exactOptional(),
  via: z.literal('http').exactOptional(),
  alternative: z.string().exactOptional(),
  zones: z.object({ count: z.int().positive().max(zonesMax), delayMs: amount }).exactOptional(),
  routeClients: z.literal(true).exactOptional(),
});

const schema: z.ZodType<PlanDocument> = z.object({
  schema: z.literal(PLAN_SCHEMA),
  version: z.string(),
  seed: z.int(),
  program: z.object({
    // The name is used in file names, so it must not be a path. It has no slash or control
    // character, and some character other than a dot.
    name: z.string().regex(/^[^/\\\p{Cc}]*[^/\\\p{Cc}.][^/\\\p{Cc}]*$/u),
    parameters: z.record(z.string(), z.int()),
    sha256: z.string(),
    text: z.string(),
  }),
  ir: z.string(),
  directory: z.string().exactOptional(),
  cost,
  design: design.exactOptional(),
  original: deployment.extend({ placement }),
  plan: deployment.extend({ channels: z.array(channel), placement }),
  measured: z.array(measuredPlan).exactOptional(),
  breakEvenClients: count.exactOptional(),
  leavesOutBuckets: z.literal(true).exactOptional(),
  frontier: z.array(frontierPoint),
  trace: z.array(step),
  declined: z.array(declined),
  brokenDependencies: z.array(brokenDependency).exactOptional(),
  search,
  // Earlier versions wrote plans without advice.
  blocked: z.array(blocked).default([]),
  diagnoses: z.array(diagnosis).default([]),
  shape: z.string().exactOptional(),
  logs: z.array(logStatus).exactOptional(),
  survives: survival.exactOptional(),
  requirements: assessment.exactOptional(),
  bottleneckTime: bottleneckTime.exactOptional(),
  alternatives: z.array(alternative).exactOptional(),
  replication: z.array(z.string()).exactOptional(),
  certificate,
  consistency: z.string().exactOptional(),
});

/** Returns the text that `--json` prints and `--out` writes. */
export function writePlan(document: PlanDocument): string {
  return `${JSON.stringify(document, null, 2)}\n`;
}

/** Parses a plan document. `file` names the text in diagnostics (PL0101 to PL0105). */
export function readPlan(text: string, file: string): Result<PlanDocument, readonly Diagnostic[]> {
  const data = parseJson(text);
  if (data.kind === 'ok') return planOf(data.value, file);
  return err([codecMessages.report('PL0101', undefined, { file, problem: data.error })]);
}

/** Validates parsed JSON as a plan document, including the hash of the program text. */
function planOf(data: unknown, file: string): Result<PlanDocument, readonly Diagnostic[]> {
  const found = valueAt(data, ['schema']);
  if (found !== PLAN_SCHEMA) {
    const parameters = { file, found: describeJson(found), expected: PLAN_SCHEMA };
    return err([codecMessages.report('PL0102', undefined, parameters)]);
  }
  const parsed = schema.safeParse(data);
  if (!parsed.success) {
    return err(parsed.error.issues.map((issue) => problemOf(issue, data, file)));
  }
  const { program } = parsed.data;
  if (sha256(program.text) !== program.sha256) {
    return err([codecMessages.report('PL0105', undefined, { file })]);
  }
  return ok(parsed.data);
}

function problemOf(issue: z.core.$ZodIssue, data: unknown, file: string): Diagnostic {
  const field = fieldName(issue.path);
  const value = valueAt(data, issue.path);
  if (value === undefined) return codecMessages.report('PL0103', undefined, { file, field });
  const parameters = { file, field, found: describeJson(value), expected: expectedOf(issue) };
  return codecMessages.report('PL0104', undefined, parameters);
}

function expectedOf(issue: z.core.$ZodIssue): string {
  switch (issue.code) {
    case 'invalid_type':
      return `a value of type ${issue.expected}`;
    case 'invalid_value':
      return `one of ${issue.values.map(String).join(', ')}`;
    case 'too_small':
      return `at least ${issue.minimum}`;
    case 'invalid_format':
      return 'a name without slashes';
    default:
      return 'another value';
  }
}
