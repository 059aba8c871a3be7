/** `optimize node PLAN`: runs one node of a deployment, or all nodes of one host, with no supervisor. */

import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { setFlagsFromString } from 'node:v8';
import { at, defined } from '../../../../base/assert.ts';
import { err, map, ok, type Result } from '../../../../base/result.ts';
import { roleSources } from '../../../../engine/exec/compile.ts';
import type { ClausePlaces } from '../../../../engine/exec/fault.ts';
import { wireTopology } from '../../../../engine/exec/topology.ts';
import { roleNamed } from '../../../../language/ir/schema.ts';
import { decodeRecord } from '../../../../service/manage/platform.ts';
import { programOf } from '../../../../service/manage/release-program.ts';
import type { Logger } from '../../../../service/runtime/logger.ts';
import { newLogger } from '../../../../service/runtime/logger.ts';
import { metricsServer } from '../../../../service/runtime/metrics.ts';
import { packSource } from '../../../../service/runtime/packed-source.ts';
import {
  type NodeFailure,
  type NodeSettings,
  portFailure,
  type ServedNode,
  serveNode,
  v8Flags,
} from '../../../../service/runtime/serve-node.ts';
import type { Colocation } from '../../../../service/runtime/supervisor/colocation.ts';
import { type Lineage, programRecord } from '../../../../service/runtime/volume.ts';
import { defer, systemClock } from '../../../../service/wire/event-loop.ts';
import {
  type Credentials,
  fileNameOf,
  nodeIdentity,
  ownIdentities,
  readCredentials,
} from '../../../../service/wire/identity.ts';
import { LocalNetwork } from '../../../../service/wire/local-network.ts';
import { folderOfNode, type NamedHost, namedHosts } from '../../../../service/wire/named-hosts.ts';
import { type Peers, parseAddress, parsePeers } from '../../../../service/wire/peers.ts';
import { planHash } from '../../../../service/wire/plan-hash.ts';
import { bind } from '../../../../service/wire/sockets.ts';
import type { Address } from '../../../../service/wire/stream.ts';
import { clausePlaces } from '../../../api/clause-places.ts';
import { attempt } from '../../../api/import-files.ts';
import type { Context } from '../../context.ts';
import { EXIT, type ExitStatus } from '../../exit-status.ts';
import { type Failure, inputError, reportFailure, unusable } from '../../failure.ts';
import { exists, readText } from '../../input/files.ts';
import { colocationOf, type RunnableOptions, readDeployable } from '../../input/read-program.ts';
import { type RuntimeFlags, readRuntimeFlags } from '../../options/runtime.ts';
import { allParsed, badValue, oneOf, optional, type Parsed } from '../../options/values.ts';
import { watchShutdown } from '../../terminal/shutdown.ts';

interface NodeFlags extends RuntimeFlags {
  readonly name: string;
  readonly peers: string;
  readonly folder: string;
  readonly credentials?: string;
  readonly listen?: string;
  readonly metrics?: string;
  readonly revoked?: string;
  readonly waitForPeers?: boolean;
}

const failureStatus: Readonly<Record<NodeFailure['kind'], ExitStatus>> = {
  program: EXIT.no,
  limit: EXIT.unknown,
  disk: EXIT.environment,
  log: EXIT.environment,
  port: EXIT.environment,
  bug: EXIT.bug,
};

/** What one process runs. `metricsAddress` serves all its nodes. */
interface HostSettings {
  readonly name: string;
  readonly nodes: readonly NodeSettings[];
  readonly metricsAddress: Address | null;
  readonly peers: Peers;
}

/** Ends the process once its nodes have run, or one has failed. Their sockets would keep it alive. */
export async function nodeCommand(
  context: Context,
  file: string,
  flags: NodeFlags,
): Promise<ExitStatus> {
  const read = await readHost(context, file, flags);
  if (read.kind === 'err') return reportFailure(context.terminal, read.error, false);
  const { name, nodes, metricsAddress, peers } = read.value;
  setFlagsFromString(v8Flags);
  // Each node unlocks its folder when the process exits.
  process.setMaxListeners(0);
  const logger = newLogger(name, systemClock);
  const stop = watchShutdown();
  const network = new LocalNetwork();
  const served = new Map<string, ServedNode>();
  for (const settings of nodes) served.set(settings.name, await startNode(settings, network));
  if (metricsAddress !== null) {
    const sources = Array.from(served.values(), ({ registry, runner }) => ({
      registry,
      status: () => runner.status(),
    }));
    const bound = await bind(metricsServer(sources), metricsAddress);
    if (bound.kind === 'err') fail(logger, portFailure(metricsAddress, bound.error));
  }
  // The network of this process knows its nodes by the addresses that they listen on.
  const addresses = Array.from(
    peers,
    ([node, { address }]) => served.get(node)?.address ?? address,
  );
  for (const { runner } of served.values()) runner.setPeers(addresses);
  await stop.requested;
  await Promise.all(Array.from(served.values(), (node) => node.stop()));
  logger.info({}, 'stopped');
  process.exit(EXIT.yes);
}

function fail(logger: Logger, { kind, message }: NodeFailure): never {
  logger.error({ kind }, message);
  process.exit(failureStatus[kind]);
}

async function startNode(settings: NodeSettings, network: LocalNetwork): Promise<ServedNode> {
  const logger = newLogger(settings.name, systemClock);
  const served = await serveNode(settings, {
    clock: systemClock,
    logger,
    network,
    defer,
    onChange: () => undefined,
    onFailed: (failure) => fail(logger, failure),
  });
  if (served.kind === 'err') return fail(logger, served.error);
  const { runner, isUnwitnessed } = served.value;
  if (isUnwitnessed && runner.status().starts === 1) {
    const advice =
      'no durable peer would notice if it replaced a lost one (docs/reference/runtime.md)';
    logger.warn({ folder: settings.folder }, `starting with an empty folder; ${advice}`);
  }
  return served.value;
}

async function readHost(
  context: Context,
  file: string,
  flags: NodeFlags,
): Promise<Result<HostSettings, Failure>> {
  const runtime = await readRuntimeFlags(flags);
  if (runtime.kind === 'err') return err(inputError(...runtime.error));
  const lineage = await readProgram(context, file, runtime.value);
  if (lineage.kind === 'err') return lineage;
  const { program, colocation, places } = lineage.value;
  const topology = wireTopology(program, runtime.value.functions);
  const names = topology.nodes.map(({ name }) => name);
  const hosts = [
    ...names.map((name) => ({ name, nodes: [name] })),
    ...namedHosts(topology, colocation),
  ];
  // Folders and pods are named without `:` and `/`, so that spelling is accepted too.
  const wanted = names.find((each) => fileNameOf(each) === flags.name) ?? flags.name;
  const parsed = allParsed({
    name: oneOf(
      'node',
      wanted,
      hosts.map(({ name }) => name),
    ),
    listen: optional(flags.listen, (text) => readAddress('--listen', text)),
    metrics: optional(flags.metrics, (text) => readAddress('--metrics', text)),
  });
  if (parsed.kind === 'err') return err(inputError(...parsed.error));
  const { name, listen, metrics } = parsed.value;
  const host = defined(
    hosts.find((each) => each.name === name),
    'the name was checked',
  );
  const text = await readText(flags.peers);
  if (text.kind === 'err') return text;
  const peers = parsePeers(text.value.source.text, names);
  if (peers.kind === 'err') return unusable(flags.peers, peers.error, []);
  const folder = flags.credentials ?? join(dirname(flags.peers), 'credentials');
  const credentials = flags.insecure ? ok(null) : readHostCredentials(folder, host);
  if (credentials.kind === 'err') {
    const help = exists(folder)
      ? `use nodes/${fileNameOf(name)} in the output of \`optimize credentials\`, or issue it again`
      : `make them once with \`optimize credentials ${file} --out ${folder}\`, or use --insecure`;
    return unusable(`the credentials in ${folder}`, credentials.error, [help]);
  }
  const entryOf = (node: string) => defined(peers.value.get(node), 'the file lists every node');
  const nodes = host.nodes.map((node, place): NodeSettings => {
    const { role: roleName } = at(topology.nodes, names.indexOf(node));
    const role = defined(roleNamed(program, roleName), 'a node has a role');
    return {
      ...runtime.value,
      program,
      sources: roleSources(program, role, runtime.value.limits.exec).map(packSource),
      texts: programRecord(lineage.value),
      places,
      revokedFile: flags.revoked,
      plan: planHash(program),
      name: node,
      address: listen === null ? entryOf(node).address : shifted(listen, place),
      metricsAddress: null,
      credentials: credentials.value,
      folder: folderOfNode(flags.folder, host, node),
      expectsData: false,
      waitsForPeers: flags.waitForPeers === true,
    };
  });
  const metricsAddress = metrics ?? entryOf(at(host.nodes, 0)).metrics;
  return ok({ name, nodes, metricsAddress, peers: peers.value });
}

/** Returns the address of the node at this place of a host, given that of its first node. */
function shifted(first: Address, place: number): Address {
  if (first.kind === 'tcp') return { ...first, port: first.port + place };
  return place === 0 ? first : { ...first, path: `${first.path}.${place}` };
}

/** A controller gives its nodes the record of their group. */
async function readProgram(
  context: Context,
  file: string,
  options: RunnableOptions,
): Promise<Result<Lineage & { places: ClausePlaces; colocation: Colocation }, Failure>> {
  const record = file.endsWith('.group')
    ? attempt(() => decodeRecord(readFileSync(file)))
    : undefined;
  if (record === undefined) {
    return map(await readDeployable(context, file, options), (read) => ({
      ...read,
      places: clausePlaces(read.texts),
      colocation: colocationOf(read),
    }));
  }
  const program = programOf(record.release, record.identity);
  const { places } = record.release;
  return ok({ program, original: program, steps: [], places, ...record.hosts });
}

/** Reads a host's credentials, and checks what every peer would otherwise reject without a reason. */
function readHostCredentials(
  folder: string,
  { name, nodes }: NamedHost,
): Result<Credentials, string> {
  const own = join(folder, 'nodes', fileNameOf(name));
  try {
    const credentials = readCredentials(exists(own) ? own : folder, Date.now());
    createSecureContext(credentials);
    const identities = ownIdentities(credentials);
    const missing = nodes.find((node) => !identities.includes(nodeIdentity(node)));
    if (missing !== undefined) {
      return err(`the certificate is for ${identities.join(', ')}, not for ${missing}`);
    }
    return ok(credentials);
  } catch (thrown) {
    const { code, path, message } = thrown as NodeJS.ErrnoException;
    return err(code === 'ENOENT' ? `there is no ${path}` : message);
  }
}

function readAddress(flag: string, text: string): Parsed<Address> {
  const address = parseAddress(text);
  return address === null ? badValue(flag, text, 'HOST:PORT') : ok(address);
}
