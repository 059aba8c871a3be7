/**
 * Histories and endings that the original is known to have, from one walk of its own. Looking for each of them by itself
 * (reference.ts) takes longer than the plan's whole walk, and fails where runs are long; it is left for those without a precedent.
 */
import { at } from '../../base/assert.ts';
import { groupBy } from '../../base/order.ts';
import type { HistoryEvent } from '../model/history-event.ts';
import { isWithin } from '../model/sorted-lists.ts';
import type { Ending, Reference } from '../refinement/reference.ts';
import type { Setting } from './member.ts';
import { type Observer, type Rest, type View, walk } from './walk.ts';

/** States at rest of which it stays unclear whether they are the ending, before no more are asked: each takes a search. */
const unclearMax = 4;

export class Precedents {
  readonly #reference: Reference;
  readonly #rests = new Map<View, Iterable<Rest>[]>();
  readonly #bySends: ReadonlyMap<string, readonly View[]>;
  readonly #endings = new Map<string, boolean>();

  /** Of as many runs as the states are enough for. */
  constructor(original: Setting, reference: Reference, statesMax: number) {
    this.#reference = reference;
    const restsOf = (view: View): Iterable<Rest>[] => {
      const known = this.#rests.get(view) ?? [];
      this.#rests.set(view, known);
      return known;
    };
    const observer: Observer = {
      sees: restsOf,
      rests: (view, states) => restsOf(view).push(states),
      isOver: () => original.system.restless.size > 0,
    };
    walk(original, observer, statesMax);
    this.#bySends = groupBy(observer.isOver() ? [] : this.#rests.keys(), keyOfSends);
  }

  has(view: View): boolean {
    return this.#covering(view).length > 0;
  }

  ends(view: View, ending: Ending): boolean {
    const key = `${view.id} ${ending.quiet} ${ending.losing.lossesMax}`;
    const answer = this.#endings.get(key) ?? this.#ends(view, ending);
    this.#endings.set(key, answer);
    return answer;
  }

  #ends(view: View, ending: Ending): boolean {
    const views = this.#covering(view).filter((each) => !this.#reference.isBeyond(each, ending));
    let unclear = 0;
    for (const states of views.flatMap((each) => this.#rests.get(each) ?? [])) {
      for (const { world } of states) {
        const answer = this.#reference.endsIn(world, ending);
        if (answer === 'yes') return true;
        if (answer !== 'no' && ++unclear === unclearMax) return false;
      }
    }
    return false;
  }

  /** Those with the same commands, all its outputs, and before each command all that it has there. */
  #covering(view: View): readonly View[] {
    const wanted = sendsOf(view.events);
    return (this.#bySends.get(keyOfSends(view)) ?? []).filter(
      ({ emitted, events }) =>
        isWithin(view.emitted, emitted) &&
        sendsOf(events).every(({ after }, place) => isWithin(at(wanted, place).after, after)),
    );
  }
}

function keyOfSends({ events, ordered }: View): string {
  return `${sendsOf(events).map(({ send }) => send)} ${ordered}`;
}

/** By their numbers, a retry behind the first try; each with the outputs before it, ascending. */
function sendsOf(
  events: readonly HistoryEvent[],
): readonly { readonly send: number; readonly after: readonly number[] }[] {
  const outputs: number[] = [];
  const sends: { send: number; after: readonly number[] }[] = [];
  for (const event of events) {
    if (event.kind === 'output') outputs.push(event.output);
    else sends.push({ send: event.send, after: outputs.toSorted((a, b) => a - b) });
  }
  return sends.sort((a, b) => a.send - b.send);
}
