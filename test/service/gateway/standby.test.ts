import { expect, test } from 'vitest';
import { at } from '../../../src/base/assert.ts';
import { fewConnections } from '../../../src/language/plan/machines.ts';
import { Acceptors, Standby, standbyLimits } from '../../../src/service/gateway/standby.ts';
import { TestClock } from '../runtime/support/memory-network.ts';

const { pingMs, leaseMs } = standbyLimits;

/** Three gateways and their supervisor. Messages arrive at once, unless their receiver hangs. */
function deployment() {
  const [clock, supervisorClock] = [new TestClock(), new TestClock()];
  const hanging = new Set<Standby | 'supervisor'>();
  const accepting = [true, true, true];
  const openSockets = new Set<object>();
  const acceptors = new Acceptors<Standby>({
    clock: supervisorClock,
    first: () => gateways[0],
    send: (gateway, message) => {
      if (hanging.has(gateway)) return;
      const socket = { close: () => void openSockets.delete(socket) };
      if (message.kind === 'standBy') openSockets.add(socket);
      gateway.handle(message, message.kind === 'standBy' ? socket : undefined);
    },
  });
  const gateways: readonly Standby[] = accepting.map(
    (_, index) =>
      new Standby({
        clock,
        acceptFrom: (socket) => {
          // A server that listens twice throws.
          expect(accepting[index]).toBe(socket === null);
          accepting[index] = socket !== null;
          socket?.close();
        },
        reportRoom: (hasRoom) => acceptors.handleRoom(at(gateways, index), hasRoom),
      }),
  );
  const wait = (ms: number): void => {
    for (let passed = 0; passed < ms; passed += pingMs) {
      if (!hanging.has('supervisor')) supervisorClock.advance(pingMs);
      clock.advance(pingMs);
    }
  };
  for (const gateway of gateways) acceptors.add(gateway);
  return { acceptors, gateways, first: at(gateways, 0), accepting, hanging, openSockets, wait };
}

test('the first gateway accepts alone, and renewals of the leases leak no socket', () => {
  const { gateways, accepting, openSockets, wait } = deployment();
  for (let passed = 0; passed < 3 * leaseMs; passed += pingMs) {
    expect(accepting).toEqual([true, false, false]);
    wait(pingMs);
  }
  expect(openSockets.size).toBe(2);
  for (const gateway of gateways.toReversed()) gateway.stop();
  expect(openSockets.size).toBe(0);
});

test('all accept from too many connections on, until half of them have closed', () => {
  const { first, accepting } = deployment();
  const counts = [0, 1, 1 - fewConnections / 2, -fewConnections / 2];
  const acceptorCounts = counts.map((more) => {
    first.handleConnections(fewConnections + more);
    return accepting.filter(Boolean).length;
  });
  expect(acceptorCounts).toEqual([1, 3, 3, 1]);
});

test('the others accept while the first gateway hangs', () => {
  const { first, accepting, hanging, wait } = deployment();
  hanging.add(first);
  wait(2 * pingMs);
  expect(accepting).toEqual([true, true, true]);
  hanging.delete(first);
  first.handle({ kind: 'ping' });
  expect(accepting).toEqual([true, false, false]);
});

test.each(['stops', 'dies'])('the others accept at once if the first gateway %s', (how) => {
  const { acceptors, first, accepting } = deployment();
  if (how === 'stops') first.stop();
  else acceptors.remove(first);
  expect(accepting.slice(1)).toEqual([true, true]);
});

test('the others accept while the supervisor hangs', () => {
  const { accepting, hanging, wait } = deployment();
  hanging.add('supervisor');
  wait(leaseMs);
  expect(accepting).toEqual([true, true, true]);
  hanging.delete('supervisor');
  wait(leaseMs);
  expect(accepting).toEqual([true, false, false]);
});
