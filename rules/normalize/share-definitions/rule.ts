/** The whole-program pass `normalize/share-definitions`. */

import { type PassRule, passRule } from '../../../src/optimizer/rewrite/rule.ts';
import { examples } from './cases.ts';
import { duplicateUnwatched, sameStorage } from './conditions.ts';
import { proposeSharing } from './match.ts';

/**
 * Common subexpression elimination for relations: two relations of a role with the same definition,
 * up to renaming, become one. `normalize/fuse-clauses` goes the other way.
 *
 *     before   seen(x) :- put(_, x)    known(z) :- put(_, z)    much(count<y>) :- known(y)
 *     after    seen(x) :- put(_, x)                             much(count<y>) :- seen(y)
 *
 * By induction over ticks and strata, the two hold the same facts in every tick. If both
 * definitions wait for timeouts, the plan keeps only the runs in which these expire in the same
 * tick, which the original allows.
 *
 * The conditions exclude:
 *
 * - `unwatched`: an invariant that refers to the removed relation.
 * - `kept-alike`: a durable and a volatile relation, which differ after a restart.
 */
export const shareDefinitions: PassRule = passRule({
  name: 'normalize/share-definitions',
  cites: [],
  taken: 'if-cheaper',
  theorem:
    'by induction over ticks and strata, relations with equal definitions and equal initial facts hold the same facts in every tick',
  choose: proposeSharing,
  where: [duplicateUnwatched, sameStorage],
  witness: ({ change: { role, name, instead } }) => ({
    kind: 'sharing',
    role,
    removed: name,
    kept: instead,
  }),
  examples,
});
