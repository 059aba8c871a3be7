/**
 * Finds channels with one sender and one reader that only counts or sums the messages of each
 * group, and moves that aggregate to the sender.
 */

import { defined } from '../../../src/base/assert.ts';
import { unusedName } from '../../../src/base/unused-name.ts';
import {
  type Clause,
  type HeadArgument,
  type Literal,
  presentAtoms,
  variablesIn,
} from '../../../src/language/ir/clause.ts';
import { occurrences, replaceClause } from '../../../src/language/ir/edit.ts';
import { type Expression, variable, variablesOf } from '../../../src/language/ir/expression.ts';
import type { Channel, Program } from '../../../src/language/ir/program.ts';
import type { PassProposal } from '../../../src/optimizer/rewrite/rule.ts';
import type { ClauseChange } from '../../shared/channel/channel-use.ts';
import { type ChannelUse, internalChannels } from '../../shared/channel/channel-use.ts';
import { sendsSeveral } from '../../shared/channel/multiplicity.ts';
import { aggregateBeforeSending, plainValues } from '../../shared/channel/pre-aggregation.ts';

/** The clause sends the count or sum over `columns` that the channel's only reader computed. */
export interface TotalPushdown extends ClauseChange, Total {}

export function* proposeTotals(program: Program): Iterable<PassProposal<TotalPushdown>> {
  for (const use of internalChannels(program)) {
    const proposal = totalBefore(program, use);
    if (proposal !== null) yield proposal;
  }
}

function totalBefore(program: Program, use: ChannelUse): PassProposal<TotalPushdown> | null {
  const { channel, senders, readers } = use;
  const [sender, ...otherSenders] = senders;
  const [reader, ...otherReaders] = readers;
  if (sender === undefined || reader === undefined) return null;
  if (otherSenders.length > 0 || otherReaders.length > 0) return null;
  const total = totalIn(reader.clause, channel);
  const values = plainValues(sender.clause);
  if (total === null || values.length === 0) return null;
  const { columns, totalColumn } = total;
  if (!sendsSeveral(program, sender.role, sender.clause, columns)) return null;
  const of = total.of.map((at) => defined(values[at], 'one argument a column'));
  const remains = (at: number): boolean => at === totalColumn || !columns.includes(at);
  const args = values.flatMap((value, at): readonly HeadArgument[] => {
    if (at === totalColumn)
      return [{ kind: 'aggregate', aggregate: total.operator, of, fallback: null }];
    return remains(at) ? [{ kind: 'plain', value }] : [];
  });
  const narrowed = channelOf(channel, columns, totalColumn);
  const sending = aggregateBeforeSending(program, sender.clause, narrowed.columns, args);
  const reading = replaceClause(sending, reader.clause, [
    readTotal(reader.clause, channel, remains, totalColumn),
  ]);
  const names = total.of.map((at) => channel.columns[at]?.name ?? '');
  return {
    at: sender.role.name,
    change: { channel: channel.name, clause: sender.clause.id, ...total },
    after: {
      ...reading,
      channels: reading.channels.map((each) => (each === channel ? narrowed : each)),
    },
    summary: `${sender.clause.id} computes the \`${total.operator}<${names.join(', ')}>\` of \`${channel.name}\` before sending, instead of ${reader.clause.id}`,
  };
}

interface Total {
  readonly operator: 'count' | 'sum';
  /** The columns that are counted or summed. */
  readonly of: readonly number[];
  /** All columns that the reader does not group by. */
  readonly columns: readonly number[];
  /** The column that carries the total after the rewrite. */
  readonly totalColumn: number;
}

/** Returns null unless the clause uses the non-grouping columns only in one `count` or `sum`. */
function totalIn(clause: Clause, { name, columns }: Channel): Total | null {
  const atoms = presentAtoms(clause, name);
  const folds = clause.head.args.filter((arg) => arg.kind !== 'plain');
  const [atom] = atoms;
  const [fold] = folds;
  if (atom === undefined || atoms.length > 1 || folds.length > 1) return null;
  if (fold?.kind !== 'aggregate' || fold.fallback !== null) return null;
  if (fold.aggregate !== 'count' && fold.aggregate !== 'sum') return null;
  // A sum may overflow, and the sender cannot apply the reader's guards to it.
  const named = atom.args.flatMap(variablesOf);
  const isGuarded = clause.body.length > 1 || new Set(named).size < named.length;
  if (fold.aggregate === 'sum' && isGuarded) return null;
  const grouped = new Set(
    clause.head.args.flatMap((arg) =>
      arg.kind === 'plain' && arg.value.kind === 'variable' ? [arg.value.name] : [],
    ),
  );
  const rest = atom.args.flatMap((arg, at) =>
    arg.kind === 'variable' && grouped.has(arg.name) ? [] : [at],
  );
  const of = fold.of.map((each) => atom.args.findIndex((arg) => isSameVariable(arg, each)));
  const isOpen = (arg: Expression | undefined, times: number): boolean =>
    arg?.kind === 'wildcard' ||
    (arg?.kind === 'variable' && occurrences(clause, arg.name) === times);
  const isFolded = rest.every((at) => isOpen(atom.args[at], of.includes(at) ? 2 : 1));
  const isInt = (at: number): boolean => columns[at]?.type.kind === 'int';
  const totalColumn = fold.aggregate === 'sum' ? of[0] : rest.find(isInt);
  if (!isFolded || totalColumn === undefined || !isInt(totalColumn) || of.some((at) => at < 0))
    return null;
  return { operator: fold.aggregate, of, columns: rest, totalColumn };
}

/** Rewrites the reader to take the total from the message. */
function readTotal(
  clause: Clause,
  channel: Channel,
  remains: (at: number) => boolean,
  totalColumn: number,
): Clause {
  const value = variable(unusedName(`${channel.name}Total`, new Set(variablesIn(clause.body))));
  const args = clause.head.args.map(
    (arg): HeadArgument => (arg.kind === 'plain' ? arg : { kind: 'plain', value }),
  );
  const body = clause.body.map((literal): Literal => {
    if (literal.kind !== 'atom' || literal.atom.relation !== channel.name) return literal;
    const { atom } = literal;
    const left = atom.args.flatMap((arg, at) =>
      remains(at) ? [at === totalColumn ? value : arg] : [],
    );
    return { kind: 'atom', atom: { ...atom, args: left } };
  });
  return { ...clause, head: { ...clause.head, args }, body };
}

/** Removes the aggregated columns, except the total's, and the dependencies that mention them. */
function channelOf(channel: Channel, folded: readonly number[], totalColumn: number): Channel {
  const gone = new Set(folded.map((at) => channel.columns[at]?.name));
  return {
    ...channel,
    columns: channel.columns.filter((_, at) => at === totalColumn || !folded.includes(at)),
    dependencies: channel.dependencies.filter(({ from, to }) =>
      [...from, ...to].every((name) => !gone.has(name)),
    ),
  };
}

function isSameVariable(one: Expression, other: Expression): boolean {
  return one.kind === 'variable' && other.kind === 'variable' && one.name === other.name;
}
