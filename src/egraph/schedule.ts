/**
 * Schedules control which rulesets run when, like `run-schedule` in egglog (Zhang et al., PLDI
 * 2023). A typical schedule saturates the rules that shrink terms and bounds the rules that grow
 * them. All iterations belong to one `Saturation`, so they share limits, bans and the report.
 */
import type { EGraph } from './egraph.ts';
import type { Rule, Ruleset } from './rule.ts';
import { type Iteration, type SaturateOptions, Saturation, type StopReason } from './saturate.ts';

export type Schedule<P> =
  | { readonly kind: 'run'; readonly ruleset: Ruleset<P> }
  | { readonly kind: 'sequence'; readonly parts: readonly Schedule<P>[] }
  | { readonly kind: 'repeat'; readonly times: number; readonly body: Schedule<P> }
  | { readonly kind: 'until'; readonly holds: Predicate<P>; readonly body: Schedule<P> };

/** A predicate on the rebuilt e-graph. It must not change the e-graph. */
export type Predicate<P> = (egraph: EGraph<P>) => boolean;

/** Runs one iteration of a ruleset. */
export function run<P>(ruleset: Ruleset<P>): Schedule<P> {
  return { kind: 'run', ruleset };
}

/** Runs schedules one after another. */
export function sequence<P>(...parts: readonly Schedule<P>[]): Schedule<P> {
  return { kind: 'sequence', parts };
}

/** Repeats `body` at most `times` times, stopping early once a repetition changes nothing. */
export function repeat<P>(times: number, body: Schedule<P>): Schedule<P> {
  return { kind: 'repeat', times, body };
}

/** Repeats `body` until it changes nothing, like egglog's `saturate`. */
export function saturated<P>(body: Schedule<P>): Schedule<P> {
  return repeat(Number.POSITIVE_INFINITY, body);
}

/** Runs `body`, but stops as soon as the predicate holds. It is checked before each iteration. */
export function until<P>(holds: Predicate<P>, body: Schedule<P>): Schedule<P> {
  return { kind: 'until', holds, body };
}

export type ScheduleReport = {
  /** `finished` means that the schedule ended although its rules may find more matches. */
  readonly stop: StopReason | { readonly kind: 'finished' };
  /** The iterations of all rulesets, in order. */
  readonly iterations: readonly Iteration[];
};

/** Runs a schedule. The limits apply to all its iterations together. */
export function runSchedule<P>(
  egraph: EGraph<P>,
  schedule: Schedule<P>,
  options: SaturateOptions = {},
): ScheduleReport {
  const rulesets = rulesetsOf(schedule);
  const rules = new Set<Rule<P>>(rulesets.flatMap((ruleset) => ruleset.rules));
  const saturation = new Saturation(egraph, [...rules], options);
  /** For each ruleset, the version of the e-graph at which it was last saturated. */
  const saturatedAt = new Map<Ruleset<P>, number>();
  egraph.rebuild();
  const steps = stepsOf(egraph, schedule);
  for (let step = steps.next(); step.done !== true; ) {
    const stop = saturation.step(step.value);
    if (stop !== undefined && stop.kind !== 'saturated') {
      return { stop, iterations: saturation.iterations };
    }
    if (stop !== undefined) saturatedAt.set(step.value, egraph.version);
    step = steps.next(stop === undefined);
  }
  const isSaturated = rulesets.every((each) => saturatedAt.get(each) === egraph.version);
  return {
    stop: { kind: isSaturated ? 'saturated' : 'finished' },
    iterations: saturation.iterations,
  };
}

/**
 * Yields the ruleset of each iteration. After each one it receives whether that iteration changed
 * the e-graph, or could if repeated. It returns the same for the whole schedule.
 */
type ScheduleSteps<P> = Generator<Ruleset<P>, boolean, boolean>;

function* stepsOf<P>(egraph: EGraph<P>, schedule: Schedule<P>): ScheduleSteps<P> {
  let changed = false;
  switch (schedule.kind) {
    case 'run':
      return yield schedule.ruleset;
    case 'sequence':
      for (const body of schedule.parts) {
        if (yield* stepsOf(egraph, body)) changed = true;
      }
      return changed;
    case 'repeat':
      for (let time = 0; time < schedule.times; time++) {
        if (!(yield* stepsOf(egraph, schedule.body))) break;
        changed = true;
      }
      return changed;
    case 'until': {
      const steps = stepsOf(egraph, schedule.body);
      for (let step = steps.next(); step.done !== true && !schedule.holds(egraph); ) {
        const change = yield step.value;
        changed ||= change;
        step = steps.next(change);
      }
      return changed;
    }
  }
}

function rulesetsOf<P>(schedule: Schedule<P>): readonly Ruleset<P>[] {
  switch (schedule.kind) {
    case 'run':
      return [schedule.ruleset];
    case 'sequence':
      return schedule.parts.flatMap(rulesetsOf);
    case 'repeat':
    case 'until':
      return rulesetsOf(schedule.body);
  }
}
