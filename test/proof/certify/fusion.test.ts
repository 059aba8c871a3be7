import { afterAll, describe, expect, test } from 'vitest';
import { equations, rules } from '../../../rules/index.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { withFusion } from '../../../src/language/replication/fusion.ts';
import type { StepCertificate } from '../../../src/proof/certify/proof.ts';
import { certifyFusion } from '../../../src/proof/certify/step.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { load } from '../../engine/verify/support.ts';
import { applyChanges, type Change } from '../../rules/broken-plans/plan.ts';
import { serverAndStore } from '../../rules/mutants/passes/mutant.ts';
import { search } from '../../rules/support/apply-rules.ts';
import { soak } from '../../support/tiers.ts';
import { type SingleStep, singleSteps } from './support/single-steps.ts';
import { certify } from './support/steps.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

async function expectCertified(steps: readonly SingleStep[]): Promise<void> {
  expect(steps).not.toEqual([]);
  for (const step of steps) {
    expect(await certify(step, solver)).toMatchObject({ status: 'certified', problems: [] });
  }
}

describe('cuts that use the equations are certified', () => {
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

describe('a fusion', () => {
  const fusion = { host: 'server', part: 'store' };
  const apart = serverAndStore({
    server: 'copy@s(x) :~ put(_, x), store(s)',
    store: 'held(x) :- copy(x)  persist held  got@c(x) :~ ask(c), held(x)',
  });

  /** Fuses the roles of `apart`, and checks the edited result against the text `before`. */
  function certifyEdited(before: string, ...edits: readonly Change[]): Promise<StepCertificate> {
    const after = applyChanges(printProgram(withFusion(load(apart), fusion)), edits);
    return certifyFusion(load(before), load(after), fusion, solver);
  }

  test('is certified', async () => {
    expect(await certifyEdited(apart)).toMatchObject({ status: 'certified', problems: [] });
  });

  test.each<[string, ...Change]>([
    ['forgets its state', 'persist held', ''],
    ['no longer answers', /got@c.*/, ''],
    ['stores a request before its copy arrives', ':- copy(x)', ':- put(_, x)'],
  ])('is not certified if the fused role %s', async (_, from, to) => {
    expect((await certifyEdited(apart, [from, to])).status).not.toBe('certified');
  });

  test('is not certified if two relations of one name would merge', async () => {
    const clashing = apart.replace('relation up', 'relation seen');
    expect((await certifyEdited(clashing)).problems).toEqual(['both roles use the name `seen`']);
  });
});
