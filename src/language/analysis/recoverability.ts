/**
 * Checks that a component is recoverable: after a restart, all of its state is on disk or can be
 * rebuilt from disk. That is necessary, but not sufficient, for restarting without the rest of its
 * member (docs/explanations/correctness.md#faults).
 *
 * Take `a(x) :- putA(x); a(x) :+ a(x); ra@c(x) :~ getA(), a(x)` and the same clauses for `b`, on
 * two processes. If only one restarts, a client finds `b` lost and `a` intact, which cannot happen
 * on a single node.
 */

import { type Clause, isPersist } from '../ir/clause.ts';
import { isPositive } from './clause-shape.ts';
import { type Component, derivations, isDurable, namesOf, readsOf } from './component.ts';
import { ephemeralRelations } from './ephemeral.ts';
import { type Finding, finding, type Reason, reason } from './finding.ts';

export function recoverable(component: Component): Finding {
  const ephemeral = ephemeralRelations(component);
  const derived = derivations(component);
  const reasons: Reason[] = [];
  for (const [name, clauses] of derived) {
    const carried = clauses.find((clause) => clause.kind === 'next');
    // Losing a fact that holds for one tick is equivalent to losing the message that it leads to.
    if (carried === undefined || ephemeral.has(name) || isDurable(component, name)) continue;
    if (clauses.every((clause) => isRebuilt(component, clause))) continue;
    const text = `\`${name}\` is carried over in memory only`;
    reasons.push(reason('not-durable', carried.id, [name], text));
  }
  return finding([...reasons, ...pendingTimeouts(component)]);
}

/**
 * Checks that a clause only persists its head or reads only durable relations. Its facts then
 * reappear after a restart.
 */
function isRebuilt(component: Component, clause: Clause): boolean {
  if (isPersist(clause)) return true;
  return readsOf(component, clause).every(
    (read) => (isPositive(read) || read.mode === 'stable') && isDurable(component, read.relation),
  );
}

/**
 * Reports `after D since r(..)` on a volatile relation of another component. The pending timeouts
 * are state of this component.
 */
function pendingTimeouts(component: Component): readonly Reason[] {
  const derived = derivations(component);
  const reasons: Reason[] = [];
  for (const clause of component.clauses) {
    for (const read of readsOf(component, clause)) {
      const isOutside = namesOf(component).get(read.relation)?.kind === 'relation';
      if (read.mode !== 'expired' || !isOutside || derived.has(read.relation)) continue;
      if (isDurable(component, read.relation)) continue;
      const text = `the pending timeouts of \`${read.relation}\` are in memory only`;
      reasons.push(reason('not-durable', clause.id, [read.relation], text));
    }
  }
  return reasons;
}
