/** Removes from the translated clauses what a person would not have written. */

import { repeatUntilStable } from '../../../base/collections.ts';
import {
  argumentsOf,
  type Clause,
  type Literal,
  mapLiteral,
  type Relation,
  substituted,
  type Term,
  type Variable,
} from './terms.ts';

export function relationsRead({ body }: Clause): readonly Relation[] {
  return body.flatMap((literal) => (literal.kind === 'atom' ? [literal.relation] : []));
}

/** Drops the clauses that can never hold, and those that no message depends on. */
export function pruned(clauses: readonly Clause[]): readonly Clause[] {
  const derivable = new Set<Relation>();
  const mayHold = (relation: Relation): boolean =>
    relation.kind !== 'relation' || derivable.has(relation);
  const mayBeTrue = (literal: Literal): boolean =>
    literal.kind !== 'atom' || literal.negated || mayHold(literal.relation);
  const canFire = ({ kind, head, body }: Clause): boolean =>
    kind === 'persist' ? mayHold(head.relation) : body.every(mayBeTrue);
  grow(derivable, () => clauses.filter(canFire).map(({ head }) => head.relation));
  const live = clauses.filter(canFire).map((clause) => ({
    ...clause,
    body: clause.body.filter((literal) => literal.kind !== 'atom' || mayHold(literal.relation)),
  }));
  const needed = new Set<Relation>();
  const isNeeded = ({ kind, head }: Clause): boolean => kind === ':~' || needed.has(head.relation);
  grow(needed, () => live.filter(isNeeded).flatMap(relationsRead));
  return live.filter(isNeeded);
}

function grow<T>(set: Set<T>, more: () => readonly T[]): void {
  repeatUntilStable(set, () => {
    for (const item of more()) set.add(item);
  });
}

/** Turns `p(x), q(y), x == y` into `p(x), q(x)`, and `p(x), x == 1` into `p(1)`. */
export function unified(clause: Clause): Clause {
  for (const literal of clause.body) {
    const sides = literal.kind === 'test' ? argumentsOf(literal.term, '==') : undefined;
    const [left, right] = sides ?? [];
    if (left === undefined || right === undefined) continue;
    const [old, term] = isPlain(right, clause) ? [right, left] : [left, right];
    if (!isPlain(old, clause)) continue;
    if (term.kind !== 'constant' && !isPlain(term, clause)) continue;
    if (term.kind === 'variable') term.name ||= old.name;
    const replace = (each: Term): Term =>
      substituted(each, (found) => (found === old ? term : found));
    const { head, destination } = clause;
    return unified({
      ...clause,
      head: { ...head, args: head.args.map(replace) },
      ...(destination === undefined ? {} : { destination: replace(destination) }),
      body: clause.body
        .filter((other) => other !== literal)
        .map((other) => mapLiteral(other, replace)),
    });
  }
  return clause;
}

/** True for a variable that an atom binds in a column that is neither a lattice nor wrapped. */
function isPlain(term: Term, { body }: Clause): term is Variable {
  if (term.kind !== 'variable' || term.type.kind === 'set' || term.type.kind === 'map')
    return false;
  const binds = (literal: Literal): boolean =>
    literal.kind === 'atom' &&
    !literal.negated &&
    literal.args.some((arg, i) => arg === term && !literal.relation.columns[i]?.lattice);
  return body.some(binds);
}
