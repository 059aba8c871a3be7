/** Tests the warnings that a benchmark report gives about its own measurements. */
import { expect, test } from 'vitest';
import {
  type BenchMode,
  ratioOf,
  type SideResult,
  sideResult,
} from '../../src/measure/mode-result.ts';
import type { Side } from '../../src/measure/sides.ts';
import { measurementWarnings } from '../../src/measure/warnings.ts';

/** Builds a result with one window, whose processes use the given fractions of a core. */
function measured(side: Side, shares: readonly number[]): SideResult {
  const nodes = shares.map((utilization, member) => ({
    name: `node:${member}`,
    role: 'node',
    member,
    part: 0,
    utilization,
    cpuMsPerCommand: utilization,
    messagesPerCommand: 2,
    residentBytes: 0,
    pacedLostMs: 0,
  }));
  const undisturbed = { generator: 0.1, others: 0, retried: 0, timedOut: 0, waiting: 0 };
  const none = { retried: 0, timedOut: 0, unsent: 0, duplicated: 0, contradictory: 0, stray: 0 };
  return sideResult(
    {
      side,
      predicted: { throughput: 1000, bottleneck: 'node', latencyMs: 1 },
      windows: [
        { throughput: 1000, commands: 1000, latencyMs: null, nodes, cores: 1, ...undisturbed },
      ],
      totals: { issued: 1000, answered: 1000, ...none },
      history: {
        commands: 1000,
        lost: 0,
        duplicated: 0,
        verdict: 'linearizable',
        object: 'request',
        problem: null,
      },
      sweep: [],
    },
    null,
  );
}

/** Returns the warnings on a two-core machine, where the original has one busy process. */
function warnings(mode: BenchMode, shares: readonly number[]): readonly string[] {
  const [original, optimized] = [measured('original', [0.9]), measured('optimized', shares)];
  return measurementWarnings(
    {
      mode,
      batching: 'none',
      durability: 'none',
      clients: { original: 8, optimized: 8 },
      perSecond: null,
      paceUs: null,
      share: mode === 'capped' ? 0.1 : null,
      messages: { original: 2, optimized: 2, ratio: 1 },
      original,
      optimized,
      ratio: ratioOf(original, optimized),
    },
    2,
  );
}

test('wall-clock mode warns about more processes than cores and about mostly idle processes', () => {
  expect(warnings('wall', [0.1, 0.8])).toEqual([]);
  expect(warnings('wall', [0.5, 0.5, 0.5])).toEqual([
    expect.stringContaining('3 processes share 2 cores'),
  ]);
  expect(warnings('wall', [0.05, 0.09])).toEqual([
    expect.stringMatching(/^optimized: capacity is underestimated.* 9 % of a core/),
  ]);
});

test('capped mode warns about an unused CPU share, and paced mode ignores utilization', () => {
  expect(warnings('capped', [0.05, 0.1, 0.05])).toEqual([]);
  expect(warnings('capped', [0.05])).toEqual([
    expect.stringContaining('optimized program used up its share (5 % of a core, of 10 %)'),
  ]);
  expect(warnings('paced', [0.01, 0.01, 0.01])).toEqual([]);
});
