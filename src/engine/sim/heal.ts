/** Continues a simulated run to quiescence, where its `eventually` properties are checked. */

import type { TimeSliced } from '../../base/time-slice.ts';
import { stateParts } from '../exec/settling.ts';
import type { ClientFact, EventualMonitor, EventualResult } from './eventual-monitor.ts';
import type { Simulator, TimerEvent } from './simulator.ts';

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
