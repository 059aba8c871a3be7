/**
 * The partitioning conditions of `decouple/asymmetric-partitioned`. They are those of
 * `partition/partial`, applied to the moved component with its deltas viewed as messages.
 */

import { defined } from '../../../src/base/assert.ts';
import { eventClause } from '../../../src/language/analysis/events.ts';
import type { ComponentView } from '../../../src/optimizer/rewrite/component-view.ts';
import type { Condition, Match, Proposal } from '../../../src/optimizer/rewrite/rule.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import { type CutSides, registerSides } from '../../shared/batching/conditions.ts';
import * as coordinated from '../../shared/coordinator/conditions.ts';
import { asComponent } from '../../shared/cut.ts';
import { isDeltaChannel, type KeyedForm } from './construct.ts';

const proposals = new WeakMap<
  Proposal,
  { readonly view: ComponentView; readonly proposal: Proposal }
>();

/** Records both views of a proposal for the conditions below, and returns the proposal. */
export function registerKeyedForm(
  proposal: Proposal,
  sides: CutSides,
  { view, split, policy }: KeyedForm,
): Proposal {
  registerSides(proposal, sides);
  const partition: Proposal = { kind: 'partition', policy, summary: '' };
  proposals.set(proposal, {
    view,
    proposal: coordinated.registerCandidate(partition, { split, policy }),
  });
  return proposal;
}

/** Restates the match as a coordinated partitioning of the moved component. */
function asCoordinatedMatch(match: Match): Match {
  const { view, proposal } = defined(
    proposals.get(match.proposal),
    'the matcher registers every proposal',
  );
  return { ...match, site: view, stay: view, move: view, proposal };
}

function onMovedComponent(condition: Condition): Condition {
  return { ...condition, holds: (match) => condition.holds(asCoordinatedMatch(match)) };
}

export const keyedInputs: Condition = onMovedComponent(coordinated.keyedInputs);

export const replicatedAlike: Condition = onMovedComponent(coordinated.replicatedAlike);

export const keepsOrder: Condition = onMovedComponent(coordinated.keepsOrder);

export const messagesCarryKey: Condition = onMovedComponent(coordinated.messagesCarryKey);

export const mayBeLost: Condition = onMovedComponent(coordinated.mayBeLost);

export const coHashed: Condition = onMovedComponent(coordinated.coHashed);

/**
 * Every delta requires a keyed input. With `alarm(k) :- close(), open(k)`, one replicated input
 * would produce deltas for many keys. Their batches are applied in separate ticks, but the input
 * must take effect at a single point.
 */
export const deltasOfOneKey: Condition = {
  name: 'news-of-one-key',
  holds: (match) => {
    const { site } = coordinated.partitionedMatch(asCoordinatedMatch(match));
    const component = asComponent(site);
    const checked = site.component.clauses.filter(({ head }) => isDeltaChannel(head.relation));
    const late = checked.find((clause) => !eventClause(component, clause));
    if (late !== undefined) {
      return no(
        `\`${late.id}\` may derive deltas for several keys in a tick without a keyed input`,
      );
    }
    return yes();
  },
};
