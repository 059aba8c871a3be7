/**
 * Checks the clauses that note changed keys, where they replace the replica's comparison of live
 * and saved rows. Each way in which a key can change must be subsumed by a note.
 */

import { at } from '../../../base/assert.ts';
import { canonicalJson } from '../../../base/digest.ts';
import { holds, lacks, next } from '../../../language/ir/build.ts';
import {
  atomOf,
  type Clause,
  defaultAtoms,
  expressionsIn,
  headColumns,
  type Literal,
} from '../../../language/ir/clause.ts';
import { isEventClause } from '../../../language/ir/events.ts';
import {
  type Expression,
  mapSubexpressions,
  subexpressions,
  variable,
  WILDCARD,
} from '../../../language/ir/expression.ts';
import { hasWildcard } from '../../../language/ir/pattern.ts';
import type { Notes } from '../../../language/replication/layers.ts';
import { demand } from '../proof.ts';
import { copiedBy, type Machine, refuse } from './machine.ts';
import { keyIn, type Table } from './tables.ts';

/** A table with notes, and the relation of its changed keys. */
interface Noted {
  readonly table: Table;
  readonly changed: string;
}

export function checkNotes(machine: Machine, noted: readonly Noted[], notes: Notes): void {
  const isCovered = (change: Clause) => notes.clauses.some((note) => subsumes(note, change));
  const changes = noted.flatMap((each) => {
    const { additions, removalsByFrame } = changesOf(machine, each);
    // A fact stays as long as any one frame keeps it.
    const removals =
      removalsByFrame.find((some) => some.every(isCovered)) ?? at(removalsByFrame, 0);
    const missing = [...removals, ...additions].find((change) => !isCovered(change));
    if (missing !== undefined) refuse(missing, 'is missing, so a change is never saved');
    return [...removalsByFrame.flat(), ...additions];
  });
  for (const note of notes.clauses) {
    const isAtCommand = note.kind === 'next' && isEventClause(note, machine.events);
    const isUseful = changes.some((change) => subsumes(note, change));
    if (!isAtCommand || !isUseful) refuse(note, 'notes no change by a command');
  }
  const initial = noted.flatMap(({ table, changed }) =>
    machine.role.initial
      .filter(({ relation }) => relation === table.name)
      .map(({ args }) => ({ relation: changed, args: keyIn(table, args) })),
  );
  const texts = (facts: Notes['initial']): string => facts.map(canonicalJson).toSorted().join();
  demand(texts(initial) === texts(notes.initial), 'the keys of the initial facts are not noted');
}

/**
 * Returns a note for each clause that adds facts to the table, and for each event that stops a
 * frame. A frame is a clause that keeps every fact until an event removes it.
 */
function changesOf({ events, clausesOf }: Machine, { table, changed }: Noted) {
  const note = (args: readonly Expression[], body: readonly Literal[]): Clause => {
    const key = keyIn(table, args);
    // A key that is noted already stays so, because a tick with a command takes no checkpoint.
    return next(changed, key, [...body, lacks(changed, key)]);
  };
  const isFrame = (clause: Clause): boolean =>
    clause.kind === 'next' && copiedBy(clause, events)?.relation === table.name;
  const frames = clausesOf(table.name).filter(isFrame);
  demand(frames.length > 0, `\`${table.name}\` may lose facts without an event`);
  const removalsByFrame = frames.map((frame) => {
    const kept = headColumns(frame);
    return frame.body
      .filter((each) => each.kind === 'negated')
      .map(({ atom }) => note(kept, [holds(atom.relation, atom.args), holds(table.name, kept)]));
  });
  const additions = clausesOf(table.name)
    .filter((clause) => !isFrame(clause))
    .map((clause) => {
      const isKnown =
        defaultAtoms(clause).length === 0 && !keyIn(table, headColumns(clause)).some(hasWildcard);
      if (!isKnown) refuse(clause, 'adds facts whose keys its body does not determine');
      return note(headColumns(clause), clause.body);
    });
  return { additions, removalsByFrame };
}

type Substitution = ReadonlyMap<string, string>;

/**
 * Checks for a substitution that maps the head of `general` to that of `special`, and its body into
 * the other's.
 */
function subsumes(general: Clause, special: Clause): boolean {
  const mapsFrom = (index: number, known: Substitution | null): boolean => {
    const literal = general.body[index];
    if (known === null || literal === undefined) return known !== null;
    return special.body.some((other) => mapsFrom(index + 1, matchLiteral(literal, other, known)));
  };
  if (general.head.relation !== special.head.relation) return false;
  return mapsFrom(0, matchAll(headColumns(general), headColumns(special), new Map(), false));
}

function matchLiteral(
  pattern: Literal,
  literal: Literal,
  known: Substitution,
): Substitution | null {
  if (pattern.kind !== literal.kind || atomOf(pattern)?.relation !== atomOf(literal)?.relation)
    return null;
  const termsOf = (each: Literal) =>
    each.kind === 'bind' ? [variable(each.variable), each.value] : expressionsIn(each);
  return matchAll(termsOf(pattern), termsOf(literal), known, pattern.kind === 'atom');
}

/** In a positive atom, `_` matches any term. Elsewhere it matches only itself. */
function matchAll(
  patterns: readonly Expression[],
  terms: readonly Expression[],
  known: Substitution,
  isPositive: boolean,
): Substitution | null {
  const shapeOf = (of: Expression): string => canonicalJson(mapSubexpressions(of, () => WILDCARD));
  const match = (
    pattern: Expression,
    term: Expression,
    found: Substitution,
  ): Substitution | null => {
    if (pattern.kind === 'wildcard' && isPositive) return found;
    if (pattern.kind !== 'variable') {
      if (shapeOf(pattern) !== shapeOf(term)) return null;
      return matchAll(subexpressions(pattern), subexpressions(term), found, isPositive);
    }
    const text = canonicalJson(term);
    if (hasWildcard(term) || (found.get(pattern.name) ?? text) !== text) return null;
    return new Map(found).set(pattern.name, text);
  };
  if (patterns.length !== terms.length) return null;
  let found: Substitution | null = known;
  for (const [index, pattern] of patterns.entries())
    found &&= match(pattern, at(terms, index), found);
  return found;
}
