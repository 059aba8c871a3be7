/** The causal store keeps exactly the writes that no other write has seen, in any order. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { at } from '../../src/base/assert.ts';
import { Prng } from '../../src/base/prng.ts';
import { compileRole, defaultCompileOptions } from '../../src/engine/exec/compile.ts';
import { Machine } from '../../src/engine/exec/machine.ts';
import type { Fact } from '../../src/engine/exec/value.ts';
import { load } from '../engine/verify/support.ts';
import { root } from '../support/files.ts';

const program = load(readFileSync(join(root, 'protocols/calm/kvs-causal.ir'), 'utf8'));
const code = compileRole(program, at(program.roles, 1), {
  ...defaultCompileOptions,
  members: () => 4,
});

/** Returns the siblings and the clock that a server answers after these writes. */
function readAfter(writes: readonly Fact[]): Fact {
  const machine = new Machine(code, 0);
  for (const fact of writes) machine.tick([{ kind: 'message', channel: 'put', fact }]);
  const result = machine.tick([{ kind: 'message', channel: 'read', fact: [0, 99, 7] }]);
  if (result.kind === 'fault') throw new Error(result.fault.message);
  return at(result.outbox, 0).fact.slice(1);
}

test.each([0, 1, 2, 3, 4, 5])(
  'concurrent writes survive, and seen ones do not (seed %i)',
  (seed) => {
    const first: Fact = [0, 1, 7, 'first', []];
    const seen = at(readAfter([first]), 1);
    const [left, right]: [Fact, Fact] = [
      [1, 2, 7, 'left', seen],
      [2, 3, 7, 'right', seen],
    ];
    const prng = Prng.fromSeed(seed);
    expect(readAfter(prng.shuffle([first, left, right, first]))[0]).toEqual(['left', 'right']);
    // This client has seen `first` only through the clock of `left`.
    const last: Fact = [3, 4, 7, 'last', at(readAfter([left]), 1)];
    expect(readAfter(prng.shuffle([first, right, last]))[0]).toEqual(['last', 'right']);
  },
);
