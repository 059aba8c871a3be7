/**
 * Semi-joins that can be made before a channel: every clause that reads it joins the message with a table whose facts never
 * change, so that a message which joins no row of it is sent for nothing.
 */

import { defined } from '../../../src/base/assert.ts';
import { groupBy } from '../../../src/base/order.ts';
import { unusedName } from '../../../src/base/unused-name.ts';
import {
  type Atom,
  atomOf,
  type Clause,
  type Literal,
  variablesIn,
} from '../../../src/ir/clause.ts';
import {
  type Expression,
  substitute,
  variable,
  variablesOf,
  WILDCARD,
} from '../../../src/ir/expression.ts';
import { printAtom } from '../../../src/ir/print-clause.ts';
import { printExpression } from '../../../src/ir/print-expression.ts';
import type { Channel, Program, Role, StaticRelation } from '../../../src/ir/program.ts';
import { visibleIn } from '../../../src/ir/schema.ts';
import type { JoinedRow, ProgramProposal } from '../../../src/rewrite/program-change.ts';
import {
  type ChannelUse,
  columnArguments,
  freshName,
  innerChannels,
  mapClauses,
  sends,
} from '../../shared/channel/channel-use.ts';
import { trimmed } from '../../shared/channel/project.ts';
import { conditionsOf, isOver, valuesOf } from '../../shared/channel/select.ts';

/** Rows of one channel that are put to the conditions of the rule, if not all readers join one. */
const GUESSES_MAX = 4;

/** A proposal for each row that all readers join; else for some of those that one of them does. */
export function* semiJoins(program: Program): Iterable<ProgramProposal> {
  for (const use of innerChannels(program)) {
    const joined = use.readers.flatMap(({ role, clause, atoms }) =>
      atoms.map((atom) => rowsJoined(role, clause, atom, use.channel)),
    );
    const everywhere = joined.reduce((shared, each) =>
      shared.flatMap((row) => each.flatMap((other) => askedByBoth(row, other)).slice(0, 1)),
    );
    const all = everywhere.length > 0 ? everywhere : joined.flat().slice(0, GUESSES_MAX);
    for (const [row] of groupBy(all, printRow).values()) {
      const proposal = row === undefined ? null : semiJoin(program, use, row);
      if (proposal !== null) yield proposal;
    }
  }
}

/** Null when no sender has to change. */
function semiJoin(
  program: Program,
  { channel }: ChannelUse,
  row: JoinedRow,
): ProgramProposal | null {
  const joining = mapClauses(program, (clause, role) =>
    sends(clause, channel.name)
      ? joined(clause, channel, row, tableIn(program, role, row.of))
      : clause,
  );
  const roles = joining.roles.map((role, at) => {
    const before = program.roles[at];
    if (role === before) return role;
    const table = { ...row.of, name: tableIn(program, role, row.of) };
    const isKnown = role.statics.some(({ name }) => name === table.name);
    return isKnown ? role : { ...role, statics: [...role.statics, table] };
  });
  const first = joining.roles.find((role, at) => role !== program.roles[at]);
  if (first === undefined) return null;
  return {
    at: first.name,
    change: { kind: 'semi-join', channel: channel.name, row },
    after: { ...joining, roles },
    summary: `sends \`${channel.name}\` only if it joins \`${printRow(row)}\`, as its readers ask`,
  };
}

/** What the role calls the table: the same one may be there, or another one of that name. */
export function tableIn(program: Program, role: Role, table: StaticRelation): string {
  const same = role.statics.find((each) => isSameTable(each, table));
  if (same !== undefined) return same.name;
  const isFree = visibleIn(program, role).get(table.name) === undefined;
  return isFree ? table.name : freshName(program, table.name);
}

function isSameTable(one: StaticRelation, other: StaticRelation): boolean {
  return JSON.stringify({ ...one, name: '' }) === JSON.stringify({ ...other, name: '' });
}

/** None, if they are rows of two tables, or joined by other columns. */
function askedByBoth(one: JoinedRow, other: JoinedRow): readonly JoinedRow[] {
  if (printRow({ ...one, conditions: [] }) !== printRow({ ...other, conditions: [] })) return [];
  const known = other.conditions.map(printExpression);
  const conditions = one.conditions.filter((each) => known.includes(printExpression(each)));
  return [{ ...one, conditions }];
}

function printRow({ of, args, conditions }: JoinedRow): string {
  const atom = printAtom({ relation: of.name, args, at: null });
  return [atom, ...conditions.map(printExpression)].join(', ');
}

/** The clause as it is, if it joins such a row already. */
function joined(clause: Clause, channel: Channel, row: JoinedRow, table: string): Clause {
  const [first, ...conditions] = literalsOf(clause, channel, row, table);
  const asked = printAtom(messagePart(first.atom, row, channel));
  const isJoined = clause.body.some(
    (literal) =>
      literal.kind === 'atom' &&
      literal.atom.relation === table &&
      printAtom(messagePart(literal.atom, row, channel)) === asked,
  );
  return isJoined ? clause : trimmed({ ...clause, body: [...clause.body, first, ...conditions] });
}

/** The row in terms of the clause that sends; a column that isn't plain stays a variable of its own. */
export function literalsOf(
  clause: Clause,
  channel: Channel,
  { args, conditions }: JoinedRow,
  table: string,
): readonly [Literal & { readonly kind: 'atom' }, ...Literal[]] {
  const sent = columnArguments(clause, channel);
  const taken = new Set(variablesIn(clause.body));
  const values = args.flatMap(variablesOf).map((name): readonly [string, Expression] => {
    const column = channel.columns.findIndex((each) => each.name === name);
    if (column < 0) return [name, variable(unusedName(name, taken))];
    const arg = sent[column];
    return [name, arg?.kind === 'plain' ? arg.value : variable(name)];
  });
  const given = new Map(values);
  const atom = { relation: table, args: args.map((arg) => substitute(arg, given)), at: null };
  return [
    { kind: 'atom', atom },
    ...conditions.map((each): Literal => {
      return { kind: 'condition', expression: substitute(each, given) };
    }),
  ];
}

/** Without what stands for the rest of the row. */
function messagePart(atom: Atom, { args }: JoinedRow, { columns }: Channel): Atom {
  const isOfMessage = (arg: Expression | undefined): boolean =>
    arg !== undefined &&
    arg.kind !== 'wildcard' &&
    variablesOf(arg).every((name) => columns.some((each) => each.name === name));
  return { ...atom, args: atom.args.map((arg, at) => (isOfMessage(args[at]) ? arg : WILDCARD)) };
}

/** The rows of tables that the clause joins with the message that this atom reads. */
function rowsJoined(
  role: Role,
  clause: Clause,
  atom: Atom,
  channel: Channel,
): readonly JoinedRow[] {
  const known = valuesOf(clause, atom, channel);
  const columns = channel.columns.map(({ name }) => name);
  return clause.body.flatMap((literal) => {
    const table = role.statics.find((each) => each.name === atomOf(literal)?.relation);
    if (literal.kind !== 'atom' || table === undefined) return [];
    const row = rowJoined(clause, literal.atom, table, known, columns);
    const asked = [...row.args, ...row.conditions].flatMap(variablesOf);
    return columns.some((name) => asked.includes(name)) ? [row] : [];
  });
}

function rowJoined(
  clause: Clause,
  { args }: Atom,
  of: StaticRelation,
  known: ReadonlyMap<string, Expression>,
  columns: readonly string[],
): JoinedRow {
  const values = new Map(known);
  const taken = new Set(columns);
  for (const [column, arg] of args.entries()) {
    if (arg.kind !== 'variable' || values.has(arg.name)) continue;
    const name = unusedName(defined(of.columns[column], 'checked arity').name, taken);
    taken.add(name);
    values.set(arg.name, variable(name));
  }
  const isOfRow = (name: string): boolean => !known.has(name);
  const conditions = conditionsOf(clause).filter(
    (each) => isOver(each, values) && variablesOf(each).some(isOfRow),
  );
  return {
    of,
    args: args.map((arg) => (isOver(arg, values) ? substitute(arg, values) : WILDCARD)),
    conditions: conditions.map((each) => substitute(each, values)),
  };
}
