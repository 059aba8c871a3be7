import { type ProgramRule, programRule } from '../../../src/rewrite/rule.ts';
import {
  bestIsEnough,
  bestReadAsPresent,
  noneLost,
  repeatsUnseen,
  sentTogether,
} from '../../shared/channel/aggregation-conditions.ts';
import { notOrdered, notRouted, unwatched } from '../../shared/channel/conditions.ts';
import { aggregations } from './aggregation.ts';
import { boundedAggregation } from './model.ts';

const program = ({
  copy = 'copy@n(k, x) :~ get(_, k), all(k, x), store(n)',
  flags = 'reliable',
  parts = '',
  top = 'x: int',
  folds = 'top(k, max<x>) :- copy(k, x)',
  also = '',
  invariant = '',
}): string => `
role client external
role server {
  relation seen(k: int, x: int)
  static all(k: int, x: int) { (1, 1), (1, 2), (2, 2) }
  seen(k, x) :- put(_, k, x)
  persist seen
  ${copy}
}
role store ${parts === '' ? '' : 'parts 2'} {
  relation top(k: int, ${top})
  relation got(k: int, x: int)
  ${folds}
  best@c(x) :~ top(_, x), client(c)
  ${also}
}
channel put(c: client, k: int, x: int): client -> server
channel get(c: client, k: int): client -> server
channel ask(c: client): client -> store ${parts === '' ? '' : 'by (c)'}
channel copy(k: int, x: int): server -> store ${flags} ${parts}
channel best(x: int): store -> client
${invariant}
`;

/**
 * Where whoever reads a channel folds what it carries by `max` or `min`, the sender begins: of the messages of one
 * tick that differ in the folded columns alone it sends the best.
 *
 * Where a later tick sends a worse message again, with others, the reader takes it in a tick of its own: identical
 * messages don't share one. Either it makes nothing of that, since it keeps what came, or no group is ever sent
 * with other facts.
 */
export const pushAggregation: ProgramRule = programRule({
  name: 'normalize/push-aggregation',
  cites: [],
  taken: 'if-cheaper',
  theorem:
    'messages of one tick may be taken in one tick, and there the best of them gives what all of them do',
  choose: aggregations,
  where: [
    unwatched,
    bestReadAsPresent,
    sentTogether,
    noneLost,
    notRouted,
    notOrdered,
    repeatsUnseen,
    bestIsEnough,
  ],
  bounded: boundedAggregation,
  examples: {
    fires: [
      { program: program({}), role: 'server' },
      {
        program: program({
          copy: 'copy@n(k, x) :~ get(_, k), seen(k, x), store(n)',
          folds: 'got(k, x) :- copy(k, x), x > 0  persist got  top(k, max<x>) :- got(k, x)',
        }),
        role: 'server',
      },
      {
        program: program({ top: 'x: max<int>', folds: 'top(k, x) :- copy(k, x)  persist top' }),
        role: 'server',
      },
    ],
    declines: [
      {
        program: program({ invariant: 'invariant told: seen(k, x) => copy(k, x)' }),
        role: 'server',
        condition: 'unwatched',
      },
      {
        program: program({ also: 'best@c(0) :~ ask(c), !copy(_, 2)' }),
        role: 'server',
        condition: 'read-as-present',
      },
      {
        program: program({ copy: 'copy@n(k, x) :~ seen(k, x), store(n)' }),
        role: 'server',
        condition: 'sent-together',
      },
      { program: program({ flags: 'lossy' }), role: 'server', condition: 'nothing-lost' },
      { program: program({ parts: 'by (x)' }), role: 'server', condition: 'not-routed' },
      {
        program: program({ flags: 'reliable ordered' }),
        role: 'server',
        condition: 'keeps-order',
      },
      {
        program: program({ copy: 'copy@n(k, x) :~ get(_, k), seen(k, x), store(n)' }),
        role: 'server',
        condition: 'repeats-harmless',
      },
      {
        program: program({
          also: 'got(k, x) :- copy(k, x)  persist got  best@c(x) :~ ask(c), got(_, x)',
        }),
        role: 'server',
        condition: 'best-is-enough',
      },
    ],
  },
});
