/** Symbolic values and facts. A term is an expression whose variables stand for unknown values. */

import { memoized } from '../../../base/memoized.ts';
import { atom, binary } from '../../ir/build.ts';
import type { Atom, Literal } from '../../ir/clause.ts';
import {
  type Expression,
  ME,
  mapSubexpressions,
  subexpressions,
  variable,
} from '../../ir/expression.ts';
import { conjuncts } from '../../ir/predicate.ts';
import { printExpression } from '../../ir/print/expression.ts';

/** `#item(xs)` is some element of a list, and `#collected(x, ..)` is a list that contains `x`. */
export const ITEM = '#item';
export const COLLECTED = '#collected';

/** `#elements(s)` stands for each element of a collection. */
export const ELEMENTS = '#elements';

export const termKey: (term: Expression) => string = memoized(printExpression);

/** Compares terms syntactically. A wildcard equals nothing. */
export function sameTerm(a: Expression | undefined, b: Expression | undefined): boolean {
  return a !== undefined && b !== undefined && a.kind !== 'wildcard' && termKey(a) === termKey(b);
}

/** Checks whether a pattern, which may have wildcards, includes every match of another. */
export function covers(pattern: Atom, { relation, args }: Atom): boolean {
  return (
    pattern.relation === relation &&
    pattern.args.every((arg, at) => arg.kind === 'wildcard' || sameTerm(arg, args[at]))
  );
}

export function hasSubterm(term: Expression, test: (sub: Expression) => boolean): boolean {
  return test(term) || subexpressions(term).some((sub) => hasSubterm(sub, test));
}

/** Replaces the outermost subterms for which `by` has a result, and simplifies projections. */
export function replaced(
  term: Expression,
  by: (sub: Expression) => Expression | undefined,
): Expression {
  return simplifyProjection(by(term) ?? mapSubexpressions(term, (sub) => replaced(sub, by)));
}

/** Rewrites `(a, b).0` to `a`, and `#item(#collected(x, ..))` to `x`. */
function simplifyProjection(term: Expression): Expression {
  if (term.kind === 'component' && term.of.kind === 'tuple') {
    return term.of.items[term.index] ?? term;
  }
  if (term.kind !== 'call' || term.function !== ITEM) return term;
  const [list] = term.args;
  if (list?.kind !== 'call' || list.function !== COLLECTED) return term;
  return list.args[0] ?? term;
}

/** Writes a condition as a test without `!`, `!=`, `>`, `<=` and `>=`, and the result it needs. */
export function signed(
  condition: Expression,
  holds = true,
): { readonly test: Expression; readonly holds: boolean } {
  if (condition.kind === 'unary') return signed(condition.operand, !holds);
  if (condition.kind !== 'binary') return { test: condition, holds };
  const { operator, left, right } = condition;
  if (operator === '>') return { test: binary(right, '<', left), holds };
  if (operator === '>=') return { test: binary(left, '<', right), holds: !holds };
  if (operator === '<=') return { test: binary(right, '<', left), holds: !holds };
  if (operator === '!=') return signed(binary(left, '==', right), !holds);
  const isSwapped = operator === '==' && termKey(left) > termKey(right);
  return { test: isSwapped ? binary(right, '==', left) : condition, holds };
}

/** What a clause body says about one of its valuations. */
export interface Premises {
  readonly present: readonly Atom[];
  readonly absent: readonly Atom[];
  readonly conditions: readonly Expression[];
}

export interface Instance extends Premises {
  /** The facts that held in an earlier tick, and are on disk. */
  readonly stored: readonly Atom[];
  /** Translates an expression of the clause, and keeps wildcards. */
  readonly term: (expression: Expression) => Expression;
}

/** A supply of unknowns. Their names sort in the order of their creation. */
export class Unknowns {
  #count = 0;

  fresh(): Expression {
    return variable(`#${String(this.#count++).padStart(9, '0')}`);
  }

  /** Replaces each wildcard with a new unknown. */
  filled({ relation, args }: Atom): Atom {
    return atom(
      relation,
      args.map((arg) => (arg.kind === 'wildcard' ? this.fresh() : arg)),
    );
  }

  /** Returns an arbitrary valuation of a body. It omits `after` literals. */
  instance(body: readonly Literal[], me: Expression = ME): Instance {
    const values = new Map<string, Expression>();
    const valueOfVariable = (name: string): Expression => {
      const known = values.get(name);
      if (known !== undefined) return known;
      const bind = body.find((each) => each.kind === 'bind' && each.variable === name);
      const value = bind?.kind === 'bind' ? term(bind.value) : this.fresh();
      values.set(name, value);
      return value;
    };
    const term = (expression: Expression): Expression =>
      replaced(expression, (sub) => {
        if (sub.kind === 'variable') return valueOfVariable(sub.name);
        return sub.kind === 'me' ? me : undefined;
      });
    const atoms = (kind: 'atom' | 'negated' | 'stable'): readonly Atom[] =>
      body.flatMap((each) =>
        each.kind === kind ? [atom(each.atom.relation, each.atom.args.map(term))] : [],
      );
    return {
      term,
      present: atoms('atom').map((each) => this.filled(each)),
      stored: atoms('stable').map((each) => this.filled(each)),
      absent: atoms('negated'),
      conditions: body.flatMap((each) =>
        each.kind === 'condition' ? conjuncts(term(each.expression)) : [],
      ),
    };
  }
}
