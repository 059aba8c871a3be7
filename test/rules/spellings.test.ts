/** Programs whose gain once depended on how they are written, and the rules that now find it. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { publishedModel } from '../../cost-models/index.ts';
import { decoupleAsymmetricPartitioned } from '../../rules/decouple/asymmetric-partitioned/rule.ts';
import { deadCode } from '../../rules/normalize/dead-code/rule.ts';
import { edgeTrigger } from '../../rules/normalize/edge-trigger/rule.ts';
import { partitionPartial } from '../../rules/partition/partial/rule.ts';
import { at } from '../../src/base/assert.ts';
import { optimize } from '../../src/index.ts';
import { printProgram } from '../../src/language/ir/print/program.ts';
import type { PlanDocument } from '../../src/language/plan/document.ts';
import { certifyStep } from '../../src/proof/certify/step.ts';
import type { Argument } from '../../src/proof/certify/witness.ts';
import { createSolver } from '../../src/proof/smt/solver.ts';
import { checkPlan, commandSet, load } from '../engine/verify/support.ts';
import { certify, stepsOf } from '../proof/certify/support/steps.ts';
import { root } from '../support/files.ts';
import { soak } from '../support/tiers.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const caseText = (name: string): string =>
  readFileSync(join(root, 'test/cases/spelling', `${name}.ir`), 'utf8');

async function planOf(
  text: string,
  machinesMax: number | null,
  fixed = false,
): Promise<PlanDocument> {
  const functions = { decrypt: (x: unknown) => `${x}`, encrypt: (x: unknown) => `${x}` };
  const options = { model: publishedModel, machinesMax, functions, fixed };
  const result = await optimize({ name: 'case.ir', text }, options);
  if (result.kind === 'err') throw new Error(result.error[0]?.message);
  expect(result.value.document.certificate.verdict).toBe('certified');
  return result.value.document;
}

const gainOf = ({ plan, original }: PlanDocument): number =>
  plan.predicted.throughput / original.predicted.throughput;

const rulesOf = ({ trace }: PlanDocument): readonly string[] => trace.map(({ rule }) => rule);

describe('the handed cases', () => {
  test('two independent halves with equal definitions are cut apart', async () => {
    const plan = await planOf(caseText('phase-order'), null);
    expect(rulesOf(plan)).toEqual(['decouple/mutually-independent']);
    expect(gainOf(plan)).toBeGreaterThan(1.8);
  });

  test('four groups are divided two and two', soak, async () => {
    const found = await planOf(caseText('four-groups'), 6);
    const byHand = await planOf(caseText('four-groups-by-hand'), 6);
    // The sampled workload is not quite even, so another pairing may be predicted higher.
    expect(rulesOf(found)).toEqual(['decouple/mutually-independent']);
    expect(found.plan.predicted.throughput).toBeGreaterThanOrEqual(
      byHand.original.predicted.throughput,
    );
  });

  test('a write-only relation does not prevent partitioning', soak, async () => {
    const plan = await planOf(caseText('write-only-relation'), 10);
    expect(rulesOf(plan)).toContain('normalize/dead-code');
    expect(plan.trace.at(-1)).toMatchObject({ rule: 'partition/co-hashing', at: 'replica' });
  });

  test('textbook Paxos gets twice its throughput', soak, async () => {
    const plan = await planOf(caseText('textbook-paxos'), 20);
    expect(rulesOf(plan)).toEqual(
      expect.arrayContaining(['normalize/slow-path', 'partition/sealing']),
    );
    expect(gainOf(plan)).toBeGreaterThan(2);
  });

  test.each([
    [
      'one channel for two watermarks',
      caseText('paxos-one-trim'),
      'decouple/asymmetric-partitioned',
    ],
    [
      'the helper `rival` inlined',
      caseText('paxos-one-trim')
        .replace(/^.*(relation|:-) rival.*\n/gm, '')
        .replace('rival(i, n) :-', 'seen(i, n) :-'),
      'normalize/name-events',
    ],
    ['a level-triggered commit', caseText('paxos-plain-commit'), 'normalize/edge-trigger'],
  ])('Paxos with %s', soak, async (_, text, rule) => {
    const plan = await planOf(text, 20);
    expect(rulesOf(plan)).toContain(rule);
    expect(gainOf(plan)).toBeGreaterThan(0.95 * 2.16);
  });
});

describe('a spelling that needs no cut', () => {
  const counter = `
role client external
role store sequential {
  relation last(n: int)
  relation audit(c: client, id: int, n: int)
  init last(0)
  last(n + 1) :+ take(_, _), last(n)
  last(n) :+ last(n), !take(_, _)
  taken@c(id, n) :~ take(c, id), last(n)
  ${[1, 2, 3, 4].map((each) => `audit(c, id, ${each}) :+ take(c, id)`).join('  ')}
  persist audit
}
channel take(c: client, id: int): client -> store
channel taken(id: int, n: int): store -> client
workload { issue take(me, id) to store until taken(id, _) }`;

  test('is a plan on the machines of the original', async () => {
    const plan = await planOf(counter, 4, true);
    expect(rulesOf(plan)).toEqual(['normalize/dead-code']);
    expect(plan.plan.machines).toBe(1);
    expect(gainOf(plan)).toBeGreaterThan(1.1);
    expect(plan.trace.at(-1)?.after.throughput).toBe(plan.plan.predicted.throughput);
  });

  test('is no reason to give up the buckets', soak, async () => {
    expect(rulesOf(await planOf(counter, 4))).toEqual(['partition/buckets']);
  });
});

describe('the checker refuses a wrong equation', () => {
  const statusOf = async (before: string, after: string, argument: Argument) =>
    (await certifyStep(load(before), load(after), { subject: null, roles: {}, argument }, solver))
      .status;

  const level = at(edgeTrigger.examples.fires, 1).program;
  const send = 'done@c(id) :~ chosen(id), client(c)';
  const edge = (guards: string, record = 'was(id) :+ chosen(id)'): string =>
    level.replace(send, `relation was(id: int)  ${record}  ${send}, ${guards}`);
  test.each([
    ['the right trigger', edge('vote(_, id), !was(id)'), true],
    ['no test of the record', edge('vote(_, id)'), false],
    ['a trigger that may be absent', edge('vote(c, id), !was(id)'), false],
    ['a record of other facts', edge('vote(_, id), !was(id)', 'was(id) :+ votes(id, _)'), false],
    [
      'a record that feeds itself',
      edge('vote(_, id), !was(id)', 'was(id) :+ chosen(id), !was(id)'),
      false,
    ],
    ['another threshold', edge('vote(_, id), !was(id)').replace('n >= 2', 'n >= 1'), false],
  ])('edge trigger: %s', async (_, after, isRight) => {
    const argument = { kind: 'triggered', role: 'server', channel: 'done', record: 'was' } as const;
    expect((await statusOf(level, after, argument)) === 'certified').toBe(isRight);
  });

  const stored = at(deadCode.examples.fires, 0).program;
  const without = stored.replace(/relation seen.*persist seen/, '');
  const readLater = (text: string): string =>
    text.replace('put(c, x)\n', 'put(c, x), !seen(x + 1)\n');
  test.each([
    ['a write-only relation', stored, without, { unread: ['seen'] }, true],
    ['a relation that a message reads', readLater(stored), without, { unread: ['seen'] }, false],
    ['a relation that is derived', readLater(stored), without, { empty: ['seen'] }, false],
    ['a disk', stored.replace('relation seen', 'durable $&'), without, { unread: ['seen'] }, false],
    [
      'a channel that clients send',
      stored,
      stored.replace('ok@c(x) :~ put(c, x)', ''),
      { empty: ['put'] },
      false,
    ],
  ])('dead code: %s', async (_, before, after, names, isRight) => {
    const argument = { kind: 'dead-code', role: 'server', empty: [], unread: [] } as const;
    const status = await statusOf(before, after, { ...argument, ...names });
    expect(status === 'certified').toBe(isRight);
  });
});

describe('barrier rounds', () => {
  const scope = {
    retries: 0,
    losses: 0,
    duplicates: 1,
    crashes: 1,
    statesMax: 300_000,
    statesPerSearchMax: 300_000,
  };
  /** Nothing answers `raise`, so a repeated one needs no round. */
  const silentRaise = at(partitionPartial.examples.fires, 0)
    .program.replace('  level@c(m) :~ raise(c, _), top(m)\n', '')
    .replace(
      'held@c(k, m) :~ raise(c, _), top(m), cell(k)',
      'held@c(k, 0) :~ put(c, k, _), cell(k)',
    );

  test('an input that is already stored starts no round', soak, async () => {
    const step = at(await stepsOf(partitionPartial, load(silentRaise), solver), 0);
    const text = printProgram(step.after);
    const filter = 'raiseFresh(x1, n) :- raise(x1, n), !raised(n)';
    expect(text).toContain(filter);
    expect((await certify(step, solver)).status).toBe('certified');
    const commands = [commandSet('up(0, 1)', 'write(0, 1, 0)')];
    expect(checkPlan(silentRaise, text, commands, scope).verdict).toBe('refines');
    // This filter also drops the messages that would raise the maximum.
    const wrong = text.replace(filter, 'raiseFresh(x1, n) :- raise(x1, n), !raised(_)');
    expect((await certify(step, solver, wrong)).status).toBe('failed');
  });

  test('the staying clauses may read a replicated input too', soak, async () => {
    const shared = at(decoupleAsymmetricPartitioned.examples.fires, 0).program.replace(
      'state@c(k) :~',
      `relation last(c: client)  last(c) :- raise(c, _)  persist last
       state@c(n) :~ ask(c), last(c), ranks(n)  $&`,
    );
    const workload = `workload { issue vote(me, id, 0) to front until told(id, _)  clients 8 }`;
    const fronts = shared.replace('role front', 'role front[4]');
    const { ir, trace } = await planOf(
      `${fronts}${workload.replace('to front', 'to any front')}`,
      9,
    );
    expect(trace.map(({ rule }) => rule)).toContain(decoupleAsymmetricPartitioned.name);
    expect(ir).toContain('last(c) :- raiseTaken(c, _)');
    const commands = [commandSet('up(0, 1)', 'ask(0)')];
    expect(checkPlan(fronts, ir, commands, { ...scope, duplicates: 0 }).verdict).toBe('refines');
  });

  test('the checker overrules a conservative condition', soak, async () => {
    const plan = await planOf(keptMaximum, 9);
    expect(rulesOf(plan)).toContain(partitionPartial.name);
    expect(plan.declined.map(({ condition }) => condition)).not.toContain('restored-alike');
    const commands = [commandSet('write(0, 1, 1)', 'write(0, 1, 0)')];
    expect(checkPlan(keptMaximum, plan.ir, commands, { ...scope, duplicates: 0 }).verdict).toBe(
      'refines',
    );
  });
});

/** The disk keeps the newest version of each key by a clause that `restored-alike` cannot judge. */
const keptMaximum = `
role client external
role front[4] {
  raise@s(n) :~ up(n), server(s)
  put@s(c, k, n) :~ write(c, k, n), server(s)
}
role server {
  relation closed(n: int)
  durable relation version(k: int, n: int)
  relation newest(k: int, n: int)
  closed(n) :- raise(n)
  persist closed
  version(k, n) :- put(_, k, n), !closed(n)
  newest(k, max<n>) :- version(k, n)
  version(k, n) :+ version(k, n), newest(k, n)
  done@c(k, m) :~ put(c, k, _), newest(k, m)
}
channel up(n: int): client -> front
channel write(c: client, k: int, n: int): client -> front
channel raise(n: int): front -> server
channel put(c: client, k: int, n: int): front -> server
channel done(k: int, n: int): server -> client
workload {
  issue write(me, id, 1) to any front until done(id, _)
  clients 8
}
`;
