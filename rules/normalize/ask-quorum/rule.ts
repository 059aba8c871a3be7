import { type ProgramRule, programRule } from '../../../src/rewrite/rule.ts';
import { unwatched } from '../../shared/channel/conditions.ts';
import { quorums } from '../../shared/quorum/quorum.ts';
import {
  answersAlike,
  maybeLost,
  mayTakeLonger,
  takesTurns,
  toldAgain,
} from '../../shared/quorum/quorum-conditions.ts';
import { type QuorumExample, quorumExample } from '../../shared/quorum/quorum-example.ts';
import { boundedAskQuorum } from './model.ts';

const program = (parts: Partial<QuorumExample>): string =>
  quorumExample({ stores: 3, least: 1, ...parts });

/**
 * Where a program goes on after f + 1 of 2f + 1 answers, it asks f + 1 members, in turn (*thrifty* quorums).
 *
 * Every history is one of the original, whose message to the others got lost: that needs no word about quorums, since what
 * counts answers is as it was. What needs care is that commands end. If one of those asked has stopped, the program tells it
 * again after a time, and from then on all are asked for a while. A client that is told of each answer,
 * `each@c(s, x) :~ got(s, x)`, would get one less: no condition excludes that for all programs, so both are run and compared.
 */
export const askQuorum: ProgramRule = programRule({
  name: 'normalize/ask-quorum',
  cites: [],
  taken: 'on-request',
  theorem:
    'a member that is not asked is one to which the message got lost; what the program tells again goes to all, so a command that waits for one that has stopped goes on',
  choose: quorums,
  where: [unwatched, maybeLost, toldAgain, takesTurns, mayTakeLonger, answersAlike],
  bounded: boundedAskQuorum,
  // `takes-turns` and `may-take-longer` are about cost: they need a run and an objective, and the tests of whole compiles show them.
  examples: {
    fires: [{ program: program({}), role: 'front' }],
    declines: [
      {
        program: program({ tail: 'invariant everywhere: heard(_, x), store(s) => copy@s(x)' }),
        role: 'front',
        condition: 'unwatched',
      },
      { program: program({ flags: 'reliable' }), role: 'front', condition: 'may-be-lost' },
      { program: program({ again: '' }), role: 'front', condition: 'told-again' },
      {
        program: program({
          front: 'each@c(s, x) :~ got(s, x), client(c)',
          tail: 'channel each(s: store, x: int): front -> client',
        }),
        role: 'front',
        condition: 'answers-alike',
      },
    ],
  },
});
