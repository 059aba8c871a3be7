/**
 * What may still arrive at each process, as far as the search knows: the future of a state, read off steps that were met.
 *
 * Every step of a process that the search follows is recorded with what it takes and what it sends, whatever else the
 * world held. In a world a message may still arrive when it is on its way, a client may still send it, or a recorded
 * step sends it that its process may still come to: from its local state, by recorded steps that take what may still
 * arrive, each message as often as it may. Each process is followed by itself, so this is more than what can happen by
 * these steps. It says nothing of steps that weren't met yet; whoever relies on it must ask again when all are
 * (independence.ts).
 */
import { at } from '../../base/assert.ts';
import { groupBy } from '../../base/order.ts';
import type { SendChoice } from '../model/client-interface.ts';
import type { System } from '../model/system.ts';
import { type Bounds, canDuplicate } from '../model/transitions.ts';
import { stopped, type WorldState } from '../model/world-state.ts';
import { ownInputsLeft } from './commuting.ts';
import type { KnownSteps, Step } from './known-steps.ts';
import { type Leading, MostSent } from './most-sent.ts';
import { emptySet, type Multiset, type Multisets, often, setsMax } from './multisets.ts';
import { type Sleeping, sleepsAt } from './sleeping-commands.ts';

/** What is left to one process of the bounds of a search. */
export interface Room {
  readonly firings: number;
  readonly expiries: number;
  readonly crashes: boolean;
}

export interface ArrivalsOptions {
  /** The highest bounds of the search. */
  readonly bounds: Bounds;
  /** Commands that clients may send. */
  readonly choices: readonly SendChoice[];
  readonly multisets: Multisets;
  readonly steps: KnownSteps;
}

const nobody: ReadonlySet<number> = new Set();

/** What may still arrive at a process. */
export interface Arriving {
  readonly inputs: Multiset;
  /** Processes that may send some of it yet. */
  readonly senders: ReadonlySet<number>;
  /** Clients may. */
  readonly hasUnsent: boolean;
}

/** A world as a search meets it, with the commands that sleep there. */
export interface AskedWorld extends WorldState {
  readonly asleep: Sleeping;
}

/** What a process may send, and what of it to clients. */
interface Sent {
  readonly sends: Multiset;
  readonly tells: Multiset;
}

/** Commands that clients may still send. */
interface Unsent {
  readonly awake: readonly number[];
  readonly asleep: readonly number[];
}

/** Receivers, each with what is for it. */
type Sends = readonly (readonly [number, Multiset])[];

/** A process on its way, and what is left for it to take. */
interface Followed {
  readonly local: number;
  readonly left: Multiset;
  readonly room: Room;
}

export class Arrivals {
  readonly #system: System;
  readonly #options: ArrivalsOptions;
  readonly #steps: KnownSteps;
  /** By process: what it may send, by where it is and what may arrive; since `refresh`, by some of the steps at least. */
  readonly #sends: readonly MostSent<Followed, number>[];
  /** The same, in any number. */
  readonly #repeated: readonly Map<number, Sent>[];
  readonly #byReceiver = new Map<Multiset, Sends>();
  readonly #duplicable = new Map<Multiset, Multiset>();
  /** By what was sent, and what sleeps. */
  readonly #unsentAfter = new Map<string, Unsent>();

  constructor(system: System, options: ArrivalsOptions) {
    this.#system = system;
    this.#options = options;
    this.#steps = options.steps;
    const graph = {
      keyOf: (from: Followed) => this.#keyOf(from),
      leading: (from: Followed) => this.#leading(from),
    };
    this.#sends = system.engine.places.map(() => new MostSent(options.multisets, graph));
    this.#repeated = system.engine.places.map(() => new Map());
  }

  /** From now on all steps count that are known by now. */
  refresh(): void {
    for (const process of this.#steps.changedSince()) {
      at(this.#sends, process).clear();
      at(this.#repeated, process).clear();
    }
  }

  /**
   * By process: what is on its way and all that follows from it. Processes that are `held` aren't followed; each sends at most
   * what is said. Those that are `silent` do nothing.
   */
  of(
    world: AskedWorld,
    {
      held,
      silent = nobody,
    }: { readonly held?: ReadonlyMap<number, Multiset>; readonly silent?: ReadonlySet<number> },
  ): readonly Arriving[] {
    return this.#following(
      world,
      silent,
      (from, process) => held?.get(process) ?? this.#sentBy(from, process),
    );
  }

  /** The same in a fraction of the time: what may be sent at all may be sent any number of times. */
  roughly(world: AskedWorld, silent: ReadonlySet<number> = nobody): readonly Arriving[] {
    return this.#following(world, silent, (from, process) => this.#repeatedBy(from, process).sends);
  }

  /** `sentBy`: what a process may send from where it is when no more than that is left for it. */
  #following(
    world: AskedWorld,
    silent: ReadonlySet<number>,
    sentBy: (from: Followed, process: number) => Multiset,
  ): readonly Arriving[] {
    const { multisets } = this.#options;
    const { awake, asleep } = this.#unsent(world);
    const copies = Math.max(this.#options.bounds.duplicates - world.used.duplicates, 0);
    const given = world.nodes.map(() => emptySet);
    const inputs = given.slice();
    const from = world.nodes.map(() => new Map<number, Multiset>());
    const roomAt = roomsOf(this.#system, this.#options.bounds, world);
    const followed = (process: number): Followed => ({
      local: at(world.nodes, process),
      left: at(inputs, process),
      room: roomAt(process),
    });
    const isActive = (process: number): boolean =>
      at(world.nodes, process) !== stopped && !silent.has(process);
    const changed = new Set(world.nodes.keys());
    const gather = (process: number): void => {
      let all = at(given, process);
      for (const each of at(from, process).values()) all = multisets.sum(all, each);
      inputs[process] = this.#copied(all, copies);
      changed.add(process);
    };
    const give = (messages: readonly number[]): void => {
      for (const [process, set] of this.#split(messages)) {
        given[process] = multisets.sum(at(given, process), set);
        gather(process);
      }
      for (const process of changed) {
        changed.delete(process);
        if (!isActive(process)) continue;
        for (const [receiver, some] of this.#receiversOf(sentBy(followed(process), process))) {
          const senders = at(from, receiver);
          const before = senders.get(process) ?? emptySet;
          const set = multisets.union(before, some);
          if (set === before) continue;
          senders.set(process, set);
          gather(receiver);
        }
      }
    };
    give([...world.flight, ...world.queued, ...awake]);
    const active = [...world.nodes.keys()].filter(isActive);
    const wakes = asleep.length > 0 && this.#mayWake(world, asleep, active.map(followed));
    if (wakes) give(asleep);
    const unsent = wakes ? [...awake, ...asleep] : awake;
    const awaited = new Set(unsent.map((input) => this.#system.input(input).process));
    return inputs.map((set, process) => ({
      inputs: set,
      senders: new Set(at(from, process).keys()),
      hasUnsent: awaited.has(process),
    }));
  }

  /**
   * Commands that sleep aren't sent before their receiver does something, or a client is told something (sleeping-commands.ts).
   * `active`: who may do something, with all that arrives there without these commands.
   */
  #mayWake(world: AskedWorld, asleep: readonly number[], active: readonly Followed[]): boolean {
    const { losses, crashes } = this.#options.bounds;
    if (losses + crashes > 0) return true;
    const system = this.#system;
    const receivers = new Set(asleep.map((input) => system.input(input).process));
    const isNew = (output: number): boolean =>
      system.clients.output(output).bag || !world.emitted.includes(output);
    return active.some((from) => {
      const process = system.processOf(from.local);
      if (receivers.has(process) && this.#mayAct(process, from)) return true;
      return this.#options.multisets.items(this.#repeatedBy(from, process).tells).some(isNew);
    });
  }

  #mayAct(process: number, { local, left, room }: Followed): boolean {
    if (left !== emptySet || !this.#system.isSettled(local)) return true;
    return ownInputsLeft(this.#system, { process, local, ...room }).length > 0;
  }

  /** With as many more of what may be duplicated. */
  #copied(set: Multiset, copies: number): Multiset {
    if (copies === 0 || set === emptySet) return set;
    const known = this.#duplicable.get(set);
    const { multisets } = this.#options;
    const again =
      known ??
      multisets.of(
        multisets.distinct(set).filter((input) => canDuplicate(this.#system.input(input))),
      );
    if (known === undefined) this.#duplicable.set(set, again);
    let all = set;
    for (let copy = 0; copy < Math.min(copies, often); copy++) all = multisets.sum(all, again);
    return all;
  }

  #receiversOf(sent: Multiset): Sends {
    const known = this.#byReceiver.get(sent);
    if (known !== undefined) return known;
    const made = this.#split(this.#options.multisets.items(sent));
    this.#byReceiver.set(sent, made);
    return made;
  }

  #split(messages: readonly number[]): Sends {
    const lists = groupBy(messages, (input) => this.#system.input(input).process);
    return [...lists].map(([process, list]) => [process, this.#options.multisets.of(list)]);
  }

  /** Each as often as it may be sent. */
  #unsent({ sent, asleep }: AskedWorld): Unsent {
    const key = `${sent} ${asleep}`;
    const known = this.#unsentAfter.get(key);
    if (known !== undefined) return known;
    const made: { readonly awake: number[]; readonly asleep: number[] } = { awake: [], asleep: [] };
    for (const [place, choice] of this.#options.choices.entries()) {
      const input = this.#system.inputOfSend(choice.send);
      if (input === null) continue;
      const bits = [choice.bit, choice.retryBit].filter((bit) => bit !== 0 && (sent & bit) === 0);
      const list = sleepsAt(asleep, place) ? made.asleep : made.awake;
      list.push(...bits.map(() => input));
    }
    this.#unsentAfter.set(key, made);
    return made;
  }

  #sentBy(from: Followed, process: number): Multiset {
    return at(this.#sends, process).from(from, () => this.#repeatedBy(from, process).sends);
  }

  /** With any number of each message, its local states are all that there is to follow. */
  #repeatedBy(from: Followed, process: number): Sent {
    const often = { ...from, left: this.#options.multisets.repeated(from.left) };
    const key = this.#keyOf(often);
    const memo = at(this.#repeated, process);
    const known = memo.get(key);
    if (known !== undefined) return known;
    const made = this.#everSentFrom(often);
    memo.set(key, made);
    return made;
  }

  #everSentFrom({ local, left, room: { firings, expiries, crashes } }: Followed): Sent {
    const { multisets } = this.#options;
    const arriving = new Set(multisets.items(left));
    const reached = new Set([local]);
    const sent = new Set<number>();
    const told = new Set<number>();
    for (const from of reached) {
      for (const step of this.#steps.from(from)) {
        const fits = step.firings <= firings && step.expiries <= expiries;
        if (!fits || (step.crashes && !crashes)) continue;
        const isThere = step.takes.every((input) => arriving.has(input));
        if (isThere) {
          for (const message of multisets.items(step.sends)) sent.add(message);
          for (const output of multisets.items(step.tells)) told.add(output);
        }
        if (isThere || step.isEager) reached.add(step.next);
      }
    }
    return { sends: multisets.anyNumberOf(sent), tells: multisets.anyNumberOf(told) };
  }

  /**
   * By recorded steps that take what is left. The search takes an eager message as soon as it is there, and has seen what else
   * its process does only with it taken: so it may be further by such a message already, which then sends nothing new.
   */
  #leading(from: Followed): readonly Leading<Followed>[] {
    const steps = this.#steps.from(from.local);
    return steps.flatMap((step) => {
      const to = this.#after(from, step);
      if (to !== null) return [{ to, sends: step.sends }];
      return step.isEager ? [{ to: { ...from, local: step.next }, sends: emptySet }] : [];
    });
  }

  #after(from: Followed, step: Step): Followed | null {
    const firings = from.room.firings - step.firings;
    const expiries = from.room.expiries - step.expiries;
    if (firings < 0 || expiries < 0 || (step.crashes && !from.room.crashes)) return null;
    const left = this.#options.multisets.without(from.left, step.takes);
    if (left === null) return null;
    const isOver = step.crashes && this.#options.bounds.crashes <= 1 && !this.#isDoomed(step.next);
    const room = { firings, expiries, crashes: from.room.crashes && !isOver };
    return { local: step.next, left, room };
  }

  #keyOf({ local, left, room: { firings, expiries, crashes } }: Followed): number {
    const { bounds } = this.#options;
    const kinds = 2 * (bounds.firings + 1) * (bounds.expiries + 1);
    const room = 2 * (firings * (bounds.expiries + 1) + expiries) + Number(crashes);
    return (local * kinds + room) * setsMax + left;
  }

  #isDoomed(local: number): boolean {
    return local !== stopped && this.#system.isDoomed(local);
  }
}

export function roomOf(system: System, bounds: Bounds, world: WorldState, process: number): Room {
  return roomsOf(system, bounds, world)(process);
}

/** By process. */
function roomsOf(system: System, bounds: Bounds, world: WorldState): (process: number) => Room {
  const { firingMember } = bounds;
  const { used } = world;
  const others: Room = {
    firings: 0,
    expiries: Math.max(bounds.expiries - used.expiries, 0),
    crashes: used.crashes < bounds.crashes || system.hangs(world),
  };
  const firing: Room = { ...others, firings: Math.max(bounds.firings - used.firings, 0) };
  return (process) =>
    firingMember === null || system.place(process).origin === firingMember ? firing : others;
}
