/** The side conditions under which a clause may derive what it hasn't derived before, and no more. */

import { componentOfRole } from '../../../src/analysis/component.ts';
import { repetitionUnseen } from '../../../src/analysis/delivery.ts';
import { hasLattice } from '../../../src/analysis/shape.ts';
import { defined, invariant } from '../../../src/base/assert.ts';
import { atomOf, type Clause } from '../../../src/ir/clause.ts';
import type { Role } from '../../../src/ir/program.ts';
import { roleNamed } from '../../../src/ir/schema.ts';
import { asDeclared } from '../../../src/prove/encode/dependencies.ts';
import { fromFinding } from '../../../src/prove/questions.ts';
import type { ProgramChange } from '../../../src/rewrite/program-change.ts';
import { type ProgramCondition, type ProgramMatch, RATE_MIN } from '../../../src/rewrite/rule.ts';
import { wholeRole } from '../../shared/channel/channel-use.ts';
import { no, yes } from '../../shared/conditions.ts';
import { sameBindings } from '../../shared/cut-lemma.ts';
import { columnsTold } from './news.ts';

/** What nearly all messages say: as large a share of them has the most frequent value of each column. */
const ALIKE = 0.95;

interface News extends Extract<ProgramChange, { kind: 'news' }> {
  readonly before: Role;
  readonly after: Role;
  /** As it was. */
  readonly deriving: Clause;
}

function newsOf({ before, after, change }: ProgramMatch): News {
  invariant(change.kind === 'news', 'a condition of what is told once');
  const known = 'changes are about roles and clauses of the program';
  const old = defined(roleNamed(before, change.role), known);
  const deriving = defined(
    old.clauses.find(({ id }) => id === change.clause),
    known,
  );
  return { ...change, before: old, after: defined(roleNamed(after, change.role), known), deriving };
}

/** `invariant known now: kept(_, e) => seen(e)` asks for a fact that may have been given up since. */
export const newsUnwatched: ProgramCondition = {
  name: 'unwatched',
  holds: (match) => {
    const { relation } = newsOf(match).deriving.head;
    const watching = match.before.invariants.find((each) =>
      [...each.body, ...each.conclusion].some((literal) => atomOf(literal)?.relation === relation),
    );
    if (watching === undefined) return yes(`no invariant speaks of \`${relation}\``);
    return no(`the invariant \`${watching.name}\` speaks of \`${relation}\``);
  },
};

/** A lattice column holds the merge of what was derived, and not what was. */
export const plainNews: ProgramCondition = {
  name: 'plain-columns',
  holds: (match) => {
    const { before, deriving } = newsOf(match);
    const { relation } = deriving.head;
    if (!hasLattice(componentOfRole(match.before, before.name), relation)) {
      return yes('what was derived is remembered as it was');
    }
    return no(`\`${relation}\` merges its facts in a lattice column`);
  },
};

/** What the role has given up since would be there again, for a tick or for good. */
export const newsLasts: ProgramCondition = {
  name: 'repeats-harmless',
  holds: (match) => {
    const { after, news } = newsOf(match);
    const found = repetitionUnseen(componentOfRole(match.after, after.name), news);
    const claim = 'what is derived again was there, or nothing more follows from it';
    return fromFinding(found, claim, { program: match.after, declared: asDeclared });
  },
};

/** About cost, not about meaning: to remember what is new each time is dearer than to derive it again. */
export const newsAreRare: ProgramCondition = {
  name: 'news-are-rare',
  holds: (match) => {
    const { role, channel, deriving } = newsOf(match);
    const columns = defined(columnsTold(deriving, channel), 'only such clauses are proposed');
    const { heaviest, rate } = match.facts;
    if ((rate(role, deriving.id) ?? 1) < RATE_MIN) {
      return no(`\`${deriving.id}\` hardly ever derives anything`);
    }
    if (columns.every((at) => (heaviest(channel, at) ?? 1) >= ALIKE)) {
      return yes(`nearly every \`${channel}\` says the same`);
    }
    return no(`what \`${channel}\` says is new too often`);
  },
};

/** What is kept back was derived in an earlier tick. */
export const derivedBefore: ProgramCondition = {
  name: 'derived-before',
  holds: (match) => {
    const { before, after, deriving, told, news } = newsOf(match);
    const byId = (id: string): Clause =>
      defined(
        after.clauses.find((each) => each.id === id),
        'made with the rewrite',
      );
    const now = byId(deriving.id);
    const tells = byId(`${deriving.id}Tells`);
    const derives = byId(`${deriving.id}Derives`);
    const [old, made] = [wholeRole(match.before, before), wholeRole(match.after, after)];
    const unguarded = now.body.filter((each) => atomOf(each)?.relation !== told);
    const named = { rule: 'normalize/take-once', lemma: 'derived-before', show: [] };
    return {
      kind: 'ask',
      claim: 'what is kept back was derived in an earlier tick',
      obligations: [
        sameBindings([old, deriving], [made, { ...now, body: unguarded }], {
          ...named,
          title: `${deriving.id} derives what it derived, but for what it remembers`,
        }),
        sameBindings([made, { ...derives, kind: 'next' }], [made, tells], {
          ...named,
          title: `\`${told}\` remembers each \`${news}\``,
        }),
      ],
    };
  },
};
