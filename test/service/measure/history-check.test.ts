/** Tests that correct client histories pass the check and that each kind of violation is found. */
import { expect, test } from 'vitest';
import type { ClientEvent } from '../../../src/engine/verify/history/client-history.ts';
import { checkHistory, checkLaterHistory } from '../../../src/service/measure/history-check.ts';

const none = {
  issued: 0,
  answered: 0,
  retried: 0,
  timedOut: 0,
  expired: 0,
  fault: 0,
  duplicated: 0,
  contradictory: 0,
  stray: 0,
};

/**
 * Builds a history. `w1 v` is a write and `r1 v` a read of `v` by process 1. A suffix `?`
 * gives only the invocation, and `!` only the response.
 */
function historyOf(lines: readonly string[]): readonly ClientEvent[] {
  return lines.flatMap((line): ClientEvent[] => {
    const [word = '', value = ''] = line.split(' ');
    const f = word.startsWith('w') ? 'write' : 'read';
    const event = {
      process: Number(word.slice(1, 2)),
      f,
      key: 'k',
      value: value === '' ? null : value,
    } as const;
    if (word.endsWith('?')) return [{ ...event, type: 'invoke' }];
    if (word.endsWith('!')) return [{ ...event, type: 'ok' }];
    const invocation = f === 'read' ? { ...event, value: null } : event;
    return [
      { ...invocation, type: 'invoke' },
      { ...event, type: 'ok' },
    ];
  });
}

test.each([
  [
    'reads of the latest write are linearizable',
    ['w1 a', 'r2 a', 'w1 b', 'r2 b'],
    0,
    'linearizable',
  ],
  [
    'concurrent writes may take effect in either order',
    ['w1? a', 'w2? b', 'w1! a', 'w2! b', 'r1 a'],
    0,
    'linearizable',
  ],
  ['a read of an overwritten value reveals a lost write', ['w1 a', 'w1 b', 'r2 a'], 1, 'violated'],
  ['an empty read after a write reveals a lost write', ['w1 a', 'r2'], 1, 'violated'],
  [
    'a write that takes effect twice is a violation',
    ['w1 a', 'w2 b', 'r1 b', 'r1 a'],
    1,
    'violated',
  ],
  ['a read of a value that was never written is a violation', ['w1 a', 'r2 z'], 0, 'violated'],
] as const)('%s', (_, lines, lost, verdict) => {
  const found = checkHistory(historyOf(lines), { ...none, issued: 4, answered: 4 });
  expect(found).toMatchObject({ commands: 4, lost, verdict, duplicated: 0, object: 'key-value' });
  expect(found.problem === null).toBe(verdict === 'linearizable');
});

test.each([
  [
    { issued: 5, answered: 5 },
    { lost: 0, duplicated: 0, verdict: 'linearizable' },
  ],
  [
    { issued: 5, answered: 4 },
    { lost: 1, duplicated: 0, verdict: 'unknown' },
  ],
  [
    { issued: 5, answered: 5, duplicated: 2 },
    { lost: 0, duplicated: 2, verdict: 'violated' },
  ],
  [
    { issued: 5, answered: 5, contradictory: 1 },
    { lost: 0, duplicated: 1, verdict: 'violated' },
  ],
] as const)(
  'without a key-value interface the verdict follows from the totals: %j',
  (totals, expected) => {
    expect(checkHistory(null, { ...none, ...totals })).toMatchObject(expected);
  },
);

test.each([
  ['an earlier value is read', ['r1 old', 'w1 a', 'r2 a'], 'linearizable', 0],
  ['it is first read during a write', ['w1? a', 'r2 old', 'w1! a', 'r2 a'], 'linearizable', 0],
  ['the run writes it again', ['r1 a', 'w1 a', 'r2 a'], 'linearizable', 0],
  ['it comes back after a write', ['r1 old', 'w1 a', 'r2 old'], 'violated', 1],
  ['it comes back and was never read', ['w1 a', 'r2 old'], 'violated', 1],
  ['it vanishes', ['r1 old', 'r2'], 'violated', 1],
  ['someone else writes', ['r1 old', 'w1 a', 'r2 other'], 'unknown', 0],
])('on a store that holds data, %s', (_, lines, verdict, lost) => {
  expect(checkLaterHistory(historyOf(lines), none).verdict).toMatchObject({ verdict, lost });
});
