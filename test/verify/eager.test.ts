/** Which messages may be taken as soon as they are sent. */
import { expect, test } from 'vitest';
import { judge, pool } from './judge.ts';

const program = (more: string): string => `
role client external
role store {
  relation never(x: int)
  big@c(x) :~ copy(c, x)${more}
  big@c(1) :~ ask(c)
}
channel copy(c: client, x: int): client -> store reliable
channel ask(c: client): client -> store reliable
channel big(x: int): store -> client reliable bag
`;

test('two messages that lead to one in the same tick may be taken together', () => {
  // Nothing is taken at once there, so it shows what the original must show as well.
  const plan = program(', !never(x)');
  const found = judge(program(''), plan, [pool('copy(0, 1)', 'ask(0)')], {
    crashes: 0,
    retries: 0,
  });
  expect(found.verdict).toBe('refines');
});
