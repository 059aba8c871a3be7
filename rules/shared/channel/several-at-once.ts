/**
 * Whether a clause may send several messages in a tick that differ in some columns alone. Commands come one at a
 * time where costs are counted, so a clause whose event determines what it sends has nothing to choose from.
 */

import { type Component, componentOfRole, derivations } from '../../../src/analysis/component.ts';
import { inferDependencies, termsOf } from '../../../src/analysis/dependencies.ts';
import { roleEvents } from '../../../src/analysis/events.ts';
import type { Clause } from '../../../src/ir/clause.ts';
import type { Program, Role } from '../../../src/ir/program.ts';

export function sendsSeveral(
  program: Program,
  role: Role,
  clause: Clause,
  columns: readonly number[],
): boolean {
  return !isDetermined(componentOfRole(program, role.name), clause, columns);
}

/** Whether the event and the other columns say what stands in these. */
function isDetermined(
  component: Component,
  clause: Clause,
  columns: readonly number[],
  asked: ReadonlySet<Clause> = new Set(),
): boolean {
  const dependencies = inferDependencies(component.program);
  const terms = termsOf(dependencies, component, clause, 'tick');
  const { head, destination } = terms;
  const derived = derivations(component);
  const isOneFact = (relation: string): boolean =>
    roleEvents(component).has(relation) &&
    (derived.get(relation) ?? []).every(
      (each) =>
        !asked.has(each) &&
        isDetermined(component, each, [...each.head.args.keys()], new Set([...asked, each])),
    );
  const shown = [
    ...head.filter((_, at) => !columns.includes(at)).map(({ term }) => term),
    ...(destination === null ? [] : [destination]),
    ...clause.body.flatMap((literal) =>
      literal.kind === 'atom' && isOneFact(literal.atom.relation)
        ? terms.arguments(literal.atom)
        : [],
    ),
  ];
  const isKnown = terms.congruence.given(shown);
  return columns.every((at) => {
    const value = head[at];
    return value === undefined || isKnown(value.term);
  });
}
