/**
 * Client histories: invocations and responses in real-time order, and the operations that they
 * form. The terms follow Jepsen (docs/explanations/testing.md#client-histories).
 */
import { type Diagnostic, defineMessages, type Messages } from '../../../base/diagnostic.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { type ClientValue, printClientValue } from './value.ts';

/** An access to one key. */
export interface Action {
  /** `cas` is compare-and-set: it takes effect only if the key holds the expected value. */
  readonly f: 'read' | 'write' | 'cas' | 'append';
  /** Null if the history has a single object. */
  readonly key: ClientValue;
  /** The value that is written or appended, or that a completed read returned. */
  readonly value: ClientValue;
  /** The value that a cas expects. */
  readonly expected?: ClientValue;
}

/** What a client asks for: one action, or a transaction (`txn`), whose actions are atomic. */
interface Request extends Omit<Action, 'f'> {
  readonly process: string | number;
  readonly f: Action['f'] | 'txn';
  readonly actions?: readonly Action[];
}

/**
 * One entry of a history. `invoke` opens an operation, and `ok` or `fail` closes it; `fail` means
 * that it had no effect. `info` means that the outcome is unknown, so the operation may take effect
 * at any later time or never. A response need not repeat the key.
 */
export interface ClientEvent extends Request {
  readonly type: 'invoke' | 'ok' | 'fail' | 'info';
}

/** An invocation paired with its response. */
export interface ClientOperation extends Request {
  /** The position of the invocation in the history. */
  readonly invoked: number;
  /**
   * The position of the response. Null if there is none, so the operation may take effect at any
   * later time or never.
   */
  readonly returned: number | null;
}

/** Returns the actions of a transaction, or the single action of any other request. */
export function actionsOf({ f, key, value, expected = null, actions }: Request): readonly Action[] {
  return f === 'txn' ? (actions ?? []) : [{ f, key, value, expected }];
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
  const bad = (at: number, problem: string): Result<never, readonly Diagnostic[]> =>
    lineError(lines?.[at] ?? at + 1, `process ${events[at]?.process} ${problem}`);
  for (const [at, event] of events.entries()) {
    const started = open.get(event.process);
    if (event.type === 'invoke') {
      if (started !== undefined) return bad(at, 'invokes, and its last operation is still open');
      open.set(event.process, { event, at });
      continue;
    }
    if (started === undefined) return bad(at, 'is answered, and has no open operation');
    if (!answers(event, started.event)) {
      return bad(at, 'is answered for another operation than its open one');
    }
    open.delete(event.process);
    if (event.type === 'ok') operations.push(answered(started, event, at));
    else if (event.type === 'info') operations.push(...unanswered(started));
  }
  for (const started of open.values()) operations.push(...unanswered(started));
  return ok(operations.sort((a, b) => a.invoked - b.invoked));
}

interface Started {
  readonly event: ClientEvent;
  readonly at: number;
}

function answers(response: ClientEvent, call: ClientEvent): boolean {
  const { f, key, type } = response;
  if (f !== call.f) return false;
  if (type === 'ok' && f === 'txn' && accessesOf(response) !== accessesOf(call)) return false;
  return key === null || key === call.key || printClientValue(key) === printClientValue(call.key);
}

function accessesOf(event: ClientEvent): string {
  return printClientValue(actionsOf(event).map(({ f, key }) => [f, key]));
}

function answered({ event, at }: Started, response: ClientEvent, end: number): ClientOperation {
  const { process, f, key, expected } = event;
  const value = f === 'read' ? response.value : event.value;
  const operation = { process, f, key, value, invoked: at, returned: end };
  if (f === 'txn') return { ...operation, actions: actionsOf(response) };
  return expected === undefined ? operation : { ...operation, expected };
}

function unanswered({ event, at }: Started): readonly ClientOperation[] {
  const { type: _, ...request } = event;
  const actions = actionsOf(event).filter(({ f }) => f !== 'read');
  if (actions.length === 0) return [];
  return [{ ...request, ...(event.f === 'txn' ? { actions } : {}), invoked: at, returned: null }];
}

type Table = { JU0001: { line: number; problem: string } };

export const historyMessages: Messages<Table> = defineMessages<Table>()({
  JU0001: {
    title: 'a malformed client history',
    remedy: 'Correct the named line, or the recorder that wrote it.',
    render: ({ line, problem }) => ({ message: `line ${line}: ${problem}` }),
  },
});

/** Builds the diagnostic for a malformed history. */
export function lineError(line: number, message: string): Result<never, readonly Diagnostic[]> {
  return err([historyMessages.report('JU0001', undefined, { line, problem: message })]);
}
