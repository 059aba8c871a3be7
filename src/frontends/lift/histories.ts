/** Draws sample histories, and runs the model of a class on them. */

import { Prng } from '../../base/prng.ts';
import type { Expression } from '../../language/ir/expression.ts';
import { type ClassModel, cellNamed, type Method, termsOf, updatesOf } from './model.ts';
import {
  constantOf,
  type Datum,
  evaluate,
  infinity,
  type Scalar,
  type ScalarType,
  subterms,
} from './term.ts';

export interface Invocation {
  readonly method: Method;
  readonly args: ReadonlyMap<string, Datum>;
}

interface Entry {
  readonly cell: string;
  readonly keys: readonly Datum[];
  readonly value: Datum;
}

/** An immutable state of a class, as the list of its writes. */
export class State {
  readonly #model: ClassModel;
  readonly entries: readonly Entry[];

  constructor(model: ClassModel, entries: readonly Entry[] = []) {
    this.#model = model;
    this.entries = entries;
  }

  read(cell: string, keys: readonly Datum[]): Datum {
    const entry = this.entries.findLast(
      (each) => each.cell === cell && each.keys.every((key, at) => key === keys[at]),
    );
    return entry?.value ?? evaluate(cellNamed(this.#model, cell).initial, new Map());
  }

  evaluate(term: Expression, variables: ReadonlyMap<string, Datum>): Datum {
    return evaluate(term, variables, (cell, keys) => this.read(cell, keys));
  }

  after(...calls: readonly Invocation[]): State {
    return calls.reduce<State>((state, call) => state.#afterCall(call), this);
  }

  #afterCall({ method, args }: Invocation): State {
    const of = (term: Expression): Datum => this.evaluate(term, args);
    const entries = [...this.entries];
    for (const { cell, keys, guard, value } of method.writes)
      if (of(guard)) entries.push({ cell, keys: keys.map(of), value: of(value) });
    return new State(this.#model, entries);
  }

  /** Describes the outcome of a call in this state, such as `returns 3` or `throws`. */
  answer({ method, args }: Invocation): string {
    const row = new Map(method.results.map(({ name, term }) => [name, this.evaluate(term, args)]));
    if (row.get('threw') === true) return 'throws';
    if (row.get('defined') === false) return 'returns nothing';
    const values = [...row].filter(([name]) => name !== 'threw' && name !== 'defined');
    const text = values.map(([, value]) => JSON.stringify(value)).join(', ');
    if (values.length === 0) return 'succeeds';
    return values.length === 1 ? `returns ${text}` : `returns (${text})`;
  }
}

export function printCalls(...calls: readonly Invocation[]): string {
  const texts = calls.map(({ method, args }) => {
    const values = [...args.values()].map((arg) => JSON.stringify(arg));
    return `${method.name}(${values.join(', ')})`;
  });
  if (texts.length <= 6) return texts.join('; ');
  return [...texts.slice(0, 2), `${texts.length - 3} more calls`, texts.at(-1)].join('; ');
}

/** The distinct finite constants of a class. */
export function constantsOf({ cells, methods }: ClassModel): readonly Scalar[] {
  const terms = [...cells.map(({ initial }) => initial), ...methods.flatMap(termsOf)];
  const values = terms.flatMap(subterms).flatMap((term) => constantOf(term) ?? []);
  return [...new Set(values)].filter((value) => value !== infinity && value !== -infinity);
}

/** Calls with arguments from one small domain, so that keys collide and timestamps tie. */
export interface Sample {
  readonly history: readonly Invocation[];
  /** Draws a further call of one of the methods. */
  readonly draw: (methods: readonly Method[]) => Invocation;
}

/** The most calls in a sample. */
export const longHistoryMax = 128;

/**
 * Yields about `count` samples, the same ones each time. The first ones are short and have small
 * positive arguments, so that examples are easy to read. Later ones use the class's constants, and
 * the last ones repeat one update until it reaches a constant, which may be a capacity.
 */
export function* samples(model: ClassModel, count: number): Generator<Sample> {
  const prng = Prng.fromSeed(0);
  const updates = updatesOf(model);
  const constants = constantsOf(model);
  const numbers = constants.filter((value) => typeof value === 'number');
  const nearConstants = numbers.flatMap((n) => [n - 1, n, n + 1]);
  const ints = [...new Set([-3, -2, -1, 0, 1, 2, 3, 7, ...nearConstants])];
  const texts = constants.filter((value) => typeof value === 'string');
  const strings = [...new Set(['', 'a', 'b', 'c', ...texts])];
  const drawing =
    (int: readonly number[], string: readonly string[]): Sample['draw'] =>
    (methods) => {
      const domain: Record<ScalarType, readonly Scalar[]> = { int, string, bool: [false, true] };
      const method = prng.pick(methods);
      const args = new Map(
        method.parameters.map(({ name, type }) => [name, prng.pick(domain[type])]),
      );
      return { method, args };
    };
  const drawSimple = drawing([1, 2], ['a', 'b']);
  const anyOf = <T>(values: readonly T[], size: number) => prng.shuffle(values).slice(0, size);
  for (let at = 0; at < count; at++) {
    // The first three tenths have 0 to 2 simple calls. The other seven have 0 to 6 calls.
    const tenth = Math.floor((10 * at) / count);
    const isSimple = tenth < 3;
    const length = isSimple ? tenth : tenth - 3;
    const draw = isSimple
      ? drawSimple
      : drawing(anyOf(ints, 2 + (at % 3)), anyOf(strings, 2 + (at % 2)));
    yield { draw, history: Array.from({ length }, () => draw(updates)) };
  }
  for (const length of ints.filter((n) => n > 1 && n <= longHistoryMax)) {
    for (const method of updates) {
      const callWith = (int: number, string: string) => drawing([int], [string])([method]);
      const distinct = Array.from({ length }, (_, at) => callWith(at + 3, `x${at}`));
      const repeated = Array.from({ length }, () => callWith(1, 'a'));
      // Each history is yielded several times, because its user draws other further calls.
      for (let round = 0; round < 16; round++) {
        yield { history: round % 2 ? distinct : repeated, draw: drawSimple };
      }
    }
  }
}
