/** That the quorums of two phases meet, of any number of members: these obligations about rules need no bound. */

import { applied } from '../../../src/prove/encode/sorts.ts';
import * as smt from '../../../src/smt/build.ts';
import type { Formula, Term } from '../../../src/smt/formula.ts';
import { type Obligation, obligation } from '../../../src/smt/obligation.ts';
import { boolSort, intSort, namedSort } from '../../../src/smt/sort.ts';
import { hypothesis, shown } from './runs.ts';

const named = { lemma: 'quorums-meet', kind: 'bounded', conditions: ['quorums-meet'] } as const;

/** Two sets part the members in four, and their sizes are sums of these. */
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
      ...named,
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

/** Rows and columns are sorts of which nothing is known. */
export function gridsMeet(): readonly Obligation[] {
  const [row, column] = [
    smt.variable('row', namedSort('rows')),
    smt.variable('column', namedSort('columns')),
  ];
  const columnOf = (quorum: string): Term =>
    smt.variable(`the column of the ${quorum} quorum`, column.sort);
  const has = (quorum: string, ...place: readonly Term[]): Formula =>
    applied(`the ${quorum} quorum has`, place, boolSort);
  const rowIn = (of: Term): Term => applied('the row of the rare quorum in', [of], row.sort);
  const phases = ['common', 'rare'];
  const places = phases.flatMap((quorum) =>
    phases.map((other) => ({
      label: `the ${quorum} quorum has a member in the ${other} column`,
      term: has(quorum, rowIn(columnOf(other)), columnOf(other)),
    })),
  );
  return [
    obligation({
      ...named,
      rule: 'normalize/grid-quorums',
      title:
        'for any number of rows and columns, a whole column and one of each column have a member in common',
      hypotheses: [
        hypothesis(
          'quorums',
          'each has a whole column',
          phases.map((each) => smt.forall([row], has(each, row, columnOf(each)))),
        ),
        hypothesis('quorums-meet', 'the rare one has a member of each column', [
          smt.forall([column], has('rare', rowIn(column), column)),
        ]),
      ],
      goal: smt.exists([row, column], smt.and(phases.map((each) => has(each, row, column)))),
      show: [...phases.map(columnOf).map(shown), ...places],
    }),
  ];
}
