/** Expands the designs of a program's services to flat programs, and profiles each (ADR 46). */

import { at, defined } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { sortedBy } from '../../base/order.ts';
import { ok, type Result } from '../../base/result.ts';
import type { RejectedRewrite } from '../../base/search-record.ts';
import { commandsByBucket } from '../../engine/sim/profile/bucket-load.ts';
import { measureWorkload } from '../../engine/sim/profile/measure-workload.ts';
import type { MeasuredLoad } from '../../engine/sim/profile/profiler.ts';
import { BUCKETS_RULE, type Design, servicesOf } from '../../language/ir/design.ts';
import type { Keys } from '../../language/ir/partition-key.ts';
import type { Program } from '../../language/ir/program.ts';
import { isReplicated, onceChannels } from '../../language/ir/schema.ts';
import { bucketsOf } from '../../language/replication/movable.ts';
import { type Checked, type Designed, withDesign } from '../../language/syntax/load.ts';
import type { Solver } from '../../proof/smt/solver.ts';
import { withBusiestMembers } from '../extract/busiest-members.ts';
import { groupTime, withAmortizedCheckpoints } from '../extract/checkpoints.ts';
import { type Measured, roleLoads } from '../extract/component-load.ts';
import { batchesInputs } from '../extract/cost-model.ts';
import { batcherCount, groupCount, partitionCount } from '../extract/count.ts';
import { checkedPrediction } from '../extract/predict.ts';
import { heaviestShare } from '../extract/skew.ts';
import {
  type ServiceRule,
  type ServiceSpace,
  type ServiceTerm,
  saturateServices,
} from '../rewrite/services.ts';
import { expandWithBuckets } from './buckets.ts';
import { allowsFixed, type OptimizeRequest, report } from './request.ts';
import { shapeName } from './shapes.ts';

/** The flat program of a design, with its profile. The original is the expansion without a design. */
export interface Expansion extends Measured {
  readonly checked: Checked | Designed;
  readonly profile: MeasuredLoad;
  /** One term for each service. */
  readonly terms: readonly ServiceTerm[];
  readonly design: Design;
  /** The rewrite that leads here, or null for the original. */
  readonly step: ServiceStep | null;
}

interface ServiceStep {
  readonly rule: string;
  readonly role: string;
  readonly summary: string;
  readonly before: Expansion;
}

export interface Expansions {
  readonly services: ServiceSpace;
  readonly original: Expansion;
  /** The first is the original with buckets, if it can have any. */
  readonly all: readonly Expansion[];
  readonly declined: readonly RejectedRewrite[];
  /** The designs next to these that `SearchLimits.designsMax` has left out. */
  readonly leftOut: number;
}

/** A design that is one rule away from a profiled one. */
interface Successor {
  readonly before: Expansion;
  readonly term: ServiceTerm;
  readonly terms: readonly ServiceTerm[];
}

/**
 * Profiles the original and the designs whose labels are wanted. Those that come from the design with
 * the least work go first, which matters only if the limit is reached.
 */
export async function expandDesigns(
  checked: Checked,
  request: OptimizeRequest,
  solver: Solver,
  isWanted: (labels: readonly string[]) => boolean,
): Promise<Result<Expansions, readonly Diagnostic[]>> {
  const { program, written } = checked;
  const { model, limits, signal } = request;
  report(request, 'measure', `${program.name} as written`);
  const found = await measureWorkload(program, { ...request, saturates: batchesInputs(model) });
  if (found.kind === 'err') return found;
  const measured = pricedProfile(program, found.value, request);
  const costs = checkedPrediction(measured, model);
  if (costs.kind === 'err') return costs;
  const hasDesigns = servicesOf(written).some(({ name }) => needsDesign(checked, name));
  const rules = (hasDesigns && request.serviceRules) || [];
  const services = await saturateServices(written, rules, {
    solver,
    limits,
    ...(signal && { signal }),
  });
  const terms = services.services.map((each) => at(each, 0));
  const original = { ...measured, checked, terms, design: {}, step: null };
  const expander = new Expander(original, services, request);
  const root = await expander.addBuckets(solver);
  const all = [root];
  let pending = expander.successorsOf(root);
  for (;;) {
    pending = pending.filter((each) => isWanted(labelsOf(each)));
    const [next, ...rest] = sortedBy(pending, ({ before }) => groupTime(before, model));
    if (next === undefined || all.length >= limits.designsMax) break;
    // Every design has buckets, so they need no step of their own.
    const after = await expander.expand(next, next.before === root ? original : next.before);
    if (after !== null) all.push(after);
    pending = [...rest, ...(after === null ? [] : expander.successorsOf(after))];
  }
  const declined = [...services.declined, ...expander.declined];
  return ok({ services, original, all, declined, leftOut: pending.length });
}

class Expander {
  readonly declined: RejectedRewrite[] = [];
  readonly #original: Expansion;
  readonly #services: ServiceSpace['services'];
  readonly #request: OptimizeRequest;

  constructor(original: Expansion, { services }: ServiceSpace, request: OptimizeRequest) {
    this.#original = original;
    this.#services = services;
    this.#request = request;
  }

  /** Returns the original itself if its state cannot move, or if the search stops first. */
  async addBuckets(solver: Solver): Promise<Expansion> {
    const before = this.#original;
    if (!canMove(before.checked)) return before;
    const terms = at(this.#services, 0).filter((term) => stepsOf(term).length === 0);
    const checked = await expandWithBuckets(before.checked, this.#keysBySkew(terms), solver);
    const term = defined(
      terms.find(({ role, design }) => design.keys === checked.design[role]?.keys),
      'the keys are those of a term',
    );
    const found = await this.#profile(checked, before.terms.with(0, term));
    if (typeof found === 'string') return before;
    const { role, design } = term;
    const rule = this.#request.serviceRules?.find(({ name }) => name === BUCKETS_RULE);
    const summary = rule?.summary(checked.written, role, design) ?? 'adds buckets';
    return { ...found, step: { rule: BUCKETS_RULE, role, summary, before } };
  }

  /** Each design has one predecessor, because the services are rewritten in their order. */
  successorsOf(before: Expansion): readonly Successor[] {
    const first = before.terms.findLastIndex((term) => stepsOf(term).length > 0);
    return before.terms.flatMap((current, index) => {
      if (index < first || !needsDesign(before.checked, current.role)) return [];
      const candidates = at(this.#services, index);
      // Of two keys, the one with less skew is never worse.
      const ofGroups = current.design.keys ?? this.#keysBySkew(candidates)[0];
      const steps = stepsOf(current);
      const isNext = (term: ServiceTerm): boolean =>
        stepsOf(term).length === steps.length + 1 &&
        steps.every((rule, position) => stepsOf(term)[position] === rule) &&
        term.design.keys === (term.design.hasGroups ? ofGroups : current.design.keys);
      return candidates.filter(isNext).map((term) => {
        return { before, term, terms: before.terms.with(index, term) };
      });
    });
  }

  /** Returns null and records the reason if the design cannot be expanded or profiled. */
  async expand({ term, terms }: Successor, before: Expansion): Promise<Expansion | null> {
    const { role } = term;
    const rule = defined(stepsOf(term).at(-1), 'a rule has built the term');
    const found = await this.#design(terms);
    if (typeof found !== 'string') {
      const summary = rule.summary(found.checked.written, role, term.design);
      return { ...found, step: { rule: rule.name, role, summary, before } };
    }
    const refusal = { condition: 'expansion', reason: found, verdict: 'not-applicable' } as const;
    if (this.declined.every((each) => each.reason !== found)) {
      this.declined.push({ rule: rule.name, at: role, ...refusal, counterexample: [] });
    }
    return null;
  }

  async #design(terms: readonly ServiceTerm[]): Promise<Omit<Expansion, 'step'> | string> {
    const { checked } = this.#original;
    const design = Object.fromEntries(terms.map((term) => [term.role, term.design]));
    const buckets = bucketsOf(checked.written, design);
    if (buckets.kind === 'err' && canMove(checked) && !allowsFixed(this.#request)) {
      return `\`apply\` could not change the plan, because ${buckets.error}. --fixed allows it`;
    }
    const designed = withDesign(checked, design, buckets);
    return designed.kind === 'err' ? designed.error : this.#profile(designed.value, terms);
  }

  async #profile(
    checked: Designed,
    terms: readonly ServiceTerm[],
  ): Promise<Omit<Expansion, 'step'> | string> {
    const request = this.#request;
    const { program, design, families, partitioned, services } = checked;
    report(request, 'measure', `${program.name}, ${shapeName(labelsOf({ terms }))}`);
    const saturates = hasTicks(this.#original.profile);
    const hasBursts = batchesInputs(request.model) && services.length > 0;
    const found = await measureWorkload(program, { ...request, saturates, hasBursts });
    // A profile without ticks would seem far cheaper than one with them.
    if (found.kind === 'err' || hasTicks(found.value) !== saturates) {
      return request.signal?.aborted
        ? 'the search stopped first'
        : 'its workload cannot be profiled';
    }
    const measured = pricedProfile(program, found.value, request);
    const counts = [
      ...families.map((family) => {
        const commands = commandsByBucket(program, family.groups, request.functions);
        return groupCount(measured, family, design[family.role]?.keys ?? {}, commands);
      }),
      ...partitioned.map((each) => partitionCount(measured, each, design[each.role]?.keys ?? {})),
      ...services.map((parts) => batcherCount(measured, parts)),
    ];
    return { ...measured, counts, checked, terms, design };
  }

  /** Returns the distinct keys of the terms, with the least skewed first. */
  #keysBySkew(terms: readonly ServiceTerm[]): readonly Keys[] {
    const loads = [...roleLoads(this.#original).values()];
    const skewOf = (keys: Keys): number => {
      const all = loads.flatMap((load) => load.arrivals);
      const arrivals = all.filter(({ channel }) => Object.hasOwn(keys, channel));
      return heaviestShare({ ...at(loads, 0), arrivals }, keys);
    };
    const candidates = terms.flatMap(({ design: { keys } }) => (keys === null ? [] : [keys]));
    return sortedBy([...new Set(candidates)], skewOf);
  }
}

/** Checks whether a program can have buckets. One without a log needs their templates in its text. */
function canMove({ written, library }: Checked): boolean {
  return library.templates.has('handover') && bucketsOf(written, {}).kind === 'ok';
}

/** The flat rules can partition a role that has no log, buckets or sessions. */
function needsDesign(checked: Checked, role: string): boolean {
  const { written } = checked;
  return isReplicated(written) || canMove(checked) || onceChannels(written, role).length > 0;
}

function hasTicks({ saturation }: MeasuredLoad): boolean {
  return Object.keys(saturation?.ticks ?? {}).length > 0;
}

function stepsOf({ rules }: ServiceTerm): readonly ServiceRule[] {
  return rules.filter(({ name }) => name !== BUCKETS_RULE);
}

/** Returns the words for a design in the name of a plan. They are empty for the direct expansion. */
export function labelsOf({ terms }: Pick<Expansion, 'terms'>): readonly string[] {
  return terms.flatMap((term) =>
    stepsOf(term).map(({ label }) => (terms.length > 1 ? `${label}:${term.role}` : label)),
  );
}

/** Picks each role's busiest member and amortizes the checkpoints. Both depend on the unit costs. */
function pricedProfile(program: Program, found: MeasuredLoad, { model }: OptimizeRequest) {
  const profile = withBusiestMembers(program, found, model);
  return { program, profile: withAmortizedCheckpoints(program, profile, model) };
}

/** Returns the expansions on the way from the original to this one, without the original. */
export function lineageOf(expansion: Expansion): readonly (Expansion & { step: ServiceStep })[] {
  const { step } = expansion;
  return step === null ? [] : [...lineageOf(step.before), { ...expansion, step }];
}

/** Returns the commands per batch at a role's busiest batcher, or null if it has closed no batch. */
export function batchSizeOf({ checked, program, profile }: Expansion, role: string): number | null {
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
