/** Tests that histories are read as Jepsen writes them, and that their values compare exactly. */
import { expect, test } from 'vitest';
import { operationsOf } from '../../../src/engine/verify/history/client-history.ts';
import { checkLinearizable } from '../../../src/engine/verify/history/linearizability.ts';
import { parseClientHistory } from '../../../src/engine/verify/history/parse.ts';

/** Returns the verdict, followed by the line of the stuck operation, or else the error message. */
function outcome(text: string): string {
  const parsed = parseClientHistory(text);
  if (parsed.kind === 'err') return parsed.error[0]?.message ?? '';
  const { events, lines, model } = parsed.value;
  const operations = operationsOf(events, lines);
  if (operations.kind === 'err') return operations.error[0]?.message ?? '';
  const verdict = checkLinearizable(operations.value, undefined, { name: model, initial: null });
  return verdict.kind === 'violated' ? `violated at ${lines[verdict.stuck.invoked]}` : verdict.kind;
}

/** Expands entries such as `0 ok read 1` to EDN maps, one per line. */
function edn(...entries: readonly string[]): string {
  const asMap = '{:process $1, :type :$2, :f :$3, :value $4}';
  return entries.map((entry) => entry.replace(/^(\S+) (\S+) (\S+) (.*)$/s, asMap)).join('\n');
}

/** The two entries of an operation that completes at once. */
function done(f: string, call: string, result = call): readonly string[] {
  return [`0 invoke ${f} ${call}`, `0 ok ${f} ${result}`];
}

const equal = 'linearizable';
const different = 'violated at 3';

test.each([
  ['9007199254740993', '9007199254740992', different],
  ['0.1', '0.10000000000000000001', different],
  ['1e400', '2e400', different],
  ['1e999999999999', '10e999999999998', equal],
  ['100', '1.0e2', equal],
  ['0.05', '5e-2', equal],
  ['0', '-0.0', equal],
  ['1', '"1"', different],
  ['[1]', '"[1]"', different],
  ['[1,2]', '[2,1]', different],
  ['"\\u0061"', '"a"', equal],
  ['[{"a":{"b":1,"c":2}}]', '[{"a":{"c":2,"b":1}}]', equal],
  ['{"__proto__":1}', '{"__proto__":2}', different],
])('in JSON, a write of %s and a read of %s give: %s', (written, read, verdict) => {
  const line = (type: string, f: string, value: string): string =>
    `{"process":0,"type":"${type}","f":"${f}","value":${value}}`;
  const lines = [
    line('invoke', 'write', written),
    line('ok', 'write', written),
    line('invoke', 'read', 'null'),
    line('ok', 'read', read),
  ];
  expect(outcome(lines.join('\n'))).toBe(verdict);
  expect(outcome(`[${lines.join(',\n')}]`)).toBe(verdict);
});

test.each([
  ['18446744073709551617N', '18446744073709551617', equal],
  ['18446744073709551617N', '18446744073709551616N', different],
  ['1', '1.0', different],
  ['1.5', '15E-1', equal],
  ['1.5', '1.5M', different],
  [':a', '"a"', different],
  [':a', '":a"', different],
  ['nil', 'null', different],
  ['(1 2)', '[1, #_ 3 2]', equal],
  ['#{1 [2] :c}', '#{:c 1 [2]}', equal],
  ['#{1}', '[1]', different],
  ['{:a 1, [2] #{3 4}}', '{[2] #{4 3} :a 1}', equal],
  ['#inst "2020-01-01T00:00:00Z"', '#inst "2020-01-01T00:00:01Z"', different],
  ['#a.B{:x 1}', '{:x 1}', different],
  ['"\\t\\";"', '"\t\\u0022;"', equal],
])('in EDN, a write of %s and a read of %s give: %s', (written, read, verdict) => {
  expect(outcome(edn(...done('write', written), ...done('read', 'nil', read)))).toBe(verdict);
});

const withFaults = (result: string): string => `; a comment with a bracket ]
[#jepsen.history.Op{:index 0, :time 20, :type :invoke, :process 0, :f :cas, :value [nil 4]}
 {:index 1, :time 10, :type :info, :process :nemesis, :f :start, :value [:cut {"n1" #{"n2"}}]}
 {:type :info, :process 0, :f :cas, :value :timed-out,
  :exception #error {:via [{:type java.io.IOException, :at [a.b$fn__1 invoke "b.clj" 7]}],
                     :data [#object[Socket 0x1f "two
lines"] #"\\d" \\] ##Inf 1/3 #:a{:b #'c/d}]}}
 {:type :invoke, :process 1, :f :write, :value 5} {:type :fail, :process 1, :f :write, :error [:no]}
 {:type :invoke, :process 2, :f :write, :value 6}
 {:type :invoke, :process 3, :f :read} {:type :ok, :process 3, :f :read, :value ${result}}]`;

test.each([
  ['timed out', '4', 'linearizable'],
  ['failed', '5', 'violated at 10'],
  ['never completed', '6', 'linearizable'],
])('a read of an update that %s, among faults and exceptions', (_, result, verdict) => {
  expect(outcome(withFaults(result))).toBe(verdict);
});

test('a text log is read without its other lines', () => {
  const log = (result: number): string => `[main] INFO  jepsen.core - Worker 0 starting\r
INFO  jepsen.util - 7\t:invoke\t:cas\t[nil 8]\r
INFO  jepsen.util - :nemesis\t:info\t:start\t"cut ]\r
INFO  jepsen.util - 7\t:info\t:cas\t:timed-out\tno answer (yet\r
12 :invoke :read nil\r
12 :ok :read ${result}\r\n`;
  expect([outcome(log(8)), outcome(log(9))]).toEqual(['linearizable', 'violated at 5']);
});

const tuples = [...done('write', '[1 5]'), '1 invoke cas [2 [nil 6]]', '1 info cas :timed-out'];
const pairs = [...done('write', '[1 5]'), ...done('cas', '[[1 5] [2 6]]')];
const strings = [...done('put', '"a" :key "k"'), ...done('append', '"bc" :key "k"')];
const racing = ['1 invoke append 1', '2 invoke append 2', '1 ok append 1', '2 ok append 2'];
const both = ['1 invoke txn [[:append :x 1] [:r :x nil] [:append :y 1]]', '1 info txn nil'];
const readBoth = (x: string, y: string): readonly string[] =>
  done('txn', '[[:r :x] [:r :y nil]]', `[[:r :x ${x}] [:r :y ${y}]]`);

test.each([
  ['independent keys', [...tuples, ...done('read', '[2 nil]', '[2 6]')], 'linearizable'],
  ['a read of another key', [...tuples, ...done('read', '[2 nil]', '[2 5]')], 'violated at 5'],
  ['a register of pairs', [...pairs, ...done('read', 'nil', '[2 6]')], 'linearizable'],
  ['appended strings', [...strings, ...done('get', 'nil :key "k"', '"abc"')], 'linearizable'],
  ['a lost string', [...strings, ...done('get', 'nil :key "k"', '"a"')], 'violated at 5'],
  ['a get of an unwritten string', done('get', 'nil :key "k"', '""'), 'linearizable'],
  ['concurrent appends', [...racing, ...done('read', 'nil', '[2 1]')], 'linearizable'],
  ['a repeated append', [...racing, ...done('read', 'nil', '[2 1 1]')], 'violated at 5'],
  ['a whole transaction', [...both, ...readBoth('nil', '[]'), ...readBoth('[1]', '[1]')], equal],
  ['half a transaction', [...both, ...readBoth('[1]', 'nil')], 'violated at 3'],
  [
    'write skew',
    [
      '1 invoke txn [[:r :x nil] [:w :y 1]]',
      ...done('txn', '[[:r :y nil] [:w :x 1]]'),
      '1 ok txn [[:r :x nil] [:w :y 1]]',
    ],
    'violated at 2',
  ],
])('the model and the keys are detected for %s', (_, entries, verdict) => {
  expect(outcome(edn(...entries))).toBe(verdict);
});

const line = (fields: object): string => `${JSON.stringify(fields)}\n`;
const write = { process: 'a', operation: 'write', key: 'x', value: 1 };
const call = line({ ...write, type: 'invoke' });

test.each([
  ['{"process": 1', 1, 'not a JSON object'],
  ['[1]', 1, 'not a JSON object'],
  ['nonsense', 1, 'not a JSON object'],
  [`${call}{"process": 1\n${call}`, 2, 'not a JSON object: expected `,`, found `{` on line 3'],
  [line({ process: 1 }), 1, '`type` is missing'],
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
  [call + line({ ...write, type: 'ok', key: 'y' }), 2, 'process a is answered for another'],
  [edn(...done('txn', '[[:r 1 nil]]', '[[:r 2 nil]]')), 2, 'process 0 is answered for another'],
  [edn('0 invoke txn [[:inc 1 1]]'), 1, 'an action is [:inc 1 1]'],
  [`[${edn(...done('write', '1'))}`, 2, 'not valid EDN: expected `]`'],
  [edn('0 invoke write [1'), 1, 'not valid EDN: expected a value, found `}`'],
  [edn('0 invoke write "1'), 1, 'not valid EDN: expected a value, found `"`'],
  [edn(`0 invoke write ${'['.repeat(600)}`), 1, 'not valid EDN: expected at most 500 levels'],
  ['0 :invoke :read nil\n0 :ok :read', 2, 'not valid EDN: expected a value'],
] as const)('the error names the malformed line (%#)', (text, at, message) => {
  expect(outcome(text)).toContain(`line ${at}: ${message}`);
});
