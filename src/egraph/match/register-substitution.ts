/** Presents a row of match registers as a `Substitution`. */
import { invariant } from '../../base/assert.ts';
import type { EGraph } from '../egraph.ts';
import { type ClassId, classId } from '../ids.ts';
import { at } from '../typed-arrays.ts';
import { slotsOf } from './child-slots.ts';
import type { Layout, LayoutVariable, RestVariable } from './compiled-pattern.ts';
import { type Binding, type Substitution, unboundMessage } from './substitution.ts';

/** A view of the row at `offset`. It does not copy, so it is valid only until the row changes. */
export class RegisterSubstitution<P> implements Substitution<P> {
  readonly #egraph: EGraph<P>;
  readonly #layout: Layout;
  readonly #registers: Int32Array;
  readonly #offset: number;

  constructor(egraph: EGraph<P>, layout: Layout, registers: Int32Array, offset: number) {
    this.#egraph = egraph;
    this.#layout = layout;
    this.#registers = registers;
    this.#offset = offset;
  }

  has(name: string): boolean {
    return this.#layout.variables.has(name);
  }

  class(name: string): ClassId {
    const found = this.#layout.variables.get(name);
    // Build the message only on failure, because conditions call this for every match.
    if (found?.kind !== 'class') invariant(false, unboundMessage(name, 'a class'));
    return classId(this.#register(found.slot));
  }

  payload(name: string): P {
    const found = this.#layout.variables.get(name);
    invariant(found?.kind === 'payload', unboundMessage(name, 'a payload'));
    return this.#payload(found.slot);
  }

  rest(name: string): readonly ClassId[] {
    const found = this.#layout.variables.get(name);
    invariant(found?.kind === 'rest', unboundMessage(name, 'a rest'));
    return this.#rest(found);
  }

  entries(): readonly (readonly [string, Binding<P>])[] {
    return [...this.#layout.variables]
      .filter(([name]) => name !== '')
      .map(([name, found]) => [name, this.#binding(found)] as const);
  }

  #register(slot: number): number {
    return at(this.#registers, this.#offset + slot);
  }

  #binding(found: LayoutVariable): Binding<P> {
    switch (found.kind) {
      case 'class':
        return { kind: 'class', id: classId(this.#register(found.slot)) };
      case 'payload':
        return { kind: 'payload', value: this.#payload(found.slot) };
      case 'rest':
        return { kind: 'rest', ids: this.#rest(found) };
    }
  }

  #payload(slot: number): P {
    const value = this.#egraph.symbols.payload(this.#register(slot));
    invariant(value !== undefined, 'payload variables match nodes with payload only');
    return value;
  }

  #rest(rest: RestVariable): readonly ClassId[] {
    const { starts, children } = this.#egraph.closure.store;
    const [from, to] = slotsOf(rest, starts, (slot) => this.#register(slot));
    return Array.from(children.subarray(from, to), classId);
  }
}
