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
  const builtIn = builtInObjects();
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

function builtInObjects(): ReadonlySet<unknown> {
  const globals = Reflect.ownKeys(globalThis).map((name) => Reflect.get(globalThis, name));
  return new Set(globals.flatMap((each) => [each, each?.prototype]));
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

function freeze(name: string, value: object): void {
  // A match writes `lastIndex`, and JavaScript cannot freeze a typed array.
  if (value instanceof RegExp || ArrayBuffer.isView(value)) return;
  const refuse = (): never => {
    throw new TypeError(`${name} is outside the instance, and cannot be changed`);
  };
  if (isCollection(value)) {
    for (const method of ['set', 'add', 'delete', 'clear']) {
      if (method in value) Reflect.defineProperty(value, method, { value: refuse });
    }
  }
  Object.freeze(value);
}
