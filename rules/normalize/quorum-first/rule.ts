import { type ProgramRule, programRule } from '../../../src/rewrite/rule.ts';
import { notOrdered, readerStutters } from '../../shared/channel/conditions.ts';
import {
  maybeLost,
  mayTakeLonger,
  takesTurns,
  toldAgain,
} from '../../shared/quorum/quorum-conditions.ts';
import { type QuorumExample, quorumExample } from '../../shared/quorum/quorum-example.ts';
import { boundedQuorumFirst } from './model.ts';
import { quorumsFirst } from './quorum-first.ts';
import { takenOrHeld, unwatchedArrival, uselessLater } from './quorum-first-conditions.ts';

const program = (parts: Partial<QuorumExample>): string =>
  quorumExample({ stores: 2, least: 0, ...parts });

/**
 * Where a program goes on after f + 1 of 2f + 1 answers, f + 1 members take its message at once, in turn, and the others a second
 * later. If the command is over by then and they have heard of it, there is nothing left to do: a vote that nobody needs is never
 * written to disk.
 *
 * Nothing is proved of quorums, and nothing is asked of what the program does about loss, as `normalize/ask-quorum` has to: every
 * message is sent and taken, and the network might have been as slow. So commands end as they did, also when members have
 * stopped. What the program tells again goes to all at once for a while, so that not every command waits for who has stopped.
 *
 * On an `ordered` channel a message that waits would be overtaken by the next.
 */
export const quorumFirst: ProgramRule = programRule({
  name: 'normalize/quorum-first',
  cites: [],
  taken: 'on-request',
  theorem:
    'a message that waits where it has arrived is one that is still on its way: whoever takes it later is a member to which the network is slow',
  choose: quorumsFirst,
  where: [
    unwatchedArrival,
    notOrdered,
    maybeLost,
    readerStutters,
    toldAgain,
    takesTurns,
    mayTakeLonger,
    takenOrHeld,
    uselessLater,
  ],
  bounded: boundedQuorumFirst,
  // `takes-turns`, `may-take-longer` and `useless-later` are about cost: they need a run and an objective, and the tests of whole
  // compiles show them. The clauses are made with the rewrite: `taken-or-held` declines nothing while that is right.
  examples: {
    fires: [{ program: program({}), role: 'front' }],
    declines: [
      {
        program: program({
          store: 'relation has(x: int)  has(x) :- copy(x)  persist has',
          tail: 'invariant kept now: copy(x) => has(x)',
        }),
        role: 'front',
        condition: 'unwatched',
      },
      { program: program({ flags: 'ordered' }), role: 'front', condition: 'keeps-order' },
      { program: program({ flags: 'reliable' }), role: 'front', condition: 'may-be-lost' },
      {
        program: program({
          store: 'relation ticks(n: int)  init ticks(0)  ticks(n + 1) :+ ticks(n)',
        }),
        role: 'front',
        condition: 'stutter-insensitive',
      },
      { program: program({ again: '' }), role: 'front', condition: 'told-again' },
    ],
  },
});
