/**
 * Two-phase commit under process crashes: every transaction ends, with the same outcome at all
 * participants and its client.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { defaultDeploymentOptions } from '../../../../src/service/runtime/supervisor/deployment-options.ts';
import { Supervisor } from '../../../../src/service/runtime/supervisor/supervisor.ts';
import { systemClock } from '../../../../src/service/wire/event-loop.ts';
import { compiledPath } from '../../../support/compiled.ts';
import { root } from '../../../support/files.ts';
import { soak } from '../../../support/tiers.ts';
import { programOf } from '../support/values.ts';
import { CommitAudit, readDurableRelation } from './commit-audit.ts';
import { pause } from './fault-cluster.ts';

const seed = 31;
const clients = 12;
const nodeEntry = compiledPath('src/service/runtime/host-process.ts');
let current: CommitCluster | null = null;

afterEach(() => {
  current?.remove();
  current = null;
});

class CommitCluster {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'compart-commits-'));
  readonly supervisor: Supervisor;
  readonly audit: CommitAudit;

  constructor() {
    const text = readFileSync(join(root, 'protocols/2pc-recovery.ir'), 'utf8');
    const program = programOf(text, '2pc-recovery');
    this.supervisor = new Supervisor(program, {
      ...defaultDeploymentOptions,
      restart: { ...defaultDeploymentOptions.restart, backoffMs: 20, backoffMaxMs: 200 },
      clients,
      statusMs: 100,
      folder: this.folder,
      entry: nodeEntry,
      execArgv: [],
      seed,
    });
    this.audit = new CommitAudit(this.supervisor, clients, seed);
  }

  async start(): Promise<void> {
    const problem = await this.supervisor.start();
    if (problem !== null) throw new Error(problem.message);
    await this.audit.start();
  }

  kill(...names: readonly string[]): void {
    for (const { identity, pid } of this.supervisor.nodes) {
      if (pid !== null && names.includes(identity.name)) process.kill(pid, 'SIGKILL');
    }
  }

  get names(): readonly string[] {
    return this.supervisor.nodes.map(({ identity }) => identity.name);
  }

  get isHealthy(): boolean {
    return this.supervisor.nodes.every(
      ({ phase, status }) => phase === 'up' && status?.connected === true,
    );
  }

  /** Waits until every client has received a reply to a request issued after this call. */
  async progress(): Promise<void> {
    const began = systemClock.now();
    const before = this.audit.acknowledged;
    while (this.audit.acknowledged < before + 2 * clients || !this.audit.answeredSince(began)) {
      await pause(10);
    }
  }

  async untilHealthy(): Promise<void> {
    while (!this.isHealthy) await pause(10);
  }

  /** Waits for all replies, stops the deployment, and returns the violations found. */
  async finish(): Promise<readonly string[]> {
    this.audit.finish();
    while (!this.audit.isDone) await pause(10);
    const killed = await this.supervisor.stop();
    const applied = readDurableRelation(this.supervisor, this.folder, 'participant', 'applied');
    expect(applied.flat().length).toBeGreaterThan(0);
    return [...killed, ...this.audit.contradictions(applied)];
  }

  remove(): void {
    this.supervisor.killAll();
    this.audit.close();
    rmSync(this.folder, { recursive: true, force: true });
  }
}

async function started(): Promise<CommitCluster> {
  current = new CommitCluster();
  await current.start();
  await current.progress();
  return current;
}

test(
  `two-phase commit is atomic when processes are killed one or two at a time (seed ${seed})`,
  soak,
  async () => {
    const cluster = await started();
    for (const name of cluster.names) {
      cluster.kill(name);
      await cluster.progress();
      await cluster.untilHealthy();
    }
    cluster.kill('coordinator:0', 'participant:1');
    await cluster.progress();
    await cluster.untilHealthy();
    expect(cluster.supervisor.nodes.filter(({ restarts }) => restarts === 0)).toEqual([]);
    expect(await cluster.finish()).toEqual([]);
    const { commits, aborts } = cluster.audit.answers;
    expect(Math.min(commits, aborts)).toBeGreaterThan(0);
  },
);

test(
  `two-phase commit is atomic when all processes are killed at once, three times (seed ${seed})`,
  soak,
  async () => {
    const cluster = await started();
    for (let time = 0; time < 3; time++) {
      cluster.kill(...cluster.names);
      await cluster.progress();
      await cluster.untilHealthy();
    }
    expect(await cluster.finish()).toEqual([]);
  },
);
