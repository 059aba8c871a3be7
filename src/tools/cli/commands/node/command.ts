/** `optimize node PLAN`: runs one process of a deployment, with no supervisor. */

import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { setFlagsFromString } from 'node:v8';
import { at, defined } from '../../../../base/assert.ts';
import { err, map, ok, type Result } from '../../../../base/result.ts';
import { roleSources } from '../../../../engine/exec/compile.ts';
import { wireTopology } from '../../../../engine/exec/topology.ts';
import { roleNamed } from '../../../../language/ir/schema.ts';
import { decodeRecord } from '../../../../service/manage/platform.ts';
import { programOf } from '../../../../service/manage/release.ts';
import { newLogger } from '../../../../service/runtime/logger.ts';
import { packSource } from '../../../../service/runtime/packed-source.ts';
import {
  type NodeFailure,
  type NodeSettings,
  serveNode,
  v8Flags,
} from '../../../../service/runtime/serve-node.ts';
import { type Lineage, programRecord } from '../../../../service/runtime/volume.ts';
import {
  type Credentials,
  fileNameOf,
  nodeIdentity,
  ownIdentities,
  readCredentials,
} from '../../../../service/wire/identity.ts';
import { LocalNetwork } from '../../../../service/wire/local-network.ts';
import { type Peers, parseAddress, parsePeers } from '../../../../service/wire/peers.ts';
import { planHash } from '../../../../service/wire/plan-hash.ts';
import { systemClock } from '../../../../service/wire/sockets.ts';
import type { Address } from '../../../../service/wire/stream.ts';
import { clausePlaces } from '../../../api/clause-places.ts';
import { attempt } from '../../../api/import-files.ts';
import type { Context } from '../../context.ts';
import { EXIT, type ExitStatus } from '../../exit-status.ts';
import { type Failure, inputError, reportFailure, unusable } from '../../failure.ts';
import { exists, readText } from '../../input/files.ts';
import { type RunnableOptions, readDeployable } from '../../input/read-program.ts';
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

/** Ends the process once the node has run, because its sockets would keep it alive. */
export async function nodeCommand(
  context: Context,
  file: string,
  flags: NodeFlags,
): Promise<ExitStatus> {
  const read = await readNode(context, file, flags);
  if (read.kind === 'err') return reportFailure(context.terminal, read.error, false);
  const { settings, peers } = read.value;
  setFlagsFromString(v8Flags);
  const logger = newLogger(settings.name, systemClock);
  const fail = ({ kind, message }: NodeFailure): never => {
    logger.error({ kind }, message);
    process.exit(failureStatus[kind]);
  };
  const stop = watchShutdown();
  const served = await serveNode(settings, {
    clock: systemClock,
    logger,
    network: new LocalNetwork(),
    defer: setImmediate,
    onChange: () => undefined,
    onFailed: fail,
  });
  if (served.kind === 'err') return fail(served.error);
  const { runner, isUnwitnessed } = served.value;
  if (isUnwitnessed && runner.status().starts === 1) {
    const advice =
      'no durable peer would notice if it replaced a lost one (docs/reference/runtime.md)';
    logger.warn({ folder: settings.folder }, `starting with an empty folder; ${advice}`);
  }
  runner.setPeers(Array.from(peers.values(), ({ address }) => address));
  await stop.requested;
  await served.value.stop();
  logger.info({}, 'stopped');
  process.exit(EXIT.yes);
}

async function readNode(
  context: Context,
  file: string,
  flags: NodeFlags,
): Promise<Result<{ settings: NodeSettings; peers: Peers }, Failure>> {
  const runtime = await readRuntimeFlags(flags);
  if (runtime.kind === 'err') return err(inputError(...runtime.error));
  const lineage = await readProgram(context, file, runtime.value);
  if (lineage.kind === 'err') return lineage;
  const { program } = lineage.value;
  const { nodes } = wireTopology(program, runtime.value.functions);
  const names = nodes.map(({ name }) => name);
  // Folders and pods are named without `:` and `/`, so that spelling is accepted too.
  const parsed = allParsed({
    name: oneOf('node', names.find((each) => fileNameOf(each) === flags.name) ?? flags.name, names),
    listen: optional(flags.listen, (text) => readAddress('--listen', text)),
    metrics: optional(flags.metrics, (text) => readAddress('--metrics', text)),
  });
  if (parsed.kind === 'err') return err(inputError(...parsed.error));
  const { name, listen, metrics } = parsed.value;
  const text = await readText(flags.peers);
  if (text.kind === 'err') return text;
  const peers = parsePeers(text.value.source.text, names);
  if (peers.kind === 'err') return unusable(flags.peers, peers.error, []);
  const folder = flags.credentials ?? join(dirname(flags.peers), 'credentials');
  const credentials = flags.insecure ? ok(null) : readNodeCredentials(folder, name);
  if (credentials.kind === 'err') {
    const help = exists(folder)
      ? `use nodes/${fileNameOf(name)} in the output of \`optimize credentials\`, or issue it again`
      : `make them once with \`optimize credentials ${file} --out ${folder}\`, or use --insecure`;
    return unusable(`the credentials in ${folder}`, credentials.error, [help]);
  }
  const own = defined(peers.value.get(name), 'the peers file lists every node');
  const role = defined(
    roleNamed(program, at(nodes, names.indexOf(name)).role),
    'a node has a role',
  );
  const settings: NodeSettings = {
    ...runtime.value,
    program,
    sources: roleSources(program, role, runtime.value.limits.exec).map(packSource),
    texts: programRecord(lineage.value),
    places: lineage.value.places,
    revokedFile: flags.revoked,
    plan: planHash(program),
    name,
    address: listen ?? own.address,
    metricsAddress: metrics ?? own.metrics,
    credentials: credentials.value,
    folder: flags.folder,
    expectsData: false,
    waitsForPeers: flags.waitForPeers === true,
  };
  return ok({ settings, peers: peers.value });
}

/** A controller gives its nodes the record of their group. */
async function readProgram(
  context: Context,
  file: string,
  options: RunnableOptions,
): Promise<Result<Lineage & Pick<NodeSettings, 'places'>, Failure>> {
  const record = file.endsWith('.group')
    ? attempt(() => decodeRecord(readFileSync(file)))
    : undefined;
  if (record === undefined) {
    return map(await readDeployable(context, file, options), (read) => ({
      ...read,
      places: clausePlaces(read.texts),
    }));
  }
  const program = programOf(record.release, record.identity);
  return ok({ program, original: program, steps: [], places: record.release.places });
}

/** Reads a node's credentials, and checks what every peer would otherwise reject without a reason. */
function readNodeCredentials(folder: string, name: string): Result<Credentials, string> {
  const own = join(folder, 'nodes', fileNameOf(name));
  try {
    const credentials = readCredentials(exists(own) ? own : folder, Date.now());
    createSecureContext(credentials);
    const identities = ownIdentities(credentials);
    if (!identities.includes(nodeIdentity(name))) {
      return err(`the certificate is for ${identities.join(', ')}, not for ${name}`);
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
