/** The work of a move depends on its own buckets, and not on the rest of the state. */

import { expect, test } from 'vitest';
import { at, defined } from '../../../src/base/assert.ts';
import { compileRole, defaultCompileOptions } from '../../../src/engine/exec/compile.ts';
import { CompiledEvaluator } from '../../../src/engine/exec/evaluator.ts';
import type { NodeInput } from '../../../src/engine/exec/node-state.ts';
import { memberCount } from '../../../src/engine/exec/topology.ts';
import type { Fact } from '../../../src/engine/exec/value.ts';
import { noLog } from '../../../src/language/ir/design.ts';
import { roleNamed } from '../../../src/language/ir/schema.ts';
import { programOf } from '../../../src/service/manage/release-program.ts';
import { compiled, counters, unreplicated } from './support/programs.ts';

const [copying, released, dropped, receiving, adopted] = [1, 2, 3, 4, 5];

/** The keys of bucket 0 are the multiples of 4093, among others. */
const moved = [0, 4093, 8186] as const;
const isInBucket0 = (k: number): boolean => ((k % 4093) * 159) % 256 === 0;

test.for([
  ['with a log', compiled],
  ['without a log', unreplicated],
] as const)('a move %s takes as many steps beside 5,000 keys as beside 50', async ([, compile]) => {
  const { release } = await compile(counters);
  const { channels, tables } = at(release.roles, 0);
  const total = at(tables, 0);
  const program = programOf(release, 0);
  const code = compileRole(program, defined(roleNamed(program, 'counters'), 'the role'), {
    ...defaultCompileOptions,
    members: (name) => memberCount(program, name, 64),
    countsBlocks: true,
  });

  const stepsBeside = (others: number): readonly number[] => {
    const group = new CompiledEvaluator(code, 0, null);
    const run = (...inputs: readonly NodeInput[]) =>
      group.evaluate(inputs, 1000).ticks.flatMap(({ outbox }) => outbox);
    let id = 0;
    const send = (channel: string, ...fact: Fact) =>
      run({ kind: 'message', channel, fact: [0, ++id, ...fact] });
    const stepsOf = (phase: number, epoch: number, hi = 1): number => {
      const before = group.counts.blocks;
      const sent = send(channels.order, phase, epoch, 0, hi, []);
      expect(sent.map(({ fact }) => fact)).toEqual([[id, epoch, phase]]);
      return group.counts.blocks - before;
    };
    const keysOf = (snapshot: number) =>
      send(channels.readPages, snapshot, [...Array(256).keys()])
        .filter(({ channel }) => channel === total.row)
        .map(({ fact }) => Number(fact[1]))
        .sort((a, b) => a - b);

    run();
    stepsOf(receiving, 1, 256);
    const keys = [...Array(others).keys()].filter((k) => !isInBucket0(k));
    const rows = [...keys, moved[0]].map((k) => [k, 1]);
    for (let page = 0; page * 1000 < rows.length; page++)
      send(total.stage, 1, page, false, rows.slice(page * 1000, (page + 1) * 1000));
    stepsOf(adopted, 1, 256);
    if (release.log !== noLog) run({ kind: 'timer', timer: 'report' });

    // The first key is in the checkpoint, and the later changes are not.
    send('take', moved[1]);
    const steps = [stepsOf(copying, 2)];
    expect(keysOf(6)).toEqual(moved.slice(0, 2));
    send('take', moved[0]);
    send('take', moved[2]);
    steps.push(stepsOf(released, 2));
    expect([keysOf(7), keysOf(8)]).toEqual([[moved[0], moved[2]], [moved[0]]]);
    steps.push(stepsOf(dropped, 2));
    stepsOf(receiving, 3);
    steps.push(stepsOf(adopted, 3));
    stepsOf(copying, 4);
    expect(keysOf(12)).toEqual([]);
    return steps;
  };

  const [few, many] = [stepsBeside(50), stepsBeside(5000)];
  for (const [index, steps] of many.entries()) expect(steps).toBeLessThan(1.2 * at(few, index));
});
