/**
 * Turns a class into one pure function from text to text. This folder is bundled with the
 * class, and runs in its context. It may therefore import only types from elsewhere.
 */

import type {
  CallOutcome,
  ClassVersion,
  Declarations,
  JsonSchema,
  RuntimeError,
} from '../../../language/ir/method.ts';
import type { Variables } from './constants.ts';
import {
  type Answer,
  beginCall,
  probes,
  replaceGlobals,
  service,
  step,
  stepsTaken,
  timeMaxMs,
} from './environment.ts';
import { diagnosed, messageOf, noteUncaught } from './errors.ts';
import { Instances, parseStored, printStored, type Stored } from './instances.ts';
import { fromJson, linked, toJson } from './json.ts';
import { type Mapping, versionOf } from './upgrade.ts';

export interface Signature {
  readonly name: string;
  readonly parameters: JsonSchema;
  /** True if the last parameter is an array of the remaining arguments. */
  readonly hasRest: boolean;
  /** True if it has a result, and no code that it reaches can change the instance. */
  readonly onlyReads: boolean;
}

export interface Modules {
  readonly Class: new () => object;
  readonly workload?: (object: object) => void;
  readonly mappings: Readonly<Record<string, Mapping>>;
  readonly variables: Variables;
}

/** The name of a method, and its arguments as a JSON object. */
export type Call = readonly [method: string, args: string];

/** The empty state stands for a new instance. `sleepMs` is 0 if it has no alarm. */
export type Effect = readonly [
  state: string,
  outcome: CallOutcome | 'waits',
  value: string,
  sleepMs: number,
  wakesAtMs: number,
  answers: readonly Answer[],
];

/** The method `""` ends a sleep. `atMs` is the end of that sleep, or when the request was sent. */
type Invoke = (
  method: string,
  args: string,
  state: string,
  id: number,
  atMs: number,
  caller: string,
  client: number,
  key?: string,
) => Effect;

/** Repeats a call, and returns the error of the runtime that ends it, if any. */
type Diagnose = (...args: Parameters<Invoke>) => RuntimeError | null;

export interface Host {
  /** `abandon` gives the effect of a call that a node has given up, without running the class. */
  readonly invoke: Invoke & {
    readonly abandon: Invoke;
    readonly diagnose: Diagnose;
    readonly version: ClassVersion;
  };
  /** Runs the exported `workload` once, and returns its calls without making them. Throws if one is invalid. */
  recordWorkload(seed: number): readonly Call[];
  /** Returns the steps of the latest call. */
  stepsTaken(): number;
}

/** Loads the modules, and constructs one instance. Throws what they throw. */
export function host(
  signatures: readonly Signature[],
  declarations: Declarations,
  load: ($step: typeof step, $probes: typeof probes, $service: typeof service) => Modules,
): Host {
  replaceGlobals();
  beginCall([], null, null);
  const { Class, workload, variables, mappings } = load(step, probes, service);
  const instances = new Instances(Class, variables);
  const byName = new Map(
    signatures.map((each) => [each.name, { ...each, parameters: linked(each.parameters) }]),
  );

  const invoke: Invoke = (method, text, state, id, atMs, caller, client, key = '') => {
    const before = parseStored(state);
    const nowMs = Math.max(before.clockMs, Math.min(atMs, timeMaxMs));
    if (method === '') return effectOf(instances.wake(before, nowMs), 'returned', '');
    // A sleep can end late, and no call should see a time at which the alarm is overdue.
    const stored = instances.fireIfDue(before, nowMs);
    const { failure } = stored;
    if (failure !== null) return effectOf({ ...stored, failure: null }, 'threw', failure);
    let args: readonly unknown[] | null = null;
    try {
      const signature = byName.get(method) as Signature;
      args = argumentsOf(signature, text);
      const origin = { caller, ticket: [client, id] as const };
      const { after, result } = instances.call(stored, {
        method,
        args,
        onlyReads: signature.onlyReads,
        seed: [id, atMs, key],
        nowMs,
        origin,
      });
      if (result !== null) return effectOf(after, 'returned', result);
      const own = after.answers?.find(([to, request]) => to === client && request === id);
      const [, , outcome = 'waits', value = ''] = own ?? [];
      return effectOf(after, outcome, value);
    } catch (thrown) {
      if (args !== null) noteUncaught(`The call of ${method} with ${text}`, thrown);
      return effectOf(stored, args === null ? 'invalid' : 'threw', messageOf(thrown));
    }
  };

  const diagnose: Diagnose = (...args) => diagnosed(() => invoke(...args));

  function recordWorkload(seed: number): readonly Call[] {
    const calls: Call[] = [];
    const recorders = signatures.map((each) => [
      each.name,
      (...args: unknown[]) => void calls.push([each.name, textOf(each, args)]),
    ]);
    beginCall([seed], 0, null);
    workload?.(Object.fromEntries(recorders));
    for (const [method, text] of calls) argumentsOf(byName.get(method) as Signature, text);
    return calls;
  }

  const version = versionOf(instances, declarations, mappings);
  return {
    invoke: Object.assign(invoke, { abandon, diagnose, version }),
    recordWorkload,
    stepsTaken,
  };
}

const abandon: Invoke = (method, _, state) => {
  const stored = parseStored(state);
  const problem = 'took too much time or memory, and was given up';
  if (method !== '') return effectOf(stored, 'threw', `the call ${problem}`);
  return effectOf({ ...stored, alarm: null, failure: `the alarm ${problem}` }, 'returned', '');
};

function argumentsOf({ name, parameters, hasRest }: Signature, text: string): readonly unknown[] {
  const named = fromJson(parameters, JSON.parse(text), name) as Record<string, unknown>;
  const args = Object.keys(parameters.properties ?? {}).map((each) =>
    Object.hasOwn(named, each) ? named[each] : undefined,
  );
  return hasRest ? args.slice(0, -1).concat(args.at(-1) ?? []) : args;
}

function textOf({ parameters, hasRest }: Signature, args: readonly unknown[]): string {
  const names = Object.keys(parameters.properties ?? {});
  const isRest = (at: number): boolean => hasRest && at === names.length - 1;
  const named = names.map((name, at) => [name, isRest(at) ? args.slice(at) : args[at]]);
  return toJson(Object.fromEntries(named));
}

function effectOf(stored: Stored, outcome: CallOutcome | 'waits', value: string): Effect {
  const { alarm, answers = [] } = stored;
  return [printStored(stored), outcome, value, alarm?.sleepMs ?? 0, alarm?.wakesAtMs ?? 0, answers];
}
