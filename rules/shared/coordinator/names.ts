/**
 * Names and declares the relations and channels that the barrier protocol in `protocol.ts` uses.
 */

import { camelCase } from '../../../src/base/unused-name.ts';
import { referencesOf } from '../../../src/language/analysis/component.ts';
import { type Clause, readsOf } from '../../../src/language/ir/clause.ts';
import { isConstant } from '../../../src/language/ir/predicate.ts';
import type { Channel, Relation } from '../../../src/language/ir/program.ts';
import { type Column, INT } from '../../../src/language/ir/type.ts';
import type { ComponentView } from '../../../src/optimizer/rewrite/component-view.ts';
import type { Fresh } from '../../../src/optimizer/rewrite/rule.ts';
import type { BarrierNames, CounterNames } from '../../../src/proof/certify/witness.ts';
import { asComponent, relation } from '../cut.ts';
import {
  readOnDisk,
  relationNamed,
  replicatedOnDisk,
  type Split,
  type Sum,
  seeds,
  sumClauses,
} from './split.ts';

/**
 * The generated names for facts that the coordinator broadcasts in a round. They are the messages
 * of a replicated input (`input`) or, in the first round, the facts of a replicated relation
 * (`seed`) and those on its disk (`disk`).
 */
export interface RoundPayload {
  readonly kind: 'input' | 'seed' | 'disk';
  /** The channel or relation that the facts come from. */
  readonly of: string;
  readonly columns: readonly Column[];
  /** Variable names for the columns. */
  readonly variables: readonly string[];
  /**
   * At the coordinator: the facts of this round, their number, and the channel that broadcasts
   * them.
   */
  readonly taken: string;
  readonly size: string;
  readonly sent: string;
  /** At a partition: the buffered facts, their number, and the facts being applied. */
  readonly received: string;
  readonly receivedCount: string;
  readonly now: string;
  /** At the coordinator: inputs that wait for a round. */
  readonly held: string;
  /** At the coordinator: the inputs that may change something. Absent if all of them may. */
  readonly fresh?: string;
  /** The clauses that read the input, if it has `fresh`. */
  readonly stores: readonly Clause[];
}

/**
 * The generated names for a sum. A partition collects its shares of a round (`shares`), counts them
 * (`size`) and sends them (`sent`). The coordinator buffers them (`received`), counts them for each
 * partition (`receivedCount`), and combines them (`total`).
 */
export interface SumNames {
  readonly sum: Sum;
  readonly variables: readonly string[];
  readonly shares: string;
  readonly size: string;
  readonly sent: string;
  readonly received: string;
  readonly receivedCount: string;
  readonly total: string;
}

/**
 * A keyed input. Its messages are buffered in `held` while the partition is locked, and then read
 * from `now`.
 */
export interface Gate {
  readonly channel: Channel;
  readonly variables: readonly string[];
  readonly now: string;
  readonly held: string;
}

/** All generated names of a coordinated partitioning. */
export interface Names {
  /** The parameter for the number of partitions. */
  readonly partitionCount: string;
  readonly payloads: readonly RoundPayload[];
  readonly sums: readonly SumNames[];
  readonly gates: readonly Gate[];
  /** Maps each replicated relation to its copy on a partition. */
  readonly copies: ReadonlyMap<string, string>;
  /** Maps each replicated relation that partitions read with `stable` to the copy of its disk. */
  readonly diskCopies: ReadonlyMap<string, string>;
  /** Maps each name that is read together with a sum to its snapshots from the round. */
  readonly kept: ReadonlyMap<string, string>;
  readonly keptDisk: ReadonlyMap<string, string>;
  /** The counters of the ticks in which a sum can hold. */
  readonly counters: Readonly<Record<'coordinator' | 'process', CounterNames>>;
  readonly coordinator: Readonly<Record<CoordinatorName, string>>;
  readonly process: Readonly<Record<ProcessName, string>>;
  readonly channel: Readonly<Record<ChannelName, string>>;
}

/**
 * Suffixes of the coordinator's control relations; they appear in plans. A round is requested
 * (`wants`), starts (`locks`), applies its inputs once all partitions are locked (`grants`) and
 * finishes (`ends`). `round` also holds in the first tick, which is a round without a lock. `each`
 * enumerates the partitions.
 */
const coordinatorNames = [
  'begun',
  'starting',
  'each',
  'wants',
  'busy',
  'locks',
  'lockedBy',
  'lockedCount',
  'grants',
  'round',
  'takenBy',
  'finished',
  'takenCount',
  'ends',
] as const;

type CoordinatorName = (typeof coordinatorNames)[number];

/**
 * Suffixes of a partition's control relations. A partition was unlocked (`free`), passes keyed
 * inputs on in this tick (`admits`), is about to confirm a lock (`locking`), has the round's header
 * (`unlocked`), applies the round (`takes`), and admits its buffered inputs (`opens`).
 */
const processNames = [
  'free',
  'admits',
  'locking',
  'unlocked',
  'arrives',
  'takes',
  'opens',
  'started',
] as const;

type ProcessName = (typeof processNames)[number];

/**
 * Suffixes of the protocol's channels, in the order of a round. The coordinator sends itself
 * `settled`, and a partition `turn`, to learn that the round has settled. `taken` acknowledges it.
 */
const channelNames = ['lock', 'locked', 'settled', 'unlock', 'turn', 'taken'] as const;

type ChannelName = (typeof channelNames)[number];

export interface NamingContext {
  readonly view: ComponentView;
  readonly split: Split;
  /** The replicated clauses that every partition evaluates too. */
  readonly copies: Split['replicated'];
  /** The coordinator's clauses that are not part of `view`. */
  readonly otherReaders: readonly Clause[];
}

export function namesFor(
  { view, split, copies, otherReaders }: NamingContext,
  fresh: Fresh,
): Names {
  const stem = split.role;
  const named = <K extends string>(suffixes: readonly K[]): Readonly<Record<K, string>> => {
    const entries = suffixes.map((suffix) => [suffix, fresh(camelCase(stem, suffix))]);
    return Object.fromEntries(entries) as Record<K, string>;
  };
  const disk = [...replicatedOnDisk(split, copies)];
  const counter = (side: string): CounterNames => ({
    counts: fresh(`${stem}${side}Counts`),
    number: fresh(`${stem}${side}Tick`),
    counted: fresh(`${stem}${side}Ticks`),
  });
  const payloads = [
    ...split.replicatedInputs.map(({ name, columns }) => {
      const payload = payloadNames('input', name, columns, fresh);
      const readers = [...view.component.clauses, ...otherReaders].filter((each) =>
        readsOf(each).includes(name),
      );
      const isStored = readers.every(
        (each) => onlyStores(each) && !split.partitioned.includes(each),
      );
      return isStored ? { ...payload, fresh: fresh(`${name}Fresh`), stores: readers } : payload;
    }),
    ...seeds(view, copies).map(({ name, columns }) => payloadNames('seed', name, columns, fresh)),
    ...disk.map((name) => payloadNames('disk', name, relationNamed(view, name).columns, fresh)),
  ];
  const heads = new Set(copies.map((clause) => clause.head.relation));
  const recorded = [...split.sumSends, ...sumClauses(split, 'coordinator')];
  const keptNames = replicatedReads(view, split, recorded);
  return {
    partitionCount: fresh(`${stem}Parts`),
    payloads,
    sums: split.sums.map((sum) => sumNamesFor(sum, fresh)),
    gates: split.inputs.map((channel) => ({
      channel,
      variables: numbered(channel.columns),
      now: fresh(`${channel.name}Now`),
      held: fresh(`${channel.name}Held`),
    })),
    copies: new Map([...heads].map((name) => [name, fresh(`${name}Copy`)])),
    diskCopies: new Map(disk.map((name) => [name, fresh(`${name}DiskCopy`)])),
    counters: { coordinator: counter('Sum'), process: counter('Share') },
    kept: new Map(keptNames.map((name) => [name, fresh(`${name}Then`)])),
    keptDisk: new Map([...readOnDisk(recorded)].map((name) => [name, fresh(`${name}DiskThen`)])),
    coordinator: named(coordinatorNames),
    process: named(processNames),
    channel: named(channelNames),
  };
}

/** Returns the replicated inputs and relations that the clauses read in memory, except sums. */
function replicatedReads(view: ComponentView, split: Split, clauses: readonly Clause[]): string[] {
  const replicated = new Set(split.replicated.map(({ head }) => head.relation));
  for (const { name } of split.replicatedInputs) replicated.add(name);
  for (const { relation } of split.sums) replicated.delete(relation.name);
  const read = clauses.flatMap((clause) => {
    const inMemory = clause.body.filter(({ kind }) => kind !== 'stable');
    return referencesOf(asComponent(view), { ...clause, body: inMemory });
  });
  return [...new Set(read)].filter((name) => replicated.has(name));
}

/** Matches `r(x, 1) :- input(_, x)`, which a message cannot affect if `r` already has its fact. */
function onlyStores({ kind, head, body: [first, ...rest] }: Clause): boolean {
  if (kind !== 'now' || first?.kind !== 'atom' || rest.length > 0) return false;
  return head.args.every(
    (arg) => arg.kind === 'plain' && (arg.value.kind === 'variable' || isConstant(arg.value)),
  );
}

function payloadNames(
  kind: RoundPayload['kind'],
  of: string,
  columns: readonly Column[],
  fresh: Fresh,
): RoundPayload {
  const stem = kind === 'input' ? of : `${of}${kind === 'seed' ? 'Start' : 'Disk'}`;
  return {
    kind,
    of,
    columns,
    variables: numbered(columns),
    stores: [],
    taken: fresh(`${stem}Taken`),
    size: fresh(`${stem}Size`),
    sent: fresh(`${stem}Told`),
    received: fresh(`${stem}Got`),
    receivedCount: fresh(`${stem}Have`),
    now: fresh(`${stem}Now`),
    held: fresh(`${stem}Held`),
  };
}

function sumNamesFor(sum: Sum, fresh: Fresh): SumNames {
  const { name } = sum.relation;
  return {
    sum,
    variables: numbered(sum.reported.columns),
    shares: fresh(`${name}Shares`),
    size: fresh(`${name}Size`),
    sent: fresh(`${name}Told`),
    received: fresh(`${name}Got`),
    receivedCount: fresh(`${name}Have`),
    total: fresh(`${name}Total`),
  };
}

function numbered(columns: readonly unknown[]): readonly string[] {
  return columns.map((_, at) => `x${at + 1}`);
}

const PARTITION: Column = { name: 'part', type: INT };
const TICK: Column = { name: 'tick', type: INT };

function sizes(of: readonly unknown[]): readonly Column[] {
  return of.map((_, at) => ({ name: `n${at + 1}`, type: INT }));
}

/**
 * Declares the generated relations of both sides. Unused ones are dropped when a component is
 * viewed or printed.
 */
export function relationsOf(names: Names, { view }: NamingContext): readonly Relation[] {
  const { payloads, sums, gates, coordinator: c, process: p } = names;
  const count: readonly Column[] = [{ name: 'n1', type: INT }];
  const columnsOf = (name: string): readonly Column[] =>
    payloads.find((each) => each.kind === 'input' && each.of === name)?.columns ??
    relationNamed(view, name).columns;
  const relations: Relation[] = [];
  const declare = (declared: readonly string[], columns: readonly Column[]): void => {
    for (const name of declared) relations.push(relation(name, columns));
  };
  declare([c.begun, c.starting, c.wants, c.busy, c.locks, c.grants, c.round, c.ends], []);
  declare([p.free, p.admits, p.arrives, p.takes, p.opens, p.started], []);
  declare([c.each, c.lockedBy, c.finished, p.locking], [PARTITION]);
  declare([c.lockedCount, c.takenCount], count);
  declare([c.takenBy], [PARTITION, ...sizes(sums)]);
  declare([p.unlocked], [PARTITION, ...sizes(payloads)]);
  for (const { columns, taken, size, received, receivedCount, now, held, fresh } of payloads) {
    declare([taken, received, now, held], columns);
    if (fresh !== undefined) declare([fresh], columns);
    declare([size, receivedCount], count);
  }
  for (const { sum, shares, size, received, receivedCount, total } of sums) {
    declare([size], count);
    declare([receivedCount], [PARTITION, ...count]);
    declare([received], [PARTITION, TICK, ...sum.reported.columns]);
    declare([shares], [TICK, ...sum.reported.columns]);
    declare([total], [TICK, ...sum.relation.columns]);
  }
  for (const { counts, number, counted } of Object.values(names.counters)) {
    declare([counts], []);
    declare([number, counted], [TICK]);
  }
  for (const { channel, now, held } of gates) declare([now, held], channel.columns);
  for (const [name, copy] of names.copies) {
    relations.push({ ...relationNamed(view, name), name: copy, durable: false });
  }
  for (const [name, copy] of names.diskCopies) declare([copy], columnsOf(name));
  for (const [name, kept] of [...names.kept, ...names.keptDisk]) {
    declare([kept], [TICK, ...columnsOf(name)]);
  }
  return relations;
}

/**
 * The id of the coordinator's clause that broadcasts a channel. Loads are recorded by id, and the
 * plain channel name stands for what one partition receives.
 */
export function toAll(channel: string): string {
  return `${channel}ToAll`;
}

/**
 * The id of one partition's clause that sends a channel. The plain channel name stands for what the
 * coordinator receives from all partitions.
 */
export function toOne(channel: string): string {
  return `${channel}ToOne`;
}

/**
 * Returns the channels from the coordinator to the partitions. Their first column is the partition
 * number.
 */
export function broadcasts(names: Names): readonly string[] {
  const { lock, unlock } = names.channel;
  return [lock, unlock, ...names.payloads.map(({ sent }) => sent)];
}

export function channelsOf(role: string, names: Names): readonly Channel[] {
  const { payloads, sums, channel: c } = names;
  const flags = { lossy: false, duplicating: false, ordered: false, bag: false };
  const channel = (name: string, columns: readonly Column[]): Channel => {
    // Reuse the renaming that gives the columns of a relation distinct names.
    const all = relation(name, [PARTITION, ...columns]).columns;
    return { name, columns: all, dependencies: [], from: role, to: role, flags, route: [] };
  };
  return [
    channel(c.lock, []),
    channel(c.locked, []),
    { ...channel(c.settled, []), columns: sizes(payloads) },
    channel(c.unlock, sizes(payloads)),
    channel(c.turn, []),
    channel(c.taken, sizes(sums)),
    ...payloads.map(({ sent, columns }) => channel(sent, columns)),
    ...sums.map(({ sent, sum }) => channel(sent, [TICK, ...sum.reported.columns])),
  ];
}

/** Returns the names that the certificate checker needs. */
export function barrierWitness(
  names: Names,
  recoveryTicks: BarrierNames['recoveryTicks'],
): BarrierNames {
  const { coordinator, process, channel, counters } = names;
  const pairs = (map: ReadonlyMap<string, string>) => [...map].map(([of, copy]) => ({ of, copy }));
  return {
    coordinator,
    process,
    channel,
    counters,
    payloads: names.payloads.map(
      ({ columns: _, variables: __, stores: ___, ...payload }) => payload,
    ),
    gates: names.gates.map(({ channel: { name }, now, held }) => ({ of: name, now, held })),
    copies: pairs(names.copies),
    diskCopies: pairs(names.diskCopies),
    sums: names.sums.map(({ sum, variables: _, ...generated }) => {
      const gathers = sum.fold === null ? { gathers: sum.reported.name } : {};
      const trigger = sum.trigger?.relation ?? '';
      return { ...generated, ...gathers, of: sum.relation.name, trigger };
    }),
    snapshots: [
      ...pairs(names.kept).map((each) => ({ ...each, isStable: false })),
      ...pairs(names.keptDisk).map((each) => ({ ...each, isStable: true })),
    ],
    recoveryTicks,
  };
}
