/** Programs that once got a wrong plan (test/cases/wrong-plans), and their neighbours. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { rules } from '../../rules/index.ts';
import { fuseClauses } from '../../rules/normalize/fuse-clauses/rule.ts';
import { Prng } from '../../src/base/prng.ts';
import { printClause } from '../../src/language/ir/print/clause.ts';
import { printProgram } from '../../src/language/ir/print/program.ts';
import type { Program } from '../../src/language/ir/program.ts';
import { printChecked } from '../../src/language/syntax/round-trip.ts';
import type { Saturated } from '../../src/optimizer/rewrite/saturate.ts';
import { createSolver } from '../../src/proof/smt/solver.ts';
import { commandSet, load } from '../engine/verify/support.ts';
import { root } from '../support/files.ts';
import { shipped, shippedServiceNames } from '../support/protocols.ts';
import { soak } from '../support/tiers.ts';
import { search, searchSpellings, verifyTiny } from './support/apply-rules.ts';
import { choosing, planProgram, randomChoices } from './support/choose-plan.ts';
import { mutateProgram } from './support/random-programs.ts';
import { tinyProgram } from './support/tiny-programs.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

function textOf(name: string): string {
  return readFileSync(join(root, 'test/cases/wrong-plans', `${name}.ir`), 'utf8');
}

function searchWith(text: string, ...names: readonly string[]): Promise<Saturated> {
  const chosen = rules.filter(({ name }) => names.some((each) => name.endsWith(each)));
  return search(load(text), chosen, solver);
}

/** Returns one plan for each application of a rule, as loaded from its text. */
async function plansOf(text: string, ...names: readonly string[]): Promise<readonly Program[]> {
  const found = await searchWith(text, ...names);
  return [...found.applications.keys()].map((node) => planProgram(found, choosing(found, node)));
}

function clausesOf(plans: readonly Program[]): readonly string[] {
  const clauses = plans.flatMap(({ roles }) => roles.flatMap((role) => role.clauses));
  return [...new Set(clauses.map(printClause))];
}

/** A server that keeps `cell` and broadcasts `copy` with the given body. */
const broadcasting = (body: string, declarations = ''): string => `
role client external
role server {
  static allowed(k: int) { (1), (2) }
  relation cell(k: int, x: int)
  cell(k, x) :- put(k, x)
  persist cell
  copy@n(x) :~ ${body}, store(n)
}
role store[2] {
  got@c(x) :~ copy(x), client(c)
}
channel put(k: int, x: int): client -> server
channel get(k: int): client -> server
channel copy(x: int): server -> store
channel got(x: int): store -> client
${declarations}
`;

test.each(['internal-error', 'textbook-paxos-internal-error'])(
  'every rewrite in the search space of %s has an application',
  soak,
  async (name) => {
    const { space, applications } = await search(load(textOf(name)), rules, solver);
    const nodes = rules.flatMap((rule) => [...space.egraph.nodesWith(rule.name)]);
    expect(nodes.filter((node) => !applications.has(node))).toEqual([]);
  },
);

test('a cut that is proposed with two keys has an application for each', async () => {
  const { space, applications } = await searchWith(textOf('internal-error'), 'partition/partial');
  const nodes = [...space.egraph.nodesWith('partition/partial')];
  expect(nodes.length).toBeGreaterThan(2);
  expect(nodes.filter((node) => !applications.has(node))).toEqual([]);
});

describe('generated names', () => {
  test.each([
    ['param-captures-column', 'putRelayed@me(c, id, k, n2) :~ put(c, id, k, n2)'],
    [
      'command-outside-workload',
      'blockRelayed@me(c, id, user, limit2) :~ block(c, id, user, limit2)',
    ],
  ])('the relay of %s forwards every message', async (name, clause) => {
    expect(clausesOf(await plansOf(textOf(name), 'relay'))).toContain(clause);
  });

  test('a channel and a role avoid the names of functions and types', async () => {
    const taken = 'function copyForward(): int = 0  type serverCopySender';
    const [plan] = await plansOf(broadcasting('get(x)', taken), 'functional');
    expect(plan?.channels.at(-1)?.name).toBe('copyForward2');
    expect(plan?.roles.map(({ name }) => name)).toContain('serverCopySender2');
  });

  test('a text that means something else is an internal error', () => {
    const program = load(broadcasting('get(x)'));
    const parameters = [{ name: 'x', definition: { kind: 'int', value: 3 }, value: 3 } as const];
    expect(() => printChecked({ ...program, parameters })).toThrow(/same role `server`/);
  });

  test('every shipped protocol survives printing', () => {
    for (const name of shippedServiceNames()) expect(printChecked(shipped(name))).toContain('role');
  });

  test(
    'random plans of the shipped protocols and of random programs survive printing',
    soak,
    async () => {
      const prng = Prng.fromSeed(1);
      const random = Array.from({ length: 30 }, () =>
        mutateProgram(load(tinyProgram(prng)), 5, prng),
      );
      const texts = new Set<string>();
      for (const program of [...shippedServiceNames().map((name) => shipped(name)), ...random]) {
        const found = await search(program, rules, solver);
        const draw = randomChoices(found);
        // `planProgram` throws if the text differs from the plan.
        for (let left = 5; left > 0; left--)
          texts.add(printProgram(planProgram(found, draw(prng))));
      }
      expect(texts.size).toBeGreaterThan(80);
    },
  );
});

describe('partial operations and lookups', () => {
  const forwards = async (text: string): Promise<readonly string[]> =>
    clausesOf(await plansOf(text, 'functional', 'alias', 'join-rigid-last')).filter((each) =>
      /^\w+Forward\d*@/.test(each),
    );

  test.each([
    ['plan-divides-before-guard', 'put(c, id, k), bucket(1000000000 / k), !reserved(k)'],
    ['plan-scans-where-original-probes', 'put(c, id, k), hits(n, 1000000000 / k), k != 0'],
  ])('the cuts of %s keep the computed argument and its guard', async (name, body) => {
    const sent = await forwards(textOf(name));
    expect(sent.join('\n')).toContain(body);
    expect(sent.join('\n')).not.toMatch(/\bv\d/);
  });

  test.each([
    [
      'a table stays with the division that it guards',
      'get(k), allowed(k), cell(6 / k, x)',
      /\//,
      /allowed/,
    ],
    ['a condition stays with a sum that it guards', 'get(k), x = k + 1, k < 9', /\+/, /k < 9/],
    ['a lookup keeps its computed key', 'get(k), cell(k / 2, x)', /cell/, /cell\(k \/ 2/],
    [
      'a table stays with the lookup that it drives',
      'get(_), allowed(k), cell(k, x)',
      /cell/,
      /allowed/,
    ],
  ])('%s', async (_, body, operation, needed) => {
    const sent = (await forwards(broadcasting(body))).filter((each) => operation.test(each));
    expect(sent.length).toBeGreaterThan(0);
    for (const each of sent) expect(each).toMatch(needed);
  });

  test.each([
    ['', 'int', true],
    ['init last(7)', 'int', false],
    ['', 'max<int>', false],
  ])('a relation with `%s` and a column of %s is inlined: %s', async (init, type, isInlined) => {
    const text = broadcasting('last(x)').replace(
      'persist cell',
      `relation last(x: ${type})  ${init}  last(x) :- get(x)`,
    );
    const { report } = await searchSpellings(load(text), [fuseClauses], solver);
    expect((report.rules['normalize/fuse-clauses'] ?? 0) > 0).toBe(isInlined);
  });
});

describe('crashes', () => {
  test.each([
    ['k + 1', ['own-messages-stay']],
    ['k', []],
  ])('a partition sends to itself under the key %s only if it is its own', async (key, failed) => {
    const text = `
      role client external
      role front { put@s(c, k) :~ write(c, k), server(s) }
      role server {
        durable relation log(k: int)
        log(k) :- put(_, k)
        persist log
        hop@me(c, ${key}) :~ put(c, k)
        ok@c(k) :~ hop(c, k), !log(k)
      }
      channel write(c: client, k: int): client -> front
      channel put(c: client, k: int): front -> server
      channel hop(c: client, k: int): server -> server
      channel ok(k: int): server -> client`;
    const { declined } = await searchWith(text, 'co-hashing');
    const conditions = declined.filter(({ at }) => at === 'server').map((each) => each.condition);
    expect(conditions.filter((name) => name === 'own-messages-stay')).toEqual(failed);
  });

  test('a message to the own member does not outrun the flush of its tick', async () => {
    const found = await searchWith(textOf('own-message-outruns-flush'), 'mutually-independent');
    expect(found.declined.map(({ condition }) => condition)).toContain('own-messages-stay');
  });

  test.each([
    ['emptied', 'persist outbox(c, id) until stable outbox(c, id)'],
    ['kept', 'persist outbox'],
  ])('a reliable message from an outbox that is %s is not cut', async (_, persist) => {
    const text = textOf('outbox-loses-reliable-message').replace(/persist outbox.*/, persist);
    const { applications, declined } = await searchWith(text, 'functional');
    expect(applications.size).toBe(0);
    expect(declined.map(({ condition }) => condition)).toContain('may-be-lost');
  });

  test('the durable half of a member exposes no lost flush', soak, async () => {
    const text = textOf('part-restarts-alone');
    const plans = await plansOf(text, 'mutually-independent');
    const plan = plans.find(({ roles }) => roles.some(({ of }) => of === 'server'));
    const pools = [commandSet('visit(0, 1)', 'write(0, 2)', 'read(0, 3)', 'visit(0, 4)')];
    const scope = {
      crashes: 1,
      crashing: 'server 0',
      batchMax: 1,
      statesMax: 2e6,
      statesPerSearchMax: 2e6,
    };
    expect(plan && verifyTiny(load(text), plan, pools, scope).verdict).toBe('refines');
  });
});
