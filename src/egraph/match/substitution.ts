/** Substitutions: the bindings of a match's variables. */
import { invariant } from '../../base/assert.ts';
import type { SymbolTable } from '../core/symbol-table.ts';
import { type ClassId, classId } from '../ids.ts';
import { at } from '../typed-arrays.ts';

/** What a variable stands for, and its register. */
export type Variable = { readonly kind: 'class' | 'payload'; readonly slot: number };

/**
 * The bindings of one match. An accessor throws if the name is unbound or has another kind.
 * E-classes were canonical when the match was found, so call `find` again after a union.
 */
export type Substitution<P> = {
  readonly class: (name: string) => ClassId;
  readonly payload: (name: string) => P;
};

/** A view of the row at `offset`. It does not copy, so it is valid only until the row changes. */
export class RegisterSubstitution<P> implements Substitution<P> {
  readonly #symbols: SymbolTable<P>;
  readonly #variables: ReadonlyMap<string, Variable>;
  readonly #registers: Int32Array;
  readonly #offset: number;

  constructor(
    symbols: SymbolTable<P>,
    variables: ReadonlyMap<string, Variable>,
    registers: Int32Array,
    offset: number,
  ) {
    this.#symbols = symbols;
    this.#variables = variables;
    this.#registers = registers;
    this.#offset = offset;
  }

  class(name: string): ClassId {
    return classId(this.#register(name, 'class'));
  }

  payload(name: string): P {
    const value = this.#symbols.payload(this.#register(name, 'payload'));
    invariant(value !== undefined, 'payload variables match nodes with payload only');
    return value;
  }

  #register(name: string, kind: Variable['kind']): number {
    const variable = this.#variables.get(name);
    // Build the message only on failure, because conditions call this for every match.
    if (variable?.kind !== kind) invariant(false, `\`?${name}\` is not bound to a ${kind}`);
    return at(this.#registers, this.#offset + variable.slot);
  }
}
