/** Continues a simulated run to quiescence, where its `eventually` properties are checked. */

import type { TimeSliced } from '../../base/time-slice.ts';
import { stateParts } from '../exec/settling.ts';
import { equalValues } from '../exec/value.ts';
import type { ClientFact, EventualMonitor, EventualResult } from './eventual-monitor.ts';
import type { Violation } from './invariant-monitor.ts';
import type { Simulator, TimerEvent } from './simulator.ts';
import type { TraceEvent } from './trace.ts';

/**
 * The rounds of timers after the last command in which messages still suffer faults. A short run
 * ends before its first timer fires, so periodic gossip would otherwise never be lost.
 */
const faultyRounds = 2;

/** The ticks for reaching quiescence, in addition to ten times those of the run so far. */
const ticksMin = 20_000;

/** `messages` must grow as the run goes on. */
export function* healAndCheck(
  simulator: Simulator,
  monitor: EventualMonitor,
  messages: readonly ClientFact[],
): TimeSliced<EventualResult> {
  const ticksMax = ticksMin + 11 * simulator.ticks;
  const deliver = (): boolean => {
    while (simulator.advance()) if (simulator.ticks > ticksMax) return false;
    return simulator.fault === null;
  };
  const timers = (): readonly TimerEvent[] => simulator.timers();
  const fire = (timer: TimerEvent): boolean => {
    simulator.fire(timer);
    return deliver();
  };
  simulator.windDown();
  if (!deliver()) return monitor.unchecked;
  for (let round = 0; round < faultyRounds; round++) {
    for (const timer of timers()) if (!fire(timer)) return monitor.unchecked;
  }
  simulator.endFaults();
  const key = (): string => {
    const texts = simulator.states().map((state) => {
      const parts = stateParts.map((part) => state?.[part]);
      return parts.map((sets) => sets?.map((set) => set.text()));
    });
    return JSON.stringify(texts);
  };
  const run = { timers, fire, key, nodes: () => simulator.states(), messages: () => messages };
  return yield* monitor.finish(run, simulator.clients.issued);
}

/** The events that a run keeps, because the cause of a violation may lie long before its end. */
export const eventualTraceMax = 50_000;

/** A run with up to this many messages and faults is shown whole. */
const shortRunEvents = 20;

/**
 * Selects the events to show for a violated eventual property. A long run is narrowed to the faults
 * of members and the messages that share the most values with the first fact of the violation.
 */
export function relatedEvents(
  trace: readonly TraceEvent[],
  { facts }: Violation,
): readonly TraceEvent[] {
  // Gossip repeats itself, so a message is shown once between two faults of members.
  const seen = new Set<string>();
  const events: TraceEvent[] = [];
  for (const event of trace) {
    if (isMemberFault(event)) seen.clear();
    const text = JSON.stringify({ ...event, at: 0, message: 0 });
    if (event.kind !== 'timer' && !seen.has(text)) events.push(event);
    seen.add(text);
  }
  if (events.length <= shortRunEvents) return events;
  const values = facts[0]?.args.filter((arg) => arg !== null) ?? [];
  const sharedValues = (event: TraceEvent): number => {
    const columns = 'fact' in event ? event.fact : [];
    return values.filter((value) => columns.some((column) => equalValues(column, value))).length;
  };
  const most = events.reduce((max, event) => Math.max(max, sharedValues(event)), 0);
  return events.filter((event) => isMemberFault(event) || sharedValues(event) === most);
}

/** Whether the event is a crash, a restart, or the start or end of a network partition. */
function isMemberFault(event: TraceEvent): boolean {
  return !('fact' in event);
}
