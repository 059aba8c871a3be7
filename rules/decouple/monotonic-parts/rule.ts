import { type RefinementRule, refinement } from '../../../src/rewrite/rule.ts';
import {
  keepsOrder,
  outlivesCrash,
  partsMutuallyIndependent,
  saidInOnePlace,
  stutters,
} from '../../shared/conditions.ts';
import { cutLemma } from '../../shared/cut-lemma.ts';
import { monotonicLemma } from '../../shared/lemmas.ts';
import { lateMonotonic, meetsWhatLasts, unwatched } from './conditions.ts';
import { apartCuts } from './cuts.ts';
import { boundedMonotonicParts } from './model.ts';

const program = ({ also = '', flags = '', invariant = '' }): string => `
role client external
role server {
  relation member(x: int)
  relation owner(x: int)
  member(x) :- put(_, x)
  persist member
  owner(x + 2) :- member(x), x < 3
  persist owner
  member(x + 2) :- owner(x), x < 5
  owns@c(x) :~ owner(x), client(c)
  ${also}
}
channel put(c: client, x: int): client -> server
channel ask(c: client, x: int): client -> server
channel owns(x: int): server -> client ${flags}
channel told(x: int): server -> client
${invariant}
`;

/**
 * Puts relations that no clause reads together on two processes, though they may follow from each other: the processes tell
 * each other what they derive, and keep it.
 *
 * Facts that are never given up may arrive late and in any order: each part derives of them what the whole does, later. A
 * clause stays with what it reads, so no relation is copied, and each part may then be spread by a key of its own.
 *
 * What a late fact meets must still be there. With `told@c(x) :~ ask(c, x), member(x)` a client that got owns(x) asks for what
 * follows from it, and gets no answer for ever: the question came before `member(x)` did. And nobody may ask for an absence:
 * `!owner(x)` holds until the fact has arrived.
 */
export const decoupleMonotonicParts: RefinementRule = refinement({
  name: 'decouple/monotonic-parts',
  cites: [1],
  theorem:
    'two monotonic parts that keep what they tell each other derive, of any late and reordered delivery, what the whole derives, later (technical report, A.5; the CALM theorem)',
  choose: apartCuts,
  where: [
    partsMutuallyIndependent,
    meetsWhatLasts,
    lateMonotonic,
    stutters,
    keepsOrder,
    saidInOnePlace,
    outlivesCrash,
    unwatched,
    cutLemma,
    monotonicLemma,
  ],
  bounded: boundedMonotonicParts,
  // The rule proposes parts that share no name, and cuts clauses as they are written: `mutually-independent` and
  // `cut-keeps-the-clause` decline nothing that it proposes; `monotonic` asks again what `monotonic(late)` has found.
  examples: {
    fires: [{ program: program({}), role: 'server' }],
    declines: [
      {
        program: program({ also: 'told@c(x) :~ ask(c, x), member(x)' }),
        role: 'server',
        condition: 'meets-what-lasts',
      },
      {
        program: program({ also: 'told@c(x) :~ owner(x), !owner(4), client(c)' }),
        role: 'server',
        condition: 'monotonic(late)',
      },
      {
        program: program({
          also: 'relation ticks(n: int) init ticks(0) ticks(n + 1) :+ ticks(n)  told@c(n) :~ ask(c, _), ticks(n)',
        }),
        role: 'server',
        condition: 'stutter-insensitive',
      },
      { program: program({ flags: 'ordered' }), role: 'server', condition: 'keeps-order' },
      {
        program: program({ also: 'owns@c(x) :~ put(c, x)', flags: 'bag' }),
        role: 'server',
        condition: 'said-in-one-place',
      },
      { program: program({ flags: 'reliable' }), role: 'server', condition: 'may-be-lost' },
      {
        program: program({ invariant: 'invariant owned: owner(x) => member(x - 2)' }),
        role: 'server',
        condition: 'unwatched',
      },
    ],
  },
});
