/** Relates the constants and fields of one version of a class to those of another. */

import type { ClassVersion, Declarations } from '../../../language/ir/method.ts';
import { type Constants, define, isPrototype, partsOf } from './constants.ts';
import { replaceContents } from './containers.ts';

/**
 * Returns a text by which another version of the class can recognize the constant. Code counts only where
 * the name is a position. Earlier compilers always gave the code, and wrote `"1"` like `1`.
 */
export function describeConstant({ byName }: Constants, name: string, asEarlier = false): string {
  const hasCode = asEarlier || /[.#]\d/.test(name);
  const seen = new Map<unknown, number>();
  const describe = (value: unknown): unknown => {
    if (typeof value === 'function') return hasCode && withoutThrowProbes(String(value));
    if (Object(value) !== value && !asEarlier) return `${typeof value} ${String(value)}`;
    if (Object(value) !== value || value instanceof RegExp) return String(value);
    if (value instanceof Date) return value.getTime();
    if (seen.has(value)) return asEarlier ? null : `part ${seen.get(value)}`;
    seen.set(value, seen.size);
    const parts = Array.from(partsOf(Object(value)), ([key, part]) => [
      String(key),
      describe(part),
    ]);
    const base = Object.getPrototypeOf(value);
    if (!asEarlier && base !== null && !isPrototype(base)) parts.push(['super', describe(base)]);
    return [Object(value).constructor?.name, parts];
  };
  return JSON.stringify(describe(byName.get(name)));
}

/** Releases of earlier compilers lack these probes, and their functions must still be recognized. */
function withoutThrowProbes(code: string): string {
  return code.replace(/ \$compartProbes\.thrown=([\w$]?)/g, (_, first) => first && ` ${first}`);
}

/** Returns the new name of an old constant, or undefined if it is gone. */
export type Successor = (name: string) => string | undefined;

/** The result throws `TypeError` for a private field that may have become any of several. */
export function successorsOf(
  old: ClassVersion,
  next: Declarations,
  constants: Constants,
): Successor {
  const pairs = pairedVariables(old.names ?? {}, next.names);
  const find: Successor = (name) => {
    const describeOld = () => old.describe(name);
    const variable = name.replace(/[.#].*/s, '');
    const [, owner, declared] = old.names?.[variable] ?? [];
    if (declared === undefined) return withSameContents(constants, name, describeOld);
    const paired = pairs.get(variable);
    if (!declared.startsWith('#'))
      return (
        paired && withSameContents(constants, paired + name.slice(variable.length), describeOld)
      );
    const taken = new Set(pairs.values());
    const added = Object.entries(next.names).filter(([each]) => !taken.has(each));
    if (paired || added.every(([, [, , each]]) => each !== declared)) return paired;
    throw new TypeError(
      `it is unclear which class now has ${owner}.${declared}; rename one class at a time`,
    );
  };
  // Every instance may refer to the same large constant.
  const known = new Map<string, string | undefined>();
  return (name) => {
    if (!known.has(name)) known.set(name, find(name));
    return known.get(name);
  };
}

/** Pairs equal declarations. Of the rest, one may change its module, and then its class, if that is unambiguous. */
function pairedVariables(
  old: Declarations['names'],
  next: Declarations['names'],
): ReadonlyMap<string, string> {
  const pairs = new Map<string, string>();
  for (const ignored of [0, 1, 2]) {
    const unpaired = (names: Declarations['names'], paired: ReadonlySet<string>) => {
      const groups = new Map<string, readonly string[]>();
      for (const [variable, declared] of Object.entries(names)) {
        const key = `${declared.slice(ignored)}`;
        if (!paired.has(variable)) groups.set(key, [...(groups.get(key) ?? []), variable]);
      }
      return groups;
    };
    const candidates = unpaired(next, new Set(pairs.values()));
    for (const [key, variables] of unpaired(old, new Set(pairs.keys()))) {
      const partners = candidates.get(key) ?? [];
      if (partners.length !== variables.length || (ignored > 0 && partners.length > 1)) continue;
      for (const [index, each] of variables.entries()) pairs.set(each, partners[index] as string);
    }
  }
  return pairs;
}

/**
 * Finds the constant that had this name in another version. The numbers in the names of items, and of
 * the private fields of earlier compilers, are positions. Those may have shifted, so the contents decide. An
 * object of the user must keep its contents too, because they are values of the fields that hold it.
 */
function withSameContents(
  constants: Constants,
  name: string,
  describeOld: () => string,
): string | undefined {
  const isPrivate = name.startsWith('$private_');
  const stemOf = (each: string): string => each.replace(isPrivate ? /\d+$/ : /[.#]\d+/g, '');
  const exists = constants.byName.has(name);
  const isPositional = isPrivate || stemOf(name) !== name;
  const value = constants.byName.get(name);
  const isConstant = Object.isFrozen(value) || value instanceof RegExp || ArrayBuffer.isView(value);
  const isData = typeof value === 'object' && isConstant && !name.endsWith('.prototype');
  if (!isPositional && !isData) return exists ? name : undefined;

  const contents = describeOld();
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

function replaceParts(holder: object, replace: (part: unknown) => unknown): void {
  for (const key of Reflect.ownKeys(holder))
    Reflect.set(holder, key, replace(Reflect.get(holder, key)));
  replaceContents(holder, replace);
}
