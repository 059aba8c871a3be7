/**
 * Command sets with independent keys are checked key by key, with the same verdicts as a combined
 * search.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { Scope } from '../../../src/engine/verify/model/scope.ts';
import { keyColumnsOf, splitByKey } from '../../../src/engine/verify/reduction/independent-keys.ts';
import type { ModelCheckResult } from '../../../src/engine/verify/search/model-check.ts';
import { soak } from '../../support/tiers.ts';
import { checkPlan, commandSet, load } from './support.ts';

const protocol = (name: string): string =>
  readFileSync(new URL(`../../../protocols/${name}.ir`, import.meta.url), 'utf8');

function columnsOf(text: string): readonly (readonly (readonly [string, number])[])[] {
  return keyColumnsOf([load(text)]).map((columns) => [...columns]);
}

test('transactions are separable by client, and a store by key', () => {
  expect(columnsOf(protocol('2pc-recovery'))).toEqual([[['req', 0]]]);
  expect(columnsOf(protocol('voting'))).toEqual([[['req', 0]], [['req', 1]]]);
  expect(columnsOf(protocol('kvs'))).toEqual([
    [
      ['put', 2],
      ['get', 2],
    ],
  ]);
});

/** A keyed store, extended by the clauses of a test. */
function store(clauses: string, more = ''): string {
  return `role client external
    role server {
      relation s(k: int, c: client, x: int) relation n(k: int, many: int) relation seen(x: int)
      relation total(many: int)
      s(k, c, x) :- put(c, k, x) persist s
      done@c(x) :~ put(c, _, x)
      ${clauses}
    }
    channel put(c: client, k: int, x: int): client -> server
    channel get(c: client, k: int): client -> server
    channel done(x: int): server -> client
    channel answer(k: int, x: int): server -> client ${more}
    channel many(n: int): server -> client`;
}

test.each([
  ['a join on the key', 'answer@c(k, x) :~ get(c, k), s(k, _, x)', true],
  ['a count by key', 'n(k, count<x>) :- s(k, _, x) many@c(m) :~ get(c, k), n(k, m)', true],
  ['negation by key', 'answer@c(k, 0) :~ get(c, k), !s(k, _, _)', true],
  ['a join on another column', 'answer@c(k, x) :~ get(c, k), s(_, c, x)', false],
  [
    'a count over all keys',
    'total(count<x>) :- s(_, _, x) many@c(m) :~ get(c, _), total(m)',
    false,
  ],
  ['a count that is sent to clients', 'many@c(count<x>) :~ put(c, _, x)', false],
  ['a count by key that is sent to clients', 'answer@c(k, count<x>) :~ put(c, k, x)', true],
  ['negation of any key', 'answer@c(k, 0) :~ get(c, k), !s(_, _, 7)', false],
  ['a rank across keys', 'many@c(index<c, x>) :~ put(c, _, x)', false],
  ['an initial fact', 'init seen(0) answer@c(k, x) :~ get(c, k), seen(x)', false],
  ['a timer', 'timer t every 10 answer@c(k, x) :~ t(), s(k, c, x)', false],
  ['a per-fact timer', 'answer@c(k, x) :~ after 10 since s(k, c, x)', true],
  [
    'a relation without the key',
    'seen(x) :- put(_, _, x) answer@c(k, x) :~ get(c, k), seen(x)',
    false,
  ],
])('key separability is decided for %s (case %#)', (_, clauses, isKeySeparable) => {
  const columns = keyColumnsOf([load(store(clauses))]);
  expect(columns.some((each) => each.get('put') === 1 && each.get('get') === 1)).toBe(
    isKeySeparable,
  );
});

test('a bag output that drops the key is not separable', () => {
  const bag = 'answer@c(0, x) :~ get(c, k), s(k, _, x)';
  expect(columnsOf(store(bag)).length).toBeGreaterThan(0);
  expect(columnsOf(store(bag, 'bag'))).toEqual([]);
  expect(columnsOf(store(bag.replace('(0,', '(k,'), 'bag')).length).toBeGreaterThan(0);
});

test('a command set is split by key', () => {
  const columns = keyColumnsOf([load(protocol('kvs'))]);
  const subsetSizes = (...commands: readonly string[]): readonly number[] =>
    splitByKey(commandSet(...commands), columns).map((each) => each.commands.length);
  expect(subsetSizes('put(0, 1, 5, x)', '1: get(1, 2, 5)')).toEqual([2]);
  expect(subsetSizes('put(0, 1, 5, x)', '1: get(1, 2, 6)', 'get(0, 3, 5)')).toEqual([2, 1]);
  expect(splitByKey(commandSet('put(0, 1, 5, x)', 'get(1, 2, 6)'), [])).toHaveLength(1);
});

/**
 * A store that acknowledges a put at once. The arguments add durability, partitioning and another
 * read clause.
 */
function memory(durable: string, parts: string, by: string, reader = 's(k, x)'): string {
  return `role client external
    role server ${parts} {
      ${durable} relation s(k: int, x: int)
      s(k, x) :- put(_, k, x) persist s
      done@c(k) :~ put(c, k, _)
      answer@c(k, x) :~ get(c, k), ${reader}
      answer@c(k, 0) :~ get(c, k), !s(k, _)
    }
    channel put(c: client, k: int, x: int): client -> server reliable ${by}
    channel get(c: client, k: int): client -> server reliable ${by}
    channel done(k: int): server -> client
    channel answer(k: int, x: int): server -> client`;
}

const both = commandSet('put(0, 1, 5)', '1: put(1, 2, 6)', 'get(0, 1)', '1: get(1, 2)');

function checkEachWay(
  original: string,
  plan: string,
  scope: Partial<Scope> = {},
): readonly ModelCheckResult[] {
  return (['none', 'all', 'eager'] as const).map((reductions) =>
    checkPlan(original, plan, [both], { ...scope, reductions }),
  );
}

test('a store partitioned by key refines one server if a crash hits all keys at once', () => {
  const [whole, ...composed] = checkEachWay(memory('', '', ''), memory('', 'parts 2', 'by (k)'));
  expect(whole?.verdict).toBe('refines');
  expect(whole?.report.composed).toBe(0);
  for (const { verdict, report } of composed) {
    expect(verdict).toBe('refines');
    expect(report.composed).toBe(report.searchesPlanned);
    expect(report.states).toBeLessThan((whole?.report.states ?? 0) / 3);
  }
});

test('a durable store partitioned by key refines one durable server under crashes in mid-step', () => {
  for (const { verdict } of checkEachWay(
    memory('durable', '', ''),
    memory('durable', 'parts 2', 'by (k)'),
  )) {
    expect(verdict).toBe('refines');
  }
});

test('partitions that restart separately violate refinement, although each key alone passes', () => {
  const split = memory('', 'parts 2', 'by (k)');
  const apart = { incarnations: 'separate' } as const;
  const each = commandSet('put(0, 1, 5)', 'get(0, 1)');
  expect(checkPlan(memory('', '', ''), split, [each], apart).verdict).toBe('refines');
  for (const { verdict } of checkEachWay(memory('', '', ''), split, apart)) {
    expect(verdict).toBe('violated');
  }
});

test('a wrong answer for one key is found', () => {
  const wrong = memory('', 'parts 2', 'by (k)', 's(k, y), x = y + k');
  for (const { verdict, counterexample } of checkEachWay(memory('', '', ''), wrong)) {
    expect(verdict).toBe('violated');
    expect(counterexample?.history.join('\n')).toContain('answer');
  }
});

test('a plan that mixes keys is searched as a whole', soak, () => {
  const mixing = memory('', '', '', 's(k, x), !s(3 - k, _)');
  for (const { verdict, report } of checkEachWay(memory('', '', ''), mixing)) {
    expect(verdict).toBe('stalls');
    expect(report.composed).toBe(0);
  }
});

test('a runtime error stops all keys, so the search is not decomposed', () => {
  const spinning = 'spin(k, 0) :- put(_, k, 6)  spin(k, 1 - n) :+ spin(k, n)';
  const failing = memory(`relation spin(k: int, n: int) ${spinning}`, '', '');
  for (const { verdict, report } of checkEachWay(failing, failing)) {
    expect(verdict).toBe('refines');
    expect(report.composed).toBe(0);
  }
});

test.each([
  ['s(k, _, x), s(k, _, y) => x == y', true],
  ['s(_, _, x), server(_) => x >= 0', true],
  ['answer(k, x), answer(k, y) => x == y', true],
  ['s(k, _, x), s(j, _, x) => k == j', false],
  ['answer(k, x), answer(j, x) => k == j', false],
  ['done(x), s(_, _, y) => x == y', false],
])('keys are searched together if the invariant %s joins them', (invariant, isKeySeparable) => {
  const program = store('answer@c(k, x) :~ get(c, k), s(k, _, x)');
  expect(columnsOf(`${program}\ninvariant i: ${invariant}`).length > 0).toBe(isKeySeparable);
});
