/** The side condition that is specific to `partition/sealing`. */

import { requiredReads } from '../../../src/analysis/clause-shape.ts';
import { readsOf } from '../../../src/analysis/component.ts';
import { eventRelations } from '../../../src/analysis/events.ts';
import type { Clause } from '../../../src/ir/clause.ts';
import type { ComponentView } from '../../../src/rewrite/component-view.ts';
import type { Condition } from '../../../src/rewrite/rule.ts';
import { no, yes } from '../../shared/conditions.ts';
import { candidateOf } from '../../shared/coordinator/conditions.ts';
import { onlyPersists, type Split } from '../../shared/coordinator/split.ts';
import { asComponent } from '../../shared/cut.ts';

/**
 * The shares of an aggregate can be combined: counted values include the key, so partitions count
 * disjoint sets, and the aggregate gains facts only in a barrier round.
 */
export const sumsAddUp: Condition = {
  name: 'sums-add-up',
  holds: (match) => {
    const { split, policy } = candidateOf(match);
    const component = asComponent(match.site);
    const nonGrowing = nonGrowingNames(match.site, split);
    for (const { relation, clause, fold, column, over } of split.sums) {
      const folded = clause.head.args[column];
      const named = new Set(
        folded?.kind === 'aggregate'
          ? folded.of.flatMap((each) => (each.kind === 'variable' ? [each.name] : []))
          : [],
      );
      const key = policy[over.relation] ?? [];
      const isShown = key.every((keyTerm) => {
        const arg = typeof keyTerm === 'number' ? over.args[keyTerm] : undefined;
        return arg?.kind === 'variable' && named.has(arg.name);
      });
      if ((fold === 'count' || fold === 'sum') && !(isShown && key.length > 0)) {
        return no(`two partitions may count the same value of \`${relation.name}\``);
      }
      if (!requiredReads(component, clause).some((read) => nonGrowing.has(read.relation))) {
        return no(`\`${relation.name}\` may gain facts without a replicated input`);
      }
    }
    return yes('partitions aggregate disjoint facts, and only in barrier rounds');
  },
};

/** Returns the replicated names that gain no facts in a tick without replicated inputs. */
function nonGrowingNames(
  site: ComponentView,
  { replicatedInputs, replicated }: Split,
): ReadonlySet<string> {
  const component = asComponent(site);
  const events = eventRelations(component);
  const own = new Set(replicated.map((clause) => clause.head.relation));
  const nonGrowing = new Set([...own, ...replicatedInputs.map(({ name }) => name)]);
  const neverGrows = (clause: Clause): boolean => {
    if (requiredReads(component, clause).some((read) => events.has(read.relation))) return true;
    if (clause.kind === 'next') return onlyPersists(clause);
    // New `stable` facts become visible only in a round.
    return (
      clause.head.args.every((arg) => arg.kind === 'plain') &&
      readsOf(component, clause).every(
        ({ mode, relation }) =>
          mode === 'stable' || (mode === 'positive' && nonGrowing.has(relation)),
      )
    );
  };
  for (let before = Number.POSITIVE_INFINITY; before > nonGrowing.size; ) {
    before = nonGrowing.size;
    for (const clause of replicated)
      if (!neverGrows(clause)) nonGrowing.delete(clause.head.relation);
  }
  return nonGrowing;
}
