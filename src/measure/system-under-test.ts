/** A system under test: the processes of one program, together with their own load generator. */
import type { Program } from '../ir/program.ts';
import type { DeploymentOptions } from '../runtime/supervisor/deployment-options.ts';
import type { NodeView } from '../runtime/supervisor/state.ts';
import { Supervisor } from '../runtime/supervisor/supervisor.ts';
import { systemClock } from '../runtime/transport/sockets.ts';
import { LoadChild } from './load-child.ts';
import type { RetryPolicy } from './load-protocol.ts';
import type { Side } from './sides.ts';

export interface SystemOptions {
  readonly deployment: DeploymentOptions;
  readonly retryPolicy: RetryPolicy;
  /** The number of logical clients in the load generator. */
  readonly clients: number;
  /** The file that receives the client history, or null to record nothing. */
  readonly historyFile: string | null;
  /** Overrides the entry module of the load generator's process. */
  readonly loadEntry?: string;
}

export interface SystemUnderTest {
  readonly side: Side;
  readonly program: Program;
  readonly supervisor: Supervisor;
  readonly load: LoadChild;
}

/**
 * Starts the processes and the load generator. On failure, stops whatever was started and returns
 * an error message.
 */
export async function startSystem(
  side: Side,
  program: Program,
  options: SystemOptions,
): Promise<SystemUnderTest | string> {
  const { deployment, clients, retryPolicy, historyFile, loadEntry } = options;
  let supervisor: Supervisor;
  try {
    supervisor = new Supervisor(program, deployment);
  } catch (thrown) {
    const reason = thrown instanceof Error ? thrown.message : String(thrown);
    return `cannot use ${deployment.folder}: ${reason}`;
  }
  const problem = await supervisor.start();
  if (problem !== null) return `the ${side} program could not be started: ${problem.message}`;
  const load = new LoadChild({
    program,
    functionsFile: deployment.functionsFile,
    plan: supervisor.plan,
    clientsMax: deployment.clients,
    clients,
    addresses: supervisor.addresses,
    seed: deployment.seed,
    token: `bench ${side}`,
    single: deployment.batching === 'none',
    retryPolicy,
    historyFile,
    ...(loadEntry === undefined ? {} : { entry: loadEntry }),
    ...(deployment.execArgv === null ? {} : { execArgv: deployment.execArgv }),
  });
  const system = { side, program, supervisor, load };
  if (await load.ready()) return system;
  const message = load.failure ?? 'the load generator exited';
  await stopSystem(system);
  return message;
}

export async function stopSystem({ supervisor, load }: SystemUnderTest): Promise<void> {
  await load.stop();
  await supervisor.stop();
}

/** Kills all processes immediately, without a clean shutdown. */
export function killSystem({ supervisor, load }: SystemUnderTest): void {
  load.kill();
  supervisor.killAll();
}

/** How long to wait for the processes to report their status. */
const statusWaitMs = 3_000;

/**
 * Requests a fresh status from every process. A process that does not reply in time keeps its
 * previous status.
 */
export async function readNodes({
  supervisor,
}: Pick<SystemUnderTest, 'supervisor'>): Promise<readonly NodeView[]> {
  const before = supervisor.nodes.map(({ status }) => status);
  const isNew = (): boolean =>
    supervisor.nodes.every(({ status, phase }, at) => phase !== 'up' || status !== before[at]);
  supervisor.requestStatus();
  const until = systemClock.now() + statusWaitMs;
  while (!isNew() && systemClock.now() < until) await sleep(2);
  return supervisor.nodes;
}

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => {
    systemClock.after(ms, resolve);
  });
}

/**
 * Describes the first failure of a process or of the load generator. Returns null if there is none.
 */
export function failureOf({ supervisor, load, side }: SystemUnderTest): string | null {
  if (load.failure !== null) return load.failure;
  const [failed] = supervisor.failures;
  if (failed !== undefined) return `the ${side} program failed: ${failed.message}`;
  const died = supervisor.nodes.find(({ restarts }) => restarts > 0);
  return died === undefined
    ? null
    : `${died.identity.name} of the ${side} program died during the measurement`;
}
