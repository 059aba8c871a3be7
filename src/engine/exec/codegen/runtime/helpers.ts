/** The run-time library of generated code: hashes, comparisons, checked arithmetic and aborts. */
import { defined, invariant } from '../../../../base/assert.ts';
import { divisor, exact, floorDivide, floorModulo, integer } from '../../arithmetic.ts';
import { builtinFunctions } from '../../builtin-functions.ts';
import { FactSet } from '../../fact-set.ts';
import { asUndefined, EvaluationAbort, type FaultHandler } from '../../fault.ts';
import { type HeadPlan, headFacts } from '../../head.ts';
import type { Outgoing } from '../../node-state.ts';
import {
  compareFacts,
  compareValues,
  equalValues,
  type Fact,
  isTuple,
  makeMap,
  makeSet,
  type Value,
} from '../../value.ts';
import { hashString, hashValue, mix } from './hash.ts';
import { Tail } from './log-tail.ts';
import { Multiset } from './multiset.ts';
import { TupleMultiset } from './tuple-multiset.ts';

interface Chained {
  readonly x: Chained | null;
}

/** A record in a table's changed list (linked by `v`) or touched list (linked by `w`). */
interface Listed {
  readonly n: number;
  readonly v: Listed | null;
  readonly w: Listed | null;
}

/**
 * The helpers that generated code refers to by name. Renaming one requires changing the emitters.
 */
export interface Runtime {
  readonly builtin: typeof builtinFunctions;
  /** Hashes a string. */
  readonly hs: (text: Value) => number;
  /** Hashes any value. */
  readonly hv: (value: Value) => number;
  readonly mix: (hash: number, column: number) => number;
  readonly eq: (a: Value, b: Value) => boolean;
  readonly cmp: (a: Value, b: Value) => number;
  /** Returns a sum or difference of two integers, or aborts if it may have been rounded. */
  readonly whole: (result: number) => number;
  readonly mul: (a: Value, b: Value) => number;
  readonly div: (a: Value, b: Value) => number;
  readonly mod: (a: Value, b: Value) => number;
  readonly neg: (a: Value) => number;
  readonly asUndefined: typeof asUndefined;
  /** Returns the value of an expression, or its failure. */
  readonly attempt: (evaluate: () => Value) => Value | EvaluationAbort;
  readonly isDefined: (outcome: Value | EvaluationAbort) => boolean;
  /** Returns the value that `attempt` returned, or throws its failure. */
  readonly operand: (outcome: Value | EvaluationAbort) => Value;
  readonly item: (of: Value, index: number) => Value;
  /** Computes `single(slice(of, from, to))` without the slice. */
  readonly element: (of: readonly Value[], from: number, to: number) => Value;
  readonly isTuple: (value: Value, length: number) => boolean;
  readonly makeSet: (items: readonly Value[]) => Value;
  readonly makeMap: (entries: readonly (readonly [Value, Value])[]) => Value;
  /**
   * Computes the head facts of an aggregate from its rows, which may repeat, and the rows of each
   * `default .. over`.
   */
  readonly heads: (
    plan: HeadPlan,
    rows: readonly Fact[],
    overs: readonly (readonly Fact[])[],
    onFault: FaultHandler,
  ) => readonly Fact[];
  /** Lists the facts of the records in a hash table that pass the test. */
  readonly gather: (
    chains: readonly (Chained | null)[],
    test: (record: Chained) => boolean,
    fact: (record: Chained) => Fact,
  ) => readonly Fact[];
  /** Visits the records of a hash table lazily, so that a search can give up early. */
  readonly eachRecord: (chains: readonly (Chained | null)[]) => Iterable<Chained>;
  /** Counts the records in a hash table that pass the test. */
  readonly tally: (
    chains: readonly (Chained | null)[],
    test: (record: Chained) => boolean,
  ) => number;
  /** Whether some chain is longer than a good hash would produce at a load factor of 1. */
  readonly isLong: (chains: readonly (Chained | null)[], link: string) => boolean;
  /** Lists the facts of the records in a linked list whose field `n` has this value. */
  readonly pick: (
    first: Listed | null,
    link: 'v' | 'w',
    n: number,
    fact: (record: Listed) => Fact,
  ) => readonly Fact[];
  /** Whether the list has this message from this clause. */
  readonly wasSent: (
    sent: readonly Outgoing[],
    clause: string,
    destination: number,
    fact: Fact,
  ) => boolean;
  /** Sorts one channel's messages from index `from` on, leaving the other messages in place. */
  readonly inOrder: (sent: Outgoing[], from: number, channel: string) => void;
  readonly distinct: (facts: readonly Fact[]) => readonly Fact[];
  readonly runnersUp: (first: 'least' | 'greatest') => TupleMultiset;
  readonly newMultiset: () => Multiset;
  readonly newTail: (width: number) => Tail;
  readonly tooManySteps: () => never;
  readonly tooManyFacts: (limit: number) => never;
  /** Returns the error of a relation that carries too many facts. */
  readonly tooManyHeld: (relation: string, limit: number) => EvaluationAbort;
  /** Returns the error to report for a failed operation if its search was given up. */
  readonly unconfirmed: (failure: EvaluationAbort) => EvaluationAbort;
  readonly noAddress: () => never;
  readonly unknownInput: () => void;
}

export const runtime: Runtime = {
  builtin: builtinFunctions,
  hs: hashString,
  hv: hashValue,
  mix,
  eq: equalValues,
  cmp: compareValues,
  // The test for 32 bits is free where V8 knows that the result is a small integer.
  whole: (result) => ((result | 0) === result ? result : exact(result)),
  mul: (a, b) => exact(integer(a) * integer(b)),
  div: (a, b) => floorDivide(integer(a), divisor(b)),
  mod: (a, b) => floorModulo(integer(a), divisor(b)),
  neg: (a) => -integer(a) + 0,
  asUndefined,
  attempt: (evaluate) => {
    try {
      return evaluate();
    } catch (thrown) {
      return asUndefined(thrown);
    }
  },
  isDefined: (outcome) => !(outcome instanceof EvaluationAbort),
  operand: (outcome) => {
    if (outcome instanceof EvaluationAbort) throw outcome;
    return outcome;
  },
  item: (of, index) => {
    const item = typeof of === 'object' && isTuple(of) ? of[index] : undefined;
    if (item === undefined) throw new EvaluationAbort('expression', `no component ${index}`);
    return item;
  },
  element: (of, from, to) =>
    (to === from + 1 ? of[from] : undefined) ??
    builtinFunctions.single(builtinFunctions.slice(of, from, to), 0, 0),
  isTuple: (value, length) =>
    typeof value === 'object' && isTuple(value) && value.length === length,
  makeSet,
  makeMap,
  heads: (plan, rows, overs, onFault) =>
    headFacts(
      plan,
      FactSet.of(rows),
      overs.map((over) => FactSet.of(over)),
      onFault,
    ),
  gather: (chains, test, fact) => {
    const facts: Fact[] = [];
    for (const chain of chains) {
      for (let record = chain; record !== null; record = record.x) {
        if (test(record)) facts.push(fact(record));
      }
    }
    return facts;
  },
  *eachRecord(chains) {
    for (const chain of chains) {
      for (let record = chain; record !== null; record = record.x) yield record;
    }
  },
  tally: (chains, test) => {
    let count = 0;
    for (const chain of chains) {
      for (let record = chain; record !== null; record = record.x) if (test(record)) count += 1;
    }
    return count;
  },
  isLong: (chains, link) =>
    chains.some((chain) => {
      let length = 0;
      for (let at: unknown = chain; at instanceof Object; at = Reflect.get(at, link)) length += 1;
      return length > 16;
    }),
  pick: (first, link, n, fact) => {
    const facts: Fact[] = [];
    for (let record = first; record !== null; record = record[link]) {
      if (record.n === n) facts.push(fact(record));
    }
    return facts;
  },
  wasSent: (sent, clause, destination, fact) =>
    sent.some(
      (each) =>
        each.clause === clause && each.destination === destination && equalValues(each.fact, fact),
    ),
  inOrder: (sent, from, channel) => {
    const sorted = sent.slice(from).filter((message) => message.channel === channel);
    sorted.sort((a, b) => compareFacts(a.fact, b.fact));
    // Refill the channel's positions from the back.
    for (let at = sent.length - 1; sorted.length > 0; at--) {
      if (sent[at]?.channel === channel)
        sent[at] = defined(sorted.pop(), 'each position has a message');
    }
  },
  distinct: (facts) => (facts.length < 2 ? facts : FactSet.of(facts).values()),
  runnersUp: (first) => new TupleMultiset(first),
  newMultiset: () => new Multiset(),
  newTail: (width) => new Tail(width),
  tooManySteps: () => {
    throw new EvaluationAbort('tick-diverges', 'a join looks at too many facts');
  },
  tooManyFacts: (limit) => {
    throw new EvaluationAbort('tick-diverges', `one tick derives more than ${limit} facts`);
  },
  tooManyHeld: (relation, limit) =>
    new EvaluationAbort('tick-diverges', `\`${relation}\` holds more than ${limit} facts`),
  unconfirmed: ({ kind, message }) =>
    new EvaluationAbort(kind, `${message}, unless another literal protects the operation`),
  noAddress: () => {
    throw new EvaluationAbort('no-such-address', 'a destination is not a logical id');
  },
  unknownInput: () => {
    invariant(false, 'a role receives only its own channels, timers and expiries');
  },
};
