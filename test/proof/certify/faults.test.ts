/** A fault has the same meaning for the engine, the model checker, the rules and the proofs. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { at, defined } from '../../../src/base/assert.ts';
import { Machine } from '../../../src/engine/exec/machine.ts';
import { defaultDeployOptions, deploy } from '../../../src/engine/sim/deployment.ts';
import { defaultSimulationOptions, simulate } from '../../../src/engine/sim/simulate.ts';
import { optimize } from '../../../src/index.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { roleNamed } from '../../../src/language/ir/schema.ts';
import { derivedBy } from '../../../src/proof/certify/clause.ts';
import { claimLatticeLaws } from '../../../src/proof/certify/lattice-laws.ts';
import { Proof } from '../../../src/proof/certify/proof.ts';
import { certifyStep } from '../../../src/proof/certify/step.ts';
import type { Argument } from '../../../src/proof/certify/witness.ts';
import { uninterpreted } from '../../../src/proof/prove/encode/sorts.ts';
import { proveInvariants } from '../../../src/proof/prove/invariants/prove-invariants.ts';
import * as smt from '../../../src/proof/smt/build.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { intSort, namedSort } from '../../../src/proof/smt/sort.ts';
import { commandSet, load } from '../../engine/verify/support.ts';
import { verifyTiny } from '../../rules/support/apply-rules.ts';
import { root } from '../../support/files.ts';
import { soak } from '../../support/tiers.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const greatest = Number.MAX_SAFE_INTEGER;

const serverWith = (clauses: string, declarations = '') =>
  load(`${declarations}
function ignore(x: int): int = 1
role client external
role server {
  relation r(c: client, x: int)
  ${clauses}
}
channel ask(c: client, x: int): client -> server
channel out(x: int): server -> client
`);

test.each([
  'x + 1 - 1',
  '0 * (x * 2)',
  '-x - 1',
  'x / 3 + x % 3',
  'x / 0',
  'ignore(6 / x)',
  '(1, 6 % x).0',
  'min(x, 1) + max(x, 1)',
  'if x <= 0 then 1 else 6 / x',
  'if x > 0 && 6 / x > 1 then 1 else 2',
  'if x < 0 || 6 / x >= 3 then 1 else 2',
  'if defined(x + x) then 1 else 2',
])('the checker derives from `%s` what the engine does', async (expression) => {
  const program = serverWith(`out@c(${expression}) :~ ask(c, x)`);
  const role = defined(roleNamed(program, 'server'), 'declared');
  const { code } = at(deploy(program, defaultDeployOptions).processes, 0);
  const [client, result] = [smt.variable('c', namedSort('client')), smt.variable('y', intSort)];
  const proof = new Proof();
  for (const x of [-greatest, -7, 0, 2, greatest]) {
    const machine = new Machine(code, 0);
    machine.tick([{ kind: 'message', channel: 'ask', fact: [0, x] }]);
    const sent = machine.sent.map(({ fact }) => smt.equal(result, smt.integer(Number(fact[0]))));
    const derived = derivedBy(
      { program, role },
      at(role.clauses, 0),
      () => (fact) => smt.equalAll(fact, [client, smt.integer(x)]),
    );
    // The checker does not know the value of a quotient with a variable divisor.
    const quotient = uninterpreted('/', [smt.integer(6), smt.integer(x)], intSort);
    const known = x === 0 ? smt.truth : smt.equal(quotient, smt.integer(Math.floor(6 / x) + 0));
    const goal = smt.implies(known, smt.iff(derived([client, result]), smt.or(sent)));
    proof.claim({ lemma: 'test', title: `x = ${x}`, goal });
  }
  expect((await proof.discharge('test', solver)).problems).toEqual([]);
});

describe('a plan that answers where its original faults', () => {
  const answering = 'out@c(1) :~ ask(c, _)';
  const equivalent: Argument = { kind: 'equivalent' };
  const statusOf = async (clauses: string, argument: Argument, declarations = '') => {
    const witness = { subject: 'server', roles: {}, argument };
    const [before, after] = [
      serverWith(clauses, declarations),
      serverWith(answering, declarations),
    ];
    return (await certifyStep(before, after, witness, solver)).status;
  };
  const projecting = (value: string) => `r(c, ${value}) :- ask(c, x)  out@c(1) :~ r(c, _)`;

  test.each<[string, (value: string) => string, Argument]>([
    ['in an unread column', projecting, equivalent],
    ['in an unused binding', (value) => `out@c(1) :~ ask(c, x), y = ${value}`, equivalent],
    ['in an unused argument', (value) => `out@c(ignore(${value})) :~ ask(c, x)`, equivalent],
    ['in a tautology', (value) => `out@c(1) :~ ask(c, x), ${value} <= ${value}`, equivalent],
    [
      'in the negation of an empty relation',
      (value) => `r(c, x) :- ask(c, x), false  out@c(1) :~ ask(c, x), !r(c, ${value})`,
      { kind: 'dead-code', role: 'server', empty: ['r'], unread: ['r'] },
    ],
  ])('%s fails the checker and the model checker', async (_, clausesWith, argument) => {
    const commands = [commandSet('ask(0, 0)', `ask(0, ${greatest})`)];
    const verdictOf = (clauses: string) =>
      verifyTiny(serverWith(clauses), serverWith(answering), commands).verdict;
    for (const clauses of ['6 / x', '6 % x', 'x + 1', '1 / 0', 'single([x, x])'].map(clausesWith)) {
      const found = [await statusOf(clauses, argument), verdictOf(clauses)];
      expect(found, clauses).toEqual(['failed', 'violated']);
    }
    const total = clausesWith('x / 2');
    expect([await statusOf(total, argument), verdictOf(total)]).toEqual(['certified', 'refines']);
  });

  test.each(['f(x)', 'size(concat(str(x), "a"))'])('in `%s` fails the checker', async (value) => {
    const external = 'function f(x: int): int extern';
    expect(await statusOf(projecting(value), equivalent, external)).toBe('failed');
  });
});

test.each([
  'relation off(x: int)  out@c(1) :~ ask(c, x), !off(6 / x)',
  'r(c, 6 / x) :- ask(c, x)  out@c(1) :~ r(c, _)',
])('the optimizer proposes no step that drops the division of %s', soak, async (clauses) => {
  const waste = `static d(n: int) { (0), (1), (2), (3), (4), (5), (6), (7) }
    unread(x, a, b) :- ask(_, x), d(a), d(b)`;
  const workload = 'workload { issue ask(me, 5) to server until out(_) }';
  const text = printProgram(serverWith(`${clauses} ${waste}`, workload));
  const result = await optimize({ name: 'divides.ir', text });
  if (result.kind === 'err') throw new Error(result.error[0]?.message);
  const { ir, trace, declined } = result.value.document;
  expect(trace.map(({ rule }) => rule)).toContain('normalize/dead-code');
  expect(ir).toContain('6 / x');
  expect(declined.filter(({ condition }) => condition === 'certificate')).toEqual([]);
});

test('a merge that can fault has no laws', async () => {
  const problemsOf = async (test: string) => {
    const program = serverWith(
      'out@c(x) :~ ask(c, x)',
      `lattice least(a: int, b: int) = if ${test} then a else b`,
    );
    const proof = new Proof();
    const type = { kind: 'lattice', lattice: { kind: 'declared', name: 'least' } } as const;
    claimLatticeLaws(proof, { program, role: at(program.roles, 1) }, [type]);
    return (await proof.discharge('test', solver)).problems;
  };
  expect(await problemsOf('a < b')).toEqual([]);
  expect(await problemsOf('a - b < 0')).toEqual([expect.stringContaining('is defined')]);
});

test.each([
  ['x / 2', 'proved'],
  ['max<x>', 'proved'],
  ['count<x> default 0 over ask(c, _)', 'proved'],
  ['6 / x', 'not shown'],
  ['x - 1', 'not shown'],
  ['sum<x>', 'not shown'],
  ['count<x> default 1 / 0 over ask(c, _)', 'not shown'],
])('an invariant that needs a fact with `%s` is %s', async (value, kind) => {
  const clauses = `r(c, ${value}) :- ask(c, x), x <= 0  out@c(x) :~ ask(c, x), !r(c, _)`;
  const program = serverWith(clauses, 'invariant positive: out(x) => x > 0');
  expect(at(await proveInvariants(program, solver), 0).outcome.kind).toBe(kind);
});

test('the simulator reports a fault, and serves the other orders as a deployment does', () => {
  const text = readFileSync(join(root, 'test/cases/trust/skipped-fault.ir'), 'utf8');
  const program = load(text.replace('100, 2)', '100, id)').replace('/ items', '/ (items - 3)'));
  const result = simulate(program, { ...defaultSimulationOptions, faults: [], commands: 40 });
  expect(result).toMatchObject({
    fault: { message: 'division by zero', clause: 'shop.1' },
    unanswered: [3],
    figures: { answered: 39 },
  });
});
