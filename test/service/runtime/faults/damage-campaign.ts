/**
 * Damages the folder of one of two real processes, again and again, and looks for lost writes.
 *
 * A put is acknowledged once both processes have stored it, and a check asks each of them what it
 * has. No quorum can hide a node that has forgotten something.
 */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { at, defined } from '../../../../src/base/assert.ts';
import { Prng } from '../../../../src/base/prng.ts';
import { defaultRuntimeLimits } from '../../../../src/service/runtime/limits.ts';
import type { DeploymentOptions } from '../../../../src/service/runtime/supervisor/deployment-options.ts';
import { type Engines, runningOn } from '../../dfir/support/binaries.ts';
import { isAlive, TestCluster } from '../support/cluster.ts';
import { programOf } from '../support/values.ts';
import { type Damage, damages, replaceFolder } from './damage.ts';
import { pause } from './fault-cluster.ts';

const mirror = programOf(`
role client external
role front {
  durable relation item(n: int, v: string)
  relation waiting(c: client, id: int, n: int, v: string)
  item(n, v) :+ put(_, _, n, v)
  persist item
  waiting(c, id, n, v) :+ put(c, id, n, v)
  copy@b(c, id, n, v) :~ waiting(c, id, n, v), stable item(n, v), back(b)
  done@c(id, n) :~ copied(c, id, n)
  has(count<n>, c, id, last) :- check(c, id, last), item(n, _), n <= last
  tally@b(c, id, last, found) :~ has(found, c, id, last), back(b)
  hasAny(c, id) :- has(_, c, id, _)
  done@c(id, 0) :~ check(c, id, _), !hasAny(c, id)
}
role back {
  durable relation item(n: int, v: string)
  relation waiting(c: client, id: int, n: int, v: string)
  item(n, v) :+ copy(_, _, n, v)
  persist item
  waiting(c, id, n, v) :+ copy(c, id, n, v)
  copied@f(c, id, n) :~ waiting(c, id, n, v), stable item(n, v), front(f)
  has(count<n>, c, id) :- tally(c, id, last, _), item(n, _), n <= last
  copied@f(c, id, if a < b then a else b) :~ tally(c, id, _, a), has(b, c, id), front(f)
  copied@f(c, id, 0) :~ tally(c, id, _, _), !has(_, c, id), front(f)
}
channel put(c: client, id: int, n: int, v: string): client -> front
channel check(c: client, id: int, last: int): client -> front
channel copy(c: client, id: int, n: int, v: string): front -> back
channel tally(c: client, id: int, last: int, found: int): front -> back
channel copied(c: client, id: int, n: int): back -> front
channel done(id: int, n: int): front -> client
`);

const roles = ['front', 'back'];
/** A new deployment begins after this many faults, so that logs stay short and get compacted. */
const faultsPerDeployment = 20;

export type Outcome =
  /** The node has refused its own folder. */
  | 'local'
  /** The other node has refused it. */
  | 'peer'
  /** The node has started, and has every acknowledged write. */
  | 'intact'
  | 'lost'
  /** A node that had lost nothing has refused to start. */
  | 'false alarm';

export interface Injection {
  readonly damage: string;
  /** The node, the place, and the message of a refusal. */
  readonly detail: string;
  readonly outcome: Outcome;
}

export interface DamageOptions {
  readonly engines: Engines;
  /** Path of the entry module of Node.js processes. */
  readonly entry: string;
  readonly faults: number;
  readonly seed: number;
}

/** Injects the kinds of damage round-robin. The seed fixes all choices, but not the schedule. */
export async function damageCampaign(options: DamageOptions): Promise<readonly Injection[]> {
  const prng = Prng.fromSeed(options.seed);
  const engines = await runningOn(options.engines, mirror);
  const injections: Injection[] = [];
  while (injections.length < options.faults) {
    const deployment = new MirrorDeployment(options.entry, engines, prng);
    try {
      await deployment.begin();
      const end = Math.min(options.faults, injections.length + faultsPerDeployment);
      while (injections.length < end) {
        const injection = await deployment.inject(at(damages, injections.length % damages.length));
        injections.push(injection);
        if (injection.outcome === 'lost') break;
      }
    } finally {
      deployment.remove();
    }
  }
  return injections;
}

class MirrorDeployment {
  readonly #root = mkdtempSync(join(tmpdir(), 'compart-damage-'));
  readonly #entry: string;
  readonly #options: Partial<DeploymentOptions>;
  readonly #prng: Prng;
  #cluster: TestCluster | null = null;
  #acknowledged = 0;
  #requests = 0;
  #copies = 0;

  constructor(entry: string, engines: Partial<DeploymentOptions>, prng: Prng) {
    this.#entry = entry;
    this.#prng = prng;
    this.#options = {
      ...engines,
      folder: join(this.#root, 'run'),
      isSecure: false,
      startMs: 300_000,
      durability: prng.pick(['group', 'group', 'each', 'none'] as const),
      limits: { ...defaultRuntimeLimits, logBytesMax: 2048 },
    };
  }

  async begin(): Promise<void> {
    const refusal = await this.#start();
    if (refusal !== null) throw new Error(refusal);
    await this.#writeAndStop();
  }

  /** Damages one folder and starts both nodes. Leaves the deployment stopped and undamaged. */
  async inject(damage: Damage): Promise<Injection> {
    const prng = this.#prng;
    const role = prng.pick(roles);
    const folder = join(this.#root, 'run', 'data', `${role}-0`, `${role}-0`);
    // Half of the copies are from the last run, which only the marks of the peer give away.
    const age = prng.below(2) === 0 ? 0 : prng.below(this.#copies);
    const oldCopy = join(this.#root, `copy-${this.#copies - age}`, `${role}-0`, `${role}-0`);
    const place = damage.apply({ folder, oldCopy, prng });
    const refusal = await this.#start();
    const detail = `${role}, ${place}: ${refusal ?? 'started'}`;
    const result = (outcome: Outcome): Injection => ({ damage: damage.name, detail, outcome });
    if (refusal === null) {
      const found = await this.#call('check', this.#acknowledged);
      if (found !== this.#acknowledged) return result('lost');
      await this.#writeAndStop();
      return result('intact');
    }
    replaceFolder(join(this.#root, 'run'), join(this.#root, 'undamaged'));
    if (damage.isHarmless || !refusal.startsWith(`${role}: `)) return result('false alarm');
    return result(/has seen|knew this node/.test(refusal) ? 'peer' : 'local');
  }

  remove(): void {
    this.#cluster?.remove();
    rmSync(this.#root, { recursive: true, force: true, maxRetries: 5 });
  }

  /** Returns the message of the node that stays down, or null. */
  async #start(): Promise<string | null> {
    this.#cluster?.remove();
    // The record of `run` would notice an empty folder. A cluster has only the nodes' own folders.
    rmSync(join(this.#root, 'run', 'deployment.json'), { force: true });
    this.#cluster = new TestCluster(mirror, this.#entry, this.#options);
    return this.#cluster.start().then(
      () => null,
      (thrown: Error) => thrown.message,
    );
  }

  /** Takes a copy between some puts, and then stops both nodes, cleanly or with SIGKILL. */
  async #writeAndStop(): Promise<void> {
    const cluster = defined(this.#cluster, 'a cluster');
    const pids = roles.map((role) => cluster.pidOf(role));
    await this.#put(this.#prng.below(6));
    for (const pid of pids) process.kill(pid, 'SIGSTOP');
    this.#copies += 1;
    const data = join(this.#root, 'run', 'data');
    cpSync(data, join(this.#root, `copy-${this.#copies}`), { recursive: true });
    for (const pid of pids) process.kill(pid, 'SIGCONT');
    await this.#put(1 + this.#prng.below(6));
    if (this.#prng.below(2) === 0) cluster.supervisor.killAll();
    await cluster.stop();
    while (pids.some(isAlive)) await pause(5);
    replaceFolder(join(this.#root, 'undamaged'), join(this.#root, 'run'));
  }

  async #put(count: number): Promise<void> {
    for (let put = 0; put < count; put++) {
      await this.#call('put', this.#acknowledged + 1, 'x'.repeat(this.#prng.below(900)));
      this.#acknowledged += 1;
    }
  }

  async #call(channel: string, ...columns: readonly (number | string)[]): Promise<unknown> {
    const id = ++this.#requests;
    const request = { channel, fact: [0, id, ...columns], members: 1 };
    const reply = await defined(this.#cluster, 'a cluster').request(request, {
      channel: 'done',
      client: 0,
      id,
    });
    return reply[1];
  }
}
