/**
 * The objects that the modules create when they are loaded, such as classes and tables. All keys
 * share them, so they are frozen. A stored object refers to them by name, which keeps their identity.
 */

export interface Constants {
  readonly byName: ReadonlyMap<string, unknown>;
  readonly names: ReadonlyMap<unknown, string>;
}

/** Freezes and names everything that the top-level variables reach. */
export function freezeConstants(variables: Readonly<Record<string, unknown>>): Constants {
  const builtIn = freezeBuiltIns();
  const byName = new Map<string, unknown>();
  const names = new Map<unknown, string>();
  const add = (path: string, value: unknown): void => {
    const hasIdentity = Object(value) === value || typeof value === 'symbol';
    if (!hasIdentity || names.has(value) || builtIn.has(value)) return;
    const name = byName.has(path) ? `${path}#${names.size}` : path;
    byName.set(name, value);
    names.set(value, name);
  };
  for (const [name, value] of Object.entries(variables)) add(name, value);
  // The loop also visits what it adds.
  for (const [name, value] of byName) {
    if (typeof value === 'symbol') continue;
    for (const [key, part] of partsOf(value as object)) add(`${name}.${String(key)}`, part);
    freeze(name, value as object);
  }
  return { byName, names };
}

/** An argument such as `"__proto__"` could otherwise make a method change them for all keys. */
function freezeBuiltIns(): ReadonlySet<unknown> {
  const reached = new Set<object>([globalThis]);
  for (const value of reached) {
    for (const [, part] of partsOf(value)) if (Object(part) === part) reached.add(part as object);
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

function* partsOf(value: object): Iterable<readonly [PropertyKey, unknown]> {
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

function isPrototype(value: object): boolean {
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
