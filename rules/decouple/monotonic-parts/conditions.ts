/**
 * The side conditions that are specific to `decouple/monotonic-parts`. They apply to the clauses
 * that forwarded, and therefore late, facts reach.
 */

import { type Component, namesOf, referencesOf } from '../../../src/language/analysis/component.ts';
import {
  functionsOfPersistedState,
  monotone,
} from '../../../src/language/analysis/monotonicity/monotonicity.ts';
import type { Clause } from '../../../src/language/ir/clause.ts';
import { relationsIn } from '../../../src/language/ir/schema.ts';
import type { Condition } from '../../../src/optimizer/rewrite/rule.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import { fromFinding } from '../../../src/proof/prove/questions.ts';
import { lateComponents } from '../../shared/conditions.ts';

/** On both sides, additional or later facts never retract a message or a fact. */
export const lateMonotonic: Condition = {
  name: 'monotonic(late)',
  holds: (match) => {
    const found = lateComponents(match).map((component) =>
      fromFinding(monotone(component), component.program),
    );
    const failed = found.find(({ kind }) => kind === 'no');
    if (failed !== undefined) return failed;
    const obligations = found.flatMap((each) => (each.kind === 'ask' ? each.obligations : []));
    return obligations.length === 0 ? yes() : { kind: 'ask', obligations };
  },
};

/**
 * Everything that joins with a late fact is still there when that fact arrives. With
 * `ans@c(k) :~ ask(c, k), s(k)`, a client that learned of `s(k)` from the other component might
 * never get its answer: `ask` arrives before `s(k)` and is gone a tick later.
 */
export const joinsOnlyPersistent: Condition = {
  name: 'meets-what-lasts',
  holds: (match) => {
    for (const component of lateComponents(match)) {
      const kept = functionsOfPersistedState({ ...component, clauses: component.role.clauses });
      const isEvent = (name: string): boolean => !kept.has(name);
      for (const clause of component.clauses) {
        const transient = referencesOf(component, clause).find(isEvent);
        if (transient === undefined || isArrival(component, clause)) continue;
        return no(
          `\`${transient}\` is not persistent, but \`${clause.id}\` joins it with late facts`,
        );
      }
    }
    return yes();
  },
};

/** Checks whether the only reference of the clause is a channel, so that it joins with nothing. */
function isArrival(component: Component, clause: Clause): boolean {
  const [only, ...others] = referencesOf(component, clause);
  if (only === undefined || others.length > 0) return false;
  return namesOf(component).get(only)?.kind === 'channel';
}

/**
 * No invariant mentions a relation that is derived late. An invariant ranges over all processes, so
 * it could see `right(x)` on one before `left(x)` has reached the other.
 */
export const unwatched: Condition = {
  name: 'unwatched',
  holds: (match) => {
    const mentioned = match.base.invariants.flatMap(relationsIn);
    const observed = match.site.component.observed.filter((name) => mentioned.includes(name));
    const late = new Set(
      lateComponents(match).flatMap(({ clauses }) => clauses.map(({ head }) => head.relation)),
    );
    const watched = observed.find((name) => late.has(name));
    if (watched === undefined) return yes();
    return no(`an invariant mentions \`${watched}\``);
  },
};
