/** The topology, the simulator and the model checker keep the groups of a family apart. */

import { describe, expect, test } from 'vitest';
import { topologyOf } from '../../src/engine/exec/topology.ts';
import { defaultFaultRates } from '../../src/engine/sim/faults.ts';
import { defaultSimulationOptions, simulate } from '../../src/engine/sim/simulate.ts';
import { defaultScope } from '../../src/engine/verify/model/scope.ts';
import { verify } from '../../src/engine/verify/verify.ts';
import { machinesOf } from '../../src/language/ir/size.ts';
import { groupedVoting } from '../support/grouped.ts';
import { checkPlan, commandSet, load } from './verify/support.ts';

const misrouted = groupedVoting.replace('class(k % shards)', 'class(k % 3)');

describe('the topology', () => {
  const program = load(`
    param g = 2
    param h = 1
    role a groups g { ping@me(1) :~ enter(_, _) }
    role b of a parts 2 { leave@o(-1) :~ ping(_), other(o) }
    role other groups h { enter@x(n, n) :~ leave(n), a(x) }
    channel enter(g: int, x: int): other -> a
    channel ping(x: int): a -> b by (x)
    channel leave(g: int): b -> other`);
  const { nodes, domains, router } = topologyOf(program, { clients: 1, functions: {} });
  const receiverOf = (channel: string, group: number, ...fact: number[]) =>
    nodes[router(channel)(0, fact, group) as number]?.name;

  test('has a node for each group, and a fault domain for each member of a group', () => {
    const names = ['a.0', 'a.1', 'b.0/0', 'b.0/1', 'b.1/0', 'b.1/1', 'other'];
    expect(nodes.map(({ name }) => name)).toEqual(names);
    expect(nodes.map(({ domain }) => domain)).toEqual([0, 1, 0, 0, 1, 1, 2]);
    expect(domains.map(({ name }) => name)).toEqual(['a.0:0', 'a.1:0', 'other:0']);
    expect(machinesOf(program)).toBe(names.length);
  });

  test('routes by the first column into a family, and by the sender within it', () => {
    expect([-1, 2].map((g) => receiverOf('enter', 0, g, 0))).toEqual(['a.1', 'a.0']);
    expect([0, 1].map((group) => receiverOf('ping', group, 1))).toEqual(['b.0/1', 'b.1/1']);
    expect(receiverOf('leave', 1, 5)).toBe('other');
  });
});

describe('the simulator', () => {
  test.each([0, 1, 2])('keeps messages in their group under faults (seed %i)', (seed) => {
    const faults = ['loss', 'duplicate', 'restart', 'partition'] as const;
    const run = (text: string) =>
      simulate(load(text), { ...defaultSimulationOptions, seed, faults });
    expect(run(groupedVoting).invariants[0]?.verdict).toBe('held');
    expect(run(misrouted).invariants[0]?.verdict).toBe('violated');
  });

  test('crashes up to `f` members in each group', () => {
    const rates = { ...defaultFaultRates, betweenUs: 500, lastsUs: 100, eachMax: 9 };
    const options = { ...defaultSimulationOptions, rates, faults: ['crash'] as const };
    expect(simulate(load(groupedVoting), options).figures.crashes).toBe(2);
  });

  test('checks the key of a channel within a family for each group', () => {
    const text = groupedVoting
      .replace('ask@v(k, c, id)', 'residue@v(k % shards) :~ submit(k, _, _), voter(v)\n$&')
      .replace('class(k % shards) :- ask(k, _, _)', 'class(n) :- residue(n)');
    const program = load(`${text}channel residue(n: int): leader -> voter key ()`);
    expect(simulate(program, defaultSimulationOptions).brokenDependencies).toEqual([]);
  });
});

describe('the model checker', () => {
  const small = (text: string): string => text.replace('voter[2 * f + 1]', 'voter[2]');
  const commands = [commandSet('request(0, 0, 0)', 'request(0, 1, 1)')];
  const faultless = { retries: 0, duplicates: 0, losses: 0, crashes: 0 };

  test('two groups refine one, with and without reductions', () => {
    const plan = small(groupedVoting).replace(/^invariant .*$/m, '');
    const original = plan.replaceAll(' groups shards', '');
    const silent = plan.replace('n > f', 'n > f + k');
    for (const reductions of ['none', 'all'] as const) {
      const scope = { ...faultless, reductions };
      expect(checkPlan(original, plan, commands, scope).verdict).toBe('refines');
      expect(checkPlan(original, silent, commands, scope).verdict).toBe('stalls');
    }
  });

  test('verifies a program with groups under faults', () => {
    const program = load(small(groupedVoting));
    const random = { seed: 0, seeds: 2, comparedSeeds: 2, commands: 20, comparedCommands: 4 };
    const options = { scope: defaultScope, commandSets: commands, functions: {}, ...random };
    expect(verify(program, program, options).verdict).toBe('refines');
  });
});
