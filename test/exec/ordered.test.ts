/** The order of messages within one tick is that of their columns, so that no rewrite of a clause can change it. */
import { expect, test } from 'vitest';
import { Machine } from '../../src/runtime/machine.ts';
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

test('of a whole tick', () => {
  expect(runnerOf(program, 'n').tick(...inputs)).toEqual(sent(8, 9, 18, 19, 29));
});

test('of messages that have a tick each', () => {
  const machine = new Machine(codeOf(program, 'n'), 0, null);
  machine.react([]);
  const outbox = machine.react(inputs).ticks.flatMap((tick) => tick.outbox);
  expect(outbox.map(printOutgoing)).toEqual(sent(18, 19, 29, 8, 9, 19));
});
