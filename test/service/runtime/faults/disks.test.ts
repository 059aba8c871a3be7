/**
 * Disk faults under running processes: torn and corrupt logs, and lost, full or failing disks
 * (docs/explanations/testing.md#fault-injection).
 */
import { execFileSync } from 'node:child_process';
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import type { DeploymentOptions } from '../../../../src/service/runtime/supervisor/deployment-options.ts';
import { systemClock } from '../../../../src/service/wire/event-loop.ts';
import { compiledPath } from '../../../support/compiled.ts';
import { integration, soak } from '../../../support/tiers.ts';
import { type Engines, runningOn } from '../../dfir/support/binaries.ts';
import { paxosAs } from '../support/paxos.ts';
import { writtenLength } from './damage.ts';
import { FaultCluster, pause } from './fault-cluster.ts';
import { FaultyDisk } from './faulty-disk.ts';

const seed = 40;
const engineTiers = [
  ['node', soak],
  ['dfir', integration],
] as const;
const nodeEntry = compiledPath('src/service/runtime/host-process.ts');
let disk: FaultyDisk;
let current: FaultCluster | null = null;

beforeAll(() => {
  disk = new FaultyDisk();
});
afterEach(() => {
  current?.remove();
  current = null;
  disk.heal();
});

async function started(
  entry: string,
  settings: Partial<DeploymentOptions>,
  engines: Engines = 'node',
): Promise<FaultCluster> {
  const program = await paxosAs('original');
  const deployment = { ...settings, ...(await runningOn(engines, program)) };
  current = new FaultCluster({ program, entry, seed, clients: 12, network: false, deployment });
  await current.start();
  await current.progress();
  return current;
}

async function expectNoReplies(cluster: FaultCluster): Promise<void> {
  const since = systemClock.now();
  await pause(800);
  expect(cluster.audit.lastAnsweredIssueTime).toBeLessThan(since);
}

const failed = (cluster: FaultCluster, name: string) => (): boolean =>
  cluster.node(name).phase === 'failed';

test(
  `a failing or full disk stops its node, which acknowledges nothing that is not durable (seed ${seed})`,
  soak,
  async () => {
    const cluster = await started(disk.entry, {});
    disk.fail({ match: 'data/acceptor-0/', call: 'fdatasync', code: 'EIO' });
    await cluster.until(failed(cluster, 'acceptor:0'));
    await cluster.progress();
    disk.fail({ match: 'data/acceptor-1/', call: 'write', code: 'ENOSPC' });
    await cluster.until(failed(cluster, 'acceptor:1'));
    await expectNoReplies(cluster);
    expect(cluster.supervisor.failures).toEqual([
      { kind: 'disk', message: 'writing to disk failed: EIO: the disk failed' },
      { kind: 'disk', message: 'writing to disk failed: ENOSPC: the disk failed' },
    ]);
    // Once the disks work again, every acknowledged write is still there.
    disk.heal();
    await cluster.restartAll();
    await cluster.progress();
    expect(await cluster.finish()).toEqual([]);
  },
);

test(
  `no vote counts before it is on disk, and losing f replicas loses no acknowledged write (seed ${seed})`,
  soak,
  async () => {
    const cluster = await started(disk.entry, {});
    const killAll = (): void => {
      for (const { identity } of cluster.nodes) cluster.signal(identity.name, 'SIGKILL');
      disk.heal();
    };
    disk.fail({ match: 'data/acceptor-', call: 'write', code: 'stall' });
    await expectNoReplies(cluster);
    killAll();
    await cluster.progress();
    await cluster.until(() => cluster.isHealthy);

    // One replica executes everything and is then lost, so its writes survive only in the
    // acceptors' logs.
    for (const name of ['store:1', 'store:2']) cluster.signal(name, 'SIGSTOP');
    await cluster.progress();
    await cluster.progress();
    disk.fail({ match: 'data/store-0/', call: 'fdatasync', code: 'EIO' });
    await cluster.until(failed(cluster, 'store:0'));
    killAll();
    await cluster.progress();
    expect(await cluster.finish()).toEqual([]);
  },
);

/** Returns the newest log file of a member whose process is down. */
function logOf(cluster: FaultCluster, member: string): string {
  const folder = join(cluster.folder, 'data', member, member.replace(/\d+$/, '0'));
  const logs = readdirSync(folder).filter((file) => file.startsWith('log-'));
  return join(folder, logs.sort().at(-1) ?? '');
}

async function killAfterFlushes(cluster: FaultCluster, name: string): Promise<void> {
  await cluster.until(() => (cluster.node(name).status?.counters.flushes ?? 0) > 3);
  cluster.signal(name, 'SIGKILL');
  await cluster.until(() => cluster.node(name).phase === 'down');
}

/** Waits until a node that is down has either restarted or failed, and returns its phase. */
async function phaseAfterRestart(cluster: FaultCluster, name: string): Promise<string> {
  await cluster.until(() => ['up', 'failed'].includes(cluster.node(name).phase));
  return cluster.node(name).phase;
}

describe.each(engineTiers)('on %s', (engines, tier) => {
  test(
    `a torn write is discarded, and a corrupt log or an empty folder keeps its member down (seed ${seed})`,
    tier,
    async () => {
      const restart = { backoffMs: 400, backoffMaxMs: 400, healthyMs: 1 };
      const cluster = await started(nodeEntry, { restart }, engines);
      await killAfterFlushes(cluster, 'acceptor:0');
      const torn = logOf(cluster, 'acceptor-0');
      const bytes = readFileSync(torn);
      // Append the start of a record, as a torn write would leave it.
      appendFileSync(torn, bytes.subarray(8, 8 + 30));
      await cluster.until(() => cluster.isHealthy);
      expect(cluster.events.join('\n')).toContain(
        'acceptor:0 up: discarded a torn write: the last record',
      );
      await cluster.progress();

      await killAfterFlushes(cluster, 'acceptor:1');
      const damaged = logOf(cluster, 'acceptor-1');
      const whole = readFileSync(damaged);
      const middle = writtenLength(whole) >> 1;
      whole[middle] = (whole[middle] ?? 0) ^ 1;
      writeFileSync(damaged, whole);
      expect(await phaseAfterRestart(cluster, 'acceptor:1')).toBe('failed');
      await cluster.progress();

      await killAfterFlushes(cluster, 'store:0');
      rmSync(join(cluster.folder, 'data', 'store-0'), { recursive: true });
      expect(await phaseAfterRestart(cluster, 'store:0')).toBe('failed');
      await cluster.progress();
      expect(cluster.supervisor.failures).toEqual([
        {
          kind: 'log',
          message: expect.stringMatching(/store-0\/store-0 is empty, so the durable/),
        },
        {
          kind: 'log',
          message: expect.stringMatching(/acceptor-1\/acceptor-0\/log-\d+ is corrupt at byte \d+/),
        },
      ]);
      // The replica does not start empty after a restart of the whole deployment either.
      writeFileSync(damaged, withBitFlipped(whole, middle));
      await expect(cluster.restartAll()).rejects.toThrow(/store:0: .*is empty/);
      expect(cluster.violations()).toEqual([]);
    },
  );
});

function withBitFlipped(whole: Buffer, flipped: number): Buffer {
  const bytes = Buffer.from(whole);
  bytes[flipped] = (bytes[flipped] ?? 0) ^ 1;
  return bytes;
}

/**
 * Mounts a small file system and returns a function that unmounts it, or null if mounting is not
 * permitted.
 */
function mountSmallDisk(folder: string): (() => void) | null {
  mkdirSync(folder, { recursive: true });
  try {
    // The folder's copy of the program takes 60 kB of this, and a log's first reserve 256 KiB.
    const options = ['-t', 'tmpfs', '-o', 'size=384k', 'none', folder];
    execFileSync('mount', options, { stdio: 'ignore' });
    return () => execFileSync('umount', ['-l', folder], { stdio: 'ignore' });
  } catch {
    return null;
  }
}

test.for(['node', 'dfir'] as const)(
  `a full file system stops its %s process while the others continue (seed ${seed})`,
  integration,
  async (engines, context) => {
    const folder = mkdtempSync(join(tmpdir(), 'compart-full-'));
    const remove = mountSmallDisk(join(folder, 'data', 'acceptor-2'));
    try {
      if (remove === null) {
        context.skip('file systems cannot be mounted here');
        return;
      }
      const cluster = await started(nodeEntry, { folder }, engines);
      await cluster.until(failed(cluster, 'acceptor:2'));
      expect(cluster.supervisor.failures).toEqual([
        { kind: 'disk', message: expect.stringMatching(/no space left on device/i) },
      ]);
      await cluster.progress();
      expect(await cluster.finish()).toEqual([]);
    } finally {
      current?.remove();
      remove?.();
      rmSync(folder, { recursive: true, force: true });
    }
  },
);
