/**
 * Encodes the laws of declared lattices. A merge must be commutative, associative and
 * idempotent. Otherwise the value of a column depends on the order of messages, and clauses that
 * read it are not monotonic. Rules that rely on such a column include these laws in their
 * conditions.
 *
 * If a merge calls an external function, its laws cannot be proved and are reported as assumptions.
 */

import { quotedList } from '../../base/quoted.ts';
import { now, volatile } from '../../language/ir/build.ts';
import { variable } from '../../language/ir/expression.ts';
import type { LatticeDeclaration, Program } from '../../language/ir/program.ts';
import { calledFunctions } from '../../language/ir/schema.ts';
import type { Lattice, Type } from '../../language/ir/type.ts';
import * as smt from '../smt/build.ts';
import type { Term, Variable } from '../smt/formula.ts';
import { type Obligation, obligation } from '../smt/obligation.ts';
import type { Sort } from '../smt/sort.ts';
import { substitute, substitution } from '../smt/substitute.ts';
import { encodeClause, syntheticRole } from './encode/clause.ts';
import { orderAxioms } from './encode/order-axioms.ts';
import { sortOf } from './encode/sorts.ts';

/** Returns the obligations for commutativity, associativity and idempotence, in that order. */
export function lawsOf(program: Program, declaration: LatticeDeclaration): readonly Obligation[] {
  const [left, right] = declaration.parameters;
  const merged = mergeTerm(program, declaration);
  const sort = sortOf(declaration.element);
  const [a, b] = [smt.variable(left, sort), smt.variable(right, sort)];
  const merge = (one: Term, other: Term): Term =>
    substitute(
      merged,
      substitution([
        [a, one],
        [b, other],
      ]),
    );
  return latticeLaws(declaration.name, sort, merge);
}

/** Returns the obligations that `merge` is commutative, associative and idempotent. */
export function latticeLaws(
  name: string,
  sort: Sort,
  merge: (left: Term, right: Term) => Term,
): readonly Obligation[] {
  const law = (which: string, values: readonly Variable[], left: Term, right: Term): Obligation => {
    const goal = smt.equal(left, right);
    return obligation({
      rule: 'lattice',
      lemma: `lattice: ${which}`,
      title: `${name} is ${which}`,
      hypotheses: orderAxioms([goal]),
      goal,
      show: [
        ...values.map((term) => ({ label: term.name, term })),
        { label: 'one way', term: left },
        { label: 'the other way', term: right },
      ],
    });
  };
  const a = smt.variable('a', sort);
  const b = smt.variable('b', sort);
  const c = smt.variable('c', sort);
  return [
    law('commutative', [a, b], merge(a, b), merge(b, a)),
    law('associative', [a, b, c], merge(merge(a, b), c), merge(a, merge(b, c))),
    law('idempotent', [a], merge(a, a), a),
  ];
}

/** Encodes the merge as a term over its two parameters, by way of a synthetic clause. */
function mergeTerm(program: Program, { element, parameters, merge }: LatticeDeclaration): Term {
  const [left, right] = parameters;
  const columns = [left, right].map((name) => ({ name, type: element }));
  const pair = volatile('pair', columns);
  const whole = { ...pair, name: 'merged', columns: [{ name: 'value', type: element }] };
  const role = syntheticRole('merge', [pair, whole]);
  const atom = { relation: 'pair', args: [variable(left), variable(right)], at: null };
  const clause = now('merged', [merge], [{ kind: 'atom', atom }], 'merge');
  const [term] = encodeClause({ program, role }, clause, () => []).head.args;
  return term ?? smt.truth;
}

/**
 * Returns the obligations and the assumptions for all declared lattices in the given column types.
 */
export function lawsNeeded(
  program: Program,
  types: readonly Type[],
): { readonly obligations: readonly Obligation[]; readonly assumed: readonly string[] } {
  const obligations: Obligation[] = [];
  const assumed: string[] = [];
  for (const declaration of latticesIn(program, types)) {
    const external = externalFunctions(program, declaration);
    if (external.length === 0) obligations.push(...lawsOf(program, declaration));
    else assumed.push(assumption(declaration, external));
  }
  return { obligations, assumed };
}

function assumption({ name }: LatticeDeclaration, external: readonly string[]): string {
  const functions = quotedList(external);
  return `\`${name}\` is commutative, associative and idempotent with the implementation of ${functions}`;
}

/** Returns the declared lattices that occur in the given types. */
function latticesIn(program: Program, types: readonly Type[]): readonly LatticeDeclaration[] {
  const names = new Set(
    types.flatMap((type) => (type.kind === 'lattice' ? declaredLatticesIn(type.lattice) : [])),
  );
  return program.lattices.filter(({ name }) => names.has(name));
}

function declaredLatticesIn(lattice: Lattice): readonly string[] {
  switch (lattice.kind) {
    case 'declared':
      return [lattice.name];
    case 'map':
    case 'lex':
      return declaredLatticesIn(lattice.value);
    default:
      return [];
  }
}

/** Returns the external functions that the merge calls, directly or indirectly. */
export function externalFunctions(
  program: Program,
  { merge }: LatticeDeclaration,
): readonly string[] {
  return [...calledFunctions(program, [merge])].filter((called) =>
    program.functions.some(({ name, body }) => name === called && body === null),
  );
}
