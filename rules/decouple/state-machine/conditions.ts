/** The side conditions that are specific to `decouple/state-machine`. */

import { referencesOf } from '../../../src/language/analysis/component.ts';
import { eventClause, eventRelations } from '../../../src/language/analysis/events.ts';
import type { Clause } from '../../../src/language/ir/clause.ts';
import { channelNamed } from '../../../src/language/ir/schema.ts';
import type { Condition } from '../../../src/optimizer/rewrite/rule.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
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

/**
 * The moved component settles a batch even if the staying one has crashed in that batch's tick.
 * An output of those later ticks implies that the original went on too. It would then have flushed
 * its disk, and sent the reliable messages of the later ticks.
 */
export const neverAhead: Condition = {
  name: 'never-ahead',
  holds: (match) => {
    const { component, moved, rest } = sidesOf(match);
    const isLate = (clause: Clause): boolean =>
      clause.kind === 'send' && !eventClause(component, clause);
    const late = moved.find(isLate);
    if (late === undefined) return yes();
    const { program, role } = match.stay;
    const onDisk = role.relations.find(({ durable }) => durable)?.name;
    const lateChannels = rest.filter(isLate).map(({ head }) => head.relation);
    const reliable = lateChannels.find((name) => channelNamed(program, name)?.flags.lossy !== true);
    const lost = onDisk ?? reliable;
    if (lost === undefined) return yes();
    return no(`\`${late.head.relation}\` could be sent although a crash has lost \`${lost}\``);
  },
};
