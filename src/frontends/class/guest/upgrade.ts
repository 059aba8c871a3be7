/** Converts the instances that another version of the class has stored (docs/reference/runtime.md#upgrades). */

import type {
  ClassVersion,
  Declarations,
  JsonSchema,
  UpgradeContext,
} from '../../../language/ir/method.ts';
import { type Constants, define, partsOf } from './constants.ts';
import { type CallContext, type Origin, step } from './environment.ts';
import { breakingChange, hasType, widens } from './field-type.ts';
import { type Instances, parseStored, printStored, type Stored } from './instances.ts';
import { addFields, describeConstant, type Successor, successorsOf } from './versions.ts';

/** Gets the fields of an old instance, and changes the new one. */
export type Mapping = (old: object, next: object) => unknown;

interface Upgrade extends UpgradeContext {
  readonly old: ClassVersion;
  readonly mapping: string | null;
}

interface Comparison {
  readonly successor: Successor;
  /** By prototype: the new type of each class whose stored objects need a mapping. */
  readonly retyped: ReadonlyMap<unknown, JsonSchema>;
}

function compare(old: ClassVersion, next: Declarations, constants: Constants): Comparison {
  const successor = successorsOf(old, next, constants);
  const retyped = new Map<unknown, JsonSchema>();
  for (const [prototype, before] of Object.entries(old.classes ?? {})) {
    const name = successor(prototype) ?? '';
    const after = next.classes[name];
    if (after && !widens(before, after)) retyped.set(constants.byName.get(name), after);
  }
  return { successor, retyped };
}

export function versionOf(
  instances: Instances,
  declarations: Declarations,
  mappings: Readonly<Record<string, Mapping>>,
): Required<ClassVersion> {
  const { Class, codec, constants, initial, startsWithAlarm } = instances;
  const { fields } = declarations;
  const comparisons = new WeakMap<ClassVersion, Comparison>();

  /** Adds the new fields, and runs the mapping. Throws if either asks for something without effect. */
  function convert(key: string, stored: Stored, upgrade: Upgrade, origin?: Origin) {
    const { old, mapping, atMs } = upgrade;
    const nowMs = Math.max(stored.clockMs, atMs);
    const call = instances.begin([key, atMs], nowMs, null, origin);
    const comparison = comparisons.get(old) ?? compare(old, declarations, constants);
    comparisons.set(old, comparison);
    const text = stored.fields || initialOf(old);
    const instance = codec.restoreOld(text, old, comparison.successor, mapping !== null);
    if (mapping === null) checkParts(instance, comparison, null);
    const fresh = new Class();
    const needsCaller = call.hasReadCaller;
    call.hasReadCaller = false;
    call.alarm = alarmAfter(stored, call, upgrade);
    const values = carryOver(instance, fresh, upgrade);
    if (mapping !== null) {
      const hadNaN = (fieldWithNaN(values) ?? fieldWithNaN(fresh)) !== undefined;
      map(mappings[mapping] as Mapping, values, instance, old);
      checkParts(instance, comparison, mapping);
      // Arithmetic on a misspelled field of `old` gives NaN, which has the right type.
      const lost = hadNaN ? undefined : fieldWithNaN(instance);
      if (lost !== undefined)
        throw new TypeError(
          `the mapping puts NaN into the field ${codec.sourceName(lost)}; check the old names that it reads`,
        );
    }
    if (call.swallowed !== null) throw call.swallowed;
    if (call.hasReadCaller) throw new TypeError('a mapping has no caller()');
    if (call.answers.length > 0)
      throw new TypeError('a mapping cannot settle a Reply; set an alarm that does');
    // The mapping may have caught the error of the limit.
    step();
    const clockMs = call.hasReadClock ? nowMs : stored.clockMs;
    const after = { ...stored, fields: codec.save(instance), clockMs, alarm: call.alarm };
    return { after, instance, needsCaller };
  }

  /** Gives the instance the new class and its fields. Returns the old values by their names. */
  function carryOver(instance: object, fresh: object, { old, mapping }: Upgrade): object {
    const values = {};
    for (const field of Reflect.ownKeys(instance)) {
      const name = codec.sourceName(field);
      define(values, name, Reflect.get(instance, field));
      // A method may have added a property that no constructor defines.
      const isRemoved =
        name.startsWith('#') || (Object.hasOwn(old.fields, name) && !Object.hasOwn(fields, name));
      if (mapping !== null && isRemoved && !Object.hasOwn(fresh, field))
        Reflect.deleteProperty(instance, field);
    }
    addFields(instance, fresh, constants);
    // What a method has deleted stays deleted.
    for (const name of Object.keys(old.fields))
      if (!Object.hasOwn(values, name)) Reflect.deleteProperty(instance, name);
    Object.setPrototypeOf(instance, Class.prototype);
    return values;
  }

  /** Runs a mapping, and throws `TypeError` if it leaves a value of the wrong type. */
  function map(mapping: Mapping, values: object, instance: object, old: ClassVersion): void {
    const publicNames = Object.keys(fields).filter((name) => !/^(#|__@)/.test(name));
    const all = [...new Set([...Reflect.ownKeys(instance), ...publicNames])];
    const read = (field: PropertyKey): unknown => Reflect.get(instance, field);
    const mistyped = () =>
      all.filter((each) => !hasType(fields[codec.sourceName(each)] ?? {}, read(each)));
    const before = new Map(mistyped().map((field) => [field, read(field)]));
    const result = mapping(values, instance);
    if (Object(result) === result && result !== instance && !all.map(read).includes(result))
      throw new TypeError('a mapping must change its second argument, and return nothing');
    for (const field of mistyped()) {
      const name = codec.sourceName(field);
      // A cast may have put anything into a field. That is no fault of a mapping that leaves it alone.
      const isLeft = before.has(field) && Object.is(before.get(field), read(field));
      if (
        isLeft &&
        JSON.stringify(old.fields[name] ?? fields[name]) === JSON.stringify(fields[name])
      )
        continue;
      // This names a class or constant that is gone, which is the likelier cause.
      codec.save(instance);
      throw new TypeError(`after the mapping, the field ${name} does not have its declared type`);
    }
  }

  /** Throws if the instance holds an object of a retyped class, unless a mapping has given it the new type. */
  function checkParts(instance: object, { retyped }: Comparison, mapping: string | null): void {
    for (const holder of retyped.size > 0 ? storedParts(instance) : []) {
      if (Object(holder) !== holder) continue;
      const prototype = Object.getPrototypeOf(holder);
      const schema = holder !== instance && retyped.get(prototype);
      if (!schema || (mapping !== null && hasType(schema, holder))) continue;
      const { name } = prototype.constructor;
      throw new TypeError(`the class ${name} has other fields; convert its objects in a mapping`);
    }
  }

  /** Returns the value and all that it holds, without the constants. */
  function storedParts(value: unknown): readonly unknown[] {
    const parts = new Set([value]);
    for (const holder of parts) {
      if (Object(holder) !== holder || constants.names.has(holder)) continue;
      for (const [, part] of partsOf(holder as object)) parts.add(part);
    }
    return [...parts].filter((part) => !constants.names.has(part));
  }

  /** An invalid date counts as NaN. */
  function fieldWithNaN(instance: object): string | symbol | undefined {
    const isInvalid = (part: unknown) => Number.isNaN(part instanceof Date ? part.getTime() : part);
    return Reflect.ownKeys(instance).find((field) =>
      storedParts(Reflect.get(instance, field)).some(isInvalid),
    );
  }

  /** Returns a new instance of the old class. That of an earlier compiler must upgrade an empty object. */
  function initialOf(old: ClassVersion, clockMs = 0): string {
    if (old.initial) return old.initial;
    const empty = JSON.stringify([
      [codec.baseOf(`${constants.names.get(Class.prototype)}`), [], []],
    ]);
    const state = printStored({ ...parseStored(empty), clockMs });
    return parseStored(old.upgrade(`${clockMs}`, state, null, old)).fields;
  }

  function differingFields(one: object, other: object): readonly string[] {
    const textOf = (from: object, field: PropertyKey) => codec.save([Reflect.get(from, field)]);
    return Reflect.ownKeys(one)
      .filter((field) => textOf(one, field) !== textOf(other, field))
      .map((field) => codec.sourceName(field));
  }

  return {
    ...declarations,
    initial,
    startsWithAlarm,
    mappings: Object.keys(mappings),
    describe: (name) => describeConstant(constants, name),
    baseOf: (name) => codec.baseOf(name),
    breakingChange: (old) => breakingChange(old, declarations),
    sleepOf: (state) => parseStored(state).alarm,
    upgrade(key, state, mapping, old, context) {
      if (context === undefined)
        throw new TypeError('the controller is older than the compiler; update and restart it');
      const [stored, upgrade] = [parseStored(state), { ...context, old, mapping }];
      const { after, instance, needsCaller } = convert(key, stored, upgrade);
      // The constructor may ask for the caller, as long as no value that remains depends on it.
      const other = needsCaller && convert(key, stored, upgrade, { caller: '?', ticket: [0, 0] });
      const [field] = other ? differingFields(instance, other.instance) : [];
      if (field === undefined) return printStored(after);
      throw new TypeError(`an upgrade has no caller() for the field ${field}; set it in a mapping`);
    },
    changedInitialFields(mapping, old, context) {
      // If new instances differ from each other, all were stored.
      if (old.initial === null || initialOf(old) !== initialOf(old, context.atMs)) return [];
      const { instance } = convert('', parseStored(''), { ...context, old, mapping });
      return differingFields(new Class(), instance).filter((name) =>
        Object.hasOwn(old.fields, name),
      );
    },
  };
}

/** An instance keeps its alarm. It gets that of the constructor only if the old constructor set none. */
function alarmAfter(
  { alarm }: Stored,
  constructed: CallContext,
  upgrade: Upgrade,
): Stored['alarm'] {
  const { old, mapping, hadAlarms, hasAlarms } = upgrade;
  if (!hasAlarms) return null;
  if (constructed.alarm === null || (old.startsWithAlarm ?? hadAlarms)) return alarm;
  if (alarm === null || mapping !== null) return alarm ?? constructed.alarm;
  throw new TypeError('it has an alarm, and the new constructor sets another; choose in a mapping');
}
