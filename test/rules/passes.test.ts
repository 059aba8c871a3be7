/** The contract that every whole-program pass must meet, checked on its own examples. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { passes } from '../../rules/index.ts';
import { CERTIFICATE_CONDITION } from '../../src/base/search-record.ts';
import type { ClientCommand, CommandSet } from '../../src/engine/verify/model/command-set.ts';
import { printProgram } from '../../src/language/ir/print/program.ts';
import type { Program } from '../../src/language/ir/program.ts';
import { planProblems } from '../../src/language/plan/check.ts';
import { type Normalized, normalize } from '../../src/optimizer/rewrite/normalize.ts';
import type { PassRule } from '../../src/optimizer/rewrite/rule.ts';
import { createSolver } from '../../src/proof/smt/solver.ts';
import { load } from '../engine/verify/support.ts';
import { root } from '../support/files.ts';
import { soakUnless } from '../support/tiers.ts';
import { commandsOf, pairsOf, runFacts, verifyTiny } from './support/apply-rules.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

function rewritten(program: Program, rule: PassRule): Promise<Normalized> {
  return normalize(program, { rules: [rule], solver, facts: runFacts });
}

function alone(command: ClientCommand): CommandSet {
  return { commands: [command], retries: 0 };
}

/** The summaries of the steps that each pass takes on its examples, in order. */
const summaries: Readonly<Record<string, readonly string[]>> = {
  'normalize/carry-key': [
    'carries `id` beside the numbers of `clock`, in `prepared`, `prepare`',
    'sends `numbered` once `clock` is on disk, so that no crash repeats a number',
    'carries `id` beside the numbers of `clock`, in `prepared`, `prepare`',
    'carries `k` beside the ids of requests, in `logged`',
  ],
  'replicate/lattice': ['keeps 2 replicas of `best`, which gossip deltas after 10 ms'],
  'normalize/slow-path': Array(3).fill(
    'handles `put` at once unless it changes `terms`, and otherwise raises that first',
  ),
};

/** The reason that each condition gives for rejecting its counterexample. */
const reasons: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'replicate/lattice': {
    'merge-of-writes': 'a write to `best` reads `best`, so writes need not commute',
    'stale-reads': '`done` reads the same state, and is not `stale`',
    'groups-by-replica':
      '`value` would aggregate the facts of all replicas; aggregate into a relation, and send that',
    unwatched: 'the invariant `read` refers to `best`',
  },
  'normalize/carry-key': {
    certificate: 'not proved: `clock` passes each number that it hands out',
  },
  'normalize/slow-path': {
    certificate: 'a `put` message that waits on disk may be handled twice after a crash',
  },
};

/** Model checking the examples of these passes takes up to a minute each. */
const slowToCheck = ['normalize/slow-path'];

for (const rule of passes) {
  test(`${rule.name} applies to its examples and yields well-formed plans`, async () => {
    const found: string[] = [];
    for (const { program, role } of rule.examples.fires) {
      const base = load(program);
      const normalized = await rewritten(base, rule);
      found.push(...normalized.steps.map((each) => each.summary));
      // Earlier steps may prepare other roles.
      expect(normalized.steps.at(-1)?.at).toBe(role);
      expect(planProblems(base, load(printProgram(normalized.program)))).toEqual([]);
    }
    expect(found).toEqual(summaries[rule.name]);
  });

  const tier = soakUnless(!slowToCheck.includes(rule.name));
  test(`${rule.name} yields plans that refine its examples`, tier, async () => {
    for (const { program } of rule.examples.fires) {
      const base = load(program);
      const plan = load(printProgram((await rewritten(base, rule)).program));
      // With timers, two commands and a fault give too many states for a test.
      const hasTimers = base.roles.some(({ timers }) => timers.length > 0);
      const pools = hasTimers ? commandsOf(base).map(alone) : pairsOf(base);
      const scope = hasTimers ? { statesMax: 400_000, statesPerSearchMax: 200_000 } : {};
      expect(verifyTiny(base, plan, pairsOf(base), scope).verdict).toBe('refines');
      for (const fault of [{ crashes: 1 }, { losses: 1 }, { duplicates: 1 }]) {
        expect(verifyTiny(base, plan, pools, { ...scope, ...fault }).verdict).toBe('refines');
      }
    }
  });

  test(`${rule.name} rejects each counterexample by the named condition`, tier, async () => {
    const given: Record<string, string> = {};
    for (const { program, role, condition } of rule.examples.rejects) {
      expect([...rule.where.map((each) => each.name), CERTIFICATE_CONDITION]).toContain(condition);
      const { steps, declined } = await rewritten(load(program), rule);
      expect(steps.map((each) => each.summary)).toEqual([]);
      const own = declined.filter((each) => each.at === role);
      expect(own.map((each) => each.condition)).toContain(condition);
      const shown = own.find((each) => each.condition === condition);
      given[condition] = [shown?.reason, ...(shown?.counterexample ?? [])].join('; ');
    }
    expect(given).toEqual(reasons[rule.name]);
  });

  test(`${rule.name} has a counterexample for each condition, or a comment that explains why not`, () => {
    const shown = new Set(rule.examples.rejects.map((each) => each.condition));
    const text = readFileSync(join(root, 'rules', rule.name, 'rule.ts'), 'utf8');
    const missing = rule.where.map((each) => each.name).filter((name) => !shown.has(name));
    const comment = text.slice(text.indexOf('  theorem:'), text.lastIndexOf('  examples'));
    expect(missing.filter((name) => !comment.includes(`\`${name}\``))).toEqual([]);
  });
}
