/**
 * What comes late after a cut: all that the moved part derives, and in the staying part whatever follows from what it is
 * told. Most cuts tell the staying part nothing.
 */

import type { Component } from '../../src/analysis/component.ts';
import { referencesOf } from '../../src/analysis/component.ts';
import { memoized } from '../../src/base/memoized.ts';
import type { Clause } from '../../src/ir/clause.ts';
import type { PartView } from '../../src/rewrite/part.ts';
import type { Match } from '../../src/rewrite/rule.ts';

/** The part of each side that is late; a side without one is left out. */
export const lateComponents: (match: Match) => readonly Component[] = memoized(({ stay, move }) => {
  const told = followers(componentOf(stay), sentBy(move));
  return [componentOf(move), { ...componentOf(stay), clauses: told }].filter(
    ({ clauses }) => clauses.length > 0,
  );
});

/** The messages of the program that are sent late; what the cut itself introduced isn't one. */
export function lateSends(match: Match): readonly Clause[] {
  const known = new Set(match.site.program.channels.map(({ name }) => name));
  return lateComponents(match).flatMap(({ clauses }) =>
    clauses.filter(({ kind, head }) => kind === 'send' && known.has(head.relation)),
  );
}

function componentOf({ program, role, part }: PartView): Component {
  return { program, role, clauses: part.clauses };
}

/** Messages between parts of one role. */
function sentBy({ part, program }: PartView): readonly string[] {
  const own = new Set(
    program.channels.filter(({ from, to }) => from === part.role && to === from).map((c) => c.name),
  );
  const sent = part.clauses.filter(({ kind }) => kind === 'send').map(({ head }) => head.relation);
  return sent.filter((name) => own.has(name));
}

/** Clauses that read one of the names, or what such a clause derives. */
function followers(component: Component, names: readonly string[]): readonly Clause[] {
  const reached = new Set(names);
  const found = new Set<Clause>();
  for (let size = -1; size !== found.size; ) {
    size = found.size;
    for (const clause of component.clauses) {
      if (!referencesOf(component, clause).some((name) => reached.has(name))) continue;
      found.add(clause);
      if (clause.kind !== 'send') reached.add(clause.head.relation);
    }
  }
  return component.clauses.filter((clause) => found.has(clause));
}
