/** The proof is about the emitted text: each mutant of a proved program must fail it. */
import { afterAll, expect, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import { ok, type Result } from '../../../src/base/result.ts';
import { readClass } from '../../../src/frontends/lift/class/read.ts';
import { compareWithClass } from '../../../src/frontends/lift/differential.ts';
import { emitReplicated } from '../../../src/frontends/lift/emit/replicated.ts';
import { withOrder } from '../../../src/frontends/lift/order.ts';
import { proveLifted } from '../../../src/frontends/lift/proof/prove.ts';
import { synthesize } from '../../../src/frontends/lift/synthesize.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { otherClasses, shippedClasses } from './classes.ts';

const solver = createSolver();
afterAll(() => solver.dispose());

function value<T>(result: Result<T, unknown>): T {
  if (result.kind === 'err') throw new Error(JSON.stringify(result.error));
  return result.value;
}

function lifted(name: string, order?: string) {
  const source = [...shippedClasses, ...otherClasses].find((each) => each.name === name);
  const model = value(readClass(defined(source, 'the class exists')));
  const spec = value(order ? withOrder(model, order) : ok({ ...model, sorted: null }));
  const design = value(synthesize(spec, 600));
  return { spec, couplings: design.couplings, emitted: emitReplicated(spec, design) };
}

const [refuted, rejected] = [/is refuted/, /unexpected form/];

const mutants: readonly [string, string | undefined, [string | RegExp, string, RegExp][]][] = [
  [
    'add-wins-set.ts',
    'time, remove < add',
    [
      ['x: max<', 'x: min<', refuted],
      ['(time, false)', '(time + 1, false)', refuted],
      ['(time, true)', '(time, time != 987654)', refuted],
      ['itemsState(item, x)', 'itemsState("a", x)', refuted],
      ['(0, false)', '(0, true)', refuted],
      [/ {2}itemsState.*remove.*\n/, '', refuted],
      ['  persist itemsState\n', '', rejected],
      ['durable relation itemsState', 'relation itemsState', rejected],
      ['(k, x) in facts', '(k, x) in facts, x.1', rejected],
      ['// has(item)', 'itemsState(k, (0, true)) :- has(_, _, k)', /changes the state/],
    ],
  ],
  [
    'general-counter.ts',
    undefined,
    [
      ['req, -1)', 'req, 1)', refuted],
      ['(c, req, 1)', '(c, 0, 1)', rejected],
      ['sum<x, n, from>', 'sum<x, from>', rejected],
      ['default 0', 'default 1', rejected],
    ],
  ],
  [
    'Resettable',
    'time, increment < reset',
    [
      ['(time, 0, c', '(time, 2, c', refuted],
      ['rank) >', 'rank) <', rejected],
    ],
  ],
  [
    'Pages',
    undefined,
    [
      [/defined\(line \/ n\) == true,/, '', rejected],
      ['defined(line / n)', 'defined(line)', rejected],
      [/n != 0 && (size\(\w+\) > 0)/, '$1 && n != 0', /covers never divide by zero" is refuted/],
      ['if n == 0 then 0', 'if n == 0 then 0 * (1 / n)', /share never divide by zero" is refuted/],
    ],
  ],
  [
    'HighScores',
    undefined,
    [
      ['score > 0', 'score >= 0', refuted],
      [/(bestMember\(k\) :- .*)/, '$1, k != "z"', refuted],
    ],
  ],
];

test.each(mutants)('mutants of %s fail the proof', async (name, order, edits) => {
  const { spec, couplings, emitted } = lifted(name, order);
  expect((await proveLifted(solver, spec, emitted, couplings)).kind).toBe('ok');
  for (const [from, to, reason] of edits) {
    const text = emitted.text.replace(from, to);
    expect(await proveLifted(solver, spec, { ...emitted, text }, couplings), `${from}`).toEqual({
      kind: 'err',
      error: expect.stringMatching(reason),
    });
  }
});

test.each([
  ['a lost guard', /defined\(line \/ n\) == true,/, '', /a fault \(division by zero\)/],
  ['a wrong merge', 'x: min<', 'x: max<', /the reply/],
  ['gossip that loses facts', '(k, x) in facts', '(k, x) in facts, k != 2', /the reply/],
  ['a missing reply', ':~ stable addStored(c, req)', '$&, req != 1', /no reply/],
])('the comparison with the real class finds %s', (_, from, to, problem) => {
  const { spec, emitted } = lifted('Pages');
  expect(compareWithClass(spec, emitted).kind).toBe('ok');
  expect(
    compareWithClass(spec, { ...emitted, text: emitted.text.replace(from, to) }),
  ).toMatchObject({
    error: { code: 'LF0005', message: expect.stringMatching(problem) },
  });
});

test('a program is proved only for its own order', async () => {
  const { spec, couplings, emitted } = lifted('add-wins-set.ts', 'time, remove < add');
  for (const sorted of [null, { clock: 'time', ranking: ['add', 'remove'] }]) {
    expect(await proveLifted(solver, { ...spec, sorted }, emitted, couplings)).toEqual({
      kind: 'err',
      error: expect.stringMatching(refuted),
    });
  }
});
