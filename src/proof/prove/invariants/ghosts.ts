/**
 * Ghost relations, which give a name to what a node held in one tick, so that the history records it.
 * No clause reads them, and each is defined from earlier ticks and earlier ghosts. Every run therefore
 * has exactly one extension by ghost facts, and their definitions need no proof.
 */

import { at } from '../../../base/assert.ts';
import { groupBy } from '../../../base/collections.ts';
import { volatile } from '../../../language/ir/build.ts';
import type { Program, Role } from '../../../language/ir/program.ts';
import { forall, implies, or } from '../../smt/build.ts';
import { columnVariables, derivationFormula } from './formulas.ts';
import { type Horizon, premiseFormula, statementFormula } from './induction-step.ts';
import { type Axiom, defining } from './slice.ts';
import type { Statement } from './statement.ts';
import type { Tick } from './tick.ts';

/** Declares the ghost relations in their roles, unless that is done. They get no clauses. */
export function withGhostRelations(program: Program): Program {
  const extended = (role: Role): Role => {
    const relations = [...role.relations];
    for (const { name, ghost } of program.lemmas) {
      const isNew = ghost?.role === role.name && !relations.some((each) => each.name === name);
      if (isNew) relations.push(volatile(name, ghost.columns));
    }
    return relations.length === role.relations.length ? role : { ...role, relations };
  };
  return { ...program, roles: program.roles.map(extended) };
}

/** Defines the ghost relations in the tick that follows the horizon, by the completion of their clauses. */
export function ghostAxioms(
  clauses: readonly Statement[],
  tick: Tick,
  until: Horizon,
): readonly Axiom[] {
  const view = { tick, until };
  const headOf = ({ conclusion }: Statement) => at(conclusion.body, 0);
  return [...groupBy(clauses, ({ name }) => name)].flatMap(([name, group]) => {
    const args = columnVariables(headOf(at(group, 0)).relation);
    const origins = group.map((each) =>
      derivationFormula(each.premise, premiseFormula(each, view), headOf(each).args, args),
    );
    const derivations = group.map((each) => statementFormula(each, view));
    const symbol = tick.symbolOf(name);
    return [
      ...defining(
        { predicate: symbol, relation: name },
        ['+'],
        [forall(args, implies(tick.holds(name, args), or(origins)))],
      ),
      ...defining({ predicate: symbol, relation: name }, ['-'], derivations),
    ];
  });
}
