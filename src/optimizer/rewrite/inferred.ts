/** Completes a witness with what the analyses infer about the whole program before the step. */

import { defined } from '../../base/assert.ts';
import { componentOfRole } from '../../language/analysis/component.ts';
import { columnsOf } from '../../language/analysis/dependencies/congruence.ts';
import { equationsOf, inferDependencies } from '../../language/analysis/dependencies/inference.ts';
import { numbersFrom } from '../../language/analysis/partitioning/copies.ts';
import { expressionOf } from '../../language/analysis/partitioning/key-functions.ts';
import { readsOf } from '../../language/ir/clause.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import { channelNamed, roleNamed } from '../../language/ir/schema.ts';
import type { Argument, ColumnEquation, Inferred } from '../../proof/certify/witness.ts';

/**
 * Returns the dependencies of the names that a role reads, and the equations of all facts that
 * these are derived from. Null if there are none.
 */
export function inferredAbout(program: Program, name: string): Inferred | null {
  const subject = defined(roleNamed(program, name), 'a step rewrites a role');
  const inferred = inferDependencies(program);
  const read = [...new Set(subject.clauses.flatMap(readsOf))];
  const dependencies: Inferred['dependencies'][number][] = [];
  for (const relation of read) {
    for (const { column, term } of equationsOf(inferred, name, relation, 'tick')) {
      // A term that can be written as an expression is listed as an equation instead.
      if (expressionOf(term, isChannelKey) !== null) continue;
      dependencies.push({ role: name, relation, from: columnsOf(term), to: column });
    }
  }

  const equations: ColumnEquation[] = [];
  const seen = new Set<string>();
  const collect = (role: Role, relation: string): void => {
    const key = `${role.name} ${relation}`;
    if (seen.has(key)) return;
    seen.add(key);
    const own = equationsOf(inferred, role.name, relation, 'ever').flatMap(({ column, term }) => {
      const value = expressionOf(term, isChannelKey);
      // The checker reads the declarations of a channel itself.
      const isDeclared = value?.kind === 'call' && value.function.startsWith(`key:${relation}:`);
      return value === null || isDeclared ? [] : { role: role.name, relation, column, value };
    });
    equations.push(...own);
    if (own.length === 0) return;
    const isChannel = channelNamed(program, relation) !== undefined;
    for (const producer of isChannel ? program.roles : [role]) {
      const deriving = producer.clauses.filter(({ head }) => head.relation === relation);
      for (const source of deriving.flatMap(readsOf)) collect(producer, source);
    }
  };
  for (const relation of read) collect(subject, relation);
  return equations.length + dependencies.length === 0 ? null : { equations, dependencies };
}

/** Checks whether a symbol is the function of a declared key. A table's key names its role too. */
function isChannelKey(symbol: string): boolean {
  return /^key:[^/]*$/.test(symbol);
}

/** A rule follows numbers through the other roles as they were written, but earlier steps may have cut those. */
export function inRolesOf(program: Program, subject: string, argument: Argument): Argument {
  if (argument.kind !== 'numbered') return argument;
  const others = program.roles.filter(({ name }) => name !== subject);
  const sent = roleNamed(program, subject)?.clauses.map(({ head }) => head.relation) ?? [];
  const sources = argument.elsewhere.filter(
    ({ role, name }) => role === null && sent.includes(name),
  );
  const components = others.map(({ name }) => componentOfRole(program, name));
  return { ...argument, elsewhere: numbersFrom(components, sources) };
}
