/**
 * The events of a client history, and how they are read off the transitions of a run.
 *
 * A history can also contain *crash marks*, which independent keys need
 * (reduction/decomposition.ts). One crash hits all keys at once, so per-key histories can be
 * combined only if they agree on its position. With marks, the original must crash exactly where
 * the plan's member restarts or stops, and between two steps. If the plan crashed in mid-step, the
 * original takes that step entirely or not at all. This is stricter than refinement, which lets the
 * original crash at any time.
 */
import type { GlobalState } from './global-state.ts';
import { mapSteps, type Transition } from './transitions.ts';

export type HistoryEvent =
  | { readonly kind: 'send'; readonly send: number }
  /**
   * `count` is the number of times that the output has been sent so far. It matters only for bags.
   */
  | { readonly kind: 'output'; readonly output: number; readonly count: number };

/** An event of a history that includes crash marks. */
export type MarkedEvent = HistoryEvent | CrashMark;

export function keyOfEvent(event: MarkedEvent): string {
  switch (event.kind) {
    case 'send':
      return `s${event.send}`;
    case 'output':
      return `o${event.output}x${event.count}`;
    case 'crash':
      return 'c';
  }
}

export interface CrashMark {
  readonly kind: 'crash';
}

/** Returns whether a member restarts or stops in this transition. */
function hasCrashMark({ move }: Transition): boolean {
  return move.kind === 'crash' || (move.kind === 'take' && move.crash?.how === 'stop');
}

/** Returns whether the transition is a crash between two steps. */
export function isCrashBetweenSteps(before: GlobalState, { move, next }: Transition): boolean {
  return move.kind === 'crash' && next.used.crashes > before.used.crashes;
}

/** Returns whether the transition involves no crash. */
export function isCrashFree(before: GlobalState, { move, next }: Transition): boolean {
  return move.kind !== 'crash' && next.used.crashes === before.used.crashes;
}

/** Returns the client history of a run. Within one step, sends precede outputs. */
export function eventsOf(
  start: GlobalState,
  transitions: readonly Transition[],
): readonly HistoryEvent[] {
  const events = mapSteps(start, transitions, stepEvents).flat();
  return [...newOutputs([], start.emitted), ...events];
}

export function markedEventsOf(
  start: GlobalState,
  transitions: readonly Transition[],
): readonly MarkedEvent[] {
  const events = mapSteps(start, transitions, markedStepEvents).flat();
  return [...newOutputs([], start.emitted), ...events];
}

export function stepEvents(
  before: GlobalState,
  { sends, next }: Transition,
): readonly HistoryEvent[] {
  const sent = sends.map((send) => ({ kind: 'send', send }) as const);
  return [...sent, ...newOutputs(before.emitted, next.emitted)];
}

/**
 * Like `stepEvents`, with a crash mark. The mark follows the outputs of a member that stops in
 * mid-step, and precedes those of a member that restarts.
 */
export function markedStepEvents(
  before: GlobalState,
  transition: Transition,
): readonly MarkedEvent[] {
  const events = stepEvents(before, transition);
  if (!hasCrashMark(transition)) return events;
  const mark: CrashMark = { kind: 'crash' };
  return transition.move.kind === 'crash' ? [mark, ...events] : [...events, mark];
}

/**
 * Returns an event for each output in `after` that is not in `before`. Both lists are ascending,
 * and `after` contains `before`.
 */
export function newOutputs(
  before: readonly number[],
  after: readonly number[],
): readonly Extract<HistoryEvent, { readonly kind: 'output' }>[] {
  const left = [...before];
  const counts = new Map<number, number>();
  const events: Extract<HistoryEvent, { readonly kind: 'output' }>[] = [];
  for (const output of after) {
    const count = (counts.get(output) ?? 0) + 1;
    counts.set(output, count);
    const known = left.indexOf(output);
    if (known >= 0) left.splice(known, 1);
    else events.push({ kind: 'output', output, count });
  }
  return events;
}

/**
 * Appends an event to the canonical key of a history. The key consists of alternating blocks of
 * sends and outputs. Each block is sorted, because the order within it is not observable. An
 * example is `s0,1;o4;c;s2`.
 */
export function withEvent(history: string, event: MarkedEvent): string {
  switch (event.kind) {
    case 'send':
      return withItem(history, 's', event.send);
    case 'output':
      return withItem(history, 'o', event.output);
    case 'crash':
      return `${history};c`;
  }
}

function withItem(history: string, kind: 's' | 'o', item: number): string {
  const blocks = history === '' ? [] : history.split(';');
  const last = blocks.at(-1);
  if (last === undefined || !last.startsWith(kind)) return [...blocks, `${kind}${item}`].join(';');
  const items = [...last.slice(1).split(',').map(Number), item].sort((a, b) => a - b);
  return [...blocks.slice(0, -1), `${kind}${items.join(',')}`].join(';');
}
