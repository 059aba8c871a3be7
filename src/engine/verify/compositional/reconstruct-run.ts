/**
 * Reconstructs a concrete run from a path of the compositional search. It finds each member's steps
 * separately and then interleaves them.
 */
import { at, defined, invariant } from '../../../base/assert.ts';
import { sortedBy } from '../../../base/order.ts';
import { type Move, type Transition, transitionsWithin } from '../model/transitions.ts';
import { type ActionId, type ActionTable, noDelivery, silent } from './actions.ts';
import type { Member, Setting } from './member.ts';
import type { StateSets } from './state-sets.ts';

/** One step of the compositional search. Clients have the index after the last member. */
export interface ProductStep {
  readonly member: number;
  readonly action: ActionId;
}

export interface ProductPath {
  /** The start and end state of each member. If `ends` is null, any end state is accepted. */
  readonly starts: readonly number[];
  readonly ends: readonly number[] | null;
  readonly productSteps: readonly ProductStep[];
}

/** A state that a member reached, with a link to its predecessor. */
interface Point {
  readonly state: number;
  readonly before: Point | null;
  /** The step that led here. Null for the start state and for the delivery of messages. */
  readonly by: { readonly action: ActionId; readonly time: number } | null;
}

interface Taken {
  readonly member: Member;
  readonly move: Move;
  readonly next: number;
  /**
   * The position in the run: twice the number of preceding product steps, plus one for the visible
   * step itself.
   */
  readonly time: number;
}

/**
 * Returns one run that follows the path. A command is sent at the moment it is consumed, as in all
 * runs of a plan, so the run's history may have more ordering constraints than the path's, but
 * never fewer.
 */
export function reconstructRun(
  { system, environment, from }: Setting,
  actionTable: ActionTable,
  members: readonly StateSets[],
  path: ProductPath,
): readonly Transition[] {
  const steps = members.flatMap((sets, id) =>
    stepsTo(sets.member, endOf(sets, id, actionTable, path)),
  );
  const run: Transition[] = [];
  for (const { member, move, next } of sortedBy(steps, ({ time }) => time)) {
    const globalState = run.at(-1)?.next ?? from;
    const { nodes } = member.embed(next, from);
    const acting = move.kind === 'take' ? [move.process] : [];
    const { list } = transitionsWithin(system, globalState, environment, acting);
    const isSameStep = (transition: Transition): boolean =>
      member.processes.every((process) => transition.next.nodes[process] === nodes[process]) &&
      JSON.stringify(transition.move) === JSON.stringify(move);
    const found = list.find(isSameStep);
    if (found !== undefined) run.push(found);
    else invariant(move.kind === 'lose', 'only a lost command, never sent, has no transition');
  }
  return run;
}

/** Follows the path through the states of member `id`, and returns the point at which it ends. */
function endOf(
  sets: StateSets,
  id: number,
  actionTable: ActionTable,
  { starts, productSteps, ends }: ProductPath,
): Point {
  let points = silentClosure(sets, [{ state: at(starts, id), before: null, by: null }], 0);
  for (const [index, { member, action }] of productSteps.entries()) {
    const delivery = at(actionTable.action(action).deliveries, id);
    if (member !== id && delivery === noDelivery) continue;
    const after = points.flatMap((before) =>
      member === id
        ? stepsFrom(sets, before, { action, time: 2 * index + 1 })
        : [{ state: sets.member.received(before.state, delivery), before, by: null }],
    );
    points = silentClosure(sets, after, 2 * index + 2);
  }
  const end = points.find(({ state }) => ends === null || state === ends[id]);
  return defined(end, 'the search followed this path');
}

/** Computes the closure under silent steps, breadth first. */
function silentClosure(sets: StateSets, points: readonly Point[], time: number): readonly Point[] {
  const found = new Map<number, Point>();
  const add = (point: Point): void => {
    if (!found.has(point.state)) found.set(point.state, point);
  };
  points.forEach(add);
  for (const point of found.values()) stepsFrom(sets, point, { action: silent, time }).forEach(add);
  return [...found.values()];
}

function stepsFrom(sets: StateSets, before: Point, by: NonNullable<Point['by']>): readonly Point[] {
  const points: Point[] = [];
  sets.forEachStep(before.state, (action, state) => {
    if (action === by.action) points.push({ state, before, by });
  });
  return points;
}

/** Returns the member's steps from its start state to `end`, without the deliveries. */
function stepsTo(member: Member, end: Point): readonly Taken[] {
  const taken: Taken[] = [];
  for (let point = end; point.before !== null; point = point.before) {
    const { state, before, by } = point;
    if (by === null) continue;
    const steps = member.steps(before.state);
    const step = steps.find(({ next, action }) => next === state && action === by.action);
    taken.push({
      member,
      move: defined(step, 'the step was taken before').move,
      next: state,
      time: by.time,
    });
  }
  return taken.reverse();
}
