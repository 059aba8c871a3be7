/** Condition mutants of `decouple/journal`. */
import type { ConditionMutant } from './condition-mutant.ts';

/** `restarted` tells a client that the server has crashed since a `put`. */
export const journalled = ({
  sum = 'lossy',
  also = '',
}: {
  sum?: string;
  also?: string;
}): string => `
role client external
role server {
  durable relation seen(x: int)
  durable relation total(n: int)
  init total(0)
  accepted(x) :- put(_, x), !seen(x)
  seen(x) :+ put(_, x)  persist seen
  fresh(x) :+ put(_, x)  persist fresh
  restarted@c() :~ ask(c), seen(_), !fresh(_)
  total(n + x) :+ total(n), accepted(x)
  total(n) :+ total(n), !accepted(_)
  sum@c(n) :~ ask(c), total(n)
  ${also}
}
channel put(c: client, x: int): client -> server reliable
channel ask(c: client): client -> server reliable
channel restarted(): server -> client lossy
channel sum(n: int): server -> client ${sum}
`;

const common = { rule: 'decouple/journal', scope: { crashes: 1 } };

export const journalMutants: readonly ConditionMutant[] = [
  {
    ...common,
    without: 'all-on-disk',
    program: journalled({
      also: 'last(n) :+ total(n), accepted(_)  persist last  sum@c(-1) :~ ask(c), last(_)',
    }),
    commands: ['put(0, 1)', 'ask(0)'],
    outcome: 'violated',
  },
  {
    ...common,
    without: 'may-be-lost',
    program: journalled({ sum: 'reliable' }),
    commands: ['put(0, 1)', 'ask(0)'],
    outcome: 'stalls',
  },
  {
    ...common,
    without: 'may-be-repeated',
    program: journalled({ sum: 'lossy bag' }),
    commands: ['ask(0)'],
    outcome: 'violated',
  },
  {
    ...common,
    without: 'entries-end',
    program: journalled({ also: 'accepted(0) :- seen(_)' }),
    commands: ['put(0, 1)'],
    outcome: 'violated',
  },
];
