/** The ticks, messages and durable changes that the evaluator reports for a batch. */
import { expect, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import { CompiledEvaluator } from '../../../src/engine/exec/evaluator.ts';
import type { NodeCode } from '../../../src/engine/exec/node-code.ts';
import type { NodeInput } from '../../../src/engine/exec/node-state.ts';
import {
  codeOf,
  message,
  printOutgoing,
  programOf,
  roleOf,
} from '../../engine/exec/role-runner.ts';
import { dispenser } from '../../support/dispenser.ts';

const program = roleOf(`
  durable relation kept(x: int)
  kept(x) :+ in(x, _)
  kept(x) :+ kept(x), !ping(x)
  out@p(x, 0) :~ ping(x), left(p)
  also@p(x, 1) :~ stable kept(x), right(p)`);

test('messages sent after a durable change in a fast-path run are reported after that change', () => {
  const machine = new CompiledEvaluator(codeOf(program, 'n'), 0, null);
  machine.evaluate([]);
  const inputs = [message('ping', 7), message('in', 1, 0), message('ping', 8), message('in', 2, 0)];
  const ticks = machine.evaluate(inputs).ticks.map(({ outbox, changes }) => ({
    sent: outbox.map(printOutgoing),
    added: changes?.flatMap(({ added }) => added) ?? null,
  }));
  const before = ticks.slice(0, ticks.findIndex(({ added }) => added !== null) + 1);
  expect(before.flatMap(({ sent }) => sent)).toEqual(['out@0(7, 0)']);
  expect(ticks.flatMap(({ added }) => added ?? [])).toEqual([[1], [2]]);
  const after = ticks.slice(before.length).flatMap(({ sent }) => sent);
  expect(after.toSorted()).toEqual(['also@0(1, 1)', 'also@0(2, 1)', 'out@0(8, 0)']);
});

test('a fact that is added and removed within one run is not written to disk', () => {
  const machine = new CompiledEvaluator(codeOf(program, 'n'), 0, null);
  machine.evaluate([]);
  const { ticks } = machine.evaluate([
    message('in', 1, 0),
    message('in', 2, 0),
    message('ping', 1),
  ]);
  const changes = ticks.flatMap((tick) => tick.changes ?? []);
  expect(changes).toEqual([{ added: [[2]], removed: [] }]);
});

test('the first tick is logged even if it changes nothing', () => {
  const machine = new CompiledEvaluator(codeOf(program, 'n'), 0, null);
  const written = (): number =>
    machine.evaluate([]).ticks.filter(({ changes }) => changes !== null).length;
  expect([written(), written()]).toEqual([1, 0]);
});

test('a busy process drops its latch guards, and keeps its state and its sent messages', () => {
  const guarded = roleOf(`
    relation started()
    relation kept(x: int)
    relation old(x: int)
    started() :- ping(0)
    persist started
    kept(x) :- in(x, _)
    old(x) :- kept(x), started(), x < 0
    persist kept(x) until old(x)
    out@p(x, 0) :~ kept(x), started(), left(p)`);
  const code = codeOf(guarded, 'n');
  let compiled = 0;
  const { slots, compile } = defined(code.latched, 'the role has a latch');
  const counted = (): NodeCode => {
    compiled += 1;
    return compile();
  };
  const machine = new CompiledEvaluator({ ...code, latched: { slots, compile: counted } }, 0, null);
  const sent = (...inputs: readonly NodeInput[]): readonly string[] =>
    machine.evaluate(inputs).ticks.flatMap(({ outbox }) => outbox.map(printOutgoing));
  sent();
  const many = Array.from({ length: 5000 }, () => message('in', 1, 0));
  expect([sent(...many), sent(...many), compiled]).toEqual([[], [], 0]);
  expect(sent(message('ping', 0))).toEqual(['out@0(1, 0)']);
  expect([sent(...many, message('in', 2, 0)), sent(...many), compiled]).toEqual([
    ['out@0(2, 0)'],
    [],
    1,
  ]);
});

test('a sequential role settles after each input of a batch', () => {
  const numbers = (flag: 'sequential' | ''): readonly unknown[] => {
    // The recursion keeps requests off the fast path, which never batches.
    const slow = 'down(id) :- take(_, id)  down(n - 1) :- down(n), n > 0';
    const text = dispenser(flag).replace(
      'drawn(c, id, n) :+',
      `${slow}  drawn(c, id, n) :+ down(0),`,
    );
    const evaluator = new CompiledEvaluator(codeOf(programOf(text), 'counter'), 0, null);
    evaluator.evaluate([]);
    const inputs = Array.from({ length: 20 }, (_, id) => message('take', 0, id));
    const { ticks } = evaluator.evaluate(inputs);
    return ticks.flatMap(({ outbox }) => outbox.map(({ fact: [, number] }) => number));
  };
  expect(numbers('sequential')).toEqual(Array.from({ length: 20 }, (_, number) => number));
  expect(new Set(numbers('')).size).toBeLessThan(20);
});

test('a sequential role keeps the fast path, which writes once for many inputs', () => {
  const roles = program.roles.map((role) => ({ ...role, sequential: true }) as const);
  const evaluator = new CompiledEvaluator(codeOf({ ...program, roles }, 'n'), 0, null);
  evaluator.evaluate([]);
  const { ticks } = evaluator.evaluate([1, 2, 3].map((x) => message('in', x, 0)));
  expect(ticks.flatMap(({ changes }) => changes ?? [])).toEqual([
    { added: [[1], [2], [3]], removed: [] },
  ]);
});

test('an expiry is dropped if an earlier one of its batch has removed the fact', () => {
  const code = codeOf(programOf(dispenser('sequential')), 'counter');
  const evaluator = new CompiledEvaluator(code, 0, null);
  evaluator.evaluate([]);
  evaluator.evaluate([1, 2, 3].map((id) => message('hold', 0, id)));
  const expiries = evaluator.newlyArmed().map((each) => ({ kind: 'expiry', ...each }) as const);
  expect(expiries).toHaveLength(3);
  const { ticks } = evaluator.evaluate(expiries);
  expect(ticks.flatMap(({ outbox }) => outbox.map(printOutgoing))).toEqual(['rang@0(1)']);
});

test('inputs without a fast path share full ticks only after a burst of eight', () => {
  const counting = roleOf(`
  out@p(count<x>, sum<y, x>) :~ in(x, y), left(p)`);
  const batchSizes = (burst: number): readonly unknown[] => {
    const machine = new CompiledEvaluator(codeOf(counting, 'n'), 0, null);
    machine.evaluate([]);
    const inputs = Array.from({ length: burst }, (_, x) => message('in', x, 1));
    return machine
      .evaluate(inputs)
      .ticks.flatMap(({ outbox }) => outbox.map(({ fact }) => fact[0]));
  };
  expect(batchSizes(8)).toEqual([1, 1, 1, 1, 1, 1, 1, 1]);
  expect(batchSizes(20)).toEqual([1, 1, 1, 1, 1, 1, 1, 1, 8, 4]);
});
