/**
 * Encodes expressions and merges in linear integer arithmetic with uninterpreted functions.
 *
 * A string is a natural number, with "" as 0. That is sound, because a formula mentions finitely
 * many strings and only compares them. Concatenation and nonlinear arithmetic are uninterpreted.
 */

import { defined } from '../../../base/assert.ts';
import type { BinaryOperator, Expression } from '../../../language/ir/expression.ts';
import type { Type } from '../../../language/ir/type.ts';
import * as smt from '../../../proof/smt/build.ts';
import type { Formula, Term } from '../../../proof/smt/formula.ts';
import { boolSort, functionSymbol, intSort } from '../../../proof/smt/sort.ts';
import type { Summary } from '../design.ts';
import { nth } from '../term.ts';

/** An array is a tuple, or an `Element`. */
export type Encoded = Term | readonly Encoded[];
/** An element of a lattice, or its bottom if the first item is false. */
export type Element = readonly [exists: Formula, value: Encoded];
export type Reads = (name: string, keys: readonly Term[]) => Encoded;

function leaves(value: Encoded): readonly Term[] {
  return 'kind' in value ? [value] : value.flatMap(leaves);
}

export function only(value: Encoded): Term {
  return nth(leaves(value), 0);
}

function part(value: Encoded, at: number): Encoded {
  return nth(value as readonly Encoded[], at);
}

export function equal(a: Encoded, b: Encoded): Formula {
  return smt.equalAll(leaves(a), leaves(b));
}

/** The lexicographic order, with false before true. */
export function less(a: Encoded, b: Encoded): Formula {
  return leaves(a).reduceRight((rest, x, at) => {
    const y = nth(leaves(b), at);
    const isLess = x.sort.kind === 'bool' ? smt.and([smt.not(x), y]) : smt.less(x, y);
    return smt.or([isLess, smt.and([smt.equal(x, y), rest])]);
  }, smt.falsity);
}

function choose(condition: Formula, a: Encoded, b: Encoded): Encoded {
  return 'kind' in a
    ? smt.ite(condition, a, only(b))
    : a.map((item, at) => choose(condition, item, part(b, at)));
}

export function sameElement([hasA, a]: Element, [hasB, b]: Element): Formula {
  return smt.and([smt.iff(hasA, hasB), smt.implies(hasA, equal(a, b))]);
}

/** The merge of a summary's lattice column. That of a `sum` is the `max` of one request's amount. */
export function join({ merge }: Summary, [hasA, a]: Element, [hasB, b]: Element): Element {
  const takesB = smt.and([hasB, smt.or([smt.not(hasA), beats(merge, b, a)])]);
  return [smt.or([hasA, hasB]), choose(takesB, b, a)];
}

/** States that the merge of two values is the challenger, and not the incumbent. */
function beats(merge: Summary['merge'], challenger: Encoded, incumbent: Encoded): Formula {
  if (merge === 'min') return less(challenger, incumbent);
  if (merge !== 'lex') return less(incumbent, challenger);
  // The greater version wins, and among equal versions the smaller value.
  return less([part(incumbent, 0), part(challenger, 1)], [part(challenger, 0), part(incumbent, 1)]);
}

export class Encoder {
  /** What is known about the terms encoded so far. */
  readonly facts: Formula[] = [];
  readonly #strings = new Map<string, Term>([['', smt.integer(0)]]);

  /** An arbitrary value of a type, which depends only on `name` and `args`. */
  unknown(name: string, type: Type, args: readonly Term[] = []): Encoded {
    if (type.kind === 'tuple')
      return type.items.map((item, at) => this.unknown(`${name}.${at}`, item, args));
    const symbol = functionSymbol(
      name,
      args.map(({ sort }) => sort),
      type.kind === 'bool' ? boolSort : intSort,
    );
    const term = smt.apply(symbol, args);
    if (type.kind === 'string') this.facts.push(smt.atLeast(term, smt.integer(0)));
    return term;
  }

  encode(term: Expression, variables: ReadonlyMap<string, Term>, reads?: Reads): Encoded {
    const of = (sub: Expression): Encoded => this.encode(sub, variables, reads);
    switch (term.kind) {
      case 'int':
        return smt.integer(term.value);
      case 'bool':
        return smt.boolean(term.value);
      case 'string':
        return this.#string(term.value);
      case 'variable':
        return defined(variables.get(term.name), 'variables are bound');
      case 'unary':
        return term.operator === '!'
          ? smt.not(only(of(term.operand)))
          : smt.scale(-1, only(of(term.operand)));
      case 'binary':
        return this.#binary(term.operator, of(term.left), of(term.right));
      case 'if':
        return choose(only(of(term.condition)), of(term.then), of(term.otherwise));
      case 'tuple':
        return term.items.map(of);
      case 'component':
        return part(of(term.of), term.index);
      case 'call':
        return this.#call(term.function, term.args.map(of), reads);
      default:
        throw new Error(`lifting builds no ${term.kind} expression`);
    }
  }

  #call(name: string, args: readonly Encoded[], reads: Reads | undefined): Encoded {
    // `size` and `first` take an `Element` as their list. Its first leaf says if it has an item.
    if (name === 'size') return smt.ite(only(args), smt.integer(1), smt.integer(0));
    if (name === 'first') return choose(only(args), part(nth(args, 0), 1), nth(args, 1));
    if (name === 'concat' || name === 'str') {
      return this.unknown(`${name}.${only(args).sort.kind}`, { kind: 'string' }, leaves(args));
    }
    return defined(reads, 'the expression may read state')(name, leaves(args));
  }

  #string(text: string): Term {
    const known = this.#strings.get(text);
    if (known !== undefined) return known;
    const term = smt.variable(`string.${this.#strings.size}`, intSort);
    for (const [otherText, otherTerm] of this.#strings)
      this.facts.push(otherText < text ? less(otherTerm, term) : less(term, otherTerm));
    this.#strings.set(text, term);
    return term;
  }

  #binary(operator: BinaryOperator, left: Encoded, right: Encoded): Encoded {
    const [a, b] = [only(left), only(right)];
    const opaque = (name: string): Encoded => this.unknown(name, { kind: 'int' }, [a, b]);
    const divisor = b.kind === 'integer' && b.value > 0 ? b.value : undefined;
    const encodings: Record<BinaryOperator, () => Encoded> = {
      '&&': () => smt.and([a, b]),
      '||': () => smt.or([a, b]),
      '==': () => equal(left, right),
      '!=': () => smt.not(equal(left, right)),
      '<': () => less(left, right),
      '>': () => less(right, left),
      '<=': () => smt.not(less(right, left)),
      '>=': () => smt.not(less(left, right)),
      '+': () => smt.add([a, b]),
      '-': () => smt.subtract(a, b),
      '*': () => {
        if (a.kind === 'integer') return smt.scale(a.value, b);
        return b.kind === 'integer' ? smt.scale(b.value, a) : opaque('product');
      },
      '/': () => (divisor ? smt.div(a, divisor) : opaque('quotient')),
      '%': () => (divisor ? smt.mod(a, divisor) : opaque('remainder')),
    };
    return encodings[operator]();
  }
}
