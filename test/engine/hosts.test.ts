/** The simulator and the model checker crash a host as a whole. */

import { expect, test } from 'vitest';
import { groupBy } from '../../src/base/collections.ts';
import { defaultFaultRates, faultNames } from '../../src/engine/sim/faults.ts';
import {
  defaultSimulationLimits,
  defaultSimulationOptions,
  simulate,
} from '../../src/engine/sim/simulate.ts';
import { defaultScope } from '../../src/engine/verify/model/scope.ts';
import { modelCheck } from '../../src/engine/verify/search/model-check.ts';
import type { Program } from '../../src/language/ir/program.ts';
import { simulateAndCheck } from '../../src/tools/api/simulate.ts';
import { accountKeys, designed, loadService } from '../support/services.ts';
import { commandSet, load } from './verify/support.ts';

/** Each role has the only copy of the other's entries, so one restart loses nothing. */
const pair = load(`
role client external
role primary {
  relation own(id: int)
  own(id) :- put(_, id)
  persist own
  copy@b(c, id) :~ put(c, id), backup(b)
  check@b(id) :~ audit(_, id), !own(id), backup(b)
}
role backup {
  relation kept(id: int)
  durable relation acked(id: int)
  kept(id) :- copy(_, id)
  acked(id) :- copy(_, id)
  persist kept
  persist acked
  relation lost(id: int)
  lost(id) :- check(id), acked(id), !kept(id)
  ok@c(id) :~ copy(c, id)
}
channel put(c: client, id: int): client -> primary
channel audit(c: client, id: int): client -> primary
channel copy(c: client, id: int): primary -> backup
channel check(id: int): primary -> backup
channel ok(id: int): backup -> client
invariant nothingLost: lost(id) => id < 0
`);

test('the model checker finds a loss that needs both roles of a host to restart', () => {
  const check = (program: Program) => {
    const scope = { ...defaultScope, retries: 0, duplicates: 0, losses: 0, crashes: 1 };
    const commandSets = [commandSet('put(0, 1)', 'audit(0, 1)')];
    return modelCheck(program, program, { scope, functions: {}, commandSets });
  };
  expect(check(pair).verdict).toBe('refines');
  const { verdict, counterexample } = check({ ...pair, hosts: [['primary', 'backup']] });
  expect(verdict).toBe('violated');
  expect(counterexample?.diagram.join('\n')).toContain('primary, backup restarts');
});

const groups = designed(loadService('accounts'), {
  bank: { isBatched: true, hasGroups: true, keys: accountKeys },
});
const hosts = [
  [
    'bank.0:0',
    'proposer.0:0',
    'acceptor.0:0',
    'bank.1:2',
    'acceptor.1:2',
    'batcher.0:0',
    'batcher.1:1',
  ],
  ['bank.0:1', 'proposer.0:1', 'acceptor.0:1', 'bank.1:0', 'proposer.1:0', 'acceptor.1:0'],
  [
    'bank.0:2',
    'acceptor.0:2',
    'bank.1:1',
    'proposer.1:1',
    'acceptor.1:1',
    'batcher.0:1',
    'batcher.1:0',
  ],
];
const program = { ...groups.program, hosts };
const rates = { ...defaultFaultRates, betweenUs: 20_000, lastsUs: 5_000, eachMax: 4 };

test.for(['restart', 'crash'] as const)('a simulated %s hits whole hosts (seed 0)', (fault) => {
  const options = { ...defaultSimulationOptions, commands: 60, faults: [fault], seed: 0, rates };
  const limits = { ...defaultSimulationLimits, traceMax: 1e6 };
  const { lastEvents, unanswered } = simulate(program, { ...options, limits });
  const crashes = lastEvents.filter((event) => event.kind === 'crash');
  const together = Array.from(groupBy(crashes, ({ at }) => at).values(), (events) =>
    events.map(({ node }) => node).toSorted(),
  );
  expect(together.length).toBeGreaterThan(0);
  for (const nodes of together) expect(hosts.map((each) => each.toSorted())).toContainEqual(nodes);
  // Every host has a member of each group, so one crash uses up both budgets.
  if (fault === 'crash') expect(together).toHaveLength(1);
  expect(unanswered).toEqual([]);
});

test('two groups on three hosts are linearizable under all faults (seed 0)', async () => {
  const { verdict, linearizable } = await simulateAndCheck(program, {
    seed: 0,
    commands: 100,
    keys: 4,
    faults: faultNames,
  });
  expect([verdict, linearizable?.kind]).toEqual(['ok', 'linearizable']);
});
