/**
 * Makes a graph of choices smaller without losing its best answer, and leads answers back. Each step is exact for
 * the cost of a graph, where a class is paid once however many need it:
 *
 * - nodes that can't be part of a finite answer, and classes that no root reaches, go;
 * - a node goes if another of its class costs no more and needs no class besides;
 * - a class that only one node needs is merged into it, one copy of the node for each choice;
 * - a class with one free node is replaced by what that needs;
 * - a wanted class is paid in any case: nobody has to ask for it, but for those in a cycle with it, and if it has
 *   one node, what that needs is wanted too.
 */
import { stronglyConnected } from '../../base/graph.ts';
import { at } from '../ints.ts';
import type { ChoiceGraph } from './choice-graph.ts';
import { removeDominated } from './dominance.ts';
import { inOrder, type Option, type Origins, type Place, Places } from './places.ts';
import { type Selection, unchosen } from './selection.ts';

export type Reduced = {
  readonly graph: ChoiceGraph;
  /** What every answer pays besides. */
  readonly offset: number;
  /** The answer to the graph that was given, for one to the smaller graph. */
  readonly lift: (selection: Selection) => Selection;
};

/** A merge may copy a node; it is left out if the copies need more classes in all than this. */
const needsAddedMax = 32;
const roundsMax = 10;

/** Every root must have a finite term. */
export function reduce(given: ChoiceGraph): Reduced {
  const places = new Places(given);
  const forced: Option[] = [];
  for (let round = 0; round < roundsMax; round++) {
    findKnots(places);
    const changed: Place[] = [];
    for (let place = places.nextChanged(); place; place = places.nextChanged()) changed.push(place);
    if (changed.length === 0) break;
    for (const place of changed) removeDominated(places, place);
    for (const place of changed) places.touch(place);
    for (let place = places.nextChanged(); place; place = places.nextChanged()) {
      const sole = simplify(places, place);
      if (sole !== undefined) forced.push(sole);
    }
  }
  return pack(given, places, forced);
}

function findKnots({ all }: Places): void {
  const successors = function* ({ options }: Place): Iterable<Place> {
    for (const { needs } of options) yield* needs;
  };
  const used = all.filter(({ options }) => options.size > 0);
  for (const [number, { nodes }] of stronglyConnected(used, successors).entries()) {
    for (const place of nodes) place.knot = number;
  }
}

/** One step at a place; returns the option that every answer takes, if it was the last of a wanted place. */
function simplify(places: Places, place: Place): Option | undefined {
  const { options, users } = place;
  if (place.isRoot) return settleRoot(places, place);
  if (users.size === 0) {
    for (const option of [...options]) places.remove(option);
    return undefined;
  }
  const [sole, second] = options;
  const [user] = users;
  if (sole === undefined || user === undefined) return undefined;
  if (users.size === 1 && (options.size - 1) * (user.needs.length - 1) <= needsAddedMax) {
    merge(places, place);
  } else if (second === undefined && sole.cost === 0) {
    if ((users.size - 1) * (sole.needs.length - 1) <= needsAddedMax) merge(places, place);
  }
  return undefined;
}

function settleRoot(places: Places, place: Place): Option | undefined {
  for (const user of [...place.users]) {
    if (user.owner.knot === place.knot) continue;
    places.remove(user);
    places.add({ ...user, needs: user.needs.filter((need) => need !== place) });
  }
  const [sole, second] = place.options;
  if (sole === undefined || second !== undefined) return undefined;
  for (const need of sole.needs) {
    if (need.isRoot) continue;
    need.isRoot = true;
    places.touch(need);
  }
  if (place.users.size > 0) return undefined;
  place.isRoot = false;
  places.remove(sole);
  return sole;
}

/** Replaces a place by its options in whatever needs it. */
function merge(places: Places, place: Place): void {
  const options = [...place.options];
  for (const user of [...place.users]) {
    places.remove(user);
    const others = user.needs.filter((need) => need !== place);
    for (const { cost, needs, origins } of options) {
      places.add({
        owner: user.owner,
        cost: user.cost + cost,
        needs: inOrder([...others, ...needs]),
        origins: [user.origins, origins],
      });
    }
  }
  for (const option of options) places.remove(option);
}

function pack(given: ChoiceGraph, { all }: Places, forced: readonly Option[]): Reduced {
  const used = all.filter(({ options }) => options.size > 0);
  const numberOf = new Map(used.map((place, number) => [place, number]));
  const options = used.flatMap((place) => [...place.options]);
  const childStart = new Int32Array(options.length + 1);
  for (const [node, { needs }] of options.entries()) {
    childStart[node + 1] = at(childStart, node) + needs.length;
  }
  const nodeStart = new Int32Array(used.length + 1);
  for (const [id, place] of used.entries())
    nodeStart[id + 1] = at(nodeStart, id) + place.options.size;
  const numbersOf = (places: readonly Place[]): readonly number[] =>
    places.map((place) => numberOf.get(place) ?? unchosen);
  const graph: ChoiceGraph = {
    classCount: used.length,
    roots: Int32Array.from(numbersOf(used.filter(({ isRoot }) => isRoot))),
    nodeStart,
    classOf: Int32Array.from(numbersOf(options.map(({ owner }) => owner))),
    costs: Float64Array.from(options, ({ cost }) => cost),
    childStart,
    children: Int32Array.from(options.flatMap(({ needs }) => numbersOf(needs))),
  };
  return {
    graph,
    offset: forced.reduce((sum, { cost }) => sum + cost, 0),
    lift: (selection) => {
      const lifted = new Int32Array(given.classCount).fill(unchosen);
      const pending: Origins[] = forced.map(({ origins }) => origins);
      for (const node of selection) {
        const option = options[node];
        if (option !== undefined) pending.push(option.origins);
      }
      for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
        if (typeof next === 'number') lifted[at(given.classOf, next)] = next;
        else pending.push(...next);
      }
      return lifted;
    },
  };
}
