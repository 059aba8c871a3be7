/** The quota of admission control, against a scripted deployment in virtual time. */
import { expect, test } from 'vitest';
import { wireTopology } from '../../../src/engine/exec/topology.ts';
import { defaultRuntimeLimits } from '../../../src/service/runtime/limits.ts';
import { Admission } from '../../../src/service/runtime/node/admission.ts';
import { newCounters } from '../../../src/service/runtime/status.ts';
import { TestClock } from './support/memory-network.ts';
import { programOf } from './support/values.ts';

const program = programOf(`
role client external
role server sequential { done@c(id) :~ put(c, id, _) }
channel put(c: client, id: int, v: string): client -> server once lossy duplicating
channel done(id: int): server -> client lossy
workload { issue put(me, id, bytes(1)) to server until done(id) retry 500 }`);
const topology = wireTopology(program, {});

/** Returns a deployment that needs `costMs` for each request, unless it only stores them. */
function deployment(costMs: number) {
  const clock = new TestClock();
  const counters = newCounters();
  const state = { isStoring: false, admitted: 0, busyUntil: 0, backlogMaxMs: 0 };
  const admission = new Admission({
    topology,
    limits: defaultRuntimeLimits,
    clock,
    counters,
    admit: () => {
      state.admitted += 1;
      state.busyUntil = Math.max(state.busyUntil, clock.now()) + costMs;
      state.backlogMaxMs = Math.max(state.backlogMaxMs, state.busyUntil - clock.now());
    },
    measure: (_, onDone) => {
      const { isStoring, busyUntil } = state;
      clock.after(isStoring ? 1 : busyUntil - clock.now(), () => onDone(!isStoring));
    },
  });
  const offer = (bytes: number, channel = 'put'): void =>
    admission.offer({ kind: 'message', channel, fact: [] }, bytes);
  /** Offers one request each millisecond, and returns the number that were admitted. */
  const flood = (ms: number): number => {
    const before = state.admitted;
    for (let passed = 0; passed < ms; passed++) {
      offer(16);
      clock.advance(1);
    }
    return state.admitted - before;
  };
  return { admission, clock, counters, state, offer, flood };
}

test.each([5, 50, 300, 1000])('requests of %i ms keep it busy, with a short backlog', (costMs) => {
  const { state, flood } = deployment(costMs);
  expect(flood(30_000) * costMs).toBeGreaterThan(27_000);
  expect(state.backlogMaxMs).toBeLessThan(1500 + 4 * costMs);
});

test('slow requests that the program only stores are admitted no faster than served ones', () => {
  const { state, flood } = deployment(50);
  flood(5000);
  state.isStoring = true;
  expect(flood(1000)).toBeLessThan(40);
});

test.each([
  ['a recent slow batch holds stored requests back', 0, true],
  ['an old one does not', 60_000, false],
])('%s', (_, ageMs, isHeldBack) => {
  const { admission, clock, state, flood } = deployment(1);
  state.isStoring = true;
  admission.noteBatch(300);
  clock.advance(ageMs);
  expect(flood(1000) < 40).toBe(isHeldBack);
});

test('requests that never have a reply reach full speed', () => {
  const { state, flood } = deployment(50);
  flood(5000);
  state.isStoring = true;
  flood(20_000);
  expect(flood(1000)).toBeGreaterThan(950);
});

test('a large request uses up the quota of many small ones', () => {
  const { clock, state, offer, flood } = deployment(1);
  flood(3000);
  clock.advance(1000);
  const before = state.admitted;
  for (let count = 0; count < 100; count++) offer(1 << 20);
  expect(state.admitted - before).toBeLessThan(5);
});

test.each([
  ['a small request is shed', 'put', 16, 1],
  ['a large request waits longer, as its client does', 'put', 600_000, 0],
  ['a request for a session is kept', 'session_open', 16, 0],
  ['a receipt is kept', 'session_ack', 16, 0],
])('%s', (_, channel, bytes, shed) => {
  const { clock, counters, offer } = deployment(400);
  offer(16);
  offer(16);
  offer(bytes, channel);
  clock.advance(5000);
  expect(counters.shed).toBe(shed);
});
