/** Runs the methods and alarms of stored instances. What throws changes nothing. */

import type { ClassVersion } from '../../../language/ir/method.ts';
import { type Alarm, sleeping } from './alarm.ts';
import { type Constants, define, freezeConstants, type Variables } from './constants.ts';
import { type Answer, beginCall, type Origin, type Seed, step } from './environment.ts';
import { messageOf } from './errors.ts';
import { hasType } from './field-type.ts';
import { toJson } from './json.ts';
import { requireShort, StateCodec } from './state.ts';
import { addFields } from './versions.ts';

/** All that a service knows about one key. */
export interface Stored {
  /** The empty text stands for a new instance. */
  readonly fields: string;
  /** The latest time that the instance has read, in milliseconds since 1970. */
  readonly clockMs: number;
  readonly alarm: Alarm | null;
  /** What an alarm has thrown, until a caller is told. */
  readonly failure: string | null;
  /** What this entry of the log has answered to waiting calls. It is not stored. */
  readonly answers?: readonly Answer[];
}

/** Most classes use no time. For the others, a line of JSON precedes the fields. */
export function printStored({ fields, clockMs, alarm, failure }: Stored): string {
  const hasOnlyFields = alarm === null && failure === null && (clockMs === 0 || fields === '');
  return hasOnlyFields ? fields : `${JSON.stringify({ clockMs, alarm, failure })}\n${fields}`;
}

export function parseStored(text: string): Stored {
  if (!text.startsWith('{')) return { fields: text, clockMs: 0, alarm: null, failure: null };
  const end = text.indexOf('\n');
  return { fields: text.slice(end + 1), ...JSON.parse(text.slice(0, end)) };
}

interface Invocation {
  readonly method: string;
  readonly args: readonly unknown[];
  readonly seed: Seed;
  readonly nowMs: number;
  readonly origin?: Origin;
}

/** Gets the fields of an old instance, and changes the new one. */
export type Mapping = (old: object, next: object) => void;

/** The most firings of an alarm in one entry of the log. */
const firingsMax = 100;

export class Instances {
  readonly constants: Constants;
  readonly #Class: new () => object;
  readonly #codec: StateCodec;
  readonly #patterns: readonly RegExp[];
  /** The fields of a new instance, which need no storage. Null if they are not always the same. */
  readonly #initial: string | null;

  /** Constructs one instance, and throws if that fails. */
  constructor(Class: new () => object, variables: Variables) {
    const constants = freezeConstants(variables);
    this.constants = constants;
    this.#Class = Class;
    this.#codec = new StateCodec(constants);
    this.#patterns = [...constants.names.keys()].filter((each) => each instanceof RegExp);
    const call = beginCall([], 0, null);
    const constructed = this.#codec.save(new Class());
    this.#initial =
      call.random !== null || call.hasReadClock || call.hasReadCaller ? null : constructed;
  }

  /** Returns what to store, and the result as JSON, or null for a `Reply`. Throws what the method throws. */
  call(
    stored: Stored,
    { method, args, seed, nowMs, origin }: Invocation,
  ): { after: Stored; result: string | null } {
    const call = beginCall(seed, nowMs, stored.alarm, origin);
    for (const pattern of this.#patterns) pattern.lastIndex = 0;
    const instance = stored.fields === '' ? new this.#Class() : this.#codec.restore(stored.fields);
    let returned: unknown;
    try {
      returned = Reflect.apply(Reflect.get(instance, method), instance, args);
    } catch (thrown) {
      throw call.swallowed ?? thrown;
    }
    if (call.swallowed !== null) throw call.swallowed;
    const waits = call.reply !== null && returned === call.reply;
    // A method that returns `this` does so for chaining, and not to publish the fields.
    const result = toJson(waits || returned === instance ? null : returned);
    requireShort('result', result.length);
    const saved = this.#codec.save(instance);
    // The method may have caught the error of the limit.
    step();
    const fields = saved === this.#initial ? '' : saved;
    const clockMs = call.hasReadClock ? nowMs : stored.clockMs;
    const answers = stored.answers?.concat(call.answers) ?? call.answers;
    const after = { fields, clockMs, alarm: call.alarm, failure: null, answers };
    return { after, result: waits ? null : result };
  }

  baseOf(prototype: string): string {
    return this.#codec.baseOf(prototype);
  }

  /** Adds the fields that an instance of another version lacks. With a mapping, it also loses the others. */
  upgrade(
    key: string,
    stored: Stored,
    mapping: Mapping | undefined,
    { version, fields }: { readonly version: ClassVersion } & Pick<ClassVersion, 'fields'>,
  ): Stored {
    if (stored.fields === '') return stored;
    beginCall([key], stored.clockMs, stored.alarm);
    const instance = this.#codec.restoreOld(stored.fields, version, mapping !== undefined);
    const fresh = new this.#Class();
    const old = {};
    for (const field of Reflect.ownKeys(instance)) {
      define(old, this.#codec.sourceName(field), Reflect.get(instance, field));
      if (mapping && !Object.hasOwn(fresh, field)) Reflect.deleteProperty(instance, field);
    }
    addFields(instance, fresh, this.constants);
    Object.setPrototypeOf(instance, this.#Class.prototype);
    const before = { ...instance };
    mapping?.(old, instance);
    const saved = this.#codec.save(instance);
    for (const field of mapping ? Reflect.ownKeys(instance) : []) {
      const [name, value] = [this.#codec.sourceName(field), Reflect.get(instance, field)];
      const type = fields[name] ?? {};
      // A cast may have put anything into a field. That is no fault of a mapping that leaves it alone.
      const isRetyped = JSON.stringify(version.fields[name] ?? type) !== JSON.stringify(type);
      if ((isRetyped || value !== Reflect.get(before, field)) && !hasType(type, value))
        throw new TypeError(`after the mapping, the field ${name} does not have its declared type`);
    }
    return { ...stored, fields: saved };
  }

  /** Fires the alarm while it is due. It may set the next one to a time that has passed too. */
  fireIfDue(before: Stored, nowMs: number): Stored {
    let stored = before;
    for (let fired = 0; fired < firingsMax; fired++) {
      if (stored.alarm === null || nowMs < stored.alarm.atMs) break;
      stored = this.#fire(stored, stored.alarm, nowMs);
    }
    return stored;
  }

  /** An alarm that throws is dropped, because it would throw again. */
  #fire(stored: Stored, alarm: Alarm, nowMs: number): Stored {
    const cleared = { ...stored, clockMs: nowMs, alarm: null };
    try {
      return this.call(cleared, { method: 'alarm', args: [], seed: [alarm.seed], nowMs }).after;
    } catch (thrown) {
      return { ...cleared, failure: `the alarm threw: ${messageOf(thrown)}` };
    }
  }

  /** Ends a sleep. The alarm fires, or the next sleep begins. */
  wake(stored: Stored, nowMs: number): Stored {
    const { alarm } = stored;
    const isEarly = alarm !== null && nowMs < alarm.atMs;
    return isEarly ? { ...stored, alarm: sleeping(alarm, nowMs) } : this.fireIfDue(stored, nowMs);
  }
}
