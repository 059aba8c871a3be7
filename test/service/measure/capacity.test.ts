/** The loads that `bench` chooses, for made-up systems whose rates are known. */
import { expect, test, vi } from 'vitest';
import { at } from '../../../src/base/assert.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { type CapacitySettings, measureCapacity } from '../../../src/service/measure/capacity.ts';
import { measureWindow } from '../../../src/service/measure/window.ts';

vi.mock('../../../src/service/measure/leader-search.ts');
vi.mock('../../../src/service/measure/window.ts');
vi.mock('../../../src/service/measure/system-under-test.ts', () => ({
  startSystem: (name: string, program: Program) => ({
    name,
    program,
    supervisor: { nodes: [{}], throttle: vi.fn() },
    load: { setRetryPolicy: vi.fn(), start: vi.fn(), drain: vi.fn(), check: vi.fn() },
  }),
  launchFixed: vi.fn(),
  stopSystem: vi.fn(),
}));

const share = 0.1;
const program = { roles: [], channels: [], workload: null } as unknown as Program;
const host = {
  cores: 2,
  machineBusyMs: () => 0,
  signal: new AbortController().signal,
  onStep: vi.fn(),
};

/** Returns the clients of each round. The rates are commands per CPU second. */
async function clientsOfRounds(warmupRate: number, rates: number[], clients: number | null = null) {
  const waiting = [warmupRate, ...rates];
  vi.mocked(measureWindow).mockImplementation(async (_, options) => {
    const throughput = share * (waiting.shift() ?? 0);
    const cores = { busiestCores: share, totalCores: 1, generatorCores: 0.1, machineCores: 1.1 };
    const answers = { throughput, commands: throughput, latencyMs: null, retried: 0 };
    return { clients: options.clients, nodes: [], ...answers, ...cores };
  });
  const settings: CapacitySettings = {
    share,
    clients,
    warmupMs: 0,
    windowMs: 1000,
    rounds: rates.length,
    budgetMs: Number.POSITIVE_INFINITY,
    measuresLatency: false,
    deployment: { folder: 'unused', clients: 1 } as CapacitySettings['deployment'],
  };
  const { trials } = await measureCapacity(new Map([['plan', program]]), settings, host);
  return at(trials, 0).windows.map((window) => window.clients);
}

test('a program whose warm-up ended slowly gets more clients as it shows its capacity', async () => {
  expect(await clientsOfRounds(27_000, [55_000, 88_000, 100_000])).toEqual([1024, 2048, 4096]);
});

test('a round with a pause does not take clients from the next one', async () => {
  expect(await clientsOfRounds(55_000, [5_000, 0, 55_000])).toEqual([2048, 2048, 2048]);
});

test('a given number of clients stays', async () => {
  expect(await clientsOfRounds(27_000, [100_000, 100_000], 50)).toEqual([50, 50]);
});
