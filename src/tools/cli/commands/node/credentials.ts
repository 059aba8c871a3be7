/** `optimize credentials PLAN`: issues the certificates of a deployment. */

import { join } from 'node:path';
import { counted } from '../../../../base/counted.ts';
import { ok } from '../../../../base/result.ts';
import { memberCount, type Topology, wireTopology } from '../../../../engine/exec/topology.ts';
import { clientRoles } from '../../../../language/ir/schema.ts';
import { Authority, defaultClients, operatorIds } from '../../../../service/runtime/authority.ts';
import type { ClientRange } from '../../../../service/wire/identity.ts';
import { namedHosts } from '../../../../service/wire/named-hosts.ts';
import type { Context } from '../../context.ts';
import { EXIT, type ExitStatus } from '../../exit-status.ts';
import { inputError, reportFailure } from '../../failure.ts';
import { writeFailure } from '../../input/files.ts';
import { colocationOf, readWithTypes } from '../../input/read-program.ts';
import {
  allParsed,
  badValue,
  type Parsed,
  readInteger,
  readSettings,
} from '../../options/values.ts';
import { table } from '../../terminal/layout.ts';

interface CredentialsFlags {
  readonly out: string;
  readonly identity: readonly string[];
  readonly days: string;
  readonly clientIds: string;
  readonly set: readonly string[];
}

type Identities = ReadonlyMap<string, readonly ClientRange[]>;

export async function credentialsCommand(
  context: Context,
  file: string,
  flags: CredentialsFlags,
): Promise<ExitStatus> {
  const { terminal } = context;
  const parsed = allParsed({
    days: readInteger('--days', flags.days, 1, 3650),
    clients: readInteger('--client-ids', flags.clientIds, 1, 10_000_000),
    set: readSettings(flags.set),
  });
  if (parsed.kind === 'err') return reportFailure(terminal, inputError(...parsed.error), false);
  const { days, clients, set } = parsed.value;
  const read = await readWithTypes(context, file, set);
  if (read.kind === 'err') return reportFailure(terminal, read.error, false);
  const topology = wireTopology(read.value.program, {});
  const identities = readIdentities(flags.identity, topology, clients);
  if (identities.kind === 'err')
    return reportFailure(terminal, inputError(...identities.error), false);
  const folder = flags.out;
  const hosts = namedHosts(topology, colocationOf(read.value));
  try {
    const authority = await Authority.open({ folder, nowMs: Date.now(), days });
    for (const { name } of topology.nodes) await authority.issueNode(name);
    for (const host of hosts) await authority.issueHost(host);
    for (const [name, ranges] of identities.value) await authority.issueClient(name, ranges);
  } catch (thrown) {
    return reportFailure(terminal, writeFailure(folder, thrown), false);
  }
  const nodes = counted(topology.nodes.length, 'node');
  const ofHosts = hosts.length === 0 ? '' : `, and of the ${counted(hosts.length, 'host')}`;
  const rows = [
    [join(folder, 'ca.key'), 'signs certificates; give it to no node and no client'],
    [join(folder, 'nodes', '*'), `one folder for each of the ${nodes}${ofHosts}`],
    ...Array.from(identities.value, ([name, ranges]) => [
      join(folder, 'clients', name),
      ranges.map(({ role, first, count }) => `${role} ${first} to ${first + count - 1}`).join(', '),
    ]),
  ];
  const issued = counted(
    topology.nodes.length + hosts.length + identities.value.size,
    'certificate',
  );
  const lines = [
    `[ok] Issued ${issued} for ${topology.program.name}, valid for ${counted(days, 'day')}.`,
    ...table(rows, ['left', 'left']).map((line) => `  ${line}`),
  ];
  terminal.out.write(`${lines.join('\n')}\n`);
  return EXIT.yes;
}

/** Returns the default identities, with those of `--identity` in place of `client`. */
function readIdentities(
  texts: readonly string[],
  topology: Topology,
  clients: number,
): Parsed<Identities> {
  const identities = new Map(defaultClients(topology, clients));
  if (texts.length > 0) identities.delete('client');
  const { program } = topology;
  const mayBeManaged = program.written?.roles.some(({ log, sequential }) => log || sequential);
  if (mayBeManaged) identities.set('admin', [operatorIds]);
  const roles = clientRoles(program).map(({ name }) => name);
  const given = new Set<string>();
  for (const text of texts) {
    const [, name, role, from, to] =
      /^(\w[\w-]*)=(?:(\w+):)?(\d{1,10})-(\d{1,10})$/.exec(text) ?? [];
    const first = Number(from);
    const count = Number(to) - first + 1;
    const clientRoles = roles.filter((each) => role === undefined || each === role);
    if (name === undefined || count < 1 || clientRoles.length === 0 || given.has(name)) {
      return badValue(
        '--identity',
        text,
        'a new name and ids, as in `shop=0-99` or `shop=ROLE:0-99`',
      );
    }
    given.add(name);
    const total = Math.min(...clientRoles.map((each) => memberCount(program, each, clients)));
    if (first + count > total)
      return badValue('--identity', text, `ids below ${total}; see --client-ids`);
    const ranges = clientRoles.map((clientRole) => ({ role: clientRole, first, count }));
    identities.set(name, ranges);
  }
  const all = [...identities].flatMap(([name, ranges]) => ranges.map((ids) => ({ name, ...ids })));
  for (const range of all.filter(({ name }) => given.has(name))) {
    const other = all.find((each) => each !== range && overlaps(range, each));
    if (other === undefined) continue;
    const taken = `${other.first}-${other.first + other.count - 1}`;
    const text = texts.find((each) => each.startsWith(`${range.name}=`)) ?? range.name;
    return badValue('--identity', text, `ids of its own, but ${other.name} has ${taken}`);
  }
  return ok(identities);
}

function overlaps(a: ClientRange, b: ClientRange): boolean {
  return a.role === b.role && a.first < b.first + b.count && b.first < a.first + a.count;
}
