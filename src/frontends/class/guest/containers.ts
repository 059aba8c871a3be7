/** Reads and writes the contents of the built-in classes that an instance may hold. */

/** Stands for an index that an array lacks. */
export const hole: unique symbol = Symbol('hole');

/** A built-in class. `create` gets the contents as stored, because other objects do not exist yet. */
export interface Container<T = object> {
  create(contents: readonly unknown[]): T;
  read(from: T, add: (value: unknown) => void): void;
  fill?(target: T, contents: readonly unknown[]): void;
}

/** A container whose contents are not properties, and may be objects. */
interface Collection<T = object> extends Required<Container<T>> {
  clear(target: T): void;
}

export const array: Container<unknown[]> = {
  create: ({ length }) => new Array(length),
  read(from, add) {
    for (let at = 0; at < from.length; at++) add(at in from ? from[at] : hole);
  },
  fill(target, contents) {
    for (let at = 0; at < contents.length; at++) {
      if (contents[at] !== hole) target[at] = contents[at];
    }
  },
};

// A subclass may override methods, so these call the built-in ones.
export const map: Collection<Map<unknown, unknown>> = {
  create: () => new Map(),
  clear: (target) => Map.prototype.clear.call(target),
  read(from, add) {
    Map.prototype.forEach.call(from, (value, key) => {
      add(key);
      add(value);
    });
  },
  fill(target, contents) {
    for (let at = 0; at < contents.length; at += 2) {
      Map.prototype.set.call(target, contents[at], contents[at + 1]);
    }
  },
};

export const set: Collection<Set<unknown>> = {
  create: () => new Set(),
  clear: (target) => Set.prototype.clear.call(target),
  read: (from, add) => Set.prototype.forEach.call(from, add),
  fill(target, contents) {
    for (const item of contents) Set.prototype.add.call(target, item);
  },
};

export const date: Container<Date> = {
  create: ([ms]) => new Date(typeof ms === 'number' ? ms : Number.NaN),
  read: (from, add) => add(Date.prototype.getTime.call(from)),
};

export const pattern: Container<RegExp> = {
  create: ([source, flags, lastIndex]) =>
    Object.assign(new RegExp(`${source}`, `${flags}`), { lastIndex }),
  read: ({ source, flags, lastIndex }, add) => [source, flags, lastIndex].forEach(add),
};

type TypedArrayClass = new (length: number) => ArrayBufferView & Iterable<unknown>;

export const typedArrays: readonly TypedArrayClass[] = [
  ...[Int8Array, Int16Array, Int32Array, BigInt64Array, Float32Array, Float64Array],
  ...[Uint8Array, Uint16Array, Uint32Array, BigUint64Array, Uint8ClampedArray],
];

export function typedArray(Class: TypedArrayClass): Container<InstanceType<TypedArrayClass>> {
  return {
    create: ({ length }) => new Class(length),
    read(from, add) {
      for (const item of from) add(item);
    },
    fill: (target, contents) => Class.prototype.set.call(target, contents),
  };
}

/** Replaces the keys, values or items of a map or set in place. Other objects stay as they are. */
export function replaceContents(holder: object, replace: (part: unknown) => unknown): void {
  if (!(holder instanceof Map || holder instanceof Set)) return;
  const collection: Collection = holder instanceof Map ? map : set;
  const contents: unknown[] = [];
  collection.read(holder, (part) => contents.push(replace(part)));
  collection.clear(holder);
  collection.fill(holder, contents);
}
