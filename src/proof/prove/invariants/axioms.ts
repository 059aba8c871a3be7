/**
 * Background axioms for proofs by ticks: parameter definitions, quorum intersection, growth of the
 * history, and the order on values.
 */

import { at } from '../../../base/assert.ts';
import { memoized } from '../../../base/memoized.ts';
import { followsDefinition, isDerived } from '../../../language/ir/constant.ts';
import { LIST } from '../../../language/ir/notation.ts';
import type { Program } from '../../../language/ir/program.ts';
import {
  and,
  apply,
  atMost,
  equal,
  falsity,
  field,
  forall,
  implies,
  integer,
  less,
  or,
  truth,
  variable,
} from '../../smt/build.ts';
import type { Formula, Term } from '../../smt/formula.ts';
import { collectDeclarations } from '../../smt/smtlib/declaration.ts';
import { type FunctionSymbol, intSort, namedSort, sameSort, symbolKey } from '../../smt/sort.ts';
import { rebuild } from '../../smt/substitute.ts';
import { encodeExpression, type Scope } from '../encode/clause.ts';
import { isOrder } from '../encode/order-axioms.ts';
import { type NamedFormula, numbered, type Relation } from '../encode/relational.ts';
import { COERCION, uninterpreted } from '../encode/sorts.ts';
import { quorumIntersection } from './cardinality.ts';
import { columnVariables } from './formulas.ts';
import { historyFact } from './induction-step.ts';

/**
 * Returns the definitions of derived parameters, and quorum intersection for each role. Parameters
 * that are plain numbers stay unconstrained, so a proof holds for every cluster size.
 */
export function backgroundAxioms(program: Program): readonly NamedFormula[] {
  const [role] = program.roles;
  if (role === undefined) return [];
  const scope: Scope = { program, role };
  const defined = program.parameters
    .filter((each) => isDerived(each) && followsDefinition(program, each))
    .map(({ name, definition }) => ({
      name: `parameter ${name}`,
      formula: equal(variable(name, intSort), encodeExpression(scope, definition)),
    }));
  const members = program.roles
    .filter(({ external }) => !external)
    .map(({ name, size }): NamedFormula => {
      const members = size === null ? integer(1) : encodeExpression(scope, size);
      return {
        name: `two sets of ${name}`,
        formula: quorumIntersection(namedSort(name), members),
      };
    });
  return [...defined, ...members];
}

/** States that the history only grows after the current tick. */
export function historyGrowthAxioms(relations: readonly Relation[]): readonly NamedFormula[] {
  return relations.map((relation) => {
    const args = columnVariables(relation);
    const isKept = implies(
      historyFact('by now', { relation, args }),
      historyFact('ever', { relation, args }),
    );
    return { name: `later ${relation.name}`, formula: forall(args, isKept) };
  });
}

/**
 * Returns the laws of the built-in functions that the formulas mention. The order on values that are
 * not integers is that of their ranks, which is sound because a run has finitely many values.
 */
export function builtinAxioms(formulas: readonly Formula[]): readonly NamedFormula[] {
  const symbols = new Map(formulas.flatMap(symbolsIn).map((each) => [symbolKey(each), each]));
  return [...symbols].flatMap(([key, symbol]) => numbered(`law of ${key}`, lawsOf(symbol)));
}

const symbolsIn = memoized((formula: Formula) => collectDeclarations([formula]).functions);

function lawsOf(symbol: FunctionSymbol): readonly Formula[] {
  const args = symbol.parameters.map((sort, index) => variable(`argument ${index}`, sort));
  const [first = integer(0), second = integer(0)] = args;
  const value = apply(symbol, args);
  const size = uninterpreted('size', [value], intSort);
  switch (symbol.name) {
    case RANK:
      return [forall(args, equal(uninterpreted('at rank', [value], first.sort), first))];
    case COERCION: {
      // `[]` has no type until it is coerced.
      const empty = apply(symbol, [uninterpreted(LIST, [], first.sort)]);
      const isList = value.sort.kind === 'named' && value.sort.name.startsWith('list<');
      return isList ? [equal(uninterpreted('size', [empty], intSort), integer(0))] : [];
    }
    case '%':
      return [
        forall(
          args,
          implies(less(integer(0), second), and([atMost(integer(0), value), less(value, second)])),
        ),
      ];
    case LIST: {
      const isItem =
        args.length === 1 ? equal(uninterpreted('single', [value], first.sort), first) : truth;
      return [forall(args, and([equal(size, integer(args.length)), isItem]))];
    }
    default:
      return [];
  }
}

const RANK = 'rank of';

/** Replaces the order on values that are not integers by that of their ranks. */
export const orderByRank: (term: Term) => Term = memoized((term: Term) => {
  if (term.kind !== 'compound') return term;
  const args = term.args.map(orderByRank);
  if (!isOrder(term))
    return args.every((arg, index) => arg === term.args[index])
      ? term
      : rebuild(term.operator, args, term.sort);
  return isRankedBelow(at(args, 0), at(args, 1));
});

/** Tuples compare lexicographically. */
function isRankedBelow(left: Term, right: Term): Formula {
  const { sort } = left;
  if (sort.kind === 'int') return less(left, right);
  const rank = (of: Term): Term => uninterpreted(RANK, [of], intSort);
  if (sort.kind !== 'datatype' || !sameSort(sort, right.sort)) return less(rank(left), rank(right));
  return sort.items.reduceRight((byRest: Formula, _, index) => {
    const [one, other] = [field(left, index), field(right, index)];
    return or([isRankedBelow(one, other), and([equal(one, other), byRest])]);
  }, falsity);
}
