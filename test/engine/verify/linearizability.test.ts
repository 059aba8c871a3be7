/** Tests the linearizability checker on known histories and against a brute-force search. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  type Action,
  actionsOf,
  type ClientEvent,
  type ClientOperation,
  operationsOf,
} from '../../../src/engine/verify/history/client-history.ts';
import { checkLinearizable } from '../../../src/engine/verify/history/linearizability.ts';
import { type ModelName, modelNames } from '../../../src/engine/verify/history/model.ts';
import type { ClientValue } from '../../../src/engine/verify/history/value.ts';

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
      const answer = f === 'write' ? invokedValue : (value ?? null);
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
  return operations.kind === 'ok'
    ? checkLinearizable(operations.value, { workMax }).kind
    : 'malformed';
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
  if (operations.kind === 'err') throw new Error('the history is well formed');
  const verdict = checkLinearizable(operations.value);
  expect(verdict).toMatchObject({
    kind: 'violated',
    key: 'x',
    ordered: [{ process: 'a' }, { process: 'b' }],
    stuck: { process: 'c', value: '1' },
  });
});

type Values = ReadonlyMap<ClientValue, string>;

/** Applies actions to values that are held as strings of digits. Returns null if one is illegal. */
function applied(before: Values, actions: readonly Action[]): Values | null {
  const values = new Map(before);
  const digits = (value: ClientValue = null): string => [value].flat().join('');
  for (const { f, key, value, expected } of actions) {
    const held = values.get(key) ?? '';
    if (f === 'read' && digits(value) !== held) return null;
    if (f === 'cas' && digits(expected) !== held) return null;
    values.set(key, (f === 'append' ? held : '') + digits(value));
  }
  return values;
}

/** Decides linearizability by trying all orders. */
function byDefinition(left: readonly ClientOperation[], values: Values = new Map()): boolean {
  if (left.every((each) => each.returned === null)) return true;
  return left.some((next) => {
    if (left.some(({ returned }) => returned !== null && returned < next.invoked)) return false;
    const after = applied(values, actionsOf(next));
    const rest = left.filter((each) => each !== next);
    return after !== null && byDefinition(rest, after);
  });
}

function anyAction(model: ModelName): fc.Arbitrary<Action> {
  const key = fc.constantFrom('x', 'x', 'y');
  const digit = fc.constantFrom('1', '2');
  const list = fc.array(digit, { maxLength: 2 });
  const whole: fc.Arbitrary<ClientValue> = {
    register: fc.constantFrom(null, '1', '2'),
    'string-append': list.map((digits) => digits.join('')),
    'list-append': list,
  }[model];
  const f = fc.constantFrom('read' as const, 'read' as const, 'write' as const, 'cas' as const);
  const plain = fc.record({ f, key, value: whole, expected: whole });
  const append = fc.record({ f: fc.constant('append' as const), key, value: digit });
  return model === 'register' ? plain : fc.oneof(plain, append);
}

test.each(modelNames)('the checker agrees with brute force on small %s histories', (name) => {
  const operation = fc.record({
    action: anyAction(name),
    second: fc.option(anyAction(name), { freq: 2 }),
    pending: fc.boolean(),
    span: fc.tuple(fc.integer({ min: 0, max: 30 }), fc.integer({ min: 1, max: 12 })),
  });
  const tally = { linearizable: 0, violated: 0, unknown: 0 };
  fc.assert(
    fc.property(fc.array(operation, { minLength: 1, maxLength: 7 }), (drawn) => {
      const operations = drawn.map(({ action, second, pending, span }, at): ClientOperation => {
        const invoked = span[0] * 10 + at;
        const actions = second === null ? [action] : [action, second];
        const isPending = pending && actions.every(({ f }) => f !== 'read');
        const times = { process: at, invoked, returned: isPending ? null : invoked + span[1] * 10 };
        if (second === null) return { ...times, ...action };
        return { ...times, f: 'txn', key: null, value: null, actions };
      });
      const verdict = checkLinearizable(operations, undefined, { name, initial: null }).kind;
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

test('many timed-out writes of few values do not exhaust the work limit', () => {
  const lost = Array.from({ length: 60 }, (_, i) => `p${i} w ${i % 5}\np${i} info`);
  const rounds = Array.from({ length: 20 }, (_, i) => `a w ${i % 5}\na ok\na r\na ok ${i % 5}`);
  const text = [...lost, ...rounds].join('\n');
  expect(verdictOf(text, 10_000)).toBe('linearizable');
  expect(verdictOf(`${text}\na r\na ok`, 10_000)).toBe('violated');
});
