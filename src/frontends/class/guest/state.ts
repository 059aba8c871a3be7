/**
 * Stores an instance as text, with its shared parts, cycles, classes and order of insertion.
 *
 * The text is a JSON array with one row per object, starting with the instance. Neither direction
 * recurses, because replicas would run out of stack at different depths.
 */

import type { ClassVersion } from '../../../language/ir/method.ts';
import { type Constants, define } from './constants.ts';
import {
  array,
  type Container,
  date,
  hole,
  map,
  pattern,
  set,
  typedArray,
  typedArrays,
} from './containers.ts';
import type { Successor } from './versions.ts';

/** The most UTF-16 code units in the text of an instance or of a result. */
const textLengthMax = 4 * 2 ** 20;

/** JSON's own scalars, the number of a row, or a tagged value. */
type Cell = null | boolean | number | string | [row: number] | [tag: Tag, text: string];
type Tag = 'undefined' | 'hole' | 'number' | 'bigint' | 'constant';

/** The properties alternate between key and value, and so do the contents of a map. */
type Row = readonly [prototype: string, properties: readonly Cell[], contents: readonly Cell[]];

/** The prototype of a stand-in has this key, with the name of the class or constant that is gone. */
const gone = Symbol('gone');

/** A prototype, with its name in rows. A class without a container has only properties. */
interface Kind {
  readonly name: string;
  readonly prototype: object | null;
  readonly container: Container | null;
  readonly isBuiltIn: boolean;
}

// No constant has such a name.
const builtInKinds: readonly Kind[] = [
  { name: '{}', prototype: Object.prototype, container: null },
  { name: '{null}', prototype: null, container: null },
  { name: '[]', prototype: Array.prototype, container: array },
  { name: '{Map}', prototype: Map.prototype, container: map },
  { name: '{Set}', prototype: Set.prototype, container: set },
  { name: '{Date}', prototype: Date.prototype, container: date },
  { name: '{RegExp}', prototype: RegExp.prototype, container: pattern },
  ...typedArrays.map((each) => ({
    name: `{${each.name}}`,
    prototype: each.prototype,
    container: typedArray(each),
  })),
].map((kind) => ({ ...kind, isBuiltIn: true }));

export class StateCodec {
  readonly #constants: Constants;
  /** By prototype and by name. */
  readonly #kinds = new Map<unknown, Kind>();

  constructor(constants: Constants) {
    this.#constants = constants;
    for (const kind of builtInKinds) this.#kinds.set(kind.name, kind).set(kind.prototype, kind);
  }

  /** Throws `TypeError` if a part cannot be stored, and `RangeError` if the text is too long. */
  save(instance: object): string {
    const numbers = new Map([[instance, 0]]);
    const rows: Row[] = [];
    const buffers: ArrayBufferLike[] = [];
    // The loop also visits the objects that `#cellOf` adds.
    for (const object of numbers.keys()) {
      const kind = this.#kindOf(Object.getPrototypeOf(object));
      const contents: Cell[] = [];
      kind.container?.read(object, (value) => {
        requireShort('object', contents.push(this.#cellOf(value, numbers)));
      });
      const properties: Cell[] = [];
      for (const key of keysOf(object, kind)) {
        properties.push(this.#cellOf(key, numbers), this.#cellOf(dataOf(object, key), numbers));
      }
      rows.push([kind.name, properties, contents]);
      if (ArrayBuffer.isView(object)) buffers.push(object.buffer);
    }
    requireOwnBuffers(buffers);
    const text = JSON.stringify(rows);
    requireShort('object', text.length);
    return text;
  }

  /** Builds a new instance from the text. It runs no code of the class. */
  restore(text: string): object {
    const rows: readonly Row[] = JSON.parse(text);
    const objects = rows.map(([name, , contents]): object => {
      const { prototype, container, isBuiltIn } = this.#kindNamed(name);
      if (container === null) return Object.create(prototype);
      const created = container.create(contents);
      return isBuiltIn ? created : Object.setPrototypeOf(created, prototype);
    });
    const valueIn = (cell?: Cell): unknown => this.#valueIn(cell, objects);
    objects.forEach((object, number) => {
      const [name, properties, contents] = rows[number] as Row;
      this.#kindNamed(name).container?.fill?.(object, contents.map(valueIn));
      for (let at = 0; at < properties.length; at += 2) {
        define(object, valueIn(properties[at]) as PropertyKey, valueIn(properties[at + 1]));
      }
    });
    return objects[0] as object;
  }

  /**
   * Restores what another version has stored. If a class or constant is gone, this throws, unless
   * `isLenient`. A mapping then gets stand-ins, which it must replace because they cannot be saved. That of
   * an instance has its fields and items, and that of a constant has its name as `$constant`.
   */
  restoreOld(
    text: string,
    version: ClassVersion,
    successor: Successor,
    isLenient: boolean,
  ): object {
    const old: readonly Row[] = JSON.parse(text);
    const standIns: Row[] = [];
    const requireLenient = (name: string): void => {
      if (!isLenient) throw goneError(version.names?.[name]?.[2] ?? name);
    };
    const convertedKind = (name: string): string => {
      if (this.#kinds.get(name)?.isBuiltIn) return name;
      const [next, base] = [successor(name), version.baseOf?.(name)];
      // A class with another base would lose or misread the stored items.
      if (next !== undefined && (base === undefined || this.baseOf(next) === base)) return next;
      requireLenient(name);
      return this.#addStandInKind(name, base);
    };
    const converted = (cell: Cell, isKey: boolean): Cell => {
      if (!Array.isArray(cell) || cell[0] !== 'constant') return cell;
      const name = successor(cell[1]);
      if (name !== undefined) return ['constant', name];
      requireLenient(cell[1]);
      if (isKey) return version.names?.[cell[1]]?.[2] ?? this.sourceName(cell[1]);
      standIns.push([this.#addStandInKind(cell[1]), ['$constant', cell[1]], []]);
      return [old.length + standIns.length - 1];
    };
    const rows = old.map(
      ([name, properties, contents]): Row => [
        convertedKind(name),
        properties.map((cell, at) => converted(cell, at % 2 === 0)),
        contents.map((cell) => converted(cell, false)),
      ],
    );
    return this.restore(JSON.stringify([...rows, ...standIns]));
  }

  /** Returns the name of the built-in kind that stores the contents of this one. */
  baseOf(name: string): string {
    const { container } = this.#kindNamed(name);
    return (builtInKinds.find((kind) => kind.container === container) as Kind).name;
  }

  /** Returns the name of a kind that can be restored, but not saved. */
  #addStandInKind(oldName: string, baseName = '{}'): string {
    const name = `{gone ${oldName}}`;
    const base = this.#kindNamed(baseName);
    const prototype = Object.create(base.prototype, { [gone]: { value: oldName } });
    this.#kinds.set(name, { name, prototype, container: base.container, isBuiltIn: false });
    return name;
  }

  /** Returns `#name` for the symbol that stands for a private field. */
  sourceName(field: string | symbol): string {
    const name = this.#constants.names.get(field) ?? String(field);
    if (!name.startsWith('$private_')) return name;
    return typeof field === 'symbol'
      ? `${field.description?.replace(/^[^#]*/, '')}`
      : name.replace('$private_', '#');
  }

  #cellOf(value: unknown, numbers: Map<object, number>): Cell {
    if (typeof value === 'string' || typeof value === 'boolean' || value === null) return value;
    if (typeof value === 'number') {
      if (Object.is(value, -0)) return ['number', '-0'];
      return Number.isFinite(value) ? value : ['number', `${value}`];
    }
    if (typeof value === 'bigint') return ['bigint', `${value}`];
    if (value === undefined) return ['undefined', ''];
    if (value === hole) return ['hole', ''];
    const name = this.#constants.names.get(value);
    if (name !== undefined) return ['constant', name];
    if (typeof value === 'function')
      throw new TypeError(
        `a function cannot be stored; declare ${value.name || 'it'} at the top of a module`,
      );
    if (typeof value !== 'object') throw new TypeError(`a ${typeof value} cannot be stored`);
    const number = numbers.get(value) ?? numbers.size;
    numbers.set(value, number);
    return [number];
  }

  #valueIn(cell: Cell | undefined, objects: readonly object[]): unknown {
    if (!Array.isArray(cell)) return cell;
    if (cell.length === 1) return objects[cell[0]];
    const [tag, text] = cell;
    if (tag === 'number') return Number(text);
    if (tag === 'bigint') return BigInt(text);
    if (tag === 'constant') return this.#constants.byName.get(text);
    return tag === 'hole' ? hole : undefined;
  }

  #kindNamed(name: string): Kind {
    return this.#kinds.get(name) ?? this.#kindOf(this.#constants.byName.get(name) as object);
  }

  #kindOf(prototype: object): Kind {
    const known = this.#kinds.get(prototype);
    if (known !== undefined) return known;
    // `URLSearchParams` returns arrays of another context.
    if (Array.isArray(prototype)) return this.#kindNamed('[]');
    if (gone in prototype) throw goneError(`${prototype[gone]}`);
    const name = this.#constants.names.get(prototype);
    if (name === undefined) {
      throw new TypeError(`an instance of ${prototype.constructor?.name} cannot be stored`);
    }
    const { container } = this.#kindOf(Object.getPrototypeOf(prototype));
    const kind = { name, prototype, container, isBuiltIn: false };
    this.#kinds.set(name, kind).set(prototype, kind);
    return kind;
  }
}

function goneError(name: string): TypeError {
  return new TypeError(`it refers to ${name}, which the new version lacks or has changed`);
}

function keysOf(object: object, { container, isBuiltIn }: Kind): readonly PropertyKey[] {
  // The type of a built-in collection has no further properties.
  if (container !== null && isBuiltIn) return [];
  return [...Object.keys(object), ...Object.getOwnPropertySymbols(object)];
}

function requireOwnBuffers(buffers: readonly ArrayBufferLike[]): void {
  if (buffers.length < 2 || new Set(buffers).size === buffers.length) return;
  throw new TypeError('two views of one buffer cannot be stored; copy one with `slice`');
}

function dataOf(object: object, key: PropertyKey): unknown {
  const property = Object.getOwnPropertyDescriptor(object, key) ?? {};
  if ('value' in property) return property.value;
  throw new TypeError(`the accessor ${String(key)} cannot be stored, unless a class declares it`);
}

export function requireShort(what: 'object' | 'result', length: number): void {
  if (length <= textLengthMax) return;
  throw new RangeError(`the ${what} would take more than ${textLengthMax} characters`);
}
