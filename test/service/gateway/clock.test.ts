/** The request ids of a gateway come from the log, so its wall clock does not matter. */

import { expect, onTestFinished, test, vi } from 'vitest';
import { freePort } from '../../support/ports.ts';
import { soak } from '../../support/tiers.ts';
import { freshFolder } from '../../tools/cli/support.ts';
import { start } from '../client/deployment.ts';

const token = 't';
const dayMs = 24 * 60 * 60 * 1000;

/** Starts a gateway for the deployment in `d`, with a wall clock that is `behindMs` behind. */
async function startGateway(program: string, behindMs: number) {
  const shift = `const now = Date.now; Date.now = () => now() - ${behindMs};`;
  vi.stubEnv('NODE_OPTIONS', `--import=data:text/javascript,${encodeURIComponent(shift)}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const address = `127.0.0.1:${await freePort()}`;
  const files = ['--peers', 'd/peers.json', '--credentials', 'd/credentials/clients/gateway-1'];
  const argv = ['gateway', program, ...files, '--listen', address, '--timeout', '120'];
  const { output, stop } = await start(argv, /listening/, token);
  const post = async (channel: string, body: object): Promise<unknown> => {
    const response = await fetch(`http://${address}/v1/${channel}`, {
      method: 'POST',
      headers: { authorization: `Bearer ${token}` },
      body: JSON.stringify(body),
    });
    return response.json();
  };
  const [, loggedTime = ''] = /"time":"([^"]+)"/.exec(output()) ?? [];
  return { post, stop, startedAt: Date.parse(loggedTime) };
}

test.each(['paxos.ir', 'raft.ir'])(
  '%s loses no write when its gateway restarts with the clock set back',
  soak,
  async (program) => {
    freshFolder();
    await start(['run', program, '--folder', 'd'], /store:2 /);
    const keys = Array.from({ length: 20 }, (_, k) => k);
    let previousStart = Number.POSITIVE_INFINITY;
    for (const days of [0, 1, 2]) {
      const { post, stop, startedAt } = await startGateway(program, days * dayMs);
      expect(startedAt).toBeLessThan(previousStart);
      previousStart = startedAt;
      const v = `${days} days behind`;
      const puts = await Promise.all(keys.map((k) => post('put', { k, v })));
      expect(puts).toEqual(keys.map(() => ({})));
      const gets = await Promise.all(keys.map((k) => post('get', { k })));
      expect(gets).toEqual(keys.map(() => ({ found: true, v })));
      expect(await stop()).toBe(0);
    }
  },
);
