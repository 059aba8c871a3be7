/** Limits count work and not time, so a search always stops at the same point, and reports it. */

import { expect, test } from 'vitest';
import { syntheticProgram } from '../../../bench/synthetic.ts';
import { publishedModel } from '../../../cost-models/index.ts';
import { rules } from '../../../rules/index.ts';
import {
  measuredRoleClausesMax,
  measureWorkload,
} from '../../../src/engine/sim/profile/measure-workload.ts';
import {
  defaultLoadOptions,
  measureLoad,
  measureLoadTimeSliced,
} from '../../../src/engine/sim/profile/profiler.ts';
import { loadProgram } from '../../../src/language/syntax/load.ts';
import { type Optimized, optimize } from '../../../src/optimizer/optimize.ts';
import { type SearchLimits, searchLimits } from '../../../src/optimizer/rewrite/saturate.ts';
import { soak } from '../../support/tiers.ts';

const source = { name: 'stages.ir', text: syntheticProgram(20) };
const loaded = loadProgram(source);
if (loaded.kind === 'err') throw new Error(loaded.error[0]?.message);
const { program } = loaded.value;
const clauses = program.roles.reduce((sum, role) => sum + role.clauses.length, 0);

async function optimized(limits: Partial<SearchLimits>): Promise<Optimized> {
  const result = await optimize({
    source,
    objective: 'throughput',
    model: publishedModel,
    rules,
    machinesMax: 8,
    target: null,
    seed: 0,
    limits: { ...searchLimits, ...limits },
    functions: {},
  });
  if (result.kind === 'err') throw new Error(result.error[0]?.message);
  return result.value;
}

test('a component with too many clauses is left uncut and reported', async () => {
  const server = program.roles.find(({ name }) => name === 'server')?.clauses.length ?? 0;
  const { document } = await optimized({ clausesMax: server - 1 });
  expect(document.search.cutOff).toEqual({ 'parts of too many clauses': 1 });
  expect(document.search.stop).toBe('matches');
  expect(document.plan.roles.find(({ name }) => name === 'server')?.by).toBe('original');
});

test('proposals stop at the limit on whole-program work', soak, async () => {
  const { document, chosen } = await optimized({ programWorkMax: 2 * clauses });
  expect(document.search.cutOff['clauses looked at']).toBeGreaterThan(0);
  expect(chosen.saturated.applications.size).toBeLessThanOrEqual(2);
});

test('a run that exceeds its work limit issues fewer commands and has the same per-command profile', () => {
  const { limits } = defaultLoadOptions;
  const whole = measureLoad(program, defaultLoadOptions);
  const short = measureLoad(program, {
    ...defaultLoadOptions,
    limits: { ...limits, workMax: 40 * clauses },
  });
  if (whole.kind === 'err' || short.kind === 'err') throw new Error('the program runs');
  expect(whole.value).toMatchObject({ commands: 60, answered: 60, commandsLeftOut: 0 });
  const { commands, answered, commandsLeftOut, roles } = short.value;
  expect(commands).toBeGreaterThan(0);
  expect(commands).toBeLessThan(60);
  expect(answered).toBe(commands);
  expect(commandsLeftOut).toBe(60 - commands);
  expect(roles[0]?.sent).toEqual(whole.value.roles[0]?.sent);
});

test('a program too large to simulate gets a static load estimate', async () => {
  const roles = program.roles.map((role) => ({
    ...role,
    clauses: Array.from({ length: measuredRoleClausesMax + 1 }, () => role.clauses[0]).flatMap(
      (clause) => clause ?? [],
    ),
  }));
  const found = await measureWorkload({ ...program, roles }, { seed: 0, functions: {} });
  if (found.kind === 'err') throw new Error('the estimate needs no run');
  expect(found.value).toMatchObject({ commandsLeftOut: 60, path: null });
  const [role] = roles.filter((each) => !each.external);
  const send = role?.clauses.find((clause) => clause.kind === 'send')?.id ?? '';
  expect(found.value.roles[0]?.sent[send]).toEqual({ messages: 1, bytes: 16 });
});

test(
  'a long command is simulated in several time slices, so that it can be interrupted',
  soak,
  () => {
    // Both programs have the same processes and commands, and differ only in messages.
    expect(timeSlicesOf(syntheticProgram(300))).toBeGreaterThan(timeSlicesOf(syntheticProgram(20)));
  },
);

function timeSlicesOf(text: string): number {
  const stages = loadProgram({ name: 'stages.ir', text });
  if (stages.kind === 'err') throw new Error(stages.error[0]?.message);
  const options = { ...defaultLoadOptions, commands: 1, warmup: 1 };
  const work = measureLoadTimeSliced(stages.value.program, options);
  let slices = 0;
  while (work.next(false).done !== true) slices += 1;
  return slices;
}
