/** What can be wrong with any stream of batches, whichever construction sends them. */
import type { BrokenPlan } from './plan.ts';

/** `batch` is what tells batches apart: their number, behind a key if each key has a stream of its own. */
export function brokenBatches(
  votes: readonly string[],
  batch: 'b' | 'k1, b' = 'b',
): readonly BrokenPlan[] {
  const ofKey = batch === 'b' ? '' : ' of a key';
  return [
    ['half a batch is taken', [[`, alarmWhole(${batch})\n`, '\n']], votes, 'violated'],
    [
      `two batches${ofKey} are taken in one tick`,
      [
        [`alarmTaking(min<${batch}>) :-`, `alarmTaking(${batch}) :-`],
        [`, alarmFirst(${batch}), alarmWhole(${batch})`, `, alarmWhole(${batch})`],
      ],
      votes,
      'violated',
    ],
    [
      `batches${ofKey} are taken in any order`,
      [
        [
          `alarmTaking(min<${batch}>) :- alarmArrives(), alarmFirst(${batch})`,
          `alarmTaking(max<${batch}>) :- alarmArrives()`,
        ],
      ],
      votes,
      'violated',
    ],
    [
      'a batch is taken before the tick of the one before it has settled',
      [[`alarmTaking(min<${batch}>) :- alarmArrives(), `, `alarmTaking(min<${batch}>) :- `]],
      votes,
      'violated',
    ],
    [
      'the channels between the parts keep no order',
      [[/ reliable ordered/g, ' reliable']],
      votes,
      'violated',
    ],
  ];
}
