/**
 * Lays an explanation out as rows, for the terminal and the explorer. As in `git log --graph`, a
 * step's first premise continues its column, and only the other premises branch off.
 */

import { at } from '../../base/assert.ts';
import { counted } from '../../base/counted.ts';
import { causeOf, type Explanation, isObstacle, type Step, unreadKinds } from './explanation.ts';

export interface OutlineRow {
  /** The number of branches between the root and this row, and whether the row starts one. */
  readonly depth: number;
  readonly startsBranch: boolean;
  /** A position in `Explanation.steps`. Null for a row that counts omitted ones. */
  readonly step: number | null;
  readonly text: string;
  readonly note: string;
  /** True if the step has premises that no row shows. */
  readonly isFolded: boolean;
}

interface Item {
  readonly step: number;
  readonly notes: readonly string[];
  premises?: readonly Item[];
  /** The numbers of premises, and of steps before the first premise, that are left out. */
  omitted?: number;
  skipped?: number;
  /** True if the first premise is a branch too. */
  endsColumn?: boolean;
}

const remarks: Partial<Record<Step['kind'], string>> = {
  kept: 'kept',
  recovered: 'recovered after a crash',
  stable: 'on disk',
  merged: 'lattice merge',
  request: 'request',
  timer: 'timer',
  initial: 'init',
  static: 'static',
};

/** Returns at most `rowsMax` rows, or 3 if that is more, starting with the step `root`. */
export function outline(
  explanation: Explanation,
  rowsMax: number,
  root = 0,
): readonly OutlineRow[] {
  const isFull = rowsMax === Infinity;
  const steps = isFull ? explanation.steps : withoutAddedClauses(explanation);
  const premisesOf = (item: Item): readonly Item[] => {
    const { premises, kind } = at(steps, item.step);
    if (!isFull && item !== top && unreadKinds.includes(kind)) return [];
    const all = premises.flatMap((each) => itemsOf(steps, each, []));
    const unique = [...new Map(all.map((each) => [each.step, each])).values()];
    return isFull ? unique : withDistinctCauses(steps, unique);
  };
  const alternatives = itemsOf(steps, root, []);
  const tops = isFull ? alternatives : withDistinctCauses(steps, alternatives);
  const top: Item = tops.length === 1 ? at(tops, 0) : { step: root, notes: [] };
  const trunk = [top];
  // The trunk of a missing fact ends at its cause, so that evidence cannot displace the cause.
  const continues = ({ step }: Item): boolean =>
    isObstacle(at(steps, step)) === isObstacle(at(steps, top.step));
  for (const item of trunk) {
    const [first] = premisesOf(item);
    if (first !== undefined && continues(first)) trunk.push(first);
  }
  let room = rowsMax - trunk.length;
  if (trunk.length > Math.max(3, rowsMax)) {
    // One row replaces the middle of a long trunk.
    const kept = Math.max(1, Math.floor(rowsMax / 3));
    const skipped = trunk.length - 2 * kept;
    trunk.splice(kept, skipped);
    at(trunk, kept - 1).skipped = skipped;
    room = rowsMax - trunk.length - 1;
  }
  return rowsOf(steps, top, addBranches(trunk, premisesOf, room));
}

/**
 * Turns each step of a clause that the user did not write into a link. It follows first premises to
 * a clause of the user's, to an input, or to the cause of a missing fact.
 */
function withoutAddedClauses({ steps, clauses }: Explanation): readonly Step[] {
  const isAdded = ({ clause = '' }: Step): boolean => clauses[clause]?.isAdded === true;
  const nextOf = (step: Step): number | undefined => {
    const [first] = step.premises;
    const isEnd = first === undefined || isObstacle(step) !== isObstacle(at(steps, first));
    return isEnd || (step.clause !== undefined && !isAdded(step)) ? undefined : first;
  };
  return steps.map((step, index) => {
    if (!isAdded(step)) return step;
    let end = index;
    for (let next = nextOf(step); next !== undefined; next = nextOf(at(steps, end))) end = next;
    if (end === index) return step;
    return { kind: isObstacle(step) ? 'missing' : 'received', fact: step.fact, premises: [end] };
  });
}

/** Links the trunk, and adds up to `room` rows of branches. Returns the steps that it expanded. */
function addBranches(
  trunk: readonly Item[],
  premisesOf: (item: Item) => readonly Item[],
  room: number,
): ReadonlySet<number> {
  const opened = new Set(trunk.map(({ step }) => step));
  const branches: Item[] = [];
  // The trunk's steps get branches round-robin, so that one large aggregate cannot use up the room.
  const queue = trunk.map((item, index) => {
    const premises = trunk.slice(index + 1, index + 2);
    const waiting = premisesOf(item).slice(premises.length);
    Object.assign(item, { premises, endsColumn: premises.length === 0, omitted: waiting.length });
    return { item, premises, waiting };
  });
  for (const parent of queue) {
    const branch = room > 0 ? parent.waiting.shift() : undefined;
    if (branch === undefined) continue;
    room--;
    parent.premises.push(branch);
    parent.item.omitted = parent.waiting.length;
    branches.push(branch);
    queue.push(parent);
  }
  for (const item of branches) {
    const premises = premisesOf(item);
    if (opened.has(item.step) || premises.length > room) continue;
    opened.add(item.step);
    room -= premises.length;
    item.premises = premises;
    branches.push(...premises);
  }
  return opened;
}

/** Drops the alternatives that were never possible, or that end at the cause of an earlier one. */
function withDistinctCauses(steps: readonly Step[], items: readonly Item[]): readonly Item[] {
  const firstPremise = ({ premises: [first] }: Step): Step | undefined =>
    first === undefined ? undefined : steps[first];
  const seen = new Set<string>();
  const distinct: Item[] = [];
  for (const [index, item] of items.entries()) {
    const step = at(steps, item.step);
    if (isObstacle(step)) {
      const { kind, fact } = causeOf(step, firstPremise);
      const isRedundant = seen.has(fact) || kind === 'circular' || kind === 'underivable';
      seen.add(fact);
      if (isRedundant && index > 0) continue;
    }
    distinct.push(item);
  }
  return distinct;
}

/** Passes over the steps that only move a fact or group alternatives, and keeps their remarks. */
function itemsOf(
  steps: readonly Step[],
  step: number,
  earlier: readonly string[],
): readonly Item[] {
  const { kind, note, premises } = at(steps, step);
  if (kind === 'member') return [];
  const remark = remarks[kind] ?? note;
  const notes = remark && !earlier.includes(remark) ? [...earlier, remark] : earlier;
  const isLink = ['received', 'kept', 'recovered', 'stable', 'missing'].includes(kind);
  return isLink && premises.length > 0
    ? premises.flatMap((each) => itemsOf(steps, each, notes))
    : [{ step, notes }];
}

function rowsOf(
  steps: readonly Step[],
  top: Item,
  opened: ReadonlySet<number>,
): readonly OutlineRow[] {
  const rows: OutlineRow[] = [];
  // A number stands for that many skipped steps.
  const stack: { item: Item | number; depth: number; startsBranch: boolean }[] = [
    { item: top, depth: 0, startsBranch: false },
  ];
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    const { item, ...place } = next;
    if (typeof item === 'number') {
      const text = `... ${counted(item, 'step')}`;
      rows.push({ ...place, step: null, text, note: '', isFolded: false });
      continue;
    }
    const step = at(steps, item.step);
    const isClosed = item.premises === undefined && step.premises.length > 0;
    const isRepeated = isClosed && opened.has(item.step);
    const notes = [...item.notes];
    if (isRepeated) notes.push('shown elsewhere');
    if (step.truncated) notes.push('not explored');
    rows.push({
      ...place,
      step: item.step,
      text: isObstacle(step) ? `no ${step.fact}` : step.fact,
      note: notes.join(', '),
      isFolded: (isClosed && !isRepeated) || (item.omitted ?? 0) > 0,
    });
    const others = [...(item.premises ?? [])];
    const first = item.endsColumn ? undefined : others.shift();
    for (const each of [first, item.skipped])
      if (each !== undefined) stack.push({ item: each, depth: place.depth, startsBranch: false });
    for (const each of others.reverse())
      stack.push({ item: each, depth: place.depth + 1, startsBranch: true });
  }
  return rows;
}
