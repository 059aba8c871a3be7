/** Reading and writing cost model files, and their diagnostics. */

import { expect, test } from 'vitest';
import { publishedModel } from '../../../cost-models/index.ts';
import { readCostModel, writeCostModel } from '../../../src/optimizer/extract/cost-model-file.ts';

const text = writeCostModel(publishedModel);

/** Returns the code and message of each diagnostic. */
function problems(edited: string): readonly string[] {
  const read = readCostModel(edited, 'mine.json');
  return read.kind === 'ok' ? [] : read.error.map(({ code, message }) => `${code} ${message}`);
}

/** Overrides top-level fields. `undefined` removes a field. */
function edit(change: Readonly<Record<string, unknown>>): string {
  return JSON.stringify({ ...JSON.parse(text), ...change });
}

test('a cost model survives a round trip', () => {
  expect(readCostModel(text, 'mine.json')).toEqual({ kind: 'ok', value: publishedModel });
});

test('all missing, unknown and invalid terms are reported at once', () => {
  const work = { ...publishedModel.work, wake: -1, recieve: 1, send: 'much' };
  const listed = Object.fromEntries(Object.entries(work).filter(([term]) => term !== 'receive'));
  const edited = edit({ work: listed, latency: undefined });
  expect(problems(edited)).toEqual([
    'CM0005 mine.json: `work.wake` is -1, expected a number from 0 to 1000000000',
    'CM0003 mine.json lacks `work.receive`',
    'CM0005 mine.json: `work.send` is "much", expected a number from 0 to 1000000000',
    'CM0004 mine.json has the unknown term `work.recieve`',
    'CM0003 mine.json lacks `latency`',
  ]);
});

test('a wrong schema is the only error reported', () => {
  expect(problems('{"schema": "compart/plan@1"}')).toEqual([
    'CM0002 mine.json has the schema "compart/plan@1", expected "compart/cost-model@1"',
  ]);
  expect(problems('[]')).toEqual([
    'CM0002 mine.json has no schema, expected "compart/cost-model@1"',
  ]);
});

test('invalid JSON is reported', () => {
  expect(problems('{"schema": ')).toHaveLength(1);
  expect(problems('')[0]).toMatch(/^CM0001 mine.json is not JSON/);
});

test('a model in which all work is free is rejected', () => {
  const zeros = Object.fromEntries(Object.keys(publishedModel.work).map((term) => [term, 0]));
  const free = edit({ work: zeros });
  expect(problems(free)).toEqual([
    'CM0005 mine.json: `work` is all zeros, expected at least one cost above 0',
  ]);
});

test('numbers that would make predictions infinite are rejected', () => {
  const work = JSON.stringify({ ...publishedModel.work, wake: 7, byte: 1e308 });
  const edited = edit({ dollarsPerMachineHour: 2e9 }).replace(/"work":\{.*?\}/, `"work":${work}`);
  expect(problems(edited.replace('"wake":7', '"wake":1e999'))).toEqual([
    'CM0005 mine.json: `work.wake` is Infinity, expected a number from 0 to 1000000000',
    'CM0005 mine.json: `work.byte` is 1e+308, expected a number from 0 to 1000000000',
    'CM0005 mine.json: `dollarsPerMachineHour` is 2000000000, expected a number from 0 to 1000000000',
  ]);
});

test('the help for a missing field depends on whether it is a cost', () => {
  const read = readCostModel(
    edit({ provenance: undefined, dollarsPerMachineHour: undefined }),
    'a',
  );
  expect(read.kind === 'err' ? read.error.map(({ help }) => help) : []).toEqual([
    ['add `dollarsPerMachineHour`; a term that costs nothing is 0'],
    ['add `provenance` as in `cost-models/published.json`'],
  ]);
});
