/** The SMT proof that flexible quorums intersect, for any number of members. */

import * as smt from '../../../src/smt/build.ts';
import type { Term } from '../../../src/smt/formula.ts';
import { type Obligation, obligation } from '../../../src/smt/obligation.ts';
import { intSort } from '../../../src/smt/sort.ts';
import { hypothesis, shown } from '../../shared/model/runs.ts';

/** Two quorums divide the members into four regions, and their sizes are sums of those regions. */
export function thresholdsMeet(): readonly Obligation[] {
  const number = (name: string): Term => smt.variable(name, intSort);
  const [both, neither] = [number('members in both'), number('members in neither')];
  const [common, rare] = [
    number('members in the common quorum alone'),
    number('members in the rare quorum alone'),
  ];
  const [few, many] = [number('a common quorum'), number('a rare quorum')];
  const parts = [both, common, rare, neither];
  return [
    obligation({
      lemma: 'quorums-meet',
      kind: 'bounded',
      conditions: ['quorums-meet'],
      rule: 'normalize/flexible-quorums',
      title:
        'for any number of members, quorums that are larger together than that have a member in common',
      hypotheses: [
        hypothesis('quorums', 'each set is as large as its phase asks', [
          ...parts.map((each) => smt.atMost(smt.integer(0), each)),
          smt.atMost(few, smt.add([both, common])),
          smt.atMost(many, smt.add([both, rare])),
        ]),
        hypothesis('quorums-meet', 'both phases together ask for more than there are', [
          smt.less(smt.add(parts), smt.add([few, many])),
        ]),
      ],
      goal: smt.less(smt.integer(0), both),
      show: [...parts, few, many].map(shown),
    }),
  ];
}
