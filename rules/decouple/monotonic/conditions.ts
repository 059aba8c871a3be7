/** The side conditions that are specific to `decouple/monotonic`. */

import {
  logicallyPersisted,
  monotone,
} from '../../../src/language/analysis/monotonicity/monotonicity.ts';
import { atomsOf } from '../../../src/language/ir/clause.ts';
import type { Condition } from '../../../src/optimizer/rewrite/rule.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import { fromFinding } from '../../../src/proof/prove/questions.ts';
import { asComponent } from '../../shared/cut.ts';

/**
 * Forwarded relations are persistent, so a copy never holds a fact that the original has deleted.
 */
export const inputsPersist: Condition = {
  name: 'inputs-last',
  holds: ({ site, stay, proposal }) => {
    const persistent = logicallyPersisted(asComponent(site));
    const forwards = proposal.kind === 'decouple' ? proposal.forwards : [];
    const sent = forwards.flatMap((forward) =>
      stay.component.clauses.filter((clause) => clause.id === forward.name).flatMap(atomsOf),
    );
    const transient = sent.find((atom) => !persistent.has(atom.relation));
    if (transient === undefined) return yes();
    return no(`\`${transient.relation}\` is not persistent, but its copy would be`);
  },
};

/** More input only adds output, whenever it arrives. Deleted facts must be provably garbage. */
export const moveMonotonic: Condition = {
  name: 'monotonic(move)',
  holds: (match) => fromFinding(monotone(asComponent(match.move)), match.move.program),
};
