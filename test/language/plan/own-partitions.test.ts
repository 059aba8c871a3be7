/** A program may partition a role itself, and that role may have timers and initial facts. */
import { expect, test } from 'vitest';
import { planProblems } from '../../../src/language/plan/check.ts';
import { load } from '../../engine/verify/support.ts';

const program = (parts: string, route: string) =>
  load(`
role client external
role front { put@s(c, x) :~ write(c, x), server(s) }
role server ${parts} {
  relation floor(n: int)
  init floor(0)
  persist floor
  ok@c(x) :~ put(c, x), floor(n), x > n
}
channel write(c: client, x: int): client -> front
channel put(c: client, x: int): front -> server ${route}
channel ok(x: int): server -> client
`);

test('initial facts are a problem only in the partitions that a plan adds', () => {
  const partitioned = program('parts 2', 'by (x)');
  expect(planProblems(partitioned, partitioned)).toEqual([]);
  expect(planProblems(program('', ''), partitioned)).toContain(
    '`server` is partitioned, and each partition would start with `floor`',
  );
});
