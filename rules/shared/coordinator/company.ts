/**
 * Which channels of a part have to do with each other. Of hundreds most are strangers, and where no clause can bring
 * together what is spread and what is replicated, nothing is gained by looking at the two sides.
 */

import { type Component, channelsReadBy, referencesOf } from '../../../src/analysis/component.ts';
import { reachable } from '../../../src/base/graph.ts';
import { groupByEach } from '../../../src/base/order.ts';
import type { Clause } from '../../../src/ir/clause.ts';
import { reachedFrom } from './sides.ts';

/** Clauses that name each other, over however many others. */
interface Company {
  readonly channels: readonly string[];
  /** Some clause reads what depends on no channel beside what does. */
  readonly isMixed: boolean;
}

/** False for sets of channels that no clause joins with the other channels, or with what depends on none. */
export function company(component: Component): (keyed: ReadonlySet<string>) => boolean {
  const companies = companiesOf(component);
  return (keyed) =>
    companies.some(({ channels, isMixed }) => {
      const count = channels.filter((name) => keyed.has(name)).length;
      return count > 0 && (isMixed || count < channels.length);
    });
}

function companiesOf(component: Component): readonly Company[] {
  const channels = channelsReadBy(component);
  const dependent = reachedFrom(channels, component);
  const users = groupByEach(component.clauses, (clause) => namesIn(component, clause));
  const companies: Company[] = [];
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
    companies.push({
      channels: [...names].filter((name) => channels.has(name)),
      isMixed: [...names].some((name) => users.get(name)?.some(isMixed) === true),
    });
  }
  return companies;
}

/** What the clause reads and derives; a message counts where the part itself takes it. */
function namesIn(component: Component, clause: Clause): readonly string[] {
  const { relation } = clause.head;
  const isElsewhere = clause.kind === 'send' && !channelsReadBy(component).has(relation);
  const read = referencesOf(component, clause);
  return isElsewhere ? read : [...read, relation];
}
