/** Describes, for the trace, the clauses that a decoupling splits between its two components. */

import { readsOf } from '../../language/ir/clause.ts';
import { printLiteral } from '../../language/ir/print/clause.ts';
import type { Match } from './rule.ts';

export interface Split {
  /** The id of the original clause. */
  readonly clause: string;
  /** The literals that stay, as source text. */
  readonly below: string;
  /** The forward that carries their bindings. */
  readonly forward: string;
}

/** Finds the moved clauses that read a forward in place of part of their original body. */
export function splitsOf({ site, stay, move, proposal }: Match): readonly Split[] {
  if (proposal.kind !== 'decouple') return [];
  const cuts = proposal.forwards.filter((forward) => forward.relays === null);
  return move.component.clauses.flatMap((moved): readonly Split[] => {
    const whole = site.component.clauses.find((clause) => clause.id === moved.id);
    const forward = cuts.find(({ name }) => readsOf(moved).includes(name))?.name;
    const sent = stay.component.clauses.find((clause) => clause.head.relation === forward);
    // Forwarding a whole relation splits no clause, because its reader moves unchanged.
    if (whole === undefined || forward === undefined || sent === undefined) return [];
    if (readsOf(whole).includes(forward)) return [];
    return [{ clause: whole.id, below: sent.body.map(printLiteral).join(', '), forward }];
  });
}
