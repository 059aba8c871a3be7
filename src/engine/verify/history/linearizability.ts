/**
 * A linearizability checker for the models of model.ts. For transactions, linearizability of the
 * whole store is strict serializability.
 *
 * It uses the search of Wing and Gong ("Testing and Verifying Concurrent Objects", JPDC 1993) with
 * Lowe's memoization of visited configurations ("Testing for Linearizability", 2017). Keys that no
 * transaction connects are checked separately, because linearizability is local (Herlihy and Wing,
 * TOPLAS 1990). A register whose written values are unique needs the search only for a violation.
 */

import { at, defined } from '../../../base/assert.ts';
import { groupBy } from '../../../base/collections.ts';
import { type Action, actionsOf, type ClientOperation } from './client-history.ts';
import { isObservable, type Model, Store, type Transition } from './model.ts';
import { type ClientValue, printClientValue } from './value.ts';
import { passesZoneTest } from './zones.ts';

export interface LinearizabilityLimits {
  /**
   * The number of operations that the search may try, over all keys, before it returns `unknown`.
   */
  readonly workMax: number;
}

export const defaultLinearizabilityLimits: LinearizabilityLimits = { workMax: 5_000_000 };

interface Violation {
  readonly kind: 'violated';
  /** The key of `stuck`. It is null for a transaction, whose actions have their own keys. */
  readonly key: ClientValue;
  /** The longest linearization prefix that was found. */
  readonly ordered: readonly ClientOperation[];
  /** The operation that cannot be linearized after that prefix. */
  readonly stuck: ClientOperation;
}

export type LinearizabilityVerdict =
  | { readonly kind: 'linearizable'; readonly keys: number; readonly operations: number }
  | Violation
  | { readonly kind: 'unknown'; readonly key: ClientValue; readonly workMax: number };

/**
 * Checks whether the operations are linearizable. By default, each key is a register that reads
 * null until it is written.
 *
 * A violation on any key takes precedence over `unknown` on another. Every key therefore gets an
 * equal share of the work first, and unfinished keys then get the remainder.
 */
export function checkLinearizable(
  operations: readonly ClientOperation[],
  { workMax }: LinearizabilityLimits = defaultLinearizabilityLimits,
  model: Model = { name: 'register', initial: null },
): LinearizabilityVerdict {
  const groups = independentGroups(operations);
  const share = Math.floor(workMax / Math.max(groups.length, 1));
  let left = workMax;
  const check = (group: Group, budget: number): Outcome => {
    if (model.name === 'register' && passesZoneTest(group, model.initial)) return 'linearizable';
    const search = new Search(group, model, { looksAhead: true });
    const outcome = search.run(budget);
    left -= search.work;
    if (typeof outcome === 'string' || model.name === 'register') return outcome;
    // Lookahead blames an append for a later read. A search without it finds that read.
    const plain = new Search(group, model, { looksAhead: false });
    const explained = plain.run(Math.min(budget, explanationWorkMax));
    return typeof explained === 'string' ? outcome : explained;
  };
  const open: Group[] = [];
  for (const group of groups) {
    const outcome = check(group, share);
    if (outcome === 'unknown') open.push(group);
    else if (outcome !== 'linearizable') return outcome;
  }
  for (const group of open) {
    const outcome = check(group, left);
    if (outcome === 'unknown') return { kind: 'unknown', key: at(group, 0).key, workMax };
    if (outcome !== 'linearizable') return outcome;
  }
  return { kind: 'linearizable', keys: countKeys(operations), operations: operations.length };
}

/** Counts the distinct keys that the operations access. */
export function countKeys(operations: readonly ClientOperation[]): number {
  const keys = new Set<ClientValue>();
  for (const operation of operations) for (const { key } of actionsOf(operation)) keys.add(key);
  return new Set([...keys].map(printClientValue)).size;
}

type Group = readonly ClientOperation[];
type Outcome = 'linearizable' | 'unknown' | Violation;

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

interface Candidate {
  readonly operation: ClientOperation;
  readonly transitions: readonly Transition[];
  readonly isReadOnly: boolean;
  /** The position among the answered operations, or -1 for an unanswered one. */
  readonly index: number;
  /** One bit for an unanswered operation, and 0 for an answered one. */
  readonly bit: bigint;
  /** The bit of the previous unanswered operation with the same actions, or 0. */
  readonly twin: bigint;
}

/** A linearization prefix, as its last operation and a link to the prefix before it. */
interface Prefix {
  readonly last: Candidate | null;
  readonly parent: Prefix | null;
  /** The number of answered operations in it, and the highest index among them. */
  readonly answered: number;
  readonly high: number;
  /** The bits of the unanswered operations in it. */
  readonly used: bigint;
  /** The operations that are yet to be tried after it, in reverse order. */
  readonly untried: Candidate[];
}

/** The memo is cleared at about this size. That bounds memory, and only costs repeated work. */
const memoBytesMax = 400_000_000;
const bytesPerEntry = 150;

/**
 * Searches the orders of one group, depth first. An operation can come next if it was invoked
 * before the earliest response among the remaining operations. An unanswered one can be omitted.
 */
class Search {
  work = 0;
  readonly #store: Store;
  readonly #answered: Candidate[] = [];
  readonly #unanswered: Candidate[] = [];
  /**
   * The remaining answered operations as a circular doubly linked list in invocation order. The
   * last index is the sentinel.
   */
  readonly #next: number[];
  readonly #previous: number[];
  /** For each state and set of answered operations, the `used` sets with which it was reached. */
  readonly #memo = new Map<string, bigint[]>();
  #memoBytes = 0;

  constructor(group: Group, model: Model, { looksAhead }: { readonly looksAhead: boolean }) {
    const operations = group.toSorted((a, b) => a.invoked - b.invoked);
    this.#store = new Store(operations, model, looksAhead);
    const twins = new Map<string, bigint>();
    for (const [position, operation] of operations.entries()) {
      const transitions = at(this.#store.transitions, position);
      const isReadOnly = transitions.every(({ effect }) => effect === 'none');
      if (operation.returned !== null) {
        const index = this.#answered.length;
        this.#answered.push({ operation, transitions, isReadOnly, index, bit: 0n, twin: 0n });
      } else if (transitions.some(isObservable)) {
        const actions = printClientValue(actionsOf(operation).map(fieldsOf));
        const bit = 1n << BigInt(this.#unanswered.length);
        const twin = twins.get(actions) ?? 0n;
        this.#unanswered.push({ operation, transitions, isReadOnly, index: -1, bit, twin });
        twins.set(actions, bit);
      }
    }
    const length = this.#answered.length + 1;
    this.#next = Array.from({ length }, (_, index) => (index + 1) % length);
    this.#previous = Array.from({ length }, (_, index) => (index + length - 1) % length);
  }

  run(workMax: number): Outcome {
    let prefix: Prefix = { last: null, parent: null, answered: 0, high: -1, used: 0n, untried: [] };
    let longest = prefix;
    let stuck = this.#expand(prefix);
    while (prefix.answered < this.#answered.length) {
      if (this.work >= workMax) return 'unknown';
      const candidate = prefix.untried.pop();
      if (candidate === undefined) {
        if (prefix.parent === null) return violation(longest, defined(stuck, 'one is left'));
        prefix = this.#retract(prefix);
        continue;
      }
      this.work++;
      if (!this.#store.apply(candidate.transitions)) continue;
      // A legal read changes nothing, so no order is lost by placing it first.
      if (candidate.isReadOnly) prefix.untried.length = 0;
      prefix = this.#extend(prefix, candidate);
      if (!this.#isNew(prefix)) continue;
      const urgent = this.#expand(prefix);
      if (prefix.answered > longest.answered) [longest, stuck] = [prefix, urgent];
    }
    return 'linearizable';
  }

  /**
   * Lists the operations that can follow a prefix: reads, then updates, then unanswered operations.
   * Returns the remaining operation with the earliest response.
   */
  #expand({ used, untried }: Prefix): ClientOperation | undefined {
    const ready: Candidate[] = [];
    let urgent: ClientOperation | undefined;
    let deadline = Number.POSITIVE_INFINITY;
    const end = this.#answered.length;
    for (let index = at(this.#next, end); index !== end; index = at(this.#next, index)) {
      const candidate = at(this.#answered, index);
      const { invoked, returned } = candidate.operation;
      if (invoked > deadline) break;
      ready.push(candidate);
      if (returned !== null && returned < deadline)
        [urgent, deadline] = [candidate.operation, returned];
    }
    for (const each of ready) if (each.isReadOnly) untried.push(each);
    for (const each of ready) if (!each.isReadOnly) untried.push(each);
    for (const each of this.#unanswered) {
      if (each.operation.invoked > deadline) break;
      // Unanswered operations with the same actions are interchangeable, so they are used in order.
      const isNextOfItsKind = (used & (each.bit | each.twin)) === each.twin;
      if (isNextOfItsKind) untried.push(each);
    }
    untried.reverse();
    return urgent;
  }

  #extend(parent: Prefix, last: Candidate): Prefix {
    const { index, bit } = last;
    if (index >= 0) {
      this.#next[at(this.#previous, index)] = at(this.#next, index);
      this.#previous[at(this.#next, index)] = at(this.#previous, index);
    }
    const answered = parent.answered + (index >= 0 ? 1 : 0);
    const high = Math.max(parent.high, index);
    return { last, parent, answered, high, used: parent.used | bit, untried: [] };
  }

  #retract({ last, parent }: Prefix): Prefix {
    const { index, transitions } = defined(last, 'the prefix is not empty');
    if (index >= 0) {
      this.#next[at(this.#previous, index)] = index;
      this.#previous[at(this.#next, index)] = index;
    }
    this.#store.undo(transitions.length);
    return defined(parent, 'the prefix is not empty');
  }

  /**
   * Records the current configuration. Returns false if it was reached before with a subset of the
   * unanswered operations, because that visit had all the options of this one.
   */
  #isNew({ high, used }: Prefix): boolean {
    // Listing only the gaps below the highest index keeps the key short.
    const parts: (string | number)[] = [this.#store.encode(), high];
    const end = this.#answered.length;
    for (let gap = at(this.#next, end); gap < high; gap = at(this.#next, gap)) parts.push(gap);
    const key = parts.join(' ');
    const visits = this.#memo.get(key) ?? [];
    // A subset test takes about a tenth of the time of trying an operation.
    this.work += Math.floor(visits.length / 10);
    if (visits.some((earlier) => (earlier & used) === earlier)) return false;
    this.#memoBytes += key.length + bytesPerEntry;
    if (this.#memoBytes > memoBytesMax) {
      this.#memo.clear();
      this.#memoBytes = 0;
    }
    this.#memo.set(key, [used, ...visits.filter((earlier) => (earlier & used) !== used)]);
    return true;
  }
}

function violation(longest: Prefix, stuck: ClientOperation): Violation {
  const ordered: ClientOperation[] = [];
  for (let prefix: Prefix | null = longest; prefix?.last; prefix = prefix.parent) {
    ordered.push(prefix.last.operation);
  }
  return { kind: 'violated', key: stuck.key, ordered: ordered.reverse(), stuck };
}
