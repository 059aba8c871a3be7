/**
 * Generates an acknowledged batch stream, the protocol of asymmetric decoupling (ADR 8).
 *
 * The moved component sends its deltas, the facts of a tick that the staying component reads, as
 * one batch. It holds its own outputs back until the staying component has acknowledged that batch.
 *
 * There is one stream per key value. Its numbering restarts whenever all its batches are
 * acknowledged, so an idle stream leaves no state. This is sound because the channels are ordered:
 * a batch arrives completely before the next one, and acknowledgements do not overtake each other.
 */

import { unusedName } from '../../../src/base/unused-name.ts';
import {
  atom,
  binary,
  holds,
  is,
  lacks,
  maxAggregate,
  next,
  now,
  persistWhile,
  plain,
  sendToSelf,
  variables,
} from '../../../src/language/ir/build.ts';
import { atomOf, type Clause, type Literal, variablesIn } from '../../../src/language/ir/clause.ts';
import {
  type Expression,
  int,
  variable,
  variablesOf,
  WILDCARD,
} from '../../../src/language/ir/expression.ts';
import type { Channel, Relation } from '../../../src/language/ir/program.ts';
import type { Column, Type } from '../../../src/language/ir/type.ts';
import type { Construction, Fresh } from '../../../src/optimizer/rewrite/rule.ts';
import type { StreamNames as StreamWitness } from '../../../src/proof/certify/witness.ts';
import { relation } from '../cut.ts';
import {
  BATCH,
  channelWithin,
  receiverClauses,
  type Stream,
  type StreamNames,
  senderClauses,
  streamChannels,
  streamNamer,
  streamNames,
  streamRelations,
  streamWitness,
} from './stream.ts';

/** A clause, with the key of the stream that its results belong to. */
export interface KeyedClause {
  readonly clause: Clause;
  readonly key: readonly Expression[];
}

/** A relation that moved clauses derive and staying clauses read. */
export interface DeltaRelation {
  readonly relation: Relation;
  readonly clauses: readonly KeyedClause[];
}

/** A clause that sends an output, with the columns and the address type of its channel. */
export interface KeyedSend extends KeyedClause {
  readonly columns: readonly Column[];
  readonly address: Type;
}

/** The moved clauses, classified for `buildAckStream`. */
export interface AckStreamSpec {
  readonly role: string;
  /** The columns that identify a stream. With no columns there is a single stream. */
  readonly key: readonly Column[];
  readonly deltas: readonly DeltaRelation[];
  readonly sends: readonly KeyedSend[];
  /** Moved clauses that neither derive a delta nor send. */
  readonly inner: readonly Clause[];
}

/**
 * The generated declarations, the clauses added to the staying component (`receivers`), and the
 * complete moved component (`move`).
 */
export interface AckStream extends Construction {
  readonly receivers: readonly Clause[];
  readonly move: readonly Clause[];
  readonly names: AckNames;
  readonly witness: StreamWitness;
}

/** Generates both ends of an acknowledged stream around the moved clauses. */
export function buildAckStream(spec: AckStreamSpec, fresh: Fresh): AckStream {
  const { role, key, deltas, sends, inner } = spec;
  const crossings = deltas.map(({ relation }) => {
    return { of: relation.name, delta: fresh(`${relation.name}News`), relation };
  });
  const stream: Stream = { role, key, crossings };
  const names = ackNames(stream, fresh);
  const deltaNames = new Map(crossings.map((each) => [each.relation.name, each.delta]));
  const local = (clause: Clause): Clause => readDeltas(clause, deltaNames, key.length);
  const held = sends.map((send) => holdBack(send, names, key, fresh));
  const senders = [
    ...deltaClauses(deltas, names).map(local),
    ...senderClauses(names),
    ...pendingBatchClauses(names),
  ];
  const receivers = [...receiverClauses(stream, names), ...ackClauses(names)];
  const { open, closed, waits, done, taken } = names;
  return {
    relations: [
      ...streamRelations(stream, names),
      ...ackRelations(stream, names),
      ...held.map((each) => each.relation),
    ],
    channels: [...streamChannels(stream, names), ackChannel(stream, names)],
    measured: [...senders, ...receivers],
    receivers,
    move: [...inner.map(local), ...senders, ...held.flatMap((each) => each.clauses.map(local))],
    names,
    witness: {
      ...streamWitness(stream, names),
      acknowledgements: {
        ...{ open, closed, waits, done, taken },
        held: held.map(({ channel, relation: { name } }) => ({ of: channel, copy: name })),
      },
    },
  };
}

/**
 * Acknowledges a batch when the next message arrives. The receiver has settled by then, so no crash
 * can undo a batch whose outputs have been released.
 */
function ackClauses({ key, taking, arrives, wakeUp, done, taken }: AckNames): readonly Clause[] {
  const batch = variables([...key, 'b']);
  return [
    sendToSelf(wakeUp, [], [holds(taking, batch)]),
    next(done, batch, [holds(taking, batch)]),
    persistWhile(done, batch, lacks(arrives, [])),
    sendToSelf(taken, batch, [holds(done, batch), holds(arrives, [])]),
  ];
}

const [b, c] = [variable('b'), variable('c')];

/** The generated names of an acknowledged stream. */
export interface AckNames extends StreamNames {
  /**
   * Batches that were sent (`open`), that are acknowledged in this tick (`closed`), and that are
   * still pending (`alive`). `last` is the highest pending batch.
   */
  readonly open: string;
  readonly closed: string;
  readonly alive: string;
  /** The batch that the outputs of this tick must wait for. */
  readonly waits: string;
  /** At the receiver: the batch that is applied and not yet acknowledged. */
  readonly done: string;
  /** The acknowledgement channel. */
  readonly taken: string;
}

function ackNames(stream: Stream, fresh: Fresh): AckNames {
  const nameWith = streamNamer(stream, fresh);
  return {
    ...streamNames(stream, fresh),
    open: nameWith('Open'),
    closed: nameWith('Closed'),
    alive: nameWith('Alive'),
    waits: nameWith('Waits'),
    done: nameWith('Done'),
    taken: nameWith('Taken'),
  };
}

function ackRelations(
  { key, crossings }: Stream,
  { open, closed, alive, waits, done }: AckNames,
): readonly Relation[] {
  return [
    ...crossings.map(({ delta: name, relation: { columns } }) =>
      relation(name, [...key, ...columns]),
    ),
    ...[open, closed, alive, waits, done].map((name) => relation(name, [...key, BATCH])),
  ];
}

function ackChannel({ role, key }: Stream, { taken }: AckNames): Channel {
  return channelWithin(role, taken, [...key, BATCH]);
}

/** Rewrites the clauses of crossing relations to derive deltas, prefixed with their stream key. */
function deltaClauses(deltas: readonly DeltaRelation[], names: StreamNames): readonly Clause[] {
  return deltas.flatMap(({ clauses }, at) =>
    clauses.map(({ clause, key }, index): Clause => {
      const name = names.crossings[at]?.delta ?? '';
      const args = [...key.map(plain), ...clause.head.args];
      return {
        ...clause,
        id: `${name}${index + 1}`,
        head: { ...clause.head, relation: name, args },
      };
    }),
  );
}

/**
 * Generates the clauses that track pending batches. Outputs wait for the last pending batch of
 * their stream, including that of the current tick.
 */
function pendingBatchClauses(names: AckNames): readonly Clause[] {
  const { crosses, opens, open, closed, alive, last, waits, taken } = names;
  const k = variables(names.key);
  return [
    next(open, [...k, b], [holds(opens, [...k, b])]),
    persistWhile(open, [...k, b], lacks(closed, [...k, b])),
    now(
      closed,
      [...k, b],
      [holds(open, [...k, b]), holds(taken, [...k, c]), is(binary(b, '<=', c))],
    ),
    now(alive, [...k, b], [holds(open, [...k, b]), lacks(closed, [...k, b])]),
    now(last, [...k, maxAggregate([b])], [holds(alive, [...k, b])]),
    now(waits, [...k, b], [holds(opens, [...k, b])], `${waits}1`),
    now(waits, [...k, b], [holds(last, [...k, b]), lacks(crosses, k)], `${waits}2`),
  ];
}

export interface Held {
  readonly channel: string;
  readonly relation: Relation;
  readonly clauses: readonly Clause[];
}

/**
 * Rewrites a sending clause to buffer its messages while a batch of its stream is pending, and to
 * release them on the acknowledgement.
 */
function holdBack(
  { clause, key, columns, address }: KeyedSend,
  { waits, closed, key: keyNames }: AckNames,
  keyColumns: readonly Column[],
  fresh: Fresh,
): Held {
  const { head, body } = clause;
  const name = fresh(`${head.relation}Held`);
  const used = new Set([...variablesIn(body), ...key.flatMap(variablesOf)]);
  const number = variable(unusedName('b', used));
  const to = head.destination ?? int(0);
  const k = variables(keyNames);
  const y = columns.map((_, at) => variable(`y${at + 1}`));
  const held = [...k, b, variable('to'), ...y];
  const acknowledged = holds(closed, [...k, b]);
  return {
    channel: head.relation,
    relation: relation(name, [...keyColumns, BATCH, { name: 'to', type: address }, ...columns]),
    clauses: [
      { ...clause, body: [...body, lacks(waits, [...key, WILDCARD])] },
      next(name, [...key, number, to, ...head.args], [...body, holds(waits, [...key, number])]),
      persistWhile(name, held, lacks(closed, [...k, b])),
      {
        id: `${name}Sent`,
        kind: 'send',
        head: { ...head, args: y.map(plain), destination: variable('to') },
        body: [holds(name, held), acknowledged],
        written: 'clause',
      },
    ],
  };
}

/** Rewrites a moved clause to read the delta in place of each crossing relation. */
function readDeltas(clause: Clause, delta: ReadonlyMap<string, string>, keyLength: number): Clause {
  const readsDelta = (literal: Literal): boolean => delta.has(atomOf(literal)?.relation ?? '');
  if (!clause.body.some(readsDelta)) return clause;
  const blank: readonly Expression[] = Array.from({ length: keyLength }, () => WILDCARD);
  const body = clause.body.map((literal): Literal => {
    if (literal.kind === 'condition' || literal.kind === 'bind') return literal;
    const copy = delta.get(literal.atom.relation);
    if (copy === undefined) return literal;
    return { ...literal, atom: atom(copy, [...blank, ...literal.atom.args]) };
  });
  return { ...clause, body };
}
