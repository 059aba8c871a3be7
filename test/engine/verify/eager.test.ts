/** Eager delivery loses no history of the original. */
import { expect, test } from 'vitest';
import { checkPlan, commandSet } from './support.ts';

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

test('two messages that merge into one output can still share a tick', () => {
  // The negation disables eager delivery in the plan, so the plan has every history that the
  // original must match.
  const plan = program(', !never(x)');
  const found = checkPlan(program(''), plan, [commandSet('copy(0, 1)', 'ask(0)')], {
    crashes: 0,
    retries: 0,
  });
  expect(found.verdict).toBe('refines');
});
