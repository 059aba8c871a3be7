/** Tells the certificate checker why `normalize/push-aggregation` may omit dominated messages. */

import type { PassMatch } from '../../../src/optimizer/rewrite/rule.ts';
import type { Argument, Order } from '../../../src/proof/certify/witness.ts';
import { changedChannel, changedSender } from '../../shared/channel/channel-use.ts';
import { collectedOrders } from '../../shared/repeats.ts';
import { sendsWholeGroups } from './conditions.ts';
import type { Aggregation } from './match.ts';

/** Selects the argument that corresponds to the case of `repeats-harmless` that holds. */
export function aggregationWitness(match: PassMatch<Aggregation>): Argument {
  const { operator, columns, carriers } = match.change;
  const { channel, readers } = changedChannel(match);
  const orders = [...carriers].map(([name, places]): [string, Order] => {
    const present = places.filter((each) => each !== null);
    const prefix = places.includes(null) ? places.indexOf(null) : places.length;
    return [name, { operator, ranked: present.slice(0, prefix), free: present.slice(prefix) }];
  });
  const common = { role: changedSender(match).role.name, channel: channel.name };
  if (sendsWholeGroups(match)) {
    return {
      kind: 'combined',
      ...common,
      operator,
      groups: [...channel.columns.keys()].filter((column) => !columns.includes(column)),
      of: columns,
      results: columns,
      orders: Object.fromEntries(orders.filter(([name]) => name !== channel.name)),
    };
  }
  const [reader] = readers;
  return {
    kind: 'sent-if-best',
    ...common,
    orders: Object.fromEntries(orders),
    repeatOrders: reader === undefined ? {} : collectedOrders(reader.role, channel.name),
  };
}
