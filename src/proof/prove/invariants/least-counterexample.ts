/**
 * Induction within a tick, which proofs about recursive relations and about ranges of indexes need. A
 * tick has finitely many facts. If a statement fails in it, there is thus a counterexample in which the
 * fact of the first premise is least, and the statement holds for all smaller facts.
 */

import { implies, variable } from '../../smt/build.ts';
import { substitute, substitution } from '../../smt/substitute.ts';
import { precedes } from '../encode/sorts.ts';
import { forAllOf } from './formulas.ts';
import { type InductionStep, statementFormula } from './induction-step.ts';
import type { Axiom } from './slice.ts';
import { everName, type Statement, withConstants } from './statement.ts';

/**
 * States a single-tick statement for the facts below those of `withConstants(statement)`. Facts are
 * ordered by their integer columns, from left to right.
 */
export function forSmallerFacts(statement: Statement, step: InductionStep): readonly Axiom[] {
  const { variables, body } = statement.premise;
  const [first] = body;
  if (first === undefined || everName(first.relation.name) !== null) return [];
  const integers = first.args.filter(({ sort }) => sort.kind === 'int');
  if (integers.length === 0) return [];
  const pairs = variables.map(
    (each) => [each, variable(`smaller ${each.name}`, each.sort)] as const,
  );
  const renaming = substitution(pairs);
  const isSmaller = precedes(
    integers.map((each) => substitute(each, renaming)),
    integers,
  );
  const claim = statementFormula(withConstants(statement), { tick: step.now, until: 'once' });
  const formula = implies(isSmaller, substitute(claim, renaming));
  const smaller = { variables: pairs.map(([, each]) => each) };
  return [{ name: 'of smaller facts', formula: forAllOf(smaller, formula) }];
}
