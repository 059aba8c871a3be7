/** Estimates whether a clause sends several messages per tick that could be combined. */

import {
  type Component,
  componentOfRole,
  derivations,
} from '../../../src/language/analysis/component.ts';
import {
  inferDependencies,
  termsOf,
} from '../../../src/language/analysis/dependencies/inference.ts';
import { roleEvents } from '../../../src/language/analysis/events.ts';
import type { Clause } from '../../../src/language/ir/clause.ts';
import type { Program, Role } from '../../../src/language/ir/program.ts';

/**
 * Whether the clause may send, in one tick, several messages that differ only in the given columns.
 * This is a cost heuristic: it assumes one command per tick, as in the run that measures load.
 */
export function sendsSeveral(
  program: Program,
  role: Role,
  clause: Clause,
  columns: readonly number[],
): boolean {
  return !isDetermined(componentOfRole(program, role.name), clause, columns);
}

/** Whether the triggering event and the other columns determine the given columns. */
function isDetermined(
  component: Component,
  clause: Clause,
  columns: readonly number[],
  visited: ReadonlySet<Clause> = new Set(),
): boolean {
  const dependencies = inferDependencies(component.program);
  const terms = termsOf(dependencies, component, clause, 'tick');
  const { head, destination } = terms;
  const derived = derivations(component);
  const isOneFact = (relation: string): boolean =>
    roleEvents(component).has(relation) &&
    (derived.get(relation) ?? []).every(
      (each) =>
        !visited.has(each) &&
        isDetermined(component, each, [...each.head.args.keys()], new Set([...visited, each])),
    );
  const known = head.filter((_, at) => !columns.includes(at)).map(({ term }) => term);
  if (destination !== null) known.push(destination);
  for (const literal of clause.body) {
    if (literal.kind !== 'atom' || !isOneFact(literal.atom.relation)) continue;
    known.push(...terms.arguments(literal.atom));
  }
  const isKnown = terms.congruence.determinedBy(known);
  return columns.every((at) => {
    const value = head[at];
    return value === undefined || isKnown(value.term);
  });
}
