/** Compares the two engines, tick by tick, on a shipped protocol and on its plan. */

import { expect } from 'vitest';
import { Prng } from '../../../../src/base/prng.ts';
import type { EvaluatorFactory, TickOutcome } from '../../../../src/engine/exec/evaluator.ts';
import type { NodeInput } from '../../../../src/engine/exec/node-state.ts';
import { optimize } from '../../../../src/index.ts';
import type { Program } from '../../../../src/language/ir/program.ts';
import { FaultyCluster } from '../../../engine/exec/support/faulty-cluster.ts';
import { programOf, shipped, shippedSource } from '../../../support/protocols.ts';
import { expectSameEffects } from './compare.ts';
import { addRandomRuns } from './random-inputs.ts';
import { type Case, Script } from './scripts.ts';

/** The protocols for consensus and atomic commit. The other shipped protocols are stores. */
export const agreementProtocols: readonly string[] = [
  '2pc',
  '2pc-recovery',
  'paxos',
  'raft',
  'voting',
];

export const seed = 1;
const clients = 3;

/** Records each process. It delays some inputs, so that ticks have batches of several. */
function recorder(its: Case, prng: Prng): EvaluatorFactory {
  // A delayed input waits for the next one. Nothing resends a reliable message, so none may come.
  const isReliable = (input: NodeInput): boolean =>
    input.kind === 'message' &&
    its.program.channels.some(({ name, flags }) => name === input.channel && !flags.lossy);
  return (code, me, disk) => {
    const script = new Script(its, code, { me, clients, disk });
    let waiting: readonly NodeInput[] = [];
    const evaluate = (inputs: readonly NodeInput[]) => {
      const ticks: TickOutcome[] = [];
      waiting = [...waiting, ...inputs];
      const mayWait = inputs.length > 0 && !code.isSequential && !inputs.some(isReliable);
      if (mayWait && prng.chance(0.1)) return { ticks, skipped: [], fault: null };
      do {
        const effects = script.tick(waiting);
        if (effects.fault !== null) return effects;
        ticks.push(...effects.ticks);
        waiting = [];
      } while (!script.machine.settled);
      return { ticks, skipped: [], fault: null };
    };
    return {
      evaluate,
      durableFacts: () => script.inspect(),
      newlyArmed: () => [],
      isArmed: () => false,
    };
  };
}

export async function expectEnginesToAgree(name: string): Promise<void> {
  const optimized = await optimize(shippedSource(name));
  if (optimized.kind === 'err') throw new Error(`${name} has no plan`);
  const plan = programOf({ name: 'plan.ir', text: optimized.value.document.ir });
  await expectSameTicks(name, [shipped(name), plan]);
}

export async function expectSameTicks(name: string, programs: readonly Program[]): Promise<void> {
  const prng = Prng.fromSeed(seed);
  const cases = programs.map((program): Case => ({ name, program, scripts: [] }));
  for (const its of cases) {
    let answers = 0;
    for (let run = 0; run < 5; run++) {
      const cluster = new FaultyCluster(its.program, recorder(its, prng), prng.split());
      cluster.run({ clients, commands: 60, steps: 20_000 });
      answers += cluster.history.filter(({ kind }) => kind !== 'send').length;
    }
    expect(answers).toBeGreaterThan(10);
    // These inputs reach states that no run of the protocol does.
    addRandomRuns(its, 10, prng);
  }
  expect(await expectSameEffects(cases)).toBeGreaterThan(500);
}
