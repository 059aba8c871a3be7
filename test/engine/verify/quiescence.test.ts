/**
 * Liveness checking of infinite runs without outputs. Timers with numbered rounds make the state
 * space infinite.
 */
import { expect, test } from 'vitest';
import { checkPlan, commandSet } from './support.ts';

/**
 * A server that resends to a peer in numbered rounds. `heard` is an optional clause that answers
 * the client.
 */
const resending = (answer: string): string => `
role client external
role server {
  relation told(c: client, n: int) relation over(c: client, n: int)
  told(c, 0) :- put(c)
  over(c, n) :- told(c, n), told(c, m), n < m
  told(c, n) :+ told(c, n), !over(c, n)
  told(c, n + 1) :+ after 10 since told(c, n)
  news@p(c, n) :~ after 10 since told(c, n), peer(p)
  ${answer}
}
role peer { relation last(c: client, n: int) last(c, n) :- news(c, n) }
channel put(c: client): client -> server reliable
channel news(c: client, n: int): server -> peer reliable
channel heard(n: int): server -> client`;

const scope = { crashes: 0, deadStatesMax: 100 };
const commandSets = [commandSet('put(0)')];

test('a quiet run of the plan is matched by a quiet run of the original', () => {
  const { verdict, report } = checkPlan(resending(''), resending(''), commandSets, scope);
  expect(verdict).toBe('refines');
  expect(report.quietCompletions).toBeGreaterThan(0);
  expect(report.openCompletions).toBe(0);
});

test('a run with an output after a few rounds is not quiet', () => {
  const late = resending('heard@c(n) :~ told(c, n), n == 4');
  const { verdict, report } = checkPlan(late, late, commandSets, scope);
  expect(verdict).toBe('refines');
  expect(report.quietCompletions).toBe(0);
});

const answering = (round: number): string => resending(`heard@c(0) :~ told(c, n), n == ${round}`);

test('a plan that stays quiet where the original answers is a liveness violation', () => {
  const { verdict, counterexample } = checkPlan(answering(4), resending(''), commandSets, scope);
  expect(verdict).toBe('stalls');
  expect(counterexample?.claim).toMatch(/no output in 64 rounds .* original always does within 8/);
});

test('a plan that only needs many more rounds than the original is undecided', () => {
  const few = { ...scope, deadStatesMax: 10 };
  expect(checkPlan(answering(4), answering(20), commandSets, few).verdict).toBe('incomplete');
});

test('a complete run of the plan is matched by a run of the original that stays quiet', () => {
  const still = resending('').replace('told(c, n + 1) :+', 'told(c, 0) :+');
  const { verdict, report } = checkPlan(resending(''), still, commandSets, scope);
  expect(verdict).toBe('refines');
  expect(report.quietCompletions).toBeGreaterThan(0);
});

test('a complete run of the plan is undecided if the original continues after many rounds', () => {
  const still = resending('').replace('told(c, n + 1) :+', 'told(c, 0) :+');
  const few = { ...scope, deadStatesMax: 10 };
  expect(checkPlan(answering(20), still, commandSets, few).verdict).toBe('incomplete');
});
