import { type ProgramRule, programRule } from '../../../src/rewrite/rule.ts';
import { boundedTakeOnce } from './model.ts';
import { repeatedNews } from './news.ts';
import {
  derivedBefore,
  newsAreRare,
  newsLasts,
  newsUnwatched,
  plainNews,
} from './news-conditions.ts';

const program = ({
  type = 'int',
  keeps = 'persist seen(e) until top(t), e < t',
  also = '',
  invariant = '',
}): string => `
role client external
role writer {
  relation seen(e: ${type})
  relation top(e: int)
  seen(e) :- kept(_, e)
  ${keeps}
  top(max<e>) :- seen(e)
  replaced@c(t) :~ ask(c), top(t)
  keep@s(x) :~ put(x), store(s)
  written@c(x) :~ kept(x, _), client(c)
  ${also}
}
role store {
  kept@w(x, 1) :~ keep(x), writer(w)
}
channel put(x: int): client -> writer
channel ask(c: client): client -> writer
channel replaced(e: int): writer -> client
channel written(x: int): writer -> client
channel keep(x: int): writer -> store
channel kept(x: int, e: ${type}): store -> writer
${invariant}
`;

/**
 * Of answers that nearly all say the same besides what they answer, the highest epoch that a store has heard of, say, only what is
 * new is derived. Then the clauses that count answers can leave, and the rest hears of a rejection (a *nack*) and not of every
 * answer: what is told by asymmetric decoupling is news.
 *
 * What the role has given up meanwhile would be there again: with `persist seen(e) until reset()` the next answer after a reset
 * brings `seen(1)` back, and a clause that remembers doesn't.
 */
export const takeOnce: ProgramRule = programRule({
  name: 'normalize/take-once',
  cites: [],
  taken: 'if-cheaper',
  theorem:
    'a fact that is derived again while it is kept changes nothing, and nothing follows from one that was given up for good',
  choose: repeatedNews,
  where: [newsUnwatched, plainNews, newsAreRare, newsLasts, derivedBefore],
  bounded: boundedTakeOnce,
  // `news-are-rare` is about cost: it needs a run, and the tests of whole compiles show it. The clauses are made with
  // the rewrite: `derived-before` declines nothing while that is right.
  examples: {
    fires: [
      { program: program({}), role: 'writer' },
      { program: program({ keeps: 'persist seen' }), role: 'writer' },
    ],
    declines: [
      {
        program: program({ invariant: 'invariant heard: kept(_, e) => seen(e)' }),
        role: 'writer',
        condition: 'unwatched',
      },
      {
        program: program({ type: 'max<int>', keeps: 'persist seen' }),
        role: 'writer',
        condition: 'plain-columns',
      },
      {
        program: program({ keeps: 'persist seen(_) until ask(_)' }),
        role: 'writer',
        condition: 'repeats-harmless',
      },
    ],
  },
});
