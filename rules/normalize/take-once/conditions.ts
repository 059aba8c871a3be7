/** The side conditions of `normalize/take-once`. */

import { defined } from '../../../src/base/assert.ts';
import { hasLattice } from '../../../src/language/analysis/clause-shape.ts';
import { componentOfRole } from '../../../src/language/analysis/component.ts';
import { repetitionUnobservable } from '../../../src/language/analysis/delivery.ts';
import type { Clause } from '../../../src/language/ir/clause.ts';
import type { Role } from '../../../src/language/ir/program.ts';
import { relationsIn, roleNamed } from '../../../src/language/ir/schema.ts';
import {
  type PassCondition,
  type PassMatch,
  RATE_MIN,
} from '../../../src/optimizer/rewrite/rule.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import { fromFinding } from '../../../src/proof/prove/questions.ts';
import { copiedColumns, type TakeOnce } from './match.ts';

/** The share of messages that must have the most frequent value in each copied column. */
const REPEATED_SHARE_MIN = 0.95;

interface ResolvedChange extends TakeOnce {
  readonly before: Role;
  readonly after: Role;
  /** The deriving clause before the rewrite. */
  readonly deriving: Clause;
}

/** Looks up the role and the clause that the change names. */
export function resolveChange({ before, after, change }: PassMatch<TakeOnce>): ResolvedChange {
  const known = 'the changed role and clause exist';
  const old = defined(roleNamed(before, change.role), known);
  const deriving = defined(
    old.clauses.find(({ id }) => id === change.clause),
    known,
  );
  return { ...change, before: old, after: defined(roleNamed(after, change.role), known), deriving };
}

/**
 * No invariant refers to the relation. `invariant known now: kept(_, e) => seen(e)` needs a fact
 * that may have been deleted since its first derivation.
 */
export const derivedUnwatched: PassCondition<TakeOnce> = {
  name: 'unwatched',
  holds: (match) => {
    const { relation } = resolveChange(match).deriving.head;
    const watching = match.before.invariants.find((each) => relationsIn(each).includes(relation));
    if (watching === undefined) return yes();
    return no(`the invariant \`${watching.name}\` refers to \`${relation}\``);
  },
};

/** The relation has no lattice column, which would record the merge of the derived values. */
export const plainColumns: PassCondition<TakeOnce> = {
  name: 'plain-columns',
  holds: (match) => {
    const { before, deriving } = resolveChange(match);
    const { relation } = deriving.head;
    if (!hasLattice(componentOfRole(match.before, before.name), relation)) {
      return yes();
    }
    return no(`\`${relation}\` merges its facts in a lattice column`);
  },
};

/**
 * Deriving a fact again has no effect. Otherwise the original would restore a deleted fact, and the
 * plan would not.
 */
export const repeatsHarmless: PassCondition<TakeOnce> = {
  name: 'repeats-harmless',
  holds: (match) => {
    const { after, delta, derived } = resolveChange(match);
    // Only the original's readers count. The record is meant to notice a new fact.
    const clauses = after.clauses.filter(({ head }) => head.relation !== derived);
    const component = { ...componentOfRole(match.after, after.name), clauses };
    const found = repetitionUnobservable(component, delta);
    return fromFinding(found, match.after);
  },
};

/**
 * Cost condition: nearly all messages repeat a fact. Recording each new fact costs more than
 * deriving it again.
 */
export const newFactsRare: PassCondition<TakeOnce> = {
  name: 'news-are-rare',
  holds: (match) => {
    const { role, channel, deriving } = resolveChange(match);
    const columns = defined(
      copiedColumns(deriving, channel),
      'the matcher proposes only clauses that copy columns',
    );
    const { topValueShare, rate } = match.facts;
    if ((rate(role, deriving.id) ?? 1) < RATE_MIN) {
      return no(`\`${deriving.id}\` rarely derives a fact`);
    }
    if (columns.every((at) => (topValueShare(channel, at) ?? 1) >= REPEATED_SHARE_MIN)) {
      return yes();
    }
    return no(`\`${channel}\` messages derive new facts too often`);
  },
};
