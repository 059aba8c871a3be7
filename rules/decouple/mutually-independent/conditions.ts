/** The side condition that is specific to `decouple/mutually-independent`. */

import { interfaceOf } from '../../../src/analysis/component.ts';
import { readsOf } from '../../../src/ir/clause.ts';
import { encodeClauses } from '../../../src/prove/encode/clause.ts';
import { nonInterference } from '../../../src/prove/lemmas/non-interference.ts';
import type { ComponentView } from '../../../src/rewrite/component-view.ts';
import type { Condition } from '../../../src/rewrite/rule.ts';
import type { Obligation } from '../../../src/smt/obligation.ts';
import { cachedLemmas, noDependencies } from '../../shared/conditions.ts';
import { asComponent } from '../../shared/cut.ts';

/**
 * Non-interference: two states that agree on a component's own references yield the same outputs.
 */
export const nonInterferenceLemma: Condition = {
  name: 'mutually-independent',
  holds: (match) => ({
    kind: 'ask',
    claim: 'what a component derives depends only on its own references',
    obligations: [...interference(match.stay, match.move), ...interference(match.move, match.stay)],
  }),
};

function interference(view: ComponentView, other: ComponentView): Obligation[] {
  const own = interfaceOf(asComponent(view));
  const theirs = interfaceOf(asComponent(other));
  const foreign = new Set([...theirs.references, ...theirs.heads]);
  const names = own.references.filter((name) => !foreign.has(name));
  return view.component.clauses.flatMap((clause) => {
    const read = new Set(readsOf(clause));
    const shared = names.filter((name) => read.has(name));
    return cachedLemmas(clause, `independent ${shared.join()}`, () =>
      encodeClauses(view, clause, noDependencies).map((encoded) =>
        nonInterference({
          rule: 'decouple/mutually-independent',
          clause: encoded,
          shared: { kind: 'relations', names: new Set(shared) },
        }),
      ),
    );
  });
}
