/**
 * Checks that a component is monotonic: more input only adds output. If it persists its inputs,
 * they may arrive late, in any order and in any number of ticks (the CALM theorem).
 *
 * Each condition is necessary:
 *
 * - Clauses must be monotonic. `neg@c(x) :~ q(x), !s(x)` is not.
 * - A transient relation of another component must not be joined, because the result depends on the
 *   tick in which it arrives.
 * - A channel that other clauses also read cannot be delayed for this component alone
 *   (docs/explanations/correctness.md#refinement).
 * - Deletions must not depend on another component, or a query could see a fact that is already
 *   deleted.
 */

import { repeatUntilStable } from '../../../base/collections.ts';
import { type Clause, isPersist } from '../../ir/clause.ts';
import { columnTypes } from '../clause-shape.ts';
import {
  type Component,
  complement,
  componentOfRole,
  derivations,
  interfaceOf,
  namesOf,
  readersOf,
  referencesOf,
} from '../component.ts';
import { conjunction, type Finding, finding, type Reason, reason } from '../finding.ts';
import { functionalClause } from '../functional.ts';
import { garbageCollections } from '../garbage-collection.ts';
import { firstMovingColumn } from './direction.ts';
import { monotoneRelations } from './relations.ts';

export function monotone(component: Component): Finding {
  const relations = monotoneRelations(component);
  const clauses = [...relations.values()].flatMap(({ finding: each }) =>
    each.kind === 'fails' ? each.reasons : [],
  );
  const reasons = [
    ...new Set([...clauses, ...movingOutputs(component), ...unsafeInputs(component)]),
  ];
  const collections = garbageCollections(component).map((each) => each.finding);
  return conjunction([finding(reasons), ...collections]);
}

/** Reports output relations with a column that moves other than by its own lattice order. */
function movingOutputs(component: Component): readonly Reason[] {
  const relations = monotoneRelations(component);
  const { outputs } = interfaceOf(component);
  return outputs.flatMap((name) => {
    if (!derivations(component).has(name)) return [];
    const types = columnTypes(component, name);
    const moving = firstMovingColumn(relations.get(name)?.columns ?? [], types);
    if (moving < 0) return [];
    const column = namesOf(component).get(name)?.columns[moving]?.name ?? String(moving);
    const text = `column \`${column}\` of \`${name}\` changes when more facts arrive`;
    return [reason('aggregate', null, [name], text)];
  });
}

/**
 * Reports the inputs that a moved component cannot receive. An input is safe if it is persistent,
 * if its facts are handled one at a time, or if it is a channel that no other clause reads.
 */
function unsafeInputs(component: Component): readonly Reason[] {
  const names = namesOf(component);
  const persistent = logicallyPersisted(componentOfRole(component.program, component.role.name));
  const rest = complement(component);
  const elsewhere = new Set(rest.clauses.flatMap((clause) => referencesOf(rest, clause)));
  const reasons: Reason[] = [];
  for (const relation of interfaceOf(component).inputs) {
    const kind = names.get(relation)?.kind;
    const reader = firstNonFunctionalReader(component, relation);
    if (persistent.has(relation) || reader === null) continue;
    if (kind === 'timer') {
      const text = `it reads the timer \`${relation}\` together with other facts`;
      reasons.push(reason('timer', reader.id, [relation], text));
    } else if (kind !== 'channel') {
      const text = `\`${relation}\` is not persisted where it is derived, and is read together with other facts`;
      reasons.push(reason('input-not-persisted', reader.id, [relation], text));
    } else if (elsewhere.has(relation)) {
      const text = `\`${relation}\` is read by other clauses too, which would see it at another time`;
      reasons.push(reason('input-read-elsewhere', reader.id, [relation], text));
    }
  }
  return reasons;
}

/**
 * Returns the first non-functional clause that reads the input, directly or through transient
 * relations. Returns null if there is none.
 */
function firstNonFunctionalReader(component: Component, input: string): Clause | null {
  const derived = derivations(component);
  const transient = new Set([input]);
  for (const name of transient) {
    for (const clause of readersOf(component).get(name) ?? []) {
      if (functionalClause(component, clause).kind !== 'holds') return clause;
      const head = clause.head.relation;
      const isKept = (derived.get(head) ?? []).some(isPersist);
      if (clause.kind !== 'send' && !isKept) transient.add(head);
    }
  }
  return null;
}

/**
 * Returns the relations that only grow from tick to tick. They are persisted without a guard, or
 * are derived monotonically from such relations alone.
 */
export function logicallyPersisted(component: Component): ReadonlySet<string> {
  const relations = monotoneRelations(component);
  const isMonotone = (name: string): boolean => {
    const result = relations.get(name);
    return result?.finding.kind === 'holds' && result.columns.every((column) => column === 'fixed');
  };
  const derived = derivations(component);
  const found = new Set<string>();
  for (const [name, clauses] of derived) {
    if (clauses.some(isPersist)) found.add(name);
  }
  repeatUntilStable(found, () => {
    for (const [name, clauses] of derived) {
      const readsOnlyPersisted = clauses.every(
        (clause) =>
          clause.kind === 'now' && referencesOf(component, clause).every((each) => found.has(each)),
      );
      if (readsOnlyPersisted && isMonotone(name)) found.add(name);
    }
  });
  return found;
}
