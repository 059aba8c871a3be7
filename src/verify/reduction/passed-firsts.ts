/**
 * What may go first in the nodes of a search, asked as seldom as possible.
 *
 * Where one message goes first, others mostly may, too, and they still may when it is taken: whatever their processes do by then,
 * they could have done from here. So a node is told which messages are left to it, and only asks when none is.
 */

import type { WorldState } from '../model/world-state.ts';
import type { SearchNodes } from '../search/search-nodes.ts';
import type { AskedWorld } from './arrivals.ts';
import type { Decision, First, FirstMessage, Independence } from './independence.ts';
import type { Sleeping } from './sleeping-commands.ts';
import type { Symmetry } from './symmetry.ts';

/**
 * A message that may go first, and the decision that says so, about the world with this number and with its names, and what
 * slept there.
 */
interface Settled {
  readonly first: FirstMessage;
  readonly id: number;
  readonly asleep: Sleeping;
  readonly decided: FirstMessage;
}

/** What may go first in a node, and which other messages may; null when that wasn't asked yet. */
export interface Found {
  readonly first: First;
  readonly id: number;
  readonly asleep: Sleeping;
  readonly decided: First;
  readonly beside: readonly Settled[] | null;
}

export class PassedFirsts {
  readonly #nodes: SearchNodes;
  readonly #independence: Independence;
  readonly #symmetry: Symmetry;
  /** By node that is yet to be searched. */
  readonly #passed = new Map<number, readonly Settled[]>();

  /** The world that was last asked about. */
  #asked: AskedWorld | null = null;

  constructor(nodes: SearchNodes, independence: Independence, symmetry: Symmetry) {
    this.#nodes = nodes;
    this.#independence = independence;
    this.#symmetry = symmetry;
  }

  *of(node: number, world: WorldState): Generator<Found> {
    const passed = this.#passed.get(node) ?? [];
    this.#passed.delete(node);
    this.#asked = null;
    for (const [place, each] of passed.entries()) {
      yield { ...each, beside: passed.toSpliced(place, 1) };
    }
    const id = this.#nodes.worldIdOf(node);
    const { asleep } = this.#nodes.reached(node);
    this.#asked = { ...world, asleep };
    for (const first of this.#independence.firsts(this.#asked)) {
      yield { first, id, asleep, decided: first, beside: null };
    }
  }

  /** The search goes on from the node with that alone, to the nodes with numbers from `since` and to others that it knew. */
  rely(
    node: number,
    world: WorldState,
    { first, id, asleep, decided, beside }: Found,
    since: number,
  ): void {
    const decision: Decision = { worlds: this.#nodes.worlds, id, asleep, node, first: decided };
    this.#independence.rely(decision);
    if (first.kind !== 'message' || since === this.#nodes.size) return;
    const others =
      beside ??
      this.#independence
        .beside(this.#asked ?? { ...world, asleep }, first)
        .map((each) => ({ first: each, id, asleep, decided: each }));
    if (others.length === 0) return;
    for (let child = since; child < this.#nodes.size; child++) {
      const by = this.#nodes.byOf(child);
      const renamed = others.map((each) => {
        const message = this.#symmetry.input(each.first.message, by);
        return { ...each, first: { ...each.first, message } };
      });
      this.#passed.set(child, renamed);
    }
  }
}
