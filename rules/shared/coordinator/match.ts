/**
 * Finds partial partitionings: the largest sets of channels that can be keyed once everything that
 * depends only on the other channels is replicated.
 */

import { groupByEach } from '../../../src/base/collections.ts';
import { reachable } from '../../../src/base/graph.ts';
import { memoized } from '../../../src/base/memoized.ts';
import {
  type Component,
  channelsReadBy,
  readersOf,
  referencesOf,
} from '../../../src/language/analysis/component.ts';
import { partitioningPolicies } from '../../../src/language/analysis/partitioning/policies.ts';
import type { Clause } from '../../../src/language/ir/clause.ts';
import type { Policy } from '../../../src/optimizer/rewrite/language.ts';
import { drafterFor, type Proposal, type Site } from '../../../src/optimizer/rewrite/rule.ts';
import { asComponent, clausesKey, forwardsOf, readsGeneratedChannel } from '../cut.ts';
import { POLICIES_MAX, printPolicy } from '../partitioning.ts';
import { type Candidate, registerCandidate } from './conditions.ts';
import { buildCoordinated } from './protocol.ts';
import {
  downstreamOf,
  neededCopies,
  partitionedView,
  type Split,
  splitByKeyedChannels,
} from './split.ts';

/**
 * Maximum number of channels for which all 2^n subsets are tried. Above it, only singletons and
 * their complements are, and the set of all busy channels.
 */
const CHANNELS_MAX = 5;

/** Proposes a coordinator with partitions for every candidate whose split passes `isWanted`. */
export function* coordinatorProposals(
  site: Site,
  isWanted: (split: Split) => boolean,
): Iterable<Proposal> {
  for (const { split, policy } of candidatesOf(site)) {
    if (isWanted(split)) yield proposalOf(site, split, policy);
  }
}

/**
 * Finds the largest sets of channels that can be keyed, with their policies. Sums are used only if
 * a set has no policy without them. Memoized, because two rules use it.
 */
const candidatesOf: (site: Site) => readonly Candidate[] = memoized((site) => {
  const found: Candidate[] = [];
  let largestSize = 0;
  for (const keyed of keyedSets(site)) {
    if (keyed.size < largestSize) break;
    let candidates = candidatesFor(site, keyed, { withSums: false });
    if (candidates.length === 0) candidates = candidatesFor(site, keyed, { withSums: true });
    if (candidates.length > 0) largestSize = keyed.size;
    found.push(...candidates);
  }
  return found;
});

function candidatesFor(
  site: Site,
  keyed: ReadonlySet<string>,
  { withSums }: { readonly withSums: boolean },
): readonly Candidate[] {
  const split = splitByKeyedChannels(site.view, keyed, { withSums });
  if (split === null || (withSums && split.sums.length === 0)) return [];
  if (!readsReplicated(site, split)) return [];
  return policiesOf(site, split).map((policy) => ({ split, policy }));
}

/**
 * Checks that the partitioned clauses read replicated state. Otherwise a plain cut needs no
 * coordinator.
 */
function readsReplicated(
  site: Site,
  { replicatedInputs, replicated, partitioned, sums }: Split,
): boolean {
  const component = asComponent(site.view);
  const own = new Set([
    ...replicatedInputs.map(({ name }) => name),
    ...replicated.map((clause) => clause.head.relation),
  ]);
  const users = [...partitioned, ...sums.map(({ clause }) => clause)];
  return users.some((clause) => referencesOf(component, clause).some((name) => own.has(name)));
}

/**
 * Returns the candidate sets of keyed channels, largest first. A component that reads a generated
 * channel has none.
 */
function keyedSets(site: Site): readonly ReadonlySet<string>[] {
  const component = asComponent(site.view);
  const channels = [...channelsReadBy(component)];
  if (channels.length < 2 || readsGeneratedChannel(site)) return [];
  const readers = readersOf(component);
  const busy = channels.filter((name) =>
    readers.get(name)?.some((clause) => site.rate(clause.id) > 0),
  );
  const interacts = interactionFilter(component);
  const candidates = subsets(channels);
  const lacksBusySet =
    channels.length > CHANNELS_MAX && busy.length > 1 && busy.length < channels.length - 1;
  if (lacksBusySet) candidates.push(new Set(busy));
  return candidates
    .filter((keyed) => busy.some((name) => keyed.has(name)) && interacts(keyed))
    .sort((a, b) => b.size - a.size);
}

/** Returns the non-empty proper subsets, or only some of them above `CHANNELS_MAX`. */
export function subsets(channels: readonly string[]): ReadonlySet<string>[] {
  if (channels.length > CHANNELS_MAX) {
    return channels.flatMap((one) => [
      new Set(channels.filter((each) => each !== one)),
      new Set([one]),
    ]);
  }
  const found: ReadonlySet<string>[] = [];
  const everyChannel = 2 ** channels.length - 1;
  // Each bit of the mask selects one channel.
  for (let mask = 1; mask < everyChannel; mask++) {
    found.push(new Set(channels.filter((_, index) => (mask & (1 << index)) !== 0)));
  }
  return found;
}

function policiesOf(site: Site, split: Split): readonly Policy[] {
  const view = partitionedView(site.view, split);
  const limits = { policiesMax: POLICIES_MAX, stepsMax: 20_000 };
  return partitioningPolicies(asComponent(view), undefined, limits).policies;
}

function proposalOf(site: Site, split: Split, policy: Policy): Proposal {
  const copies = neededCopies(split, asComponent(site.view));
  const keyed = split.inputs.map(({ name }) => name).join();
  const key = `coordinated ${split.sums.length} ${keyed} ${clausesKey(site.clauses)}`;
  const built = site.construct(key, (fresh) => buildCoordinated(site.view, split, copies, fresh));
  const draft = drafterFor(site);
  const numbers = Object.fromEntries(built.numbered.map(({ name }) => [name, []]));
  const replicatedInputs = split.replicatedInputs.map(({ name }) => `\`${name}\``).join(', ');
  const sums = split.sums.map(({ relation }) => `\`${relation.name}\``).join(', ');
  const counted = sums === '' ? '' : `, and adds up ${sums}`;
  const proposal: Proposal = {
    kind: 'decouple',
    stay: built.stay.map(draft),
    move: built.move.map(draft),
    relayed: [],
    forwards: forwardsOf(built),
    partitioning: { ...policy, ...numbers },
    protocol: { kind: 'protocol', keys: policy, barrier: built.witness, stream: null },
    summary: `partitions its facts by ${printPolicy(site.view, policy)}, and replicates what depends only on ${replicatedInputs}${counted}`,
  };
  return registerCandidate(proposal, { split, policy });
}

/** A connected component of the graph that links the names used in one clause. */
interface ConnectedComponent {
  readonly channels: readonly string[];
  /** True if some clause combines channel-dependent names with names that depend on no channel. */
  readonly isMixed: boolean;
}

/**
 * Returns a cheap pre-filter for sets of keyed channels. The filter rejects a set if no clause can
 * combine it with the other channels or with channel-independent state. This prunes most candidates
 * in components with hundreds of channels.
 */
export function interactionFilter(component: Component): (keyed: ReadonlySet<string>) => boolean {
  const groups = connectedComponents(component);
  return (keyed) =>
    groups.some(({ channels, isMixed }) => {
      const count = channels.filter((name) => keyed.has(name)).length;
      return count > 0 && (isMixed || count < channels.length);
    });
}

function connectedComponents(component: Component): readonly ConnectedComponent[] {
  const channels = channelsReadBy(component);
  const dependent = downstreamOf(channels, component);
  const users = groupByEach(component.clauses, (clause) => namesIn(component, clause));
  const groups: ConnectedComponent[] = [];
  const seen = new Set<string>();
  for (const channel of channels) {
    if (seen.has(channel)) continue;
    const names = reachable([channel], (name) =>
      (users.get(name) ?? []).flatMap((clause) => namesIn(component, clause)),
    );
    for (const name of names) seen.add(name);
    const isMixed = (clause: Clause): boolean =>
      namesIn(component, clause).some((name) => dependent.has(name)) &&
      referencesOf(component, clause).some((name) => !dependent.has(name));
    groups.push({
      channels: [...names].filter((name) => channels.has(name)),
      isMixed: [...names].some((name) => users.get(name)?.some(isMixed) === true),
    });
  }
  return groups;
}

/**
 * Returns the names that a clause reads and derives. An output counts only if the component reads
 * it too.
 */
function namesIn(component: Component, clause: Clause): readonly string[] {
  const { relation } = clause.head;
  const isElsewhere = clause.kind === 'send' && !channelsReadBy(component).has(relation);
  const read = referencesOf(component, clause);
  return isElsewhere ? read : [...read, relation];
}
