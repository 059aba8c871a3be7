/**
 * Checks the client history of a benchmark run. A program with a key-value interface is checked for
 * linearizability and lost writes. For any other program, every request must be answered, and its
 * replies must agree. On a `bag` channel, a member must also reply at most once per attempt. A
 * sequential role is also the model of its own history.
 */
import { groupBy } from '../../base/collections.ts';
import { sortedBy } from '../../base/order.ts';
import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import {
  type ClientEvent,
  type ClientOperation,
  operationsOf,
} from '../../engine/verify/history/client-history.ts';
import { checkLinearizable } from '../../engine/verify/history/linearizability.ts';
import { checkCalls } from '../../engine/verify/history/role-history.ts';
import type { HistoryVerdict, LoadTotals } from './load-protocol.ts';
import type { CallRecorder } from './recorder.ts';

/**
 * Checks a run. `events` is null unless the program declares its reads and writes in a `history`
 * block; only `totals` is used then.
 */
export function checkHistory(
  events: readonly ClientEvent[] | null,
  totals: LoadTotals,
): HistoryVerdict {
  const { answered, issued, duplicated, contradictory } = totals;
  const shared = { commands: answered, duplicated: duplicated + contradictory };
  const unanswered = issued - answered - totals.expired - totals.fault;
  if (events === null) {
    const common = { ...shared, lost: unanswered };
    if (contradictory > 0 || duplicated > 0) {
      const problem = `${duplicated} replies were duplicates, and ${contradictory} contradict an earlier reply`;
      return { ...common, verdict: 'violated', object: 'request', problem };
    }
    const verdict = unanswered > 0 ? 'unknown' : 'linearizable';
    return { ...common, verdict, object: 'request', problem: null };
  }
  const object = 'key-value';
  const operations = operationsOf(events);
  if (operations.kind === 'err') {
    const problem = 'the history has a reply without a request';
    return { ...shared, lost: 0, verdict: 'unknown', object, problem };
  }
  const lost = lostWrites(operations.value);
  const found = checkLinearizable(operations.value);
  let problem: string | null = null;
  if (found.kind === 'violated') {
    problem = `key ${found.key}: the ${found.stuck.f} of ${found.stuck.value} by process ${found.stuck.process} cannot be linearized`;
  } else if (contradictory > 0) {
    problem = `${contradictory} replies contradict an earlier reply to the same request`;
  }
  const verdict = contradictory > 0 ? 'violated' : found.kind;
  return { ...shared, lost, verdict, object, problem };
}

/** Checks a run of a sequential role that started in its initial state. */
export function checkRoleHistory(
  { model, calls, isFull }: CallRecorder,
  totals: LoadTotals,
  functions: ExternalFunctions,
): HistoryVerdict {
  const replies = { ...checkHistory(null, totals), object: 'role' } as const;
  if (replies.verdict === 'violated') return replies;
  const found = checkCalls(model, calls, functions);
  const commands = calls.filter(({ reply }) => reply !== null && reply !== 'fault').length;
  const problem = isFull ? 'later commands were only checked for consistent replies' : null;
  if (found.kind === 'linearizable') return { ...replies, commands, verdict: found.kind, problem };
  const verdict = found.kind === 'violated' ? found.kind : 'unknown';
  return { ...replies, commands, verdict, problem: found.problem };
}

/**
 * Checks a run on a store that may already hold data. A key's earlier value is what a read returned
 * before the run wrote to it, or else the first value that the run did not write. The returned
 * history begins with a write of each such value.
 */
export function checkLaterHistory(
  recorded: readonly ClientEvent[],
  totals: LoadTotals,
): { readonly events: readonly ClientEvent[]; readonly verdict: HistoryVerdict } {
  const earlier: ClientEvent[] = [];
  let problem: string | null = null;
  for (const [key, group] of groupBy(recorded, (event) => event.key)) {
    const [value = null, ...later] = valuesFromElsewhere(group);
    const foreign = later.find((other) => other !== null && other !== value);
    if (foreign !== undefined) {
      problem ??= `key ${key} changed to ${foreign}, which this run did not write; the check needs its keys to itself`;
    }
    if (value === null) continue;
    const write = { process: 'earlier', f: 'write', key, value } as const;
    earlier.push({ ...write, type: 'invoke' }, { ...write, type: 'ok' });
  }
  const events = [...earlier, ...recorded];
  const verdict = checkHistory(events, totals);
  const isUndecided = problem !== null && totals.contradictory === 0;
  return {
    events,
    verdict: isUndecided ? { ...verdict, lost: 0, verdict: 'unknown', problem } : verdict,
  };
}

/**
 * Counts the acknowledged writes that a later read missed. A read misses a write if it returns no
 * value, or the value of a write that completed before that write began. Each value must be written
 * at most once.
 */
function lostWrites(operations: readonly ClientOperation[]): number {
  const lost = new Set<ClientOperation>();
  for (const group of groupBy(operations, ({ key }) => key).values()) {
    const writes = group.filter(({ f }) => f === 'write');
    const byValue = new Map(writes.map((write) => [write.value, write]));
    const acknowledged = writes.filter(({ returned }) => returned !== null);
    const done = sortedBy(acknowledged, ({ returned }) => returned ?? 0);
    const newest = latestInvokedByPrefix(done);
    for (const read of group) {
      if (read.f !== 'read') continue;
      const before = countBefore(done, read.invoked);
      const latest = newest[before - 1];
      if (latest === undefined) continue;
      const sourceReturned = byValue.get(read.value)?.returned ?? Number.POSITIVE_INFINITY;
      if (read.value === null || sourceReturned < latest.invoked) lost.add(latest);
    }
  }
  return lost.size;
}

/** Returns the results of the reads of one key that no write of this run explains, in order. */
function valuesFromElsewhere(events: readonly ClientEvent[]): readonly ClientEvent['value'][] {
  const writes = events.filter(({ f }) => f === 'write');
  const written = new Set(writes.map(({ value }) => value));
  const values: ClientEvent['value'][] = [];
  let hasWritten = false;
  for (const { f, type, value } of events) {
    if (f === 'write') hasWritten = true;
    const isExplained = hasWritten && written.has(value);
    if (f === 'read' && type === 'ok' && !isExplained) values.push(value);
  }
  return values;
}

/** For each prefix of `done`, returns the write that was invoked last. */
function latestInvokedByPrefix(done: readonly ClientOperation[]): readonly ClientOperation[] {
  const newest: ClientOperation[] = [];
  for (const write of done) {
    const last = newest.at(-1);
    newest.push(last === undefined || write.invoked > last.invoked ? write : last);
  }
  return newest;
}

/** Counts the operations that returned before `position`. `done` is sorted by return position. */
function countBefore(done: readonly ClientOperation[], position: number): number {
  let low = 0;
  let high = done.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((done[middle]?.returned ?? 0) < position) low = middle + 1;
    else high = middle;
  }
  return low;
}
