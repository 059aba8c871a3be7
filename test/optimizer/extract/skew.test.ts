/** The busiest partition's share of the work under different key distributions. */

import { expect, test } from 'vitest';
import { keySketch } from '../../../src/language/plan/key-sketch.ts';
import type { ComponentLoad } from '../../../src/optimizer/extract/component-load.ts';
import { NO_WORK } from '../../../src/optimizer/extract/cost-model.ts';
import { busiestShare } from '../../../src/optimizer/extract/skew.ts';

/** Per command, one `ask` of a client, an id and a constant, and `others` votes with that id. */
function load(commands: number, others: number): ComponentLoad {
  const first = keySketch();
  const second = keySketch();
  for (let id = 0; id < commands; id++) {
    first.add([`client ${id % 4}`, `${id}`, 'leader']);
    for (let at = 0; at < others; at++) second.add([`${id}`]);
  }
  return {
    work: NO_WORK,
    functionTime: 0,
    arrivals: [
      { channel: 'ask', messages: 1, keys: first.distributions() },
      { channel: 'vote', messages: others, keys: second.distributions() },
    ],
  };
}

const shareBy = (ask: readonly number[], processes: number): number =>
  busiestShare(load(60, 3), { ask, vote: [0] })(processes);

test('fresh ids divide evenly', () => {
  expect(shareBy([1], 5)).toBeCloseTo(1 / 5);
  expect(shareBy([0, 1], 50)).toBeCloseTo(1 / 50);
});

test('a key with few values is skewed, and a constant key does not divide at all', () => {
  // A quarter of the messages are `ask`s. The votes are partitioned by id.
  expect(shareBy([0], 3)).toBeCloseTo((1 / 4) * (2 / 4) + (3 / 4) * (1 / 3));
  expect(shareBy([0], 100)).toBeCloseTo((1 / 4) * (1 / 4) + (3 / 4) * (1 / 100));
  expect(shareBy([2], 100)).toBeCloseTo(1 / 4 + (3 / 4) * (1 / 100));
});

test('a hot key stays on one partition', () => {
  const sketch = keySketch();
  for (let at = 0; at < 100; at++) sketch.add([at % 10 < 6 ? 'hot' : `${at}`]);
  const hot: ComponentLoad = {
    work: NO_WORK,
    functionTime: 0,
    arrivals: [{ channel: 'put', messages: 1, keys: sketch.distributions() }],
  };
  expect(busiestShare(hot, { put: [0] })(8)).toBeCloseTo(0.6 + 0.4 / 8);
});

test('idle channels are ignored, and a component without traffic does not divide', () => {
  const idle: ComponentLoad = {
    work: NO_WORK,
    functionTime: 0,
    arrivals: [{ channel: 'ask', messages: 0, keys: [] }],
  };
  expect(busiestShare(idle, { ask: [0] })(4)).toBe(1);
  expect(busiestShare(load(60, 0), { ask: [1] })(4)).toBeCloseTo(1 / 4);
});
