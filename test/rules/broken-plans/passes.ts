/** Plan mutants for the whole-program passes: at least two for each, on its first example. */
import { passes } from '../../../rules/index.ts';
import { defined } from '../../../src/base/assert.ts';
import type { BrokenPlan } from './plan.ts';
import type { PlanMutants } from './refinements.ts';

const broken: Readonly<Record<string, readonly BrokenPlan[]>> = {
  'replicate/lattice': [
    [
      'gossip changes the value',
      [['(peer, x)', '(peer, x + 1)']],
      ['put(0, 1)', 'get(1)'],
      'violated',
    ],
    [
      'an empty replica does not answer',
      [['!best(replica, _)', '!best(_, _)']],
      ['put(0, 1)', 'get(1)'],
      'stalls',
    ],
  ],
  'normalize/carry-key': [
    [
      'the reply has another key',
      [['prepared@f(t, id)', 'prepared@f(t, id + 1)']],
      ['begin(0, 1)'],
      'stalls',
    ],
    [
      'the number goes in place of the key',
      [['prepare@s(t, id)', 'prepare@s(t, t)']],
      ['begin(0, 1)'],
      'stalls',
    ],
  ],
  'normalize/slow-path': [
    [
      'a waiting message is forgotten',
      [[/putWaiting\(.*\) :\+ putWaiting.*/, '']],
      ['write(0, 1, 1)'],
      'stalls',
    ],
    [
      'every message takes the fast path',
      [['put(x1, x2, x3), terms(x3)', 'put(x1, x2, x3)']],
      ['write(0, 1, 1)'],
      'stalls',
    ],
  ],
};

export const passPlanMutants: readonly PlanMutants[] = passes.map(({ name, examples }) => ({
  rule: name,
  program: defined(examples.fires[0], 'a rule has an example').program,
  scope: {},
  broken: defined(broken[name], `${name} has plan mutants`),
}));
