/**
 * Arguments that a repeated fact or message has no effect
 * (docs/explanations/correctness.md#redundant-facts-and-messages).
 */

import { namesReadBy } from '../../language/ir/clause.ts';
import type { Channel } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import { hasLattice } from '../../language/ir/type.ts';
import { and, equalAll } from '../smt/build.ts';
import type { Formula } from '../smt/formula.ts';
import { isAggregating } from './clause.ts';
import { nothing } from './execution.ts';
import { arbitrary, either, type Fact, type FactSet, some, sortsOf } from './logic.ts';
import { type Accounted, internalRole, onlyImageOf, type Step } from './rewrite.ts';
import { type Absorbed, plainFacts, Thinning } from './thinning.ts';
import { clausesOf, Tick } from './tick.ts';
import type { DerivedOnce } from './witness.ts';

/** The argument for a role that does not derive the facts of its record again. */
export function derivedOnce(step: Step, witness: DerivedOnce): Accounted {
  const { relation, record, orders } = witness;
  const role = internalRole(step, witness.role);
  const ticks = new Thinning(step, role, { image: onlyImageOf(step, role), orders, record });
  const derived = plainFacts(ticks.original.derivations('now', relation));
  const recorded = ticks.checkRecord(ticks.original.columns(relation), derived);
  ticks.compare(new Map([[relation, recorded]]));
  return { roles: [role.name], channels: [] };
}

/**
 * Shows that a message has no effect on a process that has received it before. The invariant is
 * that the process has absorbed whatever its clauses derive from any one received message.
 */
function ignoresRepeats(step: Step, { name, to, columns }: Channel): void {
  const role = internalRole(step, to);
  const [batch, received] = [arbitrary(`batch ${name}`), arbitrary(`received ${name}`)];
  const repeated: FactSet = (fact) => and([received(fact), arbitrary(`repeated ${name}`)(fact)]);
  const ticks = new Thinning(step, role, {
    batch: { channel: name, original: either(batch, repeated), plan: batch },
  });
  /** Returns the facts that the clauses derive for a relation from one message alone. */
  const resultsOf = (message: Fact, relation: string): FactSet => {
    const alone = new Tick(step.before, role, (source) => {
      if (source.relation === name) return (other) => equalAll(other, message);
      return ticks.unfolded.has(source.relation) ? null : nothing;
    });
    const derivations = [
      ...alone.derivations('now', relation),
      ...alone.derivations('next', relation),
    ];
    return plainFacts(derivations.filter(({ clause }) => ticks.differs(clause)));
  };
  const absorbed = new Map<string, Absorbed>();
  for (const { name: relation } of role.relations) {
    const derivedFrom = (messages: FactSet, fact: Fact): Formula =>
      some(sortsOf(columns), (message) =>
        and([messages(message), resultsOf(message, relation)(fact)]),
      );
    absorbed.set(relation, {
      now: (fact) => derivedFrom(received, fact),
      next: (fact) => derivedFrom(either(received, batch), fact),
    });
  }
  ticks.compare(absorbed);
}

/**
 * Checks whether a channel stays within a member and is only stored. If so, it also shows that the
 * receiver ignores a message that the plan sends more often than the original.
 */
export function storesRepeats(step: Step, channel: Channel): boolean {
  const { before } = step;
  const { name, to, columns } = channel;
  const senders = before.roles.flatMap((role) => clausesOf(role, 'send', name));
  const clauses = roleNamed(before, to)?.clauses ?? [];
  const readers = clauses.filter((clause) => namesReadBy(clause).includes(name));
  const persisted = clauses.filter(({ written }) => written === 'persist');
  const isStored =
    !hasLattice(columns) &&
    senders.every(({ head }) => head.destination?.kind === 'me') &&
    readers.length > 0 &&
    readers.every(
      (clause) =>
        clause.body.length === 1 &&
        !isAggregating(clause) &&
        persisted.some(({ head }) => head.relation === clause.head.relation),
    );
  if (isStored) ignoresRepeats(step, channel);
  return isStored;
}
