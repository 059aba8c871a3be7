/**
 * The global state of the model checker: local states, messages in flight and outputs. All entries
 * are ids interned by the `System`, and visited states are stored as packed strings.
 */
import { Interner, packNumbers, unpackNumbers } from './packed-numbers.ts';

export interface GlobalState {
  /** The local state of each process, or `stopped`. */
  readonly nodes: readonly number[];
  /** The timer and fault budget used so far. */
  readonly used: Used;
  /** A bit set of the commands that have been sent (see `SendChoice`). */
  readonly sent: number;
  /** The multiset of messages in flight on unordered channels, ascending. */
  readonly flight: readonly number[];
  /** The messages in flight on ordered channels, sorted by stream and then by sending order. */
  readonly queued: readonly number[];
  /** The outputs sent to clients, ascending. Only outputs of a `bag` channel can repeat. */
  readonly emitted: readonly number[];
}

export interface Used {
  /** Firings of periodic timers. */
  readonly firings: number;
  /** Firings of per-fact timers. */
  readonly expiries: number;
  readonly duplicates: number;
  readonly losses: number;
  readonly crashes: number;
}

/** The local state of a process that has stopped permanently. */
export const stopped = 0;

export const unused: Used = { firings: 0, expiries: 0, duplicates: 0, losses: 0, crashes: 0 };

/** Interns global states. */
export class GlobalStateTable {
  readonly #texts = new Interner<string>();
  readonly #processes: number;

  constructor(processes: number) {
    this.#processes = processes;
  }

  idOf(state: GlobalState): number {
    const text = encode(state);
    return this.#texts.idOf(text, () => text);
  }

  at(id: number): GlobalState {
    return decode(this.#texts.at(id), this.#processes);
  }

  get size(): number {
    return this.#texts.size;
  }
}

function encode(state: GlobalState): string {
  const { firings, expiries, duplicates, losses, crashes } = state.used;
  return packNumbers([
    ...state.nodes,
    firings,
    expiries,
    duplicates,
    losses,
    crashes,
    state.sent,
    state.flight.length,
    ...state.flight,
    state.queued.length,
    ...state.queued,
    ...state.emitted,
  ]);
}

function decode(text: string, processes: number): GlobalState {
  const numbers = unpackNumbers(text);
  const [
    firings = 0,
    expiries = 0,
    duplicates = 0,
    losses = 0,
    crashes = 0,
    sent = 0,
    inFlight = 0,
  ] = numbers.slice(processes, processes + 7);
  const flightFrom = processes + 7;
  const queuedFrom = flightFrom + inFlight + 1;
  const queuedLength = numbers[queuedFrom - 1] ?? 0;
  return {
    nodes: numbers.slice(0, processes),
    used: { firings, expiries, duplicates, losses, crashes },
    sent,
    flight: numbers.slice(flightFrom, flightFrom + inFlight),
    queued: numbers.slice(queuedFrom, queuedFrom + queuedLength),
    emitted: numbers.slice(queuedFrom + queuedLength),
  };
}
