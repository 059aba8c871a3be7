/**
 * A graph of choices that can be rewritten: places for its classes, options for its nodes, and who needs what
 * kept in both directions. Places that changed are handed out again by `nextChanged`.
 */
import { invariant } from '../../base/assert.ts';
import { at } from '../ints.ts';
import { cheapestTrees } from './cheapest-trees.ts';
import type { ChoiceGraph } from './choice-graph.ts';
import { valueAt } from './numbers.ts';
import { unchosen } from './selection.ts';

/** Nodes of the graph that was given, as a tree, so that joining two lists is one step. */
export type Origins = number | readonly [Origins, Origins];

export type Option = {
  readonly owner: Place;
  readonly cost: number;
  /** Each once, by increasing number. */
  readonly needs: readonly Place[];
  readonly origins: Origins;
};

export type Place = {
  readonly id: number;
  readonly options: Set<Option>;
  readonly users: Set<Option>;
  isRoot: boolean;
  /** Places in a common cycle have the same number. */
  knot: number;
  isWaiting: boolean;
};

export class Places {
  readonly all: readonly Place[];
  #changed: Place[] = [];

  /** Takes over what a finite answer can use; every root must have a finite term. */
  constructor(graph: ChoiceGraph) {
    const { nodeStart, childStart, children, costs } = graph;
    this.all = Array.from({ length: graph.classCount }, (_, id) => ({
      id,
      options: new Set<Option>(),
      users: new Set<Option>(),
      isRoot: false,
      knot: id,
      isWaiting: false,
    }));
    const { selection } = cheapestTrees(graph);
    const reached = new Set(graph.roots);
    for (const id of reached) {
      const owner = this.at(id);
      for (let node = at(nodeStart, id); node < at(nodeStart, id + 1); node++) {
        const cost = valueAt(costs, node);
        let isPossible = cost < Number.POSITIVE_INFINITY;
        const needs: Place[] = [];
        for (let edge = at(childStart, node); edge < at(childStart, node + 1); edge++) {
          const child = at(children, edge);
          isPossible &&= child !== id && at(selection, child) !== unchosen;
          needs.push(this.at(child));
        }
        if (!isPossible) continue;
        for (const { id: child } of needs) reached.add(child);
        this.add({ owner, cost, needs: inOrder(needs), origins: node });
      }
      this.touch(owner);
    }
    for (const root of graph.roots) this.at(root).isRoot = true;
  }

  at(id: number): Place {
    const place = this.all[id];
    invariant(place !== undefined, 'there is a place for each class');
    return place;
  }

  /** Unless it needs its own place, which no finite answer does. */
  add(option: Option): void {
    if (option.needs.includes(option.owner)) return;
    option.owner.options.add(option);
    for (const need of option.needs) need.users.add(option);
    this.touch(option.owner);
  }

  remove(option: Option): void {
    option.owner.options.delete(option);
    this.touch(option.owner);
    for (const need of option.needs) {
      need.users.delete(option);
      this.touch(need);
    }
  }

  touch(place: Place): void {
    if (place.isWaiting) return;
    place.isWaiting = true;
    this.#changed.push(place);
  }

  nextChanged(): Place | undefined {
    const place = this.#changed.pop();
    if (place !== undefined) place.isWaiting = false;
    return place;
  }
}

export function inOrder(places: readonly Place[]): readonly Place[] {
  if (places.length < 2) return places;
  return [...new Set(places)].sort((a, b) => a.id - b.id);
}
