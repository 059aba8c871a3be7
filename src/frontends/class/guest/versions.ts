/** Relates the constants and fields of one version of a class to those of another. */

import { type Constants, define, partsOf } from './constants.ts';

/**
 * Returns a text by which another version of the class can recognize the constant. Code counts only where
 * the name is a position. Earlier compilers always gave the code, and wrote `"1"` like `1`.
 */
export function describeConstant({ byName }: Constants, name: string, asEarlier = false): string {
  const hasCode = asEarlier || /[.#]\d/.test(name);
  const seen = new Set<unknown>();
  const describe = (value: unknown): unknown => {
    if (typeof value === 'function') return hasCode && withoutThrowProbes(String(value));
    if (Object(value) !== value && !asEarlier) return `${typeof value} ${String(value)}`;
    if (Object(value) !== value || value instanceof RegExp) return String(value);
    if (value instanceof Date) return value.getTime();
    if (seen.has(value)) return null;
    seen.add(value);
    const parts = Array.from(partsOf(Object(value)), ([key, part]) => [
      String(key),
      describe(part),
    ]);
    return [Object(value).constructor?.name, parts];
  };
  return JSON.stringify(describe(byName.get(name)));
}

/** Releases of earlier compilers lack these probes, and their functions must still be recognized. */
function withoutThrowProbes(code: string): string {
  return code.replace(/ \$compartProbes\.thrown=([\w$]?)/g, (_, first) => first && ` ${first}`);
}

/**
 * Finds the constant that had this name in another version. The numbers in the names of items and of
 * private fields are positions, which may have shifted, so those are matched by their contents. An
 * object of the user must keep its contents too, because they are values of the fields that hold it.
 */
export function successorOf(
  constants: Constants,
  name: string,
  describeOld: (name: string) => string,
): string | undefined {
  const isPrivate = name.startsWith('$private_');
  const stemOf = (each: string): string => each.replace(isPrivate ? /\d+$/ : /[.#]\d+/g, '');
  const exists = constants.byName.has(name);
  const isPositional = isPrivate || stemOf(name) !== name;
  const value = constants.byName.get(name);
  const isConstant = Object.isFrozen(value) || value instanceof RegExp || ArrayBuffer.isView(value);
  const isData = typeof value === 'object' && isConstant && !name.endsWith('.prototype');
  if (!isPositional && !isData) return exists ? name : undefined;

  const contents = describeOld(name);
  const matches = (each: string): boolean =>
    [false, true].some((asEarlier) => describeConstant(constants, each, asEarlier) === contents);
  if (exists && matches(name)) return name;
  const candidates = [...constants.byName.keys()].filter((each) => stemOf(each) === stemOf(name));
  // A private field keeps its place if only its class has been renamed.
  if (isPrivate && exists && candidates.length === 1) return name;
  return candidates.find(matches);
}

/** Copies the missing fields. Where they refer to other parts of `fresh`, they get those of `instance`. */
export function addFields(instance: object, fresh: object, { names }: Constants): void {
  const isPart = (value: unknown): value is object => Object(value) === value && !names.has(value);
  // A part corresponds to what the instance has at the same path. Both loops also visit what they add.
  const counterparts = new Map<object, unknown>([[fresh, instance]]);
  for (const [holder, counterpart] of counterparts) {
    const stored = entriesOf(Object(counterpart));
    for (const [key, part] of entriesOf(holder)) {
      if (isPart(part) && stored.has(key) && !counterparts.has(part))
        counterparts.set(part, stored.get(key));
    }
  }
  const added = new Set([fresh]);
  for (const holder of added) {
    replaceParts(holder, (part) => {
      if (!isPart(part)) return part;
      if (counterparts.has(part)) return counterparts.get(part);
      added.add(part);
      return part;
    });
  }
  for (const field of Reflect.ownKeys(fresh)) {
    if (!Object.hasOwn(instance, field)) define(instance, field, Reflect.get(fresh, field));
  }
}

function entriesOf(holder: object): ReadonlyMap<unknown, unknown> {
  const properties = Reflect.ownKeys(holder).map((key) => [key, Reflect.get(holder, key)] as const);
  return new Map([...(holder instanceof Map ? holder : []), ...properties]);
}

/** A subclass may override methods, so this calls the built-in ones. */
function replaceParts(holder: object, replace: (part: unknown) => unknown): void {
  for (const key of Reflect.ownKeys(holder))
    Reflect.set(holder, key, replace(Reflect.get(holder, key)));
  if (holder instanceof Map) {
    const entries = [...Map.prototype.entries.call(holder)];
    Map.prototype.clear.call(holder);
    for (const [key, value] of entries)
      Map.prototype.set.call(holder, replace(key), replace(value));
  } else if (holder instanceof Set) {
    const items = [...Set.prototype.values.call(holder)];
    Set.prototype.clear.call(holder);
    for (const item of items) Set.prototype.add.call(holder, replace(item));
  }
}
