/**
 * Finds the keys of a relation that have changed since the last checkpoint.
 *
 * The replica's template compares the relation with its saved copy, which is right for any role but
 * costs more than the command itself. If only events change the relation, each of them can instead
 * note the keys that it writes or removes.
 */

import { at, defined } from '../../base/assert.ts';
import { holds, lacks, next } from '../ir/build.ts';
import { type Atom, type Clause, defaultAtoms, headColumns, presentAtoms } from '../ir/clause.ts';
import { isEventClause } from '../ir/events.ts';
import { type Expression, variablesOf, WILDCARD } from '../ir/expression.ts';
import { boundBy } from '../ir/pattern.ts';
import { printClause } from '../ir/print/clause.ts';
import type { Role } from '../ir/program.ts';
import type { Expansion } from './expansion.ts';
import { keyIn, type Row } from './rows.ts';
import { isFrame } from './state.ts';

export interface Tracked {
  readonly row: Row;
  /** The event relations of the role. */
  readonly events: ReadonlySet<string>;
  /** The template's relation of changed keys. Tracked relations with the same key can share one. */
  readonly changed: string;
}

/**
 * Replaces the comparison if it can, and returns whether it has. `role` has the clauses from before
 * the replica was added.
 */
export function trackChanges(expansion: Expansion, role: Role, tracked: Tracked): boolean {
  const { row, events, changed } = tracked;
  const clauses = role.clauses.filter(({ head }) => head.relation === row.name);
  const frame = clauses.find((clause) => isFrame(clause, events));
  if (frame === undefined) return false;
  const noted = (key: readonly Expression[], { id, body }: Pick<Clause, 'id' | 'body'>): Clause =>
    next(changed, key, [...body, lacks(changed, key)], id);

  const kept = defined(presentAtoms(frame, row.name)[0], 'a frame reads its relation');
  const key = keyIn(row, kept.args);
  const removals = frame.body.filter((each) => each.kind === 'negated').map(({ atom }) => atom);
  const notes = removals.map((removal) => {
    const atoms = namesKey(removal, key) ? [removal] : [removal, kept];
    const body = atoms.map(({ relation, args }) => holds(relation, args));
    return noted(key, { id: frame.id, body });
  });
  for (const writer of clauses.filter((clause) => !isFrame(clause, events))) {
    const written = writtenKey(writer, row);
    if (written === null || !isEventClause(writer, events)) return false;
    const isNoted = removals.some((removal) => overwrites(writer, written, removal, key));
    if (!isNoted) notes.push(noted(written, writer));
  }

  const initialKeys = role.initial
    .filter(({ relation }) => relation === row.name)
    .map(({ args }) => ({ relation: changed, args: keyIn(row, args) }));
  const compares = ({ kind, head }: Clause): boolean => kind === 'now' && head.relation === changed;
  const earlier = expansion.role(role.name).clauses.filter(({ head }) => head.relation === changed);
  const known = new Set(earlier.map((clause) => printClause(clause)));
  expansion.change(role.name, (old) => ({
    clauses: [
      ...old.clauses.filter((clause) => !compares(clause)),
      ...notes.filter((note) => !known.has(printClause(note))),
    ],
    initial: [...old.initial, ...initialKeys],
  }));
  return true;
}

/** Returns the key of the facts that a clause derives, or null if its body does not determine it. */
function writtenKey(clause: Clause, row: Row): readonly Expression[] | null {
  if (defaultAtoms(clause).length > 0) return null;
  const key = keyIn(row, headColumns(clause));
  return key.includes(WILDCARD) ? null : key;
}

/** Checks that the atom binds the whole key, and needs no other column of the removed fact. */
function namesKey({ args }: Atom, key: readonly Expression[]): boolean {
  const bound = args.flatMap(boundBy);
  return [...key, ...args].flatMap(variablesOf).every((name) => bound.includes(name));
}

/** Checks that whenever the writer derives a fact, the removal holds for that fact's key. */
function overwrites(
  writer: Clause,
  written: readonly Expression[],
  removal: Atom,
  key: readonly Expression[],
): boolean {
  if (!namesKey(removal, key)) return false;
  const values = new Map(key.flatMap(variablesOf).map((name, index) => [name, at(written, index)]));
  const agrees = (arg: Expression, read: Expression): boolean => {
    const value = arg.kind === 'variable' ? values.get(arg.name) : undefined;
    const isSame =
      value?.kind === 'variable' && read.kind === 'variable' && value.name === read.name;
    return isSame || arg.kind === 'wildcard';
  };
  return presentAtoms(writer, removal.relation).some(({ args }) =>
    removal.args.every((arg, index) => agrees(arg, at(args, index))),
  );
}
