/** Replicas take turns in answering, and under load take their checkpoints between their turns. */

import { expect, test } from 'vitest';
import { faultNames } from '../../../src/engine/sim/faults.ts';
import { defaultSimulationOptions, simulate } from '../../../src/engine/sim/simulate.ts';
import { checkSimulatedHistory } from '../../../src/engine/verify/random/observed-history.ts';
import { shipped } from '../../support/protocols.ts';
import { designed, loadService, withTemplateChange } from '../../support/services.ts';
import { soak } from '../../support/tiers.ts';

const turnSlots = 16;
const program = shipped('paxos', { set: { turnSlots } });

test('under load, one replica answers a slot and saves after its turn (seed 0)', () => {
  // The replicas need two reports to see that the others keep up.
  const warmSlots = 200;
  const answers = new Map<number, number[]>();
  const checkpoints: (readonly [member: number, slot: number])[] = [];
  simulate(program, {
    ...defaultSimulationOptions,
    clients: 1,
    commands: 400,
    onTick: ({ role, member, code }, machine) => {
      if (role !== 'store') return;
      const facts = (name: string) => machine.facts(code.names.indexOf(name));
      const [slot = 0] = facts('next').map(([each]) => Number(each));
      if (slot < warmSlots || slot >= 400) return;
      const isBusy = facts('report').length === 0 || facts('saturated').length > 0;
      if (isBusy && facts('checkpoint').length > 0) checkpoints.push([member, slot]);
      if (facts('execute').length === 0 || facts('silent').length > 0) return;
      answers.set(slot, [...(answers.get(slot) ?? []), member]);
    },
  });
  const turnOf = (slot: number): number => Math.floor(slot / turnSlots) % 3;
  expect(answers.size).toBe(200);
  for (const [slot, members] of answers) expect(members).toContain(turnOf(slot));
  // Simulated timers are irregular, and a replica answers for another whose report is late.
  expect([...answers.values()].filter(({ length }) => length === 1).length).toBeGreaterThan(50);
  expect(checkpoints.length).toBeGreaterThan(9);
  for (const [member, slot] of checkpoints) expect(turnOf(slot)).toBe((member + 1) % 3);
});

test('replicas of a batched log seldom answer for one whose report is late (seed 0)', () => {
  const read = withTemplateChange('replica', 'batchedTurnSlots = 1024', 'batchedTurnSlots = 16');
  const service = loadService('store', 'replicate all tolerating 1', read);
  const batched = designed(service, { store: { isBatched: true, hasGroups: false, keys: null } });
  const counted = { first: 200, slots: 600 };
  let answers = 0;
  simulate(batched.program, {
    ...defaultSimulationOptions,
    clients: 1,
    commands: counted.first + counted.slots,
    onTick: ({ role, code }, machine) => {
      if (role !== 'store') return;
      const facts = (name: string) => machine.facts(code.names.indexOf(name));
      const isCounted = facts('execute').some(([, slot]) => Number(slot) >= counted.first);
      if (isCounted && facts('silent').length === 0) answers += 1;
    },
  });
  expect(answers / counted.slots).toBeGreaterThanOrEqual(1);
  // Evidence that lasts for only one report gives 1.75 answers per command.
  expect(answers / counted.slots).toBeLessThan(1.4);
});

test.each([0, 1, 2])('short turns answer all commands under faults (seed %i)', soak, (seed) => {
  const options = { seed, faults: faultNames, clients: 4, commands: 200 };
  const result = simulate(program, { ...defaultSimulationOptions, ...options });
  expect(result).toMatchObject({ stop: 'done', violations: [], unanswered: [] });
  expect(checkSimulatedHistory(program, result, {})?.kind).toBe('linearizable');
});
