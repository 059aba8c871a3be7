/** Reading and writing plan documents, and their diagnostics. */

import { expect, test } from 'vitest';
import { readPlan, writePlan } from '../../../src/language/plan/codec.ts';
import { samplePlan } from '../../support/sample-plan.ts';

function problems(text: string): readonly string[] {
  const read = readPlan(text, 'p.json');
  return read.kind === 'ok' ? [] : read.error.map((found) => `${found.code} ${found.message}`);
}

/** Returns the sample plan with values replaced at dotted paths. `undefined` removes a field. */
function changed(...changes: readonly (readonly [path: string, value: unknown])[]): string {
  const plan: unknown = JSON.parse(writePlan(samplePlan));
  for (const [path, value] of changes) {
    const keys = path.split('.');
    const last = keys.pop() ?? '';
    const owner = keys.reduce<unknown>((at, key) => Reflect.get(Object(at), key), plan);
    Reflect.set(Object(owner), last, value);
  }
  return JSON.stringify(plan);
}

test('a plan survives a round trip', () => {
  expect(readPlan(writePlan(samplePlan), 'p.json')).toEqual({ kind: 'ok', value: samplePlan });
});

test('unknown fields are ignored', () => {
  const text = JSON.stringify({ ...samplePlan, more: 1 });
  expect(readPlan(text, 'p.json')).toEqual({ kind: 'ok', value: samplePlan });
});

test.each([
  [
    '{"schema"',
    ["PL0101 p.json is not JSON: Expected ':' after property name in JSON at position 9"],
  ],
  ['[]', ['PL0102 p.json has no schema, expected "compart/plan@1"']],
  ['null', ['PL0102 p.json has no schema, expected "compart/plan@1"']],
  [
    '{"schema":"compart/bench@1"}',
    ['PL0102 p.json has the schema "compart/bench@1", expected "compart/plan@1"'],
  ],
])('the text %s is rejected', (text, expected) => {
  expect(problems(text).map((each) => each.replace(/ \(line .*\)$/, ''))).toEqual(expected);
});

test('every invalid field is reported with its path', () => {
  const text = changed(
    ['seed', 'x'],
    ['plan.roles.0.of', undefined],
    ['search.stop', 'tired'],
    ['trace.0.status', 'refuted'],
  );
  expect(problems(text)).toEqual([
    'PL0104 p.json: `seed` is "x", expected a value of type number',
    'PL0103 p.json lacks `plan.roles[0].of`',
    'PL0104 p.json: `trace[0].status` is "refuted", expected one of certified, uncertified',
    'PL0104 p.json: `search.stop` is "tired", expected one of saturated, iterations, nodes, matches, time, interrupted',
  ]);
});

test('a program that does not match its hash is rejected', () => {
  const text = changed(['program.text', 'role other {\n}\n']);
  expect(problems(text)).toEqual([
    'PL0105 p.json: `program.text` does not match the hash in `program.sha256`',
  ]);
});
