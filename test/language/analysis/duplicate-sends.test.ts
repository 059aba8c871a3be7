/** Tests whether partitioning duplicates messages. */

import { expect, test } from 'vitest';
import { messagesFollowKey } from '../../../src/language/analysis/partitioning/duplicate-sends.ts';
import { componentWithHeads, node, protocol, summarize, whole } from './support.ts';

const kept = 'relation r(x: int, y: int)\nr(x, y) :- in(x, y)\npersist r\n';

function check(clauses: string, flags: string, key: number): readonly string[] {
  const program = node(
    kept + clauses,
    `channel in(x: int, y: int): client -> node\nchannel out(x: int): node -> client ${flags}`,
  );
  return summarize(messagesFollowKey(whole(program), { in: [key], r: [key] }));
}

test('a message without the key may be sent by two partitions', () => {
  const send = 'out@c(x) :~ r(x, _), client(c)';
  expect(check(send, 'reliable bag', 1)).toEqual(['repeats: out']);
  expect(check(send, 'reliable bag', 0)).toEqual(['holds']);
});

test('duplicates to clients are harmless unless the channel is a bag', () => {
  expect(check('out@c(x) :~ r(x, _), client(c)', 'reliable', 1)).toEqual(['holds']);
});

test('all sending clauses must carry the key in the same column', () => {
  const both = 'out@c(x) :~ r(x, _), client(c)\nout@c(y) :~ r(_, y), client(c)';
  expect(check(both, 'reliable bag', 0)).toEqual(['repeats: out']);
});

test('requests to participants carry the command', () => {
  const requesting = componentWithHeads(protocol('voting'), 'leader', ['ask']);
  for (const key of [0, 1, 2])
    expect(summarize(messagesFollowKey(requesting, { req: [key] }))).toEqual(['holds']);
});
