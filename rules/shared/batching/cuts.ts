/**
 * Where asymmetric decoupling proposes to cut: around each channel that a role reads, the fewest clauses that read
 * nothing of the rest. What the rest reads of them must be empty in ticks without input, or it could not be sent as
 * the news of a tick; so a relation that is kept is taken along with all that read it.
 */

import { defined } from '../../../src/base/assert.ts';
import { memoized } from '../../../src/base/memoized.ts';
import type { Clause } from '../../../src/ir/clause.ts';
import type { Channel } from '../../../src/ir/program.ts';
import type { Forward } from '../../../src/rewrite/language.ts';
import { type DraftClause, type Proposal, RATE_MIN, type Site } from '../../../src/rewrite/rule.ts';
import { readersIn } from '../readers-in.ts';
import { type Batched, type BatchedParts, batchedParts } from './construct.ts';
import { type Moved, movedSets } from './moved-sets.ts';

export function* batchCuts(site: Site): Iterable<Proposal> {
  for (const moved of movedParts(site)) {
    const parts = partsOf(site, moved);
    if (parts !== null) yield proposalOf(site, moved, parts);
  }
}

/** Each once, with messages enough; two rules ask for them. */
export const movedParts: (site: Site) => readonly Moved[] = memoized((site) => {
  const found = new Map<string, Moved>();
  for (const moved of movedSets(site)) {
    const key = [...moved].map((each) => each.id).join();
    const sent = [...moved].filter(({ clause }) => clause.kind === 'send');
    const isBusy = sent.some(({ clause }) => site.rate(clause.id) >= RATE_MIN);
    if (isBusy && !found.has(key)) found.set(key, moved);
  }
  return [...found.values()];
});

/** Null when nothing crosses, or what crosses can't be put into a batch. */
function partsOf(site: Site, moved: Moved): BatchedParts | null {
  const readers = readersIn(site);
  const isReadOutside = (name: string): boolean =>
    readers.get(name)?.some((each) => !moved.has(each)) === true;
  const { relations } = site.view.role;
  const told = relations.flatMap((relation) => {
    if (!isReadOutside(relation.name)) return [];
    const clauses = [...moved]
      .filter(({ clause }) => clause.kind !== 'send' && clause.head.relation === relation.name)
      .map(({ clause }) => ({ clause, key: [] }));
    return clauses.length === 0 ? [] : [{ relation, clauses }];
  });
  if (told.length === 0) return null;
  const crossing = new Set(told.map(({ relation }) => relation.name));
  const rest = [...moved]
    .map(({ clause }) => clause)
    .filter(({ kind, head }) => kind === 'send' || !crossing.has(head.relation));
  const sends = rest.filter(({ kind }) => kind === 'send');
  return {
    role: site.view.part.role,
    key: [],
    told,
    sends: sends.map((clause) => {
      const channel = channelOf(site, clause);
      return { clause, key: [], columns: channel.columns, address: addressOf(site, channel) };
    }),
    inner: rest.filter(({ kind }) => kind !== 'send'),
  };
}

export function channelOf({ view }: Pick<Site, 'view'>, { head }: Clause): Channel {
  const found = view.program.channels.find((channel) => channel.name === head.relation);
  return defined(found, 'what is sent is a channel');
}

/** Members are addressed by the ids of the role that they are members of. */
export function addressOf(
  { view }: Pick<Site, 'view'>,
  channel: Channel,
): { kind: 'id'; role: string } {
  const to = view.program.roles.find((role) => role.name === channel.to);
  return { kind: 'id', role: to?.of ?? channel.to };
}

/** What moves is the same whatever it is cut from. */
function proposalOf(site: Site, moved: Moved, parts: BatchedParts): Proposal {
  const key = `batched ${[...moved].map((each) => each.id).join()}`;
  const batched = site.construct(key, (fresh) => batchedParts(parts, fresh));
  const known = new Map(site.clauses.map((each) => [each.clause, each]));
  const draft = (clause: Clause): DraftClause => known.get(clause) ?? site.draft(clause);
  const crossed = parts.told.map(({ relation }) => `\`${relation.name}\``).join(', ');
  const sent = [...new Set(parts.sends.map(({ clause }) => `\`${clause.head.relation}\``))];
  return {
    kind: 'decouple',
    stay: [...site.clauses.filter((each) => !moved.has(each)), ...batched.takers.map(draft)],
    move: batched.move.map(draft),
    relayed: [],
    forwards: forwardsOf(batched),
    summary: `sends ${sent.join(', ')} from a process that tells of ${crossed} in batches`,
  };
}

export function forwardsOf({ channels }: Pick<Batched, 'channels'>): readonly Forward[] {
  return channels.map(({ name, columns }) => {
    return { name, columns: columns.map((column) => column.name), relays: null };
  });
}
