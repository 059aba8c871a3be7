/** On an `ordered` channel, a tick's messages are sorted, so no rewrite can change their order. */
import { expect, test } from 'vitest';
import { CompiledEvaluator } from '../../../src/engine/exec/evaluator.ts';
import { codeOf, message, printOutgoing, programOf, runnerOf } from './role-runner.ts';

const program = programOf(`
role client external
role n {
  static step(d: int) { (1), (2) }
  out@c(x + 9) :~ ping(c, x)
  out@c(x - d) :~ ping(c, x), step(d)
}
channel ping(c: client, x: int): client -> n
channel out(x: int): n -> client ordered
`);

const inputs = [message('ping', 0, 20), message('ping', 0, 10)];
const sent = (...values: readonly number[]): readonly string[] => values.map((x) => `out@0(${x})`);

test('the messages of a full tick are sorted', () => {
  expect(runnerOf(program, 'n').tick(...inputs)).toEqual(sent(8, 9, 18, 19, 29));
});

test('on the fast path, the messages of each input are sorted separately', () => {
  const machine = new CompiledEvaluator(codeOf(program, 'n'), 0, null);
  machine.evaluate([]);
  const outbox = machine.evaluate(inputs).ticks.flatMap((tick) => tick.outbox);
  expect(outbox.map(printOutgoing)).toEqual(sent(18, 19, 29, 8, 9, 19));
});
