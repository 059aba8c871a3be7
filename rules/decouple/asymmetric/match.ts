/**
 * The matcher of `decouple/asymmetric`: it connects a movable set of clauses by one batch stream.
 */

import type { Proposal, Site } from '../../../src/rewrite/rule.ts';
import { type AckStreamSpec, buildAckStream } from '../../shared/batching/acknowledged.ts';
import {
  addressOf,
  busyMovableSets,
  channelOf,
  type MovedClauses,
} from '../../shared/batching/match.ts';
import { drafterFor, forwardsOf, readersIn } from '../../shared/cut.ts';

/** Proposes every movable set that derives a relation which the staying clauses read. */
export function* asymmetricCuts(site: Site): Iterable<Proposal> {
  for (const moved of busyMovableSets(site)) {
    const spec = specOf(site, moved);
    if (spec !== null) yield proposalOf(site, moved, spec);
  }
}

/** Classifies the moved clauses. Returns null if no relation crosses the cut. */
function specOf(site: Site, moved: MovedClauses): AckStreamSpec | null {
  const readers = readersIn(site);
  const isReadOutside = (name: string): boolean =>
    readers.get(name)?.some((each) => !moved.has(each)) === true;
  const { relations } = site.view.role;
  const deltas = relations.flatMap((relation) => {
    if (!isReadOutside(relation.name)) return [];
    const clauses = [...moved]
      .filter(({ clause }) => clause.kind !== 'send' && clause.head.relation === relation.name)
      .map(({ clause }) => ({ clause, key: [] }));
    return clauses.length === 0 ? [] : [{ relation, clauses }];
  });
  if (deltas.length === 0) return null;
  const crossing = new Set(deltas.map(({ relation }) => relation.name));
  const rest = [...moved]
    .map(({ clause }) => clause)
    .filter(({ kind, head }) => kind === 'send' || !crossing.has(head.relation));
  const sends = rest.filter(({ kind }) => kind === 'send');
  return {
    role: site.view.component.role,
    key: [],
    deltas,
    sends: sends.map((clause) => {
      const channel = channelOf(site, clause);
      return { clause, key: [], columns: channel.columns, address: addressOf(site, channel) };
    }),
    inner: rest.filter(({ kind }) => kind !== 'send'),
  };
}

/**
 * The cache key names only the moved clauses, because the generated code does not depend on the
 * rest.
 */
function proposalOf(site: Site, moved: MovedClauses, spec: AckStreamSpec): Proposal {
  const key = `batched ${[...moved].map((each) => each.id).join()}`;
  const batched = site.construct(key, (fresh) => buildAckStream(spec, fresh));
  const draft = drafterFor(site);
  const crossed = spec.deltas.map(({ relation }) => `\`${relation.name}\``).join(', ');
  const sent = [...new Set(spec.sends.map(({ clause }) => `\`${clause.head.relation}\``))];
  return {
    kind: 'decouple',
    stay: [...site.clauses.filter((each) => !moved.has(each)), ...batched.receivers.map(draft)],
    move: batched.move.map(draft),
    relayed: [],
    forwards: forwardsOf(batched),
    summary: `sends ${sent.join(', ')} from a process that forwards ${crossed} in batches`,
  };
}
