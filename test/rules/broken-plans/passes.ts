/** Plan mutants for the whole-program passes: at least two for each, on its first example. */
import { passes } from '../../../rules/index.ts';
import { defined } from '../../../src/base/assert.ts';
import type { Scope } from '../../../src/engine/verify/model/scope.ts';
import { applyChanges, type BrokenPlan, type Change } from './plan.ts';
import type { PlanMutants } from './refinements.ts';

const broken: Readonly<Record<string, readonly BrokenPlan[]>> = {
  'normalize/grid-quorums': [
    [
      'one column is enough to cancel',
      [['nColumns >= 2', 'nColumns >= 1']],
      ['put(1)', 'cancel(1)'],
      'violated',
    ],
    [
      'votes are counted by member',
      [['x, ordinal(s) % 2) :- heard', 'x, ordinal(s)) :- heard']],
      ['put(1)'],
      'stalls',
    ],
  ],
  'normalize/flexible-quorums': [
    [
      'the rare phase keeps its old quorum size',
      [['n >= 3', 'n >= 2']],
      ['put(1)', 'cancel(1)'],
      'violated',
    ],
    [
      'the role gets one member too many',
      [['store[4]', 'store[5]']],
      ['put(1)', 'cancel(1)'],
      'violated',
    ],
  ],
  'normalize/fuse-roles': [
    [
      'the state of the fused component is not persisted',
      [['persist held', '']],
      ['put(0, 1)', 'put(0, 2)'],
      'violated',
    ],
    ['the fused component no longer answers', [[/done@b.*/, '']], ['put(0, 1)'], 'stalls'],
  ],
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
  'normalize/take-once': [
    [
      'only facts that were already seen count as new',
      [['!seenTold', 'seenTold']],
      ['put(1)', 'ask(0)'],
      'stalls',
    ],
    [
      'the received facts are not persisted',
      [[/persist seen\(.*/, '']],
      ['put(1)', 'ask(0)'],
      'stalls',
    ],
  ],
  'normalize/batch-messages': [
    ['the last item is left out', [['at + 1 <', 'at + 2 <']], ['put(1)'], 'stalls'],
    [
      'items are read from the wrong index',
      [[/get\(items, at,/g, 'get(items, 0,']],
      ['put(1)'],
      'stalls',
    ],
  ],
  'normalize/share-proxies': [
    ['a member never uses its own proxy', [[/copyVia@me.*/, '']], ['put(1)'], 'stalls'],
    [
      'a member falls back to its own proxy only when that is selected anyway',
      [['>= 1', '< 1']],
      ['put(1)'],
      'stalls',
    ],
  ],
  'normalize/ask-quorum': [
    [
      'the members outside the quorum are never contacted',
      [[/ {2}copy@s\(x\) :~ copyWary.*\n/, '']],
      ['put(1)'],
      'stalls',
    ],
    [
      'retransmissions are not detected',
      [['copyWary() :- tick(), open(x)\n', '\n']],
      ['put(1)'],
      'stalls',
    ],
    ['one member outside the quorum is left out', [['>= 2', '> 2']], ['put(1)'], 'stalls'],
    ['fewer members than a quorum are contacted', [['< 2', '< 1']], ['put(1)'], 'stalls'],
  ],
  'normalize/quorum-first': [
    [
      'deferred messages are never processed',
      [[/ {2}copyTaken\(x\) :- after.*\n/, '']],
      ['put(1)'],
      'stalls',
    ],
    [
      'deferred messages are not persisted',
      [[/ {2}copyHeld\(x\) :\+.*\n/, '']],
      ['put(1)'],
      'stalls',
    ],
    [
      'every second message is neither deferred nor processed',
      [[/(copyHeld\(x\) :- .*)>= 1/, '$1> 1']],
      ['put(1)'],
      'stalls',
    ],
  ],
};

/** Additions to an example that make the mutants visible to clients. */
const extraOutputs: Readonly<Record<string, readonly Change[]>> = {
  'normalize/share-proxies': [['front -> client', 'front -> client reliable']],
  'normalize/quorum-first': [
    ['got@f(me, x)', 'each@c(me, x) :~ copy(x), client(c)  got@f(me, x)'],
    ['channel ok', 'channel each(s: store, x: int): store -> client\nchannel ok'],
  ],
};

const wide = { statesMax: 400_000, statesPerSearchMax: 200_000 };

const scopes: Readonly<Record<string, Partial<Scope>>> = {
  'normalize/grid-quorums': wide,
  'normalize/flexible-quorums': wide,
  'normalize/share-proxies': { ...wide, crashes: 1, crashing: 'front 1' },
  // With three firings and two duplicates, showing that the original is live takes minutes.
  'normalize/ask-quorum': { ...wide, crashes: 1, levels: 2 },
  'normalize/quorum-first': { statesMax: 50_000, statesPerSearchMax: 50_000 },
};

export const passPlanMutants: readonly PlanMutants[] = passes.map(({ name, examples }) => ({
  rule: name,
  program: applyChanges(
    defined(examples.fires[0], 'a rule has an example').program,
    extraOutputs[name] ?? [],
  ),
  scope: scopes[name] ?? {},
  broken: defined(broken[name], `${name} has plan mutants`),
}));
