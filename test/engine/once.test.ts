/** `once` without replication, from the clients' point of view in the simulator. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { groupBy } from '../../src/base/collections.ts';
import { defaultFaultRates } from '../../src/engine/sim/faults.ts';
import {
  defaultSimulationOptions,
  type SimulationResult,
  simulate,
} from '../../src/engine/sim/simulate.ts';
import { root } from '../support/files.ts';
import { programOf } from '../support/protocols.ts';

const counter = readFileSync(join(root, 'test/cases/services/counter.ir'), 'utf8');
const commands = 200;
const seeds = [0, 1, 2];

function run(text: string, seed: number, set: Record<string, number> = {}): SimulationResult {
  const program = programOf({ name: 'counter.ir', text }, { set });
  const rates = { ...defaultFaultRates, loss: 0.2, duplicate: 0.2, eachMax: 20 };
  const faults = ['loss', 'duplicate', 'reorder', 'restart'] as const;
  return simulate(program, { ...defaultSimulationOptions, seed, commands, faults, rates });
}

/** Returns the distinct numbers that each request has received, over all of its copies. */
function numbersOf({ history }: SimulationResult): readonly (readonly number[])[] {
  const tickets = history.filter(({ channel }) => channel === 'ticket');
  const byRequest = groupBy(tickets, ({ fact: [id] }) => id);
  return [...byRequest.values()].map((each) => [
    ...new Set(each.map(({ fact }) => Number(fact[1]))),
  ]);
}

test.each(seeds)('each request is executed once, and keeps its reply (seed %i)', (seed) => {
  const result = run(counter, seed);
  expect(result).toMatchObject({ stop: 'done', rejected: { expired: 0 } });
  const { lost, duplicated, restarts } = result.figures;
  expect(Math.min(lost, duplicated, restarts)).toBeGreaterThan(0);
  const numbers = numbersOf(result).flat();
  expect(numbers.toSorted((a, b) => a - b)).toEqual([...Array(commands).keys()]);
});

test('without `once`, the same faults execute a request again (seed 0)', () => {
  const numbers = numbersOf(run(counter.replace('-> counter once', '-> counter'), 0));
  expect(numbers.some((each) => each.length > 1)).toBe(true);
});

test.each(seeds)('a request of an expired session gets an error (seed %i)', (seed) => {
  const result = run(counter, seed, { sessionsMax: 2 });
  expect(result.stop).toBe('done');
  expect(result.rejected.expired).toBeGreaterThan(0);
  const numbers = numbersOf(result);
  expect(numbers.filter((each) => each.length > 1)).toEqual([]);
  expect(new Set(numbers.flat()).size).toBe(numbers.length);
});
