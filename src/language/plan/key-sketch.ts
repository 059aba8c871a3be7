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

/** How often a value occurred, and the indices of its first and last message. */
interface Occurrences {
  count: number;
  readonly first: number;
  last: number;
}

export function keySketch(): KeySketch {
  const columns: Map<string, Occurrences>[] = [];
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
    distributions: () => columns.map((values) => distributionOf([...values.values()], messages)),
  };
}

function distributionOf(values: readonly Occurrences[], messages: number): KeyDistribution {
  const isInFirstHalf = (message: number): boolean => message < messages / 2;
  const early = values.filter(({ first }) => isInFirstHalf(first));
  const late = values.length - early.length;
  const recurring = early.filter(({ last }) => !isInFirstHalf(last)).length;
  // Capture and recapture (the Lincoln-Petersen estimator), with the halves as the two samples.
  const population = (early.length * (late + recurring)) / recurring;
  return {
    distinct: values.length,
    late,
    ...(recurring < recurringMin ? {} : { population }),
    heaviest: values.reduce((most, { count }) => Math.max(most, count), 0) / messages,
  };
}
