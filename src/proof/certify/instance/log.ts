/**
 * Adds the log of a replicated role, with `std/batched.ir` in front of it if the design has
 * batches.
 */

import { unusedName } from '../../../base/unused-name.ts';
import { binary, call, holds, is, now } from '../../../language/ir/build.ts';
import { parameterValues } from '../../../language/ir/constant.ts';
import type { ServiceDesign } from '../../../language/ir/design.ts';
import { type Expression, int, variable } from '../../../language/ir/expression.ts';
import { variablesOfClause } from '../../../language/ir/names.ts';
import { keyExpression } from '../../../language/ir/partition-key.ts';
import { hasLattice, INT, type Type } from '../../../language/ir/type.ts';
import type { Encoding } from '../../../language/replication/layers.ts';
import type { Log } from '../../../language/replication/ports.ts';
import { demand } from '../proof.ts';
import { type Assembly, given } from './assembly.ts';
import { argumentsFor } from './tables.ts';
import { addModule, addTemplate, copyName, sharedWith } from './template.ts';

/** A log of commands, as the replica sees it. */
export interface CommandLog {
  readonly type: Type;
  /** All its roles, and the one at which the inputs end. */
  readonly roles: readonly string[];
  readonly front: string;
  /** The number of the front's members that a role sends to, or null if it sends to all. */
  readonly frontMin: number | null;
  /** The relation that the replica must save with the role's state, or null without batches. */
  readonly origin: string | null;
  /** The ports of `std/replica.ir` and of `std/inspection.ir` that it supplies. */
  readonly ofReplica: Readonly<Record<string, string>>;
  readonly ofInspection: Readonly<Record<string, string>>;
}

const hostPorts = ['deliver', 'skip', 'missing', 'applied', 'truncated'];
const progressPorts = [
  'next',
  'execute',
  'skips',
  'serving',
  'stalled',
  'behind',
  'atBatch',
  'marked',
  'passes',
];

export function addLog(
  assembly: Assembly,
  role: string,
  log: Log,
  encodings: readonly Encoding[],
  design: ServiceDesign | undefined,
): CommandLog {
  const witness = assembly.take('instance');
  const batching = design?.isBatched ? assembly.take('instance') : null;
  const [type] = Object.values((batching ?? witness).types);
  demand(type?.kind === 'tuple', 'commands must be tuples, which never merge');
  const batch: Type = {
    kind: 'tuple',
    items: [INT, INT, INT, INT, { kind: 'string', packs: type }, INT],
  };
  const types = { [log.payload]: batching ? batch : type };
  const name = addModule(assembly, log, witness, { ports: { [log.host]: role }, types });
  assembly.logs.add(log.name);
  const atHost = sharedWith(
    name,
    hostPorts.filter((port) => log.ports.has(port)),
  );
  const leader = log.entry === log.host ? { leader: name('leader') } : {};
  const roles = log.program.roles.map((each) => name(each.name));
  const common = { type, ofInspection: { entry: name(log.entry), leader: name('leader') } };
  if (batching === null) {
    const front = name(log.entry);
    addEncoders(assembly, front, name('propose'), encodings, () => []);
    return {
      ...common,
      roles,
      front,
      frontMin: null,
      origin: null,
      ofReplica: { ...atHost, ...leader },
    };
  }

  const { batchers } = batching.constants;
  demand(batchers?.kind === 'parameter', 'the number of batchers is no parameter');
  assembly.declareCount(batchers.name);
  const ofLog = Object.entries(atHost).map(([port, relation]) => [`${port}Batch`, relation]);
  const batched = addTemplate(assembly, 'batched', batching, {
    ports: {
      ...common.ofInspection,
      host: role,
      propose: name('propose'),
      ...Object.fromEntries(ofLog),
    },
    types: { Command: type },
    constants: { batchers, queues: int(design?.reads === undefined ? 1 : 2) },
  });
  const front = batched('batcher');
  const queueOf = (channel: string) => [int(design?.reads?.includes(channel) ? 1 : 0)];
  addEncoders(assembly, front, batched('command'), encodings, queueOf);
  const [origin, savedOrigin] = [batched('origin'), batched('savedOrigin')];
  assembly.change('relation', role, (each) =>
    each.name === savedOrigin ? { ...each, durable: true } : each,
  );
  const ofReplica = {
    ...sharedWith(batched, [...hostPorts, ...progressPorts]),
    ...leader,
    [copyName('saved', { name: origin })]: savedOrigin,
  };
  const frontMin = given(parameterValues(log.program).get('f'), '`f`') + 1;
  return { ...common, roles: [front, ...roles], front, frontMin, origin, ofReplica };
}

/** Derives `relation` from each input. Its last column is the command. */
function addEncoders(
  assembly: Assembly,
  role: string,
  relation: string,
  encodings: readonly Encoding[],
  otherColumns: (channel: string) => readonly Expression[],
): void {
  const clauses = encodings.map(({ channel, command }) => {
    const { columns } = assembly.channel(channel);
    const encoded = keyExpression(
      command,
      columns.map(({ name }) => name),
    );
    return now(
      relation,
      [...otherColumns(channel), encoded],
      [holds(channel, argumentsFor(columns))],
    );
  });
  assembly.add('clause', role, clauses);
}

/** Makes the inputs end at the front. Each message may then become any number of commands. */
export function redirect(
  assembly: Assembly,
  inputs: readonly string[],
  { front, frontMin }: CommandLog,
): void {
  assembly.take('redirect');
  assembly.change('channel', null, (each) =>
    inputs.includes(each.name) ? { ...each, to: front } : each,
  );
  assembly.change('clause', null, (clause) => {
    if (clause.kind !== 'send' || !inputs.includes(clause.head.relation)) return clause;
    const member = variable(unusedName('member', new Set(variablesOfClause(clause))));
    const limit =
      frontMin === null ? [] : [is(binary(call('ordinal', member), '<', int(frontMin)))];
    const body = [...clause.body, holds(front, [member]), ...limit];
    return { ...clause, head: { ...clause.head, destination: member }, body };
  });
  // Messages with a lattice column would merge if they shared a tick.
  if (inputs.some((name) => hasLattice(assembly.channel(name).columns))) {
    assembly.change('role', front, (old) => ({ ...old, sequential: true }));
  }
}
