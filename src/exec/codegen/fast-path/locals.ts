/** The variables of a reaction (reaction.ts), in which it keeps the one fact that a message brings of a relation. */
import { defined } from '../../../base/assert.ts';
import type { Brought } from '../join-text.ts';
import { type Lines, range } from '../text.ts';

/** Leaves the message to a whole tick. */
export const giveUp = 'return false;';

export class Locals {
  readonly #declared: string[] = [];
  /** Names that are known everywhere in the function, and that nobody reads before they have their last value. */
  readonly #names: Set<string>;
  /** By variable: what it is set to, in one place or another. */
  readonly #values = new Map<string, Set<string>>();

  constructor(parameters: readonly string[]) {
    this.#names = new Set(parameters);
  }

  get text(): Lines {
    return this.#declared.length === 0 ? [] : [`let ${this.#declared.join(', ')};`];
  }

  /** Each as `name = value`. */
  declare(...variables: readonly string[]): void {
    this.#declared.push(...variables);
  }

  /** Room for one fact, which isn't there yet. */
  fact(name: string, arity: number): Brought {
    const values = range(arity).map((column) => `b${column}_${name}`);
    this.declare(`b_${name} = false`, ...values.map((value) => `${value} = null`));
    for (const value of values) {
      this.#names.add(value);
      this.#values.set(value, new Set());
    }
    return { when: `b_${name}`, values };
  }

  /** Statements that make these values the fact; there is no room for a second one. */
  set({ when, values: names }: Brought, values: readonly string[]): Lines {
    const sets = names.map((name, column) => {
      const value = defined(values[column], 'a column');
      this.#values.get(name)?.add(value);
      return `${name} = ${value};`;
    });
    return [`if (${when}) ${giveUp}`, [`${when} = true;`, ...sets].join(' ')];
  }

  /**
   * Copy propagation, once all that sets the fact is written: a column that can only be a copy is called by the name of its source.
   * Who compares the two later sees from their names that they are equal.
   */
  propagated({ when, values }: Brought): Brought {
    const sourceOf = (name: string): string => {
      const [only = name, ...others] = this.#values.get(name) ?? [];
      const isKnown = this.#names.has(only) || /^(\d+|true|false)$/.test(only);
      return others.length === 0 && isKnown ? only : name;
    };
    return { when, values: values.map(sourceOf) };
  }
}
