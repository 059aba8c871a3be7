/**
 * An arbitrary finite set H of updates, as the solver sees it: the class after H in sorted order,
 * and the join of the deltas of H. Maps are uninterpreted functions. What holds for all
 * keys is instantiated at the keys that an obligation reads, so no quantifier remains.
 */

import { defined } from '../../../base/assert.ts';
import { type Expression, variable } from '../../../language/ir/expression.ts';
import { BOOL, INT } from '../../../language/ir/type.ts';
import * as smt from '../../../proof/smt/build.ts';
import { type Formula, type Term, termKey } from '../../../proof/smt/formula.ts';
import { type Design, type Summary, splitKeys, summaryCalled } from '../design.ts';
import { cellNamed, keyName, type Method, updatesOf, valueAfter } from '../model.ts';
import { type Specification, sortKey } from '../order.ts';
import { infinity, type ScalarType } from '../term.ts';
import {
  type Element,
  type Encoded,
  Encoder,
  equal,
  join,
  less,
  only,
  type Reads,
  sameElement,
} from './encode.ts';

/** A call with arbitrary arguments. */
export interface SymbolicCall {
  readonly method: Method;
  readonly args: ReadonlyMap<string, Term>;
}

const zero = smt.integer(0);

export function keyBindings(keys: readonly Term[]): ReadonlyMap<string, Term> {
  return new Map(keys.map((key, at) => [keyName(at), key]));
}

export class SymbolicHistory extends Encoder {
  readonly #spec: Specification;
  readonly #design: Design;
  readonly #values = new Map<string, Encoded>();
  readonly #entries: { summary: Summary; keys: readonly Term[]; element: Element }[] = [];
  readonly #witnesses: { call: SymbolicCall; isMember: Formula }[] = [];
  readonly #sums: { summary: Summary; keys: readonly Term[]; total: Term; falls: Formula }[] = [];
  #names = 0;

  constructor(spec: Specification, design: Design) {
    super();
    this.#spec = spec;
    this.#design = design;
  }

  any(type: ScalarType): Term {
    return only(this.unknown(`any.${this.#names++}`, { kind: type }));
  }

  anyElement({ type }: Summary): Element {
    return [this.any('bool'), this.unknown(`any.${this.#names++}`, type)];
  }

  anyCall(method: Method): SymbolicCall {
    const args = method.parameters.map(({ name, type }): [string, Term] => {
      const arg = this.any(type);
      if (type === 'int')
        this.facts.push(less(smt.integer(-infinity), arg), less(arg, smt.integer(infinity)));
      return [name, arg];
    });
    return { method, args: new Map(args) };
  }

  /** What a call merges into one entry of a summary. */
  delta(summary: Summary, keys: readonly Term[], { method, args }: SymbolicCall): Element {
    const of = (term: Expression): Encoded => this.encode(term, args);
    const [wanted, since] = splitKeys(summary, keys);
    const matches = (written: readonly Encoded[]): Formula => {
      const [exact, position] = splitKeys(summary, written);
      return smt.and([equal(exact, wanted), summary.isTimed ? less(since, position) : smt.truth]);
    };
    const deltas = summary.deltas.filter((delta) => delta.method === method.name);
    const elements = deltas.map((delta): Element => {
      const applies = smt.and([only(of(delta.guard)), matches(delta.keys.map(of))]);
      return [applies, of(delta.value)];
    });
    return elements.reduce((a, b) => join(summary, a, b), this.#bottom(summary));
  }

  #bottom({ name, type }: Summary): Element {
    return [smt.falsity, this.unknown(`bottom.${name}`, type)];
  }

  #amount(summary: Summary, keys: readonly Term[], call: SymbolicCall): Term {
    const [exists, amount] = this.delta(summary, keys, call);
    return smt.ite(exists, only(amount), zero);
  }

  /** Holds if a cell has the value that its coupling computes from the lattices. */
  coupled(cell: string, keys: readonly Term[], reads: Reads): Formula {
    const { when, value } = defined(this.#design.couplings.get(cell), 'the cell has a coupling');
    const of = (term: Expression): Encoded => this.encode(term, keyBindings(keys), reads);
    return smt.implies(only(of(when)), equal(reads(cell, keys), of(value)));
  }

  /** Both states before any update. */
  readonly initial: Reads = (name) => {
    const summary = summaryCalled(this.#design.summaries, name);
    if (summary === undefined) return this.encode(cellNamed(this.#spec, name).initial, new Map());
    return summary.merge === 'sum' ? zero : this.#bottom(summary);
  };

  /** Both states after H. Reading a cell adds the induction hypothesis for it. */
  readonly current: Reads = (name, keys) => {
    const id = [name, ...keys.map(termKey)].join();
    const known = this.#values.get(id);
    if (known !== undefined) return known;
    const summary = summaryCalled(this.#design.summaries, name);
    const value = summary
      ? this.#entry(summary, keys)
      : this.unknown(name, { kind: cellNamed(this.#spec, name).type }, keys);
    this.#values.set(id, value);
    if (this.#design.couplings.has(name)) this.facts.push(this.coupled(name, keys, this.current));
    return value;
  };

  /** Both states after H and one further update. */
  after(call: SymbolicCall): Reads {
    return (name, keys) => {
      const summary = summaryCalled(this.#design.summaries, name);
      if (summary === undefined) {
        // A parameter's name cannot be a number.
        const at = new Map(keys.map((key, index) => [`${index}`, key]));
        const value = valueAfter(call.method.writes, name, [...at.keys()].map(variable));
        return this.encode(value, new Map([...call.args, ...at]), this.current);
      }
      const old = this.current(name, keys);
      return summary.merge === 'sum'
        ? smt.add([only(old), this.#amount(summary, keys, call)])
        : join(summary, old as Element, this.delta(summary, keys, call));
    };
  }

  /** An entry is the delta of some update in H. A sum other than 0 has a term of the same sign. */
  #entry(summary: Summary, keys: readonly Term[]): Encoded {
    /** States that some update in H satisfies `holds`, with a new witness for each method. */
    const some = (holds: (call: SymbolicCall) => Formula): Formula => {
      const cases: Formula[] = [];
      for (const method of updatesOf(this.#spec)) {
        const witness = { call: this.anyCall(method), isMember: this.any('bool') };
        this.#witnesses.push(witness);
        cases.push(smt.and([witness.isMember, holds(witness.call)]));
      }
      return smt.or(cases);
    };
    if (summary.merge === 'sum') {
      const total = only(this.unknown(`sum.${summary.name}`, INT, keys));
      const sign = (term: Term): Encoded => [less(zero, term), less(term, zero)];
      const hasTermOfSameSign = some((call) =>
        equal(sign(total), sign(this.#amount(summary, keys, call))),
      );
      this.facts.push(smt.or([equal(total, zero), hasTermOfSameSign]));
      const falls = some((call) => less(this.#amount(summary, keys, call), zero));
      this.#sums.push({ summary, keys, total, falls });
      return total;
    }
    const exists = only(this.unknown(`exists.${summary.name}`, BOOL, keys));
    const element: Element = [exists, this.unknown(`element.${summary.name}`, summary.type, keys)];
    this.#entries.push({ summary, keys, element });
    const isSomeDelta = some((call) => sameElement(element, this.delta(summary, keys, call)));
    this.facts.push(smt.implies(exists, isSomeDelta));
    return element;
  }

  /**
   * Everything known about what has been read. Each entry has absorbed each update of H, and no
   * update of H is sorted after `next`.
   */
  hypothesis(next?: SymbolicCall): Formula {
    const position = ({ method, args }: SymbolicCall): Encoded =>
      this.encode(sortKey(this.#spec, method), args);
    const members = this.#witnesses.map(({ call, isMember }) => {
      const absorbed = this.#entries.map(({ summary, keys, element }) =>
        sameElement(element, join(summary, element, this.delta(summary, keys, call))),
      );
      // A sum without negative terms is at least as great as each term.
      const added = this.#sums.map(({ summary, keys, total, falls }) =>
        smt.or([falls, smt.atLeast(total, this.#amount(summary, keys, call))]),
      );
      const isEarlier = next ? smt.not(less(position(next), position(call))) : smt.truth;
      return smt.implies(isMember, smt.and([isEarlier, ...absorbed, ...added]));
    });
    return smt.and([...this.facts, ...members]);
  }
}
