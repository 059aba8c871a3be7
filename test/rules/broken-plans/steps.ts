/** What each rule of whole programs makes of its first example, broken in at least two ways. */
import { programRules } from '../../../rules/normalize/index.ts';
import { defined } from '../../../src/base/assert.ts';
import type { Scope } from '../../../src/verify/model/scope.ts';
import type { BrokenCut } from './cuts.ts';
import { type BrokenPlan, type Change, changed } from './plan.ts';

const broken: Readonly<Record<string, readonly BrokenPlan[]>> = {
  'normalize/grid-quorums': [
    [
      'one column is enough to call off',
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
      'the rare phase waits for as few as before',
      [['n >= 3', 'n >= 2']],
      ['put(1)', 'cancel(1)'],
      'violated',
    ],
    ['two members more', [['store[4]', 'store[5]']], ['put(1)', 'cancel(1)'], 'violated'],
  ],
  'normalize/fuse-roles': [
    [
      'what the part kept does not last',
      [['persist held', '']],
      ['put(0, 1)', 'put(0, 2)'],
      'violated',
    ],
    ['the part no longer answers', [[/done@b.*/, '']], ['put(0, 1)'], 'stalls'],
  ],
  'normalize/share-definitions': [
    [
      'what is shared does not last',
      [['seen(x) :+ seen(x)', '']],
      ['put(0, 1)', 'get(0, 1)', 'get(0, 2)'],
      'stalls',
    ],
    [
      'another fold stands for the count',
      [['count<x>', 'max<x>']],
      ['put(0, 2)', 'get(0, 2)'],
      'violated',
    ],
  ],
  'normalize/split-message': [
    ['a sender keeps the old channel', [['entryPaid@b', 'entry@b']], ['put(0, 1)'], 'stalls'],
    ['a reader keeps the old channel', [[':- entryPaid', ':- entry']], ['put(0, 1)'], 'stalls'],
  ],
  'normalize/take-once': [
    ['only what was told is news', [['!seenTold', 'seenTold']], ['put(1)', 'ask(0)'], 'stalls'],
    ['what was told does not last', [[/persist seen\(.*/, '']], ['put(1)', 'ask(0)'], 'stalls'],
  ],
  'normalize/push-selection': [
    ['the sender asks for more', [['store(n), x > 1', 'store(n), x > 2']], ['put(0, 2)'], 'stalls'],
    ['each leaves it to the other', [[/, x > 1/g, '']], ['put(0, 1)'], 'violated'],
  ],
  'normalize/push-semi-join': [
    ['the sender asks for more', [['x >= least', 'x > least']], ['put(0, 1)'], 'stalls'],
    ['its table lacks a row', [['(1, 1),', '']], ['put(0, 1)'], 'stalls'],
  ],
  'normalize/push-projection': [
    [
      'messages become one that differ in what is left',
      [['copy@n(c, x)', 'copy@n(c, max<x>)']],
      ['put(0, 1)', 'put(0, 2)'],
      'stalls',
    ],
    [
      'what is alike is sent once',
      [[':~ put(c, x), store', ':~ seen(c, x), store']],
      ['put(0, 1)', 'put(0, 1)'],
      'stalls',
    ],
  ],
  'normalize/send-once': [
    [
      'only what was sent is sent',
      [['!copySent', 'copySent']],
      ['put(0, 1)', 'get(0, 1)'],
      'stalls',
    ],
    [
      'one message counts for all',
      [['!copySent(x)', '!copySent(_)']],
      ['put(0, 1)', 'get(0, 1)', 'put(0, 2)', 'get(0, 2)'],
      'stalls',
    ],
  ],
  'normalize/push-aggregation': [
    ['the worst is sent', [['copyFolded(k, max', 'copyFolded(k, min']], ['get(0, 1)'], 'stalls'],
    ['the sum is sent', [['copyFolded(k, max', 'copyFolded(k, sum']], ['get(0, 1)'], 'violated'],
  ],
  'normalize/push-total': [
    ['parts are counted', [['sum<x, part>', 'count<x, part>']], ['put(0, 1)'], 'violated'],
    [
      'all groups are added up',
      [['parts(k, part, x)', 'parts(_, part, x)']],
      ['put(0, 1)'],
      'violated',
    ],
  ],
  'normalize/batch-messages': [
    ['the last item is left out', [['at + 1 <', 'at + 2 <']], ['put(1)'], 'stalls'],
    [
      'items are taken from the wrong place',
      [[/get\(items, at,/g, 'get(items, 0,']],
      ['put(1)'],
      'stalls',
    ],
  ],
  'normalize/broadcast-tree': [
    ['a branch is not told', [[/,\s+\(1\)/, '']], ['put(1)'], 'stalls'],
    ['ticks are not numbered', [['turn + 1', 'turn']], ['put(1)', 'put(2)'], 'violated'],
    [
      'the way down has no order',
      [['reliable ordered by', 'reliable by']],
      ['put(1)', 'put(2)'],
      'violated',
    ],
    ['what waits does not last', [[/copyWaits\(.*\) :\+.*/, '']], ['put(1)', 'put(2)'], 'stalls'],
  ],
  'normalize/share-proxies': [
    ['a member never uses its own proxy', [[/copyVia@me.*/, '']], ['put(1)'], 'stalls'],
    ['it does so when it is its turn anyway', [['>= 1', '< 1']], ['put(1)'], 'stalls'],
  ],
  'normalize/ask-quorum': [
    ['the others are never asked', [[/ {2}copy@s\(x\) :~ copyWary.*\n/, '']], ['put(1)'], 'stalls'],
    [
      'nobody notices that something is told again',
      [['copyWary() :- tick(), open(x)\n', '\n']],
      ['put(1)'],
      'stalls',
    ],
    ['one of the others is left out', [['>= 2', '> 2']], ['put(1)'], 'stalls'],
    ['fewer are asked than have to answer', [['< 2', '< 1']], ['put(1)'], 'stalls'],
  ],
  'normalize/quorum-first': [
    ['what waits is never taken', [[/ {2}copyTaken\(x\) :- after.*\n/, '']], ['put(1)'], 'stalls'],
    ['what waits is forgotten', [[/ {2}copyHeld\(x\) :\+.*\n/, '']], ['put(1)'], 'stalls'],
    [
      'one message in two neither waits nor is taken',
      [[/(copyHeld\(x\) :- .*)>= 1/, '$1> 1']],
      ['put(1)'],
      'stalls',
    ],
  ],
};

/** What an example needs besides, for clients to see the difference. */
const louder: Readonly<Record<string, readonly Change[]>> = {
  'normalize/share-definitions': [
    ['old@c', 'ok@c(x) :~ put(c, x)  old@c'],
    ['channel', 'channel ok(x: int): server -> client\nchannel'],
  ],
  'normalize/send-once': [
    ['persist', 'ok@c(x) :~ put(c, x)  asked@c(x) :~ get(c, x)  persist'],
    ['ask(c), held(x)', 'client(c), held(x)'],
    [
      'channel',
      'channel ok(x: int): server -> client\nchannel asked(x: int): server -> client\nchannel',
    ],
  ],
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
  // To see that the original doesn't stall with three firings and two duplicates either takes minutes.
  'normalize/ask-quorum': { ...wide, crashes: 1, levels: 2 },
  'normalize/quorum-first': { statesMax: 50_000, statesPerSearchMax: 50_000 },
};

export const brokenSteps: readonly BrokenCut[] = programRules.map(({ name, examples }) => ({
  rule: name,
  program: changed(defined(examples.fires[0], 'a rule has an example').program, louder[name] ?? []),
  scope: scopes[name] ?? {},
  broken: defined(broken[name], `what ${name} makes is broken here`),
}));
