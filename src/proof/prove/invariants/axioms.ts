/**
 * Background axioms for proofs by ticks: parameter definitions, quorum intersection, growth of the
 * history, and the order on values.
 */

import { evaluateInteger, parameterValues } from '../../../language/ir/constant.ts';
import { subexpressions } from '../../../language/ir/expression.ts';
import type { Program } from '../../../language/ir/program.ts';
import { equal, forall, implies, integer, less, variable } from '../../smt/build.ts';
import type { Formula, Term } from '../../smt/formula.ts';
import { intSort, namedSort, type Sort, sortKey } from '../../smt/sort.ts';
import { encodeExpression, type Scope } from '../encode/clause.ts';
import { isOrder } from '../encode/order-axioms.ts';
import type { NamedFormula } from '../encode/relational.ts';
import { uninterpreted } from '../encode/sorts.ts';
import { quorumIntersection } from './cardinality.ts';
import type { History } from './history.ts';
import { historyFact } from './induction-step.ts';
import { encodedRelation } from './role-clauses.ts';
import { columnVariables } from './tick.ts';

/**
 * Returns the definitions of derived parameters, and quorum intersection for each role. Parameters
 * that are plain numbers stay unconstrained, so a proof holds for every cluster size.
 */
export function backgroundAxioms(program: Program): readonly NamedFormula[] {
  const [role] = program.roles;
  if (role === undefined) return [];
  const scope: Scope = { program, role };
  const values = parameterValues(program);
  const defined = program.parameters
    .filter(({ definition }) => subexpressions(definition).length > 0)
    .filter(({ definition, value }) => {
      const evaluated = evaluateInteger(definition, values);
      return evaluated.kind === 'ok' && evaluated.value === value;
    })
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
export function historyGrowthAxioms(
  { scope }: History,
  names: ReadonlySet<string>,
): readonly NamedFormula[] {
  return scope.role.relations
    .filter(({ name }) => names.has(name))
    .map((each) => {
      const relation = encodedRelation(each);
      const args = columnVariables(relation);
      const formula = implies(
        historyFact('by now', { relation, args }),
        historyFact('ever', { relation, args }),
      );
      return { name: `later ${each.name}`, formula: forall(args, formula) };
    });
}

/**
 * Replaces the order on non-integers by the order of their integer ranks, and returns axioms that
 * make the rank injective. This is sound because a run has finitely many values. Unlike
 * `orderAxioms`, it also works under quantifiers.
 */
export function orderByRank(formulas: readonly Formula[]): {
  readonly formulas: readonly Formula[];
  readonly laws: readonly Formula[];
} {
  const sorts = new Map<string, Sort>();
  const rank = (term: Term): Term => {
    sorts.set(sortKey(term.sort), term.sort);
    return uninterpreted('place in the order', [term], intSort);
  };
  const replaced = (term: Term): Term => {
    if (term.kind !== 'compound') return term;
    const args = term.args.map(replaced);
    const [left, right] = args;
    return isOrder(term) && left !== undefined && right !== undefined
      ? less(rank(left), rank(right))
      : { ...term, args };
  };
  const all = formulas.map(replaced);
  const laws = [...sorts.values()].map((sort) => {
    const any = variable('any value', sort);
    return forall([any], equal(uninterpreted('at place', [rank(any)], sort), any));
  });
  return { formulas: all, laws };
}
