/** Orders and shards the test files by their recorded durations. Vitest shards by file name. */

import { relative } from 'node:path';
import type { TestSequencerConstructor, TestSpecification, Vitest } from 'vitest/node';
import { compareStrings } from '../../src/base/order.ts';
import { root } from '../support/files.ts';
import { balancedShards, durationsOf } from './durations.ts';
import type { Tier } from './tier-selection.ts';

/** Creates the sequencer for a run of `tier`. */
export function tierSequencer(tier: Tier): TestSequencerConstructor {
  const secondsOfPath = durationsOf(tier);
  const secondsOf = (file: TestSpecification): number =>
    secondsOfPath(relative(root, file.moduleId));
  // The names break ties, so that every machine computes the same shards.
  const longestFirst = (files: readonly TestSpecification[]): TestSpecification[] =>
    files.toSorted((a, b) => secondsOf(b) - secondsOf(a) || compareStrings(a.moduleId, b.moduleId));

  return class {
    readonly #vitest: Vitest;

    constructor(vitest: Vitest) {
      this.#vitest = vitest;
    }

    shard(files: TestSpecification[]): TestSpecification[] {
      const { index, count } = this.#vitest.config.shard ?? { index: 1, count: 1 };
      const shards = balancedShards(longestFirst(files), count, secondsOf);
      return [...(shards[index - 1] ?? [])];
    }

    sort(files: TestSpecification[]): TestSpecification[] {
      return longestFirst(files);
    }
  };
}
