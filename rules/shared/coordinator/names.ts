/**
 * Names and declares the relations and channels that the barrier protocol in `protocol.ts` uses.
 */

import type { Channel, Relation } from '../../../src/ir/program.ts';
import { type Column, INT } from '../../../src/ir/type.ts';
import type { ComponentView } from '../../../src/rewrite/component-view.ts';
import type { Fresh } from '../../../src/rewrite/rule.ts';
import { relation } from '../cut.ts';
import { readOnDisk, relationNamed, type Split, type Sum, seeds } from './split.ts';

/**
 * The generated names for facts that the coordinator broadcasts in a round. They are the messages
 * of a replicated input (`input`), the initial or recovered facts of a relation (`seed`), or its
 * newly flushed facts (`disk`).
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
  /**
   * At a partition: the buffered facts and their number. `now` holds the input being applied or,
   * for `disk` at the coordinator, the facts known to be on disk.
   */
  readonly received: string;
  readonly receivedCount: string;
  readonly now: string;
  /**
   * At the coordinator: inputs that wait for a round or, for `disk`, the facts already broadcast
   * (`held`) and the newly flushed ones (`fresh`).
   */
  readonly held: string;
  readonly fresh: string;
  /**
   * For `disk`, at a partition: the facts of this round, all facts known to be on disk, and those
   * known in the previous tick.
   */
  readonly copied: DiskNames;
}

export interface DiskNames {
  readonly fresh: string;
  readonly now: string;
  readonly held: string;
}

/**
 * The generated names for a sum. A partition counts its facts (`shares`) and sends them (`sent`).
 * The coordinator buffers them (`received`), compares `receivedCount` with the announced number
 * (`owed`), and combines them (`total`).
 */
export interface SumNames {
  readonly sum: Sum;
  readonly variables: readonly string[];
  readonly shares: string;
  readonly sent: string;
  readonly received: string;
  readonly receivedCount: string;
  readonly owed: string;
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
  /** Maps each name that is read together with a sum to its snapshot from the round. */
  readonly kept: ReadonlyMap<string, string>;
  readonly keptDisk: ReadonlyMap<string, string>;
  readonly coordinator: Readonly<Record<CoordinatorName, string>>;
  readonly process: Readonly<Record<ProcessName, string>>;
  readonly channel: Readonly<Record<ChannelName, string>>;
}

/**
 * Suffixes of the coordinator's control relations; they appear in plans. A round is requested
 * (`wants`), starts (`locks`), applies its inputs once all partitions are locked (`grants`),
 * releases the partitions (`unlocks`) and finishes (`ends`). `each` enumerates the partitions.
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
  'unlocks',
  'takenBy',
  'takenCount',
  'ends',
] as const;

type CoordinatorName = (typeof coordinatorNames)[number];

/**
 * Suffixes of a partition's control relations. A partition is unlocked (`free`), is about to
 * confirm a lock (`locking`), has the round's header (`unlocked`), applies the round (`takes`), and
 * admits its buffered inputs (`opens`).
 */
const processNames = [
  'free',
  'locking',
  'unlocked',
  'arrives',
  'takes',
  'opens',
  'started',
] as const;

type ProcessName = (typeof processNames)[number];

/**
 * Suffixes of the protocol's channels, in the order of a round. `turn` is a partition's message to
 * itself that the round has settled, and `taken` acknowledges the round.
 */
const channelNames = ['lock', 'locked', 'unlock', 'turn', 'taken'] as const;

type ChannelName = (typeof channelNames)[number];

export interface NamingContext {
  readonly view: ComponentView;
  readonly split: Split;
  /** The replicated clauses that every partition evaluates too. */
  readonly copies: Split['replicated'];
}

export function namesFor({ view, split, copies }: NamingContext, fresh: Fresh): Names {
  const stem = split.role;
  const named = <K extends string>(names: readonly K[]): Readonly<Record<K, string>> =>
    Object.fromEntries(
      names.map((each) => [each, fresh(`${stem}${each.charAt(0).toUpperCase()}${each.slice(1)}`)]),
    ) as Record<K, string>;
  const disk = [
    ...readOnDisk([
      ...split.replicated,
      ...split.replicatedSends,
      ...split.partitioned,
      ...split.sumSends,
    ]),
  ].filter((name) => split.replicated.some((clause) => clause.head.relation === name));
  const payloads = [
    ...split.replicatedInputs.map(({ name, columns }) =>
      payloadNames('input', name, columns, fresh),
    ),
    ...seeds(view, copies).map(({ name, columns }) => payloadNames('seed', name, columns, fresh)),
    ...disk.map((name) => payloadNames('disk', name, relationNamed(view, name).columns, fresh)),
  ];
  const heads = new Set(copies.map((clause) => clause.head.relation));
  const sumNames = new Set(split.sums.map((sum) => sum.relation.name));
  const replicatedInputs = new Set(split.replicatedInputs.map(({ name }) => name));
  const own = new Set(split.replicated.map((clause) => clause.head.relation));
  const atoms = split.sumSends.flatMap(({ body }) =>
    body.flatMap((literal) =>
      literal.kind === 'condition' || literal.kind === 'bind' ? [] : [literal],
    ),
  );
  const read = new Set(
    atoms.flatMap(({ kind, atom }) => (kind === 'stable' ? [] : [atom.relation])),
  );
  const keptNames = [...read].filter(
    (name) => !sumNames.has(name) && (replicatedInputs.has(name) || own.has(name)),
  );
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
    kept: new Map(keptNames.map((name) => [name, fresh(`${name}Then`)])),
    keptDisk: new Map(
      [...readOnDisk(split.sumSends)].map((name) => [name, fresh(`${name}DiskThen`)]),
    ),
    coordinator: named(coordinatorNames),
    process: named(processNames),
    channel: named(channelNames),
  };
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
    taken: fresh(`${stem}Taken`),
    size: fresh(`${stem}Size`),
    sent: fresh(`${stem}Told`),
    received: fresh(`${stem}Got`),
    receivedCount: fresh(`${stem}Have`),
    now: fresh(`${stem}Now`),
    held: fresh(`${stem}Held`),
    fresh: fresh(`${stem}New`),
    copied: {
      fresh: fresh(`${stem}CopyNew`),
      now: fresh(`${stem}CopyNow`),
      held: fresh(`${stem}CopyHeld`),
    },
  };
}

function sumNamesFor(sum: Sum, fresh: Fresh): SumNames {
  const { name, columns } = sum.relation;
  return {
    sum,
    variables: numbered(columns),
    shares: fresh(`${name}Shares`),
    sent: fresh(`${name}Told`),
    received: fresh(`${name}Got`),
    receivedCount: fresh(`${name}Have`),
    owed: fresh(`${name}Owed`),
    total: fresh(`${name}Total`),
  };
}

function numbered(columns: readonly unknown[]): readonly string[] {
  return columns.map((_, at) => `x${at + 1}`);
}

const PARTITION: Column = { name: 'part', type: INT };

function sizes(of: readonly unknown[]): readonly Column[] {
  return of.map((_, at) => ({ name: `n${at + 1}`, type: INT }));
}

/**
 * Declares the generated relations of both sides. Unused ones are dropped when a component is
 * viewed or printed.
 */
export function relationsOf(names: Names, { view }: NamingContext): readonly Relation[] {
  const { payloads, sums, gates, coordinator: c, process: p } = names;
  const one = sizes([0]);
  const columnsOf = (name: string): readonly Column[] =>
    payloads.find((each) => each.kind === 'input' && each.of === name)?.columns ??
    relationNamed(view, name).columns;
  const flags = [c.begun, c.starting, c.wants, c.busy, c.locks, c.grants, c.ends];
  const processFlags = [p.free, p.arrives, p.takes, p.opens, p.started];
  return [
    ...[...flags, ...processFlags].map((name) => relation(name, [])),
    ...[c.each, c.lockedBy, p.locking].map((name) => relation(name, [PARTITION])),
    ...[c.lockedCount, c.takenCount].map((name) => relation(name, one)),
    relation(c.unlocks, sizes(payloads)),
    relation(c.takenBy, [PARTITION, ...sizes(sums)]),
    relation(p.unlocked, [PARTITION, ...sizes(payloads)]),
    ...payloads.flatMap(
      ({ kind, columns, taken, size, received, receivedCount, now, held, fresh, copied }) => [
        ...[taken, received, now, held].map((name) => relation(name, columns)),
        ...(kind === 'disk' ? [fresh, ...Object.values(copied)] : []).map((name) =>
          relation(name, columns),
        ),
        ...[size, receivedCount].map((name) => relation(name, one)),
      ],
    ),
    ...sums.flatMap(({ sum, shares, received, receivedCount, owed, total }) => [
      ...[shares, receivedCount, owed].map((name) => relation(name, one)),
      relation(received, [PARTITION, ...sum.relation.columns]),
      relation(total, sum.relation.columns),
    ]),
    ...gates.flatMap(({ channel: { columns }, now, held }) =>
      [now, held].map((name) => relation(name, columns)),
    ),
    ...[...names.copies].map(([name, copy]) => ({
      ...relationNamed(view, name),
      name: copy,
      durable: false,
    })),
    ...[...names.kept, ...names.keptDisk].map(([name, kept]) => relation(kept, columnsOf(name))),
  ];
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
    channel(c.unlock, sizes(payloads)),
    channel(c.turn, sizes(sums)),
    channel(c.taken, sizes(sums)),
    ...payloads.map(({ sent, columns }) => channel(sent, columns)),
    ...sums.map(({ sent, sum }) => channel(sent, sum.relation.columns)),
  ];
}
