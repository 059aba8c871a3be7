/** Draws values of a lattice's element type, on which its merge function is tested. */

import { at, defined } from '../../base/assert.ts';
import type { Prng } from '../../base/prng.ts';
import { memberCount } from '../../engine/exec/topology.ts';
import { makeMap, makeSet, type Value } from '../../engine/exec/value.ts';
import { type Expression, subexpressions } from '../../language/ir/expression.ts';
import type { Program } from '../../language/ir/program.ts';
import type { Lattice, SourceTypes, Type } from '../../language/ir/type.ts';
import type { Value as ModelValue } from '../../proof/smt/model.ts';

/** Types are those of the source, so that an enum takes only the values of its variants. */
export class Sampler {
  /** How many of the scalars of each type are drawn, simplest first. It also bounds collections. */
  size = 2;
  #depth = 0;
  readonly #program: Program;
  readonly #types: SourceTypes;
  readonly #prng: Prng;
  readonly #integers = new Set([0, 1, 2, 3, -1, -2]);
  readonly #strings = new Set(['a', 'b', '', 'c', 'aa', 'ab']);

  /** Merges tend to go wrong at their own constants, so these and their neighbours are drawn too. */
  constructor(program: Program, types: SourceTypes, merge: Expression, prng: Prng) {
    this.#program = program;
    this.#types = types;
    this.#prng = prng;
    // The set grows during the loop, which so visits the merge and every function that it calls.
    const expressions = new Set([merge]);
    for (const expression of expressions) {
      if (expression.kind === 'int') this.#addInteger(expression.value);
      if (expression.kind === 'string') {
        this.#strings.add(expression.value).add(`${expression.value}a`);
      }
      if (expression.kind === 'call') {
        const called = program.functions.find(({ name }) => name === expression.function);
        if (called?.body) expressions.add(called.body);
      }
      for (const inner of subexpressions(expression)) expressions.add(inner);
    }
    for (const { value } of program.parameters) this.#addInteger(value);
    for (const value of [5, 8, 100]) this.#addInteger(value);
  }

  /** A small integer may be a bound on a length, so it also adds strings around that length. */
  #addInteger(value: number): void {
    for (const near of [value, value + 1, value - 1, 0 - value]) {
      if (Number.isSafeInteger(near)) this.#integers.add(near);
    }
    if (value > 2 && value <= 256) this.#strings.add('a'.repeat(value)).add('b'.repeat(value + 1));
  }

  draw(type: Type): Value {
    const fields = this.#fieldsOf(type);
    if (fields !== null) return padded(fields.map((each) => this.draw(each)));
    switch (type.kind) {
      case 'bool':
        return this.#prng.chance(0.5);
      case 'string':
        return this.#pick(this.#strings);
      case 'id':
        return this.#prng.below(memberCount(this.#program, type.role, 3));
      case 'opaque':
        return this.#prng.below(this.#types.enums.get(type.name)?.length ?? 3);
      case 'list':
        return this.#several(() => this.draw(type.item));
      case 'lattice':
        return this.#element(type.lattice);
      default:
        return this.#pick(this.#integers);
    }
  }

  /**
   * Turns a value of a solver's model into one of the type. The solver knows strings and collections
   * only by name, so each name gets a drawn value, which `named` records.
   */
  concretize(value: ModelValue, type: Type, named: Map<string, Value>): Value {
    if (type.kind === 'lattice' && (type.lattice.kind === 'max' || type.lattice.kind === 'min')) {
      return this.concretize(value, type.lattice.of, named);
    }
    switch (value.kind) {
      case 'boolean':
        return value.value;
      case 'integer':
        return type.kind === 'int' && Number.isSafeInteger(value.value)
          ? value.value
          : this.draw(type);
      case 'element': {
        const drawn = named.get(value.name) ?? this.draw(type);
        named.set(value.name, drawn);
        return drawn;
      }
      case 'construct': {
        const fields = this.#fieldsOf(type)?.map((each, index) =>
          this.concretize(at(value.fields, index), each, named),
        );
        return fields === undefined ? this.draw(type) : padded(fields);
      }
    }
  }

  #fieldsOf(type: Type): readonly Type[] | null {
    if (type.kind === 'tuple') return type.items;
    const record = type.kind === 'opaque' ? this.#types.records.get(type.name) : undefined;
    return record?.map((field) => field.type) ?? null;
  }

  #element(lattice: Lattice): Value {
    switch (lattice.kind) {
      case 'max':
      case 'min':
        return this.draw(lattice.of);
      case 'or':
        return this.#prng.chance(0.5);
      case 'set':
        return makeSet(this.#several(() => this.draw(lattice.of)));
      case 'map':
        return makeMap(
          this.#several(() => [this.draw(lattice.key), this.#element(lattice.value)] as const),
        );
      case 'lex':
        return [this.draw(lattice.version), this.#element(lattice.value)];
      case 'declared':
        return this.draw(defined(this.#types.lattices.get(lattice.name), 'a declared lattice'));
    }
  }

  #pick<T>(pool: ReadonlySet<T>): T {
    return this.#prng.pick([...pool].slice(0, this.size));
  }

  /** Nested collections get smaller, which keeps the whole value small. */
  #several<T>(draw: () => T): readonly T[] {
    const boundAtDepth = Math.max(2, 12 >> (2 * this.#depth)); // 12, 3, 2, 2, ...
    const length = this.#prng.below(Math.min(this.size, boundAtDepth));
    this.#depth++;
    const items = Array.from({ length }, draw);
    this.#depth--;
    return items;
  }
}

/** A record with one field `x` is the tuple `(x, 0)`. */
function padded(fields: readonly Value[]): Value {
  return fields.length === 1 ? [...fields, 0] : fields;
}
