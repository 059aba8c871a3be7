/** The side conditions shared by `decouple/monotonic` and `decouple/monotonic-parts`. */

import type { Component } from '../../src/analysis/component.ts';
import { duplicateInsensitive } from '../../src/analysis/delivery.ts';
import { finding, type Question } from '../../src/analysis/finding.ts';
import { readsOf } from '../../src/ir/clause.ts';
import { no } from '../../src/prove/condition-result.ts';
import { encodeClauses } from '../../src/prove/encode/clause.ts';
import { dependenciesIn } from '../../src/prove/encode/dependencies.ts';
import { inferGrowth } from '../../src/prove/encode/growth.ts';
import { lawsNeeded } from '../../src/prove/lattice-laws.ts';
import { monotonic } from '../../src/prove/lemmas/monotonic.ts';
import { fromFinding } from '../../src/prove/questions.ts';
import type { Condition, Match } from '../../src/rewrite/rule.ts';
import type { Obligation } from '../../src/smt/obligation.ts';
import { lateComponents, lateSends, sendersOf, wholeProgram } from './conditions.ts';

/**
 * No other clause sends on a channel that is now sent late. If one `put` triggers both
 * `note@d(x) :~ put(x)` and `note@d(x) :~ known(x)`, one process sends one message, but two
 * processes send two. This is harmless if the receiver is insensitive to duplicates, or if the
 * channel may duplicate anyway and does not go to clients (docs/theory.md#duplicates).
 */
export const singleSender: Condition = {
  name: 'said-in-one-place',
  holds: (match) => {
    const { base, declared, site, move } = match;
    const questions: Question[] = [];
    for (const clause of lateSends(match)) {
      const channel = site.program.channels.find((each) => each.name === clause.head.relation);
      if (channel === undefined) continue;
      const goesToClients = site.program.roles.some(
        (each) => each.name === channel.to && each.external,
      );
      const others = sendersOf(base, move.component.role, channel.name).filter(
        (id) => id !== clause.id,
      );
      if (others.length === 0 || (channel.flags.duplicating && !goesToClients)) continue;
      const absorbed = duplicateInsensitive(wholeProgram(base, channel, site), channel);
      if (absorbed.kind === 'open') questions.push(...absorbed.questions);
      if (absorbed.kind !== 'fails') continue;
      return no(
        `\`${clause.id}\` and \`${others.join('`, `')}\` may send one \`${channel.name}\` in one tick, which its reader would get twice`,
      );
    }
    const claim =
      'no other clause sends these messages, or their reader is insensitive to duplicates';
    return fromFinding(finding([], questions), claim, { program: base, declared });
  },
};

/** The solver confirms that every delayed clause derives at least as much from more facts. */
export const monotonicLemma: Condition = {
  name: 'monotonic',
  holds: (match) => {
    const late = lateComponents(match).map((component) =>
      monotonicityObligations(component, match),
    );
    return {
      kind: 'ask',
      claim: 'each delayed clause derives at least as much from more facts',
      obligations: late.flatMap((each) => each.obligations),
      assumed: late.flatMap((each) => each.assumed),
    };
  },
};

function monotonicityObligations(
  component: Component,
  { declared }: Match,
): { readonly obligations: readonly Obligation[]; readonly assumed: readonly string[] } {
  const { program, role, clauses } = component;
  const dependencies = dependenciesIn(component, declared);
  const touched = new Set(clauses.flatMap((each) => [...readsOf(each), each.head.relation]));
  const types = [...role.relations, ...program.channels]
    .filter(({ name }) => touched.has(name))
    .flatMap(({ columns }) => columns.map((column) => column.type));
  const laws = lawsNeeded(program, types);
  // The growing columns are a guess. Proving every clause under it makes the proof an induction.
  const encoded = inferGrowth(
    clauses.flatMap((clause) => encodeClauses(component, clause, dependencies)),
  );
  return {
    obligations: [
      ...laws.obligations,
      ...encoded.map((clause) => monotonic({ rule: 'decouple/monotonic', clause })),
    ],
    assumed: laws.assumed,
  };
}
