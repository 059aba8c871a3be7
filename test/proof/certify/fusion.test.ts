/** Certificates for `normalize/fuse-roles`, and for cuts that use the equations. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { equations, rules } from '../../../rules/index.ts';
import { fuseRoles } from '../../../rules/normalize/fuse-roles/rule.ts';
import { at, defined } from '../../../src/base/assert.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { passWitness } from '../../../src/optimizer/extract/step-witness.ts';
import { normalize } from '../../../src/optimizer/rewrite/normalize.ts';
import type { PassRule } from '../../../src/optimizer/rewrite/rule.ts';
import type { StepCertificate } from '../../../src/proof/certify/proof.ts';
import { certifyStep } from '../../../src/proof/certify/step.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { load } from '../../engine/verify/support.ts';
import { passPlanMutants } from '../../rules/broken-plans/passes.ts';
import { applyChanges, type Change } from '../../rules/broken-plans/plan.ts';
import { passMutants } from '../../rules/mutants/passes/all.ts';
import { serverAndStore } from '../../rules/mutants/passes/mutant.ts';
import { search } from '../../rules/support/apply-rules.ts';
import { root } from '../../support/files.ts';
import { soak } from '../../support/tiers.ts';
import { type SingleStep, singleSteps } from './support/single-steps.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

function without(condition: string): PassRule {
  return { ...fuseRoles, where: fuseRoles.where.filter(({ name }) => name !== condition) };
}

async function stepsOf(text: string, rule = fuseRoles): Promise<readonly SingleStep[]> {
  const { steps } = await normalize(load(text), { rules: [rule], solver });
  return steps.map((step) => ({ ...step.match, rule: step.rule.name, witness: passWitness(step) }));
}

/** Checks a step through its texts, after editing the second one. */
function certify(
  { before, after, witness }: SingleStep,
  ...edits: readonly Change[]
): Promise<StepCertificate> {
  const edited = applyChanges(printProgram(after), edits);
  return certifyStep(load(printProgram(before)), load(edited), witness, solver);
}

async function expectCertified(steps: readonly SingleStep[]): Promise<void> {
  expect(steps).not.toEqual([]);
  for (const step of steps) {
    expect(await certify(step)).toMatchObject({ status: 'certified', problems: [] });
  }
}

const example = at(fuseRoles.examples.fires, 0).program;

describe('correct steps are certified', () => {
  test('the examples of fuse-roles', async () => {
    for (const { program } of fuseRoles.examples.fires)
      await expectCertified(await stepsOf(program));
  });

  test('the fusions of pipeline.ir', soak, async () => {
    const text = readFileSync(join(root, 'test/data/programs/channels/pipeline.ir'), 'utf8');
    await expectCertified(await stepsOf(text));
  });

  test('a receiver with a disk, whose name is also a type', async () => {
    const text = serverAndStore({
      server: 'passed@me(me) :~ get(_)',
      tail: `role back of server { durable relation log(b: back)  log(b) :- passed(b)  persist log }
        channel passed(b: back): server -> back`,
    });
    await expectCertified(await stepsOf(text));
  });

  test('a sender with a disk, whose receiver has no other input', async () => {
    const logging = 'durable relation log(x: int)  log(x) :- put(_, x)  passed@me';
    await expectCertified(await stepsOf(example.replace('passed@me', logging)));
  });

  test('an invariant over the channel that becomes a relation', async () => {
    await expectCertified(await stepsOf(`${example}\ninvariant sent: passed(c, x) => put(c, x)`));
  });

  const cutting = (clauses: string): string =>
    serverAndStore({
      copy: 'x: int, y: int',
      flags: '',
      of: '[2]',
      server: `static weight(x: int, w: int) { (1, 2), (2, 1) }  ${clauses}`,
    });
  const cut = rules.filter(({ name }) => name === 'decouple/functional');
  const cutsOf = async (clauses: string, used: typeof rules) => [
    ...singleSteps(await search(load(cutting(clauses)), used, solver)),
  ];
  test.each([
    ['join-rigid-last', 'copy@n(x, w) :~ store(n), weight(x, w), put(_, x), x > 1, !seen(x)'],
  ])('the cuts that need %s', async (_, clauses) => {
    const plain = (await cutsOf(clauses, cut)).map(({ after }) => printProgram(after));
    const steps = await cutsOf(clauses, [...equations, ...cut]);
    await expectCertified(steps.filter(({ after }) => !plain.includes(printProgram(after))));
  });

  test('a cut that moves a list of members away from a product', soak, async () => {
    const clauses = 'copy@n(x, y) :~ store(n), put(_, x), y = x * 2, !seen(y)';
    await expectCertified(await cutsOf(clauses, [...equations, ...cut]));
  });
});

describe('without a side condition, the checker alone rejects the plan', soak, () => {
  const harmful = passMutants.filter(
    ({ rule, outcome }) => rule === fuseRoles.name && ['violated', 'stalls'].includes(outcome),
  );
  test.each(harmful)('$rule without $without', async (mutant) => {
    const statuses = [];
    for (const step of await stepsOf(mutant.program, without(mutant.without)))
      statuses.push((await certify(step)).status);
    expect(statuses.some((status) => status !== 'certified')).toBe(true);
  });
});

describe('a wrong edit of the text after a fusion is not certified', () => {
  const { program, broken } = defined(
    passPlanMutants.find(({ rule }) => rule === fuseRoles.name),
    'every pass has plan mutants',
  );
  test.each(broken)('%s', soak, async (_, edits) => {
    const step = defined((await stepsOf(program)).at(-1), 'the pass applies');
    expect((await certify(step, ...edits)).status).not.toBe('certified');
  });

  test.each<[string, ...Change]>([
    ['a local message arrives a tick later', 'passed(c, x) :- put', 'passed(c, x) :+ put'],
    ['a local message is kept', 'persist held', 'persist held  persist passed'],
  ])('%s', async (_, from, to) => {
    const step = at(await stepsOf(example), 0);
    expect((await certify(step, [from, to])).status).not.toBe('certified');
  });
});
