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
  const points = ({ port }: LooseEnd, role: string): number => {
    if (port === undefined) return 0;
    if (stem(port.group) === stem(role)) return 2;
    if (stem(port.group) === 'client') return Number.NEGATIVE_INFINITY;
    return roles.some((other) => stem(other) === stem(port.group)) ? -1 : 0;
  };
  const score = ({ from, to }: Pair): number => {
    const [sent, received] = [from.declaration.relation, to.declaration.relation];
    const likeness = Number(sent === received) + 3 * Number(stem(sent) === stem(received));
    const sameIndex = from.port !== undefined && from.port.index === to.port?.index;
    // Two roles that use one name in both directions more likely talk to each other.
    const toItself = from.role === to.role ? 0.5 : 0;
    return likeness + points(from, to.role) + points(to, from.role) + Number(sameIndex) - toItself;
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
