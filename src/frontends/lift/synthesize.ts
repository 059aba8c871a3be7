/**
 * Enumerative synthesis, one cell at a time. A candidate survives if it equals the cell after every
 * sample history. The result is a guess until `prove.ts` has checked the program made from it.
 */

import { defined } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Expression } from '../../language/ir/expression.ts';
import { type Coupling, type Design, type Summary, splitKeys, summaryCalled } from './design.ts';
import { type Candidate, candidates, readings } from './grammar.ts';
import {
  constantsOf,
  type Invocation,
  longHistoryMax,
  printCalls,
  State,
  samples,
} from './histories.ts';
import { type Cell, keyName, keyVariables } from './model.ts';
import { type Specification, sortKey } from './order.ts';
import { afterRepeating } from './repeat.ts';
import { call, compareData, type Datum, evaluate, not, nth, TRUE, zeroOf } from './term.ts';

interface Run {
  readonly history: readonly Invocation[];
  /** How often each call of the history is made. */
  readonly times: number;
  readonly state: State;
}

/** The value that a cell has after a run, at the keys in `variables`. */
interface Example extends Run {
  readonly variables: ReadonlyMap<string, Datum>;
  readonly expected: Datum;
}

interface Choice extends Coupling {
  readonly summaries: readonly Summary[];
  readonly examples: Example[];
}

/** Finds a design that fits `sampleCount` histories. The error is a cell that nothing fits. */
export function synthesize(spec: Specification, sampleCount: number): Result<Design, Cell> {
  const sortKeys = new Map(spec.methods.map((method) => [method, sortKey(spec, method)]));
  const position = ({ method, args }: Invocation): Datum =>
    evaluate(defined(sortKeys.get(method), 'samples call methods of the class'), args);
  const short = [...samples(spec, sampleCount)].map((sample): Run => {
    const history = sample.history.toSorted((a, b) => compareData(position(a), position(b)));
    return { history, times: 1, state: new State(spec).after(...history) };
  });
  const runs = [...short, ...longRuns(spec, short)];
  const choices = new Map<Cell, Choice>();
  for (const cell of spec.cells.filter(({ counts }) => counts === undefined)) {
    const choice = choose(spec, cell, examplesOf(cell, runs));
    if (choice === undefined) return err(cell);
    choices.set(cell, choice);
  }
  share(choices);
  return ok({
    summaries: [...new Set([...choices.values()].flatMap(({ summaries }) => summaries))],
    couplings: new Map([...choices].map(([{ name }, { value, when }]) => [name, { value, when }])),
  });
}

const repeatedCallsMax = 64;

/** Repeats single calls until they reach and pass each constant that is too large for the samples. */
function longRuns(spec: Specification, short: readonly Run[]): readonly Run[] {
  const numbers = constantsOf(spec).filter((value) => typeof value === 'number');
  const nearby = numbers.map(Math.abs).flatMap((n) => [n - 1, n, n + 1, 2 * n + 1]);
  const counts = nearby.filter((n) => n > longHistoryMax && Number.isSafeInteger(n));
  const firstCalls = short.flatMap(({ history }) => history.slice(0, 1));
  const distinct = new Map(firstCalls.map((first) => [printCalls(first), first]));
  const runs: Run[] = [];
  for (const repeated of [...distinct.values()].slice(0, repeatedCallsMax)) {
    for (const times of counts) {
      const state = afterRepeating(spec, repeated, times);
      if (state !== undefined) runs.push({ history: [repeated], times, state });
    }
  }
  return runs;
}

const keysPerRunMax = 6;

function examplesOf(cell: Cell, runs: readonly Run[]): readonly Example[] {
  const untouched = cell.keys.map((type) => evaluate(zeroOf(type), new Map()));
  return runs.flatMap(({ history, times, state }) => {
    const touched: (readonly Datum[])[] = [];
    for (const { method, args } of history) {
      for (const write of method.writes) {
        if (write.cell !== cell.name || write.keys.length !== cell.keys.length) continue;
        touched.push(write.keys.map((key) => state.evaluate(key, args)));
      }
    }
    const distinct = new Map([untouched, ...touched].map((keys) => [JSON.stringify(keys), keys]));
    return [...distinct.values()].slice(-keysPerRunMax).map((keys) => ({
      history,
      times,
      state,
      variables: new Map(keys.map((key, at) => [keyName(at), key])),
      expected: state.read(cell.name, keys),
    }));
  });
}

/** Fits a cell everywhere, or else only where a flag, such as a tombstone, leaves it visible. */
function choose(spec: Specification, cell: Cell, all: readonly Example[]): Choice | undefined {
  const flags: Expression[] = [];
  for (const other of spec.cells) {
    if (other === cell || other.type !== 'bool' || cell.presence?.includes(other.name)) continue;
    const hasKeyPrefix = other.keys.every((type, at) => type === cell.keys[at]);
    if (hasKeyPrefix) flags.push(call(other.name, ...keyVariables(other.keys)));
  }
  for (const when of [TRUE, ...flags.map(not), ...flags]) {
    const examples = all.filter(({ state, variables }) => state.evaluate(when, variables));
    if (when !== TRUE && new Set(examples.map(({ expected }) => expected)).size < 2) continue;
    for (const candidate of candidates(spec, cell)) {
      const value = fitting(candidate, examples);
      if (value !== undefined) return { value, when, summaries: candidate.summaries, examples };
    }
  }
  return undefined;
}

/** Returns the first reading that fits all examples. Moves each refuting example to the front. */
function fitting(candidate: Candidate, examples: Example[]): Expression | undefined {
  for (const reading of candidate.readings) {
    const failed = examples.findIndex((example) => {
      const { state, variables, expected } = example;
      const value = evaluate(reading, variables, (name, keys) => {
        const summary = summaryCalled(candidate.summaries, name);
        return summary ? summarize(summary, example, keys) : state.read(name, keys);
      });
      return value !== expected;
    });
    if (failed < 0) return reading;
    // An example that refutes one candidate tends to refute the next.
    if (failed > 0) examples.unshift(...examples.splice(failed, 1));
  }
  return undefined;
}

function summarize(summary: Summary, { history, times }: Run, keys: readonly Datum[]): Datum {
  const { merge, deltas, isTimed } = summary;
  const [wanted, since] = splitKeys(summary, keys);
  const matches = (written: readonly Datum[]): boolean => {
    const [exact, position] = splitKeys(summary, written);
    return compareData(exact, wanted) === 0 && (!isTimed || compareData(position, since) > 0);
  };
  const valuesByCall = history.map(({ method, args }) => {
    const values: Datum[] = [];
    for (const delta of deltas) {
      if (delta.method !== method.name || !evaluate(delta.guard, args)) continue;
      const written = delta.keys.map((key) => evaluate(key, args));
      if (matches(written)) values.push(evaluate(delta.value, args));
    }
    return values;
  });
  if (merge === 'sum') return times * sum(valuesByCall.map(([amount = 0]) => Number(amount)));
  const version = (pair: Datum): Datum => (merge === 'lex' ? nth(pair as readonly Datum[], 0) : 0);
  const bestFirst = (a: Datum, b: Datum): number =>
    merge === 'max' ? compareData(b, a) : compareData(version(b), version(a)) || compareData(a, b);
  return valuesByCall.flat().sort(bestFirst).slice(0, 1);
}

/** Drops the summaries whose cells can all be read from the summaries of another cell. */
function share(choices: Map<Cell, Choice>): void {
  const kept = new Set([...choices.values()].map(({ summaries }) => summaries));
  for (const dropped of kept) {
    const users = [...choices].filter(([, { summaries }]) => summaries === dropped);
    for (const summaries of kept) {
      if (summaries === dropped) continue;
      const moved = users.flatMap(([cell, choice]) => {
        const possible = summaries.flatMap((_, at) => readings(cell, summaries.slice(at)));
        const value = fitting({ summaries, readings: possible }, choice.examples);
        return value === undefined ? [] : [{ cell, choice: { ...choice, summaries, value } }];
      });
      if (moved.length < users.length) continue;
      for (const { cell, choice } of moved) choices.set(cell, choice);
      kept.delete(dropped);
      break;
    }
  }
}
