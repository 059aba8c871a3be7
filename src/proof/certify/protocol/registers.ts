/** Obligations about generated relations whose contents follow from one tick alone. */

import { and, iff } from '../../smt/build.ts';
import { nothing } from '../execution.ts';
import { all, type FactSet } from '../logic.ts';
import type { Proof } from '../proof.ts';
import { type Tick, union } from '../tick.ts';

/** What the clauses of a relation must derive in a tick, and keep for the next. */
export interface Register {
  readonly now?: FactSet;
  readonly next?: FactSet;
}

/** Shows that the clauses of a relation derive exactly the given facts, and by default none. */
export function behavesAs(
  proof: Proof,
  tick: Tick,
  name: string,
  purpose: string,
  register: Register,
): void {
  proof.claim({
    lemma: 'protocol',
    title: `\`${name}\` ${purpose}`,
    goal: all(tick.sorts(name), (fact) =>
      and(
        (['now', 'next'] as const).map((kind) =>
          iff(union(tick.derivations(kind, name))(fact), (register[kind] ?? nothing)(fact)),
        ),
      ),
    ),
  });
}
