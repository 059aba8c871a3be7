/** The profile counts the writes that timers cause, and the model divides them among the commands. */

import { expect, test } from 'vitest';
import { nodeModel } from '../../../cost-models/index.ts';
import { defined } from '../../../src/base/assert.ts';
import { measureWorkload } from '../../../src/engine/sim/profile/measure-workload.ts';
import { withAmortizedCheckpoints } from '../../../src/optimizer/extract/checkpoints.ts';
import { roleLoads } from '../../../src/optimizer/extract/component-load.ts';
import { programOf } from '../../support/protocols.ts';

const valueBytes = 1000;

/** The journal erases its entries on a timer. The cache saves each client's last value on one. */
const text = `role client external
  role journal {
    durable relation entry(id: int, x: string)
    timer truncate every 500
    entry(id, x) :+ put(_, id, x)
    entry(id, x) :+ entry(id, x), !truncate()
    pass@n(c, id, x) :~ put(c, id, x), cache(n)
  }
  role cache sequential {
    relation last(c: client, x: string) key (c)
    durable relation saved(c: client, x: string)
    timer save every 500
    last(c, x) :+ pass(c, _, x)
    last(c, x) :+ last(c, x), !pass(c, _, _)
    saved(c, x) :+ save(), last(c, x)
    saved(c, x) :+ saved(c, x), !save()
    ok@c(id) :~ pass(c, id, _)
  }
  channel put(c: client, id: int, x: string): client -> journal
  channel pass(c: client, id: int, x: string): journal -> cache
  channel ok(id: int): cache -> client
  workload { issue put(me, id, bytes(${valueBytes})) to journal until ok(id) }`;
const program = programOf({ name: 'deferred.ir', text });

/** Returns how many times a role writes each value to disk, if every command takes this long elsewhere. */
async function copiesWritten(role: string, microseconds: number): Promise<number> {
  const found = await measureWorkload(program, { seed: 0, functions: {}, saturates: true });
  if (found.kind === 'err') throw new Error('the program runs');
  const model = { ...nodeModel, work: { ...nodeModel.work, toClient: microseconds } };
  const profile = withAmortizedCheckpoints(program, found.value, model);
  return defined(roleLoads({ program, profile }).get(role), role).work.recordByte / valueBytes;
}

test.each([0, 100_000])('a log writes and erases each entry, at %d µs a command', async (time) => {
  expect(await copiesWritten('journal', time)).toBeCloseTo(2, 1);
});

test('a checkpoint writes and erases the value of a slow command, but of few fast ones', async () => {
  expect(await copiesWritten('cache', 100_000)).toBeCloseTo(2, 1);
  expect(await copiesWritten('cache', 0)).toBeLessThan(0.3);
});
