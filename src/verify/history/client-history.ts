/**
 * Parses and prints recorded client histories: invocations and responses in real-time order, one
 * JSON object per line. The format follows the convention of Jepsen histories, so histories of
 * other systems can be checked too (docs/histories.md).
 */
import type { Diagnostic } from '../../base/diagnostic.ts';
import { err, ok, type Result } from '../../base/result.ts';

/** A register value. Arrays and objects are represented by their JSON text. */
export type ClientValue = string | number | boolean | null;

/** `cas` is compare-and-set: it takes effect only if the register holds the expected value. */
export type ClientFunction = 'read' | 'write' | 'cas';

/**
 * One line of a history. `invoke` opens an operation, and `ok` or `fail` closes it; `fail` means
 * that it had no effect. `info` means that the outcome is unknown, so the operation may take effect
 * at any later time or never.
 */
export interface ClientEvent {
  readonly process: string | number;
  readonly type: 'invoke' | 'ok' | 'fail' | 'info';
  readonly f: ClientFunction;
  readonly key: string | number;
  /**
   * The value written by a write or cas, or returned by a read that is `ok`. A read of an unwritten
   * register returns null.
   */
  readonly value: ClientValue;
  /** The value that a cas expects. */
  readonly expected?: ClientValue;
}

/** An invocation paired with its response. */
export interface ClientOperation {
  readonly process: string | number;
  readonly f: ClientFunction;
  readonly key: string | number;
  readonly value: ClientValue;
  /** The value that a cas expects. */
  readonly expected?: ClientValue;
  /** The position of the invocation in the history. */
  readonly invoked: number;
  /**
   * The position of the response. Null if there is none, so the operation may take effect at any
   * later time or never.
   */
  readonly returned: number | null;
}

/**
 * Pairs invocations with responses. Failed operations and unanswered reads are dropped, because
 * they constrain nothing. Returns an error for a response that matches no open invocation, and for
 * an invocation by a process that has one open. `lines` gives each event's line number for error
 * messages.
 */
export function operationsOf(
  events: readonly ClientEvent[],
  lines: readonly number[] | null = null,
): Result<readonly ClientOperation[], readonly Diagnostic[]> {
  const open = new Map<string | number, Started>();
  const operations: ClientOperation[] = [];
  const bad = (at: number, message: string): Result<never, readonly Diagnostic[]> =>
    lineError(lines?.[at] ?? at + 1, message);
  for (const [at, event] of events.entries()) {
    const started = open.get(event.process);
    if (event.type === 'invoke') {
      if (started !== undefined) {
        return bad(at, `process ${event.process} invokes, and its last operation is still open`);
      }
      open.set(event.process, { event, at });
      continue;
    }
    if (started === undefined) {
      return bad(at, `process ${event.process} is answered, and has no open operation`);
    }
    if (started.event.f !== event.f || started.event.key !== event.key) {
      return bad(
        at,
        `process ${event.process} is answered for another operation than its open one`,
      );
    }
    open.delete(event.process);
    if (event.type === 'ok') operations.push(operation(started, event, at));
    else if (event.type === 'info' && event.f !== 'read') {
      operations.push(operation(started, started.event, null));
    }
  }
  for (const started of open.values()) {
    if (started.event.f !== 'read') operations.push(operation(started, started.event, null));
  }
  return ok(operations.sort((a, b) => a.invoked - b.invoked));
}

interface Started {
  readonly event: ClientEvent;
  readonly at: number;
}

export interface ParsedHistory {
  readonly events: readonly ClientEvent[];
  /** The 1-based line number of each event. */
  readonly lines: readonly number[];
}

/** Parses JSON lines, skipping blank ones. Returns an error for the first malformed line. */
export function parseClientHistory(
  text: string,
): Result<readonly ClientEvent[], readonly Diagnostic[]> {
  const parsed = parseHistoryLines(text);
  return parsed.kind === 'ok' ? ok(parsed.value.events) : parsed;
}

/**
 * Like `parseClientHistory`, but also returns line numbers. The order of the lines defines real
 * time, so the optional `time` fields must not decrease.
 */
export function parseHistoryLines(text: string): Result<ParsedHistory, readonly Diagnostic[]> {
  const events: ClientEvent[] = [];
  const lines: number[] = [];
  let latest = Number.NEGATIVE_INFINITY;
  for (const [at, json] of text.split('\n').entries()) {
    if (json.trim() === '') continue;
    const found = parseEvent(json);
    if (typeof found === 'string') return lineError(at + 1, found);
    if (found.time !== null && found.time < latest) {
      return lineError(
        at + 1,
        `the time ${found.time} comes after ${latest}: sort the events by time`,
      );
    }
    latest = found.time ?? latest;
    events.push(found.event);
    lines.push(at + 1);
  }
  return ok({ events, lines });
}

/** Prints events in the format that `parseClientHistory` reads. */
export function printClientHistory(events: readonly ClientEvent[]): string {
  return events
    .map(({ process, type, f, key, value, expected }) => {
      const written = f === 'cas' ? [expected ?? null, value] : value;
      return `${JSON.stringify({ process, type, f, key, value: written })}\n`;
    })
    .join('');
}

function operation(
  started: Started,
  answer: ClientEvent,
  returned: number | null,
): ClientOperation {
  const { process, f, key, expected } = started.event;
  const value = f === 'read' ? answer.value : started.event.value;
  const shared = { process, f, key, value, invoked: started.at, returned };
  return expected === undefined ? shared : { ...shared, expected };
}

const functions = {
  read: 'read',
  get: 'read',
  write: 'write',
  put: 'write',
  set: 'write',
  cas: 'cas',
} as const;

const types = ['invoke', 'ok', 'fail', 'info'] as const;

/** Returns the parsed event, or an error message. */
function parseEvent(
  json: string,
): { readonly event: ClientEvent; readonly time: number | null } | string {
  let parsed: unknown;
  try {
    parsed = JSON.parse(json);
  } catch {
    return 'not a JSON object';
  }
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) {
    return 'not a JSON object';
  }
  const fields: ReadonlyMap<string, unknown> = new Map(Object.entries(parsed));
  const type = types.find((each) => each === fields.get('type'));
  if (type === undefined)
    return `\`type\` is ${printJson(fields.get('type'))}, expected ${types.join(', ')}`;
  const named = fields.get('operation') ?? fields.get('f');
  const f = new Map<unknown, ClientFunction>(Object.entries(functions)).get(named);
  if (f === undefined) {
    return `\`operation\` is ${printJson(named)}, expected ${Object.keys(functions).join(', ')}`;
  }
  const process = fields.get('process');
  if (!isName(process))
    return `\`process\` is ${printJson(process)}, expected a string or a number`;
  const key = fields.get('key') ?? '';
  if (!isName(key)) return `\`key\` is ${printJson(key)}, expected a string or a number`;
  const time = fields.get('time') ?? null;
  if (time !== null && typeof time !== 'number')
    return `\`time\` is ${printJson(time)}, expected a number`;
  const value = fields.get('value') ?? null;
  const shared = { process, type, f, key };
  if (f !== 'cas') return { event: { ...shared, value: registerValue(value) }, time };
  if (!Array.isArray(value) || value.length !== 2) {
    return `the value of a cas is ${printJson(value)}, expected [expected value, new value]`;
  }
  const [expected, written] = value as readonly unknown[];
  return {
    event: { ...shared, value: registerValue(written), expected: registerValue(expected) },
    time,
  };
}

function isName(value: unknown): value is string | number {
  return typeof value === 'string' || typeof value === 'number';
}

function registerValue(value: unknown): ClientValue {
  if (value === undefined || value === null) return null;
  if (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean') {
    return value;
  }
  return JSON.stringify(value);
}

function printJson(value: unknown): string {
  return value === undefined ? 'missing' : JSON.stringify(value);
}

function lineError(line: number, message: string): Result<never, readonly Diagnostic[]> {
  return err([
    {
      code: 'JU0001',
      severity: 'error',
      message: `line ${line}: ${message}`,
      label: '',
      labels: [],
      notes: [],
      help: [],
      parameters: { line },
    },
  ]);
}
