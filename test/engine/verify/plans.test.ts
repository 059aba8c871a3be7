/** Model-checks correct and incorrect plans of shipped protocols, and a Paxos leader change. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { soak } from '../../support/tiers.ts';
import { checkPlan, commandSet } from './support.ts';

const program = (name: string): string =>
  readFileSync(new URL(`../../../protocols/${name}.ir`, import.meta.url), 'utf8');
const plan = (name: string): string =>
  readFileSync(new URL(`../../data/verify/${name}.ir`, import.meta.url), 'utf8');

/** Replaces one occurrence of `from`, which must exist. */
function changed(text: string, from: string, to: string): string {
  expect(text).toContain(from);
  return text.replace(from, to);
}

test('voting on 26 machines refines voting', soak, () => {
  const { verdict, report } = checkPlan(program('voting'), plan('voting-partitioned'), null, {
    retries: 0,
  });
  expect(verdict).toBe('refines');
  expect(report).toMatchObject({ complete: true, nodes: 11, commands: 2, openCompletions: 0 });
  // Commands of different clients are independent keys.
  expect(report.composed).toBeGreaterThan(0);
  expect(report.states).toBeGreaterThan(1_000);
  expect(report.histories).toBeGreaterThan(50);
});

test('partitioning the collector by voter is a liveness violation', () => {
  const partitioned = plan('voting-partitioned');
  const wrong = changed(
    partitioned,
    'participant -> collector by (id)',
    'participant -> collector by (src)',
  );
  const { verdict } = checkPlan(program('voting'), wrong, [commandSet('req(0, 1, x)')]);
  expect(verdict).toBe('stalls');
});

test('a plan that answers after one vote violates an original that never answers', () => {
  const partitioned = plan('voting-partitioned');
  const wrong = changed(partitioned, 'n == participants', 'n >= 1');
  const stalled = changed(program('voting'), 'n == participants', 'n > participants');
  expect(checkPlan(stalled, wrong, [commandSet('req(0, 1, x)')]).verdict).toBe('violated');
});

test('a store that is partitioned by key refines one server', () => {
  const { verdict, report } = checkPlan(program('kvs'), plan('kvs-partitioned'), null);
  expect(verdict).toBe('refines');
  expect(report).toMatchObject({ complete: true, nodes: 2 });
});

test('a store that is partitioned by request id loses acknowledged writes', () => {
  const wrong = changed(
    plan('kvs-partitioned'),
    'int, v: string): client -> server key (c, id) by (k)',
    'int, v: string): client -> server key (c, id) by (id)',
  );
  const { verdict, counterexample } = checkPlan(program('kvs'), wrong, null);
  expect(verdict).toBe('violated');
  expect(counterexample?.history.join('\n')).toMatch(/stored\(\d\)\n.*get.*\n.*answer\(\d, ""\)/);
});

const put = { client: 0, channel: 'put', fact: [0, 1, 0, 'x1'] };

test('Paxos with one command and one leader change is searched completely', soak, () => {
  const { verdict, report, counterexample } = checkPlan(
    program('paxos'),
    program('paxos'),
    [{ commands: [{ ...put, member: 0 }], retries: 0 }],
    { crashes: 0, duplicates: 0, losses: 0, batchMax: 1, statesMax: 400_000 },
  );
  expect(counterexample).toBe(null);
  expect(report.complete).toBe(true);
  expect(report.states).toBeGreaterThan(10_000);
  expect(verdict).toBe('refines');
  // The timers never stop, so runs are only quiet and never provably complete.
  expect(report).toMatchObject({ completions: 0, openCompletions: 0 });
  expect(report.quietCompletions).toBeGreaterThan(0);
});
