/**
 * A fault-injection campaign: runs the replicated store under a random sequence of faults, with
 * clients that check every reply, until enough commands are acknowledged. Each fault heals before
 * the next one starts.
 */

import { rmSync } from 'node:fs';
import { Prng } from '../../src/base/prng.ts';
import { loadProgram } from '../../src/language/syntax/load.ts';
import { FaultCluster, pause } from '../../test/service/runtime/faults/fault-cluster.ts';
import { CLIENTS } from '../../test/service/runtime/faults/fault-network.ts';
import { compiledPath, compileSources } from '../../test/support/compiled.ts';
import { readSource } from '../shipped.ts';

export interface CampaignOptions {
  readonly file: string;
  readonly seed: number;
  readonly commands: number;
  readonly secondsMax: number;
  readonly clients: number;
  /** Only faults whose name contains this text are injected. */
  readonly only: string;
  readonly onLine: (line: string) => void;
}

export interface Campaign {
  readonly file: string;
  readonly seed: number;
  readonly seconds: number;
  readonly acknowledged: number;
  readonly retried: number;
  /** The number of injections of each fault. */
  readonly faults: Readonly<Record<string, number>>;
  /**
   * All safety violations: lost or repeated writes, divergent replies, or a history that is not
   * linearizable.
   */
  readonly wrong: readonly string[];
  readonly lost: number;
  readonly doubled: number;
  /** For each leader crash, the milliseconds until every client had a reply again. */
  readonly recoveryMs: readonly number[];
  readonly network: Readonly<Record<string, number>>;
  readonly residentMax: number;
  readonly restarts: number;
  /** The messages of processes that failed for good. */
  readonly failures: readonly string[];
}

interface Fault {
  readonly name: string;
  readonly run: (cluster: FaultCluster, prng: Prng, findings: Findings) => Promise<void>;
}

interface Findings {
  readonly recoveryMs: number[];
}

/** Guesses the leader: the proposer that has received the most messages. */
function leaderOf(cluster: FaultCluster): string {
  const proposers = cluster.nodes.filter(({ identity }) => identity.role === 'proposer');
  const received = proposers.map(({ status }) => status?.counters.received ?? 0);
  return proposers[received.indexOf(Math.max(...received))]?.identity.name ?? 'proposer:0';
}

const anyNode = (cluster: FaultCluster, prng: Prng): string =>
  prng.pick(cluster.nodes).identity.name;

function randomSplit(
  cluster: FaultCluster,
  prng: Prng,
): readonly [readonly number[], readonly number[]] {
  const member = prng.below(2);
  const minority = cluster.indexes(`proposer:${member}`, `acceptor:${member}`, `store:${member}`);
  const rest = cluster.nodes
    .map(({ identity }) => identity.index)
    .filter((at) => !minority.includes(at));
  return [minority, [CLIENTS, ...rest]];
}

async function partitionBriefly(
  cluster: FaultCluster,
  prng: Prng,
  how: 'both' | 'one-way',
): Promise<void> {
  const [minority, majority] = randomSplit(cluster, prng);
  cluster.network.partition(minority, majority, how);
  await pause(prng.between(200, 1500));
  cluster.network.heal();
}

const faults: readonly Fault[] = [
  {
    name: 'leader killed',
    run: async (cluster, _, { recoveryMs }) => {
      cluster.signal(leaderOf(cluster), 'SIGKILL');
      recoveryMs.push(await cluster.progress());
    },
  },
  {
    name: 'process killed',
    run: async (cluster, prng) => cluster.signal(anyNode(cluster, prng), 'SIGKILL'),
  },
  {
    name: 'two processes killed',
    run: async (cluster, prng) => {
      for (const name of [anyNode(cluster, prng), anyNode(cluster, prng)])
        cluster.signal(name, 'SIGKILL');
    },
  },
  {
    name: 'all processes killed',
    run: async (cluster) => {
      for (const { identity } of cluster.nodes) cluster.signal(identity.name, 'SIGKILL');
    },
  },
  {
    name: 'process stopped for a while',
    run: async (cluster, prng) => {
      const name = anyNode(cluster, prng);
      cluster.signal(name, 'SIGSTOP');
      await pause(prng.between(100, 1500));
      cluster.signal(name, 'SIGCONT');
    },
  },
  { name: 'partition', run: (cluster, prng) => partitionBriefly(cluster, prng, 'both') },
  { name: 'one-way partition', run: (cluster, prng) => partitionBriefly(cluster, prng, 'one-way') },
  {
    name: 'flapping partition',
    run: async (cluster, prng) => {
      const [minority, majority] = randomSplit(cluster, prng);
      for (let flap = 0; flap < 6; flap++) {
        cluster.network.partition(minority, majority, flap % 2 === 0 ? 'both' : 'one-way');
        await pause(prng.between(20, 120));
        cluster.network.heal();
        await pause(prng.between(20, 120));
      }
    },
  },
  {
    name: 'connections broken',
    run: async (cluster, prng) => {
      cluster.network.break(prng.pick(cluster.nodes).identity.index);
      cluster.network.break(CLIENTS);
    },
  },
  {
    name: 'loss, repetition and delay',
    run: async (cluster, prng) => {
      const loss = prng.below(20) / 100;
      cluster.network.disturb({ loss, duplication: 0.1, delayMs: 0, delayMaxMs: prng.below(15) });
      await pause(prng.between(500, 2000));
      cluster.network.disturb({});
    },
  },
  {
    name: 'process told to stop',
    run: async (cluster, prng) => cluster.signal(anyNode(cluster, prng), 'SIGTERM'),
  },
];

export async function campaign(options: CampaignOptions): Promise<Campaign> {
  const { file, seed, commands, secondsMax, clients, onLine } = options;
  const loaded = loadProgram(readSource(file));
  if (loaded.kind === 'err') throw new Error(`${file}: ${loaded.error[0]?.message}`);
  const { program } = loaded.value;
  const compiled = compileSources();
  const cluster = new FaultCluster({
    program,
    entry: compiledPath('src/service/runtime/host-process.ts', compiled),
    seed,
    clients,
    network: true,
    deployment: {},
  });
  const prng = Prng.fromSeed(seed);
  const counts: Record<string, number> = {};
  const recoveryMs: number[] = [];
  let residentMax = 0;
  const began = performance.now();
  const seconds = (): number => (performance.now() - began) / 1000;
  try {
    await cluster.start();
    await cluster.progress();
    while (cluster.audit.acknowledged < commands && seconds() < secondsMax) {
      const fault = prng.pick(faults.filter(({ name }) => name.includes(options.only)));
      counts[fault.name] = (counts[fault.name] ?? 0) + 1;
      const step = async (): Promise<void> => {
        await fault.run(cluster, prng, { recoveryMs });
        await cluster.until(() => cluster.isHealthy);
        await cluster.progress();
      };
      // Stop when a process fails for good. That is a finding, and a second one could block the
      // step forever.
      let isOver = false;
      const ended = step().finally(() => {
        isOver = true;
      });
      await Promise.race([
        ended,
        cluster.until(() => isOver || cluster.supervisor.failures.length > 0),
      ]);
      if (cluster.supervisor.failures.length > 0) break;
      await pause(prng.between(0, 1500));
      const resident = cluster.nodes.map(({ status }) => status?.residentBytes ?? 0);
      residentMax = Math.max(residentMax, ...resident);
      const { acknowledged, lost, doubled } = cluster.audit;
      onLine(
        `${seconds().toFixed(0).padStart(5)} s  ${String(acknowledged).padStart(8)} acknowledged, ${lost.length} lost, ${doubled.length} doubled   ${fault.name}`,
      );
    }
    const failures = cluster.supervisor.failures.map(({ message }) => message);
    const restarts = cluster.nodes.reduce((sum, each) => sum + each.restarts, 0);
    const wrong = failures.length > 0 ? cluster.violations() : await cluster.finish();
    const { acknowledged, retried, lost, doubled } = cluster.audit;
    return {
      file,
      seed,
      seconds: seconds(),
      acknowledged,
      retried,
      faults: counts,
      wrong,
      lost: lost.length,
      doubled: doubled.length,
      recoveryMs,
      network: { ...cluster.network.counts },
      residentMax,
      restarts,
      failures,
    };
  } finally {
    cluster.remove();
    rmSync(compiled, { recursive: true, force: true });
  }
}
