/** Wraps a role, with its sessions and buckets, in `std/replica.ir` and a log. */

import { holds, is, lacks, now } from '../../../language/ir/build.ts';
import { type Clause, defaultAtoms, namesReadBy } from '../../../language/ir/clause.ts';
import type { ServiceDesign } from '../../../language/ir/design.ts';
import { eventRelations } from '../../../language/ir/events.ts';
import { callsIn, int, variable, WILDCARD } from '../../../language/ir/expression.ts';
import type { Role } from '../../../language/ir/program.ts';
import { inboundChannels } from '../../../language/ir/schema.ts';
import { hasLattice } from '../../../language/ir/type.ts';
import type { Encoding, Layers, Notes } from '../../../language/replication/layers.ts';
import { demand } from '../proof.ts';
import { type Assembly, given } from './assembly.ts';
import { checkEncoding } from './commands.ts';
import { Gate } from './gate.ts';
import { addLog, type CommandLog, redirect } from './log.ts';
import { checkDeterministic, checkSettlesAtOnce, machineOf, refuse } from './machine.ts';
import { addInspection, addMoves, type Moves } from './moves.ts';
import { checkNotes } from './notes.ts';
import { addSessions, type Sessions } from './sessions.ts';
import type { Table } from './tables.ts';
import { addTemplate, copyName, type Instance, sharedWith, trustedPort } from './template.ts';

/** Adds all layers of a replicated role, from the inside out. Returns the roles of its group. */
export function addService(
  assembly: Assembly,
  { name: role, log: logName }: Role,
  design: ServiceDesign | undefined,
): readonly string[] {
  const { isMovable } = assembly.take('state');
  const clauses = assembly.written.roles.flatMap((each) => each.clauses);
  const listing = clauses.find((each) => namesReadBy(each).includes(role));
  if (listing && !assembly.trusted.has('one member')) refuse(listing, 'would see every replica');
  // Until the replica is added, `durable` marks the state that it saves. The templates mark theirs.
  const carrying = assembly.role(role).clauses.filter(({ kind }) => kind === 'next');
  const carried = new Set(carrying.map(({ head }) => head.relation));
  assembly.change('relation', role, (each) => ({ ...each, durable: carried.has(each.name) }));
  const sessions = addSessions(assembly, role, design?.hasGroups === true);
  const gate = isMovable ? new Gate(assembly, role, design?.keys ?? null, sessions) : null;
  const moves = gate && addMoves(assembly, role, gate, sessions);

  const encodings = readCommands(assembly, role);
  const inner = assembly.role(role);
  assembly.change('role', role, ({ sequential: _, log: __, ...head }) => head);
  const module = given(assembly.library.logs.get(logName ?? ''), `the log of \`${role}\``);
  const log = addLog(assembly, role, module, encodings, design);
  const replica = addReplica(assembly, inner, { log, sessions, moves });
  const executes = holds(replica('execute'), [variable('x'), WILDCARD]);
  const decoders = encodings.map(({ relation, columns, test }) =>
    now(relation, columns, [executes, is(test)]),
  );
  assembly.add('clause', role, decoders);
  for (const { relation } of encodings) assembly.aliases.push([role, relation]);
  assembly.aliases.push([role, replica('deliver')]);
  redirect(
    assembly,
    encodings.map(({ channel }) => channel),
    log,
  );
  if (log.origin !== null) {
    const isEvent = eventRelations(assembly.program, assembly.role(role)).has(replica('deliver'));
    demand(isEvent, `\`${replica('deliver')}\` is no event`);
  }
  if (moves !== null) {
    const ports = {
      server: role,
      ...log.ofInspection,
      ...sharedWith(replica, ['execute', 'next', 'filled']),
    };
    addInspection(assembly, moves, sessions, ports);
  }
  return log.roles;
}

/** Makes the role read a relation in place of each of its channels. */
function readCommands(assembly: Assembly, role: string): readonly Encoding[] {
  const { encodings } = assembly.take('commands');
  const inputs = inboundChannels(assembly.program, role);
  demand(encodings.length === inputs.length, `\`${role}\` has not one command for each input`);
  for (const name of encodings.flatMap(({ columns }) => columns.flatMap(callsIn)))
    assembly.demandBuiltin(name);
  for (const input of inputs) {
    const encoding = given(
      encodings.find(({ channel }) => channel === input.name),
      `the command of \`${input.name}\``,
    );
    checkEncoding(input, encoding, encodings);
    assembly.standIn(role, input, encoding.relation);
  }
  return encodings;
}

interface Neighbours {
  readonly log: CommandLog;
  readonly sessions: Sessions | null;
  readonly moves: Moves | null;
}

/** `inner` is the role before its log was added. */
function addReplica(
  assembly: Assembly,
  inner: Role,
  { log, sessions, moves }: Neighbours,
): Instance {
  const role = inner.name;
  const witness = assembly.take('instance');
  const notes = assembly.take('notes');
  const indexed = moves?.gate.keys ? moves.own : [];
  const state = inner.relations.filter(({ durable }) => durable).map(({ name }) => name);
  const tables = [...state, ...(log.origin === null ? [] : [log.origin])].map(
    (name): Table => ({
      name,
      columns: assembly.relation(role, name).columns,
      key: given(witness.tables.get(name), `the saved copy of \`${name}\``).key,
      bucket: indexed.find((each) => each.name === name)?.bucket ?? int(-1),
    }),
  );
  // The proofs take a table for a set of rows, which never merge.
  if (tables.some(({ columns }) => hasLattice(columns))) assembly.trusted.add('lattices in state');
  const restore = assembly.declare(role, witness.names.get('restore'), []);
  keepInMemory(assembly, role, tables, restore);
  const scanned = indexed.map((table) => copyName('scanned', table));
  const { isPaced } = witness.constants;
  demand(isPaced?.kind === 'int' && [0, 1].includes(isPaced.value), '`isPaced` is neither 0 nor 1');
  const replica = addTemplate(assembly, 'replica', witness, {
    ports: {
      replica: role,
      restore,
      ...log.ofReplica,
      ...(moves?.gate.keys && sharedWith(moves.transfer, ['scans', 'scanning', ...scanned])),
      ...(sessions && { silent: sessions.name('silent') }),
      ...trustedPort(assembly, witness, 'rejects'),
      ...Object.fromEntries(tables.map((table) => [copyName('live', table), table.name])),
      ...sharedNotes(witness, notes, state),
    },
    types: { Command: log.type },
    constants: {
      groupSize: assembly.role(role).size ?? int(1),
      isPaced,
      isBatched: int(log.origin === null ? 0 : 1),
    },
    tables: { Row: tables },
    omits: ({ kind, head }, table) =>
      kind === 'now' && head.relation === 'changed' && notes.owners.has(table ?? ''),
  });
  assembly.add('clause', role, notes.clauses);
  assembly.add('fact', role, notes.initial);

  const hints = [replica('silent'), ...(moves === null ? [] : [moves.gate.sampler.sampling])];
  const machine = machineOf(assembly, inner, state, hints);
  checkDeterministic(machine);
  if (isPaced.value === 0) checkSettlesAtOnce(machine);
  const noted = tables.filter(({ name }) => notes.owners.has(name));
  checkNotes(
    machine,
    noted.map((table) => ({ table, changed: replica('changed', table) })),
    notes,
  );
  return replica;
}

/** Makes the state volatile, and carries none of it while `restore` holds. */
function keepInMemory(
  assembly: Assembly,
  role: string,
  tables: readonly Table[],
  restore: string,
): void {
  const state = new Set(tables.map(({ name }) => name));
  assembly.change('relation', role, (each) =>
    state.has(each.name) ? { ...each, durable: false } : each,
  );
  assembly.change('clause', role, (clause): Clause => {
    if (clause.kind !== 'next' || !state.has(clause.head.relation)) return clause;
    if (defaultAtoms(clause).length > 0) refuse(clause, 'has a default, which no guard can stop');
    return { ...clause, body: [...clause.body, lacks(restore, [])] };
  });
}

/** Returns the ports by which a table shares the changed keys of another. Both must have notes. */
function sharedNotes(
  { names }: Layers['instance'],
  { owners }: Notes,
  state: readonly string[],
): Record<string, string> {
  const ports: Record<string, string> = {};
  for (const [name, owner] of owners) {
    if (name === owner) continue;
    const isNoted = state.includes(owner) && owners.get(owner) === owner;
    demand(isNoted, `\`${name}\` shares the notes of a table that has none`);
    for (const port of ['changed', 'saving']) {
      ports[copyName(port, { name })] = given(names.get(copyName(port, { name: owner })), port);
    }
  }
  return ports;
}
