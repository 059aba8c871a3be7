/**
 * Finds the clauses over events whose results do not depend on which messages share a tick. They
 * either treat each message by itself, or empty a buffer into which every message was put.
 */

import { memoized } from '../../../base/memoized.ts';
import { atom } from '../../ir/build.ts';
import { type Atom, atomsOf, defaultAtoms, headColumns, type Literal } from '../../ir/clause.ts';
import { isEventClause } from '../../ir/events.ts';
import type { Expression } from '../../ir/expression.ts';
import { areDistinctVariables, isAggregating, onlyGuard } from '../clause-shape.ts';
import {
  type Dataflow,
  groupColumns,
  isLatticeColumn,
  isView,
  type Producer,
  requiredAtoms,
  type Stream,
} from './dataflow.ts';
import { replaced, sameTerm } from './terms.ts';

/** Says that each fact of a stream is computed from one message of a channel, and from state. */
export interface Request {
  readonly channel: Stream;
  /** The columns of the message that the computation uses. */
  readonly uses: readonly number[];
  /**
   * For each column of the stream, the column of the message that it copies, or null. A clause that
   * sends has its destination as a last column.
   */
  readonly copies: readonly (number | null)[];
}

/** Maps each event to its request, or to null if it mixes messages. It is an optimistic fixpoint. */
const requestsOf = memoized((flow: Dataflow): ReadonlyMap<Stream, Request | null> => {
  const found = new Map<Stream, Request | null>();
  for (const stream of flow.streams) {
    if (stream.kind === 'timer') found.set(stream, null);
    if (stream.kind === 'channel')
      found.set(stream, { channel: stream, uses: [], copies: [...stream.columns.keys()] });
  }
  const eventViews = flow.streams.filter((stream) => stream.isEvent && isView(stream));
  const producers = eventViews.flatMap((stream) => stream.producers);
  for (let changed = true; changed; ) {
    changed = false;
    for (const producer of producers) {
      if (flow.readBy(producer).some((read) => read.isEvent && !found.has(read))) continue;
      const before = found.get(producer.target);
      const derived = requestOfClause(flow, producer, found);
      let after = before === undefined ? derived : common(before, derived);
      // A lattice column merges the facts of different messages, unless the key tells them apart.
      const merges = producer.target.merged.length > 0;
      if (after !== null && merges && !identifies(flow, after, after.copies)) after = null;
      changed ||= before === undefined || !isUnchanged(before, after);
      found.set(producer.target, after);
    }
  }
  return found;
});

/** The fixpoint only adds to `uses`, so it suffices to compare their number. */
function isUnchanged(before: Request | null, after: Request | null): boolean {
  if (before === null || after === null) return before === after;
  const sameCopies = before.copies.every((copy, column) => copy === after.copies[column]);
  return sameCopies && before.uses.length === after.uses.length;
}

/** Returns what holds for the facts of both requests. */
function common(a: Request | null, b: Request | null): Request | null {
  if (a === null || a.channel !== b?.channel) return null;
  const copies = a.copies.map((copy, column) => (copy === b.copies[column] ? copy : null));
  return { channel: a.channel, uses: [...new Set([...a.uses, ...b.uses])], copies };
}

/** Checks that the copied columns of a message determine all of its columns that are used. */
function identifies(
  flow: Dataflow,
  { channel, uses }: Request,
  copies: Request['copies'],
): boolean {
  const copied = copies.filter((column) => column !== null);
  const determined = flow.determined(channel, copied);
  return uses.every((column) => determined.has(column));
}

/** An atom over an event, with the request of that event. */
interface EventRead extends Request {
  readonly event: Atom;
}

/** Returns the column of the message that a term of the clause copies through a read, or null. */
function copiedColumn({ event, copies }: EventRead, term: Expression | undefined): number | null {
  return copies.find((copy, column) => copy !== null && sameTerm(event.args[column], term)) ?? null;
}

/** Checks that two reads agree on enough columns of the message to stem from the same one. */
function isSameMessage(flow: Dataflow, main: EventRead, other: EventRead): boolean {
  if (other === main) return true;
  if (other.channel !== main.channel) return false;
  const { copies, event } = other;
  const shared = copies.filter((copy, column) => copiedColumn(main, event.args[column]) === copy);
  return identifies(flow, other, shared);
}

/** A clause has a request if all of its events stem from the message of one required atom. */
function requestOfClause(
  flow: Dataflow,
  producer: Producer,
  requests: ReadonlyMap<Stream, Request | null>,
): Request | null {
  const { role, clause } = producer;
  const readsEarlierTick = (literal: Literal): boolean =>
    literal.kind === 'expired' ||
    (literal.kind === 'stable' && !flow.at(role, literal.atom.relation).isPersisted);
  if (clause.body.some(readsEarlierTick)) return null;
  if (clause.head.args.some(({ kind }) => kind === 'index')) return null;

  const reads: EventRead[] = [];
  for (const event of [...defaultAtoms(clause), ...atomsOf(clause)]) {
    const stream = flow.at(role, event.relation);
    if (!stream.isEvent) continue;
    const request = requests.get(stream);
    if (!request) return null;
    const matched = request.copies.filter((_, column) => event.args[column]?.kind !== 'wildcard');
    const uses = [...request.uses, ...matched].filter((column) => column !== null);
    reads.push({ ...request, event, uses });
  }

  const uses = [...new Set(reads.flatMap((read) => read.uses))];
  const results = groupColumns(producer).concat(clause.head.destination ?? []);
  const required = requiredAtoms(clause);
  for (const main of reads.filter(({ event }) => required.includes(event))) {
    if (!reads.every((other) => isSameMessage(flow, main, other))) continue;
    const copies = results.map((term) => copiedColumn(main, term));
    const request = { channel: main.channel, uses, copies };
    // An aggregate mixes messages, unless each group belongs to one of them.
    if (!isAggregating(clause) || identifies(flow, request, copies)) return request;
  }
  return null;
}

/** Returns the request of a clause that treats each message by itself, or else null. */
export function requestOf(flow: Dataflow, producer: Producer): Request | null {
  return requestOfClause(flow, producer, requestsOf(flow));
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
  if (retainer === undefined || others.length > 0) return null;
  const guard = onlyGuard(retainer);
  const columns = headColumns(retainer);
  if (guard === null || !areDistinctVariables(columns)) return null;
  const { relation, args: key } = guard;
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
  const needsEvent = (producer: Producer): boolean => {
    const events = flow.readBy(producer).filter(({ isEvent }) => isEvent);
    const names = new Set(events.map(({ name }) => name));
    return producer.clause.kind === 'now' && isEventClause(producer.clause, names);
  };
  if (!buffer.producers.every(needsEvent) || dirty?.source !== buffer) return false;
  const bufferColumns = delay.columns.map((column) => dirty.columns[column]);
  return key.every(
    (column, at) => !isLatticeColumn(buffer, column) && bufferColumns[at] === column,
  );
}

/** Matches a view that selects columns of a single literal. */
function projectionOf(flow: Dataflow, view: Stream, kind: 'atom' | 'expired') {
  const [producer, ...others] = view.producers;
  if (producer === undefined || others.length > 0 || !isView(view)) return null;
  const [literal, ...rest] = producer.clause.body;
  if (literal?.kind !== kind || rest.length > 0) return null;
  const { relation, args } = literal.atom;
  const head = groupColumns(producer);
  const named = args.filter((arg) => arg.kind !== 'wildcard');
  if (!areDistinctVariables(head) || !areDistinctVariables(named)) return null;
  const columns = head.map((each) => args.findIndex((arg) => sameTerm(arg, each)));
  return { source: flow.at(view.role, relation), columns };
}
