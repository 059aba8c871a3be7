/**
 * The sequential specifications that a history is checked against.
 *
 * Every model treats a value as a sequence of tokens: one token for a register, the characters of a
 * string, or the elements of a list. The states of a key are the nodes of a trie of the values that
 * the history observes. All other values share the state `null`, because no operation can tell
 * them apart. The many orders of unobserved appends therefore lead to one state.
 */
import { defined } from '../../../base/assert.ts';
import { type Action, actionsOf, type ClientOperation } from './client-history.ts';
import { type ClientValue, isList, printClientValue } from './value.ts';

/** The models of a history. A register supports compare-and-set. */
export const modelNames = ['register', 'string-append', 'list-append'] as const;

export type ModelName = (typeof modelNames)[number];

export interface Model {
  readonly name: ModelName;
  /** The value of every key at the start. In the append models, null is the empty value. */
  readonly initial: ClientValue;
}

/** A prefix of an observed value. */
interface State {
  readonly id: number;
  next: Map<string, State> | null;
  /** The number of remaining actions that observe this state. */
  observers: number;
}

interface Cell {
  readonly id: number;
  /** The nodes of the trie, root first. */
  readonly states: State[];
  initial: State | null;
  state: State | null;
  /** The number of remaining actions that observe this key. */
  observers: number;
  isAppendOnly: boolean;
}

/** An action in terms of states. */
export interface Transition {
  readonly cell: Cell;
  /** The state that a read or cas requires, or null for other actions. */
  readonly requires: State | null;
  readonly effect: 'none' | 'replace' | 'append';
  readonly tokens: readonly string[];
}

/** The current state of some keys, with undo. */
export class Store {
  /** The transitions of each operation that was passed to the constructor. */
  readonly transitions: readonly (readonly Transition[])[];
  readonly #model: Model;
  readonly #looksAhead: boolean;
  readonly #cells = new Map<string, Cell>();
  /** The cells that differ from their initial state and will be observed again. */
  readonly #live = new Set<Cell>();
  readonly #trail: { readonly transition: Transition; readonly before: State | null }[] = [];

  /** With `looksAhead`, an append is rejected if it makes a remaining read impossible. */
  constructor(operations: readonly ClientOperation[], model: Model, looksAhead: boolean) {
    this.#model = model;
    this.#looksAhead = looksAhead;
    this.transitions = operations.map((each) => actionsOf(each).map((one) => this.#compile(one)));
    for (const cell of this.#cells.values()) {
      cell.initial = follow(rootOf(cell), this.#tokens(model.initial));
      cell.state = cell.initial;
    }
  }

  /** Applies all the transitions and returns true, or applies none if one is illegal. */
  apply(transitions: readonly Transition[]): boolean {
    for (const [done, transition] of transitions.entries()) {
      const { cell, requires, effect, tokens } = transition;
      const before = cell.state;
      const start = effect === 'replace' ? rootOf(cell) : before;
      const after = effect === 'none' ? before : follow(start, tokens);
      const seesOtherState = requires !== null && requires !== before;
      if (seesOtherState || this.#strandsRead(cell, after)) {
        this.undo(done);
        return false;
      }
      this.#trail.push({ transition, before });
      this.#update(transition, after, -1);
    }
    return true;
  }

  /** Undoes the last `count` transitions. */
  undo(count: number): void {
    for (let left = count; left > 0; left--) {
      const { transition, before } = defined(this.#trail.pop(), 'the transition was applied');
      this.#update(transition, before, 1);
    }
  }

  /** Encodes the part of the state that the remaining operations can observe. */
  encode(): string {
    const cells = [...this.#live].sort((a, b) => a.id - b.id);
    return cells.map(({ id, state }) => `${id}=${state?.id ?? ''}`).join();
  }

  /** An append-only key never returns to a state, or to the trie, once it has left. */
  #strandsRead({ isAppendOnly, state, observers }: Cell, after: State | null): boolean {
    if (!this.#looksAhead || !isAppendOnly || after === state) return false;
    if (after === null) return observers > 0;
    return state !== null && state.observers > 0;
  }

  #update({ cell, requires }: Transition, state: State | null, observers: number): void {
    cell.state = state;
    if (requires !== null) {
      requires.observers += observers;
      cell.observers += observers;
    }
    if (state !== cell.initial && cell.observers > 0) this.#live.add(cell);
    else this.#live.delete(cell);
  }

  #compile({ f, key, value, expected = null }: Action): Transition {
    const cell = this.#cellOf(printClientValue(key));
    if (f === 'read') {
      return { cell, requires: observe(cell, this.#tokens(value)), effect: 'none', tokens: [] };
    }
    const requires = f === 'cas' ? observe(cell, this.#tokens(expected)) : null;
    if (f === 'append') {
      const tokens = this.#tokens(this.#model.name === 'list-append' ? [value] : value);
      return { cell, requires, effect: 'append', tokens };
    }
    cell.isAppendOnly = false;
    return { cell, requires, effect: 'replace', tokens: this.#tokens(value) };
  }

  #cellOf(key: string): Cell {
    const cell = this.#cells.get(key) ?? {
      id: this.#cells.size,
      states: [{ id: 0, next: null, observers: 0 }],
      initial: null,
      state: null,
      observers: 0,
      isAppendOnly: true,
    };
    this.#cells.set(key, cell);
    return cell;
  }

  #tokens(value: ClientValue): readonly string[] {
    const { name } = this.#model;
    if (name !== 'register' && value === null) return [];
    if (name === 'string-append' && typeof value === 'string') return value.split('');
    if (name === 'list-append' && isList(value)) return value.map(printClientValue);
    // The space distinguishes a whole value from every character and every element.
    return [` ${printClientValue(value)}`];
  }
}

/** Tests whether some operation could observe the effect of a transition. */
export function isObservable({ cell, effect, tokens }: Transition): boolean {
  if (effect === 'replace') return follow(rootOf(cell), tokens) !== null;
  return effect === 'append' && cell.states.some((state) => follow(state, tokens) !== null);
}

function rootOf({ states }: Cell): State {
  return defined(states[0], 'a trie has a root');
}

function follow(from: State | null, tokens: readonly string[]): State | null {
  let state = from;
  for (const token of tokens) {
    if (state === null) break;
    state = state.next?.get(token) ?? null;
  }
  return state;
}

/** Adds an observed value to the trie of a cell, and returns its state. */
function observe(cell: Cell, tokens: readonly string[]): State {
  let state = rootOf(cell);
  for (const token of tokens) {
    state.next ??= new Map();
    let child = state.next.get(token);
    if (child === undefined) {
      child = { id: cell.states.length, next: null, observers: 0 };
      cell.states.push(child);
      state.next.set(token, child);
    }
    state = child;
  }
  state.observers++;
  cell.observers++;
  return state;
}
