/**
 * Prints a generated program and checks that its text loads as the same program. A plan is handed
 * on as text, so a difference would change the plan after it was chosen and checked.
 */

import { invariant } from '../../base/assert.ts';
import { canonicalJson } from '../../base/digest.ts';
import { memoized } from '../../base/memoized.ts';
import type { Clause } from '../ir/clause.ts';
import { renameInClause } from '../ir/edit.ts';
import { variable } from '../ir/expression.ts';
import { variablesOfClause } from '../ir/names.ts';
import { expandBody } from '../ir/pattern.ts';
import { printProgram } from '../ir/print/program.ts';
import type { Program } from '../ir/program.ts';
import { loadProgram } from './load.ts';

/** Returns the program's text. Throws an `InvariantError` if the text means something else. */
export function printChecked(program: Program): string {
  const text = printProgram(program);
  const loaded = loadProgram({ name: `${program.name}.ir`, text });
  const problem = loaded.kind === 'ok' ? '' : loaded.error[0]?.message;
  invariant(loaded.kind === 'ok', `the printed plan loads (${problem})`);
  const part = findDifferentPart(program, loaded.value.program);
  invariant(part === null, `the printed plan has the same ${part}`);
  return text;
}

/** Compares two resolved programs. Returns the first part that differs, such as a role, or null. */
export function findDifferentPart(one: Program, other: Program): string | null {
  const [left, right] = [meaningOf(one), meaningOf(other)];
  return [...left.keys(), ...right.keys()].find((key) => left.get(key) !== right.get(key)) ?? null;
}

/** Drops what the printed text does not hold: the hosts, and the links to the program as written. */
export function printedPartOf(program: Program): Program {
  const { written: _, groups: _g, display: _d, codePlaces: _c, hosts: _h, ...printed } = program;
  return printed;
}

/** Describes each part of a program, without what the text leaves open, such as clause ids. */
function meaningOf(program: Program): ReadonlyMap<string, string> {
  const { name: _, parameters, roles, ...rest } = printedPartOf(program);
  const parts: readonly (readonly [string, unknown])[] = [
    ['parameters', parameters.map(({ name, value }) => [name, value])],
    ...roles.map((role) => {
      const clauses = role.clauses.map(meaningOfClause);
      return [`role \`${role.name}\``, { ...role, clauses }] as const;
    }),
    ...Object.entries(rest),
  ];
  return new Map(parts.map(([part, value]) => [part, canonicalJson(value)]));
}

/**
 * Describes a resolved clause. Unlike its text, this tells a variable from a parameter of the same
 * name. The variables are numbered, because `persist` and tuple patterns make up their names.
 */
export const meaningOfClause: (clause: Clause) => string = memoized((clause) => {
  const plain = { ...clause, body: expandBody(clause, () => [], new Set()) };
  const numbers = new Map(variablesOfClause(plain).map((name, at) => [name, variable(`${at}`)]));
  const { kind, head, body } = renameInClause(plain, new Map(), numbers);
  return canonicalJson({ kind, head, body });
});
