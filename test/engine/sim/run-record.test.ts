/** The steps and states that sequence diagrams are drawn from. */

import { expect, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import { defaultDeployOptions, deploy } from '../../../src/engine/sim/deployment.ts';
import { faultNames, harshFaultRates } from '../../../src/engine/sim/faults.ts';
import { type RunRecord, RunRecorder } from '../../../src/engine/sim/run-record.ts';
import { defaultSimulationOptions, simulate } from '../../../src/engine/sim/simulate.ts';
import { printFact } from '../../../src/engine/sim/trace.ts';
import { defaultVerifyOptions, verify } from '../../../src/engine/verify/verify.ts';
import { roleNamed, shownColumns } from '../../../src/language/ir/schema.ts';
import { programOf, shipped } from '../../support/protocols.ts';

function finalFacts({ initial, steps }: RunRecord, node: string): readonly string[] {
  const facts = new Set(initial?.[node]);
  for (const { added = [], removed = [] } of steps.filter((step) => step.node === node)) {
    for (const fact of removed) expect(facts.delete(fact)).toBe(true);
    for (const fact of added) facts.add(fact);
  }
  return [...facts].sort();
}

const seed = 3;

test(`recording changes nothing, and its changes add up to the final states (seed ${seed})`, () => {
  const program = shipped('paxos');
  const faults = { faults: faultNames, rates: harshFaultRates };
  const options = { ...defaultSimulationOptions, ...faults, seed, commands: 10 };
  const last = new Map<string, () => readonly string[]>();
  const plain = simulate(program, {
    ...options,
    onTick: ({ name, role }, machine) =>
      last.set(name, () =>
        (roleNamed(program, role)?.relations ?? []).flatMap(({ name, columns }, slot) =>
          (machine.save().carried[slot]?.values() ?? []).map((f) =>
            printFact(name, f, shownColumns(program, name, columns)),
          ),
        ),
      ),
  });
  const recorded = simulate(program, { ...options, records: true });
  expect({ ...recorded, run: null }).toEqual(plain);
  const run = defined(recorded.run, 'a record');
  const count = (kind: string): number => run.steps.filter((step) => step.kind === kind).length;
  expect([count('receive'), count('lost')]).toEqual([plain.figures.delivered, plain.figures.lost]);
  const duplicates = run.steps.filter(({ isDuplicate }) => isDuplicate).length;
  expect(duplicates).toBeLessThanOrEqual(plain.figures.duplicated);
  expect(Math.min(count('crash'), count('isolate'), duplicates)).toBeGreaterThan(0);
  expect(run.nodes.filter((node) => !last.has(node) && !/^client:\d$/.test(node))).toEqual([]);
  for (const [node, facts] of last) expect(finalFacts(run, node)).toEqual(facts().toSorted());
  for (const [at, { cause, from }] of run.steps.entries()) {
    if (cause !== undefined) expect([cause < at, run.steps[cause]?.node]).toEqual([true, from]);
  }
});

test('a long run keeps its last steps, with their causes renumbered', () => {
  const recorder = new RunRecorder(deploy(shipped('voting'), defaultDeployOptions), 3);
  for (let at = 0; at < 10; at++) {
    recorder.add({ kind: 'receive', node: 'leader', name: `m${at}`, cause: at - 1 });
  }
  const { omitted, steps } = recorder.finish();
  expect([omitted, ...steps.map(({ name, cause }) => `${name} ${cause}`)]).toEqual([
    7,
    'm7 undefined',
    'm8 0',
    'm9 1',
  ]);
});

test('a counterexample of the model checker has the messages and the states', () => {
  const text = `
    role client external
    role server {
      relation seen(id: int)
      seen(id) :+ ask(_, id)
      persist seen
      again@c(id) :~ ask(c, id), seen(id)
      fresh@c(id) :~ ask(c, id), !seen(id)
    }
    channel ask(c: client, id: int): client -> server
    channel again(id: int): server -> client
    channel fresh(id: int): server -> client bag
    invariant steady: again@c(id), seen(other) => id == other`;
  const program = programOf({ name: 'a.ir', text });
  const options = { ...defaultVerifyOptions, seeds: 0, comparedSeeds: 0 };
  const { run } = defined(verify(program, program, options).counterexample, 'a violation');
  expect(run.steps[0]).toMatchObject({ kind: 'receive', node: 'server', from: 'client:0' });
  expect(run.steps[1]).toMatchObject({ node: 'client:0', name: 'fresh', from: 'server', cause: 0 });
  expect(finalFacts(run, 'server')).toHaveLength(2);
});
