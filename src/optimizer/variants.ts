/**
 * Variants: the flat programs that the designs of a program expand to, each with its profile.
 * The original is the variant without a design.
 */

import { at, defined } from '../base/assert.ts';
import { sum } from '../base/collections.ts';
import { sortedBy } from '../base/order.ts';
import type { RejectedRewrite } from '../base/search-record.ts';
import type { ExternalFunctions } from '../engine/exec/functions.ts';
import { commandsByBucket } from '../engine/sim/profile/bucket-load.ts';
import type { MeasuredLoad } from '../engine/sim/profile/profiler.ts';
import { BUCKETS_RULE, type Design } from '../language/ir/design.ts';
import type { Keys } from '../language/ir/partition-key.ts';
import { channelNamed, hasJavaScript, isReplicated, isRequest } from '../language/ir/schema.ts';
import { machinesOf, membersOf } from '../language/ir/size.ts';
import type { Family, ServiceParts } from '../language/replication/design.ts';
import { bucketsOf } from '../language/replication/movable.ts';
import { type Checked, type Designed, withDesign } from '../language/syntax/load.ts';
import type { Solver } from '../proof/smt/solver.ts';
import { expandWithBuckets } from './buckets.ts';
import { type ComponentLoad, type Measured, roleLoads } from './extract/component-load.ts';
import { type CostModel, timeOf } from './extract/cost-model.ts';
import type { Count } from './extract/count.ts';
import { busiestGroupShare, busiestShare, heaviestShare } from './extract/skew.ts';
import { keysText, type ServiceSpace, type ServiceTerm } from './rewrite/services.ts';

export interface Variant extends Measured {
  readonly checked: Checked | Designed;
  readonly profile: MeasuredLoad;
  /** One term for each service. */
  readonly terms: readonly ServiceTerm[];
  readonly design: Design;
  /** The rewrite that leads here, or null for the original. */
  readonly step: ServiceStep | null;
}

export interface ServiceStep {
  readonly rule: string;
  readonly role: string;
  readonly summary: string;
  readonly before: Variant;
}

export interface VariantOptions {
  readonly model: CostModel;
  /** Profiles a program, or returns the reason why that failed. */
  readonly measure: (checked: Designed) => Promise<MeasuredLoad | string>;
  readonly solver: Solver;
  readonly functions: ExternalFunctions;
  /** Allows the designs that lose the buckets. */
  readonly isFixed: boolean;
}

const choices = ['isBatched', 'keys', 'hasGroups', 'reads'] as const;

type Change = Partial<Pick<ServiceTerm, (typeof choices)[number]>>;

/** From this many variants on, none is added. Each is profiled, which takes seconds. */
const variantsMax = 16;

/**
 * Returns the variants that extraction must compare, each after the one that it is rewritten from.
 * The first is the original with buckets, if it can have any. Of a service's keys, only those with the
 * least skew are used. Groups have batches and markers exactly if those help a single group.
 */
export async function variantsOf(
  original: Variant,
  space: ServiceSpace,
  options: VariantOptions,
): Promise<{ readonly variants: readonly Variant[]; readonly declined: RejectedRewrite[] }> {
  const root = await withBuckets(original, space, options);
  const variants = [root];
  const declined: RejectedRewrite[] = [];
  const rewrite = async (before: Variant, index: number, operator: string, change: Change) => {
    const wanted = { ...at(before.terms, index), ...change };
    const term = at(space.services, index).find((each) =>
      choices.every((choice) => each[choice] === wanted[choice]),
    );
    if (term === undefined) return null;
    const rule = defined(space.ruleOf.get(operator), 'a rule has added the term').name;
    const found = await variantWith(before, term, options);
    if (typeof found !== 'string') {
      const summary = summaryOf(found.checked, term);
      // Every design has buckets, so they need no step of their own.
      const step = { rule, role: term.role, summary, before: before === root ? original : before };
      return { ...found, step };
    }
    const refusal = { condition: 'expansion', reason: found, verdict: 'not-applicable' } as const;
    if (declined.every((each) => each.reason !== found)) {
      declined.push({ rule, at: term.role, ...refusal, counterexample: [] });
    }
    return null;
  };
  const ifItHelps = (before: Variant, after: Variant | null): Variant => {
    if (after === null || totalTime(after, options) >= totalTime(before, options)) return before;
    variants.push(after);
    return after;
  };
  for (const [index, terms] of space.services.entries()) {
    const keys = at(root.terms, index).keys ?? keysBySkew(original, terms)[0];
    const reads = terms.find((each) => each.reads !== null)?.reads;
    for (const before of [...variants]) {
      if (variants.length >= variantsMax) break;
      let best = ifItHelps(before, await rewrite(before, index, 'batched', { isBatched: true }));
      if (reads) best = ifItHelps(best, await rewrite(best, index, 'marked', { reads }));
      const grouped =
        keys && (await rewrite(best, index, 'partitioned', { keys, hasGroups: true }));
      if (grouped) variants.push(grouped);
    }
  }
  return { variants, declined };
}

/** Returns the original itself if its state cannot move, or if the search stops first. */
async function withBuckets(
  original: Variant,
  { services }: ServiceSpace,
  options: VariantOptions,
): Promise<Variant> {
  if (!canMove(original.checked)) return original;
  const terms = at(services, 0).filter(isDirect);
  const candidates = keysBySkew(original, terms);
  const checked = await expandWithBuckets(original.checked, candidates, options.solver);
  const term = defined(
    terms.find((each) => each.keys === checked.design[each.role]?.keys),
    'the keys are those of a term',
  );
  const found = await profiled(checked, original.terms.with(0, term), options);
  if (typeof found === 'string') return original;
  const summary = summaryOf(checked, term);
  return { ...found, step: { rule: BUCKETS_RULE, role: term.role, summary, before: original } };
}

/** Checks whether a program can have buckets. One without a log needs their templates in its text. */
export function canMove({ written, library }: Checked): boolean {
  return library.templates.has('handover') && bucketsOf(written, {}).kind === 'ok';
}

/** Returns false for the original, with or without buckets. */
export function isRedesigned({ terms }: Variant): boolean {
  return !terms.every(isDirect);
}

function isDirect({ isBatched, hasGroups }: ServiceTerm): boolean {
  return !isBatched && !hasGroups;
}

/** Returns the variants on the way from the original to this one, without the original. */
export function lineageOf(variant: Variant): readonly (Variant & { step: ServiceStep })[] {
  const { step } = variant;
  return step === null ? [] : [...lineageOf(step.before), { ...variant, step }];
}

/** Returns the batchers and the roles that have groups. */
export function scalableRoles({ program, counts = [] }: Variant): readonly string[] {
  const grouped = program.roles.filter(({ groups }) => groups !== undefined);
  return [...grouped.map(({ name }) => name), ...counts.flatMap(({ role }) => role ?? [])];
}

/** Returns the batchers of all variants, with the number of them that must be on different machines. */
export function sparesOf(variants: readonly Variant[]): ReadonlyMap<string, number> {
  const counts = variants.flatMap((variant) => variant.counts ?? []);
  return new Map(counts.flatMap(({ role, min }) => (role === null ? [] : [[role, min]])));
}

type Profiled = Omit<Variant, 'step'> & { readonly checked: Designed };

/** Expands and profiles the design with another term for one service. Returns the reason if that fails. */
async function variantWith(
  before: Variant,
  term: ServiceTerm,
  options: VariantOptions,
): Promise<Profiled | string> {
  const terms = before.terms.map((each) => (each.role === term.role ? term : each));
  const design = Object.fromEntries(
    terms.map(({ role, isBatched, keys, hasGroups, reads }) => [
      role,
      { isBatched, keys, hasGroups, ...(reads && { reads }) },
    ]),
  );
  const buckets = bucketsOf(before.checked.written, design);
  if (buckets.kind === 'err' && canMove(before.checked) && !options.isFixed) {
    return `\`apply\` could not change the plan, because ${buckets.error}. --fixed allows it`;
  }
  const designed = withDesign(before.checked, design, buckets);
  return designed.kind === 'err' ? designed.error : profiled(designed.value, terms, options);
}

async function profiled(
  checked: Designed,
  terms: readonly ServiceTerm[],
  { measure, functions }: VariantOptions,
): Promise<Profiled | string> {
  const { program, design } = checked;
  const profile = await measure(checked);
  if (typeof profile === 'string') return profile;
  const measured = { program, profile };
  const counts = [
    ...checked.families.map((family) => groupCount(measured, family, design, functions)),
    ...checked.services.map((parts) => batcherCount(measured, parts)),
  ];
  return { ...measured, counts, checked, terms, design };
}

function groupCount(
  measured: Measured,
  { role, front, groups }: Family,
  design: Design,
  functions: ExternalFunctions,
): Count {
  const { program } = measured;
  const load = defined(roleLoads(measured).get(front), 'a role has a load');
  const arrivals = load.arrivals.filter(({ channel }) => channelNamed(program, channel)?.group);
  const byKey = busiestShare({ ...load, arrivals }, design[role]?.keys ?? {});
  const byBucket = busiestGroupShare(commandsByBucket(program, groups, functions));
  const shareOf = (count: number): number => Math.max(byKey(count), byBucket(count));
  return { parameter: groups, min: 2, role: null, shareOf };
}

function batcherCount(
  measured: Measured,
  { batcher, batchers, batchersMin: min, inputs }: ServiceParts,
): Count {
  const load = defined(roleLoads(measured).get(batcher), 'a batcher has a load');
  const commands = load.arrivals.filter(({ channel }) => inputs.includes(channel));
  const requests = commands.filter(({ channel }) => isRequest(measured.program, channel));
  // Other roles send to the first batchers only, so more batchers share only the clients' commands.
  const shared = messagesOf(requests) / messagesOf(commands) || 0;
  const shareOf = (count: number): number => 1 - shared + (shared * min) / count;
  return { parameter: batchers, min, role: batcher, shareOf };
}

/** Returns the commands per batch at a role's busiest batcher, or null if it has closed no batch. */
export function batchSizeOf({ checked, program, profile }: Variant, role: string): number | null {
  const parts = 'services' in checked && checked.services.find((each) => each.role === role);
  if (!parts) return null;
  const clauses = program.roles.flatMap((each) => each.clauses);
  const factsOf = (relation: string): number => {
    const deriving = clauses.filter(({ head }) => head.relation === parts.name(relation));
    return sum(profile.roles.flatMap(({ derived }) => deriving.map(({ id }) => derived[id] ?? 0)));
  };
  const batches = factsOf('closed');
  return batches === 0 ? null : Math.round(factsOf('piece') / batches);
}

function messagesOf(arrivals: ComponentLoad['arrivals']): number {
  return sum(arrivals.map(({ messages }) => messages));
}

/** Returns the distinct keys of the terms, with the least skewed first. */
function keysBySkew(original: Variant, terms: readonly ServiceTerm[]): readonly Keys[] {
  const loads = [...roleLoads(original).values()];
  const skewOf = (keys: Keys): number => {
    const all = loads.flatMap((load) => load.arrivals);
    const arrivals = all.filter(({ channel }) => Object.hasOwn(keys, channel));
    return heaviestShare({ ...at(loads, 0), arrivals }, keys);
  };
  const candidates = terms.flatMap(({ keys }) => (keys === null ? [] : [keys]));
  return sortedBy([...new Set(candidates)], skewOf);
}

function summaryOf({ written }: Designed, term: ServiceTerm): string {
  const { role, keys, hasGroups, reads, isBatched } = term;
  const by = keys === null ? '' : `, by ${keysText(written, role, keys)}`;
  const owned = isReplicated(written) ? 'a log' : 'a process';
  if (hasGroups) return `gives each partition of \`${role}\` ${owned} of its own${by}`;
  if (reads !== null) {
    return `lets one replica of \`${role}\` execute each batch of \`${reads.join('`, `')}\``;
  }
  if (isBatched) return `orders the commands of \`${role}\` in batches`;
  return `lets the state of \`${role}\` move between groups${by}`;
}

/** The microseconds per command at each role's busiest process, and those in declared functions. */
function timesOf(variant: Measured, model: CostModel) {
  return [...roleLoads(variant)].map(([role, { work, functionTime }]) => {
    return { role, time: timeOf(work, model.work) + functionTime, functionTime };
  });
}

function totalTime(variant: Measured, { model }: VariantOptions): number {
  return sum(
    timesOf(variant, model).map(({ role, time }) => time * membersOf(variant.program, role)),
  );
}

/**
 * Checks whether rewrites inside a variant can lead to the best plan. Every replica executes every
 * command, so no cut takes more than its declared functions from it. The rest of its time bounds
 * the variant's throughput. `cap` is the machine limit, or null if throughput is not maximized.
 */
export function isWorthSearching(
  variant: Variant,
  all: readonly Variant[],
  { model, cap }: { readonly model: CostModel; readonly cap: number | null },
): boolean {
  if (!isReplicated(variant.checked.written)) return true;
  const hosts = new Set(variant.terms.map(({ role }) => role));
  const batchers = new Set(variant.counts?.map(({ role }) => role));
  const times = timesOf(variant, model).filter(({ role }) => !batchers.has(role));
  const replicas = times.filter(({ role }) => hosts.has(role));
  // The call of a class reads and writes the state, so no rewrite can move it.
  if (hasJavaScript(variant.program) && replicas.length > 0)
    return times.some(({ time }) => replicas.every((each) => time > each.time));
  const floor = Math.max(0, ...replicas.map(({ time, functionTime }) => time - functionTime));
  if (isRedesigned(variant)) return times.some(({ time }) => time > floor);
  const beatsFloor = (other: Variant): boolean =>
    machinesOf(other.program) <= (cap ?? 0) &&
    timesOf(other, model).every(({ time }) => time < floor);
  return !all.some((other) => other !== variant && beatsFloor(other));
}
