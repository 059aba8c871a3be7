/** Runs the methods and alarms of stored instances. What throws changes nothing. */

import { type Alarm, sleeping } from './alarm.ts';
import { type Constants, freezeConstants, type Variables } from './constants.ts';
import {
  type Answer,
  beginCall,
  type CallContext,
  type Origin,
  type Seed,
  step,
} from './environment.ts';
import { messageOf, noteUncaught } from './errors.ts';
import { toJson } from './json.ts';
import { requireShort, StateCodec } from './state.ts';

/** All that a service knows about one key. */
export interface Stored {
  /** The empty text stands for an instance that no call has written. */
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
  /** Any other call stores the instance, because even its initial values must outlast an upgrade. */
  readonly onlyReads?: boolean;
  readonly seed: Seed;
  readonly nowMs: number;
  readonly origin?: Origin;
}

/** The most firings of an alarm in one entry of the log. */
const firingsMax = 100;

export class Instances {
  readonly constants: Constants;
  readonly Class: new () => object;
  readonly codec: StateCodec;
  readonly startsWithAlarm: boolean;
  readonly #patterns: readonly RegExp[];
  /** The fields of a new instance. Null if they are not always the same. */
  readonly initial: string | null;

  /** Constructs one instance, and throws if that fails. */
  constructor(Class: new () => object, variables: Variables) {
    const constants = freezeConstants(variables);
    this.constants = constants;
    this.Class = Class;
    this.codec = new StateCodec(constants);
    this.#patterns = [...constants.names.keys()].filter((each) => each instanceof RegExp);
    const call = beginCall([], 0, null);
    const constructed = this.codec.save(new Class());
    this.startsWithAlarm = call.alarm !== null;
    this.initial =
      call.random !== null || call.hasReadClock || call.hasReadCaller ? null : constructed;
  }

  /** Returns what to store, and the result as JSON, or null for a `Reply`. Throws what the method throws. */
  call(stored: Stored, invocation: Invocation): { after: Stored; result: string | null } {
    const { method, args, seed, nowMs, origin, onlyReads } = invocation;
    const call = this.begin(seed, nowMs, stored.alarm, origin);
    const instance = stored.fields === '' ? new this.Class() : this.codec.restore(stored.fields);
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
    const saved = this.codec.save(instance);
    // The method may have caught the error of the limit.
    step();
    const isLikeNew = stored.fields === '' && saved === this.initial && call.alarm === null;
    const fields = isLikeNew && onlyReads ? '' : saved;
    const clockMs = call.hasReadClock ? nowMs : stored.clockMs;
    const answers = stored.answers?.concat(call.answers) ?? call.answers;
    const after = { fields, clockMs, alarm: call.alarm, failure: null, answers };
    return { after, result: waits ? null : result };
  }

  /** Like `beginCall`, and resets the patterns that all instances share. */
  begin(...inputs: Parameters<typeof beginCall>): CallContext {
    for (const pattern of this.#patterns) pattern.lastIndex = 0;
    return beginCall(...inputs);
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
      noteUncaught('The alarm', thrown);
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
