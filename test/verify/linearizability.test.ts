/** Tests the linearizability checker on known histories and against a brute-force search. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { isOk } from '../../src/base/result.ts';
import {
  type ClientEvent,
  type ClientOperation,
  operationsOf,
  parseClientHistory,
  parseHistoryLines,
  printClientHistory,
} from '../../src/verify/history/client-history.ts';
import { checkLinearizable } from '../../src/verify/history/linearizability.ts';

/**
 * Parses a compact notation. `a w 1` and `b r` invoke a write and a read, and `a ok` and `b ok 1`
 * respond. The key is x unless given, as in `a w:y 1`.
 */
function history(text: string): readonly ClientEvent[] {
  const open = new Map<string, { f: 'read' | 'write'; key: string; value: string | null }>();
  return text.split('\n').flatMap((line): ClientEvent[] => {
    const [process = '', word = '', value] = line.trim().split(' ');
    if (process === '') return [];
    if (word === 'ok' || word === 'fail' || word === 'info') {
      const {
        f,
        key,
        value: invokedValue,
      } = open.get(process) ?? { f: 'read', key: 'x', value: null };
      const answer = f === 'write' ? invokedValue : value === undefined ? null : value;
      return [{ process, type: word, f, key, value: answer }];
    }
    const [kind = '', key = 'x'] = word.split(':');
    const f = kind === 'w' ? 'write' : 'read';
    open.set(process, { f, key, value: value ?? null });
    return [{ process, type: 'invoke', f, key, value: value ?? null }];
  });
}

function verdictOf(text: string, workMax = 100_000): string {
  const operations = operationsOf(history(text));
  return isOk(operations) ? checkLinearizable(operations.value, { workMax }).kind : 'malformed';
}

const cases: readonly (readonly [string, string, string])[] = [
  ['an empty history', '', 'linearizable'],
  ['a read of what was written', 'a w 1\na ok\nb r\nb ok 1', 'linearizable'],
  ['a stale read', 'a w 1\na ok\nb r\nb ok', 'violated'],
  ['a read of a value that was never written', 'b r\nb ok 7', 'violated'],
  ['a read of the old value during a write', 'a w 1\nb r\nb ok\na ok', 'linearizable'],
  [
    'a read of the new value followed by a read of the old one',
    'a w 1\nb r\nb ok 1\nc r\nc ok\na ok',
    'violated',
  ],
  [
    'concurrent writes observed in one order',
    'a w 1\nb w 2\na ok\nb ok\nc r\nc ok 1\nd r\nd ok 1',
    'linearizable',
  ],
  [
    'concurrent writes observed in two orders',
    'a w 1\nb w 2\na ok\nb ok\nc r\nc ok 1\nd r\nd ok 2',
    'violated',
  ],
  ['an unanswered write that is observed', 'a w 1\nb r\nb ok 1', 'linearizable'],
  ['an unanswered write that is never observed', 'a w 1\nb r\nb ok\nc r\nc ok', 'linearizable'],
  [
    'an unanswered write that takes effect late',
    'a w 1\na info\nb r\nb ok\nc r\nc ok 1',
    'linearizable',
  ],
  [
    'an unanswered write that takes effect twice',
    'a w 1\na info\nd w 2\nd ok\nb r\nb ok 1\nc r\nc ok 2\ne r\ne ok 1',
    'violated',
  ],
  ['a read of a failed write', 'a w 1\na fail\nb r\nb ok 1', 'violated'],
  [
    'a history with two independent keys',
    'a w:x 1\na ok\nb r:y\nb ok\nc r:x\nc ok 1',
    'linearizable',
  ],
  [
    'one bad key among good ones',
    'a w:x 1\na ok\nb w:y 2\nb ok\nc r:y\nc ok 2\nd r:x\nd ok',
    'violated',
  ],
  ['a response without an invocation', 'a ok 1', 'malformed'],
  ['two open operations of one process', 'a w 1\na w 2', 'malformed'],
];

for (const [name, text, verdict] of cases) {
  test(`the verdict for ${name} is ${verdict}`, () => {
    expect(verdictOf(text)).toBe(verdict);
  });
}

test('exceeding the work limit gives unknown', () => {
  const writes = Array.from({ length: 12 }, (_, i) => `p${i} w ${i}`).join('\n');
  const answers = Array.from({ length: 12 }, (_, i) => `p${i} ok`).join('\n');
  expect(verdictOf(`${writes}\n${answers}\nr r\nr ok 99`, 1000)).toBe('unknown');
  expect(verdictOf(`${writes}\n${answers}\nr r\nr ok 3`)).toBe('linearizable');
});

test('a violation names the operation that cannot be linearized', () => {
  const operations = operationsOf(history('a w 1\na ok\nb w 2\nb ok\nc r\nc ok 1'));
  if (!isOk(operations)) throw new Error('the history is well formed');
  const verdict = checkLinearizable(operations.value);
  expect(verdict).toMatchObject({
    kind: 'violated',
    key: 'x',
    ordered: [{ process: 'a' }, { process: 'b' }],
    stuck: { process: 'c', value: '1' },
  });
});

test('histories survive printing and parsing, and malformed lines are rejected', () => {
  const events = history('a w 1\na ok\nb r\nb ok 1');
  expect(parseClientHistory(printClientHistory(events))).toEqual({ kind: 'ok', value: events });
  expect(parseClientHistory('{"process": 1}').kind).toBe('err');
  expect(parseClientHistory('nonsense').kind).toBe('err');
});

/** Decides linearizability by trying all orders. */
function byDefinition(operations: readonly ClientOperation[]): boolean {
  const search = (left: readonly ClientOperation[], value: unknown): boolean => {
    if (left.every((each) => each.returned === null)) return true;
    return left.some((next) => {
      const before = left.some(
        (o) => o !== next && o.returned !== null && o.returned < next.invoked,
      );
      if (before || (next.f === 'read' && next.value !== value)) return false;
      if (next.f === 'cas' && next.expected !== value) return false;
      return search(
        left.filter((each) => each !== next),
        next.f === 'read' ? value : next.value,
      );
    });
  };
  return search(operations, null);
}

test('the checker agrees with brute force on small random histories', () => {
  const value = fc.constantFrom('1', '2', '3');
  const operation = fc.record({
    f: fc.constantFrom('read' as const, 'write' as const, 'cas' as const),
    value,
    expected: value,
    pending: fc.boolean(),
    span: fc.tuple(fc.integer({ min: 0, max: 30 }), fc.integer({ min: 1, max: 12 })),
  });
  const tally = { linearizable: 0, violated: 0, unknown: 0 };
  fc.assert(
    fc.property(fc.array(operation, { minLength: 1, maxLength: 6 }), (drawn) => {
      const operations = drawn.map((each, at): ClientOperation => {
        const invoked = each.span[0] * 10 + at;
        const returned = each.pending && each.f !== 'read' ? null : invoked + each.span[1] * 10;
        const { f, expected } = each;
        const result = { process: at, f, key: 'x', value: each.value, invoked, returned };
        return f === 'cas' ? { ...result, expected } : result;
      });
      const verdict = checkLinearizable(operations).kind;
      tally[verdict]++;
      expect(verdict).toBe(byDefinition(operations) ? 'linearizable' : 'violated');
    }),
    { seed: 7, numRuns: 3000 },
  );
  expect(Math.min(tally.linearizable, tally.violated)).toBeGreaterThan(100);
});

test('an expensive key does not hide a violation on another key', () => {
  const writes = Array.from({ length: 12 }, (_, i) => `p${i} w:hard ${i}`).join('\n');
  const answers = Array.from({ length: 12 }, (_, i) => `p${i} ok`).join('\n');
  const hard = `${writes}\n${answers}\nr r:hard\nr ok 99`;
  expect(verdictOf(hard, 1000)).toBe('unknown');
  expect(verdictOf(`${hard}\na w:easy 1\na ok\nb r:easy\nb ok`, 1000)).toBe('violated');
});

test('unanswered writes that are never read cost no work', () => {
  const lost = Array.from({ length: 200 }, (_, i) => `p${i} w ${i}\np${i} info`).join('\n');
  expect(verdictOf(`${lost}\na w x\na ok\nb r\nb ok x`, 100)).toBe('linearizable');
});

const line = (fields: object): string => `${JSON.stringify(fields)}\n`;
const write = { process: 'a', operation: 'write', key: 'x', value: 1 };

test.each([
  ['{"process": 1', 1, 'not a JSON object'],
  ['[1]', 1, 'not a JSON object'],
  [line({ ...write, type: 'okay' }), 1, '`type` is "okay", expected invoke, ok, fail, info'],
  [line({ ...write, type: 'ok', operation: 'add' }), 1, '`operation` is "add"'],
  [line({ ...write, type: 'invoke', process: null }), 1, '`process` is null'],
  [line({ ...write, type: 'invoke', operation: 'cas' }), 1, 'the value of a cas is 1'],
  [
    `${line({ ...write, type: 'invoke', time: 2 })}\n${line({ ...write, type: 'ok', time: 1 })}`,
    3,
    'the time 1 comes after 2',
  ],
  [`\n${line({ ...write, type: 'ok' })}`, 2, 'process a is answered, and has no open operation'],
] as const)('the error names the malformed line: %s', (text, at, message) => {
  const parsed = parseHistoryLines(text);
  const found = isOk(parsed) ? operationsOf(parsed.value.events, parsed.value.lines) : parsed;
  if (isOk(found)) throw new Error('the history was accepted');
  expect(found.error[0]?.message).toContain(`line ${at}: ${message}`);
});
