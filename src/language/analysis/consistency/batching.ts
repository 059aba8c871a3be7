/**
 * Finds the clauses over events whose results do not depend on which messages share a tick. They
 * either treat each message by itself, or empty a buffer into which every message was put.
 */

import { memoized } from '../../../base/memoized.ts';
import { atom } from '../../ir/build.ts';
import { type Atom, atomsOf, type Literal } from '../../ir/clause.ts';
import { isEventClause } from '../../ir/events.ts';
import type { Expression } from '../../ir/expression.ts';
import { isAggregating, persistenceOf } from '../clause-shape.ts';
import {
  type Dataflow,
  defaultAtoms,
  groupColumns,
  headColumns,
  isLatticeColumn,
  isView,
  type Producer,
  requiredAtoms,
  type Stream,
} from './dataflow.ts';
import { areDistinctVariables, replaced, sameTerm } from './terms.ts';

/** Says that each fact of a stream is computed from one message of a channel, and from state. */
export interface Request {
  readonly channel: Stream;
  /** The columns of the message that the computation uses. */
  readonly uses: readonly number[];
  /**
   * For each column of the stream, the column of the message that it copies, or -1. A
   * clause that sends has its destination as a last column.
   */
  readonly copies: readonly number[];
}

/** Maps each event to its request, or to null if it mixes messages. It is an optimistic fixpoint. */
const requestsOf = memoized((flow: Dataflow): ReadonlyMap<Stream, Request | null> => {
  const found = new Map<Stream, Request | null>();
  for (const stream of flow.streams) {
    if (stream.kind === 'timer') found.set(stream, null);
    if (stream.kind === 'channel')
      found.set(stream, { channel: stream, uses: [], copies: [...stream.columns.keys()] });
  }
  const producers = flow.streams.filter((s) => s.isEvent && isView(s)).flatMap((s) => s.producers);
  const text = (each: Request | null | undefined) => each && `${each.uses.length} ${each.copies}`;
  for (let changed = true; changed; ) {
    changed = false;
    for (const producer of producers) {
      if (flow.readBy(producer).some((each) => each.isEvent && !found.has(each))) continue;
      const before = found.get(producer.target);
      const own = derive(flow, producer, found);
      const combined = before === undefined ? own : common(before, own);
      const after = checked(flow, producer.target, combined);
      changed ||= text(before) !== text(after);
      found.set(producer.target, after);
    }
  }
  return found;
});

function common(a: Request | null, b: Request | null): Request | null {
  if (a === null || a.channel !== b?.channel) return null;
  const copies = a.copies.map((each, at) => (each === b.copies[at] ? each : -1));
  return { channel: a.channel, uses: [...new Set([...a.uses, ...b.uses])], copies };
}

/** Rejects a request whose facts are merged with those of other messages. */
function checked(flow: Dataflow, stream: Stream, request: Request | null): Request | null {
  const merges = stream.merged.length > 0;
  return request !== null && merges && !identifies(flow, request, request.copies) ? null : request;
}

function identifies(
  flow: Dataflow,
  { channel, uses }: Request,
  columns: readonly number[],
): boolean {
  const copied = columns.filter((column) => column >= 0);
  const determined = flow.determined(channel, copied);
  return uses.every((column) => determined.has(column));
}

function derive(
  flow: Dataflow,
  producer: Producer,
  found: ReadonlyMap<Stream, Request | null>,
): Request | null {
  const { role, clause } = producer;
  const isLate = (each: Literal): boolean =>
    each.kind === 'expired' ||
    (each.kind === 'stable' && !flow.at(role, each.atom.relation).isPersisted);
  if (clause.body.some(isLate)) return null;
  if (clause.head.args.some(({ kind }) => kind === 'index')) return null;
  const events = [...defaultAtoms(clause), ...atomsOf(clause)].filter(
    (a) => flow.at(role, a.relation).isEvent,
  );
  const reads = events.flatMap((event) => {
    const request = found.get(flow.at(role, event.relation));
    if (!request) return [];
    const named = request.copies.filter(
      (copy, at) => copy >= 0 && event.args[at]?.kind !== 'wildcard',
    );
    return [{ ...request, event, uses: [...request.uses, ...named] }];
  });
  if (reads.length < events.length) return null;
  const required = requiredAtoms(clause);
  for (const main of reads.filter(({ event }) => required.includes(event))) {
    const copyOf = (term: Expression | undefined): number =>
      main.copies.find((copy, at) => copy >= 0 && sameTerm(main.event.args[at], term)) ?? -1;
    const isSameMessage = (other: typeof main): boolean => {
      if (other.channel !== main.channel) return false;
      const shared = other.copies.filter((copy, at) => copyOf(other.event.args[at]) === copy);
      return identifies(flow, other, shared);
    };
    if (!reads.every((other) => other === main || isSameMessage(other))) continue;
    const uses = [...new Set(reads.flatMap((each) => each.uses))];
    const copies = groupColumns(producer)
      .concat(clause.head.destination ?? [])
      .map(copyOf);
    const request = { channel: main.channel, uses, copies };
    if (!isAggregating(clause) || identifies(flow, request, copies)) return request;
  }
  return null;
}

/** Returns the request of a clause that treats each message by itself, or else null. */
export function requestOf(flow: Dataflow, producer: Producer): Request | null {
  return derive(flow, producer, requestsOf(flow));
}

/** Checks that no fact of a stream depends on two messages. */
export function isPerMessage(flow: Dataflow, stream: Stream): boolean {
  return stream.kind === 'relation' && Boolean(requestsOf(flow).get(stream));
}

/**
 * Recognizes a buffer: a relation that keeps each fact until an event that is certain to come.
 * Returns the event that ends the wait of the fact `args`, or null if the stream is no buffer.
 */
export function flushOf(flow: Dataflow, buffer: Stream, args: readonly Expression[]): Atom | null {
  const [retainer, ...others] = buffer.retainers;
  const kept = retainer && persistenceOf(retainer);
  if (!retainer || kept?.kind !== 'guarded' || others.length > 0 || kept.guards.length !== 1)
    return null;
  const [guard] = kept.guards;
  const columns = headColumns(retainer);
  if (guard?.kind !== 'negated' || !areDistinctVariables(columns)) return null;
  const { relation, args: key } = guard.atom;
  const event = flow.at(buffer.role, relation);
  const columnOf = (term: Expression): number => columns.findIndex((each) => sameTerm(each, term));
  if (event.kind !== 'timer' && !isDelayOf(flow, event, buffer, key.map(columnOf))) return null;
  const eventArgs = key.map((each) => replaced(each, (sub) => args[columnOf(sub)]));
  return atom(relation, eventArgs);
}

/** Matches `due(k) :- after .. since dirty(k)`, where `dirty` is the buffer or its projection. */
function isDelayOf(flow: Dataflow, due: Stream, buffer: Stream, key: readonly number[]): boolean {
  const delay = projectionOf(flow, due, 'expired');
  if (delay === null || delay.columns.length !== delay.source.columns.length) return false;
  const dirty =
    delay.source === buffer
      ? { source: buffer, columns: [...buffer.columns.keys()] }
      : projectionOf(flow, delay.source, 'atom');
  // The delay restarts only if the key is absent for a tick, so only messages may fill the buffer.
  const isEmptied = buffer.producers.every((each) => {
    const events = flow.readBy(each).flatMap(({ isEvent, name }) => (isEvent ? [name] : []));
    return each.clause.kind === 'now' && isEventClause(each.clause, new Set(events));
  });
  return (
    isEmptied &&
    dirty?.source === buffer &&
    key.every(
      (column, at) =>
        !isLatticeColumn(buffer, column) && dirty.columns[delay.columns[at] ?? -1] === column,
    )
  );
}

/** Matches a view that selects columns of a single literal. */
function projectionOf(flow: Dataflow, view: Stream, kind: 'atom' | 'expired') {
  const [producer, ...others] = view.producers;
  const [literal, ...rest] = producer?.clause.body ?? [];
  if (!producer || !isView(view) || literal?.kind !== kind || others.length + rest.length > 0)
    return null;
  const { relation, args } = literal.atom;
  const head = groupColumns(producer);
  if (![head, args.filter((arg) => arg.kind !== 'wildcard')].every(areDistinctVariables))
    return null;
  const columns = head.map((each) => args.findIndex((arg) => sameTerm(arg, each)));
  return { source: flow.at(view.role, relation), columns };
}
