/**
 * The matcher and the side conditions shared by `alias` and `decouple/functional`, which move the
 * functional tail of a clause behind a forward.
 */

import { at } from '../../src/base/assert.ts';
import { headDeterminesFact } from '../../src/language/analysis/delivery.ts';
import { finding, type Question } from '../../src/language/analysis/finding.ts';
import { functional } from '../../src/language/analysis/functional.ts';
import { readsOf } from '../../src/language/ir/clause.ts';
import { channelNamed } from '../../src/language/ir/schema.ts';
import type { ComponentView } from '../../src/optimizer/rewrite/component-view.ts';
import type { Forward, ScanPayload } from '../../src/optimizer/rewrite/language.ts';
import type {
  Condition,
  DraftClause,
  Proposal,
  Site,
  Tail,
} from '../../src/optimizer/rewrite/rule.ts';
import { no, noBecauseOf, yes } from '../../src/proof/prove/condition-result.ts';
import { fromFinding } from '../../src/proof/prove/questions.ts';
import { otherSenders, repeatsUnobservable, sentTwice } from './conditions.ts';
import {
  asComponent,
  draftOf,
  forwardClause,
  isForwarding,
  type KnownClause,
  limitPieces,
  readersIn,
} from './cut.ts';

/** Proposes to move the accepted tails of all clauses together, and then each tail by itself. */
export function* tailCuts(
  site: Site,
  accepts: (clause: KnownClause, tail: Tail) => boolean,
): Iterable<Proposal> {
  const movable = site.clauses.flatMap((clause) => {
    if (site.rate(clause.clause.id) === 0 || isForwarding(site, clause)) return [];
    const tails = site.tails(clause).filter((tail) => accepts(clause, tail));
    return tails.length === 0 ? [] : [{ clause, tails }];
  });
  if (movable.length > 1) {
    const best = movable.map(({ clause, tails }) => ({ clause, tail: at(tails, 0) }));
    yield moveTails(site, best);
  }
  for (const { clause, tails } of limitPieces(site, movable)) {
    for (const tail of tails) yield moveTails(site, [{ clause, tail }]);
  }
}

/** Checks whether the tail starts directly at a channel that another clause also reads. */
export function startsAtSharedChannel(site: Site, moved: KnownClause, { below }: Tail): boolean {
  if (below.op !== 'scan') return false;
  const { relation } = below.payload as ScanPayload;
  if (channelNamed(site.view.program, relation) === undefined) return false;
  const readers = readersIn(site).get(relation) ?? [];
  return readers.some(({ id, clause }) => id !== moved.id && readsOf(clause).includes(relation));
}

function moveTails(
  site: Site,
  moved: readonly { readonly clause: KnownClause; readonly tail: Tail }[],
): Proposal {
  const gone = new Set(moved.map(({ clause }) => clause.id));
  const forwards: Forward[] = [];
  const stay: DraftClause[] = site.clauses.filter((clause) => !gone.has(clause.id));
  const move: DraftClause[] = [];
  for (const { clause, tail } of moved) {
    const forward = site.forwardOf({
      body: tail.below,
      columns: tail.columns,
      relays: null,
      hint: `${clause.clause.head.relation}Forward`,
      role: site.view.component.role,
    });
    if (!forwards.some((each) => each.name === forward.name)) {
      forwards.push(forward);
      stay.push(forwardClause(forward, tail));
    }
    const rest = tail.rest(forward);
    move.push(draftOf(rest));
  }
  const names = moved.map(({ clause }) => `\`${clause.clause.head.relation}\``).join(', ');
  return {
    kind: 'decouple',
    stay,
    move,
    relayed: [],
    forwards,
    summary: `sends ${names} from a process of its own`,
  };
}

/**
 * Each channel is read by only one side. With two independent deliveries, a client could see the
 * effect of a message on one process and its absence on the other.
 */
export const oneDelivery: Condition = {
  name: 'one-delivery',
  holds: ({ stay, move }) => {
    const read = new Set(stay.component.clauses.flatMap(readsOf));
    const channels = move.program.channels.map((channel) => channel.name);
    const twice = channels.find((name) => read.has(name) && readsName(move, name));
    if (twice === undefined) return yes();
    return no(`\`${twice}\` would be delivered to both components`);
  },
};

function readsName(view: ComponentView, name: string): boolean {
  return view.component.clauses.some((clause) => readsOf(clause).includes(name));
}

/** Each output fact of the moved component comes from one input fact. */
export const moveFunctional: Condition = {
  name: 'functional(move)',
  holds: (match) => fromFinding(functional(asComponent(match.move))),
};

/**
 * Forwarding facts one by one may duplicate a message: `v@d(x) :~ r(x, _)` sends one message for
 * `r(1, a)` and `r(1, b)` in one tick, but two for separate forwards. This is harmless if the
 * channel may duplicate anyway, if the receiver is insensitive to duplicates, or if the message
 * determines the forwarded fact.
 */
export const repeatsHarmless: Condition = {
  name: 'repeats-harmless',
  holds: ({ base, move }) => {
    const questions: Question[] = [];
    for (const clause of move.component.clauses) {
      if (clause.kind !== 'send') continue;
      const channel = channelNamed(move.program, clause.head.relation);
      if (channel === undefined) continue;
      const absorbed = repeatsUnobservable(base, channel, move);
      if (absorbed.kind === 'holds') continue;
      const others = otherSenders(base, move.component.role, clause);
      if (others.length > 0 && absorbed.kind === 'fails') return sentTwice(channel, clause, others);
      const determined = headDeterminesFact(asComponent(move), clause);
      if (others.length === 0 && determined.kind === 'holds') continue;
      if (absorbed.kind === 'open') {
        questions.push(...absorbed.questions);
        continue;
      }
      return noBecauseOf(
        channel,
        'repeats',
        `\`${channel.name}\` is not declared \`duplicating\`, its reader is sensitive to duplicates, and several forwarded facts may send the same message`,
      );
    }
    return fromFinding(finding([], questions), base);
  },
};
