/** What the pieces of a stream of batches are called, and the columns that they have. */

import { unusedName } from '../../../src/base/unused-name.ts';
import { volatile } from '../../../src/ir/build.ts';
import type { Channel, Relation } from '../../../src/ir/program.ts';
import { type Column, INT } from '../../../src/ir/type.ts';
import type { Fresh } from '../../../src/rewrite/rule.ts';

/** What one part of a member tells another one, tick by tick. */
export interface Stream {
  readonly role: string;
  /** Streams are told apart by it. */
  readonly key: readonly Column[];
  readonly crossings: readonly Crossing[];
}

export interface Crossing {
  /** What the pieces are named after. */
  readonly of: string;
  /** At the sender: the facts of a tick, with the key of their stream. */
  readonly news: string;
  /** At the taker: the facts of the batch that it takes. */
  readonly relation: Relation;
}

export interface CrossingNames {
  readonly news: string;
  /** At the sender: how many facts a tick has. */
  readonly count: string;
  /** The channel of the facts. */
  readonly sent: string;
  /** At the taker: facts that have arrived, and how many of a batch. */
  readonly got: string;
  readonly have: string;
  /** Variables for the relation's columns. */
  readonly columns: readonly string[];
}

export interface StreamNames {
  readonly crossings: readonly CrossingNames[];
  /** At the sender: a stream has news; a batch is sent; the number that the next one follows. */
  readonly crosses: string;
  readonly opens: string;
  readonly last: string;
  /** Channels: how many facts a batch has; there may be another one. */
  readonly batch: string;
  readonly turn: string;
  /** At the taker: sizes of batches, the first of each stream, those that are whole, and the one that is taken. */
  readonly size: string;
  readonly first: string;
  readonly whole: string;
  readonly arrives: string;
  readonly taking: string;
  /** Variables for the key of a stream, and of another one. */
  readonly key: readonly string[];
  readonly other: readonly string[];
}

/** A name for a piece of the stream. */
export function pieceNames({ crossings }: Stream, fresh: Fresh): (suffix: string) => string {
  const stem = crossings[0]?.of ?? '';
  return (suffix) => fresh(`${stem}${suffix}`);
}

export function streamNames(stream: Stream, fresh: Fresh): StreamNames {
  const made = pieceNames(stream, fresh);
  return {
    crossings: stream.crossings.map(({ of, news, relation: { columns } }) => ({
      news,
      count: fresh(`${of}Count`),
      sent: fresh(`${of}Sent`),
      got: fresh(`${of}Got`),
      have: fresh(`${of}Have`),
      columns: columns.map((_, at) => `x${at + 1}`),
    })),
    crosses: made('Crosses'),
    opens: made('Opens'),
    last: made('Last'),
    batch: made('Batch'),
    turn: made('Turn'),
    size: made('Size'),
    first: made('First'),
    whole: made('Whole'),
    arrives: made('Arrives'),
    taking: made('Taking'),
    key: stream.key.map((_, at) => `k${at + 1}`),
    other: stream.key.map((_, at) => `j${at + 1}`),
  };
}

export function streamRelations(
  { key, crossings }: Stream,
  names: StreamNames,
): readonly Relation[] {
  const { opens, last, first, whole, taking } = names;
  const numbered = [...key, BATCH];
  return [
    ...crossings.flatMap(({ relation: { columns } }, at) => {
      const own = names.crossings[at];
      if (own === undefined) return [];
      return [
        relation(own.count, [...key, sizeColumn(0)]),
        relation(own.got, [...numbered, ...columns]),
        relation(own.have, [...numbered, sizeColumn(0)]),
      ];
    }),
    relation(names.crosses, key),
    ...[opens, last, first, whole, taking].map((name) => relation(name, numbered)),
    relation(names.size, [...numbered, ...crossings.map((_, at) => sizeColumn(at))]),
    relation(names.arrives, []),
  ];
}

export function streamChannels(stream: Stream, names: StreamNames): readonly Channel[] {
  const { role, key, crossings } = stream;
  const numbered = [...key, BATCH];
  return [
    ...crossings.flatMap(({ relation: { columns } }, at) => {
      const own = names.crossings[at];
      return own === undefined ? [] : [channelWithin(role, own.sent, [...numbered, ...columns])];
    }),
    channelWithin(role, names.batch, [...numbered, ...crossings.map((_, at) => sizeColumn(at))]),
    channelWithin(role, names.turn, []),
  ];
}

/** Between parts of a member, in the order of sending. */
export function channelWithin(role: string, name: string, columns: readonly Column[]): Channel {
  const flags = { lossy: false, duplicating: false, ordered: true, bag: false };
  const all = distinct(columns);
  return { name, columns: all, dependencies: [], from: role, to: role, flags, route: [] };
}

export const BATCH: Column = { name: 'batch', type: INT };

function sizeColumn(at: number): Column {
  return { name: `n${at + 1}`, type: INT };
}

export function relation(name: string, columns: readonly Column[]): Relation {
  return volatile(name, distinct(columns));
}

/** Columns with names of their own. */
function distinct(columns: readonly Column[]): readonly Column[] {
  const taken = new Set<string>();
  return columns.map((column) => {
    const name = unusedName(column.name, taken);
    taken.add(name);
    return { ...column, name };
  });
}
