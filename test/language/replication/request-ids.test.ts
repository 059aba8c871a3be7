/** A late reply must not match a request of a later run. */
import { expect, test } from 'vitest';
import { at } from '../../../src/base/assert.ts';
import { Cluster } from '../../../src/engine/sim/cluster.ts';
import { defaultDeployOptions, deploy } from '../../../src/engine/sim/deployment.ts';
import { load } from '../../engine/verify/support.ts';

const forgetful = load(`
role client external
role server sequential { value@c(id, k) :~ get(c, id, k) }
channel get(c: client, id: int, k: int): client -> server once
channel value(id: int, v: int): server -> client
`);

/** Starts the server, and returns the first id of the block that each nonce gets. */
function blocksFor(nonces: readonly number[]): readonly number[] {
  const cluster = new Cluster(deploy(forgetful, defaultDeployOptions));
  const firstIds: number[] = [];
  for (const nonce of nonces) {
    cluster.react(0, [{ kind: 'message', channel: 'session_open', fact: [0, nonce] }], {
      ticksMax: null,
      onTick: ({ sent }) => firstIds.push(...sent.map(({ fact }) => Number(fact[1]))),
    });
  }
  return firstIds;
}

test('a role without a disk hands out other ids after a restart, and consecutive ones within a run', () => {
  const runs = [0, 77, -5, Number.MAX_SAFE_INTEGER].map((nonce) => blocksFor([nonce, 9]));
  expect(new Set(runs.flat()).size).toBe(8);
  for (const blocks of runs) expect(at(blocks, 1) - at(blocks, 0)).toBe(2 ** 20);
});
