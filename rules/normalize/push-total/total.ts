/**
 * Counts and sums that can be taken before a channel: its only reader counts or adds up what comes of each group,
 * and one clause sends it.
 */

import { defined } from '../../../src/base/assert.ts';
import {
  type Clause,
  type HeadArgument,
  type Literal,
  presentAtoms,
} from '../../../src/ir/clause.ts';
import { type Expression, variable } from '../../../src/ir/expression.ts';
import type { Channel, Program } from '../../../src/ir/program.ts';
import type { ProgramProposal } from '../../../src/rewrite/program-change.ts';
import { type ChannelUse, innerChannels } from '../../shared/channel/channel-use.ts';
import { foldingFirst, plainValues, replaced } from '../../shared/channel/folding-first.ts';
import { occurrences } from '../../shared/channel/project.ts';
import { sendsSeveral } from '../../shared/channel/several-at-once.ts';

export function* totals(program: Program): Iterable<ProgramProposal> {
  for (const use of innerChannels(program)) {
    const proposal = totalBefore(program, use);
    if (proposal !== null) yield proposal;
  }
}

function totalBefore(program: Program, use: ChannelUse): ProgramProposal | null {
  const { channel, senders, readers } = use;
  const [sender, ...otherSenders] = senders;
  const [reader, ...otherReaders] = readers;
  if (sender === undefined || reader === undefined) return null;
  if (otherSenders.length > 0 || otherReaders.length > 0) return null;
  const total = totalIn(reader.clause, channel);
  const values = plainValues(sender.clause);
  if (total === null || values.length === 0) return null;
  const { columns, holds } = total;
  if (!sendsSeveral(program, sender.role, sender.clause, columns)) return null;
  const of = total.of.map((at) => defined(values[at], 'one argument a column'));
  const isLeft = (at: number): boolean => at === holds || !columns.includes(at);
  const args = values.flatMap((value, at): readonly HeadArgument[] => {
    if (at === holds) return [{ kind: 'aggregate', aggregate: total.operator, of, fallback: null }];
    return isLeft(at) ? [{ kind: 'plain', value }] : [];
  });
  const less = channelOf(channel, columns, holds);
  const sending = foldingFirst(program, sender.clause, less.columns, args);
  const reading = replaced(sending, reader.clause, [taking(reader.clause, channel, isLeft, holds)]);
  const names = total.of.map((at) => channel.columns[at]?.name ?? '');
  return {
    at: sender.role.name,
    change: { kind: 'total', channel: channel.name, clause: sender.clause.id, columns },
    after: {
      ...reading,
      channels: reading.channels.map((each) => (each === channel ? less : each)),
    },
    summary: `${sender.clause.id} sends the \`${total.operator}<${names.join(', ')}>\` of \`${channel.name}\`, which ${reader.clause.id} would take`,
  };
}

interface Total {
  readonly operator: 'count' | 'sum';
  /** What is counted or added up, by column. */
  readonly of: readonly number[];
  /** All columns that don't stand in the head themselves. */
  readonly columns: readonly number[];
  /** The column in which the total is sent. */
  readonly holds: number;
}

/** Null unless the clause does nothing but fold the columns that it doesn't group by. */
function totalIn(clause: Clause, { name, columns }: Channel): Total | null {
  const atoms = presentAtoms(clause, name);
  const folds = clause.head.args.filter((arg) => arg.kind !== 'plain');
  const [atom] = atoms;
  const [fold] = folds;
  if (atom === undefined || atoms.length > 1 || folds.length > 1) return null;
  if (fold?.kind !== 'aggregate' || fold.fallback !== null) return null;
  if (fold.aggregate !== 'count' && fold.aggregate !== 'sum') return null;
  const grouped = new Set(
    clause.head.args.flatMap((arg) =>
      arg.kind === 'plain' && arg.value.kind === 'variable' ? [arg.value.name] : [],
    ),
  );
  const rest = atom.args.flatMap((arg, at) =>
    arg.kind === 'variable' && grouped.has(arg.name) ? [] : [at],
  );
  const of = fold.of.map((each) => atom.args.findIndex((arg) => isSame(arg, each)));
  const isOpen = (arg: Expression | undefined, times: number): boolean =>
    arg?.kind === 'wildcard' ||
    (arg?.kind === 'variable' && occurrences(clause, arg.name) === times);
  const isFolded = rest.every((at) => isOpen(atom.args[at], of.includes(at) ? 2 : 1));
  const isInt = (at: number): boolean => columns[at]?.type.kind === 'int';
  const holds = fold.aggregate === 'sum' ? of[0] : rest.find(isInt);
  if (!isFolded || holds === undefined || !isInt(holds) || of.some((at) => at < 0)) return null;
  return { operator: fold.aggregate, of, columns: rest, holds };
}

/** The reader's clause, which takes the total as it comes. */
function taking(
  clause: Clause,
  channel: Channel,
  isLeft: (at: number) => boolean,
  holds: number,
): Clause {
  const value = variable(`${channel.name}Total`);
  const args = clause.head.args.map(
    (arg): HeadArgument => (arg.kind === 'plain' ? arg : { kind: 'plain', value }),
  );
  const body = clause.body.map((literal): Literal => {
    if (literal.kind !== 'atom' || literal.atom.relation !== channel.name) return literal;
    const { atom } = literal;
    const left = atom.args.flatMap((arg, at) => (isLeft(at) ? [at === holds ? value : arg] : []));
    return { kind: 'atom', atom: { ...atom, args: left } };
  });
  return { ...clause, head: { ...clause.head, args }, body };
}

/** Dependencies of what is folded are gone with it. */
function channelOf(channel: Channel, folded: readonly number[], holds: number): Channel {
  const gone = new Set(folded.map((at) => channel.columns[at]?.name));
  return {
    ...channel,
    columns: channel.columns.filter((_, at) => at === holds || !folded.includes(at)),
    dependencies: channel.dependencies.filter(({ from, to }) =>
      [...from, ...to].every((name) => !gone.has(name)),
    ),
  };
}

function isSame(one: Expression, other: Expression): boolean {
  return one.kind === 'variable' && other.kind === 'variable' && one.name === other.name;
}
