/** Searches sample histories for concrete examples of why a class cannot be lifted. */

import type { Diagnostic } from '../../base/diagnostic.ts';
import { type Invocation, printCalls, State, samples } from './histories.ts';
import { liftMessages } from './messages.ts';
import { answersFromState, type ClassModel, cellsRead, type Method, updatesOf } from './model.ts';
import { call } from './term.ts';

/** Two concurrent updates that conflict. */
export interface Conflict {
  readonly methods: readonly [string, string];
  /** The example, one sentence per item. */
  readonly example: readonly string[];
}

const sampleCount = 8000;

/** Finds a history in which the class computes with a value that the subset lacks. */
export function reachableHazard(model: ClassModel): Diagnostic | undefined {
  const methods = model.methods.filter(({ hazards }) => hazards.length > 0);
  if (methods.length === 0) return undefined;
  for (const { history, draw } of samples(model, sampleCount)) {
    const state = new State(model).after(...history);
    const last = draw(methods);
    const hazard = last.method.hazards.find(({ when }) => state.evaluate(when, last.args));
    if (hazard === undefined) continue;
    return liftMessages.report('LF0003', hazard.span, {
      problem: hazard.problem,
      calls: printCalls(...history, last),
    });
  }
  return undefined;
}

/** Calls that may follow two concurrent updates: further updates, and then one with a result. */
interface Probe {
  readonly between: readonly Invocation[];
  readonly observation: Invocation;
}

interface Race {
  readonly state: State;
  readonly a: Invocation;
  readonly b: Invocation;
  readonly probes: readonly Probe[];
}

function findConflict(
  model: ClassModel,
  explain: (race: Race) => readonly string[] | undefined,
): Conflict | undefined {
  const updates = updatesOf(model);
  const observers = model.methods.filter(answersFromState);
  for (const { history, draw } of samples(model, sampleCount)) {
    const a = draw(updates);
    const b = draw(updates);
    // Some conflicts show only after a further update. Short histories get none, so that the first
    // examples stay short.
    const furtherUpdate = history.length > 2 ? draw(updates) : null;
    const probesAfter = (...between: Invocation[]): Probe[] =>
      observers.map((observer) => ({ between, observation: draw([observer]) }));
    const probes = probesAfter();
    if (furtherUpdate !== null) probes.push(...probesAfter(furtherUpdate));
    const example = explain({ state: new State(model).after(...history), a, b, probes });
    if (example === undefined) continue;
    const start = history.length === 0 ? 'a new object' : printCalls(...history);
    return {
      methods: [a.method.name, b.method.name],
      example: [`Start with ${start}.`, ...example],
    };
  }
  return undefined;
}

/** Finds two updates whose order a later call can tell. A merge cannot, because it commutes. */
export function nonCommuting(model: ClassModel, involving?: Method): Conflict | undefined {
  return findConflict(model, ({ state, a, b, probes }) => {
    if (involving && a.method !== involving && b.method !== involving) return undefined;
    for (const { between, observation } of probes) {
      const runs = [
        [a, b, ...between],
        [b, a, ...between],
      ];
      const answers = runs.map((run) => state.after(...run).answer(observation));
      if (answers[0] === answers[1]) continue;
      return runs.map(
        (run, at) => `After ${printCalls(...run)}, ${printCalls(observation)} ${answers[at]}.`,
      );
    }
    return undefined;
  });
}

/** Finds two updates whose answers at two isolated replicas fit neither sequential order. */
export function conflictingAnswers(model: ClassModel): Conflict | undefined {
  return findConflict(model, ({ state, a, b }) => {
    const lateA = state.after(b).answer(a);
    const lateB = state.after(a).answer(b);
    if (lateA === state.answer(a) || lateB === state.answer(b)) return undefined;
    const lateAnswer = lateA === lateB ? lateA : `${lateA} or ${lateB}`;
    return [
      `At one replica, ${printCalls(a)} ${state.answer(a)}.`,
      `Concurrently at another, ${printCalls(b)} ${state.answer(b)}.`,
      `In the class, whichever call comes second ${lateAnswer}.`,
    ];
  });
}

/**
 * Finds two updates that each add to a quantity under a condition on it, and that disable each
 * other. The bound is then not invariant confluent (Bailis et al., VLDB 2014).
 */
export function contestedBound(model: ClassModel): Conflict | undefined {
  /** Returns the cells that a call tests, and then changes by an operation on their old value. */
  const spent = (state: State, { method, args }: Invocation): readonly string[] => {
    const changes = method.writes.filter(({ cell, keys, guard, value }) => {
      if (!cellsRead(guard).includes(cell) || !cellsRead(value).includes(cell)) return false;
      if (value.kind !== 'binary' || !state.evaluate(guard, args)) return false;
      return state.evaluate(value, args) !== state.evaluate(call(cell, ...keys), args);
    });
    return changes.map(({ cell }) => cell);
  };
  const isRefused = (state: State, { method, args }: Invocation, name: string): boolean =>
    !method.writes.some(({ cell, guard }) => cell === name && state.evaluate(guard, args));
  // The quantity must be the cause. A call that only repeats the other, such as a second insertion
  // of one element, stays without effect when the quantity is put back.
  const excludes = (state: State, first: Invocation, second: Invocation, name: string): boolean => {
    const next = state.after(first);
    const restored = next.entries.filter(
      ({ cell }, at) => at < state.entries.length || cell !== name,
    );
    return (
      isRefused(next, second, name) && spent(new State(model, restored), second).includes(name)
    );
  };
  // An update that commutes with all others only saturates, as a capped counter does.
  const ordered = new Map<Method, boolean>();
  const needsOrder = ({ method }: Invocation): boolean => {
    if (!ordered.has(method))
      ordered.set(method, answersFromState(method) || nonCommuting(model, method) !== undefined);
    return ordered.get(method) === true;
  };
  return findConflict(model, ({ state, a, b }) => {
    const cell = spent(state, a).find(
      (name) =>
        spent(state, b).includes(name) &&
        excludes(state, a, b, name) &&
        excludes(state, b, a, name),
    );
    if (cell === undefined || ![a, b].some(needsOrder)) return undefined;
    return [
      `At one replica, ${printCalls(a)} passes its test of ${cell.split('.')[1]} and takes effect.`,
      `Concurrently at another, ${printCalls(b)} does too.`,
      'In the class, whichever call comes second fails the test.',
    ];
  });
}
