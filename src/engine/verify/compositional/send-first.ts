/**
 * The partial-order reduction of the compositional search: decides whether a member can send at
 * once, so that the runs in which it first waits for a message need no exploring.
 *
 * A set of the member's actions *dominates* if, whatever the member later receives and sends, it
 * could have performed one of these actions first and then behaved the same, minus that action.
 * Every terminal state must also remain reachable with nothing sent in advance. An earlier message
 * takes no behaviour away from other members, because it can stay in flight, unless it overtakes a
 * message of its stream. So every run has a counterpart that begins with one of these actions,
 * sends all messages and outputs no later, and ends in the same state.
 */
import { isWithin } from '../model/sorted-lists.ts';
import type { ActionId, ActionTable } from './actions.ts';
import { type FutureInputs, type FutureInputTable, unboundedInputs } from './future-inputs.ts';
import { RowTable } from './row-table.ts';
import { noStates, type StateSet, type StateSets } from './state-sets.ts';

/**
 * A node of the check: the member's possible states (`actual`), paired with those it could be in
 * after the same events had it sent early.
 */
interface Pair {
  readonly actual: StateSet;
  /** For each action performed early that `actual` has not performed yet, the resulting states. */
  readonly ahead: ReadonlyMap<ActionId, StateSet>;
  /** The states reached by sending early, once `actual` has performed that action too. */
  readonly caughtUp: StateSet;
  /** The messages that may still arrive. */
  readonly coming: readonly number[];
}

/** The check fails after this many events, because a member may send without bound. */
const eventsMax = 100;

/** Decides dominance for one member, and caches the answers. */
export class DominanceChecker {
  readonly #sets: StateSets;
  readonly #actionTable: ActionTable;
  readonly #futureInputs: FutureInputTable;
  readonly #queries = new PredicateMemo();
  readonly #pairs = new PredicateMemo();

  constructor(sets: StateSets, actionTable: ActionTable, futureInputs: FutureInputTable) {
    this.#sets = sets;
    this.#actionTable = actionTable;
    this.#futureInputs = futureInputs;
  }

  /**
   * Returns whether the first `count` actions of `set` dominate, given the member's future inputs.
   * False is always sound.
   */
  holds(set: StateSet, count: number, future: FutureInputs): boolean {
    if (future === unboundedInputs) return false;
    return this.#queries.of([set, count, future], () => {
      const ahead = new Map([...this.#sets.actions(set)].slice(0, count));
      const lists = this.#futureInputs.lists(future);
      return lists.every((coming) =>
        this.#simulates({ actual: set, ahead, caughtUp: noStates, coming }, 0),
      );
    });
  }

  /** Returns whether the member that sent early can match every future event of `actual`. */
  #simulates(pair: Pair, events: number): boolean {
    const sets = this.#sets;
    const { actual, ahead, caughtUp, coming } = pair;
    if (actual === caughtUp) return true;
    if ((caughtUp === noStates && ahead.size === 0) || events > eventsMax) return false;
    const key = [actual, caughtUp, ahead.size, ...ahead.keys(), ...ahead.values(), ...coming];
    return this.#pairs.of(key, () => {
      if (sets.includes(caughtUp, actual)) return true;
      if (!isWithin(sets.terminalStates(actual), sets.terminalStates(caughtUp))) return false;
      const actions = [...sets.actions(actual).keys()];
      return (
        actions.every((action) => this.#simulates(this.#sent(pair, action), events + 1)) &&
        coming.every((message) => this.#simulates(this.#received(pair, message), events + 1))
      );
    });
  }

  #sent({ actual, ahead, caughtUp, coming }: Pair, action: ActionId): Pair {
    const after = (set: StateSet): StateSet => this.#sets.actions(set).get(action) ?? noStates;
    const actualAfter = after(actual);
    const stillAhead = new Map<ActionId, StateSet>();
    for (const [early, set] of ahead) {
      const next = after(set);
      if (next === noStates || this.#actionTable.areOrdered(early, action)) continue;
      stillAhead.set(early, next);
    }
    return {
      actual: actualAfter,
      ahead: stillAhead,
      caughtUp: this.#sets.union(after(caughtUp), ahead.get(action) ?? noStates),
      coming,
    };
  }

  #received({ actual, ahead, caughtUp, coming }: Pair, message: number): Pair {
    const delivery = this.#actionTable.deliveryOf([message]);
    const after = (set: StateSet): StateSet => this.#sets.received(set, delivery);
    return {
      actual: after(actual),
      ahead: new Map(Array.from(ahead, ([early, set]) => [early, after(set)])),
      caughtUp: after(caughtUp),
      coming: coming.toSpliced(coming.indexOf(message), 1),
    };
  }
}

/** Memoizes a recursive predicate. A query that recurs while it is being decided is false. */
class PredicateMemo {
  readonly #queries = new RowTable();
  readonly #answers: boolean[] = [];

  of(query: readonly number[], decide: () => boolean): boolean {
    const id = this.#queries.idOf(query);
    if (id === this.#answers.length) {
      this.#answers.push(false);
      this.#answers[id] = decide();
    }
    return this.#answers[id] === true;
  }
}
