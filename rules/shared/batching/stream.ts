/**
 * Generates a batch stream: clauses that carry the facts of each tick from one component of a
 * member to another, atomically and in order.
 *
 * The sender numbers its ticks and sends their facts with a header that counts them. The receiver
 * buffers the facts and applies one complete batch per tick.
 */

import { at } from '../../../src/base/assert.ts';
import {
  atom,
  binary,
  count,
  holds,
  lacks,
  minAggregate,
  now,
  persistWhile,
  sendToSelf,
  variables,
  wildcardsFor,
} from '../../../src/language/ir/build.ts';
import type { Clause } from '../../../src/language/ir/clause.ts';
import { int, variable, WILDCARD } from '../../../src/language/ir/expression.ts';
import type { Channel, Relation } from '../../../src/language/ir/program.ts';
import { type Column, INT } from '../../../src/language/ir/type.ts';
import type { Fresh } from '../../../src/optimizer/rewrite/rule.ts';
import type { StreamNames as StreamWitness } from '../../../src/proof/certify/witness.ts';
import { relation, withDistinctNames } from '../cut.ts';

/** A sequence of batches from one component of a member to another. */
export interface Stream {
  readonly role: string;
  /** The columns that identify a stream. With no columns there is a single stream. */
  readonly key: readonly Column[];
  readonly crossings: readonly Crossing[];
}

/** One relation, channel or timer whose facts are carried in the batches. */
export interface Crossing {
  /** The stem of the generated names. */
  readonly of: string;
  /** At the sender: the facts of the current tick, prefixed with the stream key. */
  readonly delta: string;
  /** At the receiver: the facts of the batch being applied. */
  readonly relation: Relation;
}

/** The generated names for one crossing. */
export interface CrossingNames {
  readonly delta: string;
  /** At the sender: the number of facts in the current tick. */
  readonly count: string;
  /** The channel that carries the facts. */
  readonly sent: string;
  /** At the receiver: the buffered facts, and their number per batch. */
  readonly received: string;
  readonly receivedCount: string;
  /** Variable names for the columns of the relation. */
  readonly columns: readonly string[];
}

/** The generated names of a stream. */
export interface StreamNames {
  readonly crossings: readonly CrossingNames[];
  /**
   * At the sender: streams with a delta in this tick (`crosses`), the number of the new batch
   * (`opens`), and the number of the previous one (`last`).
   */
  readonly crosses: string;
  readonly opens: string;
  readonly last: string;
  /**
   * Channels: the batch header with its fact counts (`batch`), and the receiver's message to itself
   * (`wakeUp`), which arrives when it has settled.
   */
  readonly batch: string;
  readonly wakeUp: string;
  /**
   * At the receiver: the buffered headers (`size`), the oldest batch of each stream (`first`), the
   * complete batches, a flag for ticks with an arrival (`arrives`), and the batch being applied
   * (`taking`).
   */
  readonly size: string;
  readonly first: string;
  readonly complete: string;
  readonly arrives: string;
  readonly taking: string;
  /** Variable names for the key of a stream. */
  readonly key: readonly string[];
}

/** Returns a generator of fresh names that start with the name of the first crossing. */
export function streamNamer({ crossings }: Stream, fresh: Fresh): (suffix: string) => string {
  const stem = crossings[0]?.of ?? '';
  return (suffix) => fresh(`${stem}${suffix}`);
}

export function streamNames(stream: Stream, fresh: Fresh): StreamNames {
  const nameWith = streamNamer(stream, fresh);
  return {
    crossings: stream.crossings.map(({ of, delta, relation: { columns } }) => ({
      delta,
      count: fresh(`${of}Count`),
      sent: fresh(`${of}Sent`),
      received: fresh(`${of}Got`),
      receivedCount: fresh(`${of}Have`),
      columns: columns.map((_, at) => `x${at + 1}`),
    })),
    crosses: nameWith('Crosses'),
    opens: nameWith('Opens'),
    last: nameWith('Last'),
    batch: nameWith('Batch'),
    wakeUp: nameWith('Turn'),
    size: nameWith('Size'),
    first: nameWith('First'),
    complete: nameWith('Whole'),
    arrives: nameWith('Arrives'),
    taking: nameWith('Taking'),
    key: stream.key.map((_, at) => `k${at + 1}`),
  };
}

export function streamRelations(
  { key, crossings }: Stream,
  names: StreamNames,
): readonly Relation[] {
  const { opens, last, first, complete, taking } = names;
  const numbered = [...key, BATCH];
  return [
    ...crossings.flatMap(({ relation: { columns } }, index) => {
      const generated = at(names.crossings, index);
      return [
        relation(generated.count, [...key, sizeColumn(0)]),
        relation(generated.received, [...numbered, ...columns]),
        relation(generated.receivedCount, [...numbered, sizeColumn(0)]),
      ];
    }),
    relation(names.crosses, key),
    ...[opens, last, first, complete, taking].map((name) => relation(name, numbered)),
    relation(names.size, [...numbered, ...crossings.map((_, at) => sizeColumn(at))]),
    relation(names.arrives, []),
  ];
}

export function streamChannels(stream: Stream, names: StreamNames): readonly Channel[] {
  const { role, key, crossings } = stream;
  const numbered = [...key, BATCH];
  return [
    ...crossings.map(({ relation: { columns } }, index) =>
      channelWithin(role, at(names.crossings, index).sent, [...numbered, ...columns]),
    ),
    channelWithin(role, names.batch, [...numbered, ...crossings.map((_, at) => sizeColumn(at))]),
    channelWithin(role, names.wakeUp, []),
  ];
}

/** Declares a reliable, ordered channel between two components of one member. */
export function channelWithin(role: string, name: string, columns: readonly Column[]): Channel {
  const flags = { lossy: false, duplicating: false, ordered: true, bag: false };
  const all = withDistinctNames(columns);
  return { name, columns: all, dependencies: [], from: role, to: role, flags, route: [] };
}

export const BATCH: Column = { name: 'batch', type: INT };

function sizeColumn(at: number): Column {
  return { name: `n${at + 1}`, type: INT };
}

const b = variable('b');

/**
 * Generates the sender. It sends the facts of a tick and a header with their counts, under the
 * batch number after `last`, or 0 if `last` is empty.
 */
export function senderClauses(names: StreamNames): readonly Clause[] {
  const { crossings, crosses, opens, last, batch } = names;
  const k = variables(names.key);
  const over = crossings.length > 1 ? atom(crosses, k) : null;
  const perCrossing = crossings.flatMap((own, at): readonly Clause[] => {
    const x = variables(own.columns);
    return [
      now(crosses, k, [holds(own.delta, [...k, ...wildcardsFor(x)])], `${crosses}${at + 1}`),
      now(own.count, [...k, count(x, over)], [holds(own.delta, [...k, ...x])]),
      sendToSelf(
        own.sent,
        [...k, b, ...x],
        [holds(opens, [...k, b]), holds(own.delta, [...k, ...x])],
      ),
    ];
  });
  const sizes = crossings.map((_, at) => variable(`n${at + 1}`));
  const counted = crossings.map((own, at) => holds(own.count, [...k, sizes[at] ?? WILDCARD]));
  return [
    ...perCrossing,
    now(opens, [...k, int(0)], [holds(crosses, k), lacks(last, [...k, WILDCARD])], `${opens}1`),
    now(
      opens,
      [...k, binary(b, '+', int(1))],
      [holds(crosses, k), holds(last, [...k, b])],
      `${opens}2`,
    ),
    sendToSelf(batch, [...k, b, ...sizes], [holds(opens, [...k, b]), ...counted]),
  ];
}

/**
 * Generates the receiver. It applies one complete batch per tick, in order within each stream.
 *
 * A batch is applied only in a tick with an arrival, never in the settling ticks after it, because
 * a node must settle between two inputs. The caller adds a clause that sends `wakeUp`, at least
 * when another batch is complete.
 */
export function receiverClauses({ crossings }: Stream, names: StreamNames): readonly Clause[] {
  const { batch, wakeUp, size, first, complete, arrives, taking } = names;
  const k = variables(names.key);
  const sizes = names.crossings.map((_, at) => variable(`n${at + 1}`));
  const sized = [...k, b, ...sizes];
  const over = crossings.length > 1 ? atom(size, [...k, b, ...wildcardsFor(sizes)]) : null;
  const perCrossing = crossings.flatMap(({ relation }, index): readonly Clause[] => {
    const { columns, sent, received, receivedCount } = at(names.crossings, index);
    const x = variables(columns);
    const fact = [...k, b, ...x];
    return [
      now(received, fact, [holds(sent, fact)]),
      persistWhile(received, fact, lacks(taking, [...k, b])),
      now(receivedCount, [...k, b, count(x, over)], [holds(received, fact)]),
      now(relation.name, x, [holds(taking, [...k, b]), holds(received, fact)], `${received}Taken`),
      // The ids 1 and 2 belong to the clauses for `batch` and `wakeUp` below.
      now(arrives, [], [holds(sent, wildcardsFor(fact))], `${arrives}${index + 3}`),
    ];
  });
  const counted = names.crossings.map((own, at) =>
    holds(own.receivedCount, [...k, b, sizes[at] ?? WILDCARD]),
  );
  return [
    ...perCrossing,
    now(size, sized, [holds(batch, sized)]),
    persistWhile(size, sized, lacks(taking, [...k, b])),
    now(first, [...k, minAggregate([b])], [holds(size, [...k, b, ...wildcardsFor(sizes)])]),
    now(complete, [...k, b], [holds(size, sized), ...counted]),
    now(arrives, [], [holds(batch, wildcardsFor(sized))], `${arrives}1`),
    now(arrives, [], [holds(wakeUp, [])], `${arrives}2`),
    now(
      taking,
      [minAggregate([...k, b])],
      [holds(arrives, []), holds(first, [...k, b]), holds(complete, [...k, b])],
    ),
  ];
}

/** Returns the names that the certificate checker needs, for a stream without acknowledgements. */
export function streamWitness({ crossings }: Stream, names: StreamNames): StreamWitness {
  const { opens, last, batch, wakeUp, size, taking } = names;
  return {
    ...{ opens, last, batch, wakeUp, size, taking },
    crossings: crossings.map(({ of, delta, relation: { name } }, index) => {
      const { count: counted, sent, received, receivedCount } = at(names.crossings, index);
      return { of, delta, applied: name, size: counted, sent, received, receivedCount };
    }),
    acknowledgements: null,
  };
}
