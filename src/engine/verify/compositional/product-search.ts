/**
 * The compositional search (ADR 15): a depth-first search of the product of the determinized
 * members.
 *
 * Members share nothing but messages. After a sequence of actions, the reachable global states are
 * therefore all combinations of the members' possible states (state-sets.ts). A *product state*
 * holds one set per member and the client history. Its steps are the members' actions.
 *
 * An arriving message never disables a step. So in any run, a member's next event is either an
 * action, which can be moved to the front of the run, or the member *waits* until it is sent
 * something. The search picks a member, follows its actions, then marks it as waiting and picks the
 * next. Clients count as one more member, which a new output wakes.
 *
 * The waiting branch is pruned as soon as the actions followed so far dominate (send-first.ts).
 * That depends on the member's future inputs, which the depth-first search has collected below
 * these actions (future-inputs.ts). No other run sends the member more: up to the first additional
 * message, such a run has a counterpart that begins with a dominating action and sends that message
 * too. A product state that is still on the stack has unbounded future inputs, so a cycle cannot
 * postpone a member indefinitely.
 */
import { at, defined } from '../../../base/assert.ts';
import { bitOf } from '../model/client-interface.ts';
import type { GlobalState } from '../model/global-state.ts';
import { type HistoryEvent, newOutputs, withEvent } from '../model/history-event.ts';
import { Interner } from '../model/packed-numbers.ts';
import { streamOf } from '../model/system.ts';
import type { Transition } from '../model/transitions.ts';
import { type ActionId, ActionTable, noDelivery } from './actions.ts';
import { budgetSplits, totalUsed } from './budgets.ts';
import {
  type FutureInputs,
  FutureInputTable,
  noFutureInputs,
  unboundedInputs,
} from './future-inputs.ts';
import { Member, type Setting } from './member.ts';
import { type ProductStep, reconstructRun } from './reconstruct-run.ts';
import { ensureCapacity, RowTable } from './row-table.ts';
import { DominanceChecker } from './send-first.ts';
import { type StateSet, StateSets } from './state-sets.ts';

/** The commands that clients have sent and the outputs that they have received. */
interface ClientState extends Pick<GlobalState, 'sent' | 'emitted'> {
  readonly events: readonly HistoryEvent[];
}

/** An interned client history. */
export interface ClientView extends ClientState {
  readonly id: number;
  /**
   * The sends on ordered channels, in order. The order of other consecutive sends is irrelevant.
   */
  readonly ordered: readonly number[];
}

/** A state in which a run can end, with a run that reaches it. */
export interface TerminalState {
  readonly state: GlobalState;
  readonly run: LazyRun;
}

/**
 * Reconstructs one run to the current product state. It must be called before the search continues.
 */
export type LazyRun = () => readonly Transition[];

export interface Observer {
  /** Called once for each history except the initial one, which is the first `before`. */
  readonly onHistory: (view: ClientView, before: ClientView, run: LazyRun) => void;
  /** Called once for each combination of a history and the members' sets of terminal states. */
  readonly onTerminalStates: (view: ClientView, states: Iterable<TerminalState>) => void;
  readonly isOver: () => boolean;
}

export interface ProductSearchResult {
  /** The number of product states plus the number of member states. */
  readonly states: number;
  readonly complete: boolean;
}

/**
 * Searches all runs of a setting, up to `statesMax` states. For every history, the observer sees
 * that history or one that subsumes it (more outputs, or more outputs before a command). For every
 * terminal state, it sees such a history with the same outputs.
 */
export function searchProduct(
  setting: Setting,
  observer: Observer,
  statesMax: number,
): ProductSearchResult {
  return new ProductSearch(setting, observer, statesMax).run();
}

interface ProductState {
  /** Indexed by member. */
  readonly sets: readonly StateSet[];
  /** Indexed by member. The last entry is for the clients. */
  readonly waits: readonly boolean[];
  readonly view: ClientView;
}

/** The maximum number of actions in one run. It bounds the recursion depth. */
const actionsMax = 500;

/** The id of the vector in which every member has unbounded future inputs. */
const allUnbounded = 0;

/**
 * The result of following a member's actions: it has none, the runs in which it waits remain to be
 * searched, or its actions dominate those runs.
 */
type Expansion = 'idle' | 'waits' | 'dominates';

class ProductSearch {
  readonly #setting: Setting;
  readonly #observer: Observer;
  readonly #statesMax: number;
  readonly #actionTable: ActionTable;
  readonly #futureInputs: FutureInputTable;
  readonly #members: readonly StateSets[];
  readonly #dominance: readonly DominanceChecker[];
  readonly #views = new Interner<ClientView>();
  readonly #productStates = new RowTable();
  /** Interned vectors with the future inputs of every member. */
  readonly #futureVectors = new RowTable();
  /** The vector of each product state. It is `allUnbounded` while the state is on the stack. */
  #futuresOf: Int32Array = new Int32Array(64);
  readonly #terminalKeys = new RowTable();
  /** The current path: each member's start state, and the actions since. */
  #starts: readonly number[] = [];
  readonly #productSteps: ProductStep[] = [];
  #isTruncated = false;

  constructor(setting: Setting, observer: Observer, statesMax: number) {
    const actionTable = new ActionTable(setting.system);
    this.#setting = setting;
    this.#observer = observer;
    this.#statesMax = statesMax;
    this.#actionTable = actionTable;
    this.#futureInputs = new FutureInputTable(actionTable);
    this.#members = setting.system.engine.deployment.domains.map(
      (_, member) => new StateSets(new Member(setting, actionTable, member), () => this.#isOver()),
    );
    this.#dominance = this.#members.map(
      (sets) => new DominanceChecker(sets, actionTable, this.#futureInputs),
    );
    this.#futureVectors.idOf(this.#members.map(() => unboundedInputs));
  }

  run(): ProductSearchResult {
    const { from } = this.#setting;
    const members = this.#members.map(({ member }) => member);
    const { sent, emitted } = from;
    const view = this.#viewOf({ sent, emitted, events: newOutputs([], emitted) });
    const clients = members.length;
    const waits = new Array<boolean>(members.length + 1).fill(false);
    for (const split of budgetSplits(this.#setting, members)) {
      this.#starts = members.map((member, id) => member.stateIn({ ...from, used: at(split, id) }));
      const sets = this.#members.map((memberSets, id) => memberSets.of([at(this.#starts, id)]));
      this.#visit({ sets, waits, view }, clients);
    }
    return { states: this.#states(), complete: !this.#isTruncated && !this.#isOver() };
  }

  #states(): number {
    return this.#members.reduce((sum, { member }) => sum + member.size, this.#productStates.size);
  }

  #isOver(): boolean {
    return this.#states() > this.#statesMax || this.#observer.isOver();
  }

  /**
   * Explores a product state and returns its vector of future inputs. Members are scheduled
   * round-robin from `first`, so that a member has received most of its messages when it is picked.
   */
  #visit({ sets, waits: waiting, view }: ProductState, first: number): number {
    const firstNewId = this.#productStates.size;
    // The key of a product state has the complement of each waiting member's id.
    const marked = (id: number, index: number): number => (waiting[index] ? ~id : id);
    const id = this.#productStates.idOf([...sets, view.id].map(marked));
    if (id < firstNewId) return at(this.#futuresOf, id);
    this.#futuresOf = ensureCapacity(this.#futuresOf, id + 1);
    const futures = sets.map(() => noFutureInputs);
    const waits = waiting.slice();
    const here = { sets, waits, view };
    let isDominated = false;
    for (let offset = 0; offset < waits.length && !isDominated; offset++) {
      const member = (first + offset) % waits.length;
      if (waits[member]) continue;
      const isClients = member === sets.length;
      const expansion = isClients
        ? this.#followCommands(here, futures)
        : this.#followActions(here, member, futures);
      // A member without actions is not marked as waiting, because the mark would only duplicate
      // states.
      waits[member] = expansion === 'waits';
      isDominated = expansion === 'dominates';
    }
    if (!isDominated) this.#reportTerminal(here);
    const found = this.#futureVectors.idOf(futures);
    this.#futuresOf[id] = found;
    return found;
  }

  /** Follows the member's actions one by one, until those followed so far dominate. */
  #followActions(here: ProductState, member: number, futures: FutureInputs[]): Expansion {
    const set = at(here.sets, member);
    let future = noFutureInputs;
    let count = 0;
    for (const [action, after] of at(this.#members, member).actions(set)) {
      const sent = { ...here, sets: here.sets.with(member, after) };
      const clientState = this.#clientStateAfter(here.view, action);
      const vector = this.#follow(sent, { member, action }, clientState, futures);
      future = this.#futureInputs.either(future, this.#futureVectors.item(vector, member));
      count++;
      if (at(this.#dominance, member).holds(set, count, future)) return 'dominates';
    }
    return count === 0 ? 'idle' : 'waits';
  }

  /**
   * Follows every command that clients can send. Commands never dominate: a command constrains the
   * history more when it follows an output, and it need not be sent at all.
   */
  #followCommands(here: ProductState, futures: FutureInputs[]): Expansion {
    const { system, environment } = this.#setting;
    const { sent, emitted, events } = here.view;
    let expansion: Expansion = 'idle';
    for (const choice of environment.choices) {
      const bit = bitOf(sent, choice);
      if (bit === 0) continue;
      const input = system.inputOfSend(choice.send);
      if (input === null) continue;
      const action = this.#actionTable.actionOf([input], []);
      const event = { kind: 'send', send: choice.send } as const;
      const clientState = { sent: sent | bit, emitted, events: [...events, event] };
      this.#follow(here, { member: here.sets.length, action }, clientState, futures);
      expansion = 'waits';
    }
    return expansion;
  }

  /** Returns the client state after an action, or null if the action has no new output. */
  #clientStateAfter(view: ClientView, action: ActionId): ClientState | null {
    const { outputs } = this.#actionTable.action(action);
    const emitted = this.#setting.system.withOutputs(view.emitted, outputs);
    if (emitted.length === view.emitted.length) return null;
    const events = [...view.events, ...newOutputs(view.emitted, emitted)];
    return { sent: view.sent, emitted, events };
  }

  /**
   * Delivers an action and explores the successor. Returns the successor's vector of future inputs,
   * and adds that vector and the delivered messages to `futures`.
   */
  #follow(
    from: ProductState,
    productStep: ProductStep,
    clientState: ClientState | null,
    futures: FutureInputs[],
  ): number {
    const isTooLong = this.#productSteps.length === actionsMax;
    this.#isTruncated ||= isTooLong;
    if (isTooLong || this.#isOver()) return allUnbounded;
    const { deliveries } = this.#actionTable.action(productStep.action);
    const sets = this.#members.map((memberSets, id) =>
      memberSets.received(at(from.sets, id), at(deliveries, id)),
    );
    const waits = from.waits.map((isWaiting, id) => {
      const isWoken = id === sets.length ? clientState !== null : deliveries[id] !== noDelivery;
      return isWaiting && !isWoken;
    });
    this.#productSteps.push(productStep);
    const firstNewId = this.#views.size;
    const view = clientState === null ? from.view : this.#viewOf(clientState);
    if (view.id === firstNewId) {
      this.#observer.onHistory(view, from.view, () => this.#reconstructRun(null));
    }
    const vector = this.#visit({ sets, waits, view }, productStep.member);
    this.#productSteps.pop();
    for (let id = 0; id < futures.length; id++) {
      const later = this.#futureVectors.item(vector, id);
      const future = this.#futureInputs.after(at(deliveries, id), later);
      futures[id] = this.#futureInputs.either(at(futures, id), future);
    }
    return vector;
  }

  #viewOf(clientState: ClientState): ClientView {
    const { system } = this.#setting;
    const isOrdered = (send: number): boolean =>
      streamOf(system, defined(system.inputOfSend(send), 'a sent command has a receiver')) >= 0;
    const sends = clientState.events.flatMap((event) => (event.kind === 'send' ? event.send : []));
    const ordered = sends.filter(isOrdered);
    const history = clientState.events.reduce(withEvent, '');
    const key = `${clientState.sent} ${history} ${ordered}`;
    const id = this.#views.idOf(key, () => ({ ...clientState, ordered, id: this.#views.size }));
    return this.#views.at(id);
  }

  #reportTerminal({ sets, view }: ProductState): void {
    const terminalStates = this.#members.map((memberSets, id) =>
      memberSets.terminalStates(at(sets, id)),
    );
    if (terminalStates.some((states) => states.length === 0) || this.#isOver()) return;
    const firstNewId = this.#terminalKeys.size;
    const row = [view.id, ...terminalStates.flatMap((states) => [states.length, ...states])];
    if (this.#terminalKeys.idOf(row) < firstNewId) return;
    this.#observer.onTerminalStates(view, {
      [Symbol.iterator]: () => this.#combinations(view, terminalStates, []),
    });
  }

  /** Yields every choice of one terminal state per member that begins with `chosen`. */
  *#combinations(
    view: ClientView,
    terminalStates: readonly (readonly number[])[],
    chosen: readonly number[],
  ): Generator<TerminalState> {
    const states = terminalStates[chosen.length];
    if (states === undefined) {
      yield { state: this.#stateOf(view, chosen), run: () => this.#reconstructRun(chosen) };
      return;
    }
    for (const state of states) yield* this.#combinations(view, terminalStates, [...chosen, state]);
  }

  #stateOf({ sent, emitted }: ClientView, states: readonly number[]): GlobalState {
    const { from, environment } = this.#setting;
    const byMember = this.#members.map(({ member }, id) => member.usedIn(at(states, id)));
    const used = totalUsed(environment.bounds, byMember);
    return this.#members.reduce<GlobalState>(
      (state, { member }, id) => member.embed(at(states, id), state),
      { nodes: from.nodes, used, sent, flight: [], queued: [], emitted },
    );
  }

  #reconstructRun(ends: readonly number[] | null): readonly Transition[] {
    const path = { starts: this.#starts, productSteps: this.#productSteps, ends };
    return reconstructRun(this.#setting, this.#actionTable, this.#members, path);
  }
}
