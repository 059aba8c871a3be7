/**
 * Carries durable state from one plan to another of the same program, in memory. It gathers the
 * state that the original would have from the source, and distributes that over the target.
 */

import { at, defined } from '../../base/assert.ts';
import { groupBy, sum } from '../../base/collections.ts';
import { canonicalJson } from '../../base/digest.ts';
import { memoized } from '../../base/memoized.ts';
import { err, mapErr, ok, type Result } from '../../base/result.ts';
import { compileRole } from '../../engine/exec/compile.ts';
import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import type { ExecLimits } from '../../engine/exec/node-code.ts';
import { partitionOf } from '../../engine/exec/route.ts';
import {
  compilePartitionKey,
  memberCount,
  type Topology,
  type TopologyNode,
  wireTopology,
} from '../../engine/exec/topology.ts';
import { type Fact, keyOfFact } from '../../engine/exec/value.ts';
import { type KeyTerm, keyExpression } from '../../language/ir/partition-key.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import { channelNamed, roleNamed } from '../../language/ir/schema.ts';
import { partitionsOf } from '../../language/ir/size.ts';
import type { Lineage } from '../runtime/volume.ts';
import { planHash } from '../wire/plan-hash.ts';
import { latestFacts } from './requests.ts';
import { type Image, restartMember } from './restart.ts';
import { type Origin, type OriginalStore, type Storage, storageOf } from './storage.ts';

/** The disk of every node that has one, by node name. */
export type Images = ReadonlyMap<string, Image>;

export interface MigrationOptions {
  readonly functions: ExternalFunctions;
  /** The number of clients that a clause such as `client(c)` enumerates. */
  readonly clients: number;
  readonly limits: ExecLimits;
}

/** A durable relation of the original, and where the target keeps it. */
export interface CarriedRelation extends Origin {
  /** The number of facts, summed over all members. */
  readonly facts: number;
  readonly from: readonly Holder[];
  readonly to: readonly Holder[];
}

export interface Holder {
  readonly role: string;
  readonly partitions: number;
}

export interface Migrated {
  readonly images: Images;
  readonly relations: readonly CarriedRelation[];
  /** The members that had unfinished work on their disks, which was completed first. */
  readonly completed: readonly string[];
  /** The messages that waited on a slow path, had no effect, and were lost as in any crash. */
  readonly lostMessages: number;
}

/**
 * Returns the disks of the target, or the reason why the state cannot be carried to it. Both must be
 * of one original (`programDifference`).
 */
export function migrateState(
  from: Lineage,
  images: Images,
  to: Lineage,
  options: MigrationOptions,
): Result<Migrated, string> {
  const source = sideOf('source', from, options);
  if (source.kind === 'err') return source;
  const target = sideOf('target', to, options);
  if (target.kind === 'err') return target;
  const finished = finishWork(source.value, images);
  if (finished.kind === 'err') return finished;
  const state = gather(source.value, finished.value.images);
  if (state.kind === 'err') return state;
  const distributed = distribute(target.value, state.value);
  if (distributed.kind === 'err') return distributed;
  return ok({
    images: distributed.value,
    relations: summary(source.value, target.value, state.value),
    completed: finished.value.completed,
    lostMessages: waitingCount(source.value, finished.value.images),
  });
}

/** One of the two deployments. */
interface Side extends Lineage, Storage, MigrationOptions {
  readonly topology: Topology;
}

function sideOf(label: string, lineage: Lineage, options: MigrationOptions): Result<Side, string> {
  const storage = mapErr(storageOf(lineage), (problem) => `in the ${label} plan, ${problem}`);
  if (storage.kind === 'err') return storage;
  const topology = wireTopology(lineage.program, options.functions);
  return ok({ ...lineage, ...storage.value, ...options, topology });
}

/** Returns why the data of one original does not fit another, or null if a node would accept it. */
export function programDifference(source: Program, target: Program): string | null {
  if (planHash(source) === planHash(target)) return null;
  const differing = source.parameters.filter(({ name, value }) =>
    target.parameters.some((each) => each.name === name && each.value !== value),
  );
  const settings = differing.map(({ name, value }) => `--set ${name}=${value}`);
  return settings.length > 0
    ? `the source ran with other parameters than the target; give the target ${settings.join(' ')}`
    : 'the source ran another program than the one that the target was made from; name that program, or the JSON of one of its plans';
}

function storesAt({ stores }: Side, { role }: TopologyNode): Storage['stores'] {
  return stores.filter((store) => store.role === role);
}

function waitingCount(side: Side, images: Images, nodes = side.topology.nodes): number {
  const sizes = nodes.flatMap((node) =>
    storesAt(side, node)
      .filter((store) => store.kind === 'waiting')
      .map(({ index }) => images.get(node.name)?.[index]?.length ?? 0),
  );
  return sum(sizes);
}

/**
 * Restarts the members that have waiting messages. Others are left alone, because a program may
 * count its restarts.
 */
function finishWork(
  side: Side,
  stopped: Images,
): Result<{ readonly images: Images; readonly completed: readonly string[] }, string> {
  const { topology, program, original, functions, limits, clients } = side;
  const members = (role: string): number => memberCount(program, role, clients);
  const compile = memoized((role: Role) =>
    compileRole(program, role, { functions, limits, members, measure: false }),
  );
  const restart = {
    topology,
    codeOf: (name: string) => compile(defined(roleNamed(program, name), 'a node has a role')),
    isGenerated: (channel: string) => channelNamed(original, channel) === undefined,
  };
  const images = new Map(stopped);
  const completed: string[] = [];
  for (const domain of topology.domains) {
    const nodes = topology.nodes.filter((node) => node.domain === domain.index);
    if (waitingCount(side, images, nodes) === 0) continue;
    const member = `${domain.role}:${domain.member}`;
    const restarted = restartMember(restart, domain, images);
    if (restarted.kind === 'err') {
      return err(
        `the unfinished work of ${member} cannot be completed, because ${restarted.error}; check that the source still runs, let it become idle, and stop it again`,
      );
    }
    for (const [name, image] of restarted.value) images.set(name, image);
    completed.push(member);
  }
  return ok({ images, completed });
}

/** The facts of one relation at one node of the original. */
interface Share {
  /** The store that they come from. They still have its carried columns. */
  readonly store: OriginalStore;
  readonly facts: readonly Fact[];
}

/** The durable state of the original, by `shareName`. */
type OriginalState = ReadonlyMap<string, Share>;

/** A store without a key has the partitions of the original, which otherwise has only one. */
function shareName({ origin, key }: OriginalStore, node: TopologyNode): string {
  const { role, relation } = origin;
  return `${relation} of ${role}:${node.member}/${key === null ? node.part : 0}`;
}

/** Returns the nodes of a side, each with its stores of original relations. */
function* originalStores(side: Side): Iterable<readonly [TopologyNode, OriginalStore]> {
  for (const node of side.topology.nodes) {
    for (const store of storesAt(side, node)) if (store.kind === 'original') yield [node, store];
  }
}

function gather(source: Side, images: Images): Result<OriginalState, string> {
  const parts: (Share & { readonly name: string })[] = [];
  for (const [node, store] of originalStores(source)) {
    const facts = defined(images.get(node.name)?.[store.index], 'the source is complete');
    const place = placement(source, store);
    // With an empty key, a fact may be in any partition.
    const isCheckable = store.key === null || store.key.length > 0;
    if (isCheckable && facts.some((fact) => place(fact, node) !== node.part)) {
      return err(
        `${node.name} holds facts of \`${store.relation.name}\` that belong to another partition; check that --functions is the file that the source ran with, and that clients followed the plan's routes`,
      );
    }
    parts.push({ name: shareName(store, node), store, facts });
  }
  const byName = [...groupBy(parts, ({ name }) => name)];
  return ok(new Map(byName.map(([name, own]) => [name, merged(source, own)])));
}

/** Removes repeated facts, and those of a duplicate filter that another partition has superseded. */
function merged(source: Side, parts: readonly Share[]): Share {
  const { store } = at(parts, parts.length - 1);
  const all = parts.flatMap((part) => part.facts);
  const facts = [...new Map(all.map((fact) => [keyOfFact(fact), fact])).values()];
  if (store.request?.isFilter !== true) return { store, facts };
  const { client, id } = store.request.holder;
  return { store, facts: latestFacts(facts, compileTerms(source, store, [client, id])) };
}

function distribute(target: Side, state: OriginalState): Result<Images, string> {
  const images = new Map<string, (readonly Fact[])[]>();
  for (const node of target.topology.nodes) {
    const image = storesAt(target, node).map(() => []);
    if (image.length > 0) images.set(node.name, image);
  }
  const unplaced = new Map(state);
  for (const [node, store] of originalStores(target)) {
    const name = shareName(store, node);
    unplaced.delete(name);
    const share = state.get(name);
    if (share === undefined || share.facts.length === 0) continue;
    const facts = factsFor(target, store, node, share);
    if (facts.kind === 'err') return facts;
    defined(images.get(node.name), 'a node with a store has a disk')[store.index] = facts.value;
  }
  for (const [name, { facts }] of unplaced) {
    if (facts.length > 0) return err(`the target has no place for the facts of ${name}`);
  }
  return ok(images);
}

/** Returns the facts of a share that one node of the target stores. */
function factsFor(
  target: Side,
  store: OriginalStore,
  node: TopologyNode,
  share: Share,
): Result<readonly Fact[], string> {
  const { name, columns } = store.relation;
  const hasCarried = store.carried.every(
    (column, index) => canonicalJson(column) === canonicalJson(share.store.carried[index] ?? null),
  );
  if (!hasCarried || store.request?.isCopied === false) {
    return err(
      `the target keeps each fact of \`${name}\` with the key of its request, and the source does not store that key; choose a plan that does not partition ${store.origin.role}, or stop the source while \`${name}\` is empty`,
    );
  }
  const place = placement(target, store);
  const facts: Fact[] = [];
  for (const stored of share.facts) {
    const fact = stored.length > columns.length ? stored.slice(0, columns.length) : stored;
    const part = place(fact, node);
    if (part === null) return err(`the partition key of \`${name}\` fails on a stored fact`);
    if (part === node.part) facts.push(fact);
  }
  return ok(facts);
}

/** Compiles the function from a fact to its partition, which is null if the key is undefined. */
function placement(
  side: Side,
  store: OriginalStore,
): (fact: Fact, node: TopologyNode) => number | null {
  const { key, request } = store;
  if (key === null || request?.isCopied) return (_, { part }) => part;
  if (key.length === 0) return () => 0;
  const keyOf = compileTerms(side, store, key);
  const { partitions } = holderOf(side, store);
  return (fact) => {
    const values = keyOf(fact);
    return values === null ? null : partitionOf(values, partitions);
  };
}

/** Compiles the function from a fact to the values of the terms, which is null if one is undefined. */
function compileTerms(side: Side, { relation }: OriginalStore, terms: readonly KeyTerm[]) {
  const columns = relation.columns.map((column, index) => ({ ...column, name: `#${index}` }));
  const names = columns.map(({ name }) => name);
  const route = terms.map((term) => keyExpression(term, names));
  return compilePartitionKey(side.program, { columns, route }, side.functions);
}

function holderOf({ program }: Side, { role }: OriginalStore): Holder {
  return { role, partitions: partitionsOf(program, role) };
}

function summary(source: Side, target: Side, state: OriginalState): readonly CarriedRelation[] {
  const carried = (role: string, relation: string): CarriedRelation => {
    const isThis = (origin: Origin): boolean =>
      origin.role === role && origin.relation === relation;
    const holders = (side: Side): readonly Holder[] => {
      const stores = side.stores.filter((store) => store.kind === 'original');
      return stores.filter(({ origin }) => isThis(origin)).map((store) => holderOf(side, store));
    };
    const shares = [...state.values()].filter(({ store }) => isThis(store.origin));
    const facts = sum(shares.map((share) => share.facts.length));
    return { role, relation, facts, from: holders(source), to: holders(target) };
  };
  return source.original.roles.flatMap((role) =>
    role.relations.filter(({ durable }) => durable).map(({ name }) => carried(role.name, name)),
  );
}
