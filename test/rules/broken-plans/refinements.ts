/**
 * Plan mutants for the refinement rules that generate no batch or barrier protocol: misrouted
 * messages, lost state and missing forwards.
 */

import type { Scope } from '../../../src/engine/verify/model/scope.ts';
import type { BrokenPlan } from './plan.ts';

/** A program for one rule, with mutants of the plan that the rule makes of it. */
export interface PlanMutants {
  readonly rule: string;
  readonly program: string;
  /** Overrides the bounds, for mutants that need faults or a different number of timer firings. */
  readonly scope?: Partial<Scope>;
  readonly broken: readonly BrokenPlan[];
}

const relayed = `
role client external
role server {
  relation seen(x: int)
  seen(x) :- put(_, x)
  persist seen
  ok@c(x) :~ put(c, x)
  no@c(x) :~ get(c, x), !seen(x)
}
channel put(c: client, x: int): client -> server reliable
channel get(c: client, x: int): client -> server reliable
channel ok(x: int): server -> client
channel no(x: int): server -> client reliable
`;

const copied = (more: string): string => `
role client external
role server {
  relation seen(x: int)
  seen(x) :- put(_, x)
  persist seen
  ${more}
  copy@n(x) :~ put(_, x), store(n)
}
role store[2] {
  relation total(n: int)
  init total(0)
  total(n + 1) :+ total(n), copy(_)
  total(n) :+ total(n), !copy(_)
  got@c(x) :~ copy(x), client(c)
  sum@c(n) :~ ask(c), total(n)
}
channel put(c: client, x: int): client -> server reliable
channel get(c: client, x: int): client -> server reliable
channel ask(c: client): client -> store reliable
channel no(x: int): server -> client reliable
channel got(x: int): store -> client reliable bag
channel sum(n: int): store -> client reliable
channel copy(x: int): server -> store lossy
`;

const halves = `
role client external
role front {
  later@l(c, x) :~ second(c, x), leader(l)
  which@l(c) :~ query(c), leader(l)
}
role leader {
  relation a(x: int)
  relation b(x: int)
  a(x) :- first(_, x)
  persist a
  b(x) :- later(_, x)
  persist b
  hasA@c(x) :~ first(c, _), a(x)
  gotB@c(x) :~ later(c, x)
  hasB@c(x) :~ which(c), b(x)
  noB@c() :~ which(c), !b(_)
}
channel first(c: client, x: int): client -> leader reliable
channel second(c: client, x: int): client -> front reliable
channel query(c: client): client -> front reliable
channel later(c: client, x: int): front -> leader reliable
channel which(c: client): front -> leader reliable
channel hasA(x: int): leader -> client reliable
channel gotB(x: int): leader -> client reliable
channel hasB(x: int): leader -> client reliable
channel noB(): leader -> client reliable
`;

const copying = `
role client external
role server {
  relation known(x: int)
  relation asked(c: client)
  known(x) :- put(_, x)
  persist known
  asked(c) :- ask(c)
  persist asked
  stored@c(x) :~ put(c, x)
  told@c(x) :~ asked(c), known(x)
}
channel put(c: client, x: int): client -> server reliable
channel ask(c: client): client -> server reliable
channel stored(x: int): server -> client reliable
channel told(x: int): server -> client
`;

const partitionable = (cell: string): string => `
role client external
role front {
  put@s(c, k, x) :~ write(c, k, x), server(s)
  get@s(c, k) :~ read(c, k), server(s)
}
role server {
  relation cell(k: int, x: int)
  ${cell}
  persist cell
  stored@c(x) :~ put(c, _, x)
  answer@c(k, x) :~ get(c, k), cell(k, x)
  none@c(k) :~ get(c, k), !cell(k, _)
}
channel write(c: client, k: int, x: int): client -> front reliable
channel read(c: client, k: int): client -> front reliable
channel put(c: client, k: int, x: int): front -> server reliable
channel get(c: client, k: int): front -> server reliable
channel stored(x: int): server -> client reliable
channel answer(k: int, x: int): server -> client reliable
channel none(k: int): server -> client reliable
`;

const puts = ['put(0, 1)'];
const reads = ['put(0, 1)', 'get(0, 1)'];

export const refinementPlanMutants: readonly PlanMutants[] = [
  {
    rule: 'relay',
    program: relayed,
    broken: [
      ['a channel is not relayed', [[/ {2}getRelayed@me.*\n/, '']], reads, 'stalls'],
      [
        'the state behind the relay is not persisted',
        [[/ {2}persist seen\n/, '']],
        reads,
        'violated',
      ],
      [
        'the relay answers by itself',
        [
          [/ {2}ok@c\(x\) :~ putRelayed.*\n/, ''],
          ['putRelayed@me(c, x) :~ put(c, x)', '$&\n  ok@c(x) :~ put(c, x)'],
        ],
        reads,
        'violated',
      ],
    ],
  },
  {
    rule: 'alias',
    program: copied('no@c(x) :~ get(c, x), !seen(x)'),
    broken: [
      ['nothing is forwarded', [[/ {2}copyForward@me.*\n/, '']], puts, 'stalls'],
      [
        'both halves send',
        [['copyForward@me(x) :~ put(_, x)', '$&\n  copy@n(x) :~ put(_, x), store(n)']],
        puts,
        'violated',
      ],
      [
        'only one of two receivers gets the message',
        [
          [
            'copy@n(x) :~ copyForward(x), store(n)',
            'relation one(n: store)\n  one(min<n>) :- copyForward(_), store(n)\n  copy@n(x) :~ copyForward(x), one(n)',
          ],
        ],
        puts,
        'stalls',
      ],
    ],
  },
  {
    rule: 'decouple/functional',
    program: copied('').replace(/ {2}seen.*\n {2}persist seen\n/, ''),
    broken: [
      ['nothing is forwarded', [[/ {2}copyForward@me.*\n/, '']], puts, 'stalls'],
      [
        'a wrong value is forwarded',
        [['copyForward@me(x)', 'copyForward@me(x + 1)']],
        puts,
        'violated',
      ],
      [
        'earlier messages are sent again with each forward',
        [
          [
            'copy@n(x) :~ copyForward(x), store(n)',
            'relation kept(x: int)\n  kept(x) :- copyForward(x)\n  persist kept\n  copy@n(x) :~ copyForward(_), kept(x), store(n)',
          ],
        ],
        ['put(0, 1)', 'put(0, 2)'],
        'violated',
      ],
    ],
  },
  {
    rule: 'decouple/mutually-independent',
    program: halves,
    broken: [
      [
        'the state of one component is not persisted',
        [[/ {2}persist b\n/, '']],
        ['second(0, 1)', 'query(0)'],
        'violated',
      ],
      [
        'a query is sent on the wrong channel',
        [[/ {2}which@l.*\n/, '  later@l(c, 0) :~ query(c), leader(l)\n']],
        ['second(0, 1)', 'query(0)'],
        'violated',
      ],
    ],
  },
  {
    rule: 'decouple/monotonic',
    program: copying,
    broken: [
      [
        'the copies are not persisted',
        [[/ {2}persist \w+Kept\n/g, '']],
        ['put(0, 1)', 'ask(0)'],
        'stalls',
      ],
      [
        'one relation is not copied',
        [[/ {2}knownForward@me.*\n/, '']],
        ['put(0, 1)', 'ask(0)'],
        'stalls',
      ],
      [
        'a message is sent without a request',
        [['told@c(x) :~ askedForwardKept(c), ', 'told@c(x) :~ client(c), ']],
        puts,
        'violated',
      ],
    ],
  },
  {
    rule: 'partition/co-hashing',
    program: partitionable('cell(k, x) :- put(_, k, x)'),
    broken: [
      [
        'writes are routed by the wrong column',
        [[/(channel put.*) by \(k\)/, '$1 by (x)']],
        ['write(0, 1, 2)', 'read(0, 1)'],
        'violated',
      ],
      [
        'queries are routed by the wrong column',
        [[/(channel get.*) by \(k\)/, '$1 by (c)']],
        ['write(0, 1, 2)', 'read(0, 1)'],
        'violated',
      ],
      [
        'the state is not persisted',
        [[/ {2}persist cell\n/, '']],
        ['write(0, 1, 2)', 'read(0, 1)'],
        'violated',
      ],
    ],
  },
  {
    rule: 'partition/dependencies',
    program: partitionable('cell(x / 2, x) :- put(_, _, x)'),
    broken: [
      [
        'writes are routed by the value instead of its function',
        [[/(channel put.*) by \(x \/ 2\)/, '$1 by (x)']],
        ['write(0, 1, 2)', 'read(0, 1)'],
        'violated',
      ],
      [
        'the state is not persisted',
        [[/ {2}persist cell\n/, '']],
        ['write(0, 1, 2)', 'read(0, 1)'],
        'violated',
      ],
    ],
  },
];
