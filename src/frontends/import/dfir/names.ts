/** Chooses the names of the imported program. */

import { claimName } from '../../../base/unused-name.ts';
import { expressionWords, reservedWords } from '../../../language/syntax/parse/keywords.ts';
import type { Relation } from './terms.ts';

/** The functions that imported clauses call, and the names of types. */
const builtIn = [
  ...'abs concat contains indexed max min ordinal quotient remainder size str toList'.split(' '),
  ...'union list set map lex'.split(' '),
];

/** Returns an identifier like `hint` that is neither a keyword nor taken, and marks it as taken. */
function claim(hint: string, taken: Set<string>, keywords: readonly string[]): string {
  // `r#type` becomes `type`, `a-b` becomes `a_b`, and `2pc` becomes `_2pc`.
  const plain = hint.replace(/^r#/, '').replace(/\W/g, '_').replace(/^\d/, '_$&');
  const isReserved = keywords.includes(plain) || plain === '_';
  return claimName(isReserved ? `${plain}_` : plain, taken);
}

export function claimGlobal(hint: string, taken: Set<string>): string {
  return claim(hint, taken, [...reservedWords, ...builtIn]);
}

export function claimLocal(hint: string, taken: Set<string>): string {
  return claim(hint || 'x', taken, [...expressionWords, 'in']);
}

/** Names relations. Those that share a name get the qualifiers in which they differ. */
export function nameRelations(
  relations: readonly Relation[],
  taken: Set<string>,
): [Relation, string][] {
  const declared = new Set(taken);
  return relations.map((relation) => {
    const rivals = relations.filter(({ name }) => name === relation.name);
    const isShadowed = relation.kind === 'relation' && declared.has(relation.name);
    const isShared = (word: string) => rivals.every(({ qualifiers }) => qualifiers?.includes(word));
    const words = (relation.qualifiers ?? []).filter((word) => word !== '');
    const differing = isShadowed ? words : words.filter((word) => !isShared(word));
    const suffixes = differing.map((word) =>
      relation.kind === 'channel' ? word : `_${word.toLowerCase()}`,
    );
    return [relation, claimGlobal([relation.name, ...suffixes].join(''), taken)];
  });
}
