/** The side conditions of two parts that tell each other what they derive, on the clauses that late facts reach. */

import { type Component, namesOf, referencesOf } from '../../../src/analysis/component.ts';
import { monotone, readFromKept } from '../../../src/analysis/monotonicity.ts';
import type { Clause } from '../../../src/ir/clause.ts';
import type { Holds } from '../../../src/prove/condition-result.ts';
import type { Condition } from '../../../src/rewrite/rule.ts';
import { fromFinding, no, yes } from '../../shared/conditions.ts';
import { lateComponents } from '../../shared/late.ts';

/** More facts, or later ones, never take a message or a fact away, whichever part is told of them. */
export const lateMonotonic: Condition = {
  name: 'monotonic(late)',
  holds: (match) => {
    const claim = 'late facts never take a message away';
    const found = lateComponents(match).map((component): Holds => {
      const asked = { ...match, program: component.program };
      return fromFinding(monotone(component).finding, claim, asked);
    });
    const failed = found.find(({ kind }) => kind === 'no');
    if (failed !== undefined) return failed;
    const obligations = found.flatMap((each) => (each.kind === 'ask' ? each.obligations : []));
    return obligations.length === 0 ? yes(claim) : { kind: 'ask', claim, obligations };
  },
};

/**
 * What meets a late fact is still there when it arrives. With `ans@c(k) :~ ask(c, k), s(k)` a client that was told of `s(k)` by
 * the other part would never get its answer: the question came before `s(k)` did, and is gone.
 */
export const meetsWhatLasts: Condition = {
  name: 'meets-what-lasts',
  holds: (match) => {
    for (const component of lateComponents(match)) {
      const kept = readFromKept({ ...component, clauses: component.role.clauses });
      const isEvent = (name: string): boolean => !kept.has(name);
      for (const clause of component.clauses) {
        const fleeting = referencesOf(component, clause).find(isEvent);
        if (fleeting === undefined || isArrival(component, clause)) continue;
        return no(
          `\`${fleeting}\` doesn't keep its facts, and \`${clause.id}\` reads it with late ones`,
        );
      }
    }
    return yes('what a late fact meets is kept for ever');
  },
};

/** A message is taken as it comes. */
function isArrival(component: Component, clause: Clause): boolean {
  const [only, second] = referencesOf(component, clause);
  return second === undefined && namesOf(component).get(only ?? '')?.kind === 'channel';
}

/** An invariant speaks of all facts of a run, and finds `right(x)` told before `left(x)` has arrived. */
export const unwatched: Condition = {
  name: 'unwatched',
  holds: (match) => {
    const { observed } = match.site.part;
    const late = new Set(
      lateComponents(match).flatMap(({ clauses }) => clauses.map(({ head }) => head.relation)),
    );
    const watched = observed.find((name) => late.has(name));
    if (watched === undefined) return yes('no invariant speaks of what comes late');
    return no(`an invariant speaks of \`${watched}\``);
  },
};
