/**
 * Obligations that a merge is commutative, associative and idempotent. A declared merge is encoded
 * from its text. A built-in one is composed from its definition in docs/reference/language.md,
 * where a set is observed at one arbitrary element and a map at one arbitrary key.
 */

import { match } from 'ts-pattern';
import { at, defined } from '../../base/assert.ts';
import { quotedList } from '../../base/quoted.ts';
import { volatile } from '../../language/ir/build.ts';
import { calledFunctions } from '../../language/ir/schema.ts';
import { type Lattice, printType, type Type } from '../../language/ir/type.ts';
import { coerce, less, sortOf } from '../prove/encode/sorts.ts';
import { and, equal, equalAll, implies, ite, not, or, variable } from '../smt/build.ts';
import type { Formula } from '../smt/formula.ts';
import { boolSort, type Sort } from '../smt/sort.ts';
import { columnFunction } from './clause.ts';
import { type Scope, totalFunctions } from './expression.ts';
import { all, type Fact } from './logic.ts';
import { NotCovered, type Proof } from './proof.ts';

/** A lattice whose elements are lists of terms. */
interface Encoded {
  readonly sorts: readonly Sort[];
  readonly merge: (a: Fact, b: Fact) => Fact;
  readonly equals: (a: Fact, b: Fact) => Formula;
}

/** Claims the three laws for each lattice among the types. */
export function claimLatticeLaws(proof: Proof, scope: Scope, types: readonly Type[]): void {
  for (const type of types) {
    if (type.kind !== 'lattice') continue;
    const { lattice } = type;
    const isDeclared = lattice.kind === 'declared';
    const encoded = isDeclared ? encodeDeclared(proof, scope, lattice.name) : encode(lattice);
    if (encoded === null) continue;
    const { sorts, merge, equals } = encoded;
    const element = (name: string): Fact => sorts.map((sort, i) => variable(`${name} ${i}`, sort));
    const [a, b, c] = [element('a'), element('b'), element('c')];
    const laws = {
      commutative: equals(merge(a, b), merge(b, a)),
      associative: equals(merge(merge(a, b), c), merge(a, merge(b, c))),
      idempotent: equals(merge(a, a), a),
    };
    for (const [law, goal] of Object.entries(laws)) {
      const title = `\`${printType(type)}\` is ${law}`;
      // Built-in functions are uninterpreted, so a counterexample to a declared merge may be spurious.
      proof.claim({ lemma: 'lattice', title, goal, isSufficient: isDeclared });
    }
  }
}

/**
 * Encodes a declared merge, and claims that it never faults. If it calls an external function, its
 * laws become an assumption instead, and the result is null.
 */
function encodeDeclared(proof: Proof, { program, role }: Scope, name: string): Encoded | null {
  const declaration = program.lattices.find((each) => each.name === name);
  const { element, parameters, merge } = defined(declaration, 'the lattice is declared');
  const called = calledFunctions(program, [merge]);
  const isExternal = (each: string): boolean =>
    program.functions.some(({ name, body }) => name === each && body === null);
  const external = [...called].filter(isExternal);
  if (external.length > 0) {
    proof.assume(
      `\`${name}\` is commutative, associative and idempotent with the implementation of ${quotedList(external)}`,
    );
    return null;
  }
  const pair = volatile(
    'two elements',
    parameters.map((each) => ({ name: each, type: element })),
  );
  const scope = { program, role: { ...role, relations: [pair] } };
  const merged = columnFunction(scope, pair.name, parameters, [merge]);
  const sort = sortOf(element);
  proof.claim({
    lemma: 'lattice',
    title: `the merge of \`${name}\` is defined for all elements`,
    goal: all([sort, sort], (both) => not(merged.isUndefined(both))),
    premises: () => totalFunctions(program),
    isSufficient: true,
  });
  return {
    sorts: [sort],
    merge: (a, b) => merged.of([...a, ...b]).map((term) => coerce(term, sort)),
    equals: equalAll,
  };
}

function encode(lattice: Lattice): Encoded {
  const select = (test: Formula, a: Fact, b: Fact): Fact =>
    a.map((term, index) => ite(test, term, at(b, index)));
  const isLess = (a: Fact, b: Fact): Formula => less(at(a, 0), at(b, 0));
  const sameFirst = (a: Fact, b: Fact): Formula => equal(at(a, 0), at(b, 0));
  const mergeRest = (inner: Encoded, a: Fact, b: Fact): Fact => [
    at(a, 0),
    ...inner.merge(a.slice(1), b.slice(1)),
  ];
  return match<Lattice, Encoded>(lattice)
    .with({ kind: 'max' }, { kind: 'min' }, ({ kind, of }) => ({
      sorts: [sortOf(of)],
      merge: (a, b) => select(kind === 'max' ? isLess(a, b) : isLess(b, a), b, a),
      equals: equalAll,
    }))
    .with({ kind: 'or' }, { kind: 'set' }, () => ({
      sorts: [boolSort],
      merge: (a, b) => [or([...a, ...b])],
      equals: equalAll,
    }))
    .with({ kind: 'map' }, ({ value }) => {
      // The first term says whether the key is present.
      const inner = encode(value);
      return {
        sorts: [boolSort, ...inner.sorts],
        merge: (a, b) => select(at(a, 0), select(at(b, 0), mergeRest(inner, a, b), a), b),
        equals: (a, b) =>
          and([sameFirst(a, b), implies(at(a, 0), inner.equals(a.slice(1), b.slice(1)))]),
      };
    })
    .with({ kind: 'lex' }, ({ version, value }) => {
      const inner = encode(value);
      return {
        sorts: [sortOf(version), ...inner.sorts],
        merge: (a, b) => select(isLess(a, b), b, select(isLess(b, a), a, mergeRest(inner, a, b))),
        equals: (a, b) => and([sameFirst(a, b), inner.equals(a.slice(1), b.slice(1))]),
      };
    })
    .with({ kind: 'declared' }, ({ name }) => {
      throw new NotCovered(`\`${name}\` is nested in another lattice`);
    })
    .exhaustive();
}
