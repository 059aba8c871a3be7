import { type ProgramRule, programRule } from '../../../src/rewrite/rule.ts';
import { noneLost } from '../../shared/channel/aggregation-conditions.ts';
import { notOrdered, notRouted, unwatched } from '../../shared/channel/conditions.ts';
import { groupSaysAll } from '../../shared/channel/total-conditions.ts';
import { boundedTotal } from './model.ts';
import { totals } from './total.ts';

const program = ({
  line = 'line@n(k, part, x) :~ put(_, k), parts(k, part, x), store(n)',
  flags = 'reliable',
  parts = '',
  invariant = '',
}): string => `
role client external
role server {
  relation seen(k: int)
  static parts(k: int, part: int, x: int) { (1, 1, 5), (1, 2, 5), (2, 1, 7) }
  seen(k) :- put(_, k)
  persist seen
  ${line}
}
role store ${parts === '' ? '' : 'parts 2'} {
  relation weight(k: int, x: int)
  weight(k, sum<x, part>) :- line(k, part, x)
  whole@c(k, x) :~ weight(k, x), client(c)
}
channel put(c: client, k: int): client -> server
channel line(k: int, part: int, x: int): server -> store ${flags} ${parts}
channel whole(k: int, x: int): store -> client
${invariant}
`;

/**
 * Where the only reader of a channel counts or adds up what comes of each group, the sender does it and sends the
 * total.
 *
 * It must not where a group may be sent with other facts another time: the reader of {1, 2} and {2, 3} adds 2 once,
 * and the totals 3 and 5 don't say that both have it. So the group has to say which event it is of, and the rest
 * has to be tables that never change.
 */
export const pushTotal: ProgramRule = programRule({
  name: 'normalize/push-total',
  cites: [],
  taken: 'if-cheaper',
  theorem:
    'messages of one tick may be taken in one tick; a group that comes twice is the same facts, and adds up to the same total',
  choose: totals,
  where: [unwatched, noneLost, notRouted, notOrdered, groupSaysAll],
  bounded: boundedTotal,
  examples: {
    fires: [{ program: program({}), role: 'server' }],
    declines: [
      {
        program: program({ invariant: 'invariant heavy: line(_, _, x) => x > 0' }),
        role: 'server',
        condition: 'unwatched',
      },
      { program: program({ flags: 'lossy' }), role: 'server', condition: 'nothing-lost' },
      { program: program({ parts: 'by (part)' }), role: 'server', condition: 'not-routed' },
      {
        program: program({ flags: 'reliable ordered' }),
        role: 'server',
        condition: 'keeps-order',
      },
      {
        program: program({
          line: 'line@n(k, part, part) :~ put(_, k), seen(part), store(n)',
        }),
        role: 'server',
        condition: 'group-says-all',
      },
    ],
  },
});
