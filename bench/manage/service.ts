/** A managed service of counters under `optimize run`, with the means to change and to damage it. */

import { type ChildProcessWithoutNullStreams as ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '../../src/service/client/client.ts';
import { connect, contactsIn, openDirectory } from '../../src/service/client/connect.ts';
import { Admin } from '../../src/service/manage/admin.ts';
import { readCredentials } from '../../src/service/wire/identity.ts';
import { counters } from '../../test/service/manage/support/programs.ts';

const cli = resolve('dist/src/tools/cli/main.js');

interface NodeEntry {
  readonly role: string;
  readonly member: number;
  readonly pid: number | null;
}

export class CounterService {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'compart-operations-'));
  /** What `run` has printed. */
  log = '';
  #run: ChildProcess | null = null;

  /** Optimizes a program for one batched group, and writes the plan `NAME.json`. */
  async plan(name: string, log: string, program: string = counters): Promise<void> {
    writeFileSync(join(this.folder, `on-${name}.ir`), program);
    await this.command(
      `on-${name}.ir --tolerate 1 --log ${log} --rules batch/commands --out ${name}.json`,
    );
  }

  spawn(line: string): ChildProcess {
    return spawn(process.execPath, [cli, ...line.split(' ')], { cwd: this.folder });
  }

  /** Resolves with the standard output. Rejects if the command fails. */
  async command(line: string): Promise<string> {
    const child = this.spawn(line);
    const [out, errors, [status]] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'close'),
    ]);
    if (status !== 0) throw new Error(`optimize ${line}: status ${status}\n${out}${errors}`);
    return out;
  }

  async start(line: string): Promise<void> {
    const from = this.log.length;
    this.#run = this.spawn(`run ${line} --folder data`);
    for (const stream of [this.#run.stdout, this.#run.stderr]) {
      stream.on('data', (chunk) => {
        this.log += chunk;
        writeFileSync(join(this.folder, 'run.log'), chunk, { flag: 'a' });
      });
    }
    while (!this.log.includes('logs and data', from)) {
      if (this.#run.exitCode !== null) throw new Error(this.log.slice(from));
      await sleep(100);
    }
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    if (this.#run?.kill(signal)) await once(this.#run, 'close');
  }

  async connect(): Promise<{ readonly admin: Admin; readonly client: Client }> {
    const peers = join(this.folder, 'data/peers.json');
    const identity = (name: string): string => join(this.folder, 'data/credentials/clients', name);
    const admin = new Admin(
      openDirectory(() => contactsIn(peers), readCredentials(identity('admin'))),
      Date.now,
    );
    const { service } = await admin.activeRelease(await admin.read());
    return {
      admin,
      client: await connect(service, {
        peers,
        credentials: identity('client'),
        timeoutMs: 300_000,
      }),
    };
  }

  /** Kills one of the replicas of a group. Returns false if that is not running. */
  killReplica(group: number, member: number, losesDisk = false): boolean {
    const folder = join(this.folder, 'data/groups', `g${group}`);
    try {
      const { nodes }: { nodes: NodeEntry[] } = JSON.parse(
        readFileSync(join(folder, 'deployment.json'), 'utf8'),
      );
      const { pid, role } = nodes[member] as NodeEntry;
      process.kill(pid ?? Number.NaN, 'SIGKILL');
      if (losesDisk)
        rmSync(join(folder, 'data', `${role}-${member}`), { recursive: true, maxRetries: 3 });
      return true;
    } catch {
      return false;
    }
  }

  get moves(): number {
    return this.log.match(/controller: moved/g)?.length ?? 0;
  }
}
