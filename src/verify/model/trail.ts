/** A run that a search came to, told from its start. */
import type { HistoryEvent, MarkedEvent } from './history-event.ts';
import { eventsOf, markedEventsOf } from './step-events.ts';
import type { Transition } from './transitions.ts';
import type { WorldState } from './world-state.ts';

export interface Trail {
  readonly transitions: readonly Transition[];
  readonly events: readonly HistoryEvent[];
  /** The same with its crashes, where the search marks them. */
  readonly marked: readonly MarkedEvent[];
}

export function trailOf(
  from: WorldState,
  transitions: readonly Transition[],
  { marksCrashes }: { readonly marksCrashes: boolean },
): Trail {
  const events = eventsOf(from, transitions);
  const marked = marksCrashes ? markedEventsOf(from, transitions) : events;
  return { transitions, events, marked };
}
