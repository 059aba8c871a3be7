import { type ProgramRule, programRule, RATE_MIN } from '../../../src/rewrite/rule.ts';
import { hasMachines, notOrdered, sentOften, unwatched } from '../../shared/channel/conditions.ts';
import { boundedProxies } from '../../shared/model/detours.ts';
import {
  answersAlike,
  maybeLost,
  takesTurns,
  toldAgain,
} from '../../shared/quorum/quorum-conditions.ts';
import { type QuorumExample, quorumExample } from '../../shared/quorum/quorum-example.ts';
import { sharedProxies } from './proxies.ts';

const program = (parts: Partial<QuorumExample>): string =>
  quorumExample({ fronts: 2, stores: 2, least: 0, ...parts });

/**
 * Proxies that all proposers share (Whittaker et al., 2021). Of f + 1 proposers one leads, and what the others have for a broadcast
 * lies idle. Here a member hands each message to the proxy of the member whose turn it is, which sends it to all. A proxy stays a part
 * of its member, so no fault domain is new; a key may spread it further, and `normalize/fuse-roles` put it into the member's process.
 *
 * A message that another member passes on is one that took long, or got lost if that member has stopped. So every history is one of
 * the original. But a member would now depend on the others: unless it tells again by itself, by way of its own proxies, a command
 * waits for ever for one that had no part in it. **Instance-checked**: that commands end is seen in runs, as for `normalize/ask-quorum`.
 */
export const shareProxies: ProgramRule = programRule({
  name: 'normalize/share-proxies',
  cites: [],
  taken: 'on-request',
  theorem:
    'a message that another member passes on is one that is on its way, or lost; what the program tells again goes by the member itself, so no command waits for one that has stopped',
  choose: sharedProxies,
  where: [
    sentOften(RATE_MIN),
    takesTurns,
    hasMachines,
    unwatched,
    notOrdered,
    maybeLost,
    toldAgain,
    answersAlike,
  ],
  bounded: boundedProxies,
  // `sent-often`, `takes-turns` and `has-machines` are about cost; `answers-alike` is that of `normalize/ask-quorum`.
  examples: {
    fires: [{ program: program({}), role: 'front' }],
    declines: [
      {
        program: program({ tail: 'invariant told: asked(x), x > 1000 => copy(x)' }),
        role: 'front',
        condition: 'unwatched',
      },
      {
        program: program({
          again: 'asked(x) :- tick(), open(x), x < 1000',
          flags: 'ordered',
          front: `relation begun()  begun() :+ put(1000)  persist begun
  relation due(x: int)  due(1001) :- put(1000), !begun()  due(1003) :+ due(1001)  asked(x) :- due(x)`,
          store:
            'relation had(x: int)  had(x) :+ copy(x)  persist had  late@c(1) :~ copy(1001), had(1003), client(c)',
          tail: 'channel late(x: int): store -> client',
        }),
        role: 'front',
        condition: 'keeps-order',
      },
      {
        program: program({
          again: 'asked(x) :- tick(), open(x), x < 1000',
          flags: 'reliable',
          store: 'has@c(x) :~ copy(x), client(c)',
          tail: 'channel has(x: int): store -> client reliable',
        }),
        role: 'front',
        condition: 'may-be-lost',
      },
      { program: program({ again: '' }), role: 'front', condition: 'told-again' },
    ],
  },
});
