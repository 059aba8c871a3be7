/**
 * Generates the program's workload for `run --clients`, with closed-loop clients in a child process.
 */

import { join } from 'node:path';
import { retryMsOf } from '../../../../engine/sim/workload.ts';
import { roleModelOf } from '../../../../engine/verify/history/role-model.ts';
import type { Program } from '../../../../language/ir/program.ts';
import { contactsIn } from '../../../../service/client/connect.ts';
import { LoadChild } from '../../../../service/measure/load-child.ts';
import type { HistoryVerdict } from '../../../../service/measure/load-protocol.ts';
import type { Running } from '../../../../service/runtime/supervisor/supervisor.ts';
import { systemClock } from '../../../../service/wire/event-loop.ts';
import { planHash } from '../../../../service/wire/plan-hash.ts';

export interface RunLoad {
  readonly answered: () => number;
  readonly retried: () => number;
  /** Up to date only after `close`. */
  readonly rejected: () => LoadChild['rejected'];
  /**
   * Waits briefly for outstanding commands, then stops the clients. Returns the verdict on their
   * history, or null if a sequential role is no model for it.
   */
  readonly close: () => Promise<HistoryVerdict | null>;
}

export interface RunLoadOptions {
  readonly program: Program;
  readonly clients: number;
  readonly seed: number;
  readonly functionsFile: string | null;
  readonly batching: 'tick' | 'none';
  readonly folder: string;
  /** True if the deployment has no earlier data and no other clients. */
  readonly isAlone: boolean;
}

const timeoutMs = 60_000;
/** The interval for refreshing addresses, which may change when a process restarts. */
const addressesMs = 500;
/** The time to wait for outstanding commands at the end. */
const lingerMs = 2_000;

/**
 * Resolves once the clients are connected or a node has failed for good. Resolves to null if the
 * program has no workload.
 */
export async function startLoad(
  supervisor: Running,
  options: RunLoadOptions,
): Promise<RunLoad | null> {
  const { program, clients, seed, functionsFile, batching } = options;
  const addresses = () => supervisor.nodes.map(({ address }) => address);
  if (program.workload === null || program.workload.commands.length === 0) return null;
  const found = options.isAlone && program.history === null ? roleModelOf(program) : null;
  const model = found?.kind === 'ok' ? found.value : null;
  const load = new LoadChild({
    program,
    functionsFile,
    plan: planHash(program),
    directory: contactsIn(join(options.folder, 'peers.json')),
    credentials: supervisor.credentials,
    clients,
    addresses: addresses(),
    seed,
    token: `load ${seed}`,
    single: batching === 'none',
    retryPolicy: { retryMs: retryMsOf(program), timeoutMs },
    records: model !== null,
    opensSessions: true,
  });
  let refresh: ReturnType<typeof setInterval> | undefined;
  let isStarted = false;
  await new Promise<void>((resolve) => {
    refresh = setInterval(() => {
      load.setAddresses(addresses());
      // Clients never connect to a node that faults in its first tick.
      if (supervisor.failures.length > 0) resolve();
    }, addressesMs);
    void load.ready().then(() => {
      isStarted = true;
      load.start({ kind: 'closed', clients, commands: null });
      resolve();
    });
  });
  return {
    answered: () => load.answered,
    retried: () => load.retried,
    rejected: () => load.rejected,
    close: async () => {
      clearInterval(refresh);
      if (!isStarted) {
        load.kill();
        return null;
      }
      const deadline = new Promise<void>((resolve) => void systemClock.after(lingerMs, resolve));
      await Promise.race([load.drain(), deadline]);
      await load.read();
      const hasRestarts = supervisor.nodes.some(({ restarts }) => restarts > 0);
      const isModel = model !== null && (model.isDurable || !hasRestarts);
      const history = isModel ? await load.check(join(options.folder, 'history.jsonl')) : null;
      await load.stop();
      return history;
    },
  };
}
