/** The contract of rules that rewrite the whole program before it is cut, checked of each of them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../rules/index.ts';
import { printProgram } from '../../src/ir/print.ts';
import type { Program } from '../../src/ir/program.ts';
import { planProblems } from '../../src/plan/check.ts';
import { type Normalized, normalize } from '../../src/rewrite/normalize.ts';
import type { ProgramRule } from '../../src/rewrite/rule.ts';
import { createSolver } from '../../src/smt/solver.ts';
import type { ClientCommand, ClientPool } from '../../src/verify/model/client-pool.ts';
import { root } from '../support/files.ts';
import { load } from '../verify/judge.ts';
import { commandsOf, judgeTiny, pairsOf, runFacts } from './support/rules-at-work.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const programRules = rules.filter((rule) => rule.kind === 'program');

function rewritten(program: Program, rule: ProgramRule): Promise<Normalized> {
  return normalize(program, { rules: [rule], solver, aboutRules: new Map(), facts: runFacts });
}

function alone(command: ClientCommand): ClientPool {
  return { commands: [command], retries: 0 };
}

/** What each rule makes of its examples, in order. */
const summaries: Readonly<Record<string, readonly string[]>> = {
  'normalize/grid-quorums': [
    'has 2 columns of 2 `store` in the place of 3: `copy` goes to one, in turn by `x`, and waits for 2 of one column; all else for 2 of one column and one each of 2 columns',
  ],
  'normalize/flexible-quorums': [
    'has 2 columns of 2 `store` in the place of 3: `copy` goes to one, in turn by `x`, and waits for any 2; all else for any 3',
  ],
  'normalize/fuse-roles': ['runs `back` in `front`, and derives `passed` without a message'],
  'normalize/batch-messages': ['sends all `line` of a tick as one `lineBatch` to each receiver'],
  'normalize/broadcast-tree': ['feed.4 sends `copy` to its 4 receivers through 2 branches'],
  'normalize/share-proxies': [
    'sends `copy` by the proxies of all 2 `front`, in turn by `x`, and by its own while something must be told again',
  ],
  'normalize/share-definitions': [
    'reads `seen` for `known`, which is derived in the same way',
    'reads `size` for `much`, which is derived in the same way',
  ],
  'normalize/split-message': [
    'sends `entry` with `kind == 0` as `entryPaid`, which has readers of its own',
    'sends `entry` with `kind == 0` as `entryPaid`, which has readers of its own',
  ],
  'normalize/take-once': ['takes each `seen` of `kept` once', 'takes each `seen` of `kept` once'],
  'normalize/push-selection': ['sends `copy` only if `x > 1`, as its readers ask'],
  'normalize/push-semi-join': [
    'sends `copy` only if it joins `wanted(x, least), x >= least`, as its readers ask',
  ],
  'normalize/push-projection': ['sends `copy` without `y`, which nobody reads'],
  'normalize/push-aggregation': [
    'server.3 sends the `max<x>` of each `copy`, as its readers fold it',
    'server.3 sends the `max<x>` of each `copy`, as its readers fold it',
    'server.3 sends the `max<x>` of each `copy`, as its readers fold it',
  ],
  'normalize/push-total': ['server.3 sends the `sum<x, part>` of `line`, which store.1 would take'],
  'normalize/send-once': ['sends each `copy` of server.4 once'],
  'normalize/ask-quorum': [
    'sends `copy` to 2 of 3 in turn by `x`, and to all while something must be told again',
  ],
  'normalize/quorum-first': [
    '`store` takes `copy` at once in 1 of 2 members, in turn by `x`, and in the others after a second',
  ],
};

const ofQuorumSystems = {
  'hidden-members': 'clients know the members of `store` by `named`',
  'only-majorities': '`front.18` asks more of `refusals` than whether it has a majority of `store`',
  'invariants-kept':
    '`onePlaced` is proved of majorities, and not where only quorums of different phases meet',
};

/** Why each condition stops the rule on its counterexample. */
const reasons: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'normalize/grid-quorums': ofQuorumSystems,
  'normalize/flexible-quorums': ofQuorumSystems,
  'normalize/fuse-roles': {
    'one-process': "`back` is spread over processes, whose facts don't meet",
    redirectable: 'clients send `ask` to `back`',
    'owns-its-state': '`front` and `back` each have a `held` of their own',
    'said-in-one-place': 'both send `size`, and what they say in one tick would be one message',
  },
  'normalize/batch-messages': {
    unwatched: 'the invariant `told` speaks of `line`',
    'sent-together': '`shop.4` sends what has become true, and not all that it holds of',
    'nothing-lost': '`line` may lose the one message that stands for all',
    'repeats-harmless': 'clients count the repetitions of `packed`, a `bag`',
  },
  'normalize/broadcast-tree': {
    unwatched: 'the invariant `told` speaks of `copy`',
    'sent-together': '`feed.4` sends what has become true, and not all that it holds of',
    'may-be-lost':
      '`copy` is declared to lose nothing, and a crash loses what is on its way to a branch',
    'said-in-one-place': '`feed.5` sends `copy` too, and not through the tree',
  },
  'normalize/share-proxies': {
    unwatched: 'the invariant `told` speaks of `copy`',
    'keeps-order': '`copy` is declared `ordered`, and what is sent would change places',
    'may-be-lost': '`copy` is declared to lose or to repeat nothing',
    'told-again': 'nothing tells `copy` again after a time, if one of those asked has stopped',
  },
  'normalize/push-aggregation': {
    unwatched: 'the invariant `told` speaks of `copy`',
    'read-as-present': '`store.3` asks for more than that a message is there',
    'sent-together': '`server.3` sends what has become true, and not all that it holds of',
    'nothing-lost': '`copy` may lose the one message that stands for all',
    'not-routed': '`copy` finds its process by `x`',
    'keeps-order': '`copy` is declared `ordered`, and what is sent would change places',
    'repeats-harmless': '`copy` is read together with what may have changed since',
    'best-is-enough':
      'store.5 makes the same of the best of `copy`: refuted; ask(client0); got(2, -1); client(client0)',
  },
  'normalize/push-total': {
    unwatched: 'the invariant `heavy` speaks of `line`',
    'nothing-lost': '`line` may lose the one message that stands for all',
    'not-routed': '`line` finds its process by `part`',
    'keeps-order': '`line` is declared `ordered`, and what is sent would change places',
    'group-says-all': 'two `seen` may give `server.3` other facts of one group',
  },
  'normalize/ask-quorum': {
    unwatched: 'the invariant `everywhere` speaks of `copy`',
    'may-be-lost': '`copy` is declared to lose or to repeat nothing',
    'told-again': 'nothing tells `copy` again after a time, if one of those asked has stopped',
    'answers-alike': 'in one of two runs only, a client gets each(0, 11)',
  },
  'normalize/quorum-first': {
    unwatched: 'the invariant `kept` speaks of `copy`',
    'keeps-order': '`copy` is declared `ordered`, and what is sent would change places',
    'may-be-lost': '`copy` is declared to lose or to repeat nothing',
    'stutter-insensitive': '`ticks` gives itself new facts in every tick, so it counts ticks',
    'told-again': 'nothing tells `copy` again after a time, if one of those asked has stopped',
  },
  'normalize/send-once': {
    'nothing-lost': '`copy` may lose a message, and only what is sent again gets through',
    'restarts-together':
      '`store` may restart and forget `copy`, and `server` would not send it again',
    'plain-columns': '`copy` merges its facts in a lattice column',
    'repeats-harmless': '`copy` is read together with what may have changed since',
  },
  'normalize/share-definitions': {
    unwatched: 'the invariant `got` speaks of `known`',
    'kept-alike': '`known` starts with other facts than `seen`, or is kept otherwise',
  },
  'normalize/split-message': {
    unwatched: 'the invariant `told` speaks of `entry` of either kind',
    'read-as-present': '`books.7` asks for the absence of `entry`',
    'keeps-order': '`entry` is declared `ordered`, and what is sent would change places',
    'sender-decides': '`front.1` folds its facts before it can tell which are wanted',
    'takes-one-kind':
      'books.4 takes of `entry` what it is still sent: refuted; entry(client0, 0, 2)',
  },
  'normalize/take-once': {
    unwatched: 'the invariant `heard` speaks of `seen`',
    'plain-columns': '`seen` merges its facts in a lattice column',
    'repeats-harmless': '`seen` forgets it, and takes the next copy for a new one',
  },
  'normalize/push-selection': {
    unwatched: 'the invariant `told` speaks of `copy`',
    'read-as-present': '`store.2` asks for the absence of `copy`',
    'sender-decides': '`server.1` folds its facts before it can tell which are wanted',
    'stutter-insensitive': '`many` gives itself new facts in every tick, so it counts ticks',
    'every-reader-asks': 'store.2 takes of `copy` only what is sent: refuted; copy(client0, 0)',
  },
  'normalize/push-semi-join': {
    unwatched: 'the invariant `told` speaks of `copy`',
    'read-as-present': '`store.2` asks for the absence of `copy`',
    'sender-decides': '`server.1` folds its facts before it can tell which are wanted',
    'stutter-insensitive': '`many` gives itself new facts in every tick, so it counts ticks',
    'every-reader-asks': 'store.2 takes of `copy` only what is sent: refuted; copy(client0, 0)',
  },
  'normalize/push-projection': {
    unwatched: 'the invariant `hashed` speaks of `copy`',
    'not-routed': '`copy` finds its process by `y`',
    'keeps-groups': '`server.3` groups its facts by the column',
    'keeps-order': '`copy` is declared `ordered`, and what is sent would change places',
    'one-message-each':
      '`server.3` would send once what differs in `y` alone, and the reader can tell',
  },
};

for (const rule of programRules) {
  test(`${rule.name} applies to its examples, and the judge agrees with what comes out`, async () => {
    const found: string[] = [];
    for (const { program, role } of rule.examples.fires) {
      const base = load(program);
      const normalized = await rewritten(base, rule);
      found.push(...normalized.steps.map((each) => each.summary));
      expect(new Set(normalized.steps.map((each) => each.at))).toEqual(new Set([role]));
      const plan = load(printProgram(normalized.program));
      expect(planProblems(base, plan)).toEqual([]);
      // With timers two commands and a fault are too many states for a test.
      const hasTimers = base.roles.some(({ timers }) => timers.length > 0);
      const pools = hasTimers ? commandsOf(base).map(alone) : pairsOf(base);
      const scope = hasTimers ? { statesMax: 400_000, statesPerSearchMax: 200_000 } : {};
      expect(judgeTiny(base, plan, pairsOf(base), scope).verdict).toBe('refines');
      for (const fault of [{ crashes: 1 }, { losses: 1 }, { duplicates: 1 }]) {
        expect(judgeTiny(base, plan, pools, { ...scope, ...fault }).verdict).toBe('refines');
      }
    }
    expect(found).toEqual(summaries[rule.name]);
  });

  test(`${rule.name} is stopped by each of its conditions`, async () => {
    const given: Record<string, string> = {};
    for (const { program, role, condition } of rule.examples.declines) {
      expect(rule.where.map((each) => each.name)).toContain(condition);
      const { steps, declined } = await rewritten(load(program), rule);
      expect(steps.map((each) => each.summary)).toEqual([]);
      const own = declined.filter((each) => each.at === role);
      expect(own.map((each) => each.condition)).toContain(condition);
      const shown = own.find((each) => each.condition === condition);
      given[condition] = [shown?.reason, ...(shown?.counterexample ?? [])].join('; ');
    }
    expect(given).toEqual(reasons[rule.name]);
  });

  test(`${rule.name} has a counterexample for each condition, or says that there can be none`, () => {
    const shown = new Set(rule.examples.declines.map((each) => each.condition));
    const text = readFileSync(join(root, 'rules', `${rule.name}.ts`), 'utf8');
    const missing = rule.where.map((each) => each.name).filter((name) => !shown.has(name));
    const comment = text.slice(text.indexOf('  theorem:'), text.indexOf('  examples:'));
    expect(missing.filter((name) => !comment.includes(`\`${name}\``))).toEqual([]);
  });
}
