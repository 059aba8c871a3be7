/** Guesses which sending `.async` belongs to which receiving one, for the draft of a wiring file. */

import { sortedBy } from '../../../base/order.ts';
import type { Port } from './setup.ts';
import type { Declaration } from './syntax.ts';

/** One direction of an `.async` that the rules of a role use. */
export interface LooseEnd {
  readonly role: string;
  readonly declaration: Declaration;
  readonly arity: number;
  readonly port: Port | undefined;
}

export interface Pair {
  readonly from: LooseEnd;
  readonly to: LooseEnd;
}

/** Drops what varies between the names of one thing: case, `_`, a plural `s` and a final `U`. */
export function stem(name: string): string {
  return name.replace(/U$/, '').toLowerCase().replaceAll('_', '').replace(/s$/, '');
}

/** Pairs ends of the same arity whose names or ports agree, the best matches first. */
export function pairEnds(
  senders: readonly LooseEnd[],
  receivers: readonly LooseEnd[],
  roles: readonly string[],
): readonly Pair[] {
  /** Scores the evidence that the port of an end leads to `role`, and not to another one. */
  const leadsTo = ({ port }: LooseEnd, role: string): number => {
    if (port === undefined) return 0;
    if (stem(port.group) === stem(role)) return 2;
    if (stem(port.group) === 'client') return Number.NEGATIVE_INFINITY;
    return roles.some((other) => stem(other) === stem(port.group)) ? -1 : 0;
  };
  const score = ({ from, to }: Pair): number => {
    let points = leadsTo(from, to.role) + leadsTo(to, from.role);
    if (stem(from.declaration.relation) === stem(to.declaration.relation)) points += 3;
    if (from.declaration.relation === to.declaration.relation) points += 1;
    if (from.port !== undefined && from.port.index === to.port?.index) points += 1;
    // Two roles that use one name in both directions more likely talk to each other.
    return from.role === to.role ? points - 0.5 : points;
  };
  const candidates = senders
    .flatMap((from) => receivers.map((to) => ({ from, to })))
    .filter((pair) => pair.from.arity === pair.to.arity && score(pair) > 2);
  const pairs: Pair[] = [];
  for (const { from, to } of sortedBy(candidates, (pair) => -score(pair))) {
    if (pairs.some((pair) => pair.from === from)) continue;
    // Several roles may send to one end, but then they must use its name.
    const hasSameName = from.declaration.relation === to.declaration.relation;
    if (hasSameName || pairs.every((pair) => pair.to !== to)) pairs.push({ from, to });
  }
  return sortedBy(pairs, ({ from }) => senders.indexOf(from));
}
