/**
 * Whether a process could as well take one message before all that it may do until it takes it: the check behind taking
 * messages alone (independence.ts). Every local state is looked at that the process may come to by what may arrive there
 * and by its timers, and in each of them every batch.
 */
import { defined } from '../../base/assert.ts';
import { BatchMemo } from '../model/batch-memo.ts';
import type { InputInfo } from '../model/local-steps.ts';
import { streamOf } from '../model/queued-messages.ts';
import type { System } from '../model/system.ts';
import { stopped } from '../model/world-state.ts';
import { inTwo, isRedundant, isSame, subsetsUpTo } from './batches.ts';
import { type Leading, MostSent } from './most-sent.ts';
import type { Multiset, Multisets } from './multisets.ts';

/** Batches that the checks of one process look at, and how many more for each world that the search meets. */
const batchesFirst = 3_000;
const batchesPerWorld = 4;

/** And of one question: one that leads further is about most of what its process can do. */
const batchesPerQuestion = 500;

/** Answers that are remembered at a time. */
const samesKept = 500_000;

/** The message comes after the batch, or with it: no numbers of inputs. */
const apart = -1;
const together = -2;

/** Batches of one state of a process that is asked at all: those of three inputs grow with the cube of what waits. */
const batchesPerState = 100;

/** May the process take this message first, with so many firings of its timers left, of both kinds? */
export interface Question {
  readonly process: number;
  readonly local: number;
  readonly message: number;
  /** What else may arrive there. */
  readonly others: Multiset;
  readonly firings: number;
  readonly expiries: number;
}

/** A batch that the process may take before the message, or with it. */
export interface Batch {
  readonly local: number;
  readonly inputs: readonly number[];
}

interface Following {
  readonly batches: readonly Batch[];
  /** What the process may become without the message. */
  readonly leading: readonly Leading<Question>[];
}

export class Commuting {
  readonly #system: System;
  readonly #multisets: Multisets;
  readonly #batchMax: number;
  /** By question. */
  readonly #following = new Map<string, Following>();
  readonly #refuted = new Set<string>();
  readonly #confirmed = new Set<string>();
  readonly #told = new Set<string>();
  /** By local state, message and batch: whether they commute. */
  readonly #same = new BatchMemo<boolean>(samesKept);
  readonly #sends: MostSent<Question, string>;
  /** By process: batches that its checks have looked at. */
  readonly #spent: number[] = [];
  #worlds = 0;

  constructor(system: System, multisets: Multisets, batchMax: number) {
    this.#system = system;
    this.#multisets = multisets;
    this.#batchMax = batchMax;
    const leading = (question: Question): Following['leading'] =>
      this.#following.get(keyOf(question))?.leading ?? [];
    this.#sends = new MostSent(multisets, { keyOf, leading });
  }

  /** One more world is asked about, and checks may take as much longer. */
  allowMore(): void {
    this.#worlds++;
  }

  mayGoFirst(question: Question): boolean {
    const key = keyOf(question);
    if (this.#refuted.has(key)) return false;
    if (this.#confirmed.has(key)) return true;
    const reached = new Map<string, Reached>([[key, { question, from: null }]]);
    const refuted = this.#refutedAmong(reached);
    for (let on = refuted; on !== null; on = reached.get(on)?.from ?? null) this.#refuted.add(on);
    if (refuted !== null) return false;
    for (const each of reached.keys()) this.#confirmed.add(each);
    return true;
  }

  /** All that the process may send by the time it takes the message; null when it couldn't as well take it first. */
  sendsBefore(question: Question): Multiset | null {
    if (!this.mayGoFirst(question)) return null;
    return this.#sends.from(question, () => this.#sends.anyNumberFrom(question));
  }

  /** All that it may take by then; each batch is told once. */
  *batchesBefore(question: Question): Generator<Batch> {
    const reached = [question];
    for (const each of reached) {
      const key = keyOf(each);
      const following = this.#following.get(key);
      if (following === undefined || this.#told.has(key)) continue;
      this.#told.add(key);
      yield* following.batches;
      for (const { to } of following.leading) reached.push(to);
    }
  }

  /** Of so many inputs. */
  #batchesOf(inputs: number): number {
    let batches = 0;
    for (let size = 1, ways = inputs; size <= this.#batchMax; size++) {
      batches += ways;
      ways = (ways * (inputs - size)) / (size + 1);
    }
    return batches;
  }

  #isLarge({ process, others }: Question): boolean {
    return (
      (this.#spent[process] ?? 0) > batchesFirst + batchesPerWorld * this.#worlds ||
      this.#batchesOf(this.#multisets.distinct(others).length + 1) > batchesPerState
    );
  }

  /**
   * Adds all that the process may become without the message, until taking the message first makes a difference somewhere:
   * the key of that question. What leads there has the same answer, and what was answered before isn't asked again.
   */
  #refutedAmong(reached: Map<string, Reached>): string | null {
    let spentMax: number | null = null;
    for (const [key, { question }] of reached) {
      if (this.#confirmed.has(key)) continue;
      const spent = this.#spent[question.process] ?? 0;
      spentMax ??= spent + batchesPerQuestion;
      if (this.#refuted.has(key) || spent > spentMax || this.#isLarge(question)) return key;
      const following = this.#followingOf(question);
      if (following === null) return key;
      this.#following.set(key, following);
      for (const { to } of following.leading) {
        const next = keyOf(to);
        if (!reached.has(next)) reached.set(next, { question: to, from: key });
      }
    }
    return null;
  }

  /** What each batch without the message leads to; null when one of them doesn't commute with it. */
  #followingOf(question: Question): Following | null {
    const system = this.#system;
    const { process, local, message } = question;
    if (system.localState(local) === null) return null;
    const waiting = this.#othersAt(question).filter((input) => input !== message);
    const all = [message, ...waiting].sort((a, b) => a - b);
    const batches: Batch[] = [];
    const leading: Leading<Question>[] = [];
    for (const inputs of subsetsUpTo(all, this.#batchMax)) {
      this.#spent[process] = (this.#spent[process] ?? 0) + 1;
      if (isOvertaken(system, message, inputs)) continue;
      if (isRedundant(system, process, local, inputs)) continue;
      const rest = inputs.filter((input) => input !== message);
      const firings = question.firings - this.#count(rest, 'timer');
      const expiries = question.expiries - this.#count(rest, 'expiry');
      if (firings < 0 || expiries < 0) continue;
      const asked = [message, rest.length === inputs.length ? apart : together, ...rest];
      const isSame = this.#same.of(local, asked, () => this.#isSame(question, inputs, rest));
      if (!isSame) return null;
      batches.push({ local, inputs });
      if (rest.length < inputs.length) continue;
      const { next, flight, queued } = system.advance(process, local, rest);
      const others = this.#lessOf(question.others, rest);
      const to = { ...question, local: next, others, firings, expiries };
      leading.push({ to, sends: this.#multisets.of([...flight, ...queued]) });
    }
    return { batches, leading };
  }

  /** The batch ends in the same state, with the same messages, when the message is taken before the rest of it. */
  #isSame(
    { process, local, message }: Question,
    inputs: readonly number[],
    rest: readonly number[],
  ): boolean {
    const system = this.#system;
    if (rest.length === 0) return system.advance(process, local, inputs).next !== stopped;
    const first = inTwo(system, process, local, [message], rest);
    const whole =
      rest.length < inputs.length
        ? system.advance(process, local, inputs)
        : inTwo(system, process, local, rest, [message]);
    return (
      first !== null && whole !== null && first.next !== stopped && isSame(system, whole, first)
    );
  }

  #lessOf(others: Multiset, taken: readonly number[]): Multiset {
    const messages = taken.filter((input) => this.#system.input(input).kind === 'message');
    return defined(this.#multisets.without(others, messages), 'only what is there is taken');
  }

  /** Inputs that may wait beside the message. */
  #othersAt(question: Question): readonly number[] {
    return [...this.#multisets.distinct(question.others), ...ownInputsLeft(this.#system, question)];
  }

  #count(inputs: readonly number[], kind: InputInfo['kind']): number {
    return inputs.filter((input) => this.#system.input(input).kind === kind).length;
  }
}

/** Its own inputs that are left within the bounds. */
export function ownInputsLeft(
  system: System,
  { process, local, firings, expiries }: Omit<Question, 'message' | 'others'>,
): readonly number[] {
  return system.ownInputs(process, local).filter((input) => {
    return (system.input(input).kind === 'timer' ? firings : expiries) > 0;
  });
}

/** Something that its stream brings later comes without it. */
function isOvertaken(system: System, message: number, inputs: readonly number[]): boolean {
  const stream = streamOf(system, message);
  if (stream < 0 || inputs.includes(message)) return false;
  return inputs.some((input) => streamOf(system, input) === stream);
}

/** A question, and the key of the one that led to it. */
interface Reached {
  readonly question: Question;
  readonly from: string | null;
}

function keyOf({ local, message, others, firings, expiries }: Question): string {
  return `${local} ${message} ${others} ${firings} ${expiries}`;
}
