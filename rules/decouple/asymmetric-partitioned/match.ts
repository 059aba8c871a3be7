/**
 * The matcher of `decouple/asymmetric-partitioned`. For each movable set of clauses, it searches
 * for the channels that can be keyed and for their key columns.
 */

import { canonicalJson } from '../../../src/base/digest.ts';
import { quotedList } from '../../../src/base/quoted.ts';
import { referencesOf } from '../../../src/language/analysis/component.ts';
import { partitioningPolicies } from '../../../src/language/analysis/partitioning/policies.ts';
import { type Clause, readsOf } from '../../../src/language/ir/clause.ts';
import type { Relation } from '../../../src/language/ir/program.ts';
import type { Column } from '../../../src/language/ir/type.ts';
import type { ComponentView } from '../../../src/optimizer/rewrite/component-view.ts';
import { drafterFor, type Proposal, type Site } from '../../../src/optimizer/rewrite/rule.ts';
import { type CutSides, sidesBy } from '../../shared/batching/conditions.ts';
import {
  addressOf,
  busyMovableSets,
  channelOf,
  type MovedClauses,
  replicableNames,
  setsSharingState,
} from '../../shared/batching/match.ts';
import { subsets } from '../../shared/coordinator/match.ts';
import {
  downstreamOf,
  neededCopies,
  partitionedView,
  readChannels,
  type Split,
  splitByKeyedChannels,
} from '../../shared/coordinator/split.ts';
import { asComponent, clausesKey, forwardsOf, readsGeneratedChannel } from '../../shared/cut.ts';
import { printPolicy } from '../../shared/partitioning.ts';
import { registerKeyedForm } from './conditions.ts';
import {
  buildKeyedStreams,
  deltasAsMessages,
  isDeltaChannel,
  type KeyedForm,
  type KeyedStreamsSpec,
  type WithKey,
  withKey,
} from './construct.ts';

/**
 * Proposes the cuts of `decouple/asymmetric` whose moved component can be partitioned, once
 * everything that depends only on its keyless channels is replicated.
 */
export function* keyedCuts(site: Site): Iterable<Proposal> {
  // Skip components that read a generated channel, such as batches or barrier messages.
  if (readsGeneratedChannel(site)) return;
  for (const moved of busyMovableSets(site)) yield* cutsOf(site, moved, new Set());
  for (const moved of setsSharingState(site)) yield* cutsOf(site, moved, replicableNames(site));
}

function* cutsOf(
  site: Site,
  moved: MovedClauses,
  replicable: ReadonlySet<string>,
): Iterable<Proposal> {
  const ids = new Set([...moved].map(({ clause }) => clause.id));
  const sides = sidesBy(site.view, ({ id }) => ids.has(id), replicable);
  for (const form of keyedForms(site.view, sides)) {
    yield registerKeyedForm(proposalOf(site, moved, form), sides, form);
  }
}

function proposalOf(site: Site, moved: MovedClauses, { policy, spec }: KeyedForm): Proposal {
  const ids = clausesKey(moved);
  const replicatedInputs = spec.split.replicatedInputs.map(({ name }) => name);
  const rest = site.clauses.filter((each) => !moved.has(each));
  // A staying clause must see a replicated input in the tick of its round.
  const otherReaders = rest.filter(({ clause }) =>
    readsOf(clause).some((name) => replicatedInputs.includes(name)),
  );
  const key = canonicalJson([
    'batched by key',
    ids,
    replicatedInputs,
    policy,
    otherReaders.map(({ id }) => id),
  ]);
  const built = site.construct(key, (fresh) =>
    buildKeyedStreams(
      spec,
      otherReaders.map(({ clause }) => clause),
      fresh,
    ),
  );
  const draft = drafterFor(site);
  const numbers = Object.fromEntries(built.numbered.map(({ name }) => [name, []]));
  const crossed = spec.crossings.map(({ name }) => `\`${name}\``).join(', ');
  const broadcast = quotedList(replicatedInputs);
  const barrier = broadcast === '' ? '' : `, and broadcasts ${broadcast} in barrier rounds`;
  const text = printPolicy(spec.view, policy);
  return {
    kind: 'decouple',
    stay: [...rest.filter((each) => !otherReaders.includes(each)), ...built.stay.map(draft)],
    move: built.move.map(draft),
    relayed: [],
    forwards: forwardsOf(built),
    partitioning: { ...policy, ...numbers, [built.taken]: spec.key.map((_, at) => at) },
    protocol: { kind: 'protocol', keys: policy, ...built.witness },
    summary: `sends ${crossed} in batches from processes partitioned by ${text}${barrier}`,
  };
}

/**
 * Maximum number of policies proposed per moved component. Each needs its own generated clauses.
 */
const KEYS_MAX = 2;

interface CacheEntry {
  readonly moved: readonly Clause[];
  /** The rest of the cache key: the crossing and shared names, and the relayed channels. */
  readonly text: string;
  readonly forms: readonly KeyedForm[];
}

/** Cache by first moved clause. Many components of one role propose the same moved clauses. */
const cache = new WeakMap<Clause, CacheEntry[]>();

/** Returns the ways to partition the moved side of a cut. */
function keyedForms(site: ComponentView, sides: CutSides): readonly KeyedForm[] {
  const { moved, crossing } = sides;
  const [first] = moved;
  if (first === undefined || crossing.length === 0) return [];
  const text = canonicalJson([crossing, sides.shared, site.component.relayed]);
  const entries = cache.get(first) ?? [];
  cache.set(first, entries);
  const same = entries.find(
    (each) =>
      each.text === text &&
      each.moved.length === moved.length &&
      each.moved.every((clause, at) => clause === moved[at]),
  );
  if (same !== undefined) return same.forms;
  const forms = formsOf(site, sides);
  entries.push({ moved, text, forms });
  return forms;
}

function formsOf(
  site: ComponentView,
  { component, moved, crossing, shared }: CutSides,
): readonly KeyedForm[] {
  // The partitions send a crossing relation away and keep no copy, so they must not read it.
  const crosses = new Set(crossing);
  const readsOwn = moved.some((clause) =>
    referencesOf(component, clause).some((name) => crosses.has(name)),
  );
  if (readsOwn) return [];
  const view = deltasAsMessages(site, moved, crosses);
  const crossings = site.role.relations.filter(({ name }) => crosses.has(name));
  for (const split of splitsOf(view)) {
    const keyed = downstreamOf(new Set(split.inputs.map(({ name }) => name)), asComponent(view));
    const isReplicated =
      split.replicatedInputs.length > 0 && !shared.some((each) => keyed.has(each));
    if (shared.length > 0 && !isReplicated) continue;
    const partitioned = asComponent(partitionedView(view, split));
    const limits = { policiesMax: KEYS_MAX, stepsMax: 20_000 };
    const { policies } = partitioningPolicies(partitioned, undefined, limits);
    const forms = policies.flatMap((policy) => {
      const spec = specOf({ view, split, policy }, crossings);
      return spec === null ? [] : [{ view, split, policy, spec }];
    });
    if (forms.length > 0) return forms;
  }
  return [];
}

/** Yields the splits of a component, those with the most keyed channels first. */
function* splitsOf(view: ComponentView): Iterable<Split> {
  const all = fullyPartitioned(view);
  yield all;
  const channels = all.inputs.map(({ name }) => name);
  if (channels.length < 2) return;
  const keyed = subsets(channels).sort((a, b) => b.size - a.size);
  for (const each of keyed) {
    const split = splitByKeyedChannels(view, each, { withSums: false });
    if (split !== null) yield split;
  }
}

/** Returns null if some delta or output has no key, or if the key types differ or are lattices. */
function specOf(
  { view, split, policy }: Omit<KeyedForm, 'spec'>,
  crossings: readonly Relation[],
): KeyedStreamsSpec | null {
  // A delta that depends only on replicated inputs has no key, and so no stream.
  if (split.replicatedSends.some(({ head }) => isDeltaChannel(head.relation))) return null;
  const sends = split.partitioned.filter(({ kind }) => kind === 'send');
  const found = new Map<string, WithKey>();
  let key: readonly Column[] | null = null;
  for (const clause of sends) {
    const keyed = withKey(clause, policy);
    if (keyed === null) return null;
    const columns = keyColumnsOf(view, keyed);
    if (columns === null || (key !== null && typesOf(key) !== typesOf(columns))) return null;
    found.set(clause.id, keyed);
    key = columns;
  }
  if (key === null || key.some(({ type }) => type.kind === 'lattice')) return null;
  const named = (clause: Clause): Clause => found.get(clause.id)?.clause ?? clause;
  return {
    view: { ...view, component: { ...view.component, clauses: view.component.clauses.map(named) } },
    split: { ...split, partitioned: split.partitioned.map(named) },
    copies: neededCopies(split, asComponent(view)),
    key,
    keys: new Map([...found].map(([id, keyed]) => [id, keyed.key])),
    crossings,
    sent: (clause) => {
      const channel = channelOf({ view }, clause);
      return { columns: channel.columns, address: addressOf({ view }, channel) };
    },
  };
}

function keyColumnsOf(
  { program, role }: ComponentView,
  { from }: WithKey,
): readonly Column[] | null {
  const named = [...role.relations, ...program.channels].find(({ name }) => name === from.relation);
  const columns = from.columns.flatMap((at) => named?.columns[at] ?? []);
  return columns.length === from.columns.length ? columns : null;
}

function typesOf(columns: readonly Column[]): string {
  return canonicalJson(columns.map(({ type }) => type));
}

/** Returns the split in which every channel is keyed and nothing is replicated. */
function fullyPartitioned(view: ComponentView): Split {
  return {
    role: view.component.role,
    inputs: readChannels(view),
    partitioned: view.component.clauses,
    replicatedInputs: [],
    replicated: [],
    replicatedSends: [],
    sums: [],
    sumSends: [],
  };
}
