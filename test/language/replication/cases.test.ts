/** Roles with constructs that the expansion must take care of behave as they do unreplicated. */

import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { itemsOf } from '../../../src/engine/exec/lattice.ts';
import { printValue } from '../../../src/engine/exec/value.ts';
import { printChecked } from '../../../src/language/syntax/round-trip.ts';
import { type Simulation, simulateAndCheck } from '../../../src/tools/api/simulate.ts';
import { filesUnder, root } from '../../support/files.ts';
import { programOf } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';

const folder = 'test/cases/replication';
const seed = 0;

async function run(name: string, commands: number): Promise<Simulation> {
  const text = readFileSync(join(root, folder, name), 'utf8');
  const set = name === 'never-settles.ir' ? { commandTicksMax: 50 } : {};
  const program = programOf({ name, text }, { set });
  // A plan is printed and loaded again, so the expansion must be a valid program.
  printChecked(program);
  const simulation = await simulateAndCheck(program, { seed, commands });
  expect(simulation.verdict).toBe('ok');
  return simulation;
}

const withOwnTest = [
  'lattice-messages.ir',
  'lease.ir',
  'messages-to-itself.ir',
  'never-settles.ir',
];
const names = filesUnder(folder, ['.ir']).map((path) => basename(path));

test.each(names.filter((name) => !withOwnTest.includes(name)))(
  `%s answers as its role does (seed ${seed})`,
  soak,
  async (name) => {
    await run(name, 30);
  },
);

test(`late copies of an expiry do not end the next lease (seed ${seed})`, async () => {
  const { history } = await run('lease.ir', 8);
  const grants = history.filter(({ channel }) => channel === 'granted');
  const times = [...new Map(grants.toReversed().map(({ client, at }) => [client, at])).values()];
  const gapsUs = times.sort((a, b) => a - b).map((at, index) => at - (times[index - 1] ?? 0));
  expect(gapsUs).toHaveLength(8);
  // A simulated delay of 1 s takes anything up to 2 s, so a single short lease shows nothing.
  expect(gapsUs.filter((gap) => gap < 10_000).length).toBeLessThan(2);
});

test(`messages of a role to itself do not multiply (seed ${seed})`, async () => {
  const { figures } = await run('messages-to-itself.ir', 1);
  expect(figures.sent).toBeLessThan(5000);
});

test(`a command that never settles is rejected, and the rest are served (seed ${seed})`, async () => {
  const { history } = await run('never-settles.ir', 30);
  const errors = history.filter(({ channel }) => channel === 'session_error');
  expect(new Set(errors.map(({ fact }) => fact[1]))).toEqual(new Set(['fault']));
});

test(`the undo log does not merge messages with lattice columns (seed ${seed})`, async () => {
  const { history } = await run('lattice-messages.ir', 30);
  const sets = history.flatMap(({ channel, fact: [, set = 0] }) =>
    channel === 'all' ? [set] : [],
  );
  expect(new Set(sets.map((set) => printValue(set))).size).toBeGreaterThan(3);
  expect(new Set(sets.map((set) => itemsOf(set).length))).toEqual(new Set([1]));
});
