/** Generates `protocols/moves/transfer.ir` from the templates that a real group is made of. */

import { defined } from '../../../../src/base/assert.ts';
import { OPERATOR } from '../../../../src/language/ir/buckets.ts';
import { dropUnusedVariables, mapClauses } from '../../../../src/language/ir/edit.ts';
import { printProgram } from '../../../../src/language/ir/print/program.ts';
import { Buckets } from '../../../../src/language/replication/buckets.ts';
import { finishExpansion, type TemplateName } from '../../../../src/language/replication/expand.ts';
import { Expansion } from '../../../../src/language/replication/expansion.ts';
import { addSessions } from '../../../../src/language/replication/once.ts';
import { format } from '../../../../src/language/syntax/format.ts';
import { mutated } from '../../../support/log-mutants.ts';
import { checkedOf, readImport } from '../../../support/protocols.ts';

const header = `// A counter whose bucket moves to a second group, while clients retry at both:
//
//   optimize verify protocols/moves/transfer.ir --send take,take --exhaustive
//
// test/service/manage/support/move-model.ts generates this file. The compiler has added the clauses of
// std/sessions.ir, std/handover.ir, std/transfer.ir and std/moved-sessions.ir to the role \`group\`. A
// disk stands for its log. The role \`operator\` stands for the controller and the directory.

// With 2, the bucket also moves back.
param moves = 1
`;

const counter = `role client external
role group sequential {
  durable relation total(n: int) key ()
  init total(0)
  total(n + 1) :+ take(_, _), total(n)
  total(n) :+ total(n), !take(_, _)
  ticket@c(id, n) :~ take(c, id), total(n)
}
channel take(c: client, id: int): client -> group once
channel ticket(id: int, n: int): group -> client
workload {
  issue take(me, id) to group until ticket(id, _)
  clients 2
  retry 500
}`;

/** The columns of each table. In transit, a row is the number of its table and four integers. */
const tables = {
  total: 'a',
  ledger: 'a, b, c',
  session: 'a, b, c, d',
  stored_ticket: 'a, b, c',
  home: 'a, b',
};

function forEachTable(clause: (name: string, columns: string, row: string) => string): string {
  const clauses = Object.entries(tables).map(([name, columns], table) =>
    clause(name, columns, [table, ...columns.split(', '), 0, 0, 0].slice(0, 5).join(', ')),
  );
  return clauses.join('\n');
}

const groupClauses = `
  // The first group starts with the bucket. Answers wait for the disk, as they would for the log.
  durable relation started()
  started() :+ group(me)
  owns(0) :+ !started(), ordinal(me) == 0
  reached@o(id, e, p) :~ hasReached(o, id, e, p)

  ${forEachTable((name, columns, row) => `copy(n, (${row})) :- frozen_${name}(${columns}, _, n)`)}
  rows@o(n, collect<m, x> default [] over readable(o, n)) :~ readable(o, n), copy(m, x), m >= n
  readable(o, n) :- read(o, n), snapshot(n)

  // The pages of all tables are one message here, which keeps the number of states small.
  carried(o, n, e, m, x) :- page(o, e, n, all), (m, x) in all
  ${forEachTable((name, columns, row) => `stage_${name}(o, n, e, m, m % 3 == 2, collect<${columns}>) :- carried(o, n, e, m, (${row}))`)}
  pageArrives(o, n, e) :- page(o, e, n, _)
  pageTaken@o(n, isTaken) :~ hasTaken(o, n, isTaken)
`;

const operator = `role operator sequential {
  durable relation epoch(e: int) key ()
  // The move that this process has begun.
  relation mine(e: int)

  init epoch(0)
  source(g, e) :- epoch(e), 0 < e, e <= moves, group(g), ordinal(g) == from, holder(from)
  target(g, e) :- source(s, e), group(g), g != s
  durable relation holder(g: int) key ()
  init holder(0)

  order@t(me, 1, Receiving, e, 0, 1, []) :~ mine(e), target(t, e)
  order@s(me, 0, Copying, e, 0, 1, []) :~ reached(_, e, Receiving), mine(e), source(s, e)
  read@s(me, 3 * e) :~ reached(_, e, Copying), mine(e), source(s, e)
  order@s(me, 0, Released, e, 0, 1, []) :~ isStaged(3 * e), mine(e), source(s, e)
  read@s(me, 3 * e + 1) :~ reached(_, e, Released), mine(e), source(s, e)
  order@t(me, 1, Adopted, e, 0, 1, []) :~ isStaged(3 * e + 1), mine(e), target(t, e)

  page@t(me, e, n, all) :~ rows(n, all), mine(e), n / 3 == e, target(t, e)
  isStaged(n) :- pageTaken(n, true)

  // A move that an earlier process has begun is concluded. Id 1 is the target's.
  order@t(me, 1, Cancelled, e, 0, 1, []) :~ target(t, e), !mine(e)
  order@s(me, 0, Dropped, e, 0, 1, []) :~ reached(1, e, Adopted), source(s, e)
  order@s(me, 0, Cancelled, e, 0, 1, []) :~ reached(1, e, Cancelled), source(s, e)
  commits(e) :- reached(0, e, Dropped), epoch(e)
  ends(0) :- epoch(0)
  ends(e) :- commits(e)
  ends(e) :- reached(0, e, Cancelled), epoch(e)
  holder(1 - g) :+ holder(g), commits(_)
  holder(g) :+ holder(g), !commits(_)
  epoch(e + 1) :+ ends(e)
  epoch(e) :+ epoch(e), !ends(e)
  mine(e + 1) :+ ends(e)
  mine(e) :+ mine(e), !ends(e)
}`;

const rest = `
channel read(o: operator, n: int): operator -> group
channel page(o: operator, e: int, n: int, all: list<(int, (int, int, int, int, int))>): operator -> group
channel rows(n: int, all: list<(int, (int, int, int, int, int))>): group -> operator

// A retry gets the first answer. A lost command or a second owner would hand out a number twice.
invariant executedOnce: ticket@c(id, n), ticket@c(id, m) => n == m
invariant latestState: ticket@c(id, n), ticket@d(other, n) => c == d, id == other
invariant servesWithState now: owns(_) => total(_)
invariant neverLost: latestMove(e, Dropped), latestMove(e, p) => p != Cancelled
`;

const phases = ['Cancelled', 'Copying', 'Released', 'Dropped', 'Receiving', 'Adopted'];

export function moveModel(): string {
  const load = (text: string, set = {}) =>
    checkedOf({ name: 'transfer.ir', text }, { set, readImport });
  const { written } = load(counter);
  const { library } = load(`${counter}\nreplicate all`, {
    pages: 1,
    fixedBuckets: 0,
    idsAhead: 2 ** 52,
  });
  const template = (name: TemplateName) => defined(library.templates.get(name), 'it is linked');
  const expansion = new Expansion(written, new Set());
  const role = expansion.role('group');
  const options = { suffix: '', isDurable: true, waitsForDisk: true, isMovable: true };
  const sessions = addSessions(expansion, 'group', template('sessions'), options);
  new Buckets(expansion, {
    keys: null,
    lo: 0,
    hi: 1,
    written: role,
    template,
    state: ['total'],
    sessions,
  });
  // Only the clauses that are added as text read the snapshots.
  for (const name of Object.keys(tables)) expansion.added.delete(`frozen_${name}`);
  // Nobody takes a backup, so the simplification can remove those clauses.
  const roles = expansion.program.roles.map((each) =>
    each.name === OPERATOR ? { ...each, external: false } : each,
  );
  expansion.program = { ...expansion.program, roles };
  for (const { name } of expansion.program.channels)
    if (!name.startsWith('capture')) expansion.added.delete(name);
  const printed = printProgram(mapClauses(finishExpansion(expansion).program, dropUnusedVariables))
    .replaceAll(OPERATOR, 'operator')
    // Only a role without keys falls silent with its bucket, and the model stands for the others too.
    .replaceAll(', isOwner()', '')
    .replace(/^channel stage_\w+\([^-]*-> group\n/gm, '')
    .replace(/^role operator.*(\n\})?/m, operator)
    .replace(/pageTaken@o\((id, \w+)\) :~/g, 'hasTaken(o, $1) :+')
    .replaceAll('reached@o(id, e, p) :~', 'hasReached(o, id, e, p) :+');
  const { text } = mutated({ name: '', text: printed }, [
    [
      'role group sequential {',
      `role group[2] sequential {${groupClauses}\n// What the compiler has generated:`,
    ],
  ]);
  const constants = phases.map((name, index) => `param ${name} = ${index}\n`).join('');
  const formatted = format({ name: 'transfer.ir', text: header + constants + text + rest });
  if (formatted.kind === 'err') throw new Error(formatted.error[0]?.message);
  return formatted.value;
}
