/** A system under test: the processes of one program, together with their own load generator. */
import { join } from 'node:path';
import type { Program } from '../../language/ir/program.ts';
import { type Contact, groupName } from '../client/catalog.ts';
import { contactsIn } from '../client/connect.ts';
import { colocate, HostPool } from '../runtime/supervisor/colocation.ts';
import type { DeploymentOptions } from '../runtime/supervisor/deployment-options.ts';
import type { NodeView } from '../runtime/supervisor/state.ts';
import { type Running, Supervisor } from '../runtime/supervisor/supervisor.ts';
import { systemClock } from '../wire/event-loop.ts';
import { planHash } from '../wire/plan-hash.ts';
import { LoadChild } from './load-child.ts';
import type { RetryPolicy } from './load-protocol.ts';

/** Creates the processes of a program. Throws if the folder is not writable or is in use. */
export type Launcher = (program: Program, deployment: DeploymentOptions) => Running;

export const launchFixed: Launcher = (program, deployment) => {
  const hostOf = program.hosts
    ? new HostPool(deployment).place(colocate(program))
    : deployment.hostOf;
  return new Supervisor(program, { ...deployment, hostOf });
};

export interface SystemOptions {
  readonly launch: Launcher;
  readonly deployment: DeploymentOptions;
  readonly retryPolicy: RetryPolicy;
  /** The number of logical clients in the load generator. */
  readonly clients: number;
  /** True if the client history is kept for a check. */
  readonly records: boolean;
  /** Kills all processes when it aborts. */
  readonly signal?: AbortSignal;
}

export interface SystemUnderTest {
  /** The name in messages, such as `the original`. */
  readonly name: string;
  readonly program: Program;
  readonly supervisor: Running;
  /** The groups of the directory. Empty for a fixed deployment. */
  readonly directory: readonly Contact[];
  readonly load: LoadChild;
}

/**
 * Starts the processes and the load generator. On failure, stops whatever was started and returns
 * an error message.
 */
export async function startSystem(
  name: string,
  program: Program,
  options: SystemOptions,
): Promise<SystemUnderTest | string> {
  const { deployment, clients, retryPolicy, records, signal } = options;
  let supervisor: Running;
  try {
    supervisor = options.launch(program, deployment);
  } catch (thrown) {
    const reason = thrown instanceof Error ? thrown.message : String(thrown);
    return `cannot use ${deployment.folder}: ${reason}`;
  }
  signal?.addEventListener('abort', () => supervisor.killAll());
  const problem = await supervisor.start();
  if (problem !== null) return `${name} could not be started: ${problem.message}`;
  if (signal?.aborted) {
    await supervisor.stop();
    return 'interrupted';
  }
  const directory = contactsIn(join(deployment.folder, 'peers.json'));
  const load = new LoadChild({
    program,
    functionsFile: deployment.functionsFile,
    plan: planHash(program),
    directory,
    credentials: supervisor.credentials,
    clients,
    addresses: supervisor.nodes.map(({ address }) => address),
    seed: deployment.seed,
    token: `bench ${name}`,
    single: deployment.batching === 'none',
    retryPolicy,
    records,
    opensSessions: false,
    ...(deployment.execArgv === null ? {} : { execArgv: deployment.execArgv }),
  });
  signal?.addEventListener('abort', () => load.kill());
  const system = { name, program, supervisor, directory, load };
  if (await load.ready()) return system;
  const message = load.failure ?? 'the load generator exited';
  await stopSystem(system);
  return message;
}

export async function stopSystem({ supervisor, load }: SystemUnderTest): Promise<void> {
  await load.stop();
  await supervisor.stop();
}

/** How long to wait for the processes to report their status. */
const statusWaitMs = 3_000;

/**
 * Requests a fresh status from every process. A process that does not reply in time keeps its
 * previous status. The nodes of the directory are left out, because the processes of the plan run them.
 */
export async function readNodes({
  supervisor,
  directory,
}: Pick<SystemUnderTest, 'supervisor' | 'directory'>): Promise<readonly NodeView[]> {
  const before = supervisor.nodes.map(({ status }) => status);
  const isNew = (): boolean =>
    supervisor.nodes.every(({ status, phase }, at) => phase !== 'up' || status !== before[at]);
  supervisor.requestStatus();
  const until = systemClock.now() + statusWaitMs;
  while (!isNew() && systemClock.now() < until) await sleep(2);
  const prefixes = directory.map(({ id }) => `${groupName(id)}/`);
  return supervisor.nodes.filter(({ identity }) =>
    prefixes.every((prefix) => !identity.name.startsWith(prefix)),
  );
}

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => {
    systemClock.after(ms, resolve);
  });
}

/**
 * Describes the first failure of a process or of the load generator. Returns null if there is none.
 */
export function failureOf({ supervisor, load, name }: SystemUnderTest): string | null {
  if (load.failure !== null) return load.failure;
  const [failed] = supervisor.failures;
  if (failed !== undefined) return `${name} failed: ${failed.message}`;
  const died = supervisor.nodes.find(({ restarts }) => restarts > 0);
  return died === undefined ? null : `${died.identity.name} of ${name} died during the measurement`;
}
