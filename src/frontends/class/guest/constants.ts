/**
 * The objects that the modules create when they are loaded, such as classes and tables. All keys
 * share them, so they are frozen. Those of packages are not, because packages often build their
 * objects on first use. A stored object refers to them by name, which keeps their identity.
 */

import { isOfNode } from './web.ts';

export interface Constants {
  readonly byName: ReadonlyMap<string, unknown>;
  readonly names: ReadonlyMap<unknown, string>;
}

/** The top-level variables of the modules, outside and inside `node_modules`. */
export type Variables = Readonly<Record<'own' | 'packages', Readonly<Record<string, unknown>>>>;

/** Names everything that the variables reach, and freezes what belongs to no package. */
export function freezeConstants({ own, packages }: Variables): Constants {
  const builtIn = freezeBuiltIns();
  const ofPackages = reachedFrom(packages, (value) => builtIn.has(value)).names;
  const isForeign = (value: object): boolean => {
    const isInstance = typeof value === 'object' && !isPrototype(value);
    if (isInstance && ofPackages.has(Object.getPrototypeOf(value))) return true;
    return builtIn.has(value) || ofPackages.has(value);
  };
  const all = reachedFrom({ ...own, ...packages }, (value) => builtIn.has(value));
  for (const [name, value] of reachedFrom(own, isForeign).byName) freeze(name, Object(value));
  return all;
}

function reachedFrom(variables: object, isExcluded: (value: object) => boolean): Constants {
  const byName = new Map<string, unknown>();
  const names = new Map<unknown, string>();
  const add = (path: string, value: unknown): void => {
    const hasIdentity = Object(value) === value || typeof value === 'symbol';
    if (!hasIdentity || names.has(value) || isOfNode(Object(value)) || isExcluded(Object(value)))
      return;
    const name = byName.has(path) ? `${path}#${names.size}` : path;
    byName.set(name, value);
    names.set(value, name);
  };
  for (const [name, value] of Object.entries(variables)) add(name, value);
  // The loop also visits what it adds.
  for (const [name, value] of byName) {
    for (const [key, part] of partsOf(Object(value))) add(`${name}.${String(key)}`, part);
  }
  return { byName, names };
}

/** A package may add its own later. */
const standardGlobals = Reflect.ownKeys(globalThis);

/** An argument such as `"__proto__"` could otherwise make a method change them for all keys. */
function freezeBuiltIns(): ReadonlySet<unknown> {
  const reached = new Set<object>([globalThis]);
  for (const value of reached) {
    for (const [key, part] of partsOf(value)) {
      const isAdded = value === globalThis && !standardGlobals.includes(key as string);
      if (Object(part) === part && !isAdded) reached.add(part as object);
    }
  }
  for (const value of reached) {
    const isOftenShadowed =
      value === Object.prototype || value === Error.prototype || value instanceof Error;
    if (isOftenShadowed) allowShadowing(value);
    // The global object of a context cannot be frozen.
    if (value !== globalThis) Object.freeze(value);
  }
  return reached;
}

/** A frozen prototype would forbid assignments such as `counts.constructor = 1` or `error.name = ..`. */
function allowShadowing(prototype: object): void {
  for (const [key, inherited] of partsOf(prototype)) {
    if (inherited === undefined) continue;
    Object.defineProperty(prototype, key, {
      get: () => inherited,
      set(value) {
        define(this, key, value);
      },
    });
  }
}

export function* partsOf(value: object): Iterable<readonly [PropertyKey, unknown]> {
  for (const key of Reflect.ownKeys(value)) {
    yield [key, Object.getOwnPropertyDescriptor(value, key)?.value];
  }
  // A mixin's class has no variable.
  if (typeof value === 'function') yield ['super', Object.getPrototypeOf(value)];
  if (isCollection(value)) yield* [...value.keys(), ...value.values()].entries();
}

/** The prototype of a subclass passes `instanceof` too, but has no elements. */
function isCollection(value: object): value is Map<unknown, unknown> | Set<unknown> {
  return (value instanceof Map || value instanceof Set) && !isPrototype(value);
}

export function isPrototype(value: object): boolean {
  return Object.hasOwn(value, 'constructor');
}

/** The methods that change even a frozen map, set or date. */
const mutators = [Map, Set, Date]
  .flatMap(({ prototype }) => Object.getOwnPropertyNames(prototype))
  .filter((name) => /^(set|add|delete|clear)/.test(name));

function freeze(name: string, value: object): void {
  // A match writes `lastIndex`, and JavaScript cannot freeze a typed array.
  if (value instanceof RegExp || ArrayBuffer.isView(value)) return;
  const refuse = (): never => {
    throw new TypeError(`${name} is read only`);
  };
  if (!isPrototype(value) && (isCollection(value) || value instanceof Date)) {
    for (const method of mutators.filter((each) => each in value)) {
      Reflect.defineProperty(value, method, { value: refuse });
    }
  }
  Object.freeze(value);
}

/** An assignment is faster, but would call an inherited setter, such as that of `__proto__`. */
export function define(object: object, key: PropertyKey, value: unknown): void {
  if (key in object) {
    Object.defineProperty(object, key, {
      value,
      writable: true,
      enumerable: true,
      configurable: true,
    });
  } else (object as Record<PropertyKey, unknown>)[key] = value;
}
