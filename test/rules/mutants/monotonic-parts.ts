/** Condition mutants of `decouple/monotonic-parts`. */

import type { ConditionMutant } from './condition-mutant.ts';
import { logGaps, noteCounts } from './readers.ts';

/** `member` and `owner` are mutually recursive, and the rule puts them on separate processes. */
const recursive = (
  server: string,
  { sink = '', owns = '', invariant = '' }: { sink?: string; owns?: string; invariant?: string },
): string => `
role client external
role server {
  relation member(x: int)
  relation owner(x: int)
  member(x) :- put(_, x)
  persist member
  owner(x + 2) :- member(x), x < 2
  persist owner
  member(x + 2) :- owner(x), x < 4
  ${server}
}
role sink {
  relation held(x: int)
  ${sink}
}
channel put(c: client, x: int): client -> server reliable
channel ask(c: client, x: int): client -> server reliable
channel owns(x: int): server -> client ${owns}
channel told(x: int): server -> client
channel log(x: int): server -> sink lossy ordered
channel note(x: int): server -> sink lossy
channel gap(x: int): sink -> client
channel counted(n: int): sink -> client
${invariant}
`;
const owns = 'owns@c(x) :~ owner(x), client(c)';

export const monotonicPartsMutants: readonly ConditionMutant[] = [
  {
    rule: 'decouple/monotonic-parts',
    without: 'meets-what-lasts',
    program: recursive(`${owns}  told@c(x) :~ ask(c, x), member(x)`, {}),
    commands: ['put(0, 1)', 'ask(0, 5)'],
    outcome: 'stalls',
  },
  {
    rule: 'decouple/monotonic-parts',
    without: 'monotonic(late)',
    program: recursive('owns@c(x) :~ owner(x), !owner(3), client(c)', {}),
    commands: ['put(0, -3)'],
    outcome: 'violated',
  },
  {
    rule: 'decouple/monotonic-parts',
    without: 'keeps-order',
    program: recursive('log@s(x) :~ owner(x), sink(s)  told@c(x) :~ put(c, x)', { sink: logGaps }),
    commands: ['put(0, -1)', 'put(0, 0)'],
    outcome: 'stalls',
  },
  {
    rule: 'decouple/monotonic-parts',
    without: 'said-in-one-place',
    program: recursive('note@s(1) :~ owner(_), sink(s)  note@s(1) :~ put(_, _), sink(s)', {
      sink: noteCounts,
    }),
    commands: ['put(0, 1)'],
    outcome: 'violated',
  },
  {
    rule: 'decouple/monotonic-parts',
    without: 'may-be-lost',
    program: recursive(`${owns}  told@c(x) :~ put(c, x)`, { owns: 'reliable' }),
    commands: ['put(0, 1)'],
    scope: { crashes: 1 },
    outcome: 'stalls',
  },
  {
    rule: 'decouple/monotonic-parts',
    without: 'unwatched',
    program: recursive(owns, { invariant: 'invariant owned: member(x), x < 2 => owner(x + 2)' }),
    commands: ['put(0, 1)'],
    outcome: 'violated',
  },
];
