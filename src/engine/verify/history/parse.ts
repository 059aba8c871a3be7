/**
 * Parses recorded client histories, as Jepsen and `bench` write them
 * (docs/explanations/testing.md#client-histories). It detects the format, the place of the keys and
 * the model.
 */
import type { Diagnostic } from '../../../base/diagnostic.ts';
import { ok, type Result } from '../../../base/result.ts';
import { type Action, actionsOf, type ClientEvent, lineError } from './client-history.ts';
import type { ModelName } from './model.ts';
import {
  detectFormat,
  type Entry,
  entriesOf,
  type HistoryFormat,
  MalformedHistory,
} from './notation.ts';
import { type ClientValue, isList, isMap, nameOf, printClientValue } from './value.ts';

export interface ParsedHistory {
  /** The events of clients. Those of the fault injector are left out. */
  readonly events: readonly ClientEvent[];
  /** The 1-based line number of each event. */
  readonly lines: readonly number[];
  readonly format: HistoryFormat;
  readonly model: ModelName;
  /** The first line whose time is below that of an earlier line, or null if there is none. */
  readonly unsortedLine: number | null;
}

/** Parses a history. Returns an error for the first malformed entry. */
export function parseClientHistory(text: string): Result<ParsedHistory, readonly Diagnostic[]> {
  try {
    const format = detectFormat(text);
    const records = Array.from(entriesOf(text, format), (entry) => recordOf(entry, format)).filter(
      (record) => record !== null,
    );
    const isTuple = hasKeyTuples(records);
    const events = records.map((record) => eventOf(record, isTuple));
    const lines = records.map(({ line }) => line);
    const model = detectModel(events, records);
    const nil = events.findIndex(appendsNil);
    if (model === 'string-append' && nil >= 0) {
      throw badField(lines[nil] ?? 0, 'the appended value', null, 'a string');
    }
    return ok({ events, lines, format, model, unsortedLine: firstUnsorted(records) });
  } catch (thrown) {
    if (thrown instanceof MalformedHistory) return lineError(thrown.line, thrown.message);
    throw thrown;
  }
}

const types = ['invoke', 'ok', 'fail', 'info'] as const;

const functions = new Map<string | null, Action['f']>([
  ['read', 'read'],
  ['get', 'read'],
  ['r', 'read'],
  ['write', 'write'],
  ['put', 'write'],
  ['set', 'write'],
  ['w', 'write'],
  ['cas', 'cas'],
  ['append', 'append'],
]);

/** The fields of a client's entry, before its value is interpreted. */
interface ClientRecord extends Pick<ClientEvent, 'process' | 'type' | 'f' | 'key' | 'value'> {
  readonly line: number;
  /** The function as the history spells it. */
  readonly name: string | null;
  /** NaN if there is no numeric time. */
  readonly time: number;
  /** True if nothing shows that one recorder wrote the whole history. */
  readonly isLoose: boolean;
}

/**
 * Jepsen's threads read the clock before they append to the history, so its times step back a
 * little. In plain JSON lines, a step over most of the history means that the logs of several clients
 * were concatenated, and any verdict on that order would be meaningless.
 */
function firstUnsorted(records: readonly ClientRecord[]): number | null {
  const timed = records.filter(({ time }) => !Number.isNaN(time));
  const times = timed.map(({ time }) => time).sort((a, b) => a - b);
  const duration = (times.at(-1) ?? 0) - (times[0] ?? 0);
  let latest = Number.NEGATIVE_INFINITY;
  let first: number | null = null;
  for (const { line, time, isLoose } of timed) {
    if (isLoose && latest - time > duration / 2) {
      const message = `the time ${time} comes after ${latest}: sort the events by time`;
      throw new MalformedHistory(line, message);
    }
    if (time < latest) first ??= line;
    latest = Math.max(latest, time);
  }
  return first;
}

type Fields = ReadonlyMap<string | null, ClientValue>;

function fieldsOf({ line, value }: Entry, format: HistoryFormat): Fields {
  if (isMap(value)) return new Map(value.entries.map(([key, field]) => [nameOf(key), field]));
  throw new MalformedHistory(line, format === 'json' ? 'not a JSON object' : 'not an EDN map');
}

/** Returns null for an entry of the fault injector, which Jepsen calls the nemesis. */
function recordOf(entry: Entry, format: HistoryFormat): ClientRecord | null {
  const { line } = entry;
  const fields = fieldsOf(entry, format);
  const actor = fields.get('process') ?? null;
  const process = typeof actor === 'number' ? actor : nameOf(actor);
  if (process === 'nemesis') return null;
  const typeName = nameOf(fields.get('type') ?? null);
  const type = types.find((each) => each === typeName);
  if (type === undefined) throw badField(line, '`type`', fields.get('type'), types.join(', '));
  const value = fields.get('value') ?? null;
  const named = fields.get('operation') ?? fields.get('f') ?? null;
  const name = nameOf(named);
  // Elle's histories may omit the function of a transaction.
  const isTransaction = name === 'txn' || (named === null && (isList(value) || type !== 'invoke'));
  const f = isTransaction ? 'txn' : functions.get(name);
  // No client can have invoked an unknown function, so this entry is a fault or a remark.
  if (f === undefined && type === 'info') return null;
  if (f === undefined) {
    const expected = `${[...functions.keys()].join(', ')} or txn`;
    throw badField(line, '`operation`', named ?? undefined, expected);
  }
  if (process === null) {
    throw badField(line, '`process`', fields.get('process'), 'a name or an integer');
  }
  const time = Number(printClientValue(fields.get('time') ?? null));
  const isLoose = format === 'json' && !entry.isEnclosed && !fields.has('index');
  return { line, process, type, f, name, key: fields.get('key') ?? null, value, time, isLoose };
}

function isPair(value: ClientValue): value is readonly [ClientValue, ClientValue] {
  return isList(value) && value.length === 2;
}

/**
 * Detects whether each value is a `[key value]` tuple of `jepsen.independent`.
 *
 * A register may hold pairs, so pairs alone do not show tuples. Only a read of `[key nil]` or a cas
 * of `[key [old new]]` does.
 */
function hasKeyTuples(records: readonly ClientRecord[]): boolean {
  const calls = records.filter(({ type }) => type === 'invoke');
  const isEvidence = ({ f, value }: ClientRecord): boolean => {
    if (!isPair(value)) return false;
    const [key, argument] = value;
    if (f === 'read') return argument === null;
    return (f === 'cas' || f === 'txn') && key !== null && !isList(key) && isList(argument);
  };
  const arePairs = calls.every(({ key, value }) => key === null && isPair(value));
  return arePairs && calls.some(isEvidence);
}

function eventOf(record: ClientRecord, isTuple: boolean): ClientEvent {
  const { line, process, type, f } = record;
  let { key, value } = record;
  // Other completions add nothing to their invocation, and their value may be an error message.
  const hasResult = type === 'ok' && (f === 'read' || f === 'txn');
  if (type !== 'invoke' && !hasResult) return { process, type, f, key, value: null };
  if (isTuple) {
    if (!isPair(value)) throw badField(line, '`value`', value, '[key value]');
    [key, value] = value;
  }
  if (f !== 'txn') return { process, type, ...actionOf(f, key, value, line) };
  if (!isList(value)) throw badField(line, 'a transaction', value, 'a list of actions');
  const actions = value.map((action) => {
    const [name = null, actionKey = null, argument = null] = isList(action) ? action : [];
    const kind = functions.get(nameOf(name));
    if (kind === undefined || actionKey === null) {
      const expected = '[r key value], [w key value] or [append key value]';
      throw badField(line, 'an action', action, expected);
    }
    return actionOf(kind, key === null ? actionKey : [key, actionKey], argument, line);
  });
  return { process, type, f, key, value: null, actions };
}

function actionOf(f: Action['f'], key: ClientValue, value: ClientValue, line: number): Action {
  if (f !== 'cas') return { f, key, value };
  if (isPair(value)) return { f, key, value: value[1], expected: value[0] };
  throw badField(line, 'the value of a cas', value, '[expected value, new value]');
}

function detectModel(events: readonly ClientEvent[], records: readonly ClientRecord[]): ModelName {
  const actions = events.flatMap(actionsOf);
  const hasAppend = actions.some(({ f }) => f === 'append');
  const isText = actions.every(({ value }) => value === null || typeof value === 'string');
  if (hasAppend) return isText ? 'string-append' : 'list-append';
  // Porcupine's key-value store answers a `get` of an unwritten key with the empty string.
  const results = records.filter(({ name, type }) => name === 'get' && type === 'ok');
  const hasResult = (result: ClientValue): boolean => results.some(({ value }) => value === result);
  return isText && hasResult('') && !hasResult(null) ? 'string-append' : 'register';
}

function appendsNil(event: ClientEvent): boolean {
  return (
    event.type === 'invoke' &&
    actionsOf(event).some(({ f, value }) => f === 'append' && value === null)
  );
}

function badField(
  line: number,
  what: string,
  found: ClientValue | undefined,
  expected: string,
): MalformedHistory {
  const text = found === undefined ? 'missing' : printClientValue(found).slice(0, 60);
  return new MalformedHistory(line, `${what} is ${text}, expected ${expected}`);
}
