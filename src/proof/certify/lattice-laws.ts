/**
 * Obligations that a merge is commutative, associative and idempotent. A declared merge is encoded
 * from its text. A built-in one is composed from its definition in docs/language.md, where a set is
 * observed at one arbitrary element and a map at one arbitrary key.
 */

import { match } from 'ts-pattern';
import { at } from '../../base/assert.ts';
import type { Program } from '../../language/ir/program.ts';
import { type Lattice, printType, type Type } from '../../language/ir/type.ts';
import { less, sortOf } from '../prove/encode/sorts.ts';
import { lawsNeeded } from '../prove/lattice-laws.ts';
import { and, equal, equalAll, implies, ite, or, variable } from '../smt/build.ts';
import type { Formula } from '../smt/formula.ts';
import { boolSort, type Sort } from '../smt/sort.ts';
import type { Fact } from './logic.ts';
import { NotCovered, type Proof } from './proof.ts';

/** A lattice whose elements are lists of terms. */
interface Encoded {
  readonly sorts: readonly Sort[];
  readonly merge: (a: Fact, b: Fact) => Fact;
  readonly equals: (a: Fact, b: Fact) => Formula;
}

/** Claims the three laws for each lattice among the types. */
export function claimLatticeLaws(proof: Proof, program: Program, types: readonly Type[]): void {
  const { obligations, assumed } = lawsNeeded(program, types);
  for (const text of assumed) proof.assume(text);
  for (const { title, goal, hypotheses } of obligations) {
    // Built-in functions are uninterpreted, so a counterexample may be spurious.
    proof.claim({ lemma: 'lattice', title, goal, given: hypotheses, isSufficient: true });
  }
  for (const type of types) {
    if (type.kind !== 'lattice' || type.lattice.kind === 'declared') continue;
    const { sorts, merge, equals } = encode(type.lattice);
    const element = (name: string): Fact => sorts.map((sort, i) => variable(`${name} ${i}`, sort));
    const [a, b, c] = [element('a'), element('b'), element('c')];
    const laws = {
      commutative: equals(merge(a, b), merge(b, a)),
      associative: equals(merge(merge(a, b), c), merge(a, merge(b, c))),
      idempotent: equals(merge(a, a), a),
    };
    for (const [law, goal] of Object.entries(laws)) {
      proof.claim({ lemma: 'lattice', title: `\`${printType(type)}\` is ${law}`, goal });
    }
  }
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
