/** The whole-program pass `normalize/fuse-roles`. */

import { type PassRule, passRule } from '../../../src/optimizer/rewrite/rule.ts';
import { examples } from './cases.ts';
import {
  flushedFirst,
  namesDisjoint,
  noClientSends,
  oneProcessEach,
  sharedSendsHarmless,
} from './conditions.ts';
import { proposeFusions } from './match.ts';

/**
 * The inverse of decoupling: runs a component of a member in the member's own process. This saves a
 * machine and a hop, and lets the search cut the fused role in better places.
 *
 *     before   role front { passed@me(c, x) :~ put(c, x) }   role back of front { .. }
 *     after    role front { passed(c, x) :- put(c, x)  .. }
 *
 * A fused tick is a tick of the sender followed by a tick of the receiver, which gets the local
 * messages together with its own inputs. While one of them settles, the other either settles too or
 * takes empty ticks that do nothing. Their other channels remain channels. The two already form one
 * fault domain, so no new failures are correlated; roles of different members are never fused.
 *
 * The conditions exclude:
 *
 * - `one-process`: with `parts 2`, `total(count<x>) :- held(x)` would count both partitions.
 * - `redirectable`: a client that sends to the component directly.
 * - `owns-its-state`: two distinct relations with the same name, which would merge.
 * - `said-in-one-place`: equal messages from both roles, which would become one.
 * - `flushed-first`: a sender with a disk, if the receiver has other inputs. The receiver could
 *   answer one of them in a tick whose write is then lost.
 */
export const fuseRoles: PassRule = passRule({
  name: 'normalize/fuse-roles',
  cites: [],
  taken: 'if-cheaper',
  theorem:
    'a tick of the fused role is a tick of each of the two roles, with the local messages delivered in between',
  choose: proposeFusions,
  where: [oneProcessEach, noClientSends, namesDisjoint, sharedSendsHarmless, flushedFirst],
  witness: ({ change: { first, second } }) => ({ kind: 'fusion', first, second }),
  examples,
});
