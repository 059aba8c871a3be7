/** The local variables of a fast-path function, which hold at most one new fact per relation. */
import { defined } from '../../../../base/assert.ts';
import type { LocalFact } from '../join-writer.ts';
import { type Lines, range } from '../js-source.ts';

/** The statement that leaves the fast path, so that a full tick handles the input. */
export const bailOut = 'return false;';

/** Declares and assigns the variables of one function. */
export class Locals {
  readonly #declared: string[] = [];
  /** Function-scoped names that are read only after their last assignment. */
  readonly #names: Set<string>;
  /** By variable: every expression that is assigned to it. */
  readonly #values = new Map<string, Set<string>>();

  constructor(parameters: readonly string[]) {
    this.#names = new Set(parameters);
  }

  get text(): Lines {
    return this.#declared.length === 0 ? [] : [`let ${this.#declared.join(', ')};`];
  }

  /** Declares variables, each given as `name = value`. */
  declare(...variables: readonly string[]): void {
    this.#declared.push(...variables);
  }

  /** Declares the variables of one fact, which is initially absent. */
  fact(name: string, arity: number): LocalFact {
    const values = range(arity).map((column) => `b${column}_${name}`);
    this.declare(`b_${name} = false`, ...values.map((value) => `${value} = null`));
    for (const value of values) {
      this.#names.add(value);
      this.#values.set(value, new Set());
    }
    return { when: `b_${name}`, values };
  }

  /** Emits the assignment of a fact. The code bails out if the fact is already set. */
  set({ when, values: names }: LocalFact, values: readonly string[]): Lines {
    const sets = names.map((name, column) => {
      const value = defined(values[column], 'a column');
      this.#values.get(name)?.add(value);
      return `${name} = ${value};`;
    });
    return [`if (${when}) ${bailOut}`, [`${when} = true;`, ...sets].join(' ')];
  }

  /**
   * Applies copy propagation; call it after all assignments of the fact are emitted. A column with
   * a single source takes that source's name, so that later equality tests of the two are elided.
   */
  propagated({ when, values }: LocalFact): LocalFact {
    const sourceOf = (name: string): string => {
      const [only = name, ...others] = this.#values.get(name) ?? [];
      const isKnown = this.#names.has(only) || /^(\d+|true|false)$/.test(only);
      return others.length === 0 && isKnown ? only : name;
    };
    return { when, values: values.map(sourceOf) };
  }
}
