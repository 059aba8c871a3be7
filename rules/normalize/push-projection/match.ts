/** Finds channel columns that no clause reads, and removes them. */

import { atomOf, type Clause, type Literal } from '../../../src/language/ir/clause.ts';
import {
  dropUnusedVariables,
  mapAtom,
  mapClauses,
  occurrences,
} from '../../../src/language/ir/edit.ts';
import type { Channel, Dependency, Program } from '../../../src/language/ir/program.ts';
import type { PassProposal } from '../../../src/optimizer/rewrite/rule.ts';
import type { ColumnsChange } from '../../shared/channel/channel-use.ts';
import {
  type ChannelUse,
  columnArguments,
  internalChannels,
  isDefaultDomain,
  sends,
} from '../../shared/channel/channel-use.ts';

/** One column is removed from the channel. */
export interface Projection extends ColumnsChange {
  readonly columns: readonly [number];
}

export function* proposeProjections(program: Program): Iterable<PassProposal<Projection>> {
  for (const use of internalChannels(program)) {
    for (const column of use.channel.columns.keys()) {
      if (use.channel.columns.length > 1 && isUnread(use, column)) {
        yield projection(program, use, column);
      }
    }
  }
}

function projection(
  program: Program,
  { channel, senders }: ChannelUse,
  column: number,
): PassProposal<Projection> {
  const after = mapClauses(program, (clause, role) => {
    const sent = sends(clause, channel.name) ? projectSender(clause, channel, column) : clause;
    return role.name === channel.to ? projectReader(sent, channel.name, column) : sent;
  });
  const channels = after.channels.map((each) =>
    each.name === channel.name ? withoutColumn(each, column) : each,
  );
  const invariants = after.invariants.map((each) => ({
    ...each,
    body: projectLiterals(each.body, channel.name, column),
    conclusion: projectLiterals(each.conclusion, channel.name, column),
  }));
  const name = channel.columns[column]?.name ?? '';
  return {
    at: senders[0]?.role.name ?? channel.from,
    change: { channel: channel.name, columns: [column] },
    after: { ...after, channels, invariants },
    summary: `sends \`${channel.name}\` without \`${name}\`, which no clause reads`,
  };
}

/** Whether every reading atom has `_` in the column, or a variable that occurs nowhere else. */
function isUnread({ channel, readers }: ChannelUse, column: number): boolean {
  if (readers.some((place) => isDefaultDomain(place, channel.name))) return false;
  return readers.every(({ clause, atoms }) =>
    atoms.every((atom) => {
      const arg = atom.args[column];
      return (
        arg?.kind === 'wildcard' ||
        (arg?.kind === 'variable' && occurrences(clause, arg.name) === 1)
      );
    }),
  );
}

function withoutColumn(channel: Channel, column: number): Channel {
  const name = channel.columns[column]?.name ?? '';
  const dependencies = channel.dependencies.flatMap(({ from, to }): readonly Dependency[] => {
    const left = to.filter((each) => each !== name);
    return from.includes(name) || left.length === 0 ? [] : [{ from, to: left }];
  });
  return { ...channel, columns: without(channel.columns, column), dependencies };
}

/** Removes the head argument, and any binds that only it used. */
function projectSender(clause: Clause, channel: Channel, column: number): Clause {
  if (columnArguments(clause, channel).length === 0) return clause;
  const args = without(clause.head.args, column);
  return dropUnusedVariables({ ...clause, head: { ...clause.head, args } });
}

function projectReader(clause: Clause, channel: string, column: number): Clause {
  return { ...clause, body: projectLiterals(clause.body, channel, column) };
}

function projectLiterals(
  literals: readonly Literal[],
  channel: string,
  column: number,
): readonly Literal[] {
  return literals.map((literal) =>
    atomOf(literal)?.relation === channel
      ? mapAtom(literal, (args) => without(args, column))
      : literal,
  );
}

function without<T>(items: readonly T[], index: number): readonly T[] {
  return items.filter((_, at) => at !== index);
}
