/** Mutants that apply to every batch stream, whichever rule generates it. */
import type { BrokenPlan } from './plan.ts';

/** `batch` gives the variables that identify a batch: its number, after the key if there is one. */
export function brokenBatches(
  votes: readonly string[],
  batch: 'b' | 'k1, b' = 'b',
): readonly BrokenPlan[] {
  const ofKey = batch === 'b' ? '' : ' of a key';
  return [
    ['an incomplete batch is applied', [[`, alarmWhole(${batch})\n`, '\n']], votes, 'violated'],
    [
      `two batches${ofKey} are applied in one tick`,
      [
        [`alarmTaking(min<${batch}>) :-`, `alarmTaking(${batch}) :-`],
        [`, alarmFirst(${batch}), alarmWhole(${batch})`, `, alarmWhole(${batch})`],
      ],
      votes,
      'violated',
    ],
    [
      `batches${ofKey} are applied in any order`,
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
      'a batch is applied before the previous one has settled',
      [[`alarmTaking(min<${batch}>) :- alarmArrives(), `, `alarmTaking(min<${batch}>) :- `]],
      votes,
      'violated',
    ],
    [
      'the channels between the components are unordered',
      [[/ reliable ordered/g, ' reliable']],
      votes,
      'violated',
    ],
  ];
}
