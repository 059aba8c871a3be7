/**
 * Counts the values in each column of a channel exactly, and summarizes them as `KeyDistribution`s.
 */

import type { KeyDistribution } from './load-profile.ts';

export interface KeySketch {
  /** Records one message, given as the text of each column. */
  readonly add: (values: readonly string[]) => void;
  readonly distributions: () => readonly KeyDistribution[];
}

/** Even fresh values may occur in both halves of a run, if their messages straddle the middle. */
const recurringMin = 3;

export function keySketch(): KeySketch {
  const columns: Map<string, { count: number; readonly first: number; last: number }>[] = [];
  let messages = 0;
  return {
    add: (values) => {
      for (const [index, value] of values.entries()) {
        columns[index] ??= new Map();
        const seen = columns[index].get(value);
        if (seen === undefined)
          columns[index].set(value, { count: 1, first: messages, last: messages });
        else {
          seen.count += 1;
          seen.last = messages;
        }
      }
      messages += 1;
    },
    distributions: () =>
      columns.map((values) => {
        const seen = [...values.values()];
        const early = seen.filter(({ first }) => first * 2 < messages);
        const late = seen.length - early.length;
        const both = early.filter(({ last }) => last * 2 >= messages).length;
        // Capture and recapture (the Lincoln-Petersen estimator).
        const population = (early.length * (late + both)) / both;
        return {
          distinct: seen.length,
          late,
          ...(both < recurringMin ? {} : { population }),
          heaviest: seen.reduce((most, { count }) => Math.max(most, count), 0) / messages,
        };
      }),
  };
}
