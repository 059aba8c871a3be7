/** The side condition that is specific to `decouple/state-machine`. */

import { referencesOf } from '../../../src/analysis/component.ts';
import { eventRelations } from '../../../src/analysis/events.ts';
import { no, yes } from '../../../src/prove/condition-result.ts';
import type { Condition } from '../../../src/rewrite/rule.ts';
import { sidesOf } from '../../shared/batching/conditions.ts';

/**
 * Existence dependency: the relations in a batch hold only in ticks with input. The moved component
 * settles between two batches, so it could not reproduce `flag() :+ in(_)`, which holds exactly one
 * tick after the input.
 */
export const batchesRequireInput: Condition = {
  name: 'existence',
  holds: (match) => {
    const { component, moved, rest } = sidesOf(match);
    const silent = eventRelations(component);
    const read = new Set(moved.flatMap((clause) => referencesOf(component, clause)));
    const checked = rest.filter(({ kind, head }) => kind !== 'send' && read.has(head.relation));
    const persistent = checked.find(({ head }) => !silent.has(head.relation));
    if (persistent !== undefined) {
      return no(
        `\`${persistent.head.relation}\` may hold in a tick without input, so it cannot be sent as a delta`,
      );
    }
    return yes();
  },
};
