/**
 * Measures how the time of one call of `seats.ts` depends on the size of its instance and on the
 * number of keys. The unreplicated role runs in this process, without a network or a disk.
 *
 *     npx tsx bench/classes.ts
 */

import { fileURLToPath } from 'node:url';
import { at, invariant } from '../src/base/assert.ts';
import { compileRole, defaultCompileOptions } from '../src/engine/exec/compile.ts';
import { Machine } from '../src/engine/exec/machine.ts';
import { startRecording } from './results/data.ts';
import { programIn } from './side-by-side.ts';

const rounds = 9;
const callsPerRound = 5_000;

const program = await programIn(
  fileURLToPath(new URL('../test/cases/services/seats.ts', import.meta.url)),
);
const code = compileRole(program, at(program.roles, 1), {
  ...defaultCompileOptions,
  members: () => 1,
});

/** Books the seats of each key. Returns a function that times a round, in microseconds per call. */
function filled(keys: number, seats: number): () => number {
  const machine = new Machine(code, 0);
  let id = 0;
  const call = (channel: string, key: number, seat: number): void => {
    const fact = [0, id++, `k${key}`, `{"seat":${seat},"name":"a"}`, 0, 'ann'];
    machine.tick([{ kind: 'message', channel, fact }]);
    const flushed = machine.tick([]);
    invariant(flushed.kind === 'ticked' && flushed.outbox[0]?.fact[2] === 'true', 'it succeeds');
    while (!machine.settled) machine.tick([]);
  };
  for (let key = 0; key < keys; key++) {
    for (let seat = 0; seat < seats; seat++) call('book', key, seat);
  }
  return () => {
    const began = performance.now();
    for (let done = 0; done < callsPerRound; done += 2) {
      const key = ((id / 2) * 7919) % keys;
      call('cancel', key, 0);
      call('book', key, 0);
    }
    return (1000 * (performance.now() - began)) / callsPerRound;
  };
}

const sizes = [
  [10, 4],
  [1_000, 4],
  [100_000, 4],
  [10, 50],
  [10, 500],
] as const;
const cases = sizes.map(([keys, seats]) => ({
  keys,
  seats,
  time: filled(keys, seats),
  us: [] as number[],
}));
for (let round = 0; round < rounds; round++) for (const { time, us } of cases) us.push(time());

const record = startRecording('instances');
for (const { keys, seats, us } of cases) {
  record({ Keys: keys, 'Seats per key': seats, 'µs per call': us });
}
