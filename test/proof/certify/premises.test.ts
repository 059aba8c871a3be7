/** Certificates for partitionings that rely on column equations and functional dependencies. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { at, defined } from '../../../src/base/assert.ts';
import { type Keys, keyColumn } from '../../../src/language/ir/partition-key.ts';
import { inferredAbout } from '../../../src/optimizer/rewrite/inferred.ts';
import { type Inferred, parseWitness } from '../../../src/proof/certify/witness.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { load } from '../../engine/verify/support.ts';
import { root } from '../../support/files.ts';
import { soak } from '../../support/tiers.ts';
import type { SingleStep } from './support/single-steps.ts';
import { certify, ruleNamed, stepsOf } from './support/steps.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const store = (server: string, { sent = 'k, x', put = '', answer = '' } = {}): string => `
role client external
role front {
  put@s(c, ${sent}) :~ write(c, k, x), server(s)
  get@s(c, k) :~ read(c, k), server(s)
}
role server {
  durable relation cell(k: int, x: int)
  relation other(k: int, x: int)
  ${server}
}
channel write(c: client, k: int, x: int): client -> front
channel read(c: client, k: int): client -> front
channel put(c: client, k: int, x: int): front -> server ${put}
channel get(c: client, k: int): front -> server
channel answer(k: int, x: int): server -> client ${answer}
`;

async function stepOf(rule: string, text: string): Promise<SingleStep> {
  const steps = await stepsOf(ruleNamed(`partition/${rule}`), load(text), solver);
  return at(
    steps.filter(({ witness }) => witness.subject === 'server'),
    0,
  );
}

/** Partitions the server by hand. The witness has what the analysis infers, unless it is given. */
function partitioned(text: string, put: string, keys: Keys, given?: Inferred): SingleStep {
  const before = load(text);
  const routed = text
    .replace('role server', 'role server parts 2')
    .replace(/channel put.*/, `$& by (${put})`)
    .replace(/channel get.*/, '$& by (k)');
  const inferred = given ?? defined(inferredAbout(before, 'server'), 'something is inferred');
  const argument = { kind: 'partition', keys } as const;
  const witness = { subject: 'server', roles: {}, argument, inferred };
  return { rule: 'by hand', before, after: load(routed), witness };
}

const withoutPremises = ({ witness: { inferred: _, ...witness }, ...step }: SingleStep) => ({
  ...step,
  witness,
});

/** `answer` joins on the value, but `cell` is partitioned by its hash. */
const byHash = `cell(hash(x), x) :- put(_, _, x)  persist cell
  answer@c(k, x) :~ get(c, k), cell(k, x)
  answer@c(k, x) :~ put(c, _, x), stable cell(k, x)`;

describe('an equation between columns', () => {
  test('is proved by induction, and the step fails without it', async () => {
    const step = await stepOf('dependencies', store(byHash));
    const { status, assumptions, checks } = await certify(step, solver);
    expect({ status, assumptions }).toEqual({ status: 'certified', assumptions: [] });
    expect(checks.map(({ obligation }) => obligation.title)).toContain(
      '`k == hash(x)` holds in every `cell`',
    );
    expect((await certify(withoutPremises(step), solver)).status).toBe('failed');
    expect(parseWitness(JSON.parse(JSON.stringify(step.witness)))).toEqual({
      kind: 'ok',
      value: step.witness,
    });
  });

  const forwarded = `cell(k, x) :- put(_, k, x)  persist cell
    answer@c(k, x) :~ get(c, k), cell(k, x)
    answer@c(j, x) :~ put(c, _, x), cell(j, x)`;

  const hashed = store(forwarded, { sent: 'hash(x), x' });
  const hashOf = (column: number) =>
    ({ kind: 'call', function: 'hash', args: [keyColumn(column)] }) as const;
  const ofCell = { role: 'server', relation: 'cell', column: 0, value: hashOf(1) };
  const ofPut = { role: 'server', relation: 'put', column: 1, value: hashOf(2) };
  const ofWrite = { ...ofPut, role: 'front', relation: 'write' };

  test('is followed to the sender of a channel', soak, async () => {
    const step = partitioned(hashed, 'k', { cell: [0] });
    expect(await certify(step, solver)).toMatchObject({ status: 'certified', assumptions: [] });
  });

  test.each([
    [
      'another clause breaks it',
      hashed.replace('persist cell', '$& cell(k, k) :+ get(_, k)'),
      'cell',
    ],
    ['it is about the messages of clients', store(forwarded), 'put'],
  ])('is not trusted if %s', soak, async (_, text, relation) => {
    const inferred = { equations: [ofCell, ofPut, ofWrite], dependencies: [] };
    expect(await certify(partitioned(text, 'k', { cell: [0] }, inferred), solver)).toMatchObject({
      status: 'uncertified',
      problems: [`not proved: \`k == hash(x)\` holds in every \`${relation}\``],
    });
  });
});

describe('a declared dependency of a channel', () => {
  test('is listed as an assumption if stored facts inherit it', async () => {
    const text = readFileSync(join(root, 'test/cases/wrong-plans/declared-fd-trusted.ir'), 'utf8');
    expect(await certify(await stepOf('co-hashing', text), solver)).toMatchObject({
      status: 'certified',
      assumptions: ['`put` satisfies its declared dependency (user) -> (shelf)'],
    });
  });

  test('shows that two partitions never send the same message', soak, async () => {
    const server = `cell(k, x) :- put(_, k, x)  persist cell
      other(k, k) :- get(_, k)  persist other
      answer@c(0, x) :~ cell(k, x), other(k, _), client(c)`;
    const step = await stepOf('co-hashing', store(server, { put: 'fd (x -> k)', answer: 'bag' }));
    expect(await certify(step, solver)).toMatchObject({
      status: 'certified',
      assumptions: ['`put` satisfies its declared dependency (x) -> (k)'],
    });
  });
});

describe('a dependency within a tick', soak, () => {
  const step = (stored: string): SingleStep => {
    const text = store(`${stored}  answer@c(x, count<k>) :~ other(k, x), client(c)`, {
      put: 'fd (x -> k)',
    });
    const dependencies = [{ role: 'server', relation: 'other', from: [1], to: 0 }];
    return partitioned(text, 'k', { other: [0] }, { equations: [], dependencies });
  };

  test('is proved if the previous tick derives the whole relation', async () => {
    const { status } = await certify(step('other(k, x) :+ put(_, k, x)'), solver);
    expect(status).toBe('certified');
  });

  test('leaves the step uncertified if it has no induction step', async () => {
    const kept = step('other(k, x) :- put(_, k, x)  persist other');
    expect(await certify(kept, solver)).toMatchObject({
      status: 'uncertified',
      problems: ['not proved: `other` has the dependency (x) -> (k)'],
    });
  });
});

test('no dependency is inferred from a list of clients, which has several members', () => {
  const text = store(
    'relation asked(c: client)  asked(c) :- get(_, _), client(c)  answer@c(0, 0) :~ asked(c)',
  );
  expect(inferredAbout(load(text), 'server')).toBeNull();
});
