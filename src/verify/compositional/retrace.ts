/** One run, step by step, of those that a walk stands for: each member's steps are found by themselves, then put together. */
import { at, defined, invariant } from '../../base/assert.ts';
import { sortedBy } from '../../base/order.ts';
import { type Move, type Transition, transitionsWithin } from '../model/transitions.ts';
import type { Member, Setting } from './member.ts';
import { noParcel, type Post, type SendingId, silent } from './post.ts';
import type { StateSets } from './state-sets.ts';

/** A step of a walk; clients have the number after the last member's. */
export interface Leg {
  readonly member: number;
  readonly sending: SendingId;
}

export interface Way {
  /** States by member; null: any. */
  readonly starts: readonly number[];
  readonly ends: readonly number[] | null;
  readonly legs: readonly Leg[];
}

/** A state that a member came to, and how. */
interface Point {
  readonly state: number;
  readonly before: Point | null;
  /** The step that led here; null where it began, or was sent something. */
  readonly by: { readonly sending: SendingId; readonly time: number } | null;
}

interface Taken {
  readonly member: Member;
  readonly move: Move;
  readonly next: number;
  /** Twice the legs before it, and one more for the step of a leg. */
  readonly time: number;
}

/** As in all runs of a plan, commands are sent when they are taken: the history may tell more than the walk's, not less. */
export function retraced(
  { system, policy, from }: Setting,
  post: Post,
  members: readonly StateSets[],
  way: Way,
): readonly Transition[] {
  const steps = members.flatMap((sets, id) => stepsTo(sets.member, endOf(sets, id, post, way)));
  const run: Transition[] = [];
  for (const { member, move, next } of sortedBy(steps, ({ time }) => time)) {
    const world = run.at(-1)?.next ?? from;
    const { nodes } = member.placed(next, from);
    const acting = move.kind === 'take' ? [move.process] : [];
    const found = transitionsWithin(system, world, policy, acting).list.find(
      (each) =>
        member.processes.every((process) => each.next.nodes[process] === nodes[process]) &&
        JSON.stringify(each.move) === JSON.stringify(move),
    );
    if (found !== undefined) run.push(found);
    else invariant(move.kind === 'lose', 'only the loss of a command is no step: it is not sent');
  }
  return run;
}

function endOf(sets: StateSets, id: number, post: Post, { starts, legs, ends }: Way): Point {
  let points = closed(sets, [{ state: at(starts, id), before: null, by: null }], 0);
  for (const [place, { member, sending }] of legs.entries()) {
    const parcel = at(post.sending(sending).parcels, id);
    if (member !== id && parcel === noParcel) continue;
    const after = points.flatMap((before) =>
      member === id
        ? stepsFrom(sets, before, { sending, time: 2 * place + 1 })
        : [{ state: sets.member.received(before.state, parcel), before, by: null }],
    );
    points = closed(sets, after, 2 * place + 2);
  }
  const end = points.find(({ state }) => ends === null || state === ends[id]);
  return defined(end, 'the walk came this way');
}

/** With all that silent steps lead to, each state once, the nearest first. */
function closed(sets: StateSets, points: readonly Point[], time: number): readonly Point[] {
  const found = new Map<number, Point>();
  const add = (point: Point): void => {
    if (!found.has(point.state)) found.set(point.state, point);
  };
  points.forEach(add);
  for (const point of found.values())
    stepsFrom(sets, point, { sending: silent, time }).forEach(add);
  return [...found.values()];
}

function stepsFrom(sets: StateSets, before: Point, by: NonNullable<Point['by']>): readonly Point[] {
  const points: Point[] = [];
  sets.forEachStep(before.state, (sending, state) => {
    if (sending === by.sending) points.push({ state, before, by });
  });
  return points;
}

function stepsTo(member: Member, end: Point): readonly Taken[] {
  const taken: Taken[] = [];
  for (let point = end; point.before !== null; point = point.before) {
    const { state, before, by } = point;
    if (by === null) continue;
    const steps = member.steps(before.state);
    const step = steps.find(({ next, sending }) => next === state && sending === by.sending);
    taken.push({ member, move: defined(step, 'it was taken').move, next: state, time: by.time });
  }
  return taken.reverse();
}
