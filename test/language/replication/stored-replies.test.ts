/** A retry gets the first reply to its request, whatever replies its client has stored before. */

import { expect, test } from 'vitest';
import { CompiledEvaluator } from '../../../src/engine/exec/evaluator.ts';
import { codeOf, programOf } from '../../engine/exec/role-runner.ts';

/** `wait` is answered later, by each `ring`. */
const text = `
role client external
role n sequential {
  relation waiting(c: client, id: int) key (c)

  now@c(id) :~ ping(c, id)
  waiting(c, id) :+ wait(c, id)
  waiting(c, id) :+ waiting(c, id), !wait(c, _)
  rung@c(id, x) :~ ring(x), waiting(c, id)
}
channel ping(c: client, id: int): client -> n once
channel wait(c: client, id: int): client -> n once
channel ring(x: int): client -> n
channel now(id: int): n -> client
channel rung(id: int, x: int): n -> client
`;

function started(): (channel: string, ...fact: readonly number[]) => readonly string[] {
  const evaluator = new CompiledEvaluator(codeOf(programOf(text), 'n'), 0, null);
  return (channel, ...fact) => {
    const { ticks } = evaluator.evaluate([{ kind: 'message', channel, fact }]);
    return ticks.flatMap(({ outbox }) => outbox.map((each) => `${each.channel} ${each.fact}`));
  };
}

test('an older reply neither answers a retry nor keeps a late reply from being stored', () => {
  const send = started();
  send('wait', 0, 1);
  expect(send('ring', 10)).toEqual(['rung 1,10']);
  expect(send('ping', 0, 2)).toEqual(['now 2']);
  expect(send('ping', 0, 2)).toEqual(['now 2']);
  expect(send('wait', 0, 1)).toEqual(['session_error 1,expired']);

  send('wait', 0, 3);
  expect(send('wait', 0, 3)).toEqual([]);
  send('ring', 30);
  send('ring', 31);
  expect(send('wait', 0, 3)).toEqual(['rung 3,30']);
});

test('`session_ack` drops the replies up to its request, which is still not executed again', () => {
  const send = started();
  send('wait', 0, 1);
  send('ring', 10);
  send('ping', 1, 1);
  send('session_ack', 0, 0);
  expect(send('wait', 0, 1)).toEqual(['rung 1,10']);
  send('session_ack', 0, 1);
  expect(send('wait', 0, 1)).toEqual([]);
  expect(send('ping', 1, 1)).toEqual(['now 1']);

  send('ping', 0, 2);
  send('session_ack', 0, 1);
  expect(send('ping', 0, 2)).toEqual(['now 2']);
  send('session_ack', 0, 2);
  expect(send('ping', 0, 2)).toEqual([]);
});
