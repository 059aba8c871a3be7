/** The hand-written Paxos must be correct to serve as a performance baseline. */
import { expect, test } from 'vitest';
import { handwritten } from '../../../bench/handwritten/process.ts';
import { type Recorded, recordInputs } from '../../../bench/recorded-inputs.ts';
import { Prng } from '../../../src/base/prng.ts';
import {
  type BatchEvaluator,
  CompiledEvaluator,
  type EvaluatorFactory,
} from '../../../src/engine/exec/evaluator.ts';
import type { Outgoing } from '../../../src/engine/exec/node-state.ts';
import { keyOfFact } from '../../../src/engine/exec/value.ts';
import type { History } from '../../../src/engine/sim/history.ts';
import { checkLinearizable } from '../../../src/engine/verify/history/linearizability.ts';
import { observedOperations } from '../../../src/engine/verify/random/observed-history.ts';
import { baseline } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { FaultyCluster } from './support/faulty-cluster.ts';

const program = baseline();
const compiled: EvaluatorFactory = (code, me, recovered) =>
  new CompiledEvaluator(code, me, recovered);

/** Replays recorded inputs and returns the sorted messages of each batch. */
function sentBy(
  make: EvaluatorFactory,
  { process, batches }: Recorded,
): readonly (readonly string[])[] {
  const machine: BatchEvaluator = make(process.code, process.member, null);
  const textOf = ({ channel, destination, fact }: Outgoing): string =>
    `${channel}@${destination} ${keyOfFact(fact)}`;
  return batches.map((inputs) =>
    machine
      .evaluate(inputs)
      .ticks.flatMap(({ outbox }) => outbox.map(textOf))
      .sort(),
  );
}

function answersOf(history: History): readonly string[] {
  return history
    .filter(({ kind, command }) => kind === 'recv' && command !== null)
    .map(({ client, channel, fact }) => `${client} ${channel} ${keyOfFact(fact)}`);
}

function verdictOn(history: History): string {
  if (program.history === null) throw new Error('Paxos declares a history specification');
  return checkLinearizable(observedOperations(history, program.history)).kind;
}

test('a sequential workload gets the same answers and leader messages as with compiled code', () => {
  const options = { role: 'proposer', commands: 300, clients: 1 };
  const ours = recordInputs(program, { ...options, make: handwritten });
  const theirs = recordInputs(program, options);
  expect(answersOf(ours.history)).toHaveLength(300);
  expect(answersOf(ours.history)).toEqual(answersOf(theirs.history));
  expect(sentBy(handwritten, theirs)).toEqual(sentBy(compiled, theirs));
});

test('the history of concurrent clients is linearizable', () => {
  const { history } = recordInputs(program, {
    role: 'proposer',
    commands: 400,
    clients: 8,
    make: handwritten,
  });
  expect(answersOf(history)).toHaveLength(400);
  expect(verdictOn(history)).toBe('linearizable');
});

test.each([1, 2, 3, 4, 5, 6])(
  'the history is linearizable under loss, duplication, delay and restarts, with seed %i',
  (seed) => {
    const cluster = new FaultyCluster(program, handwritten, Prng.fromSeed(seed));
    cluster.run({ clients: 4, commands: 120, steps: 400_000 });
    expect(answersOf(cluster.history)).toHaveLength(120);
    expect(verdictOn(cluster.history)).toBe('linearizable');
    expect(cluster.restarts).toBeGreaterThan(3);
  },
);

test('the test detects an acceptor that loses its disk in a restart', soak, () => {
  const forgets: EvaluatorFactory = (code, me, recovered) =>
    handwritten(code, me, code.role === 'acceptor' ? null : recovered);
  const verdicts = Array.from({ length: 16 }, (_, seed) => {
    const cluster = new FaultyCluster(program, forgets, Prng.fromSeed(seed));
    cluster.run({ clients: 4, commands: 120, steps: 100_000 });
    return verdictOn(cluster.history);
  });
  expect(verdicts).toContain('violated');
});
