/** The SMT proof that grid quorums intersect, for any number of rows and columns. */

import { uninterpreted } from '../../../src/prove/encode/sorts.ts';
import * as smt from '../../../src/smt/build.ts';
import type { Formula, Term } from '../../../src/smt/formula.ts';
import { type Obligation, obligation } from '../../../src/smt/obligation.ts';
import { boolSort, namedSort } from '../../../src/smt/sort.ts';
import { hypothesis, shown } from '../../shared/model/runs.ts';

/** Rows and columns are uninterpreted sorts. */
export function gridsMeet(): readonly Obligation[] {
  const [row, column] = [
    smt.variable('row', namedSort('rows')),
    smt.variable('column', namedSort('columns')),
  ];
  const columnOf = (quorum: string): Term =>
    smt.variable(`the column of the ${quorum} quorum`, column.sort);
  const has = (quorum: string, ...place: readonly Term[]): Formula =>
    uninterpreted(`the ${quorum} quorum has`, place, boolSort);
  const rowIn = (of: Term): Term => uninterpreted('the row of the rare quorum in', [of], row.sort);
  const phases = ['common', 'rare'];
  const places = phases.flatMap((quorum) =>
    phases.map((other) => ({
      label: `the ${quorum} quorum has a member in the ${other} column`,
      term: has(quorum, rowIn(columnOf(other)), columnOf(other)),
    })),
  );
  return [
    obligation({
      lemma: 'quorums-meet',
      kind: 'bounded',
      conditions: ['quorums-meet'],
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
