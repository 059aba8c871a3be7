/** Workloads that spread over members or have skewed keys, and their effect on predictions. */

import { expect, test } from 'vitest';
import { publishedModel } from '../../../cost-models/index.ts';
import { sum } from '../../../src/base/collections.ts';
import { Prng } from '../../../src/base/prng.ts';
import { Clients } from '../../../src/engine/sim/clients.ts';
import { measureWorkload } from '../../../src/engine/sim/profile/measure-workload.ts';
import { drawKey } from '../../../src/engine/sim/workload.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import type { Measured } from '../../../src/optimizer/extract/component-load.ts';
import { NO_WORK } from '../../../src/optimizer/extract/cost-model.ts';
import { predict } from '../../../src/optimizer/extract/predict.ts';
import { busiestShare } from '../../../src/optimizer/extract/skew.ts';
import { programOf } from '../../support/protocols.ts';

function replicas(to: string, keys = 'keys 100', role = 'replica'): Program {
  const text = `
role client external
role ${role}[3] { value@c(id, k) :~ get(c, id, k) }
channel get(c: client, id: int, k: int): client -> ${role}
channel value(id: int, k: int): ${role} -> client
workload { issue get(me, id, key) to ${to} until value(id, _) ${keys} clients 8 }
`;
  return programOf({ name: 'replicas.ir', text });
}

async function measured(program: Program): Promise<Measured> {
  const profile = await measureWorkload(program, { seed: 0, functions: {} });
  if (profile.kind === 'err') throw new Error(profile.error[0]?.message);
  return { program, profile: profile.value };
}

test.each([
  [100, 0.99],
  [100, 1],
  [5, 0.3],
  [1000, 2.5],
  [1, 10],
])('%d keys with exponent %d have the frequencies of their Zipf distribution', (keys, zipf) => {
  const prng = Prng.fromSeed(1);
  const drawn = Array.from({ length: 20_000 }, () => drawKey(keys, zipf, prng));
  const weights = Array.from({ length: keys }, (_, key) => (key + 1) ** -zipf);
  expect(drawn.every((key) => Number.isInteger(key) && key >= 0 && key < keys)).toBe(true);
  for (const upTo of [1, 2, 4, 50]) {
    const share = drawn.filter((key) => key < upTo).length / drawn.length;
    expect(Math.abs(share - sum(weights.slice(0, upTo)) / sum(weights))).toBeLessThan(0.01);
  }
});

test('both settings survive printing, and a role may be named `any`', () => {
  for (const program of [
    replicas('any replica', 'keys 1 zipf 0.5'),
    replicas('any', '', 'any'),
    replicas('any any', '', 'any'),
  ]) {
    expect(programOf({ name: 'replicas.ir', text: printProgram(program) })).toEqual(program);
  }
  expect(replicas('any', '', 'any').workload?.commands[0]?.toAny).toBeUndefined();
});

test('a command to any member starts at a random one, and is retried at the next', () => {
  const clients = new Clients(
    replicas('any replica'),
    { clients: 1, commands: 30 },
    Prng.fromSeed(0),
  );
  const attempts = Array.from({ length: 30 }, (_, id) =>
    [clients.issue(0, 0), clients.retry(0, id, 0)].map((each) => each?.destination).join(),
  );
  expect(new Set(attempts)).toEqual(new Set(['0,1', '1,2', '2,0']));
});

test('three members are predicted to be nearly three times as fast as one', async () => {
  const rate = async (to: string): Promise<number> =>
    predict(await measured(replicas(to)), publishedModel).prediction.throughput;
  const gain = (await rate('any replica')) / (await rate('replica'));
  expect(gain).toBeGreaterThan(2.6);
  expect(gain).toBeLessThanOrEqual(3);
});

test('skew and the number of keys limit the gain of partitioning', async () => {
  const gain = async (declared: string, partitions: number): Promise<number> => {
    const { get: keys = [] } = (await measured(replicas('replica', declared))).profile.keys;
    const load = {
      work: NO_WORK,
      functionTime: 0,
      arrivals: [{ channel: 'get', messages: 1, keys }],
    };
    return 1 / busiestShare(load, { get: [2] })(partitions);
  };
  expect(await gain('keys 100', 8)).toBeGreaterThan(7);
  expect(await gain('keys 100', 1000)).toBeLessThan(200);
  // Partition 0 of 8 gets 26 % of the commands, so the true gain is 3.8.
  expect(await gain('keys 100 zipf 0.99', 8)).toBeGreaterThan(3);
  expect(await gain('keys 100 zipf 0.99', 8)).toBeLessThan(4.2);
});
