/**
 * Generates the barrier protocol between a coordinator and its partitions (ADR 9).
 *
 * Replicated inputs wait at the coordinator for a round, which has three steps:
 *
 * 1. The coordinator locks all partitions. Each buffers its keyed inputs, and confirms.
 * 2. The coordinator applies the replicated inputs and broadcasts them. When it has settled, it
 *    broadcasts their counts.
 * 3. Each partition applies them in a tick of their own. When it has settled, it admits its buffer,
 *    sends its shares of the sums, and acknowledges.
 *
 * The buffered inputs come in a later tick, because one of them may have been sent by a client that
 * has already seen the round. Rounds need no numbers, since each ends before the next begins. The
 * coordinator also runs the replicated clauses, owns their disk, and sends the outputs that depend
 * only on them. Each partition replays the coordinator's ticks, with a copy of its disk.
 *
 * A process knows that it has settled, and that its writes are on disk, when it takes its next
 * batch. It sends itself a message where no other one is due.
 */

import { unusedName } from '../../../src/base/unused-name.ts';
import {
  atom,
  binary,
  count,
  holds,
  is,
  lacks,
  next,
  now,
  persistWhile,
  plain,
  sendToSelf,
  variables,
  wildcardsFor,
} from '../../../src/language/ir/build.ts';
import {
  type Atom,
  atomsOf,
  type Clause,
  type HeadArgument,
  type Literal,
  plainArguments,
  variablesIn,
} from '../../../src/language/ir/clause.ts';
import { type Expression, int, variable, WILDCARD } from '../../../src/language/ir/expression.ts';
import { variablesOfClause } from '../../../src/language/ir/names.ts';
import type { Channel } from '../../../src/language/ir/program.ts';
import { type Renaming, renameRelations } from '../../../src/language/ir/rename.ts';
import type { ComponentView } from '../../../src/optimizer/rewrite/component-view.ts';
import type { Construction, Fresh } from '../../../src/optimizer/rewrite/rule.ts';
import type { BarrierNames, CounterNames } from '../../../src/proof/certify/witness.ts';
import {
  barrierWitness,
  broadcasts,
  channelsOf,
  type Gate,
  type Names,
  namesFor,
  type RoundPayload,
  relationsOf,
  type SumNames,
  toAll,
  toOne,
} from './names.ts';
import { columnsOf, onlyPersists, recoveryTicks, type Split, sumClauses } from './split.ts';

/** In generated clauses, `p` is the number of a partition and `j` that of a tick in a round. */
const [p, j] = [variable('p'), variable('j')];

/**
 * The clauses of the coordinator (`stay`) and of a partition (`move`), with the generated
 * declarations.
 */
export interface Coordinated extends Construction {
  readonly stay: readonly Clause[];
  readonly move: readonly Clause[];
  /** The channels that are routed by their first column, a partition number. */
  readonly numbered: readonly Channel[];
  readonly broadcasts: readonly string[];
  readonly names: Names;
  readonly witness: BarrierNames;
}

/**
 * The number of partitions that the cost estimate of a coordinator assumes. Extraction prices each
 * component by itself, so a coordinator's load cannot depend on the real number.
 */
const PARTITIONS_ASSUMED = 8;

/**
 * Generates the coordinator and the partitions. `copies` are the replicated clauses that every
 * partition evaluates too. `otherReaders` are further clauses of the coordinator that read replicated
 * inputs.
 */
export function buildCoordinated(
  view: ComponentView,
  split: Split,
  copies: readonly Clause[],
  fresh: Fresh,
  otherReaders: readonly Clause[] = [],
): Coordinated {
  const context = { view, split, copies, otherReaders };
  const names = namesFor(context, fresh);
  const channels = channelsOf(split.role, names);
  const forCoordinator = rewriteForCoordinator(names);
  const protocol = partitionProtocol(names);
  const process = rewriteForPartition(view, split, copies, names);
  const sent = new Set(broadcasts(names));
  return {
    relations: relationsOf(names, context),
    channels,
    parameters: [names.partitionCount],
    measured: profilingClauses(names, process.slice(0, copies.length)),
    stay: [
      ...[...split.replicated, ...split.replicatedSends, ...otherReaders].map(forCoordinator),
      ...coordinatorProtocol(names),
      ...sumSendClauses(view, split, names),
    ],
    move: [...protocol, ...process],
    numbered: channels.filter(({ name }) => sent.has(name) || name === names.channel.turn),
    broadcasts: [...sent],
    names,
    witness: barrierWitness(names, recoveryTicks(view, split)),
  };
}

/** Generates the coordinator's side of the barrier protocol. */
function coordinatorProtocol(names: Names): readonly Clause[] {
  const { payloads, sums, coordinator: c, channel } = names;
  const partitionCount: Expression = { kind: 'parameter', name: names.partitionCount };
  const n = payloads.map((_, at) => variable(`n${at + 1}`));
  const m = sums.map((_, at) => variable(`m${at + 1}`));
  const counted = payloads.map(({ size }, at) => holds(size, [n[at] ?? WILDCARD]));
  return [
    // The first tick after every start is a round, which initializes the partitions.
    now(c.starting, [], [lacks(c.begun, [])]),
    next(c.begun, [], [holds(c.starting, [])]),
    next(c.begun, [], [holds(c.begun, [])], `${c.begun}Stays`),
    now(c.each, [int(0)], [holds(c.locks, [])], `${c.each}1`),
    now(c.each, [int(0)], [holds(c.round, [])], `${c.each}2`),
    now(c.each, [int(0)], [holds(channel.settled, wildcardsFor(n))], `${c.each}3`),
    now(
      c.each,
      [binary(p, '+', int(1))],
      [holds(c.each, [p]), is(binary(binary(p, '+', int(1)), '<', partitionCount))],
      `${c.each}4`,
    ),
    now(c.locks, [], [holds(c.wants, []), lacks(c.busy, []), lacks(c.starting, [])]),
    toEach(channel.lock, [p], [holds(c.locks, []), holds(c.each, [p])]),
    next(c.busy, [], [holds(c.locks, [])], `${c.busy}1`),
    next(c.busy, [], [holds(c.starting, [])], `${c.busy}2`),
    persistWhile(c.busy, [], lacks(c.ends, [])),
    now(c.lockedBy, [p], [holds(channel.locked, [p])]),
    persistWhile(c.lockedBy, [p], lacks(c.grants, [])),
    now(c.lockedCount, [count([p], null)], [holds(c.lockedBy, [p])]),
    // Reading the message makes `grants` an event, like the inputs that it stands for.
    now(c.grants, [], [holds(channel.locked, [WILDCARD]), holds(c.lockedCount, [partitionCount])]),
    now(c.round, [], [holds(c.grants, [])], `${c.round}1`),
    now(c.round, [], [holds(c.starting, [])], `${c.round}2`),
    ...payloads.flatMap((each) => broadcastClauses(each, names)),
    // A crash must not undo a tick of the coordinator that a partition has replayed.
    sendToSelf(channel.settled, n, counted),
    toEach(channel.unlock, [p, ...n], [holds(channel.settled, n), holds(c.each, [p])]),
    now(c.takenBy, [p, ...m], [holds(channel.taken, [p, ...m])]),
    persistWhile(c.takenBy, [p, ...m], lacks(c.ends, [])),
    ...sums.flatMap((each) => combineShares(each, names)),
    now(
      c.finished,
      [p],
      [
        holds(c.takenBy, [p, ...m]),
        ...sums.map(({ receivedCount }, at) => holds(receivedCount, [p, m[at] ?? WILDCARD])),
      ],
    ),
    now(c.takenCount, [count([p], null)], [holds(c.finished, [p])]),
    now(c.ends, [], [holds(c.takenCount, [partitionCount])]),
  ];
}

function toEach(channel: string, args: readonly Expression[], body: readonly Literal[]): Clause {
  return { ...sendToSelf(channel, args, body), id: toAll(channel) };
}

/** Generates the clauses that collect a payload for the round and broadcast it. */
function broadcastClauses(payload: RoundPayload, { coordinator: c }: Names): readonly Clause[] {
  const { kind, of, taken, size, sent, held, variables: columns } = payload;
  const x = variables(columns);
  const all = [
    toEach(sent, [p, ...x], [holds(taken, x), holds(c.each, [p])]),
    now(size, [count(x, atom(c.round, []))], [holds(c.round, []), holds(taken, x)]),
  ];
  switch (kind) {
    case 'input':
      return [
        ...bufferClauses(payload),
        persistWhile(held, x, lacks(c.grants, [])),
        now(c.wants, [], [holds(held, wildcardsFor(x))], `${c.wants}${of}`),
        now(taken, x, [holds(held, x), holds(c.grants, [])]),
        ...all,
      ];
    case 'seed':
      return [now(taken, x, [holds(c.starting, []), holds(of, x)]), ...all];
    case 'disk':
      return [
        now(taken, x, [holds(c.starting, []), { kind: 'stable', atom: atom(of, x) }]),
        ...all,
      ];
  }
}

/**
 * Generates the clauses that put arriving inputs into the buffer. A message whose facts are all
 * stored already needs no round, which spares a repeated heartbeat or watermark the barrier.
 */
function bufferClauses({ of, fresh, stores, held, taken, variables: columns }: RoundPayload) {
  const x = variables(columns);
  if (fresh === undefined) return [now(held, x, [holds(of, x)])];
  const tests = stores.map((clause, index) => {
    const used = new Set(variablesIn(clause.body));
    const named = (arg: Expression, at: number): Expression =>
      arg.kind === 'wildcard' ? variable(unusedName(`x${at + 1}`, used)) : arg;
    const message = atomsOf(clause).flatMap(({ args }) => args.map(named));
    const stored = plainArguments(clause.head);
    const body = [holds(of, message), lacks(clause.head.relation, stored)];
    return now(fresh, message, body, `${fresh}${index + 1}`);
  });
  // The test reads what a round derives, so the buffer must be filled in the next tick.
  return [...tests, next(held, x, [holds(fresh, x), lacks(taken, x)])];
}

/** Generates the clauses that collect the shares of a round, count them and combine them. */
function combineShares(each: SumNames, names: Names): readonly Clause[] {
  const { sum, sent, received, receivedCount, total } = each;
  const { coordinator: c, sums } = names;
  const x = variables(each.variables);
  const share = [p, j, ...x];
  const reported = atom(c.takenBy, [p, ...wildcardsFor(sums)]);
  const collected = [
    now(received, share, [holds(sent, share)]),
    persistWhile(received, share, lacks(c.ends, [])),
    now(receivedCount, [p, count([j, ...x], reported)], [holds(received, share)]),
  ];
  if (sum.fold === null) return collected;
  const { column, operator } = sum.fold;
  const head = x.map((value, index): HeadArgument => {
    if (index !== column) return plain(value);
    return operator === 'count'
      ? { kind: 'aggregate', aggregate: 'sum', of: [value, p], fallback: null }
      : { kind: 'aggregate', aggregate: operator, of: [value], fallback: null };
  });
  return [...collected, now(total, [j, ...head], [holds(c.ends, []), holds(received, share)])];
}

/**
 * Generates a counter of the ticks in which a sum can hold. A round may have several of them. All
 * processes count the same ticks, so the numbers tell which shares and snapshots belong together.
 */
function counterClauses(
  { counts, number, counted }: CounterNames,
  { sums }: Names,
  reads: ReadonlyMap<string, string>,
): readonly Clause[] {
  if (sums.length === 0) return [];
  const triggers = sums.flatMap(({ sum: { trigger } }, at) => {
    if (trigger === null) return [];
    const name = reads.get(trigger.relation) ?? trigger.relation;
    return [now(counts, [], [holds(name, wildcardsFor(trigger.args))], `${counts}${at + 1}`)];
  });
  return [
    ...triggers,
    now(number, [int(0)], [lacks(counted, [WILDCARD])], `${number}1`),
    now(number, [j], [holds(counted, [j])], `${number}2`),
    next(counted, [binary(j, '+', int(1))], [holds(number, [j]), holds(counts, [])]),
    persistWhile(counted, [j], lacks(counts, [])),
  ];
}

/** Maps each replicated input to the relation in which the coordinator applies it. */
function takenInputs({ payloads }: Names): ReadonlyMap<string, string> {
  return new Map(
    payloads.flatMap(({ kind, of, taken }) => (kind === 'input' ? [[of, taken]] : [])),
  );
}

/** Rewrites original clauses for the coordinator, so that they see replicated inputs only in a round. */
function rewriteForCoordinator(names: Names): (clause: Clause) => Clause {
  const renaming: Renaming = { reads: takenInputs(names), disk: new Map(), heads: new Map() };
  return (clause) => renameRelations(clause, renaming);
}

/**
 * Generates the outputs that read sums, and the sums of gathered facts. They are derived when all
 * shares have arrived, and read the replicated state from a snapshot of the tick that the shares
 * belong to.
 */
function sumSendClauses(view: ComponentView, split: Split, names: Names): readonly Clause[] {
  const { kept, keptDisk, sums, coordinator: c } = names;
  const counter = names.counters.coordinator;
  const inputs = takenInputs(names);
  const snapshot = (kind: 'atom' | 'stable', name: string, copy: string): readonly Clause[] => {
    const x = columnsOf(view, name).map((_, at) => variable(`x${at + 1}`));
    const source = { kind, atom: atom(inputs.get(name) ?? name, x) };
    return [
      now(copy, [j, ...x], [holds(counter.counts, []), holds(counter.number, [j]), source]),
      persistWhile(copy, [j, ...x], lacks(c.ends, [])),
    ];
  };
  const totals = new Map(sums.map(({ sum, total }) => [sum.relation.name, total]));
  const reads = new Map([...kept, ...totals]);
  const numbered = (clause: Clause): Clause => {
    const tick = variable(unusedName('j', new Set(variablesOfClause(clause))));
    const gathered = sums.find(({ sum }) => sum.clause === clause);
    const inTick = (of: Atom, copies: ReadonlyMap<string, string>): Atom => {
      if (of === gathered?.sum.over) return atom(gathered.received, [WILDCARD, tick, ...of.args]);
      const copy = copies.get(of.relation);
      return copy === undefined ? of : atom(copy, [tick, ...of.args]);
    };
    const body = clause.body.map((literal): Literal => {
      if (literal.kind === 'condition' || literal.kind === 'bind') return literal;
      if (literal.kind === 'stable') return { kind: 'atom', atom: inTick(literal.atom, keptDisk) };
      return { ...literal, atom: inTick(literal.atom, reads) };
    });
    const sealed = { ...clause, body: [...body, holds(c.ends, [])] };
    if (gathered === undefined) return sealed;
    const args = clause.head.args.map((arg) =>
      arg.kind === 'aggregate' && arg.fallback !== null
        ? { ...arg, fallback: { ...arg.fallback, over: inTick(arg.fallback.over, reads) } }
        : arg,
    );
    const head = { ...clause.head, relation: gathered.total, args: [plain(tick), ...args] };
    return { ...sealed, head };
  };
  return [
    ...counterClauses(counter, names, inputs),
    ...[...kept].flatMap(([name, copy]) => snapshot('atom', name, copy)),
    ...[...keptDisk].flatMap(([name, copy]) => snapshot('stable', name, copy)),
    ...[...sumClauses(split, 'coordinator'), ...split.sumSends].map(numbered),
  ];
}

/** Generates a partition's side of the barrier protocol. */
function partitionProtocol(names: Names): readonly Clause[] {
  const { payloads, sums, gates, process: own, channel } = names;
  const n = payloads.map((_, at) => variable(`n${at + 1}`));
  const m = sums.map((_, at) => variable(`m${at + 1}`));
  const complete = payloads.map(({ receivedCount }, at) =>
    holds(receivedCount, [n[at] ?? WILDCARD]),
  );
  return [
    // A partition starts locked, because it has no replicated state yet.
    now(own.admits, [], [holds(own.opens, [])], `${own.admits}1`),
    // The tick of the lock admits nothing, so a crash cannot undo an input from before the round.
    now(own.admits, [], [holds(own.free, []), lacks(channel.lock, [WILDCARD])], `${own.admits}2`),
    next(own.free, [], [holds(own.admits, [])]),
    next(own.locking, [p], [holds(channel.lock, [p])]),
    toCoordinator(channel.locked, [p], [holds(own.locking, [p])]),
    ...gates.flatMap((gate) => gateClauses(gate, names)),
    now(own.unlocked, [p, ...n], [holds(channel.unlock, [p, ...n])]),
    persistWhile(own.unlocked, [p, ...n], lacks(own.takes, [])),
    now(
      own.arrives,
      [],
      [holds(channel.unlock, [WILDCARD, ...wildcardsFor(n)])],
      `${own.arrives}0`,
    ),
    ...payloads.flatMap((payload, at) => receiveClauses(payload, at, names)),
    now(
      own.takes,
      [],
      [holds(own.arrives, []), holds(own.unlocked, [WILDCARD, ...n]), ...complete],
    ),
    now(own.started, [], [holds(own.takes, [])]),
    next(own.started, [], [holds(own.started, [])], `${own.started}Stays`),
    ...counterClauses(names.counters.process, names, partitionReads(names)),
    ...sums.flatMap((each) => shareClauses(each, names)),
    sendToSelf(
      channel.turn,
      [p],
      [holds(own.takes, []), holds(own.unlocked, [p, ...wildcardsFor(n)])],
    ),
    // A message to itself arrives only after the round has settled.
    now(own.opens, [], [holds(channel.turn, [WILDCARD])]),
    toCoordinator(
      channel.taken,
      [p, ...m],
      [holds(channel.turn, [p]), ...sums.map(({ size }, at) => holds(size, [m[at] ?? WILDCARD]))],
    ),
  ];
}

function toCoordinator(
  channel: string,
  args: readonly Expression[],
  body: readonly Literal[],
): Clause {
  return { ...sendToSelf(channel, args, body), id: toOne(channel) };
}

function gateClauses(
  { channel, variables: columns, now: taken, held }: Gate,
  { process: { admits, opens } }: Names,
): readonly Clause[] {
  const x = variables(columns);
  const arrived = holds(channel.name, x);
  return [
    now(taken, x, [arrived, holds(admits, [])], `${taken}1`),
    now(taken, x, [holds(held, x), holds(opens, [])], `${taken}2`),
    next(held, x, [arrived, lacks(admits, [])]),
    persistWhile(held, x, lacks(opens, [])),
  ];
}

function receiveClauses(payload: RoundPayload, at: number, names: Names): readonly Clause[] {
  const { kind, of, sent, received, receivedCount, now: applied, variables: columns } = payload;
  const { arrives, takes, unlocked } = names.process;
  const x = variables(columns);
  const sizes = wildcardsFor(names.payloads);
  const copy = (kind === 'disk' ? names.diskCopies : names.copies).get(of) ?? of;
  return [
    now(received, x, [holds(sent, [WILDCARD, ...x])]),
    persistWhile(received, x, lacks(takes, [])),
    now(
      receivedCount,
      [count(x, atom(unlocked, [WILDCARD, ...sizes]))],
      [holds(received, x), holds(unlocked, [WILDCARD, ...sizes])],
    ),
    now(arrives, [], [holds(sent, [WILDCARD, ...wildcardsFor(x)])], `${arrives}${at + 1}`),
    now(applied, x, [holds(takes, []), holds(received, x)], `${received}Taken`),
    ...(kind === 'input' ? [] : [now(copy, x, [holds(applied, x)], `${applied}Copied`)]),
  ];
}

/** Generates the clauses that collect a partition's shares in a round, and send them after it. */
function shareClauses(each: SumNames, names: Names): readonly Clause[] {
  const { sum, sent, shares, size } = each;
  const { opens } = names.process;
  const x = variables(each.variables);
  const share = [j, ...x];
  const { counts, number } = names.counters.process;
  // Unlike a sum, the gathered relation has facts in other ticks too.
  const when = sum.fold === null ? [holds(counts, [])] : [];
  return [
    now(shares, share, [...when, holds(number, [j]), holds(sum.reported.name, x)]),
    persistWhile(shares, share, lacks(opens, [])),
    toCoordinator(sent, [p, ...share], [holds(names.channel.turn, [p]), holds(shares, share)]),
    now(size, [count(share, atom(opens, []))], [holds(shares, share)]),
  ];
}

/** Maps the names that original clauses read to those that a partition reads instead. */
function partitionReads({ copies, gates, payloads }: Names): ReadonlyMap<string, string> {
  return new Map([
    ...copies,
    ...gates.map((gate) => [gate.channel.name, gate.now] as const),
    ...payloads.flatMap((each) => (each.kind === 'input' ? [[each.of, each.now] as const] : [])),
  ]);
}

/**
 * Rewrites original clauses for a partition, so that they read the copies and the gated inputs. A
 * clause that needs no input and does more than persist waits for the first round.
 */
function rewriteForPartition(
  view: ComponentView,
  split: Split,
  copied: readonly Clause[],
  names: Names,
): readonly Clause[] {
  const reads = partitionReads(names);
  const over: Renaming = { reads, disk: names.diskCopies, heads: names.copies };
  // The disk holds what the previous tick kept, so its copy has the same `:+` clauses.
  const flushed = copied
    .filter(({ kind, head }) => kind === 'next' && names.diskCopies.has(head.relation))
    .map((clause): Clause => {
      const renamed = renameRelations(clause, { ...over, heads: names.diskCopies });
      return { ...renamed, id: `${clause.id}DiskCopy`, written: 'clause' };
    });
  const inputs = new Set(split.inputs.map(({ name }) => name));
  const isOfInput = (clause: Clause): boolean =>
    clause.body.some((literal) => literal.kind === 'atom' && inputs.has(literal.atom.relation));
  const gated = (clause: Clause): Clause => {
    const rewritten = renameRelations(clause, over);
    if (onlyPersists(clause) || isOfInput(clause)) return rewritten;
    return {
      ...rewritten,
      body: [...rewritten.body, holds(names.process.started, [])],
      written: 'clause',
    };
  };
  // A disk must outlast the wait, even if the clauses that keep its facts need derived ones.
  const outlasting = view.role.relations.flatMap(({ name, durable, columns }) => {
    const keeping = split.partitioned.filter(
      ({ kind, head }) => kind === 'next' && head.relation === name,
    );
    if (!durable || keeping.length === 0 || keeping.some(onlyPersists)) return [];
    const x = columns.map((_, at) => variable(`x${at + 1}`));
    return next(name, x, [holds(name, x), lacks(names.process.started, [])], `${name}Waits`);
  });
  return [
    ...copied.map((clause) => ({ ...renameRelations(clause, over), id: `${clause.id}Copy` })),
    ...flushed,
    ...split.partitioned.map(gated),
    ...outlasting,
    ...sumClauses(split, 'partition').map(gated),
  ];
}

/**
 * Generates stand-in clauses that estimate the load of the protocol in a profiling run of the
 * original. Keyed inputs pass as if never locked, and every tick with a replicated input counts as
 * a round. Each protocol message is counted once for a partition and `PARTITIONS_ASSUMED` times for
 * the coordinator.
 */
function profilingClauses(names: Names, copies: readonly Clause[]): readonly Clause[] {
  const { payloads, gates, sums, channel, coordinator: c } = names;
  const replicatedInputs = payloads.filter(({ kind }) => kind === 'input');
  const passes = gates.map(({ channel: { name }, now: taken, variables: columns }) =>
    now(taken, variables(columns), [holds(name, variables(columns))], `${taken}1`),
  );
  const taken = replicatedInputs.map(({ of, now: known, received, variables: columns }) =>
    now(known, variables(columns), [holds(of, variables(columns))], `${received}Taken`),
  );
  const cause = holds(c.wants, []);
  const wants = replicatedInputs.map(({ of, variables: columns }) =>
    now(c.wants, [], [holds(of, wildcardsFor(columns))], `${c.wants}${of}`),
  );
  const each = Array.from({ length: PARTITIONS_ASSUMED }, (_, at) =>
    now(c.each, [int(at)], [cause], `${c.each}Counted${at + 1}`),
  );
  const started = now(names.process.started, [], [lacks(c.begun, [])]);
  const once = (name: string, id: string, args: readonly Expression[], body: Literal): Clause => {
    return { ...sendToSelf(name, [int(0), ...args], [body]), id };
  };
  const perPartition: typeof once = (name, id, args, body) => {
    return { ...sendToSelf(name, [p, ...args], [body, holds(c.each, [p])]), id };
  };
  const sent = (name: string, args: readonly Expression[], body: Literal): readonly Clause[] => [
    once(name, name, args, body),
    perPartition(name, toAll(name), args, body),
  ];
  const replies = (name: string, width: number): readonly Clause[] => [
    once(name, toOne(name), zeros(width), cause),
    perPartition(name, name, zeros(width), cause),
  ];
  return [
    ...passes,
    ...taken,
    ...copies,
    started,
    ...wants,
    ...each,
    ...sent(channel.lock, [], cause),
    ...replies(channel.locked, 0),
    sendToSelf(channel.settled, zeros(payloads.length), [cause]),
    ...sent(channel.unlock, zeros(payloads.length), cause),
    once(channel.turn, channel.turn, [], cause),
    ...replies(channel.taken, sums.length),
    ...replicatedInputs.flatMap(({ of, sent: name, variables: columns }) =>
      sent(name, variables(columns), holds(of, variables(columns))),
    ),
  ];
}

function zeros(width: number): readonly Expression[] {
  return Array.from({ length: width }, () => int(0));
}
