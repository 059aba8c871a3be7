/**
 * Counts the values in each column of a channel exactly, and summarizes them as `KeyDistribution`s.
 */

import type { KeyDistribution } from './load-profile.ts';

export interface KeySketch {
  /** Records one message, given as the text of each column. */
  readonly add: (values: readonly string[]) => void;
  readonly distributions: () => readonly KeyDistribution[];
}

export function keySketch(): KeySketch {
  const columns: Map<string, { count: number; readonly first: number }>[] = [];
  let messages = 0;
  return {
    add: (values) => {
      for (const [index, value] of values.entries()) {
        columns[index] ??= new Map();
        const seen = columns[index].get(value);
        if (seen === undefined) columns[index].set(value, { count: 1, first: messages });
        else seen.count += 1;
      }
      messages += 1;
    },
    distributions: () =>
      columns.map((values) => {
        const seen = [...values.values()];
        return {
          distinct: seen.length,
          late: seen.filter(({ first }) => first * 2 >= messages).length,
          heaviest: seen.reduce((most, { count }) => Math.max(most, count), 0) / messages,
        };
      }),
  };
}
