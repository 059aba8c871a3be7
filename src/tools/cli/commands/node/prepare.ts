/** The part of `node` and `host` that needs the compiler. Its result is plain data. */

import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { at, defined } from '../../../../base/assert.ts';
import { memoized } from '../../../../base/memoized.ts';
import { err, map, ok, type Result } from '../../../../base/result.ts';
import { roleSources } from '../../../../engine/exec/compile.ts';
import type { ClausePlaces } from '../../../../engine/exec/fault.ts';
import { wireTopology } from '../../../../engine/exec/topology.ts';
import type { Role } from '../../../../language/ir/program.ts';
import { roleNamed } from '../../../../language/ir/schema.ts';
import { decodeRecord } from '../../../../service/manage/platform.ts';
import { programOf } from '../../../../service/manage/release-program.ts';
import { lacksDurableWitness } from '../../../../service/runtime/node/membership.ts';
import { callsEmbeddedCode } from '../../../../service/runtime/node-thread.ts';
import { packSource } from '../../../../service/runtime/packed-source.ts';
import type { StandaloneNode } from '../../../../service/runtime/standalone-host.ts';
import type { Colocation } from '../../../../service/runtime/supervisor/colocation.ts';
import { type Lineage, programRecord } from '../../../../service/runtime/volume.ts';
import {
  type Credentials,
  fileNameOf,
  nodeIdentity,
  ownIdentities,
  readCredentials,
} from '../../../../service/wire/identity.ts';
import { folderOfNode, type NamedHost, namedHosts } from '../../../../service/wire/named-hosts.ts';
import { parsePeers } from '../../../../service/wire/peers.ts';
import { planHash } from '../../../../service/wire/plan-hash.ts';
import type { Address } from '../../../../service/wire/stream.ts';
import { clausePlaces } from '../../../api/clause-places.ts';
import { attempt } from '../../../api/import-files.ts';
import type { Context } from '../../context.ts';
import type { ExitStatus } from '../../exit-status.ts';
import { type Failure, inputError, reportFailure, unusable } from '../../failure.ts';
import { exists, readText } from '../../input/files.ts';
import { colocationOf, type RunnableOptions, readDeployable } from '../../input/read-program.ts';
import { type RuntimeFlags, readRuntimeFlags } from '../../options/runtime.ts';
import { allParsed, oneOf, optional, readAddress } from '../../options/values.ts';

export interface NodeFlags extends RuntimeFlags {
  readonly name: string;
  readonly peers: string;
  readonly folder: string;
  readonly credentials?: string;
  readonly listen?: string;
  readonly metrics?: string;
  readonly revoked?: string;
  readonly waitForPeers?: boolean;
}

/** What one process runs. `metricsAddress` serves all its nodes. */
export interface HostSettings {
  readonly name: string;
  readonly nodes: readonly StandaloneNode[];
  readonly metricsAddress: Address | null;
}

/** Resolves with the exit status if it has reported a failure. */
export async function prepare(
  context: Context,
  file: string,
  flags: NodeFlags,
): Promise<HostSettings | ExitStatus> {
  const read = await readHost(context, file, flags);
  return read.kind === 'ok' ? read.value : reportFailure(context.terminal, read.error, false);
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
  const { functions: _, ...options } = runtime.value;
  const common = {
    ...options,
    program,
    texts: programRecord(lineage.value),
    places,
    revokedFile: flags.revoked,
    plan: planHash(program),
    metricsAddress: null,
    credentials: credentials.value,
    expectsData: false,
    waitsForPeers: flags.waitForPeers === true,
  };
  const sourcesOf = memoized((role: Role) =>
    roleSources(program, role, options.limits.exec).map(packSource),
  );
  const addresses = names.map((node) => entryOf(node).address);
  const nodes = host.nodes.map((node, place): StandaloneNode => {
    const identity = at(topology.nodes, names.indexOf(node));
    const role = defined(roleNamed(program, identity.role), 'a node has a role');
    const knownAs = entryOf(node).address;
    return {
      settings: {
        ...common,
        sources: sourcesOf(role),
        name: node,
        address: listen === null ? knownAs : shifted(listen, place),
        knownAs,
        folder: folderOfNode(flags.folder, host, node),
      },
      peers: addresses,
      needsThread: callsEmbeddedCode(program, role),
      isUnwitnessed: lacksDurableWitness(topology, identity),
    };
  });
  const metricsAddress = metrics ?? entryOf(at(host.nodes, 0)).metrics;
  return ok({ name, nodes, metricsAddress });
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
