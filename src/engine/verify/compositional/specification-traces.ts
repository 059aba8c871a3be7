/**
 * A cache of the original's histories and terminal states, filled by one compositional search of
 * the original. Searching the original separately for each history (specification.ts) takes longer
 * than the whole search of the plan and fails on long runs, so it is only the fallback for a cache
 * miss.
 */
import { at } from '../../../base/assert.ts';
import { groupBy } from '../../../base/collections.ts';
import { getOrCompute } from '../model/caches.ts';
import type { HistoryEvent } from '../model/history-event.ts';
import { isWithin } from '../model/sorted-lists.ts';
import type { Specification, TerminalCondition } from '../refinement/specification.ts';
import type { Setting } from './member.ts';
import {
  type ClientView,
  type Observer,
  searchProduct,
  type TerminalState,
} from './product-search.ts';

/**
 * A lookup gives up after this many inconclusive terminal states, because each one costs a search.
 */
const unclearMax = 4;

export class SpecificationTraces {
  readonly #specification: Specification;
  readonly #terminalStates = new Map<ClientView, Iterable<TerminalState>[]>();
  readonly #bySends: ReadonlyMap<string, readonly ClientView[]>;
  readonly #answersOfEnds = new Map<string, boolean>();

  /** Searches the original up to `statesMax` states. A truncated search leaves a partial cache. */
  constructor(original: Setting, specification: Specification, statesMax: number) {
    this.#specification = specification;
    const terminalStatesOf = (view: ClientView): Iterable<TerminalState>[] =>
      getOrCompute(this.#terminalStates, view, () => []);
    const observer: Observer = {
      onHistory: terminalStatesOf,
      onTerminalStates: (view, states) => terminalStatesOf(view).push(states),
      isOver: () => false,
    };
    searchProduct(original, observer, statesMax);
    this.#bySends = groupBy(this.#terminalStates.keys(), keyOfSends);
  }

  /** Returns whether the original is known to have a history that subsumes the view. */
  has(view: ClientView): boolean {
    return this.#covering(view).length > 0;
  }

  /** Returns whether such a history is known to end in a state that satisfies `terminal`. */
  ends(view: ClientView, terminal: TerminalCondition): boolean {
    const key = `${view.id} ${terminal.quiet} ${terminal.allowance.lossesMax}`;
    return getOrCompute(this.#answersOfEnds, key, () => this.#ends(view, terminal));
  }

  #ends(view: ClientView, terminal: TerminalCondition): boolean {
    const views = this.#covering(view).filter(
      (each) => !this.#specification.isBeyond(each, terminal),
    );
    let unclear = 0;
    for (const states of views.flatMap((each) => this.#terminalStates.get(each) ?? [])) {
      for (const { state } of states) {
        const answer = this.#specification.endsIn(state, terminal);
        if (answer === 'yes') return true;
        if (answer !== 'no') unclear++;
        if (unclear === unclearMax) return false;
      }
    }
    return false;
  }

  /**
   * Returns the original's views that subsume `view`: the same commands, at least its outputs, and
   * at least its outputs before each command.
   */
  #covering(view: ClientView): readonly ClientView[] {
    const wanted = sendsOf(view.events);
    const withSameSends = this.#bySends.get(keyOfSends(view)) ?? [];
    const isNoEarlier = ({ outputsBefore }: Send, index: number): boolean =>
      isWithin(at(wanted, index).outputsBefore, outputsBefore);
    return withSameSends.filter(
      ({ emitted, events }) =>
        isWithin(view.emitted, emitted) && sendsOf(events).every(isNoEarlier),
    );
  }
}

function keyOfSends({ events, ordered }: ClientView): string {
  return `${sendsOf(events).map(({ send }) => send)} ${ordered}`;
}

interface Send {
  readonly send: number;
  /** Ascending. */
  readonly outputsBefore: readonly number[];
}

/** Returns the sends ordered by id, a retry after its first attempt. */
function sendsOf(events: readonly HistoryEvent[]): readonly Send[] {
  const outputs: number[] = [];
  const sends: Send[] = [];
  for (const event of events) {
    if (event.kind === 'output') outputs.push(event.output);
    else sends.push({ send: event.send, outputsBefore: outputs.toSorted((a, b) => a - b) });
  }
  return sends.sort((a, b) => a.send - b.send);
}
