/** The whole-program pass `normalize/push-selection`. */

import { type PassRule, passRule } from '../../../src/rewrite/rule.ts';
import {
  readAsPresent,
  readerStutterInsensitive,
  senderDecides,
  unwatched,
} from '../../shared/channel/conditions.ts';
import { boundedSelection } from '../../shared/model/selection.ts';
import { examples } from './cases.ts';
import { readersImplyPredicate, sendersFilterExactly } from './conditions.ts';
import { proposeSelections } from './match.ts';

/**
 * Predicate pushdown across a channel: a condition that every reader applies is also applied by the
 * senders, so that useless messages are never sent.
 *
 *     reader   big@c(x) :~ copy(c, x), x > 1
 *     before   copy@n(c, x) :~ put(c, x), store(n)
 *     after    copy@n(c, x) :~ put(c, x), store(n), x > 1
 *
 * A message that no clause uses has the effect of an empty tick. So a history without the message
 * is a history of the original in which it arrives in a tick of its own.
 *
 * The conditions exclude:
 *
 * - `unwatched`: an invariant that needs a dropped message, such as `put(_, x) => copy(_, x)`.
 * - `read-as-present`: a reader that observes one by negation, `!copy(_, _)`.
 * - `sender-decides`: an aggregating sender, `copy@n(k, count<x>)`, whose body has no value to
 *   test.
 * - `stutter-insensitive`: a reader that counts its ticks.
 * - `every-reader-asks`: a second reader that uses the messages with `x < 1`.
 */
export const pushSelection: PassRule = passRule({
  name: 'normalize/push-selection',
  cites: [],
  taken: 'always',
  theorem:
    'a message that no clause uses has the effect of an empty tick, so a history without it is a history in which it arrives in a tick of its own',
  choose: proposeSelections,
  where: [
    unwatched,
    readAsPresent,
    senderDecides,
    readerStutterInsensitive,
    readersImplyPredicate,
    sendersFilterExactly,
  ],
  bounded: () => boundedSelection('normalize/push-selection'),
  // No counterexample: `sends-what-is-asked` checks the generated clauses.
  examples,
});
