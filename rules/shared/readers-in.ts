/** Who reads what in a site. A component may be written in several ways: these are the clauses of the site, not of its view. */

import { referencesOf } from '../../src/analysis/component.ts';
import { memoized } from '../../src/base/memoized.ts';
import { groupByEach } from '../../src/base/order.ts';
import type { Site } from '../../src/rewrite/rule.ts';
import { asComponent } from './conditions.ts';

type Readers = ReadonlyMap<string, Site['clauses']>;

/** Its clauses by the relations, channels and timers that they reference, in order of first appearance. */
export const readersIn: (site: Site) => Readers = memoized((site) => {
  const component = asComponent(site.view);
  return groupByEach(site.clauses, ({ clause }) => referencesOf(component, clause));
});
