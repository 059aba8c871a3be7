/** Inputs for single processes of Paxos. */
import { defined } from '../../src/base/assert.ts';
import { CompiledEvaluator } from '../../src/engine/exec/evaluator.ts';
import type { Value } from '../../src/engine/exec/value.ts';
import type { Program } from '../../src/language/ir/program.ts';
import { codeOf, message } from '../engine/exec/role-runner.ts';

/**
 * Returns the value that the log carries for a put of client 0. The compiler chooses its form, so
 * it is taken from a proposer that forwards the put to its leader.
 */
export function loggedPut(paxos: Program, id: number): Value {
  const follower = new CompiledEvaluator(codeOf(paxos, 'proposer'), 0, null);
  follower.evaluate([]);
  follower.evaluate([message('heartbeat', 1, 1)]);
  const { ticks } = follower.evaluate([message('put', 0, id, 5, `x${id}`)]);
  const relayed = ticks.flatMap(({ outbox }) => outbox).find((each) => each.channel === 'relayed');
  return defined(relayed?.fact[0], 'a follower forwards a put');
}
