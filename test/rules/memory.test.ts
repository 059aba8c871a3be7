/** No rule makes a plan that grows where its original is bounded. */

import { afterAll, expect, test } from 'vitest';
import { at } from '../../src/base/assert.ts';
import { printProgram } from '../../src/language/ir/print/program.ts';
import type { Program } from '../../src/language/ir/program.ts';
import { baseRole } from '../../src/language/ir/schema.ts';
import { createSolver } from '../../src/proof/smt/solver.ts';
import { load } from '../engine/verify/support.ts';
import { certify, ruleNamed, steppingRules, stepsOf } from '../proof/certify/support/steps.ts';
import { excessGrowth } from '../support/growth.ts';
import { soak } from '../support/tiers.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

test('a protocol cannot keep facts in a relation of its own', async () => {
  const rule = ruleNamed('decouple/asymmetric');
  const step = at(await stepsOf(rule, load(at(rule.examples.fires, 0).program), solver), 0);
  const leak = 'relation leak(x: int)  leak(x) :- alarm(x)  persist leak';
  const leaking = printProgram(step.after).replace('role server {', `$& ${leak}`);
  expect((await certify(step, solver, leaking)).problems.join()).toContain('may grow for ever');
});

test('nor under the name of a counter that the protocol does not use', soak, async () => {
  const rule = ruleNamed('partition/partial');
  const step = at(await stepsOf(rule, load(at(rule.examples.fires, 0).program), solver), 0);
  const { argument } = step.witness;
  const name = argument.kind === 'protocol' && argument.barrier?.counters.coordinator.counted;
  const leak = `relation ${name}(c: client)  ${name}(c) :- client(c)  persist ${name}`;
  const leaking = printProgram(step.after).replace(`role ${step.witness.subject} {`, `$& ${leak}`);
  expect((await certify(step, solver, leaking)).problems.join()).toContain('may grow for ever');
});

/**
 * Lets a driver send one message on every client channel per command, with `value` in each integer
 * column. It replaces the workload of an example, which need not answer.
 */
function driven(program: Program, value: string): Program {
  const sent = program.channels.filter(({ from }) => from === 'client');
  const sends = sent.map(({ name, columns, to }) => {
    const args = columns.map(({ type }) => (type.kind === 'id' ? 'c' : value));
    return `${name}@s(${args.join(', ')}) :~ drive(c, id), ${baseRole(program, to)}(s)`;
  });
  return load(`${printProgram({ ...program, workload: null }).replaceAll(': client -> ', ': driver -> ')}
    role driver { ${sends.join('  ')}  driven@c(id) :~ drive(c, id) }
    channel drive(c: client, id: int): client -> driver
    channel driven(id: int): driver -> client
    workload { issue drive(me, id) to driver until driven(id) }`);
}

for (const rule of steppingRules) {
  // Few values keep the original bounded, and fresh ones expose state that is kept per value.
  test(`${rule.name} adds no growth to its examples`, soak, async () => {
    for (const { program } of rule.examples.fires) {
      const steps = await stepsOf(rule, load(program), solver);
      expect(steps).not.toEqual([]);
      for (const { before, after } of steps) {
        for (const value of ['id % 4', 'id']) {
          expect(excessGrowth(driven(before, value), driven(after, value), 150)).toEqual([]);
        }
      }
    }
  });
}
