/** `prove --invariants` distinguishes proved, model-checked and violated invariants. */

import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { soak } from '../../support/tiers.ts';
import { expectOneScreen, freshFolder, runProcess } from './support.ts';

const program = `role client external
role server {
  relation known(k: int, v: int)
  relation size(n: int)

  known(k, v) :- tell(_, _, k, v)
  persist known
  size(count<k>) :- known(k, _)
  said@c(id, k, v) :~ tell(c, id, k, _), known(k, v)
}
channel tell(c: client, id: int, k: int, v: int): client -> server
channel said(id: int, k: int, v: int): server -> client
invariant told: said(_, k, v) => tell(_, _, k, v)
invariant few: size(n) => n <= 2
invariant oneValue: known(k, v), known(k, w) => v == w
workload {
  issue tell(me, id, key, below(2)) to server until said(id, _, _)
  keys 2
  clients 2
}
`;

test(
  'an invariant without a proof is model-checked, and the result states the bounds',
  soak,
  async () => {
    freshFolder();
    writeFileSync('told.ir', program);
    const { status, out } = await runProcess(['prove', 'told.ir', '--invariants', '--json']);
    const [told, few, oneValue] = JSON.parse(out).obligations;
    expect(status).toBe(1);
    expect(told).toMatchObject({ lemma: 'told', kind: 'instance', verdict: 'proved' });
    expect(few).toMatchObject({ lemma: 'few', kind: 'run', verdict: 'unknown' });
    expect(few.claim).toContain('not violated in the runs with');
    expect(few.searched).toMatchObject({ commands: 2, complete: true });
    expect(oneValue).toMatchObject({ lemma: 'oneValue', kind: 'run', verdict: 'refuted' });
    expect(oneValue.claim).toContain('violated: known(');
  },
);

test('the text report begins with the verdict and lists what is not proved', soak, async () => {
  freshFolder();
  writeFileSync('told.ir', program);
  const { out } = await runProcess(['prove', 'told.ir', '--invariants']);
  expectOneScreen(out, /^\[refuted\] 1 of 3 declared invariants is violated in a run\.$/);
  expect(out).toMatch(/^ {2}Refuted +oneValue: /m);
  expect(out).toMatch(/^ {2}Not proved +few: /m);
});

test('a failed proof shows the clause, and the facts before and after it', async () => {
  freshFolder();
  writeFileSync(
    'stock.ir',
    `role client external
role shop sequential {
  init stock(3)
  stock(n - 1) :+ stock(n), buy(), n >= 0
  stock(n) :+ stock(n), !buy()
}
channel buy(): client -> shop
invariant neverOwes now: stock(n) => n >= 0
`,
  );
  const { status, out } = await runProcess(['prove', 'stock.ir', '--invariants']);
  expect(status).toBe(3);
  expect(out).toContain('neverOwes, at a shop with stock(-1)');
  expect(out).toContain('stock.ir:4  stock(n - 1) :+ stock(n), buy(), n >= 0');
  expect(out).toMatch(/Before +stock\(0\)\n +Input +buy\(\)\n +After +stock\(-1\)/);
});
