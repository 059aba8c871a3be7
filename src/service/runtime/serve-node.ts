/**
 * Connects a node of a host to real sockets, a folder and a metrics port.
 */

import type { Registry } from 'prom-client';
import { at, defined } from '../../base/assert.ts';
import { Prng } from '../../base/prng.ts';
import { err, map, ok, type Result } from '../../base/result.ts';
import type { ClausePlaces } from '../../engine/exec/fault.ts';
import { linkRole } from '../../engine/exec/link.ts';
import { memberCount, wireTopology } from '../../engine/exec/topology.ts';
import type { Program } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import { type Credentials, ownIdentities, revocationReader } from '../wire/identity.ts';
import type { LocalNetwork } from '../wire/local-network.ts';
import { bind, dialer, listenAt, wallClockMs } from '../wire/sockets.ts';
import { type Address, type Clock, printAddress } from '../wire/stream.ts';
import { lockFolder } from './folder-lock.ts';
import { importFunctions } from './functions-file.ts';
import type { RuntimeLimits } from './limits.ts';
import { type Disk, folderDisk } from './log/disk.ts';
import type { Durability } from './log/durable-log.ts';
import type { Logger } from './logger.ts';
import { addExpiry, nodeMetrics } from './metrics.ts';
import type { Batching } from './node/dispatcher.ts';
import { NodeRunner, orSystemError, type RunnerFailure } from './node/runner.ts';
import { type PackedSource, unpackSource } from './packed-source.ts';
import { type CallWatch, guardedFunctions } from './runaway-calls.ts';
import { reportFault } from './status.ts';
import { type ProgramRecord, writeRecord } from './volume.ts';

/** The settings of V8 that a node makes when it starts. */
export const v8Flags: string = [
  // By default V8 lets garbage accumulate for several hundred thousand commands, which inflates
  // resident memory. With a much smaller value, a growing log is traced again and again.
  '--heap-growing-percent=100',
  // A fast path exceeds the budget for inlining. Its hashes and overflow checks must count as small.
  '--max-inlined-bytecode-size-small=60',
].join(' ');

/** Which node to run, and how. This is plain data, which a supervisor can send to a process. */
export interface NodeSettings {
  readonly program: Program;
  /** The texts that are kept in the folder, and the plan hash. */
  readonly texts: ProgramRecord;
  readonly plan: string;
  readonly name: string;
  readonly places: ClausePlaces;
  /** The result of `roleSources` for the node's role and `limits`. */
  readonly sources: readonly PackedSource[];
  /** Path of the module that implements the external functions, or null if there is none. */
  readonly functionsFile: string | null;
  /** The number of clients that a clause finds when it lists an external role without a size. */
  readonly clients: number;
  readonly batching: Batching;
  readonly durability: Durability;
  readonly limits: RuntimeLimits;
  readonly seed: number;
  /** The addresses to listen on. Port 0 selects any free port. */
  readonly address: Address;
  readonly metricsAddress: Address | null;
  /** The address at which its peers dial it, if that differs from `address`. */
  readonly knownAs?: Address;
  /** Null accepts anyone, without encryption. */
  readonly credentials: Credentials | null;
  /** The file that lists the revoked certificates, if there is one. */
  readonly revokedFile?: string | undefined;
  readonly folder: string;
  /** See `RunnerOptions.expectsData`. */
  readonly expectsData: boolean;
  /** See `RunnerOptions.waitsForPeers`. */
  readonly waitsForPeers?: boolean;
}

export interface NodeFailure {
  readonly kind: RunnerFailure | 'port' | 'bug';
  readonly message: string;
}

export interface NodeEnvironment {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Connects the nodes of this process. */
  readonly network: LocalNetwork;
  readonly defer: (call: () => void) => void;
  /** Called when the node's readiness or its links may have changed. */
  readonly onChange: () => void;
  /** Called when the node has stopped for good. It keeps its folder and ports until `stop`. */
  readonly onFailed: (failure: NodeFailure) => void;
  /** Counts only for a node that calls embedded code, which has a thread of its own. */
  readonly watch: CallWatch;
}

export interface ServedNode {
  /** Starts once it is told its peers. */
  readonly runner: NodeRunner;
  readonly address: Address;
  readonly metricsAddress: Address | null;
  readonly registry: Registry;
  /** Stops gracefully, and releases the folder and the ports. Call it only once. */
  readonly stop: () => Promise<void>;
}

/** The time that the sockets of a stopped node get to send its last replies. */
const lingerMs = 20;

/** Undoes one step of a node's start. */
type Cleanup = () => void | Promise<void>;

/** Recovers the node and starts to listen. After a failure, its folder and ports are free again. */
export async function serveNode(
  settings: NodeSettings,
  environment: NodeEnvironment,
): Promise<Result<ServedNode, NodeFailure>> {
  const cleanups: Cleanup[] = [];
  const stop = async (): Promise<void> => {
    for (const cleanup of cleanups.toReversed()) await cleanup();
  };
  const started = await start(settings, environment, cleanups);
  if (started.kind === 'err') await stop();
  const linger = () => new Promise<void>((resolve) => environment.clock.after(lingerMs, resolve));
  return map(started, (node) => ({ ...node, stop: () => stop().then(linger) }));
}

async function start(
  settings: NodeSettings,
  environment: NodeEnvironment,
  cleanups: Cleanup[],
): Promise<Result<Omit<ServedNode, 'stop'>, NodeFailure>> {
  const { program, name, limits, credentials, folder } = settings;
  const { logger, network } = environment;
  const functions = await importFunctions(settings.functionsFile);
  const topology = wireTopology(program, functions);
  const identity = defined(
    topology.nodes.find((node) => node.name === name),
    'the plan has this node',
  );
  let disk: Disk;
  try {
    disk = folderDisk(folder);
    const unlock = lockFolder(folder);
    // A host has any number of nodes.
    process.setMaxListeners(0).on('exit', unlock);
    cleanups.push(unlock, () => void process.off('exit', unlock));
  } catch (thrown) {
    const reason = thrown instanceof Error ? thrown.message : String(thrown);
    return err({ kind: 'log', message: `cannot use ${folder}: ${reason}` });
  }
  const onFault = (fault: string): void =>
    reportFault({ counters: runner.status().counters, logger }, fault);
  const role = defined(roleNamed(program, identity.role), 'the plan has this role');
  const linking = {
    limits: limits.exec,
    measure: false,
    functions: { ...guardedFunctions(program, disk, onFault, environment.watch), ...functions },
    members: (each: string) => memberCount(program, each, settings.clients),
  };
  const code = linkRole(program, role, linking, (_, variant) =>
    unpackSource(at(settings.sources, variant)),
  );
  const { registry, timings, server } = nodeMetrics(name, () => runner.status());
  if (credentials !== null) addExpiry(registry, credentials);
  const opened = NodeRunner.open({
    ...settings,
    ...environment,
    topology,
    identity,
    code,
    disk,
    timings,
    dial: network.dialer(dialer(credentials), credentials && ownIdentities(credentials)),
    prng: Prng.fromSeed(settings.seed + identity.index),
    wallClockMs: () => Math.round(wallClockMs()),
    onFailed: (kind, message) => environment.onFailed({ kind, message }),
  });
  if (opened.kind === 'err') return err({ kind: 'log', message: opened.error });
  const runner: NodeRunner = opened.value;
  cleanups.push(() => new Promise((resolve) => runner.stop(resolve)));
  const recorded = orSystemError(disk, () => ok(writeRecord(disk, settings.texts)));
  if (recorded.kind === 'err') return err({ kind: 'disk', message: recorded.error });
  if (runner.truncated !== null) logger.warn({ at: runner.truncated }, 'discarded a torn write');
  const onUnauthenticated = (reason: string): void => {
    const { refused } = runner.status().counters;
    refused.unauthenticated = (refused.unauthenticated ?? 0) + 1;
    logger.warn({ reason }, 'a TLS handshake failed');
  };
  // The wait can be long, because a new connection displaces one that is stuck in its handshake.
  const listening = { credentials, handshakeMs: 30_000, handshakesMax: limits.connectionsMax };
  const readRevoked =
    settings.revokedFile === undefined ? undefined : revocationReader(settings.revokedFile);
  const listener = await listenAt(
    settings.address,
    { ...listening, readRevoked, onUnauthenticated },
    runner.accept,
  );
  if (listener.kind === 'err') return err(portFailure(settings.address, listener.error));
  const { address } = listener.value;
  cleanups.push(listener.value.close, network.listen(settings.knownAs ?? address, runner.accept));
  let { metricsAddress } = settings;
  if (metricsAddress !== null) {
    const bound = await bind(server, metricsAddress);
    if (bound.kind === 'err') return err(portFailure(metricsAddress, bound.error));
    metricsAddress = bound.value.address;
    cleanups.push(bound.value.close, () => server.closeAllConnections());
  }
  const metrics = metricsAddress && printAddress(metricsAddress);
  logger.info({ address: printAddress(address), metrics, tls: credentials !== null }, 'listening');
  return ok({ runner, address, metricsAddress, registry });
}

export function portFailure(address: Address, code: string): NodeFailure {
  const problem = code === 'EADDRINUSE' ? 'is taken by another process' : 'cannot be listened on';
  return { kind: 'port', message: `${printAddress(address)} ${problem} (${code})` };
}
