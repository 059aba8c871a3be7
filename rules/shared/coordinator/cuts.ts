/**
 * Where a coordinated spread is proposed: for the largest sets of a part's channels that can have keys once everything
 * that depends on the others alone is replicated.
 */

import { channelsReadBy, readersOf, referencesOf } from '../../../src/analysis/component.ts';
import { distributionPolicies } from '../../../src/analysis/keys.ts';
import { memoized } from '../../../src/base/memoized.ts';
import type { Forward, Policy } from '../../../src/rewrite/language.ts';
import { type DraftClause, type Proposal, RATE_MIN, type Site } from '../../../src/rewrite/rule.ts';
import { asComponent } from '../conditions.ts';
import { printPolicy } from '../lemmas.ts';
import { POLICIES_MAX } from '../policies.ts';
import { company } from './company.ts';
import { type Found, remember } from './conditions.ts';
import { coordinated } from './construct.ts';
import { neededCopies, type Sides, sidesOf } from './sides.ts';
import { spreadView } from './spread-view.ts';

/** With more channels than this, sets of one and of all but one are proposed: the subsets of n are 2^n. */
const CHANNELS_MAX = 5;

/** Where all that is read of several processes is read by each for itself. */
export function* coordinatedCuts(site: Site): Iterable<Proposal> {
  yield* proposals(site, ({ sums }) => sums.length === 0);
}

/** Where messages say how many facts all processes have together. */
export function* sealedCuts(site: Site): Iterable<Proposal> {
  yield* proposals(site, ({ sums }) => sums.length > 0);
}

function* proposals(site: Site, isWanted: (sides: Sides) => boolean): Iterable<Proposal> {
  for (const { sides, policy } of spreadsOf(site)) {
    if (isWanted(sides)) yield proposalOf(site, sides, policy);
  }
}

/** Sums are made where there is no other way; two rules ask for what is found. */
const spreadsOf: (site: Site) => readonly Found[] = memoized((site) => {
  const found: Found[] = [];
  let size = 0;
  for (const keyed of keyedSets(site)) {
    if (keyed.size < size) break;
    for (const withSums of [false, true]) {
      const sides = sidesOf(site.view, keyed, withSums);
      if (sides === null || (withSums && sides.sums.length === 0)) continue;
      if (!readsReplicated(site, sides)) continue;
      const policies = policiesOf(site, sides);
      found.push(...policies.map((policy) => ({ sides, policy })));
      if (policies.length > 0) {
        size = keyed.size;
        break;
      }
    }
  }
  return found;
});

/** If what is spread needs nothing of the rest, the rest can be cut off without a coordinator. */
function readsReplicated(site: Site, { orders, replicated, spread, sums }: Sides): boolean {
  const component = asComponent(site.view);
  const own = new Set([
    ...orders.map(({ name }) => name),
    ...replicated.map((clause) => clause.head.relation),
  ]);
  const users = [...spread, ...sums.map(({ clause }) => clause)];
  return users.some((clause) => referencesOf(component, clause).some((name) => own.has(name)));
}

/** Larger sets first; channels that rewrites introduced tie two parts together, and are left alone. */
function keyedSets(site: Site): readonly ReadonlySet<string>[] {
  const component = asComponent(site.view);
  const channels = [...channelsReadBy(component)];
  const declared = new Set(site.base.channels.map((channel) => channel.name));
  if (channels.length < 2 || channels.some((name) => !declared.has(name))) return [];
  const readers = readersOf(component);
  const busy = channels.filter((name) =>
    readers.get(name)?.some((clause) => site.rate(clause.id) >= RATE_MIN),
  );
  const meetsTheRest = company(component);
  return subsets(channels)
    .filter((keyed) => busy.some((name) => keyed.has(name)) && meetsTheRest(keyed))
    .sort((a, b) => b.size - a.size);
}

/** None of them empty or all. */
export function subsets(channels: readonly string[]): ReadonlySet<string>[] {
  if (channels.length > CHANNELS_MAX) {
    return channels.flatMap((one) => [
      new Set(channels.filter((each) => each !== one)),
      new Set([one]),
    ]);
  }
  return Array.from(
    { length: 2 ** channels.length - 2 },
    (_, at) => new Set(channels.filter((_each, index) => ((at + 1) >> index) % 2 === 1)),
  );
}

function policiesOf(site: Site, sides: Sides): readonly Policy[] {
  const view = spreadView(site.view, sides);
  const limits = { policiesMax: POLICIES_MAX, stepsMax: 20_000 };
  return distributionPolicies(asComponent(view), undefined, limits).policies;
}

function proposalOf(site: Site, sides: Sides, policy: Policy): Proposal {
  const copies = neededCopies(sides, asComponent(site.view));
  const keyed = sides.inputs.map(({ name }) => name).join();
  const key = `coordinated ${sides.sums.length} ${keyed} ${site.clauses.map((each) => each.id).join()}`;
  const made = site.construct(key, (fresh) => coordinated(site.view, sides, copies, fresh));
  const known = new Map(site.clauses.map((each) => [each.clause, each]));
  const draft = (clause: Site['clauses'][number]['clause']): DraftClause =>
    known.get(clause) ?? site.draft(clause);
  const [parameter] = made.parameters ?? [];
  const forwards = made.channels.map(({ name, columns }): Forward => {
    const plain = { name, columns: columns.map((column) => column.name), relays: null };
    const isToAll = made.broadcasts.includes(name) && parameter !== undefined;
    return isToAll ? { ...plain, counts: parameter } : plain;
  });
  const numbers = Object.fromEntries(made.numbered.map(({ name }) => [name, []]));
  const orders = sides.orders.map(({ name }) => `\`${name}\``).join(', ');
  const sums = sides.sums.map(({ relation }) => `\`${relation.name}\``).join(', ');
  const counted = sums === '' ? '' : `, and adds up ${sums}`;
  const proposal: Proposal = {
    kind: 'decouple',
    stay: made.stay.map(draft),
    move: made.move.map(draft),
    relayed: [],
    forwards,
    spread: { ...policy, ...numbers },
    summary: `spreads its facts by ${printPolicy(site.view, policy)}, with copies of what depends on ${orders} alone${counted}`,
  };
  return remember(proposal, { sides, policy });
}
