/** The search of all runs of a plan member by member (walk.ts), each history and each ending compared with the original. */

import { type Trail, trailOf } from '../model/trail.ts';
import type { Transition } from '../model/transitions.ts';
import { Comparison, type Seen } from '../refinement/comparison.ts';
import { lossesToEnd } from '../refinement/completeness.ts';
import type { Ending } from '../refinement/reference.ts';
import type { Exploration } from '../search/exploration.ts';
import type { ExploreOptions } from '../search/explore.ts';
import type { Setting } from './member.ts';
import { Precedents } from './precedents.ts';
import { type Observer, type Rest, type Retrace, type View, walk } from './walk.ts';

/** Null when a role turned out never to settle, or what was known of the original's worlds is stale: to be searched again. */
export function exploreByMembers(options: ExploreOptions, original: Setting): Exploration | null {
  const { plan, policy, planFree, from, limits } = options;
  const judge = new Judge(options, new Precedents(original, options.reference, limits.statesMax));
  const walked = walk({ system: plan, policy, free: planFree, from }, judge, limits.statesMax);
  const { comparison, broken } = judge;
  if (plan.restless.size > 0 || comparison.isStale) return null;
  return { ...comparison.result, ...walked, broken };
}

class Judge implements Observer {
  readonly comparison: Comparison;
  broken: Exploration['broken'] = null;
  readonly #options: ExploreOptions;
  readonly #precedents: Precedents;
  /** By view; null where the original isn't known to have it. */
  readonly #seen: (Seen | null)[];
  /** Views and losses with which the original may stay silent. No ending asks for more, so no others are looked for. */
  readonly #silence = new Set<string>();

  constructor(options: ExploreOptions, precedents: Precedents) {
    this.#precedents = precedents;
    this.#options = options;
    this.comparison = new Comparison(options);
    this.#seen = [this.comparison.start(options.from)];
  }

  isOver(): boolean {
    return this.broken !== null || this.comparison.isOver || this.#options.plan.restless.size > 0;
  }

  sees(view: View, before: View, run: Retrace): void {
    const seen = this.#seen[before.id] ?? null;
    const events = view.events.slice(before.events.length);
    if (seen === null) this.#seen[view.id] = null;
    else if (this.#precedents.has(view))
      this.#seen[view.id] = this.comparison.granted(seen, events);
    else this.#seen[view.id] = this.comparison.after(seen, events, () => this.#trail(view, run));
  }

  rests(view: View, states: Iterable<Rest>): void {
    const seen = this.#seen[view.id] ?? null;
    let isFirst = true;
    for (const rest of states) {
      if (isFirst) this.#watch(rest.run);
      isFirst = false;
      if (seen === null || this.isOver() || this.#silence.has(`${view.id} 0`)) return;
      this.#judgeEnd(view, seen, rest);
    }
  }

  #judgeEnd(view: View, seen: Seen, { world, run }: Rest): void {
    const { plan, planFree, originalFree } = this.#options;
    const lossesMax = world.used.losses + lossesToEnd(plan, world, planFree);
    const key = `${view.id} ${lossesMax}`;
    if (this.#silence.has(key)) return;
    const trail = (): Trail => this.#trail(view, run);
    const isPrecedent = (ending: Ending): boolean => this.#precedents.ends(view, ending);
    if (!this.comparison.judgeEnd({ ...seen, isPrecedent }, world, trail)) return;
    const losing = { lossesMax, free: originalFree };
    if (isPrecedent({ emitted: view.emitted, losing, quiet: 'staying' })) this.#silence.add(key);
  }

  /** Declared invariants, on this run for as long as its clients wait for their answers. */
  #watch(run: Retrace): void {
    const { watching, clients, symmetry, from } = this.#options;
    if (watching === null) return;
    const taken: Transition[] = [];
    let ever = watching.from;
    for (const step of run()) {
      const world = taken.at(-1)?.next ?? from;
      if (!clients.haveWaited(world, step.next)) return;
      const watched = watching.watch.afterStep({ ever, back: 0 }, world, step, symmetry);
      taken.push(step);
      ever = watched.ever;
      if (watched.violation === null) continue;
      this.broken = { trail: trailOf(from, taken, this.#options), violation: watched.violation };
      return;
    }
  }

  /** The original is asked for the history of the view, which all its runs have, not for that of this one. */
  #trail({ events }: View, run: Retrace): Trail {
    return { transitions: run(), events, marked: events };
  }
}
