/**
 * The transition system of one logical member in isolation. Its states include the messages in
 * flight to its processes.
 *
 * A state is a row of numbers: the member's used fault and timer budget, then one state per *site*.
 * A site is one process with its pending messages. The steps of a site are computed once,
 * independently of the other sites. Processes that may crash together share a site.
 */
import { at } from '../../../base/assert.ts';
import { dropUndeliverable } from '../model/crash.ts';
import type { GlobalState, Used } from '../model/global-state.ts';
import { Interner, packNumbers } from '../model/packed-numbers.ts';
import { mergeSorted } from '../model/sorted-lists.ts';
import { insertQueued, type System, streamOf } from '../model/system.ts';
import { type Environment, type Move, transitionsWithin } from '../model/transitions.ts';
import { type LossAllowance, lossesToEnd } from '../refinement/quiescence.ts';
import { type ActionId, type ActionTable, type Delivery, noDelivery } from './actions.ts';
import { memoizePair, RowTable } from './row-table.ts';

/** The system, environment and start state that define the runs to search. */
export interface Setting {
  readonly system: System;
  /** All crash targets must belong to one member. */
  readonly environment: Environment;
  /** Selects the messages whose loss does not count against the loss bound. */
  readonly free: LossAllowance['free'];
  readonly from: GlobalState;
}

interface SiteState extends Pick<GlobalState, 'flight' | 'queued'> {
  readonly site: number;
  /** The local states of the site's processes. */
  readonly locals: readonly number[];
}

/** A step within one site, so that `next` is a state of that site. */
interface SiteStep extends MemberStep {
  readonly used: number;
  /** The messages sent to the member's other sites. */
  readonly delivery: Delivery;
}

export interface MemberStep {
  readonly move: Move;
  readonly next: number;
  readonly action: ActionId;
}

/** The positions in the row of a state. */
const usedIndex = 0;
const firstSiteIndex = 1;

/** The site of a message that is addressed to another member. */
const otherMember = -1;

export class Member {
  readonly processes: readonly number[];
  readonly #setting: Setting;
  readonly #actionTable: ActionTable;
  readonly #environment: Environment;
  readonly #sites: readonly (readonly number[])[];
  readonly #siteStates = new Interner<SiteState>();
  readonly #used = new Interner<Used>();
  readonly #states = new RowTable();

  constructor(setting: Setting, actionTable: ActionTable, member: number) {
    const { system, environment } = setting;
    const own = at(system.engine.deployment.domains, member).nodes;
    const crashes = environment.crashes.filter(({ processes }) => own.includes(at(processes, 0)));
    this.processes = own;
    this.#setting = setting;
    this.#actionTable = actionTable;
    // Commands are delivered like any other message, so the member has no send choices.
    this.#environment = { ...environment, crashes, choices: [] };
    this.#sites = crashes.length > 0 ? [own] : own.map((process) => [process]);
  }

  /** The number of states seen so far. */
  get size(): number {
    return this.#states.size;
  }

  /** Projects a global state onto this member. */
  stateIn(globalState: GlobalState): number {
    const sites = this.#sites.map((_, site) => this.#siteIn(globalState, site));
    return this.#states.idOf([this.#usedOf(globalState.used), ...sites]);
  }

  /**
   * Embeds the member's state in a global state, which must have no message in flight to the
   * member.
   */
  embed(state: number, globalState: GlobalState): GlobalState {
    const sites = this.#states.at(state).slice(firstSiteIndex);
    return sites.reduce((soFar, id) => this.#withSite(soFar, id), globalState);
  }

  usedIn(state: number): Used {
    return this.#used.at(this.#states.item(state, usedIndex));
  }

  /**
   * Returns whether a run can end with the member in this state, given its remaining loss budget.
   */
  mayEnd(state: number): boolean {
    const used = this.#states.item(state, usedIndex);
    let { losses } = this.#used.at(used);
    for (let site = 0; site < this.#sites.length; site++) {
      losses += this.#lossesToEnd(this.#states.item(state, firstSiteIndex + site), used);
    }
    return losses <= this.#environment.bounds.losses;
  }

  received(state: number, delivery: Delivery): number {
    return this.#withDelivery(this.#states.at(state), delivery);
  }

  steps(state: number): readonly MemberStep[] {
    const row = this.#states.at(state);
    const steps: MemberStep[] = [];
    for (let index = firstSiteIndex; index < row.length; index++) {
      const siteSteps = this.#siteSteps(at(row, index), at(row, usedIndex));
      for (const { move, next, used, delivery, action } of siteSteps) {
        const after = row.slice();
        after[usedIndex] = used;
        after[index] = next;
        steps.push({ move, next: this.#withDelivery(after, delivery), action });
      }
    }
    return steps;
  }

  #withDelivery(row: number[], delivery: Delivery): number {
    if (delivery === noDelivery) return this.#states.idOf(row);
    for (let index = firstSiteIndex; index < row.length; index++) {
      row[index] = this.#siteReceived(at(row, index), delivery);
    }
    return this.#states.idOf(row);
  }

  /** Adds the messages of a delivery that are addressed to the site. */
  readonly #siteReceived = memoizePair((id, delivery): number => {
    const { system } = this.#setting;
    const { site } = this.#siteStates.at(id);
    const messages = this.#actionTable
      .messages(delivery)
      .filter((message) => this.#siteOf(message) === site);
    if (messages.length === 0) return id;
    // The budget does not affect a delivery, so the first interned one will do.
    const isolated = this.#isolated(id, 0);
    const globalState = withMessages(system, isolated, isolated.nodes, messages);
    return this.#siteIn(dropUndeliverable(system, globalState), site);
  });

  readonly #siteSteps = memoizePair((id, used): readonly SiteStep[] => {
    const { site } = this.#siteStates.at(id);
    const { system } = this.#setting;
    const isolated = this.#isolated(id, used);
    const { list } = transitionsWithin(system, isolated, this.#environment, at(this.#sites, site));
    return list.map(({ move, next }) => {
      const sent = [...next.flight, ...next.queued].filter(
        (message) => this.#siteOf(message) !== site,
      );
      const leaving = sent.filter((message) => this.#siteOf(message) === otherMember);
      const staying = sent.filter((message) => this.#siteOf(message) !== otherMember);
      return {
        move,
        next: this.#siteIn(next, site),
        used: this.#usedOf(next.used),
        delivery: this.#actionTable.deliveryOf(staying),
        action: this.#actionTable.actionOf(leaving, next.emitted),
      };
    });
  });

  readonly #lossesToEnd = memoizePair((id, used): number => {
    const { system, free } = this.#setting;
    return lossesToEnd(system, this.#isolated(id, used), free);
  });

  /** Builds a global state with no outputs and no messages in flight to other sites. */
  #isolated(id: number, used: number): GlobalState {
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

  #withSite(globalState: GlobalState, id: number): GlobalState {
    const { site, locals, flight, queued } = this.#siteStates.at(id);
    const nodes = globalState.nodes.slice();
    for (const [index, process] of at(this.#sites, site).entries()) {
      nodes[process] = at(locals, index);
    }
    return withMessages(this.#setting.system, globalState, nodes, [...flight, ...queued]);
  }

  #siteIn(globalState: GlobalState, site: number): number {
    const locals = at(this.#sites, site).map((process) => at(globalState.nodes, process));
    const flight = globalState.flight.filter((message) => this.#siteOf(message) === site);
    const queued = globalState.queued.filter((message) => this.#siteOf(message) === site);
    const key = packNumbers([site, ...locals, ...flight, ...queued]);
    return this.#siteStates.idOf(key, () => ({ site, locals, flight, queued }));
  }

  /** Returns the site that receives the message, or `otherMember`. */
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

/**
 * Replaces the local states and adds messages. Unordered messages must be ascending, and ordered
 * ones in stream order.
 */
function withMessages(
  system: System,
  globalState: GlobalState,
  nodes: readonly number[],
  messages: readonly number[],
): GlobalState {
  const unordered = messages.filter((id) => streamOf(system, id) < 0);
  const ordered = messages.filter((id) => streamOf(system, id) >= 0);
  const queued = ordered.reduce((list, id) => insertQueued(system, list, id), globalState.queued);
  const { used, sent, emitted } = globalState;
  return { nodes, used, sent, flight: mergeSorted(globalState.flight, unordered), queued, emitted };
}
