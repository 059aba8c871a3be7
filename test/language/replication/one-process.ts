import { expect } from 'vitest';
import { CompiledEvaluator } from '../../../src/engine/exec/evaluator.ts';
import type { NodeInput } from '../../../src/engine/exec/node-state.ts';
import type { Fact } from '../../../src/engine/exec/value.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { codeOf } from '../../engine/exec/role-runner.ts';

export interface OneProcess {
  readonly receive: (channel: string, ...fact: Fact) => readonly Fact[];
  readonly fire: (timer: string) => readonly Fact[];
  readonly expireAll: () => readonly Fact[];
}

/** Runs one process. Each function returns the facts that it has sent on the `watched` channel. */
export function processOf(program: Program, role: string, watched: string, me = 0): OneProcess {
  const evaluator = new CompiledEvaluator(codeOf(program, role), me, null);
  const run = (...inputs: readonly NodeInput[]): readonly Fact[] => {
    const { ticks, fault } = evaluator.evaluate(inputs, 10_000);
    expect(fault).toBeNull();
    const sent = ticks.flatMap(({ outbox }) => outbox);
    return sent.filter(({ channel }) => channel === watched).map(({ fact }) => fact);
  };
  run();
  return {
    receive: (channel: string, ...fact: Fact) => run({ kind: 'message', channel, fact }),
    fire: (timer: string) => run({ kind: 'timer', timer }),
    expireAll: () =>
      run(...evaluator.newlyArmed().map((each) => ({ kind: 'expiry', ...each }) as const)),
  };
}
