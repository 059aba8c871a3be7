/** A trail is a run found by a search, from its start state, together with its client history. */

import type { GlobalState } from './global-state.ts';
import { eventsOf, type HistoryEvent, type MarkedEvent, markedEventsOf } from './history-event.ts';
import type { Transition } from './transitions.ts';

export interface Trail {
  readonly transitions: readonly Transition[];
  readonly events: readonly HistoryEvent[];
  /** The history with crash marks if the search uses them, and otherwise equal to `events`. */
  readonly marked: readonly MarkedEvent[];
}

export function trailOf(
  from: GlobalState,
  transitions: readonly Transition[],
  { marksCrashes }: { readonly marksCrashes: boolean },
): Trail {
  const events = eventsOf(from, transitions);
  const marked = marksCrashes ? markedEventsOf(from, transitions) : events;
  return { transitions, events, marked };
}
