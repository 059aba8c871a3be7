/**
 * Certificates for the passes that map messages, share relations, fuse roles or build a broadcast
 * tree, and for cuts that use the equations.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { equations, passes, rules } from '../../../rules/index.ts';
import { at, defined } from '../../../src/base/assert.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { passWitness } from '../../../src/optimizer/extract/step-witness.ts';
import { normalize } from '../../../src/optimizer/rewrite/normalize.ts';
import type { PassRule } from '../../../src/optimizer/rewrite/rule.ts';
import type { StepCertificate } from '../../../src/proof/certify/proof.ts';
import { certifyStep } from '../../../src/proof/certify/step.ts';
import type { Argument } from '../../../src/proof/certify/witness.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { commandSet, load } from '../../engine/verify/support.ts';
import { passPlanMutants } from '../../rules/broken-plans/passes.ts';
import { applyChanges, type Change } from '../../rules/broken-plans/plan.ts';
import { passMutants } from '../../rules/mutants/passes/all.ts';
import { serverAndStore } from '../../rules/mutants/passes/mutant.ts';
import { search, verifyTiny } from '../../rules/support/apply-rules.ts';
import { root } from '../../support/files.ts';
import { soak } from '../../support/tiers.ts';
import { type SingleStep, singleSteps } from './support/single-steps.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const names = [
  'fuse-roles',
  'share-definitions',
  'split-message',
  'push-selection',
  'push-semi-join',
  'push-projection',
  'broadcast-tree',
];

function pass(name: string, without = ''): PassRule {
  const rule = defined(
    passes.find((each) => each.name.endsWith(name)),
    'the pass exists',
  );
  return { ...rule, where: rule.where.filter((each) => each.name !== without) };
}

async function stepsOf(text: string, ...used: readonly PassRule[]): Promise<readonly SingleStep[]> {
  const { steps } = await normalize(load(text), { rules: used, solver });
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

async function exampleStep(name: string): Promise<SingleStep> {
  return at(await stepsOf(at(pass(name).examples.fires, 0).program, pass(name)), 0);
}

describe('correct steps are certified', () => {
  test.each(names)('the examples of %s', async (name) => {
    for (const { program } of pass(name).examples.fires) {
      await expectCertified(await stepsOf(program, pass(name)));
    }
  });

  const programs = [
    'alerts',
    'event-bus',
    'fan-out',
    'pipeline',
    'sessions',
    'telemetry',
    'ticker',
    'two-ledgers',
    'watch-list',
  ];
  for (const name of programs) {
    test(`the passes of ${name}.ir`, soak, async () => {
      const text = readFileSync(join(root, `test/data/programs/channels/${name}.ir`), 'utf8');
      await expectCertified(await stepsOf(text, ...names.map((each) => pass(each))));
    });
  }

  const wanted = 'static wanted(x: int, least: int) { (1, 1), (2, 3) }';
  test.each([
    [
      'a filter on an ordered channel, sent without an event',
      'push-selection',
      serverAndStore({
        server: 'copy@n(x) :~ seen(x), store(n)',
        store: 'got@c(x) :~ copy(x), x > 1, client(c)',
        flags: 'reliable ordered',
      }),
    ],
    [
      'a filter with a parameter that is named like a column',
      'push-selection',
      serverAndStore({
        copy: 'limit: int',
        server: 'copy@n(x) :~ put(_, x), store(n)',
        store: 'got@c(x) :~ copy(x), x < limit, client(c)',
        tail: 'param limit = 3',
      }),
    ],
    [
      'a filter on a channel that a role sends to itself',
      'push-selection',
      serverAndStore({
        server: 'again@me(x) :~ put(_, x)  copy@n(x) :~ again(x), x > 1, store(n)',
        tail: 'channel again(x: int): server -> server',
      }),
    ],
    [
      'a semi-join where one sender already reads the table',
      'push-semi-join',
      serverAndStore({
        server: `${wanted}  copy@n(x) :~ seen(x), store(n)  copy@n(x) :~ put(_, x), wanted(x, _), store(n)`,
        store: `${wanted}  got@c(x) :~ copy(x), wanted(x, y), x >= y, client(c)`,
      }),
    ],
    [
      'a computed column that is sent without an event',
      'push-projection',
      serverAndStore({
        copy: 'x: int, y: int',
        server: 'copy@n(x, hash(x)) :~ seen(x), store(n)',
        store: 'got@c(x) :~ copy(x, _), client(c)',
      }),
    ],
    [
      'senders of one kind each, without an event',
      'split-message',
      serverAndStore({
        copy: 'k: int, x: int',
        server: 'copy@n(0, x) :~ seen(x), store(n)  copy@n(1, count<x>) :~ seen(x), store(n)',
        store: 'got@c(x) :~ copy(0, x), client(c)  big@c(x) :~ copy(1, x), client(c)',
        tail: 'invariant told: ok(x) => copy(0, x)',
      }),
    ],
    [
      'durable relations with delays',
      'share-definitions',
      serverAndStore({
        server: `durable relation a(x: int)  a(x) :- put(_, x), x > 0  persist a
        durable relation b(x: int)  b(x) :- put(_, x), x > 0  persist b
        copy@n(x) :~ after 10 since b(x), stable a(x), stable b(x), store(n)`,
      }),
    ],
    [
      'a receiver with a disk, whose name is also a type',
      'fuse-roles',
      serverAndStore({
        server: 'passed@me(me) :~ get(_)',
        tail: `role back of server { durable relation log(b: back)  log(b) :- passed(b)  persist log }
        channel passed(b: back): server -> back`,
      }),
    ],
  ])('%s', async (_, name, text) => expectCertified(await stepsOf(text, pass(name))));

  test('a sender with a disk, whose receiver has no other input', async () => {
    const example = at(pass('fuse-roles').examples.fires, 0).program;
    const logging = 'durable relation log(x: int)  log(x) :- put(_, x)  passed@me';
    await expectCertified(await stepsOf(example.replace('passed@me', logging), pass('fuse-roles')));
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
    ({ rule, outcome }) =>
      names.some((name) => rule.endsWith(name)) && ['violated', 'stalls'].includes(outcome),
  );
  test.each(harmful)('$rule without $without', async ({ rule, without, program }) => {
    const statuses = [];
    for (const step of await stepsOf(program, pass(rule, without)))
      statuses.push((await certify(step)).status);
    expect(statuses.some((status) => status !== 'certified')).toBe(true);
  });

  test('push-projection keeps a column whose default supplies the groups', async () => {
    const text = serverAndStore({
      copy: 'x: int, n: int',
      server: `relation open(s: store, x: int)  open(s, 7) :- get(_), store(s)
        copy@s(x, count<y> default 0 over open(s, x)) :~ open(s, x), seen(y)`,
      store: 'got@c(x) :~ copy(x, _), client(c)',
    });
    expect(await stepsOf(text, pass('push-projection'))).toEqual([]);
    const step = at(await stepsOf(text, pass('push-projection', 'keeps-groups')), 0);
    expect(verifyTiny(step.before, step.after, [commandSet('get(0)')]).verdict).toBe('stalls');
    expect((await certify(step)).status).toBe('uncertified');
  });
});

describe('a wrong edit of the text after a step is not certified', () => {
  const mutants = passPlanMutants.filter(({ rule }) => names.some((name) => rule.endsWith(name)));
  for (const { rule, program, broken } of mutants) {
    test.each(broken)(`${rule}: %s`, soak, async (_, edits) => {
      const step = defined((await stepsOf(program, pass(rule))).at(-1), 'the pass applies');
      expect((await certify(step, ...edits)).status).not.toBe('certified');
    });
  }

  test.each<[string, string, ...Change]>([
    ['push-selection', 'the channel stops duplicating', 'server -> store', 'server -> store lossy'],
    [
      'push-selection',
      'the sender may divide by zero',
      'store(n), x > 1',
      'store(n), x > 1, 6 / (x - 2) < 7',
    ],
    ['push-projection', 'the channel may lose messages', 'store reliable', 'store lossy'],
    ['push-projection', 'the reader answers another value', 'got@c(x)', 'got@c(x + 1)'],
    [
      'split-message',
      'a reader gets both kinds',
      'entry(c, 1, x), sold',
      'entry(c, _, x), entryPaid(c, _, x), sold',
    ],
    [
      'share-definitions',
      'the kept relation has more facts',
      'seen(x) :- put(_, x)',
      'seen(x) :- put(_, x)  seen(x) :- get(_, x)',
    ],
    [
      'fuse-roles',
      'a local message arrives a tick later',
      'passed(c, x) :- put',
      'passed(c, x) :+ put',
    ],
    ['fuse-roles', 'a local message is kept', 'persist held', 'persist held  persist passed'],
    ['broadcast-tree', 'a branch forwards the greatest number first', 'min<', 'max<'],
    ['broadcast-tree', 'a branch never rests', /copyRests\(\) :\+.*/, ''],
    ['broadcast-tree', 'every branch serves every receiver', /,\s+ordinal\(to\) % 2 == branch/, ''],
    ['broadcast-tree', 'the route depends on the message', 'by (branch)', 'by (x)'],
    ['broadcast-tree', 'the counter is lost in a quiet tick', /copyTurn\(turn\) :\+.*/, ''],
    [
      'broadcast-tree',
      'the root broadcasts other messages',
      'copySaid(x) :- put(x)',
      'copySaid(x) :- put(x), x > 0',
    ],
  ])('%s: %s', async (name, _, from, to) => {
    expect((await certify(await exampleStep(name), [from, to])).status).not.toBe('certified');
  });
});

describe('the witness is not trusted', () => {
  const withArgument = (step: SingleStep, argument: Argument): SingleStep => ({
    ...step,
    witness: { ...step.witness, argument },
  });

  test('a filter that is too strict fails at the receiver, even if the sender applies it', async () => {
    const step = await exampleStep('push-selection');
    const where = [{ kind: 'bool', value: false }] as const;
    const silent = withArgument(step, {
      kind: 'mapping',
      channel: 'copy',
      images: [{ channel: 'copy', where }],
    });
    expect(await certify(silent, ['store(n), x > 1', 'store(n), false'])).toMatchObject({
      status: 'refuted',
      problems: ['refuted: the same `big` messages are sent'],
    });
  });

  test('a message cannot go on two channels', async () => {
    const step = await exampleStep('split-message');
    const images = ['entry', 'entryPaid'].map((channel) => ({ channel, where: [] }));
    const { problems } = await certify(
      withArgument(step, { kind: 'mapping', channel: 'entry', images }),
    );
    expect(problems).toContain('refuted: each `entry` message goes on at most one channel');
  });

  test('a relation cannot be justified by the one that replaces it', async () => {
    const text = (clauses: string): string =>
      serverAndStore({ server: `relation a(x: int)  a(x) :- put(_, x)  ${clauses}` });
    // `b` is always empty, but it would equal `a` if it held the facts of `a`.
    const before = load(
      text('relation b(x: int)  b(x) :- b(x), a(x)  copy@n(x) :~ b(x), store(n)'),
    );
    const after = load(text('copy@n(x) :~ a(x), store(n)'));
    const argument = { kind: 'sharing', role: 'server', removed: 'b', kept: 'a' } as const;
    const { status } = await certifyStep(
      before,
      after,
      { subject: null, roles: {}, argument },
      solver,
    );
    expect(status).not.toBe('certified');
  });
});

test('a step outside the argument is uncertified and names what is open', async () => {
  const text = serverAndStore({
    copy: 'x: max<int>',
    server: 'copy@n(x) :~ put(_, x), store(n)',
    store: 'got@c(x) :~ copy(x), x > 1, client(c)',
  });
  expect(await certify(at(await stepsOf(text, pass('push-selection')), 0))).toMatchObject({
    status: 'uncertified',
    problems: ['other `copy` messages may merge in its lattice columns'],
  });
});
