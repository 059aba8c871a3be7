/** The side conditions that are specific to `decouple/monotonic`. */

import { finding, type Question } from '../../../src/language/analysis/finding.ts';
import {
  logicallyPersisted,
  monotone,
} from '../../../src/language/analysis/monotonicity/monotonicity.ts';
import { atomsOf, readsOf } from '../../../src/language/ir/clause.ts';
import { channelNamed } from '../../../src/language/ir/schema.ts';
import type { Condition } from '../../../src/optimizer/rewrite/rule.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import { lawsNeeded } from '../../../src/proof/prove/lattice-laws.ts';
import { fromFinding } from '../../../src/proof/prove/questions.ts';
import {
  lateComponents,
  lateSends,
  otherSenders,
  repeatsUnobservable,
  sentTwice,
} from '../../shared/conditions.ts';
import { asComponent } from '../../shared/cut.ts';

/**
 * Forwarded relations are persistent, so a copy never holds a fact that the original has deleted.
 */
export const inputsPersist: Condition = {
  name: 'inputs-last',
  holds: ({ site, stay, proposal }) => {
    const persistent = logicallyPersisted(asComponent(site));
    const forwards = proposal.kind === 'decouple' ? proposal.forwards : [];
    const sent = forwards.flatMap((forward) =>
      stay.component.clauses.filter((clause) => clause.id === forward.name).flatMap(atomsOf),
    );
    const transient = sent.find((atom) => !persistent.has(atom.relation));
    if (transient === undefined) return yes();
    return no(`\`${transient.relation}\` is not persistent, but its copy would be`);
  },
};

/** More input only adds output, whenever it arrives. Deleted facts must be provably garbage. */
export const moveMonotonic: Condition = {
  name: 'monotonic(move)',
  holds: (match) => fromFinding(monotone(asComponent(match.move)), match.move.program),
};

/**
 * No other clause sends on a channel that is now sent late. If one `put` triggers both
 * `note@d(x) :~ put(x)` and `note@d(x) :~ known(x)`, one process sends one message, but two
 * processes send two. This is harmless if the receiver is insensitive to duplicates, or if the
 * channel may duplicate anyway and is no `bag`.
 */
export const singleSender: Condition = {
  name: 'said-in-one-place',
  holds: (match) => {
    const { base, site, move } = match;
    const questions: Question[] = [];
    for (const clause of lateSends(match)) {
      const channel = channelNamed(site.program, clause.head.relation);
      if (channel === undefined) continue;
      const others = otherSenders(base, move.component.role, clause);
      if (others.length === 0) continue;
      const absorbed = repeatsUnobservable(base, channel, site);
      if (absorbed.kind === 'fails') return sentTwice(channel, clause, others);
      if (absorbed.kind === 'open') questions.push(...absorbed.questions);
    }
    return fromFinding(finding([], questions), base);
  },
};

/**
 * The lattices that late facts are merged in obey their laws. Otherwise the order of arrival would
 * decide the merged value.
 */
export const latticesLawful: Condition = {
  name: 'lattice-laws',
  holds: (match) => {
    const laws = lateComponents(match).map(({ program, role, clauses }) => {
      const touched = new Set(clauses.flatMap((each) => [...readsOf(each), each.head.relation]));
      const types = [...role.relations, ...program.channels]
        .filter(({ name }) => touched.has(name))
        .flatMap(({ columns }) => columns.map((column) => column.type));
      return lawsNeeded(program, types);
    });
    return {
      kind: 'ask',
      obligations: laws.flatMap((each) => each.obligations),
      assumed: laws.flatMap((each) => each.assumed),
    };
  },
};
