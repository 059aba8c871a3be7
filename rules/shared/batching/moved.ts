/** The moved part of a batched cut: it holds back what must not leave before its batches are taken. */

import { unusedName } from '../../../src/base/unused-name.ts';
import {
  atom,
  binary,
  greatest,
  holds,
  is,
  kept,
  lacks,
  next,
  now,
  plain,
  variables,
} from '../../../src/ir/build.ts';
import { atomOf, type Clause, type Literal, variablesIn } from '../../../src/ir/clause.ts';
import {
  type Expression,
  int,
  variable,
  variablesOf,
  WILDCARD,
} from '../../../src/ir/expression.ts';
import type { Channel, Relation } from '../../../src/ir/program.ts';
import type { Column } from '../../../src/ir/type.ts';
import type { Fresh } from '../../../src/rewrite/rule.ts';
import type { KeyedSend, Told } from './construct.ts';
import {
  BATCH,
  channelWithin,
  pieceNames,
  relation,
  type Stream,
  type StreamNames,
  streamNames,
} from './names.ts';

const [b, c] = [variable('b'), variable('c')];

export interface AwaitedNames extends StreamNames {
  /** A batch is under way, was taken, or is neither; `last` is the greatest of those that are under way. */
  readonly open: string;
  readonly closed: string;
  readonly alive: string;
  /** What a tick sends has to wait for this batch. */
  readonly waits: string;
  /** The channel that says so of a batch. */
  readonly taken: string;
}

export function awaitedNames(stream: Stream, fresh: Fresh): AwaitedNames {
  const made = pieceNames(stream, fresh);
  return {
    ...streamNames(stream, fresh),
    open: made('Open'),
    closed: made('Closed'),
    alive: made('Alive'),
    waits: made('Waits'),
    taken: made('Taken'),
  };
}

export function awaitedRelations(
  { key, crossings }: Stream,
  { open, closed, alive, waits }: AwaitedNames,
): readonly Relation[] {
  return [
    ...crossings.map(({ news: name, relation: { columns } }) =>
      relation(name, [...key, ...columns]),
    ),
    ...[open, closed, alive, waits].map((name) => relation(name, [...key, BATCH])),
  ];
}

export function takenChannel({ role, key }: Stream, { taken }: AwaitedNames): Channel {
  return channelWithin(role, taken, [...key, BATCH]);
}

/** What moved clauses derive for the other part, with the stream that it belongs to. */
export function news(told: readonly Told[], names: StreamNames): readonly Clause[] {
  return told.flatMap(({ clauses }, at) =>
    clauses.map(({ clause, key }, index): Clause => {
      const name = names.crossings[at]?.news ?? '';
      const args = [...key.map(plain), ...clause.head.args];
      return {
        ...clause,
        id: `${name}${index + 1}`,
        head: { ...clause.head, relation: name, args },
      };
    }),
  );
}

/** What a tick sends has to wait for the last batch of its stream that isn't taken yet, its own included. */
export function awaitsTaking(names: AwaitedNames): readonly Clause[] {
  const { crosses, opens, open, closed, alive, last, waits, taken } = names;
  const k = variables(names.key);
  return [
    next(open, [...k, b], [holds(opens, [...k, b])]),
    kept(open, [...k, b], lacks(closed, [...k, b])),
    now(
      closed,
      [...k, b],
      [holds(open, [...k, b]), holds(taken, [...k, c]), is(binary(b, '<=', c))],
    ),
    now(alive, [...k, b], [holds(open, [...k, b]), lacks(closed, [...k, b])]),
    now(last, [...k, greatest([b])], [holds(alive, [...k, b])]),
    now(waits, [...k, b], [holds(opens, [...k, b])], `${waits}1`),
    now(waits, [...k, b], [holds(last, [...k, b]), lacks(crosses, k)], `${waits}2`),
  ];
}

export interface Held {
  readonly relation: Relation;
  readonly clauses: readonly Clause[];
}

/** What a tick sends while a batch of its stream isn't taken waits for the last of them, its own included. */
export function heldBack(
  { clause, key, columns, address }: KeyedSend,
  { waits, closed, key: keyNames }: AwaitedNames,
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
  const over = holds(closed, [...k, b]);
  return {
    relation: relation(name, [...keyColumns, BATCH, { name: 'to', type: address }, ...columns]),
    clauses: [
      { ...clause, body: [...body, lacks(waits, [...key, WILDCARD])] },
      next(name, [...key, number, to, ...head.args], [...body, holds(waits, [...key, number])]),
      kept(name, held, lacks(closed, [...k, b])),
      {
        id: `${name}Sent`,
        kind: 'send',
        head: { ...head, args: y.map(plain), destination: variable('to') },
        body: [holds(name, held), over],
        written: 'clause',
      },
    ],
  };
}

/** Moved clauses that read what crosses read it where it is derived. */
export function readsNews(
  clause: Clause,
  news: ReadonlyMap<string, string>,
  keyLength: number,
): Clause {
  const isNews = (literal: Literal): boolean => news.has(atomOf(literal)?.relation ?? '');
  if (!clause.body.some(isNews)) return clause;
  const blank: readonly Expression[] = Array.from({ length: keyLength }, () => WILDCARD);
  const body = clause.body.map((literal): Literal => {
    if (literal.kind === 'condition' || literal.kind === 'bind') return literal;
    const copy = news.get(literal.atom.relation);
    if (copy === undefined) return literal;
    return { ...literal, atom: atom(copy, [...blank, ...literal.atom.args]) };
  });
  return { ...clause, body };
}
