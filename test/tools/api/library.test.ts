/** The public library: each job works on its own and agrees with the command line. */

import { writeFileSync } from 'node:fs';
import { beforeAll, expect, test } from 'vitest';
import { publishedModel } from '../../../cost-models/index.ts';
import {
  analyze,
  load,
  optimize,
  type PlanDocument,
  type Program,
  prove,
  type Result,
  simulate,
  verify,
  writePlan,
} from '../../../src/index.ts';
import { soak } from '../../support/tiers.ts';
import { freshFolder, run } from '../cli/support.ts';

const text = `role client external

role server {
  relation known(k: int)

  known(k) :- put(_, _, k)
  persist known
  stored@c(id, k) :~ put(c, id, k), known(k)
}

channel put(c: client, id: int, k: int): client -> server
channel stored(id: int, k: int): server -> client

invariant requested: stored(_, k) => put(_, _, k)

workload {
  issue put(me, id, key) to server until stored(id, _)
  keys 100
}
`;

function unwrap<T, E>(result: Result<T, E>): T {
  if (result.kind === 'err') throw new Error(JSON.stringify(result.error));
  return result.value;
}

async function cliJson(...argv: readonly string[]) {
  return JSON.parse((await run(...argv, '--json')).out);
}

let program: Program;
let plan: PlanDocument;

beforeAll(async () => {
  const source = { name: 'store.ir', text };
  program = unwrap(load(source)).program;
  plan = unwrap(await optimize(source, { machinesMax: 6, model: publishedModel })).document;
  freshFolder();
  writeFileSync('store.ir', text);
  writeFileSync('plan.json', writePlan(plan));
});

test('analyze returns the document of analyze --json', soak, async () => {
  const analysis = await analyze(program);
  expect(analysis.legal.length).toBeGreaterThan(0);
  expect(JSON.parse(JSON.stringify(analysis))).toEqual(await cliJson('analyze', 'store.ir'));
});

test('prove returns the obligations of a plan that prove --json prints', soak, async () => {
  const { verdict, obligations, scripts } = unwrap(await prove({ plan }));
  expect(plan.trace.length).toBeGreaterThan(0);
  expect(verdict).toBe('proved');
  expect(obligations).toEqual((await cliJson('prove', 'plan.json')).obligations);
  expect([...scripts.values()].join()).toContain('(check-sat');
});

test('prove refuses a plan whose record was edited', async () => {
  const trace = plan.trace.map((step) => ({ ...step, open: ['edited'] }));
  expect(unwrap(await prove({ plan: { ...plan, trace } })).verdict).toBe('refuted');
});

test('prove proves a declared invariant by induction', async () => {
  const { verdict, obligations } = unwrap(await prove({ invariants: program }));
  expect(verdict).toBe('proved');
  expect(obligations).toMatchObject([{ lemma: 'requested', kind: 'instance', verdict: 'proved' }]);
});

test('simulate runs a program or a plan as sim --json does', async () => {
  const options = { commands: 10, seed: 3 };
  const original = unwrap(await simulate(program, options));
  const rewritten = unwrap(await simulate(plan, options));
  expect([original.verdict, rewritten.verdict]).toEqual(['ok', 'ok']);
  expect(rewritten.figures.sent).toBeGreaterThan(original.figures.sent);
  const { figures, history } = await cliJson('sim', 'plan.json', '--commands', '10', '--seed', '3');
  expect(rewritten).toMatchObject({ figures, history });
});

test('verify finds no violation in a plan of the optimizer', () => {
  const result = unwrap(verify(plan, { scope: null, seeds: 2, comparedSeeds: 1 }));
  expect(result.verdict).toBe('no-violation-found');
});

test('a malformed plan is returned as diagnostics by every job', async () => {
  const edited = { ...plan, plan: { ...plan.plan, machines: 555 } };
  const results = [await prove({ plan: edited }), await simulate(edited), verify(edited)];
  for (const result of results) {
    expect(result).toMatchObject({
      kind: 'err',
      error: [{ message: expect.stringContaining('555') }],
    });
  }
});

test('simulate reports an extern function without an implementation', async () => {
  const source = { name: 'extern.ir', text: `function encrypt(x: int): int extern\n${text}` };
  const { program: withExtern } = unwrap(load(source));
  expect(await simulate(withExtern)).toMatchObject({ kind: 'err', error: [{ code: 'CF0017' }] });
});
