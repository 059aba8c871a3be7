/**
 * Finds static tables that the readers of a channel join with its messages, and adds the join to
 * its senders.
 */

import { defined } from '../../../src/base/assert.ts';
import { groupBy } from '../../../src/base/collections.ts';
import { unusedName } from '../../../src/base/unused-name.ts';
import {
  type Atom,
  atomOf,
  type Clause,
  type Literal,
  variablesIn,
} from '../../../src/language/ir/clause.ts';
import { dropUnusedVariables, mapClauses } from '../../../src/language/ir/edit.ts';
import {
  type Expression,
  substitute,
  variable,
  variablesOf,
  WILDCARD,
} from '../../../src/language/ir/expression.ts';
import { freshName } from '../../../src/language/ir/names.ts';
import { conditionsOf } from '../../../src/language/ir/predicate.ts';
import { printAtom } from '../../../src/language/ir/print/clause.ts';
import { printExpression } from '../../../src/language/ir/print/expression.ts';
import type { Channel, Program, Role, StaticRelation } from '../../../src/language/ir/program.ts';
import { visibleIn } from '../../../src/language/ir/schema.ts';
import type { PassProposal } from '../../../src/optimizer/rewrite/rule.ts';
import type { FilterChange } from '../../shared/channel/channel-use.ts';
import {
  type ChannelUse,
  columnArguments,
  internalChannels,
  sends,
} from '../../shared/channel/channel-use.ts';
import { isComputableFrom, messageBindings } from '../../shared/channel/predicates.ts';

/** Only messages that join with a row of a static table are sent. */
export interface SemiJoin extends FilterChange {
  readonly row: JoinedRow;
}

/**
 * A pattern for the rows of a static table that a message joins. Its variables are the channel's
 * column names, plus fresh names for the table's other columns.
 */
export interface JoinedRow {
  readonly of: StaticRelation;
  readonly args: readonly Expression[];
  readonly conditions: readonly Expression[];
}

/** The maximum number of row patterns tried per channel when the readers share none. */
const GUESSES_MAX = 4;

/**
 * Proposes each row pattern that all readers join or, if there is none, some that one reader joins.
 */
export function* proposeSemiJoins(program: Program): Iterable<PassProposal<SemiJoin>> {
  for (const use of internalChannels(program)) {
    const joined = use.readers.flatMap(({ role, clause, atoms }) =>
      atoms.map((atom) => rowsJoined(role, clause, atom, use.channel)),
    );
    const common = joined.reduce((shared, each) =>
      shared.flatMap((row) => each.flatMap((other) => commonPattern(row, other)).slice(0, 1)),
    );
    const all = common.length > 0 ? common : joined.flat().slice(0, GUESSES_MAX);
    for (const [row] of groupBy(all, printRow).values()) {
      const proposal = row === undefined ? null : semiJoin(program, use, row);
      if (proposal !== null) yield proposal;
    }
  }
}

/** Returns null if every sender already has the join. */
function semiJoin(
  program: Program,
  { channel, senders }: ChannelUse,
  row: JoinedRow,
): PassProposal<SemiJoin> | null {
  const lacking = senders.find(
    ({ role, clause }) => !isJoined(clause, channel, row, tableIn(program, role, row.of)),
  );
  if (lacking === undefined) return null;
  // Every sender gets the join, because one that reads the table may lack the conditions.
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
  const testedColumns = [...row.args, ...row.conditions]
    .flatMap(variablesOf)
    .filter((name) => channel.columns.some((column) => column.name === name));
  return {
    at: lacking.role.name,
    change: { channel: channel.name, row, testedColumns },
    after: { ...joining, roles },
    summary: `sends \`${channel.name}\` only if it joins \`${printRow(row)}\`, as its readers require`,
  };
}

/**
 * Returns the table's name in the role: that of an identical table, else its own or a fresh one.
 */
function tableIn(program: Program, role: Role, table: StaticRelation): string {
  const same = role.statics.find((each) => isSameTable(each, table));
  if (same !== undefined) return same.name;
  const isFree = visibleIn(program, role).get(table.name) === undefined;
  return isFree ? table.name : freshName(program, table.name);
}

function isSameTable(one: StaticRelation, other: StaticRelation): boolean {
  return JSON.stringify({ ...one, name: '' }) === JSON.stringify({ ...other, name: '' });
}

/**
 * Returns the pattern with the conditions common to both, or none if tables or arguments differ.
 */
function commonPattern(one: JoinedRow, other: JoinedRow): readonly JoinedRow[] {
  if (printRow({ ...one, conditions: [] }) !== printRow({ ...other, conditions: [] })) return [];
  const known = other.conditions.map(printExpression);
  const conditions = one.conditions.filter((each) => known.includes(printExpression(each)));
  return [{ ...one, conditions }];
}

function printRow({ of, args, conditions }: JoinedRow): string {
  const atom = printAtom({ relation: of.name, args, at: null });
  return [atom, ...conditions.map(printExpression)].join(', ');
}

function joined(clause: Clause, channel: Channel, row: JoinedRow, table: string): Clause {
  const body = [...clause.body, ...joinLiterals(clause, channel, row, table)];
  return dropUnusedVariables({ ...clause, body });
}

/** Whether a sender already looks its message up in the table. */
function isJoined(clause: Clause, channel: Channel, row: JoinedRow, table: string): boolean {
  const [{ atom }] = joinLiterals(clause, channel, row, table);
  const used = printAtom(messagePart(atom, row, channel));
  return clause.body.some(
    (literal) =>
      literal.kind === 'atom' &&
      literal.atom.relation === table &&
      printAtom(messagePart(literal.atom, row, channel)) === used,
  );
}

/** Translates the pattern into a sender's variables. Aggregated columns are left untranslated. */
function joinLiterals(
  clause: Clause,
  channel: Channel,
  { args, conditions }: JoinedRow,
  table: string,
): readonly [Literal & { readonly kind: 'atom' }, ...Literal[]] {
  const sent = columnArguments(clause, channel);
  const taken = new Set(variablesIn(clause.body));
  const names = [...new Set(args.flatMap(variablesOf))];
  const values = names.map((name): readonly [string, Expression] => {
    const column = channel.columns.findIndex((each) => each.name === name);
    if (column < 0) {
      const fresh = unusedName(name, taken);
      taken.add(fresh);
      return [name, variable(fresh)];
    }
    const arg = sent[column];
    return [name, arg?.kind === 'plain' ? beforeBinds(clause, arg.value) : variable(name)];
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

/** Replaces a variable that `=` defines by its value, because an atom cannot bind it again. */
function beforeBinds(clause: Clause, value: Expression): Expression {
  if (value.kind !== 'variable') return value;
  const bind = clause.body.find((each) => each.kind === 'bind' && each.variable === value.name);
  return bind?.kind === 'bind' ? beforeBinds(clause, bind.value) : value;
}

/** Replaces the arguments that do not come from the message by wildcards. */
function messagePart(atom: Atom, { args }: JoinedRow, { columns }: Channel): Atom {
  const isOfMessage = (arg: Expression | undefined): boolean =>
    arg !== undefined &&
    arg.kind !== 'wildcard' &&
    variablesOf(arg).every((name) => columns.some((each) => each.name === name));
  return { ...atom, args: atom.args.map((arg, at) => (isOfMessage(args[at]) ? arg : WILDCARD)) };
}

/** Returns the row patterns that a clause joins with the message that this atom reads. */
function rowsJoined(
  role: Role,
  clause: Clause,
  atom: Atom,
  channel: Channel,
): readonly JoinedRow[] {
  const known = messageBindings(clause, atom, channel);
  const columns = channel.columns.map(({ name }) => name);
  return clause.body.flatMap((literal) => {
    const table = role.statics.find((each) => each.name === atomOf(literal)?.relation);
    if (literal.kind !== 'atom' || table === undefined) return [];
    const row = rowJoined(clause, literal.atom, table, known, columns);
    const used = [...row.args, ...row.conditions].flatMap(variablesOf);
    return columns.some((name) => used.includes(name)) ? [row] : [];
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
    (each) => isComputableFrom(each, values) && variablesOf(each).some(isOfRow),
  );
  return {
    of,
    args: args.map((arg) => (isComputableFrom(arg, values) ? substitute(arg, values) : WILDCARD)),
    conditions: conditions.map((each) => substitute(each, values)),
  };
}
