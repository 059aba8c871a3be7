/**
 * Property tests of soundness: each property that an analysis reports must hold in runs of random
 * programs.
 */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { initialState, step } from '../../../src/engine/exec/node.ts';
import type { NodeInput } from '../../../src/engine/exec/node-state.ts';
import type { Component } from '../../../src/language/analysis/component.ts';
import { columnsOf } from '../../../src/language/analysis/dependencies/congruence.ts';
import {
  equationsOf,
  inferDependencies,
} from '../../../src/language/analysis/dependencies/inference.ts';
import { eventRelations, stateMachine } from '../../../src/language/analysis/events.ts';
import { functional, functionalClause } from '../../../src/language/analysis/functional.ts';
import { monotone } from '../../../src/language/analysis/monotonicity/monotonicity.ts';
import {
  clauseReasons,
  columnDirections,
} from '../../../src/language/analysis/monotonicity/relations.ts';
import { messagesFollowKey } from '../../../src/language/analysis/partitioning/duplicate-sends.ts';
import {
  type PartitioningPolicy,
  partitioningPolicies,
} from '../../../src/language/analysis/partitioning/policies.ts';
import type { Clause } from '../../../src/language/ir/clause.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { codeOf, printOutgoing, type Runner, runnerOf } from '../../engine/exec/role-runner.ts';
import { settle } from '../../engine/exec/settle.ts';
import { soak } from '../../support/tiers.ts';
import { type Batches, randomBatches, randomProgram, withClauses } from './random-programs.ts';
import { whole } from './support.ts';

const relations = ['r0', 'r1'] as const;
const settings = { seed: 11, numRuns: 100 } as const;
/** The number of ticks without input after each batch. */
const pause = 3;

function newRunner(program: Program): Runner {
  return runnerOf(program, 'node', codeOf(program, 'node'));
}

/** Runs a property, and requires more than `least` runs in which it was not vacuous. */
function checkProperty(
  property: (program: Program, batches: Batches) => boolean,
  least: number,
): void {
  let count = 0;
  fc.assert(
    fc.property(randomProgram, randomBatches, (program, batches) => {
      if (property(program, batches)) count++;
    }),
    settings,
  );
  expect(count).toBeGreaterThan(least);
}

/** Returns the facts of each relation in each tick, with `pause` empty ticks after each batch. */
function history(program: Program, batches: Batches): readonly (readonly (readonly string[])[])[] {
  const runner = newRunner(program);
  return batches.flatMap((batch) =>
    [batch, ...Array.from({ length: pause }, () => [])].map((inputs) => {
      runner.tick(...inputs);
      return relations.map((name) => runner.facts(name));
    }),
  );
}

/** Splits a printed fact into its columns, which are all small integers. */
function values(fact: string): readonly string[] {
  return fact.slice(1, -1).split(', ');
}

function expectFunction(facts: readonly string[], from: readonly number[], to: number): void {
  const seen = new Map<string, string | undefined>();
  for (const fact of facts.map(values)) {
    const key = from.map((index) => fact[index]).join();
    expect(seen.has(key) ? seen.get(key) : fact[to]).toBe(fact[to]);
    seen.set(key, fact[to]);
  }
}

test('inferred dependencies hold within their scope', soak, () => {
  checkProperty((program, batches) => {
    const dependencies = inferDependencies(program, 'environment');
    const ticks = history(program, batches);
    let found = 0;
    for (const [at, name] of relations.entries()) {
      const inTick = equationsOf(dependencies, 'node', name, 'tick');
      for (const { column, term } of inTick) {
        found++;
        for (const tick of ticks) expectFunction(tick[at] ?? [], columnsOf(term), column);
      }
      for (const { column, term } of equationsOf(dependencies, 'node', name, 'ever')) {
        const all = ticks.flatMap((tick) => tick[at] ?? []);
        expectFunction([...new Set(all)], columnsOf(term), column);
      }
    }
    return found > 0;
  }, 40);
});

test('events hold only in ticks with input', soak, () => {
  checkProperty((program, batches) => {
    const events = eventRelations(whole(program));
    const ticks = history(program, batches);
    for (const [index, tick] of ticks.entries()) {
      if (index % (pause + 1) === 0) continue;
      for (const [at, name] of relations.entries())
        if (events.has(name)) expect(tick[at]).toEqual([]);
    }
    return relations.some((name) => events.has(name));
  }, 40);
});

test('empty ticks do not affect a state machine', () => {
  checkProperty((program, batches) => {
    if (stateMachine(whole(program)).kind !== 'holds') return false;
    const [dense, spaced] = [newRunner(program), newRunner(program)];
    for (const batch of batches) {
      expect(spaced.tick(...batch)).toEqual(dense.tick(...batch));
      expect(spaced.tick()).toEqual([]);
    }
    return true;
  }, 20);
});

test('a functional role gives the same outputs for a batch as for its facts one at a time', () => {
  checkProperty((random, batches) => {
    const isPerFact = (clause: Clause): boolean =>
      functionalClause(whole(random), clause).kind === 'holds';
    const program = withClauses(random, isPerFact);
    if (functional(whole(program)).kind !== 'holds') return false;
    const together = newRunner(program);
    const alone = newRunner(program);
    for (const batch of batches) {
      const answers = together.settle(...batch);
      const single = batch.flatMap((each) => alone.settle(each));
      expect([...new Set(answers)].sort()).toEqual([...new Set(single)].sort());
    }
    return true;
  }, 10);
});

test('more input never removes an output of a monotonic role', () => {
  checkProperty((random, batches) => {
    const directions = columnDirections(whole(random));
    const program = withClauses(
      random,
      (clause) => clauseReasons(whole(random), clause, directions).length === 0,
    );
    if (monotone(whole(program)).kind !== 'holds') return false;
    const [first = []] = batches;
    const few = newRunner(program).tick(...first);
    const many = newRunner(program).tick(...batches.flat());
    for (const message of few) expect(many).toContain(message);
    return true;
  }, 20);
});

/** Returns the program and each variant of it with one clause removed. */
function variants(program: Program): readonly Program[] {
  const { clauses } = whole(program);
  return [program, ...clauses.map((left) => withClauses(program, (clause) => clause !== left))];
}

/**
 * Expects two partitions to send the same set of messages as one process. If messages carry the
 * key, the number of copies must match too.
 */
function expectSameOutputs(program: Program, policy: PartitioningPolicy, batches: Batches): void {
  const one = newRunner(program);
  const shards = [newRunner(program), newRunner(program)];
  const shardOf = (input: NodeInput): number => {
    if (input.kind !== 'message') return 0;
    const key = policy[input.channel] ?? [];
    return key.reduce((sum, column) => sum + Number(input.fact[column]), 0) % 2;
  };
  const dependencies = inferDependencies(program, 'environment');
  const exact = messagesFollowKey(asBags(program), policy, dependencies).kind === 'holds';
  const seen = { whole: new Set<string>(), shared: new Set<string>() };
  for (const batch of batches) {
    const shared = shards.flatMap((shard, index) => {
      const mine = batch.filter((input) => shardOf(input) === index);
      return mine.length === 0 ? [] : shard.settle(...mine);
    });
    const expected = one.settle(...batch);
    if (exact) expect([...shared].sort()).toEqual([...expected].sort());
    for (const message of shared) seen.shared.add(message);
    for (const message of expected) seen.whole.add(message);
    expect([...seen.shared].sort()).toEqual([...seen.whole].sort());
  }
}

function settles(program: Program, batches: Batches): boolean {
  const code = codeOf(program, 'node', { limits: { settleTicksMax: 30 } });
  let state = initialState(code, 0);
  for (const batch of [[], ...batches]) {
    const result = settle(code, state, batch);
    if (result.kind !== 'settled') return false;
    state = result.state;
  }
  return true;
}

/** Returns the role with all channels declared as bags. */
function asBags(program: Program): Component {
  const flags = { lossy: false, duplicating: false, ordered: false, bag: true };
  const channels = program.channels.map((channel) => ({ ...channel, flags }));
  return whole({ ...program, channels });
}

test('the partitions of a policy together send the same messages as one process', soak, () => {
  checkProperty((random, batches) => {
    let found = 0;
    for (const program of variants(random)) {
      const component = whole(program);
      if (!settles(program, batches)) continue;
      const dependencies = inferDependencies(program, 'environment');
      const { policies } = partitioningPolicies(component, dependencies);
      for (const policy of policies.slice(0, 3)) expectSameOutputs(program, policy, batches);
      found += policies.length;
    }
    return found > 0;
  }, 40);
});

test('the generated programs compile and run', () => {
  const [program] = fc.sample(randomProgram, { seed: 11, numRuns: 1 });
  if (program === undefined) return;
  const code = codeOf(program, 'node');
  const stepped = step(code, newRunner(program).state, []);
  expect(stepped.kind).toBe('stepped');
  if (stepped.kind === 'stepped') expect(stepped.outbox.map(printOutgoing)).toEqual([]);
});
