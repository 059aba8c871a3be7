import { afterAll, describe, expect, test } from 'vitest';
import { at } from '../../../src/base/assert.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { loadProgram } from '../../../src/language/syntax/load.ts';
import type { StepCertificate } from '../../../src/proof/certify/proof.ts';
import { certifyStep } from '../../../src/proof/certify/step.ts';
import type { Argument } from '../../../src/proof/certify/witness.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { load } from '../../engine/verify/support.ts';
import { applyChanges, type Change } from '../../rules/broken-plans/plan.ts';
import { serverAndStore } from '../../rules/mutants/passes/mutant.ts';
import { refinementMutants } from '../../rules/mutants/refinements.ts';
import { search } from '../../rules/support/apply-rules.ts';
import { soak, soakUnless } from '../../support/tiers.ts';
import { type SingleStep, singleSteps } from './support/single-steps.ts';
import { ruleNamed } from './support/steps.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const name = 'decouple/monotonic';
const { fires, rejects } = ruleNamed(name).examples;
const example = at(fires, 0).program;

async function stepsOf(text: string, without = ''): Promise<readonly SingleStep[]> {
  return [...singleSteps(await search(load(text), [ruleNamed(name, without)], solver))];
}

/** Checks a step through its texts, after editing the second one. */
function certify(
  { before, after, witness }: SingleStep,
  ...edits: readonly Change[]
): Promise<StepCertificate> {
  const edited = applyChanges(printProgram(after), edits);
  return certifyStep(load(printProgram(before)), load(edited), witness, solver);
}

async function statusesOf(text: string, without = ''): Promise<readonly string[]> {
  const steps = await stepsOf(text, without);
  // Without its conditions, a rule may generate a text that is not a program.
  const loads = ({ after }: SingleStep) =>
    loadProgram({ name: 'plan.ir', text: printProgram(after) }).kind === 'ok';
  return Promise.all(
    steps.map(async (step) => (loads(step) ? (await certify(step)).status : 'no program')),
  );
}

async function expectCertified(text: string, without = ''): Promise<void> {
  const steps = await stepsOf(text, without);
  expect(steps).not.toEqual([]);
  for (const step of steps) {
    expect(await certify(step)).toMatchObject({ status: 'certified', problems: [] });
  }
}

const largest = 'total(max<x>) :- held(x)  big@c(x) :~ total(x), client(c)';

describe('correct steps are certified', () => {
  test('the examples', async () => {
    for (const { program } of fires) await expectCertified(program);
  });

  const stable = example
    .replace('relation known', 'durable relation known')
    .replace('asked(c), known(x)', 'asked(c), stable known(x)');
  const viewed = example
    .replace('asked(c), known(x)', 'asked(c), path(x, _)')
    .replace(
      'persist known',
      'persist known  relation path(x: int, y: int)  path(x, x) :- known(x)  path(x, z) :- path(x, y), known(z), y < z',
    );
  test.each([
    ['a copy of the disk', stable],
    [
      'a late message that clients count',

      example.replace(/\s*$/, ' bag'),
    ],
  ])('%s', soak, (_, text) => expectCertified(text));

  // The analyses of the rules reject this, although the plan is correct.
  test('a copy of a recursive relation that is not persisted', soak, () =>
    expectCertified(viewed, 'inputs-last'),
  );
});

describe('partitions that may send the same message', () => {
  const program = (store: string): string =>
    serverAndStore({
      of: 'of server',
      server: 'pair(y, x) :- put(_, y), x = y % 2  persist pair  copy@me(x) :~ pair(_, x)',
      store,
    })
      .replace('seen(x) :- put(_, x)\n  persist seen', '')
      .replace(/channel get.*/, '');
  const partitioned = (store: string): Promise<StepCertificate> => {
    const before = program(store);
    const after = before.replace('role server', 'role server parts 2');
    const routed = (text: string): string => text.replace(/channel put.*/, '$& by (x)');
    // Clients cannot be redirected, so the requests come from another role.
    const inner = (text: string): string =>
      `${text.replace(/(channel put.*)client ->/, '$1front ->')}
      role front { put@s(c, x) :~ request(c, x), server(s) }
      channel request(c: client, x: int): client -> front`;
    const argument: Argument = { kind: 'partition', keys: { pair: [0] } };
    const witness = { subject: 'server', roles: {}, argument };
    return certifyStep(load(inner(before)), load(inner(routed(after))), witness, solver);
  };

  test.each([
    ['at once', `held(x) :- copy(x)  persist held  ${largest}`],
    ['in the next tick', `held(x) :+ copy(x)  persist held  ${largest}`],
    [
      'in a set',
      'relation every(s: set<int>)  every({x}) :- copy(x)  persist every  big@c(size(s)) :~ ask(c), every(s)',
    ],
  ])('are certified if their member only stores it %s', soak, async (_, store) => {
    expect(await partitioned(store)).toMatchObject({ status: 'certified' });
  });

  test('are not certified if the receiver may delete it between two copies', soak, async () => {
    const store = `held(x) :- copy(x)  persist held(_) until ask(_)  ${largest}`;
    expect((await partitioned(store)).status).not.toBe('certified');
  });

  test('are not certified if the receiver answers each copy', soak, async () => {
    expect(await partitioned('got@c(x) :~ copy(x), client(c)')).toMatchObject({
      status: 'uncertified',
      problems: [expect.stringContaining('never send the same `copy`')],
    });
  });
});

describe('the checker alone rejects', () => {
  const harmful = refinementMutants.filter(
    ({ rule, outcome }) => rule === name && ['violated', 'stalls'].includes(outcome),
  );
  for (const { rule, without, program } of harmful) {
    test(`the mutant of ${rule} without ${without}`, soak, async () => {
      // A rule may also make a harmless step on the same program.
      const [allowed, all] = [await statusesOf(program), await statusesOf(program, without)];
      const certified = (statuses: readonly string[]) =>
        statuses.filter((each) => each === 'certified');
      expect(all.length).toBeGreaterThan(allowed.length);
      expect(certified(all)).toEqual(allowed);
    });
  }

  for (const { program, condition } of rejects) {
    test(`the rejected example of ${name} for ${condition}`, soak, async () => {
      const allowed = await statusesOf(program);
      const all = await statusesOf(program, condition);
      expect(all.filter((each) => each === 'certified')).toEqual(allowed);
    });
  }
});

/** Wrong edits of the example's plan. */
const edits: readonly (readonly [what: string, changes: readonly Change[]])[] = [
  ['a copy is not persisted', [['persist knownForwardKept', '']]],
  ['a relation is not forwarded', [[/knownForward@me.*/, '']]],
  ['some facts are not forwarded', [[':~ known(x)', ':~ known(x), x != 7']]],
  ['a forward may be lost', [[/(knownForward\(x: int.*) reliable/, '$1 lossy']]],
  ['a copy holds other values', [['knownForwardKept(x) :- ', 'knownForwardKept(-x) :- ']]],
  [
    'a copy starts with a fact',
    [['persist knownForwardKept', 'persist knownForwardKept  init knownForwardKept(1)']],
  ],
  ['a message needs a forward in its tick', [[', knownForwardKept(x)', ', knownForward(x)']]],
  ['the late process may fault', [[', knownForwardKept(x)', ', knownForwardKept(x), y = 1 / x']]],
];

describe('a monotonic cut is not certified if', () => {
  for (const [index, [what, changes]] of edits.entries()) {
    test(what, soakUnless(index === 0), async () => {
      const step = at(await stepsOf(example), 0);
      expect((await certify(step, ...changes)).status).not.toBe('certified');
    });
  }
});

test('a step outside the argument is uncertified and names the reason', async () => {
  const onDisk: Change = ['relation knownForwardKept', 'durable relation knownForwardKept'];
  expect(await certify(at(await stepsOf(example), 0), onDisk)).toMatchObject({
    status: 'uncertified',
    problems: ['a crash could leave `knownForwardKept` incomplete on disk'],
  });
});
