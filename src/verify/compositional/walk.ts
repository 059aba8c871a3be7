/**
 * All runs of a program, member by member (docs/adr/0015-searching-member-by-member.md).
 *
 * Members share nothing but messages. So the states after some sendings are all combinations of what each member may be in by
 * itself (state-sets.ts): a *configuration* has one set for each, and what clients have seen. Its steps are sendings.
 *
 * Nothing that arrives keeps a member from a step. So in any run the next event of a member is either a sending, and then the
 * run may as well begin with it, or it isn't: the member *waits*, until it is sent something. The walk picks a member, follows
 * its sendings, and then lets it wait and picks the next. Clients are one more member, whom a new output wakes.
 *
 * The rest is left out as soon as the sendings that were followed lead (lead.ts). That depends on what the member may still be
 * sent, and depth first the walk knows by then what it is sent after them (prospects.ts). No other run sends it more: up to the
 * first message beyond that, the run has another one that begins with a leading sending, in which that message is sent, too.
 * Where the walk comes back to a configuration that it is still in, anything may be sent, so nothing is put off for ever.
 */
import { at, defined } from '../../base/assert.ts';
import { bitOf } from '../model/client-interface.ts';
import type { HistoryEvent } from '../model/history-event.ts';
import { Interner } from '../model/packed-numbers.ts';
import { streamOf } from '../model/queued-messages.ts';
import { newOutputs, withEvent } from '../model/step-events.ts';
import type { Transition } from '../model/transitions.ts';
import type { WorldState } from '../model/world-state.ts';
import { Lead } from './lead.ts';
import { Member, type Setting } from './member.ts';
import { noParcel, Post, type SendingId } from './post.ts';
import { anything, nothingMore, type Prospect, Prospects } from './prospects.ts';
import { type Leg, retraced } from './retrace.ts';
import { Rows, withRoom } from './rows.ts';
import { sharesOf, usedInAll } from './shares.ts';
import { type StateSet, StateSets } from './state-sets.ts';

/** What clients have sent and seen. */
interface Told extends Pick<WorldState, 'sent' | 'emitted'> {
  readonly events: readonly HistoryEvent[];
}

/** One object for each history. */
export interface View extends Told {
  readonly id: number;
  /** Its sends by channels that keep their order; of other commands that follow each other the order doesn't count. */
  readonly ordered: readonly number[];
}

/** A state in which a run may end. */
export interface Rest {
  readonly world: WorldState;
  readonly run: Retrace;
}

/** One run to where the walk is, step by step; to be called before the walk goes on. */
export type Retrace = () => readonly Transition[];

export interface Observer {
  /** Once for each history but the first, which is the first `before`. */
  readonly sees: (view: View, before: View, run: Retrace) => void;
  /** Once for each history and combination of sets of states at rest. */
  readonly rests: (view: View, states: Iterable<Rest>) => void;
  readonly isOver: () => boolean;
}

export interface Walked {
  /** Configurations, and states of members. */
  readonly states: number;
  readonly complete: boolean;
}

/**
 * Shows the observer enough to judge all runs by: each of their histories, or one with more outputs, or with more of them
 * before a command; and with each state at rest such a history with the same outputs. Roles must settle (`System.restless`).
 */
export function walk(setting: Setting, observer: Observer, statesMax: number): Walked {
  return new Walk(setting, observer, statesMax).run();
}

interface Configuration {
  /** By member. */
  readonly sets: readonly StateSet[];
  /** By member, and last for clients. */
  readonly waits: readonly boolean[];
  readonly view: View;
}

/** Sendings of one run that are followed: the walk is recursive. */
const sendingsMax = 500;

class Walk {
  readonly #setting: Setting;
  readonly #observer: Observer;
  readonly #statesMax: number;
  readonly #post: Post;
  readonly #prospects: Prospects;
  readonly #members: readonly StateSets[];
  readonly #leads: readonly Lead[];
  readonly #views = new Interner<View>();
  readonly #configurations = new Rows();
  /** Prospects of all members; the first has `anything` for each. */
  readonly #outlooks = new Rows();
  /** By configuration: the first outlook until the walk has left it. */
  #outlookOf: Int32Array = new Int32Array(64);
  readonly #rests = new Rows();
  /** The way to where the walk is: the state that each member began in, and all sendings since. */
  #starts: readonly number[] = [];
  readonly #legs: Leg[] = [];
  #isCut = false;

  constructor(setting: Setting, observer: Observer, statesMax: number) {
    const post = new Post(setting.system);
    this.#setting = setting;
    this.#observer = observer;
    this.#statesMax = statesMax;
    this.#post = post;
    this.#prospects = new Prospects(post);
    this.#members = setting.system.engine.deployment.domains.map(
      (_, member) => new StateSets(new Member(setting, post, member), () => this.#isOver()),
    );
    this.#leads = this.#members.map((sets) => new Lead(sets, post, this.#prospects));
    this.#outlooks.idOf(this.#members.map(() => anything));
  }

  run(): Walked {
    const { from } = this.#setting;
    const members = this.#members.map(({ member }) => member);
    const { sent, emitted } = from;
    const view = this.#viewOf({ sent, emitted, events: newOutputs([], emitted) });
    const waits = [...members.map(() => false), false];
    for (const share of sharesOf(this.#setting, members)) {
      this.#starts = members.map((each, id) => each.stateIn({ ...from, used: at(share, id) }));
      const sets = this.#members.map((each, id) => each.of([at(this.#starts, id)]));
      this.#visit({ sets, waits, view }, members.length);
    }
    return { states: this.#states(), complete: !this.#isCut && !this.#isOver() };
  }

  #states(): number {
    return this.#members.reduce((sum, { member }) => sum + member.size, this.#configurations.size);
  }

  #isOver(): boolean {
    return this.#states() > this.#statesMax || this.#observer.isOver();
  }

  /** The outlook from there. Members take turns from `first` on, so that each has most of its messages by its own. */
  #visit({ sets, waits: waiting, view }: Configuration, first: number): number {
    const known = this.#configurations.size;
    const marked = (id: number, place: number): number => (waiting[place] ? ~id : id);
    const id = this.#configurations.idOf([...sets, view.id].map(marked));
    if (id < known) return at(this.#outlookOf, id);
    this.#outlookOf = withRoom(this.#outlookOf, id + 1);
    const outlook = sets.map(() => nothingMore);
    const waits = waiting.slice();
    const here = { sets, waits, view };
    let isLed = false;
    for (let turn = 0; turn < waits.length && !isLed; turn++) {
      const member = (first + turn) % waits.length;
      if (waits[member]) continue;
      const isClients = member === sets.length;
      const how = isClients ? this.#command(here, outlook) : this.#send(here, member, outlook);
      // Who has nothing to send is the same whether it waits or not.
      waits[member] = how === 'waits';
      isLed = how === 'leads';
    }
    if (!isLed) this.#rest(here);
    const found = this.#outlooks.idOf(outlook);
    this.#outlookOf[id] = found;
    return found;
  }

  #send(here: Configuration, member: number, outlook: Prospect[]): 'idle' | 'waits' | 'leads' {
    const set = at(here.sets, member);
    let prospect = nothingMore;
    let count = 0;
    for (const [sending, after] of at(this.#members, member).sendings(set)) {
      const sent = { ...here, sets: here.sets.with(member, after) };
      const then = this.#follow(sent, { member, sending }, this.#told(here.view, sending), outlook);
      prospect = this.#prospects.either(prospect, this.#outlooks.item(then, member));
      if (at(this.#leads, member).holds(set, ++count, prospect)) return 'leads';
    }
    return count === 0 ? 'idle' : 'waits';
  }

  /** No command leads: it tells more when it follows an output, and needn't be sent at all. */
  #command(here: Configuration, outlook: Prospect[]): 'idle' | 'waits' {
    const { system, policy } = this.#setting;
    const { sent, emitted, events } = here.view;
    let how: 'idle' | 'waits' = 'idle';
    for (const choice of policy.choices) {
      const bit = bitOf(sent, choice);
      const input = bit === 0 ? null : system.inputOfSend(choice.send);
      if (input === null) continue;
      const leg = { member: here.sets.length, sending: this.#post.sendingOf([input], []) };
      const event = { kind: 'send', send: choice.send } as const;
      this.#follow(here, leg, { sent: sent | bit, emitted, events: [...events, event] }, outlook);
      how = 'waits';
    }
    return how;
  }

  /** Null when it tells clients nothing new. */
  #told(view: View, sending: SendingId): Told | null {
    const { outputs } = this.#post.sending(sending);
    const emitted = this.#setting.system.withOutputs(view.emitted, outputs);
    if (emitted.length === view.emitted.length) return null;
    const events = [...view.events, ...newOutputs(view.emitted, emitted)];
    return { sent: view.sent, emitted, events };
  }

  /** Delivers a sending and walks on. Gives the outlook after it, and widens the one before. */
  #follow(from: Configuration, leg: Leg, seen: Told | null, outlook: Prospect[]): number {
    this.#isCut ||= this.#legs.length === sendingsMax;
    if (this.#legs.length === sendingsMax || this.#isOver()) return 0;
    const { parcels } = this.#post.sending(leg.sending);
    const sets = this.#members.map((each, id) => each.received(at(from.sets, id), at(parcels, id)));
    const waits = from.waits.map(
      (does, id) => does && (id === sets.length ? seen === null : parcels[id] === noParcel),
    );
    this.#legs.push(leg);
    const known = this.#views.size;
    const view = seen === null ? from.view : this.#viewOf(seen);
    if (view.id === known) this.#observer.sees(view, from.view, () => this.#retraced(null));
    const then = this.#visit({ sets, waits, view }, leg.member);
    this.#legs.pop();
    for (let id = 0; id < outlook.length; id++) {
      const prospect = this.#prospects.after(at(parcels, id), this.#outlooks.item(then, id));
      outlook[id] = this.#prospects.either(at(outlook, id), prospect);
    }
    return then;
  }

  #viewOf(seen: Told): View {
    const { system } = this.#setting;
    const ordered = seen.events
      .flatMap((event) => (event.kind === 'send' ? event.send : []))
      .filter((send) => streamOf(system, defined(system.inputOfSend(send), 'it was sent')) >= 0);
    const key = `${seen.sent} ${seen.events.reduce(withEvent, '')} ${ordered}`;
    return this.#views.at(
      this.#views.idOf(key, () => ({ ...seen, ordered, id: this.#views.size })),
    );
  }

  #rest({ sets, view }: Configuration): void {
    const resting = this.#members.map((each, id) => each.resting(at(sets, id)));
    if (resting.some((states) => states.length === 0) || this.#isOver()) return;
    const known = this.#rests.size;
    const row = [view.id, ...resting.flatMap((states) => [states.length, ...states])];
    if (this.#rests.idOf(row) < known) return;
    this.#observer.rests(view, { [Symbol.iterator]: () => this.#combinations(view, resting, []) });
  }

  *#combinations(
    view: View,
    resting: readonly (readonly number[])[],
    chosen: readonly number[],
  ): Generator<Rest> {
    const states = resting[chosen.length];
    if (states === undefined) {
      yield { world: this.#worldOf(view, chosen), run: () => this.#retraced(chosen) };
      return;
    }
    for (const state of states) yield* this.#combinations(view, resting, [...chosen, state]);
  }

  #worldOf({ sent, emitted }: View, states: readonly number[]): WorldState {
    const { from, policy } = this.#setting;
    const byMember = this.#members.map(({ member }, id) => member.usedIn(at(states, id)));
    const used = usedInAll(policy.bounds, byMember);
    return this.#members.reduce<WorldState>(
      (world, { member }, id) => member.placed(at(states, id), world),
      { nodes: from.nodes, used, sent, flight: [], queued: [], emitted },
    );
  }

  #retraced(ends: readonly number[] | null): readonly Transition[] {
    const way = { starts: this.#starts, legs: this.#legs, ends };
    return retraced(this.#setting, this.#post, this.#members, way);
  }
}
