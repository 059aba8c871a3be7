/** The nodes of a search by number: what each stands for, and how the search came to it first. */
import { at, invariant } from '../../base/assert.ts';
import { type WorldState, WorldStates } from '../model/world-state.ts';
import type { First } from '../reduction/independence.ts';
import type { Sleeping } from '../reduction/sleeping-commands.ts';
import type { RenamingId, Symmetry } from '../reduction/symmetry.ts';
import type { Seen } from '../refinement/comparison.ts';
import type { Reference, SetId } from '../refinement/reference.ts';
import type { EverId } from './invariant-watch.ts';

export interface Reached extends Seen {
  /** What the first run to the node has shown. */
  readonly ever: EverId;
  readonly parent: number;
  readonly step: StepOf;
  /** Inputs that the first run to the node took or lost (steps.ts). */
  readonly age: number;
  /** Commands that are taken by other nodes. */
  readonly asleep: Sleeping;
}

/** A step by what went first, null for nothing, and its place among these steps. */
export interface StepOf {
  readonly first: First | null;
  readonly place: number;
}

/** More than there are sets, and histories. */
const seenMax = 2 ** 20;

/** More than there are worlds. */
const worldsMax = 2 ** 30;

export class SearchNodes {
  readonly worlds: WorldStates;
  readonly #symmetry: Symmetry;
  readonly #reference: Reference;
  readonly #ids = new Map<number, number>();
  /** By set and history, of sets that don't have all states. */
  readonly #seen = new Map<number, number>();
  /** By what was seen, and what sleeps: all that tells nodes of one world apart. */
  readonly #contexts = new Map<number, number>();
  readonly #world: number[] = [];
  readonly #set: SetId[] = [];
  readonly #history: number[] = [];
  readonly #ever: EverId[] = [];
  readonly #parent: number[] = [];
  readonly #first: (First | null)[] = [];
  readonly #place: number[] = [];
  readonly #age: number[] = [];
  readonly #asleep: Sleeping[] = [];
  readonly #by: RenamingId[] = [];
  readonly #back: RenamingId[] = [];

  constructor(processes: number, symmetry: Symmetry, reference: Reference) {
    this.worlds = new WorldStates(processes);
    this.#symmetry = symmetry;
    this.#reference = reference;
  }

  get size(): number {
    return this.#world.length;
  }

  /** The number of the node, which may be known. */
  add(next: WorldState, { set, history, ever, parent, step, age, asleep }: Reached): number {
    const { world, by } = this.#symmetry.least(next);
    const id = this.worlds.idOf(world);
    const key = this.#contextOf(this.#seenOf(set, history), asleep) * worldsMax + id;
    const known = this.#ids.get(key);
    if (known !== undefined) return known;
    this.#ids.set(key, this.#world.length);
    const before = parent < 0 ? 0 : this.backOf(parent);
    this.#world.push(id);
    this.#set.push(set);
    this.#history.push(history);
    this.#ever.push(ever);
    this.#parent.push(parent);
    this.#first.push(step.first);
    this.#place.push(step.place);
    this.#age.push(age);
    this.#asleep.push(asleep);
    this.#by.push(by);
    this.#back.push(this.#symmetry.composed(this.#symmetry.inverse(by), before));
    return this.#world.length - 1;
  }

  worldOf(node: number): WorldState {
    return this.worlds.at(this.worldIdOf(node));
  }

  worldIdOf(node: number): number {
    return at(this.#world, node);
  }

  reached(node: number): Reached {
    return {
      set: at(this.#set, node),
      history: at(this.#history, node),
      ever: at(this.#ever, node),
      parent: at(this.#parent, node),
      step: { first: this.#first[node] ?? null, place: at(this.#place, node) },
      age: at(this.#age, node),
      asleep: at(this.#asleep, node),
    };
  }

  /** The renaming that made the node's world of what the step led to. */
  byOf(node: number): RenamingId {
    return at(this.#by, node);
  }

  /** The renaming from the node's names to those of the run that led there first. */
  backOf(node: number): RenamingId {
    return at(this.#back, node);
  }

  /** Nodes on the way there, from the first one. */
  pathTo(node: number): readonly number[] {
    const path: number[] = [];
    for (let on = node; on >= 0; on = at(this.#parent, on)) path.push(on);
    return path.reverse();
  }

  /**
   * What can follow depends on the set alone when it has all states that the original may be in. Where it has only some,
   * one of them may stand for histories of which the others differ, and each history is followed by itself.
   */
  #seenOf(set: SetId, history: number): number {
    if (this.#reference.isExact(set)) return set;
    const key = set * seenMax + history;
    const seen = this.#seen.get(key) ?? seenMax + this.#seen.size;
    this.#seen.set(key, seen);
    invariant(set < seenMax && this.#seen.size < seenMax, 'sets of states are few');
    return seen;
  }

  #contextOf(seen: number, asleep: Sleeping): number {
    const key = seen * worldsMax + asleep;
    const context = this.#contexts.get(key) ?? this.#contexts.size;
    this.#contexts.set(key, context);
    return context;
  }
}
