/** The side condition that a cut goes through a clause as it is written. */

import { defined } from '../../src/base/assert.ts';
import { atomOf, type Clause, type Literal, readsOf } from '../../src/ir/clause.ts';
import { no, yes } from '../../src/prove/condition-result.ts';
import type { Condition, Match } from '../../src/rewrite/rule.ts';

/**
 * The two halves of a cut clause read the relations that the original clause reads. An equation may
 * have inlined a definition, which the staying component would then compute twice.
 */
export const cutsClauseAsWritten: Condition = {
  name: 'cut-keeps-the-clause',
  holds: (match) => {
    const pairs = receiving(match).flatMap((moved) => {
      const original = match.site.component.clauses.find((clause) => clause.id === moved.id);
      return original === undefined ? [] : [{ original, whole: fused(match, moved) }];
    });
    const reasons = pairs.flatMap(({ original, whole }) => inliningReasons(match, original, whole));
    const [first] = reasons;
    return first === undefined ? yes() : no(first);
  },
};

/** Returns the moved clauses and the staying clauses that read a forward. */
function receiving({ stay, move, proposal }: Match): readonly Clause[] {
  const forwards = proposal.kind === 'decouple' ? proposal.forwards.map(({ name }) => name) : [];
  const readsForward = (clause: Clause): boolean =>
    readsOf(clause).some((name) => forwards.includes(name));
  return [...move.component.clauses, ...stay.component.clauses.filter(readsForward)];
}

/** Returns one rejection reason per relation whose definition an equation has inlined. */
function inliningReasons({ site }: Match, original: Clause, whole: Clause): readonly string[] {
  const read = (clause: Clause): ReadonlySet<string> =>
    new Set(clause.body.map(atomOf).flatMap((atom) => (atom === null ? [] : [atom.relation])));
  const after = read(whole);
  return [...read(original)]
    .filter((name) => !after.has(name))
    .filter((name) =>
      site.component.clauses.some(({ kind, head }) => kind === 'now' && head.relation === name),
    )
    .map(
      (name) =>
        `the halves of ${original.id} read what \`${name}\` is derived from, not \`${name}\``,
    );
}

/** Replaces each forward that the clause reads by the body of the clause that sends it. */
function fused(match: Match, moved: Clause): Clause {
  const forwards = new Map(
    match.proposal.kind === 'decouple'
      ? match.proposal.forwards.map((forward) => [forward.name, forward])
      : [],
  );
  const body = moved.body.flatMap((literal): readonly Literal[] => {
    if (literal.kind !== 'atom' || !forwards.has(literal.atom.relation)) return [literal];
    const clauses = [...match.stay.component.clauses, ...match.move.component.clauses];
    const sent = clauses.find((clause) => clause.id === literal.atom.relation);
    return defined(sent, 'one of the components sends every forward').body;
  });
  return { ...moved, body };
}
