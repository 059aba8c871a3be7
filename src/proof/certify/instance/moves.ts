/**
 * Adds `std/transfer.ir`, `std/moved-sessions.ir` and `std/inspection.ir` to a role with a gate.
 */

import { OPERATOR } from '../../../language/ir/buckets.ts';
import { lacks } from '../../../language/ir/build.ts';
import { type Clause, headColumns } from '../../../language/ir/clause.ts';
import { eventRelations, isEventClause } from '../../../language/ir/events.ts';
import { int } from '../../../language/ir/expression.ts';
import type { Layers } from '../../../language/replication/layers.ts';
import { demand } from '../proof.ts';
import type { Assembly } from './assembly.ts';
import { type Gate, integers } from './gate.ts';
import type { Sessions } from './sessions.ts';
import { keyIn, type Table, tableOf } from './tables.ts';
import { addTemplate, copyName, type Instance, sharedWith, trustedPort } from './template.ts';

export interface Moves {
  readonly gate: Gate;
  readonly transfer: Instance;
  /** The role's own tables, and then those of its sessions. Only the former have buckets. */
  readonly own: readonly Table[];
  readonly tables: readonly Table[];
}

const sharedWithHandover = [
  'bucket',
  'owns',
  'receiving',
  'copies',
  'releases',
  'discards',
  'takesOver',
  'moveEnds',
];

export function addMoves(
  assembly: Assembly,
  role: string,
  gate: Gate,
  sessions: Sessions | null,
): Moves {
  const witness = assembly.take('instance');
  const own = ownTables(assembly, role, gate, witness);
  const ports: Record<string, string> = {
    server: role,
    operator: OPERATOR,
    ...sharedWith(gate.handover, sharedWithHandover),
  };
  for (const table of own) {
    const declare = (port: string, columns: Table['columns']): string => {
      const name = assembly.declare(role, witness.names.get(copyName(port, table)), columns);
      ports[copyName(port, table)] = name;
      return name;
    };
    ports[copyName('live', table)] = table.name;
    ports[copyName('leavingFact', table)] = declare('leaving', table.columns);
    ports[copyName('arrivingFact', table)] = declare('arriving', table.columns);
    carryUnless(assembly, role, table, declare('removes', keyIn(table, table.columns)));
  }
  const ofSessions = sessions === null ? [] : sessionTables(assembly, role, sessions, witness);
  const tables = [...own, ...ofSessions.map(([, table]) => table)];
  const transfer = addTemplate(assembly, 'transfer', witness, {
    ports,
    constants: { isIndexed: int(Number(gate.keys !== null)) },
    tables: { Row: tables, Fact: own },
  });
  const moves = { gate, transfer, own, tables };
  if (sessions !== null) moveSessions(assembly, role, moves, sessions, ofSessions);
  return moves;
}

/** All state of the written role moves, unless it has no key, so that no input can affect it. */
function ownTables(
  assembly: Assembly,
  role: string,
  gate: Gate,
  { tables }: Layers['instance'],
): readonly Table[] {
  const moves = (name: string): boolean =>
    assembly.isWritten(name) || (assembly.isFromTrustedLayer(name) && tables.has(name));
  return assembly
    .role(role)
    .relations.filter((each) => each.durable && moves(each.name) && gate.keyOf(each) !== undefined)
    .map((each) => ({ ...tableOf(each), bucket: gate.bucketOf(each) }));
}

/** A table of the sessions, with its name in `std/moved-sessions.ir`. */
type SessionTable = readonly [port: string, table: Table];

function sessionTables(
  assembly: Assembly,
  role: string,
  { name, replies }: Sessions,
  { tables }: Layers['instance'],
): readonly SessionTable[] {
  // The witness names `home` only as the last table.
  const home = assembly.declare(role, [...tables.keys()].at(-1), integers('s', 'b'), true);
  const stored = replies.map((reply) => copyName('stored', reply));
  const relations = { ...sharedWith(name, ['ledger', 'session', ...stored]), home };
  return Object.entries(relations).map(([port, relation]) => [
    port,
    tableOf(assembly.relation(role, relation)),
  ]);
}

function moveSessions(
  assembly: Assembly,
  role: string,
  { gate, transfer }: Moves,
  sessions: Sessions,
  tables: readonly SessionTable[],
): void {
  const witness = assembly.take('instance');
  const ports: Record<string, string> = {
    server: role,
    routed: gate.handover('routed'),
    ...sharedWith(sessions.name, ['fresh', 'forgotten', 'mergesLedger', 'mergesSession']),
    ...sharedWith(transfer, ['exporting', 'exports']),
  };
  for (const [port, table] of tables) {
    ports[port] = table.name;
    ports[`leaving_${port}`] = transfer('leaving', table);
    ports[`arriving_${port}`] = transfer('arriving', table);
  }
  addTemplate(assembly, 'moved-sessions', witness, { ports, tables: { Reply: sessions.replies } });
}

/**
 * Ends the facts whose key is in `removes`. An order has a tick of its own, so no other event
 * fires.
 */
function carryUnless(assembly: Assembly, role: string, table: Table, removes: string): void {
  const events = eventRelations(assembly.program, assembly.role(role));
  assembly.change('clause', role, (clause): Clause => {
    const carries = clause.kind === 'next' && clause.head.relation === table.name;
    if (!carries || isEventClause(clause, events)) return clause;
    const isPlain = clause.head.args.every(({ kind }) => kind === 'plain');
    demand(isPlain, `an aggregate carries \`${table.name}\`, so a move cannot remove its facts`);
    return { ...clause, body: [...clause.body, lacks(removes, keyIn(table, headColumns(clause)))] };
  });
}

/** `ports` are those that the replica and its log supply. */
export function addInspection(
  assembly: Assembly,
  { gate, transfer, tables }: Moves,
  sessions: Sessions | null,
  ports: Readonly<Record<string, string>>,
): void {
  const witness = assembly.take('instance');
  const frozen = tables.map((table) => copyName('frozen', table));
  addTemplate(assembly, 'inspection', witness, {
    ports: {
      ...ports,
      ...gate.sampler,
      operator: OPERATOR,
      ...(sessions && { ledger: sessions.name('ledger') }),
      ...sharedWith(transfer, ['snapshot', 'covered', ...frozen]),
      ...trustedPort(assembly, witness, 'fenced'),
    },
    tables: { Row: tables },
  });
}
