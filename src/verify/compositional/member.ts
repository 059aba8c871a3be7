/**
 * One logical member by itself: its states, with all that is on its way to its processes, and its steps.
 *
 * A state is a row of numbers: the faults and timers that the member has used up, then a state for each *site*. A site is one
 * process with what waits there, and its steps are computed once, whatever its siblings are at. Only processes that may crash
 * together share a site.
 */
import { at } from '../../base/assert.ts';
import { delivered } from '../model/crashed-world.ts';
import { Interner, packNumbers } from '../model/packed-numbers.ts';
import { insertQueued, streamOf } from '../model/queued-messages.ts';
import { mergeSorted } from '../model/sorted-lists.ts';
import type { System } from '../model/system.ts';
import { type Move, type Policy, transitionsWithin } from '../model/transitions.ts';
import type { Used, WorldState } from '../model/world-state.ts';
import { type Losing, lossesToEnd } from '../refinement/completeness.ts';
import { noParcel, type Parcel, type Post, type SendingId } from './post.ts';
import { Rows, remembered } from './rows.ts';

/** The runs that are searched. */
export interface Setting {
  readonly system: System;
  /** All of its crashes are of one member. */
  readonly policy: Policy;
  /** Messages that may count as lost without limit. */
  readonly free: Losing['free'];
  readonly from: WorldState;
}

interface SiteState extends Pick<WorldState, 'flight' | 'queued'> {
  readonly site: number;
  /** Of the site's processes. */
  readonly locals: readonly number[];
}

interface SiteStep {
  readonly move: Move;
  readonly next: number;
  readonly used: number;
  /** To the other sites. */
  readonly parcel: Parcel;
  readonly sending: SendingId;
}

export interface MemberStep {
  readonly move: Move;
  readonly next: number;
  readonly sending: SendingId;
}

export class Member {
  readonly processes: readonly number[];
  readonly #setting: Setting;
  readonly #post: Post;
  readonly #policy: Policy;
  readonly #sites: readonly (readonly number[])[];
  readonly #siteStates = new Interner<SiteState>();
  readonly #used = new Interner<Used>();
  readonly #states = new Rows();

  constructor(setting: Setting, post: Post, member: number) {
    const { system, policy } = setting;
    const own = at(system.engine.deployment.domains, member).processes;
    const crashes = policy.crashes.filter(({ processes }) => own.includes(at(processes, 0)));
    this.processes = own;
    this.#setting = setting;
    this.#post = post;
    // Commands come like any other message.
    this.#policy = { ...policy, crashes, choices: [] };
    this.#sites = crashes.length > 0 ? [own] : own.map((process) => [process]);
  }

  /** States that were met. */
  get size(): number {
    return this.#states.size;
  }

  /** The member's part of a world. */
  stateIn(world: WorldState): number {
    const sites = this.#sites.map((_, site) => this.#siteIn(world, site));
    return this.#states.idOf([this.#usedOf(world.used), ...sites]);
  }

  /** The world with the member in this state; nothing in it may be on its way to the member. */
  placed(state: number, world: WorldState): WorldState {
    const [, ...sites] = this.#states.at(state);
    return sites.reduce((soFar, id) => this.#withSite(soFar, id), world);
  }

  usedIn(state: number): Used {
    return this.#used.at(this.#states.item(state, 0));
  }

  /** A run may end with the member in this state, by the losses that it has left. */
  mayRest(state: number): boolean {
    const used = this.#states.item(state, 0);
    let { losses } = this.#used.at(used);
    for (let place = 1; place <= this.#sites.length; place++) {
      losses += this.#lossesToEnd(this.#states.item(state, place), used);
    }
    return losses <= this.#policy.bounds.losses;
  }

  received(state: number, parcel: Parcel): number {
    return this.#withParcel(this.#states.at(state), parcel);
  }

  steps(state: number): readonly MemberStep[] {
    const row = this.#states.at(state);
    const steps: MemberStep[] = [];
    for (let place = 1; place < row.length; place++) {
      for (const { move, next, used, parcel, sending } of this.#siteSteps(
        at(row, place),
        at(row, 0),
      )) {
        const after = row.slice();
        after[0] = used;
        after[place] = next;
        steps.push({ move, next: this.#withParcel(after, parcel), sending });
      }
    }
    return steps;
  }

  #withParcel(row: number[], parcel: Parcel): number {
    for (let place = 1; parcel !== noParcel && place < row.length; place++) {
      row[place] = this.#siteReceived(at(row, place), parcel);
    }
    return this.#states.idOf(row);
  }

  /** With those of the messages that are for the site. */
  readonly #siteReceived = remembered((id, parcel): number => {
    const { system } = this.#setting;
    const { site } = this.#siteStates.at(id);
    const messages = this.#post.messages(parcel).filter((each) => this.#siteOf(each) === site);
    if (messages.length === 0) return id;
    const alone = this.#alone(id, 0);
    const world = withMessages(system, alone, alone.nodes, messages);
    return this.#siteIn(delivered(system, world), site);
  });

  readonly #siteSteps = remembered((id, used): readonly SiteStep[] => {
    const { site } = this.#siteStates.at(id);
    const { system } = this.#setting;
    const alone = this.#alone(id, used);
    const { list } = transitionsWithin(system, alone, this.#policy, at(this.#sites, site));
    return list.map(({ move, next }) => {
      const sent = [...next.flight, ...next.queued].filter((each) => this.#siteOf(each) !== site);
      const leaving = sent.filter((each) => this.#siteOf(each) < 0);
      return {
        move,
        next: this.#siteIn(next, site),
        used: this.#usedOf(next.used),
        parcel: this.#post.parcelOf(sent.filter((each) => this.#siteOf(each) >= 0)),
        sending: this.#post.sendingOf(leaving, next.emitted),
      };
    });
  });

  readonly #lossesToEnd = remembered((id, used): number => {
    const { system, free } = this.#setting;
    return lossesToEnd(system, this.#alone(id, used), free);
  });

  /** A world in which nothing is on its way to any other site, and clients were sent nothing. */
  #alone(id: number, used: number): WorldState {
    const { nodes } = this.#setting.from;
    const empty = {
      nodes,
      used: this.#used.at(used),
      sent: 0,
      flight: [],
      queued: [],
      emitted: [],
    };
    return this.#withSite(empty, id);
  }

  #withSite(world: WorldState, id: number): WorldState {
    const { site, locals, flight, queued } = this.#siteStates.at(id);
    const nodes = world.nodes.slice();
    for (const [place, process] of at(this.#sites, site).entries()) {
      nodes[process] = at(locals, place);
    }
    return withMessages(this.#setting.system, world, nodes, [...flight, ...queued]);
  }

  #siteIn(world: WorldState, site: number): number {
    const locals = at(this.#sites, site).map((process) => at(world.nodes, process));
    const flight = world.flight.filter((each) => this.#siteOf(each) === site);
    const queued = world.queued.filter((each) => this.#siteOf(each) === site);
    const key = packNumbers([site, ...locals, ...flight, ...queued]);
    return this.#siteStates.idOf(key, () => ({ site, locals, flight, queued }));
  }

  /** -1 for a message to another member. */
  #siteOf(message: number): number {
    const { process } = this.#setting.system.input(message);
    return this.#sites.findIndex((site) => site.includes(process));
  }

  #usedOf(used: Used): number {
    const { firings, expiries, duplicates, losses, crashes } = used;
    const key = packNumbers([firings, expiries, duplicates, losses, crashes]);
    return this.#used.idOf(key, () => used);
  }
}

/** With other local states, and more on its way: unordered messages are ascending, those of a stream in its order. */
function withMessages(
  system: System,
  world: WorldState,
  nodes: readonly number[],
  messages: readonly number[],
): WorldState {
  const unordered = messages.filter((id) => streamOf(system, id) < 0);
  const ordered = messages.filter((id) => streamOf(system, id) >= 0);
  const queued = ordered.reduce((list, id) => insertQueued(system, list, id), world.queued);
  const { used, sent, emitted } = world;
  return { nodes, used, sent, flight: mergeSorted(world.flight, unordered), queued, emitted };
}
