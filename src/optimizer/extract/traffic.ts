/** Predicts the messages between the roles of a plan, for diagrams. */

import { at } from '../../base/assert.ts';
import { groupBy, sum } from '../../base/collections.ts';
import type { Channel, Program } from '../../language/ir/program.ts';
import type { RoleTraffic } from '../../language/plan/document.ts';
import type { PlacedLeaf } from './cheapest-plan.ts';

/** `leaves` has the leaf that each role of `program` was lowered from. Clients have none. */
export function trafficOf(
  program: Program,
  leaves: ReadonlyMap<string, PlacedLeaf>,
): readonly RoleTraffic[] {
  const flows = program.channels.flatMap((channel) => flowsOn(channel, leaves));
  const byRoles = groupBy(flows, ({ from, to }) => `${from} ${to}`);
  return [...byRoles.values()].map((group) => {
    const { from, to } = at(group, 0);
    const counts = group.map(({ name, messages }) => [name, Number(messages.toPrecision(3))]);
    return { from, to, messages: Object.fromEntries(counts) };
  });
}

/** The messages per command that one role sends on the channel `name`. */
type Flow = Pick<Channel, 'name' | 'from' | 'to'> & { readonly messages: number };

function flowsOn(
  { name, from, to }: Channel,
  leaves: ReadonlyMap<string, PlacedLeaf>,
): readonly Flow[] {
  const arrival = leaves.get(to)?.leaf.load.arrivals.find(({ channel }) => channel === name);
  const received = arrival?.messages ?? 0;
  if (!leaves.has(from)) return [{ from, to, name, messages: received }];
  // After a cut, the senders are components of the role that the channel declares.
  const sent: Flow[] = [];
  for (const [sender, { leaf }] of leaves) {
    const { clauses } = leaf.view.component;
    const sends = clauses.filter(({ kind, head }) => kind === 'send' && head.relation === name);
    const messages = sum(sends.map(({ id }) => leaf.load.sent?.[id]?.messages ?? 0));
    if (sends.length > 0) sent.push({ from: sender, to, name, messages });
  }
  // The receiver counts more if several members send to it, or if only followers send.
  const total = sum(sent.map(({ messages }) => messages));
  return sent.map((flow) => {
    const share = total === 0 ? 1 / sent.length : flow.messages / total;
    return { ...flow, messages: share * Math.max(total, received) };
  });
}
