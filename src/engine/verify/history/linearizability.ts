/**
 * A linearizability checker for the models of model.ts. For transactions, linearizability of the
 * whole store is strict serializability.
 *
 * Keys that no transaction connects are searched separately (search.ts). A register whose written
 * values are unique needs the search only for a violation.
 */

import { at } from '../../../base/assert.ts';
import { groupBy } from '../../../base/collections.ts';
import { type Action, actionsOf, type ClientOperation } from './client-history.ts';
import { isObservable, type Model, Store } from './model.ts';
import {
  failingGroup,
  linearize,
  type Move,
  type Refutation,
  type Replay,
  type SearchResult,
} from './search.ts';
import { type ClientValue, printClientValue } from './value.ts';
import { passesZoneTest } from './zones.ts';

export interface LinearizabilityLimits {
  /**
   * The number of operations that the search may try, over all keys, before it returns `unknown`.
   */
  readonly workMax: number;
}

export const defaultLinearizabilityLimits: LinearizabilityLimits = { workMax: 5_000_000 };

interface Violation extends Refutation<ClientOperation> {
  readonly kind: 'violated';
  /** The key of `stuck`. It is null for a transaction, whose actions have their own keys. */
  readonly key: ClientValue;
}

export type LinearizabilityVerdict =
  | { readonly kind: 'linearizable'; readonly keys: number; readonly operations: number }
  | Violation
  | { readonly kind: 'unknown'; readonly key: ClientValue; readonly workMax: number };

/**
 * Checks whether the operations are linearizable. By default, each key is a register that reads
 * null until it is written.
 */
export function checkLinearizable(
  operations: readonly ClientOperation[],
  { workMax }: LinearizabilityLimits = defaultLinearizabilityLimits,
  model: Model = { name: 'register', initial: null },
): LinearizabilityVerdict {
  const check = (group: Group, budget: number): SearchResult<ClientOperation> => {
    const isRegister = model.name === 'register';
    if (isRegister && passesZoneTest(group, model.initial))
      return { outcome: 'linearizable', work: 0 };
    const found = linearize(replayOf(group, model, { looksAhead: true }), budget);
    if (typeof found.outcome === 'string' || isRegister) return found;
    // Lookahead blames an append for a later read. A search without it finds that read.
    const plain = replayOf(group, model, { looksAhead: false });
    const explained = linearize(plain, Math.min(budget, explanationWorkMax));
    return typeof explained.outcome === 'string' ? found : explained;
  };
  const failed = failingGroup(independentGroups(operations), workMax, check);
  if (failed === null)
    return { kind: 'linearizable', keys: countKeys(operations), operations: operations.length };
  const { group, outcome } = failed;
  if (outcome === 'unknown') return { kind: 'unknown', key: at(group, 0).key, workMax };
  return { kind: 'violated', key: outcome.stuck.key, ...outcome };
}

/** Counts the distinct keys that the operations access. */
export function countKeys(operations: readonly ClientOperation[]): number {
  const keys = new Set<ClientValue>();
  for (const operation of operations) for (const { key } of actionsOf(operation)) keys.add(key);
  return new Set([...keys].map(printClientValue)).size;
}

type Group = readonly ClientOperation[];

const explanationWorkMax = 1_000_000;

function keysOf(operation: ClientOperation): readonly string[] {
  return actionsOf(operation).map(({ key }) => printClientValue(key));
}

function fieldsOf({ f, key, value, expected = null }: Action): ClientValue {
  return [f, key, value, expected];
}

/** Partitions the operations so that no two groups share a key, by union-find on the keys. */
function independentGroups(operations: readonly ClientOperation[]): readonly Group[] {
  const parents = new Map<string, string>();
  const find = (key: string): string => {
    let root = key;
    for (let up = parents.get(root); up !== undefined; up = parents.get(root)) root = up;
    if (root !== key) parents.set(key, root);
    return root;
  };
  for (const operation of operations) {
    if (operation.f !== 'txn') continue;
    const [first = '', ...others] = new Set(keysOf(operation).map(find));
    for (const other of others) parents.set(other, first);
  }
  return [...groupBy(operations, (each) => find(keysOf(each)[0] ?? '')).values()];
}

function replayOf(
  group: Group,
  model: Model,
  { looksAhead }: { readonly looksAhead: boolean },
): Replay<ClientOperation> {
  const operations = group.toSorted((a, b) => a.invoked - b.invoked);
  const store = new Store(operations, model, looksAhead);
  const moves = operations.flatMap((operation, position): Move<ClientOperation> | [] => {
    const transitions = at(store.transitions, position);
    const isAnswered = operation.returned !== null;
    if (!isAnswered && !transitions.some(isObservable)) return [];
    return {
      operation,
      isReadOnly: transitions.every(({ effect }) => effect === 'none'),
      effect: isAnswered ? '' : printClientValue(actionsOf(operation).map(fieldsOf)),
      apply: () => store.apply(transitions),
      undo: () => store.undo(transitions.length),
    };
  });
  return { moves, encode: () => store.encode() };
}
