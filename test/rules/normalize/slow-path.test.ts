/** `normalize/slow-path`, followed by the partitioning that it prepares. */
import { afterAll, describe, expect, test } from 'vitest';
import { publishedModel } from '../../../cost-models/index.ts';
import { slowPath } from '../../../rules/normalize/slow-path/rule.ts';
import { at } from '../../../src/base/assert.ts';
import { optimize } from '../../../src/index.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { checkPlan, commandSet, load } from '../../engine/verify/support.ts';
import { certify, ruleNamed, stepsOf } from '../../proof/certify/support/steps.ts';
import { soak } from '../../support/tiers.ts';
import { applyChanges, planBy } from '../broken-plans/plan.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

/** A write that is refused also learns whether its key has no cell. */
const original = applyChanges(at(slowPath.examples.fires, 0).program, [
  ['persist cell', '$&  refused@c(k, -1) :~ put(c, k, n), term(m), n < m, !cell(k, _)'],
]);
/** Only the certificate checker can tell that a partition recovers from a missed round. */
const partition = ruleNamed('partition/partial', 'restored-alike');

const scope = { retries: 0, losses: 0, duplicates: 0, crashes: 1 };
const limits = { statesMax: 400_000, statesPerSearchMax: 400_000 };
const commands = [commandSet('write(0, 1, 1)', 'write(0, 1, 0)')];

async function partitioned(text: string) {
  const step = at(await stepsOf(partition, load(text), solver), 0);
  const { status } = await certify(step, solver);
  const plan = printProgram(step.after);
  return {
    status,
    verdict: () => checkPlan(original, plan, commands, { ...scope, ...limits }).verdict,
  };
}

test.each([0, 1, 2])('spelling %i of the maximum can be partitioned', soak, async (index) => {
  const { program } = at(slowPath.examples.fires, index);
  expect(await stepsOf(partition, load(program), solver)).toEqual([]);
  const { status } = await partitioned(await planBy(slowPath, program, solver)());
  expect(status).toBe('certified');
});

describe('a crash between the disks of the coordinator and a partition', soak, () => {
  const waitsOnDisk = planBy(slowPath, original, solver);

  test('is made up for, because the message waits on disk', async () => {
    expect((await partitioned(await waitsOnDisk())).verdict()).toBe('refines');
  });

  test('raises the term without the write if the message waits in memory', async () => {
    const changes = [['durable relation putWaiting', 'relation putWaiting']] as const;
    const { status, verdict } = await partitioned(applyChanges(await waitsOnDisk(), changes));
    expect(status).not.toBe('certified');
    expect(verdict()).toBe('violated');
  });
});

const counting = 'cells(k, count<n>) :- cell(k, n)  listed@c(k, m) :~ put(c, k, _), cells(k, m)';
const listing = 'keys(collect<k>) :- raise(_), cell(k, _)  all@c(ks) :~ keys(ks), client(c)';
test.each([
  ['a count within each key', counting],
  ['that count next to a list of all keys', `${counting}  ${listing}`],
])('a role with %s is partitioned', soak, async (_, clauses) => {
  const text = applyChanges(original, [
    [/listed@c.*/, clauses],
    ['channel stored', 'channel all(ks: list<int>): server -> client\n$&'],
  ]);
  expect(await rulesOf(text, 9)).toContain(slowPath.name);
});

test('a rare message that writes to the same cells gets a slow path too', soak, async () => {
  const text = applyChanges(original, [
    ['persist cell', '$&  terms(n) :- fix(_, n)  cell(k, n) :- fix(k, n), term(n)'],
    ['channel stored', 'channel fix(k: int, n: int): front -> server\n$&'],
  ]);
  expect((await rulesOf(text, 9)).filter((rule) => rule === slowPath.name)).toHaveLength(2);
});

test('the pass is used only if the plan partitions the role', soak, async () => {
  expect(await rulesOf(original, 9)).toEqual(
    expect.arrayContaining([slowPath.name, partition.name]),
  );
  expect(await rulesOf(original, 5)).not.toContain(slowPath.name);
});

/** Returns the rules of the best plan, which must be certified, when the server is the bottleneck. */
async function rulesOf(program: string, machinesMax: number): Promise<readonly string[]> {
  const text = `${program.replace('role front', 'role front[4]')}
    workload { issue write(me, id, 1) to any front until stored(id, _)  clients 8 }`;
  const result = await optimize({ name: 'terms.ir', text }, { model: publishedModel, machinesMax });
  if (result.kind === 'err') throw new Error(result.error[0]?.message);
  const { trace, certificate } = result.value.document;
  expect(certificate.verdict).toBe('certified');
  return trace.map(({ rule }) => rule);
}
