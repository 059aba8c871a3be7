/**
 * The induction step for an equation between columns: it holds for the head of a clause if the
 * known equations hold for the body.
 */

import { type Obligation, obligation } from '../../smt/obligation.ts';
import {
  type Clause,
  conditionHypotheses,
  conjoinByName,
  showAtoms,
} from '../encode/relational.ts';
import {
  type EquationsOf,
  equationInstances,
  type RelationEquation,
  satisfies,
} from './co-partition.ts';

export interface EquationLemma {
  readonly rule: string;
  readonly clause: Clause;
  readonly equation: RelationEquation;
  readonly equations: EquationsOf;
}

export function equationHolds({ rule, clause, equation, equations }: EquationLemma): Obligation {
  const { head, body } = clause;
  return obligation({
    rule,
    lemma: 'equation',
    title: `${equation.text} in every ${head.relation.name} of ${clause.name}`,
    hypotheses: conjoinByName([
      ...equationInstances(body, equations),
      ...conditionHypotheses([clause]),
    ]),
    goal: satisfies(head, equation),
    show: showAtoms([...body, head], ''),
  });
}
