/** Makes what a call sees of the world, and how long it may run, the same on all replicas. */

import { type Alarm, sleeping } from './alarm.ts';
import type { Service, Ticket } from './api.ts';
import { isMissingGlobal, messageOf, seenBy } from './errors.ts';
import { toJson } from './json.ts';
import { requireShort, StateCodec } from './state.ts';
import { addWebGlobals, asOwnError } from './web.ts';

/** The most calls of functions and iterations of loops in one request. */
const stepsMax = 5_000_000;

/** The last time that a `Date` can hold, in milliseconds since 1970. */
export const timeMaxMs = 8.64e15;

/** Who has made a call. An alarm has no origin. */
export interface Origin {
  readonly caller: string;
  readonly ticket: Ticket;
}

/** The reply to a call that has waited. */
export type Answer = readonly [...Ticket, outcome: 'returned' | 'threw', value: string];

/** What the random numbers of a call follow from. */
export type Seed = readonly (number | string)[];

/** The inputs of a call from the log, and what it has done with them so far. */
export interface CallContext {
  readonly seed: Seed;
  /** Null while the user's modules are loaded. */
  nowMs: number | null;
  readonly origin: Origin | undefined;
  readonly answers: Answer[];
  /** The `Reply` that the call has made. */
  reply: object | null;
  alarm: Alarm | null;
  steps: number;
  /** The state of the random numbers. Null until one is drawn. */
  random: bigint | null;
  /** What a use of a missing global has thrown, if that was caught. */
  swallowed: unknown;
  hasReadClock: boolean;
  hasReadCaller: boolean;
}

let current: CallContext;

export function beginCall(
  seed: Seed,
  nowMs: number | null,
  alarm: Alarm | null,
  origin?: Origin,
): CallContext {
  current = {
    seed,
    nowMs,
    origin,
    answers: [],
    reply: null,
    alarm,
    steps: 0,
    random: null,
    swallowed: null,
    hasReadClock: false,
    hasReadCaller: false,
  };
  return current;
}

/** The compiler puts a call of this into each function and loop. Once it throws, it always does. */
export function step(): void {
  current.steps += 1;
  if (current.steps > stepsMax) throw new RangeError(`the call took more than ${stepsMax} steps`);
}

/** Returns the steps of the latest call. */
export function stepsTaken(): number {
  return current.steps;
}

/** The compiler inserts calls of these too. */
export const probes = {
  /** Precedes the code of a module. Packages such as lodash read the clock when they are loaded. */
  loading(isPackage: boolean): void {
    current.nowMs = isPackage ? 0 : null;
  },
  /** Sees what a `catch` gets. A package would take a missing global for invalid input. */
  caught(thrown: unknown): unknown {
    if (isMissingGlobal(thrown)) current.swallowed = thrown;
    return seenBy('catch', asOwnError(thrown));
  },
  /** Sees the operand of a `throw`. Unlike a call, an assignment is easy to remove from a text. */
  set thrown(value: unknown) {
    seenBy('throw', value);
  },
};

export const service: Service = {
  setAlarm,
  caller() {
    current.hasReadCaller = true;
    return current.origin?.caller ?? '';
  },
  defer(reply) {
    if (current.origin === undefined || current.reply !== null) {
      throw new TypeError('a request can make one Reply, and other code none');
    }
    current.reply = reply;
    return current.origin.ticket;
  },
  answer(ticket, outcome, value) {
    const text = outcome === 'returned' ? toJson(value) : messageOf(value);
    requireShort('result', text.length);
    current.answers.push([...ticket, outcome, text]);
  },
};

function setAlarm(atMs: number | null): void {
  if (atMs === null) current.alarm = null;
  else if (!(Math.abs(atMs) <= timeMaxMs)) throw new RangeError(`${atMs} is no time for an alarm`);
  // Setting the same time again must not restart the sleep.
  else if (atMs !== current.alarm?.atMs) {
    current.alarm = sleeping({ atMs, seed: random() * 2 ** 53 }, now());
  }
}

/** SplitMix64 (Steele, Lea and Flood, OOPSLA 2014). */
function random(): number {
  let bits = BigInt.asUintN(64, (current.random ?? hashOf(current.seed)) + 0x9e3779b97f4a7c15n);
  current.random = bits;
  bits = BigInt.asUintN(64, (bits ^ (bits >> 30n)) * 0xbf58476d1ce4e5b9n);
  bits = BigInt.asUintN(64, (bits ^ (bits >> 27n)) * 0x94d049bb133111ebn);
  return Number((bits ^ (bits >> 31n)) >> 11n) / 2 ** 53;
}

/** FNV-1a, with 64 bits. */
function hashOf(seed: Seed): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const letter of seed.join()) {
    hash = BigInt.asUintN(64, (hash ^ BigInt(letter.codePointAt(0) ?? 0)) * 0x100000001b3n);
  }
  return hash;
}

function now(): number {
  if (current.nowMs === null) throw new TypeError('only a call has a time, and a module has none');
  current.hasReadClock = true;
  return current.nowMs;
}

/** These run code after a call, block, or show the clock or the garbage collector. */
export const removedGlobals: readonly string[] = [
  'Promise',
  'Atomics',
  'Intl',
  'Temporal',
  'WeakRef',
  'FinalizationRegistry',
];

/** Changes the built-in objects of the context in which the class runs. */
export function replaceGlobals(): void {
  addWebGlobals();
  Object.assign(Math, { random });
  Object.assign(Date, { now });
  const LogDate = new Proxy(Date, {
    apply: (RealDate) => new RealDate(now()).toString(),
    construct: (RealDate, args, derived) =>
      Reflect.construct(RealDate, args.length === 0 ? [now()] : args, derived),
  });
  Date.prototype.constructor = LogDate;
  // A stack has the paths of one machine, so only the context that diagnoses errors asks for one.
  Error.stackTraceLimit = Reflect.get(globalThis, 'stackFrames') ?? 0;
  const plain = new StateCodec({ byName: new Map(), names: new Map() });
  Object.assign(globalThis, {
    Date: LogDate,
    structuredClone: (value: unknown) => Reflect.get(plain.restore(plain.save([value])), 0),
  });
  for (const name of removedGlobals) Reflect.deleteProperty(globalThis, name);
  // Synchronous code in packages tests for `instanceof Promise`.
  Object.assign(globalThis, { Promise: refusePromise });
}

function refusePromise(): never {
  throw new TypeError('a class cannot use `Promise`');
}
