/** Every command rejects a declared lattice whose merge breaks the lattice laws. */
import { writeFileSync } from 'node:fs';
import { beforeEach, expect, test } from 'vitest';
import { freshFolder, run } from './support.ts';

beforeEach(() => {
  freshFolder();
});

const program = (merge: string): string => `lattice Last(a: int, b: int) = ${merge}
role client external
role node {
  relation r(x: Last)

  r(x) :- put(_, x)
  persist r
  told@c(x) :~ put(c, x), r(_)
}
channel put(c: client, x: int): client -> node
channel told(x: int): node -> client
workload {
  issue put(me, id) to node until told(id)
}
`;

test('a last-writer-wins merge is rejected with a counterexample', async () => {
  writeFileSync('last.ir', program('b'));
  for (const words of [
    ...['check', 'analyze', 'sim', 'verify', 'run'].map((command) => [command, 'last.ir']),
    ['last.ir', '--no-save'],
  ]) {
    const { status, err } = await run(...words);
    expect(status).toBe(2);
    expect(err).toContain("error[RW0001]: the merge of `Last` isn't commutative");
    expect(err).toContain('for example: Last(0, 1) = 1, but Last(1, 0) = 0');
    expect(err).toContain('last.ir:1:1');
  }
});

test('`sim` rejects a merge that only the solver refutes', async () => {
  writeFileSync('last.ir', program('if a * 7 == 8638 then a else max(a, b)'));
  const { status, err } = await run('sim', 'last.ir');
  expect(status).toBe(2);
  expect(err).toContain('Last(1234, ');
});

test('a maximum merge is accepted', async () => {
  writeFileSync('last.ir', program('if a > b then a else b'));
  expect((await run('check', 'last.ir')).status).toBe(0);
});

test('a law that the solver cannot decide is a warning', async () => {
  writeFileSync('last.ir', program('if hash(a) > hash(b) then a else b'));
  const { status, err } = await run('check', 'last.ir');
  expect(status).toBe(0);
  expect(err).toContain('warning[RW0002]: the merge of `Last` is not proved to be commutative');
});
