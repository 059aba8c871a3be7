/** `replicate/lattice` from end to end: the choice of replicas, the advice, and both checkers. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { at, defined } from '../../../src/base/assert.ts';
import { type OptimizeOptions, optimize, type PlanDocument } from '../../../src/index.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { storesOf } from '../../../src/language/ir/stale.ts';
import { applyReplacements } from '../../../src/language/plan/changes.ts';
import type { CostModel } from '../../../src/optimizer/extract/cost-model.ts';
import { readCostModel } from '../../../src/optimizer/extract/cost-model-file.ts';
import { NO_FACTS } from '../../../src/optimizer/rewrite/program-facts.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { checkPlan, commandSet, load } from '../../engine/verify/support.ts';
import { certify, differenceOf, ruleNamed, stepsOf } from '../../proof/certify/support/steps.ts';
import { root } from '../../support/files.ts';
import { soak, soakUnless } from '../../support/tiers.ts';
import { applyChanges, type Change } from '../broken-plans/plan.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const rule = ruleNamed('replicate/lattice');
const register = at(rule.examples.fires, 0).program;
const textOf = (path: string): string => readFileSync(join(root, path), 'utf8');
const stepOf = async (text: string) => at(await stepsOf(rule, load(text), solver), 0);

/** The numbers of replicas depend on the unit costs, which every calibration changes. */
function fixedModel(): CostModel {
  const model = readCostModel(textOf('test/data/voting-model.json'), 'voting-model.json');
  if (model.kind === 'err') throw new Error(JSON.stringify(model.error));
  return model.value;
}

async function planOf(text: string, options: OptimizeOptions = {}): Promise<PlanDocument> {
  const result = await optimize({ name: 'store.ir', text }, options);
  if (result.kind === 'err') throw new Error(JSON.stringify(result.error));
  return result.value.document;
}

test(
  'without the declaration, the report promises the plan that declaring it gives',
  soak,
  async () => {
    const text = textOf('test/cases/lattices/kvs-lww-hot.ir');
    const { trace, blocked } = await planOf(text);
    expect(trace).toEqual([]);
    expect(blocked).toMatchObject([{ rule: rule.name, line: 17, option: '--route-clients' }]);
    const { edits = [], throughput, gainIfUnblocked } = at(blocked, 0);
    expect(gainIfUnblocked).toBeGreaterThan(2);

    const declared = await planOf(applyReplacements(text, edits), { routeClients: true });
    expect(declared.plan.predicted.throughput).toBe(throughput);
    expect(declared.certificate.verdict).toBe('certified');
    const claims = at(declared.trace, 0).obligations.map(({ claim }) => claim);
    expect(claims).toContain('`max<(int, client, string)>` is associative');
  },
);

test.each([
  ['keys 1000', 'none', 'k'],
  ['keys 1000 zipf 1.0', '4 replicas', 'k % 65521 * 4 + ordinal(c) % 4'],
  ['keys 1', '8 replicas', 'ordinal(c) % 8'],
])('with %s, the replicas are: %s', soak, async (keys, replicas, key) => {
  const text = textOf('protocols/calm/kvs-lww.ir').replace('keys 1000', keys);
  // The last machine gains less than the usual tolerance.
  const model = { ...fixedModel(), tolerance: 0.05 };
  const document = await planOf(text, { routeClients: true, machinesMax: 8, model });
  expect(document.replication).toEqual([expect.stringContaining(replicas)]);
  expect(at(document.plan.roles, 0).partitionKey[0]).toBe(key);
  expect(document.certificate.verdict).toBe('certified');
  expect(differenceOf(load(text), load(document.ir))).toBeNull();
});

test('a stale read is a violation unless the program declares it', async () => {
  const step = await stepOf(register);
  const plan = printProgram(step.after);
  const exact = (text: string): string => text.replace(' stale', '');
  const commands = [commandSet('put(0, 1)', 'get(1)')];
  expect(checkPlan(register, plan, commands).verdict).toBe('refines');
  expect(checkPlan(exact(register), exact(plan), commands).verdict).toBe('violated');
  const undeclared = { ...step, before: load(exact(register)) };
  expect((await certify(undeclared, solver, exact(plan))).status).toBe('failed');
});

const divergent: readonly (readonly [string, Change])[] = [
  ['gossip goes in one direction', ['peer != replica', 'peer > replica']],
  ['a delta is dropped before it is due', [/bestDelta\(replica, x\) :\+.*/, '']],
  ['a delay fires only once', [', !bestDue(replica)', '']],
  ['gossip is not merged', [/best\(replica, x\) :- bestGossip.*/, '']],
  ['a replica gets no gossip', [/ordinal\(c\) % 2/g, 'ordinal(c) % 3']],
];
for (const [index, [what, change]] of divergent.entries()) {
  test(`both checkers reject a plan in which ${what}`, soakUnless(index === 0), async () => {
    const step = await stepOf(register);
    const mutant = applyChanges(printProgram(step.after), [change]);
    expect((await certify(step, solver, mutant)).status).toBe('failed');
    expect(differenceOf(step.before, load(mutant))).not.toBeNull();
  });
}

const stores = {
  'nested lattices': `relation cell(k: int, m: map<int, lex<int, set<int>>>, on: or, low: min<int>)
    cell(k, {x: (x, {k})}, x > 1, x) :- put(_, k, x)  persist cell
    value@c(size(m)) :~ get(c, k), cell(k, m, _, _)`,
  'a declared lattice': `relation cell(k: int, x: Larger)
    cell(k, x) :+ put(_, k, x)  persist cell  value@c(x) :~ get(c, k), cell(k, x)`,
  'a grow-only set with recursion and a count': `edge(k, x) :- put(_, k, x)  persist edge
    path(a, b) :- edge(a, b)  path(a, c) :- path(a, b), edge(b, c)
    reach(k, count<b> default 0 over get(_, k)) :- path(k, b)  value@c(n) :~ get(c, k), reach(k, n)`,
  'two writes per request, of which a read sees one': `relation cell(k: int, x: max<int>)
    cell(k, x) :- put(_, k, x)  cell(x, k) :- put(_, k, x)  persist cell
    value@c(x) :~ get(c, k), cell(k, x)`,
  'two relations and a view without a positive atom': `added(k) :- put(_, k, _)  persist added
    gone(k) :+ get(_, k)  persist gone  empty() :- !added(_)
    value@c(k) :~ get(c, k), added(k), !gone(k)  value@c(-1) :~ get(c, _), empty()`,
  'a write that also reads': `relation cell(k: int, x: max<int>)
    cell(k, x) :- put(_, k, x)  persist cell  value@c(x) :~ put(c, k, _), cell(k, x)`,
  'unrelated clauses': `seen(k) :- put(_, k, _)  persist seen  value@c(k) :~ put(c, _, k), seen(k)
    last(k) :+ get(_, k)  last(k) :+ last(k), !get(_, _)  other@c(k) :~ get(c, _), last(k)`,
};

const programWith = (clauses: string): string => `
lattice Larger(a: int, b: int) = if a > b then a else b
role client external
role server { ${clauses} }
channel put(c: client, k: int, x: int): client -> server
channel get(c: client, k: int): client -> server
channel value(x: int): server -> client stale
channel other(x: int): server -> client`;

for (const [what, clauses] of Object.entries(stores)) {
  test(`replicas of a store with ${what} are certified`, async () => {
    const { problems, status } = await certify(await stepOf(programWith(clauses)), solver);
    expect([status, ...problems]).toEqual(['certified']);
  });
  test(`replicas of a store with ${what} pass the model checker`, soak, async () => {
    const { before, after } = await stepOf(programWith(clauses));
    expect(differenceOf(before, load(printProgram(after)))).toBeNull();
  });
}

test('a merge that is not commutative is not certified', async () => {
  const step = await stepOf(programWith(stores['a declared lattice']));
  const broken = (text: string): string => text.replace('if a > b then a else b', 'b');
  const before = load(broken(printProgram(step.before)));
  const { problems } = await certify({ ...step, before }, solver, broken(printProgram(step.after)));
  expect(problems).toEqual(['not proved: `Larger` is commutative']);
});

/** Certifies the step that the rule would make if it overlooked the obstacle of a store. */
async function forcedProblems(text: string): Promise<readonly string[]> {
  // The search has a pass certified before it takes it.
  const facts = { ...NO_FACTS, certify: async () => ({ problems: [] }) };
  const [step] = await stepsOf(ruleNamed(rule.name, 'merge-of-writes'), load(text), solver, facts);
  return (await certify(defined(step, 'the weaker rule applies'), solver)).problems;
}

test.each<readonly [Change, string]>([
  [['relation best', 'durable relation best'], '`best` is durable'],
  [['persist best', 'persist best  init best(0)'], '`best` has initial facts'],
  [['persist best', 'persist best(_) until get(_)'], '`best` can lose facts'],
  [['persist best', 'persist best  timer t every 5  best(1) :- t()'], 'depends on a timer'],
  [['get(c), best(x)', 'client(c), best(x)'], '`value` is not sent in the tick of a request'],
  [[' stale', ' stale bag'], '`value` is a bag'],
  [['client -> server', 'client -> server ordered'], '`put` is ordered'],
])('after the change %j, no read may be stale', async (change, reason) => {
  expect(at(storesOf(load(applyChanges(register, [change]))), 0).obstacle).toContain(reason);
  const step = await stepOf(register);
  const before = load(applyChanges(register, [change]));
  const { problems } = await certify({ ...step, before }, solver);
  expect(problems.join()).toContain('allows stale reads of its state only if');
});

test('a target gets no more replicas than it needs', soak, async () => {
  const text = textOf('protocols/calm/kvs-lww-hot.ir');
  const options = { routeClients: true, model: fixedModel() };
  const target = 2_600_000;
  const { plan } = await planOf(text, { ...options, target });
  expect(plan.machines).toBe(6);
  expect(plan.predicted.throughput).toBeGreaterThanOrEqual(target);
  const exact = { ...options.model, tolerance: 0 };
  const fewer = await planOf(text, { ...options, model: exact, machinesMax: 5 });
  expect(fewer.plan.machines).toBe(5);
  expect(fewer.plan.predicted.throughput).toBeLessThan(target);
});

test.each([
  'a(k) :- put(_, k, _)  a(x) :- put(_, _, x)  value@c(k) :~ get(c, k), a(k), !a(0)',
  'a(k) :- put(_, k, _)  b(k) :- put(_, k, _)  persist b  value@c(k) :~ get(c, k), a(k), !b(k)',
  'a(y) :- put(_, k, x), y in [k, x]  n(count<y>) :- a(y)  value@c(m) :~ get(c, _), n(m)',
  'r(k) :- put(_, k, _)  r(k - 1) :- r(k), k > 0  a(k) :- r(k)  value@c(k) :~ get(c, _), a(k)',
  'a(k) :- put(_, k, _), put(_, j, _), j != k  value@c(k) :~ get(c, _), a(k)',
])('no read may see a part of a write: %s', async (clauses) => {
  const { obstacle } = at(storesOf(load(programWith(`${clauses}  persist a`))), 0);
  expect(obstacle).toContain('one `put` may write several facts');
  expect(await forcedProblems(programWith(`${clauses}  persist a`))).toEqual([
    'not proved: each request writes only one fact, or each request reads only one',
  ]);
});

test('replicas of the causal store are certified', async () => {
  const step = await stepOf(textOf('protocols/calm/kvs-causal.ir'));
  expect((await certify(step, solver)).status).toBe('certified');
});
