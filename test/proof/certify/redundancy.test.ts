/** Certificates for monotonic cuts, and for steps that omit repeated facts or repeat messages. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { rules } from '../../../rules/index.ts';
import { at, defined } from '../../../src/base/assert.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { loadProgram } from '../../../src/language/syntax/load.ts';
import type { Rule } from '../../../src/optimizer/rewrite/rule.ts';
import type { StepCertificate } from '../../../src/proof/certify/proof.ts';
import { certifyStep } from '../../../src/proof/certify/step.ts';
import type { Argument } from '../../../src/proof/certify/witness.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { load } from '../../engine/verify/support.ts';
import { applyChanges, type Change } from '../../rules/broken-plans/plan.ts';
import { passMutants } from '../../rules/mutants/passes/all.ts';
import { serverAndStore } from '../../rules/mutants/passes/mutant.ts';
import { refinementMutants } from '../../rules/mutants/refinements.ts';
import { search } from '../../rules/support/apply-rules.ts';
import { root } from '../../support/files.ts';
import { soak, soakUnless } from '../../support/tiers.ts';
import { type SingleStep, singleSteps } from './support/single-steps.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const names = ['monotonic', 'monotonic-parts', 'take-once'];

function ruleNamed(name: string): Exclude<Rule, { kind: 'equation' }> {
  const rule = rules.find((each) => each.name.endsWith(name));
  return defined(rule?.kind === 'equation' ? undefined : rule, 'the rule exists');
}

async function stepsOf(name: string, text: string, without = ''): Promise<readonly SingleStep[]> {
  const rule = ruleNamed(name);
  const weaker = { ...rule, where: rule.where.filter((each) => each.name !== without) } as Rule;
  return [...singleSteps(await search(load(text), [weaker], solver))];
}

function example(name: string, index = 0): string {
  return at(ruleNamed(name).examples.fires, index).program;
}

/** Checks a step through its texts, after editing the second one. */
function certify(
  { before, after, witness }: SingleStep,
  ...edits: readonly Change[]
): Promise<StepCertificate> {
  const edited = applyChanges(printProgram(after), edits);
  return certifyStep(load(printProgram(before)), load(edited), witness, solver);
}

async function statusesOf(name: string, text: string, without = ''): Promise<readonly string[]> {
  const steps = await stepsOf(name, text, without);
  // Without its conditions, a rule may generate a text that is not a program.
  const loads = ({ after }: SingleStep) =>
    loadProgram({ name: 'plan.ir', text: printProgram(after) }).kind === 'ok';
  return Promise.all(
    steps.map(async (step) => (loads(step) ? (await certify(step)).status : 'no program')),
  );
}

async function expectCertified(name: string, text: string, without = ''): Promise<void> {
  const steps = await stepsOf(name, text, without);
  expect(steps).not.toEqual([]);
  for (const step of steps) {
    expect(await certify(step)).toMatchObject({ status: 'certified', problems: [] });
  }
}

function channelProgram(name: string): string {
  return readFileSync(join(root, 'test/data/programs/channels', `${name}.ir`), 'utf8');
}

const largest = 'total(max<x>) :- held(x)  big@c(x) :~ total(x), client(c)';

describe('correct steps are certified', () => {
  test.each(names)('the examples of %s', async (name) => {
    for (const { program } of ruleNamed(name).examples.fires) await expectCertified(name, program);
  });

  test.each([
    ['monotonic-parts', 'credits'],
    ['take-once', 'epochs'],
  ])('%s on %s.ir', soak, (name, file) => expectCertified(name, channelProgram(file)));

  const stable = example('monotonic')
    .replace('relation known', 'durable relation known')
    .replace('asked(c), known(x)', 'asked(c), stable known(x)');
  const viewed = example('monotonic')
    .replace('asked(c), known(x)', 'asked(c), path(x, _)')
    .replace(
      'persist known',
      'persist known  relation path(x: int, y: int)  path(x, x) :- known(x)  path(x, z) :- path(x, y), known(z), y < z',
    );
  test.each([
    ['a copy of the disk', 'monotonic', stable],
    [
      'a late message that clients count',
      'monotonic',
      example('monotonic').replace(/\s*$/, ' bag'),
    ],
  ])('%s (%s)', soak, (_, name, text) => expectCertified(name, text));

  // The analyses of the rules reject this, although the plan is correct.
  test('a copy of a recursive relation that is not persisted', soak, () =>
    expectCertified('monotonic', viewed, 'inputs-last'),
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
  const harmful = [...refinementMutants, ...passMutants].filter(
    ({ rule, outcome }) =>
      names.some((name) => rule.endsWith(name)) && ['violated', 'stalls'].includes(outcome),
  );
  for (const { rule, without, program } of harmful) {
    test(`the mutant of ${rule} without ${without}`, soak, async () => {
      // A rule may also make a harmless step on the same program.
      const [allowed, all] = [
        await statusesOf(rule, program),
        await statusesOf(rule, program, without),
      ];
      const certified = (statuses: readonly string[]) =>
        statuses.filter((each) => each === 'certified');
      expect(all.length).toBeGreaterThan(allowed.length);
      expect(certified(all)).toEqual(allowed);
    });
  }

  for (const name of names) {
    for (const { program, condition } of ruleNamed(name).examples.rejects) {
      test(`the rejected example of ${name} for ${condition}`, soak, async () => {
        const allowed = await statusesOf(name, program);
        const all = await statusesOf(name, program, condition);
        expect(all.filter((each) => each === 'certified')).toEqual(allowed);
      });
    }
  }
});

/** An edit of the plan of a rule's example: what it breaks, the changes, and the example's index. */
type Edit = readonly [what: string, changes: readonly Change[], example?: number];

const edits: Readonly<Record<string, readonly Edit[]>> = {
  monotonic: [
    ['a copy is not persisted', [['persist knownForwardKept', '']]],
    ['a relation is not forwarded', [[/knownForward@me.*/, '']]],
    ['some facts are not forwarded', [[':~ known(x)', ':~ known(x), x != 7']]],
    ['a forward may be lost', [[/(knownForward\(x: int.*) reliable/, '$1 lossy']]],
    ['a copy holds other values', [['knownForwardKept(x) :- ', 'knownForwardKept(-x) :- ']]],
    [
      'a copy starts with a fact',
      [['persist knownForwardKept', 'persist knownForwardKept  init knownForwardKept(1)']],
    ],
    ['a copy is on disk', [['relation knownForwardKept', 'durable relation knownForwardKept']]],
    ['a message needs a forward in its tick', [[', knownForwardKept(x)', ', knownForward(x)']]],
    ['the late process may fault', [[', knownForwardKept(x)', ', knownForwardKept(x), y = 1 / x']]],
  ],
  'monotonic-parts': [
    ['nothing comes back', [[/memberForward2@me.*/, '']]],
    ['a guard changed', [['x < 5', 'x < 4']]],
    ['a forward is sent from an event', [[':~ member(x), x < 3', ':~ memberForward(x), x < 3']]],
    ['a late relation forgets', [['persist owner', 'persist owner(x) until owner(9)']]],
  ],
  'take-once': [
    ['one fact suppresses all others', [['!seenTold(e)', '!seenTold(_)']]],
    ['a better fact is recorded', [['seenTold(e) :+', 'seenTold(e + 1) :+']]],
    ['the record never settles', [['seenTold(e) :+', 'seenTold(e - 1) :+ seenTold(e)  $&']]],
    ['the record is never emptied', [[', !seenNews(_)', '']]],
    ['new facts arrive a tick late', [['seen(e) :- seenNews', 'seen(e) :+ seenNews']], 1],
    ['the record survives a crash', [['relation seenTold', 'durable relation seenTold']]],
    [
      'only new facts are answered',
      [['kept(x, _), client(c)', 'kept(x, e), seenNews(e), client(c)']],
      1,
    ],
  ],
};

describe.each(Object.entries(edits))('a plan of %s is not certified if', (name, list) => {
  for (const [index, [what, changes, number]] of list.entries()) {
    test(what, soakUnless(index === 0), async () => {
      const step = at(await stepsOf(name, example(name, number)), 0);
      expect((await certify(step, ...changes)).status).not.toBe('certified');
    });
  }
});

describe('a wrong witness does not help', () => {
  const withArgument = (step: SingleStep, change: object): SingleStep => ({
    ...step,
    witness: { ...step.witness, argument: { ...step.witness.argument, ...change } as Argument },
  });

  test('an order in which all facts are equally good', soak, async () => {
    const step = at(await stepsOf('take-once', example('take-once', 1)), 0);
    const orders = { seen: { operator: 'max', ranked: [], free: [0] } };
    const edit: Change = ['!seenTold(e)', '!seenTold(_)'];
    expect((await certify(withArgument(step, { orders }), edit)).status).not.toBe('certified');
  });

  test('columns that do not exist', async () => {
    const step = at(await stepsOf('take-once', example('take-once', 1)), 0);
    const orders = { seen: { operator: 'max', ranked: [7], free: [] } };
    expect((await certify(withArgument(step, { orders }))).status).toBe('failed');
  });
});

test('a correct step outside the argument is uncertified and names the reason', async () => {
  const text = example('monotonic-parts').replace('relation owner', 'durable relation owner');
  expect(await certify(at(await stepsOf('monotonic-parts', text), 0))).toMatchObject({
    status: 'uncertified',
    problems: ['a crash could leave `owner` incomplete on disk'],
  });
});
