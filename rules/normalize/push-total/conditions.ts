/** The side condition specific to `normalize/push-total`. */

import type { PassCondition } from '../../../src/rewrite/rule.ts';
import { unwatchedAtoms } from '../../shared/channel/conditions.ts';
import type { TotalPushdown } from './match.ts';

/** No invariant mentions the channel, even in a premise, because its messages now carry totals. */
export const channelUnmentioned: PassCondition<TotalPushdown> = unwatchedAtoms(
  ({ channel }, { relation }) => relation === channel,
);
