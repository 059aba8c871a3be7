/** Every plan that extraction could choose loads, and refines its program without faults. */
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../rules/index.ts';
import { Prng } from '../../src/base/prng.ts';
import { printProgram } from '../../src/language/ir/print/program.ts';
import { createSolver } from '../../src/proof/smt/solver.ts';
import { load } from '../engine/verify/support.ts';
import { soak } from '../support/tiers.ts';
import { search } from './support/apply-rules.ts';
import { planProgram, randomChoices } from './support/choose-plan.ts';
import { expectRandomPlansToRefine } from './support/random-plans.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

test('random plans refine their programs', soak, () => expectRandomPlansToRefine(0, solver));

const regression = (server: string): string => `
role client external
role front {
  put@s(c, k) :~ write(c, k), server(s)
}
role server {
  relation seen(k: int)
  ${server}
}
role store[2] {
  back@s(k) :~ copy(k), server(s)
  back@s(k) :~ log(k), server(s)
}
channel write(c: client, k: int): client -> front reliable
channel put(c: client, k: int): front -> server reliable
channel ok(k: int): server -> client
channel copy(k: int): server -> store reliable
channel log(k: int): server -> store reliable
channel back(k: int): store -> server reliable
`;

test.each([
  [
    'two cuts with one tail have a forward each',
    'copy@n(k) :~ put(_, k), store(n)  log@n(k) :~ put(_, k), store(n)  ok@c(k) :~ put(c, k)',
  ],
  [
    'a channel without readers is assigned to some component',
    'seen(k) :- put(_, k)  persist seen  ok@c(k) :~ put(c, k), seen(k)',
  ],
])('every plan loads: %s', async (_, server) => {
  const saturated = await search(load(regression(server)), rules, solver);
  const draw = randomChoices(saturated);
  const prng = Prng.fromSeed(3);
  const texts = new Set(
    Array.from({ length: 60 }, () => printProgram(planProgram(saturated, draw(prng)))),
  );
  expect(texts.size).toBeGreaterThan(3);
});
