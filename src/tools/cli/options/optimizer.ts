/**
 * Validates the flags that configure the optimizer. This module loads the rules and cost models.
 */

import { costModels, nodeModel } from '../../../../cost-models/index.ts';
import { rules as flatRules, serviceRules } from '../../../../rules/index.ts';
import { partitionGroups } from '../../../../rules/partition/groups/rule.ts';
import type { Diagnostic } from '../../../base/diagnostic.ts';
import { defaultLimits } from '../../../base/limits.ts';
import { sortedStrings } from '../../../base/order.ts';
import { err, mapErr, ok, type Result } from '../../../base/result.ts';
import { BUCKETS_RULE } from '../../../language/ir/design.ts';
import type { Objective, Zones } from '../../../language/plan/document.ts';
import { zonesMax } from '../../../language/plan/machines.ts';
import type { CostModel } from '../../../optimizer/extract/cost-model.ts';
import { readCostModel } from '../../../optimizer/extract/cost-model-file.ts';
import { type Rule, replicates } from '../../../optimizer/rewrite/rule.ts';
import { searchLimits } from '../../../optimizer/rewrite/saturate.ts';
import type { ServiceRule } from '../../../optimizer/rewrite/services.ts';
import type { OptimizeRequest } from '../../../optimizer/search/request.ts';
import { type Failure, inputError } from '../failure.ts';
import { locate, readText } from '../input/files.ts';
import { commandMessages } from '../messages.ts';
import {
  allParsed,
  badValue,
  oneOf,
  optional,
  type Parsed,
  readFunctionsFlag,
  readInteger,
  readMilliseconds,
  readRate,
  readSettings,
  unknownName,
} from './values.ts';

export interface JobFlags {
  readonly cost?: string;
  readonly machines?: string | undefined;
  readonly cores?: string | undefined;
  readonly target?: string | undefined;
  readonly latency?: string | undefined;
  readonly zones?: string | undefined;
  readonly zoneDelay?: string | undefined;
  /** The value of `--clients`, in the commands where it selects a plan. */
  readonly plannedClients?: string | undefined;
  readonly via?: string | undefined;
  readonly consistency?: string | undefined;
  readonly set: readonly string[];
  readonly rules?: string;
  readonly alternative?: string | undefined;
  readonly model?: string | undefined;
  readonly functions?: string | undefined;
  readonly seed: string;
  readonly measure?: boolean;
  readonly limitMs?: string;
  readonly allowUncertified?: boolean;
  readonly routeClients?: boolean;
  readonly fixed?: boolean;
  readonly movable?: boolean;
  readonly partition?: boolean;
}

/** A validated request. `limitMs` is the time limit, or null for none. */
export type Job = Omit<OptimizeRequest, 'source' | 'signal' | 'searchSignal' | 'onProgress'> & {
  readonly limitMs: number | null;
};

const coresMax = 256;

/** Validates the optimizer's flags and reports all errors together. */
export async function readJob(flags: JobFlags): Promise<Result<Job, Failure>> {
  const parsed = allParsed({
    objective: oneOf(
      'objective',
      flags.cost ?? (flags.latency === undefined ? 'throughput' : 'machines'),
      objectives,
    ),
    rules: readRules(flags.rules ?? 'all'),
    set: readSettings(flags.set),
    seed: readInteger('--seed', flags.seed, 0),
    machines: optional(flags.machines, (text) =>
      readInteger('--machines', text, 1, defaultLimits.machinesMax),
    ),
    cores: optional(flags.cores, (text) => readInteger('--cores', text, 1, coresMax)),
    target: optional(flags.target, (text) => readRate('--target', text)),
    latencyMs: optional(flags.latency, (text) => readMilliseconds('--latency', text)),
    zones: readZones(flags),
    clients: optional(flags.plannedClients, (text) => readInteger('--clients', text, 1, 100_000)),
    via: optional(flags.via, (text) => oneOf('transport', text, ['http'] as const)),
    limitMs: optional(flags.limitMs, (text) => readInteger('--limit-ms', text, 1, 2 ** 31 - 1)),
    functions: await readFunctionsFlag(flags.functions),
  });
  const model = await readModel(flags.model ?? 'node');
  if (model.kind === 'err') {
    const problems = parsed.kind === 'err' ? parsed.error : [];
    return err({ ...model.error, diagnostics: [...problems, ...model.error.diagnostics] });
  }
  if (parsed.kind === 'err') return err(inputError(...parsed.error));
  const { objective, rules, set, seed, machines, cores, target, limitMs, functions } = parsed.value;
  const { latencyMs, zones, clients, via } = parsed.value;
  const conflict = findConflict(flags, objective);
  if (conflict !== null) return err(inputError(conflict));
  // The gateway runs on Node, whatever the model describes.
  const { httpMicroseconds = nodeModel.httpMicroseconds ?? 0 } = model.value;
  return ok({
    objective,
    rules: rules.rules.filter((rule) => flags.consistency !== 'linearizable' || !replicates(rule)),
    serviceRules: rules.serviceRules.filter(
      (rule) => flags.partition !== false || rule !== partitionGroups,
    ),
    limits: searchLimits,
    set,
    seed,
    machinesMax: machines,
    ...(cores !== null && { cores }),
    target,
    ...(latencyMs !== null && { latencyMs }),
    ...(zones !== null && { zones }),
    load: { ...(clients !== null && { clients }), ...(via !== null && { via }) },
    ...(flags.alternative !== undefined && { alternative: flags.alternative }),
    limitMs,
    allowUncertified: flags.allowUncertified ?? false,
    routeClients: flags.routeClients ?? false,
    fixed: flags.fixed ?? false,
    movable: flags.movable ?? false,
    functions,
    model: { ...model.value, httpMicroseconds },
  });
}

/** `--measure` compares peaks without HTTP, and `--clients` needs the highest throughput as its goal. */
function findConflict(flags: JobFlags, objective: Objective): Diagnostic | null {
  const { measure, plannedClients: clients, via, target, latency } = flags;
  const goal = firstGiven({
    '--target': target,
    [`--cost ${objective}`]: objective === 'throughput' ? undefined : objective,
  });
  const ofMeasure = goal ?? firstGiven({ '--clients': clients, '--via': via });
  if (measure && ofMeasure !== undefined)
    return commandMessages.report('CF0044', undefined, { flag: ofMeasure });
  const flag = firstGiven({ '--latency': latency }) ?? goal;
  return clients === undefined || flag === undefined
    ? null
    : commandMessages.report('CF0097', undefined, { flag });
}

function firstGiven(values: Readonly<Record<string, string | undefined>>): string | undefined {
  return Object.keys(values).find((flag) => values[flag] !== undefined);
}

function readZones({ zones, zoneDelay }: JobFlags): Parsed<Zones | null> {
  if (zones === undefined) {
    return zoneDelay === undefined
      ? ok(null)
      : badValue('--zone-delay', zoneDelay, '`--zones` beside it');
  }
  return allParsed({
    count: readInteger('--zones', zones, 1, zonesMax),
    delayMs: readMilliseconds('--zone-delay', zoneDelay ?? '1'),
  });
}

/** Loads a cost model by its shipped name or from a JSON file. */
export async function readModel(name: string): Promise<Result<CostModel, Failure>> {
  // `throughput` is the former name of the published model.
  const wanted = name === 'throughput' ? 'published' : name;
  const shipped = costModels.find((model) => model.name === wanted);
  if (shipped !== undefined) return ok(shipped);
  if (locate(name) === null && /^[\w-]+$/.test(name)) {
    const names = costModels.map((model) => model.name);
    return mapErr(unknownName('cost model', name, names), (errors) => inputError(...errors));
  }
  const text = await readText(name);
  if (text.kind === 'err') return text;
  const model = readCostModel(text.value.source.text, name);
  return model.kind === 'ok' ? model : err(inputError(...model.error));
}

const allRules = [...serviceRules, ...flatRules];

const objectives: readonly Objective[] = ['throughput', 'latency', 'machines', 'dollars'];

/**
 * Parses a comma-separated list of rule names, rule families, `all` and `published`. Equations and
 * buckets are always included.
 */
export function readRules(text: string): Parsed<Required<Pick<Job, 'rules' | 'serviceRules'>>> {
  const names = text
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');
  const matches = (rule: Rule | ServiceRule, name: string): boolean => {
    if (rule.name === name) return true;
    const isPublished = rule.cites.length > 0;
    const isInFamily = rule.name.startsWith(`${name}/`);
    return name === 'all' || (name === 'published' && isPublished) || isInFamily;
  };
  const unknown = names.filter((name) => !allRules.some((rule) => matches(rule, name)));
  if (unknown.length > 0 || names.length === 0) {
    const candidates = ['published', 'all', ...allRules.map((rule) => rule.name)];
    const errors = names.length === 0 ? [text] : unknown;
    return err(
      errors.map((name) =>
        commandMessages.report('CF0006', undefined, { kind: 'rule', name, candidates }),
      ),
    );
  }
  const isNamed = (rule: Rule | ServiceRule): boolean => names.some((name) => matches(rule, name));
  return ok({
    rules: flatRules.filter((rule) => rule.kind === 'equation' || isNamed(rule)),
    serviceRules: serviceRules.filter((rule) => rule.name === BUCKETS_RULE || isNamed(rule)),
  });
}

/** Lists the names of all rules, sorted. */
export function ruleNames(): readonly string[] {
  return sortedStrings(allRules.map((rule) => rule.name));
}
