/** Random edits that keep the meaning of a program, for the metamorphic test. */

import { unfoldClause } from '../../../rules/normalize/fuse-clauses/unfold.ts';
import { defined } from '../../../src/base/assert.ts';
import type { Prng } from '../../../src/base/prng.ts';
import { isAggregating, persistenceOf } from '../../../src/language/analysis/clause-shape.ts';
import {
  binary,
  holds,
  is,
  next,
  now,
  variables,
  volatile,
  wildcardsFor,
} from '../../../src/language/ir/build.ts';
import {
  atomOf,
  atomsOf,
  type Clause,
  type Literal,
  readsOf,
  variablesIn,
} from '../../../src/language/ir/clause.ts';
import { changeRole } from '../../../src/language/ir/edit.ts';
import { eventRelations, isEventClause } from '../../../src/language/ir/events.ts';
import { int, variable } from '../../../src/language/ir/expression.ts';
import { freshName, variablesOfClause } from '../../../src/language/ir/names.ts';
import { printClause } from '../../../src/language/ir/print/clause.ts';
import type { Program, Relation, Role } from '../../../src/language/ir/program.ts';
import { channelNamed } from '../../../src/language/ir/schema.ts';
import type { Type } from '../../../src/language/ir/type.ts';
import { variableTypes } from '../../../src/language/ir/typing.ts';

/** The clauses that replace one clause, and the relations that they add. */
interface Replacement {
  readonly clauses: readonly Clause[];
  readonly relations?: readonly Relation[];
}

interface Place {
  readonly program: Program;
  readonly role: Role;
  readonly clause: Clause;
  /** A name that the program does not use. */
  readonly name: string;
  readonly prng: Prng;
}

/** Each edit returns null if it does not apply to the clause. */
const edits: Readonly<Record<string, (place: Place) => Replacement | null>> = {
  'reorder a body': ({ clause, prng }) => {
    const atoms = prng.shuffle(clause.body.filter(({ kind }) => kind === 'atom'));
    const rest = clause.body.filter(({ kind }) => kind !== 'atom');
    return atoms.length < 2 ? null : { clauses: [{ ...clause, body: [...atoms, ...rest] }] };
  },

  'name a subquery': (place) => {
    const { clause, prng } = place;
    const part = clause.body.filter((each) => isSimpleAtom(each) && prng.chance(0.6));
    return part.length === 0 || part.length === clause.body.length ? null : named(place, part);
  },

  'name a whole body': (place) => named(place, place.clause.body),

  'inline a view': ({ program, role, clause }) => {
    for (const name of readsOf(clause)) {
      const [only, ...others] = role.clauses.filter(({ head }) => head.relation === name);
      const relation = role.relations.find((each) => each.name === name);
      const isView =
        only?.kind === 'now' &&
        only !== clause &&
        others.length === 0 &&
        relation?.columns.every(({ type }) => type.kind !== 'lattice') === true &&
        !relation.durable &&
        role.initial.every((fact) => fact.relation !== name);
      const inlined = isView ? unfoldClause(program, clause, only) : null;
      if (inlined !== null) return { clauses: [inlined] };
    }
    return null;
  },

  'split a clause into cases': ({ program, role, clause }) => {
    const isLevel = clause.kind === 'send' && !isEventClause(clause, eventRelations(program, role));
    const types = variableTypes(program, role, clause.body.filter(isSimpleAtom));
    const [number] = [...types].find(([, type]) => type.kind === 'int') ?? [];
    if (number === undefined || isLevel || isAggregating(clause) || persistenceOf(clause))
      return null;
    const cases = (['<', '>='] as const).map((operator) =>
      is(binary(variable(number), operator, int(0))),
    );
    return { clauses: cases.map((each) => ({ ...clause, body: [...clause.body, each] })) };
  },

  'write out a persist': (place) =>
    persistenceOf(place.clause) === null ? null : named(place, place.clause.body),

  'add a clause that never fires': ({ role, clause, name, prng }) => {
    if (isAggregating(clause)) return null;
    const other = prng.pick(role.relations.length === 0 ? [null] : role.relations);
    const joined = other === null ? [] : [holds(other.name, wildcardsFor(other.columns))];
    // In a `:-` clause, the join could close a cycle through a negation.
    const isSafe = clause.kind !== 'now';
    const never = { ...clause, body: [...clause.body, ...(isSafe ? joined : []), holds(name, [])] };
    return {
      clauses: [clause, never, next(name, [], [holds(name, [])])],
      relations: [volatile(name, [])],
    };
  },

  'add a write-only relation': ({ program, clause, name }) => {
    const [input] = clause.body.filter((each) =>
      channelNamed(program, atomOf(each)?.relation ?? ''),
    );
    if (input?.kind !== 'atom') return null;
    const seen = now(name, [], [holds(input.atom.relation, wildcardsFor(input.atom.args))]);
    return {
      clauses: [clause, seen, next(name, [], [holds(name, [])])],
      relations: [volatile(name, [])],
    };
  },
};

export const editNames: readonly string[] = Object.keys(edits);

function isSimpleAtom(literal: Literal): boolean {
  return (
    literal.kind === 'atom' &&
    literal.atom.args.every(({ kind }) => kind === 'variable' || kind === 'wildcard')
  );
}

/** Moves some literals of the clause into a relation of their own. */
function named(
  { program, role, clause, name }: Place,
  part: readonly Literal[],
): Replacement | null {
  const rest = { ...clause, body: clause.body.filter((each) => !part.includes(each)) };
  const types = variableTypes(program, role, part);
  const needed = variablesOfClause(rest);
  const columns = variablesIn(part).filter((each) => needed.includes(each) && types.has(each));
  const hasLattice = atomsOf(clause).some(({ relation }) =>
    role.relations.some((each) => each.name === relation && each.columns.some(isLattice)),
  );
  const hasDefault = clause.head.args.some(
    (arg) => arg.kind === 'aggregate' && arg.fallback !== null,
  );
  if (hasLattice || hasDefault) return null;
  const typed = columns.map((each) => ({
    name: each,
    type: defined(types.get(each), 'it is bound'),
  }));
  return {
    clauses: [
      now(name, variables(columns), part),
      { ...rest, body: [holds(name, variables(columns)), ...rest.body] },
    ],
    relations: [volatile(name, typed)],
  };
}

function isLattice({ type }: { readonly type: Type }): boolean {
  return type.kind === 'lattice';
}

/**
 * Applies one kind of edit to a random clause. Returns the program and a description, or null if
 * the edit applies to no clause.
 */
export function respell(
  program: Program,
  edit: string,
  prng: Prng,
): { readonly program: Program; readonly text: string } | null {
  const apply = defined(edits[edit], 'the edit exists');
  const name = freshName(program, 'extra');
  const places = program.roles.flatMap((role) => role.clauses.map((clause) => ({ role, clause })));
  for (const { role, clause } of prng.shuffle(places)) {
    const found = apply({ program, role, clause, name, prng });
    if (found === null) continue;
    const written = found.clauses.map((each) =>
      each === clause ? each : { ...each, written: 'clause' as const },
    );
    const edited = changeRole(program, role.name, () => ({
      ...role,
      relations: [...role.relations, ...(found.relations ?? [])],
      clauses: role.clauses.flatMap((each) => (each === clause ? written : [each])),
    }));
    return {
      program: { ...edited, lemmas: [] },
      text: `${edit}: ${written.map(printClause).join(' ; ')}`,
    };
  }
  return null;
}
