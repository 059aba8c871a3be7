/** Predicts the messages between the roles of a plan, for diagrams. */

import { groupBy, sum } from '../../base/collections.ts';
import type { Program } from '../../language/ir/program.ts';
import type { RoleTraffic } from '../../language/plan/document.ts';
import type { Leaf } from './plan-table.ts';

/** `leaves` has the leaf that each role of `program` was lowered from. Clients have none. */
export function trafficOf(
  program: Program,
  leaves: ReadonlyMap<string, Leaf>,
): readonly RoleTraffic[] {
  const flows = program.channels.flatMap(({ name, from, to }) => {
    const arrival = leaves.get(to)?.load.arrivals.find(({ channel }) => channel === name);
    const received = arrival?.messages ?? 0;
    if (!leaves.has(from)) return [{ from, to, name, messages: received }];
    // After a cut, the senders are components of the role that the channel declares.
    const sent = [...leaves].flatMap(([sender, { view, load }]) => {
      const { clauses } = view.component;
      const sends = clauses.filter(({ kind, head }) => kind === 'send' && head.relation === name);
      const messages = sum(sends.map(({ id }) => load.sent?.[id]?.messages ?? 0));
      return sends.length === 0 ? [] : [{ from: sender, to, name, messages }];
    });
    // The receiver counts more if several members send to it, or if only followers send.
    const total = sum(sent.map(({ messages }) => messages));
    const shareOf = (messages: number): number =>
      total === 0 ? 1 / sent.length : messages / total;
    return sent.map((each) => ({
      ...each,
      messages: shareOf(each.messages) * Math.max(total, received),
    }));
  });
  return [...groupBy(flows, ({ from, to }) => `${from} ${to}`).values()].flatMap((group) => {
    const counts = group.map(({ name, messages }) => [name, Number(messages.toPrecision(3))]);
    const messages = Object.fromEntries(counts);
    return group.slice(0, 1).map(({ from, to }) => ({ from, to, messages }));
  });
}
