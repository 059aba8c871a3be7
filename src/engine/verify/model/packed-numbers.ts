/**
 * Compact keys for searches over millions of states: lists of small integers packed into strings,
 * and a table that interns values by key.
 */
import { invariant } from '../../../base/assert.ts';

const short = 0x8000;

/**
 * Packs non-negative integers below 2^30. A number below 2^15 takes one UTF-16 code unit, and a
 * larger one takes two.
 */
export function packNumbers(numbers: readonly number[]): string {
  const units: number[] = [];
  for (const number of numbers) {
    if (number < short) units.push(number);
    else {
      invariant(number < short * short, 'ids of a search stay below 2^30');
      units.push(short + Math.floor(number / short), number % short);
    }
  }
  return textOf(units);
}

/**
 * Builds the string in large chunks. A string built by appending single units would be stored as a
 * rope with as many nodes.
 */
function textOf(units: readonly number[]): string {
  let text = '';
  for (let from = 0; from < units.length; from += argumentsMax) {
    text += String.fromCharCode(...units.slice(from, from + argumentsMax));
  }
  return text;
}

/** An argument count that every JavaScript engine accepts. */
const argumentsMax = 4096;

export function unpackNumbers(text: string): readonly number[] {
  const numbers: number[] = [];
  for (let at = 0; at < text.length; at++) {
    const unit = text.charCodeAt(at);
    if (unit < short) numbers.push(unit);
    else {
      at++;
      numbers.push((unit - short) * short + text.charCodeAt(at));
    }
  }
  return numbers;
}

/** Assigns ids to distinct values, counting from 0 in order of insertion. */
export class Interner<T> {
  readonly #ids = new Map<string, number>();
  readonly #values: T[] = [];

  /**
   * Two values must have the same `key` exactly if they are equal. `make` is called only for a new
   * key.
   */
  idOf(key: string, make: () => T): number {
    const known = this.#ids.get(key);
    if (known !== undefined) return known;
    const id = this.#values.length;
    this.#ids.set(key, id);
    this.#values.push(make());
    return id;
  }

  at(id: number): T {
    invariant(id < this.#values.length, 'an id comes from the same table');
    return this.#values[id] as T;
  }

  get size(): number {
    return this.#values.length;
  }
}
