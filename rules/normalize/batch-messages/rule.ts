import { type ProgramRule, programRule } from '../../../src/rewrite/rule.ts';
import { noneLost, sentTogether } from '../../shared/channel/aggregation-conditions.ts';
import { sentOften, unwatched } from '../../shared/channel/conditions.ts';
import { boundedBatches } from '../../shared/model/detours.ts';
import { batches, overlapUnseen } from './batches.ts';

const program = ({ source = 'put(k)', flags = 'reliable', packed = '', tail = '' }): string => `
role client external
role shop {
  static kit(k: int, part: int) { (1, 10), (1, 11), (2, 20) }
  relation seen(k: int)
  seen(k) :- put(k)
  persist seen
  ok@c(k) :~ put(k), client(c)
  line@p(k, part) :~ ${source}, kit(k, part), packer(p)
}
role packer {
  packed@c(k, part) :~ line(k, part), client(c)
}
channel put(k: int): client -> shop reliable
channel line(k: int, part: int): shop -> packer ${flags}
channel ok(k: int): shop -> client reliable
channel packed(k: int, part: int): packer -> client reliable ${packed}
${tail}
`;

/**
 * What a clause sends to one receiver in a tick leaves as one list, and the receiver takes it apart in the tick in which it comes.
 * That is a run of the original in which these messages arrive together. Nothing waits to be batched: no command takes longer.
 *
 * Of state, `line@p(k, part) :~ seen(k), ..`, only what has become true is sent, and a list would have all of it again.
 *
 * By name only: a batch must fit a frame of the runtime, and what is saved depends on whether the transport gathers writes by itself.
 */
export const batchMessages: ProgramRule = programRule({
  name: 'normalize/batch-messages',
  cites: [],
  taken: 'on-request',
  theorem:
    'the messages of a batch are messages that were sent in one tick, and happen to be taken in one tick',
  choose: batches,
  where: [sentOften(2), unwatched, sentTogether, noneLost, overlapUnseen],
  bounded: boundedBatches,
  // `sent-often` is about cost.
  examples: {
    fires: [{ program: program({}), role: 'shop' }],
    declines: [
      {
        program: program({ tail: 'invariant told: ok(1) => line(1, _)' }),
        role: 'shop',
        condition: 'unwatched',
      },
      {
        program: program({ source: 'seen(k)', packed: 'bag' }),
        role: 'shop',
        condition: 'sent-together',
      },
      { program: program({ flags: 'lossy' }), role: 'shop', condition: 'nothing-lost' },
      { program: program({ packed: 'bag' }), role: 'shop', condition: 'repeats-harmless' },
    ],
  },
});
