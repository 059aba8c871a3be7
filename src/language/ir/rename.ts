/** Renames the relations that a clause reads and derives. */

import type { Atom, Clause, HeadArgument, Literal } from './clause.ts';

/** Maps from old to new relation names, by position in a clause. */
export interface Renaming {
  /** Applies to body atoms and to the `over` atom of an aggregate's default. */
  readonly reads: ReadonlyMap<string, string>;
  /** Applies to `stable` literals, which become plain atoms over the new name. */
  readonly disk: ReadonlyMap<string, string>;
  readonly heads: ReadonlyMap<string, string>;
}

/** Renames the relations in a clause. Returns the same object if nothing changes. */
export function renameRelations(clause: Clause, { reads, disk, heads }: Renaming): Clause {
  let changed = heads.has(clause.head.relation);
  const over = (atom: Atom, names: ReadonlyMap<string, string>): Atom => {
    const name = names.get(atom.relation);
    if (name === undefined) return atom;
    changed = true;
    return { ...atom, relation: name };
  };
  const body = clause.body.map((literal): Literal => {
    if (literal.kind === 'condition' || literal.kind === 'bind') return literal;
    if (literal.kind === 'stable' && disk.has(literal.atom.relation)) {
      return { kind: 'atom', atom: over(literal.atom, disk) };
    }
    return { ...literal, atom: over(literal.atom, reads) };
  });
  const args = clause.head.args.map((arg): HeadArgument => {
    if (arg.kind !== 'aggregate' || arg.fallback === null) return arg;
    return { ...arg, fallback: { ...arg.fallback, over: over(arg.fallback.over, reads) } };
  });
  if (!changed) return clause;
  const relation = heads.get(clause.head.relation) ?? clause.head.relation;
  return { ...clause, head: { ...clause.head, relation, args }, body };
}
