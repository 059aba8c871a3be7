/**
 * Proposes provenance lemmas, as Basilisk does (Zhang et al., OSDI 2025). An ancestor of a fact is a message
 * or a flushed fact that every derivation of it has read, directly or not. Proposals are proved like
 * any lemma, so nothing here is trusted.
 */

import { at } from '../../../base/assert.ts';
import { sortedBy } from '../../../base/order.ts';
import { binary, is } from '../../../language/ir/build.ts';
import type { Atom, Literal } from '../../../language/ir/clause.ts';
import { type Expression, ME, variable, WILDCARD } from '../../../language/ir/expression.ts';
import { bodyPieces } from '../../../language/ir/print/clause.ts';
import type { Invariant, Program } from '../../../language/ir/program.ts';
import { innerChannels } from '../../../language/ir/schema.ts';
import { sameTerm } from '../../smt/formula.ts';
import { type Derivation, derivationsOf } from './claim.ts';
import { type History, historyOf, stableName, unstableName } from './history.ts';
import { encodedRelation } from './role-clauses.ts';

/** For each of its columns, `sources` has the columns of the descendant that equal it. Column 0 is the node. */
interface Ancestor {
  readonly name: string;
  readonly sources: readonly (readonly number[])[];
}

/** A relation without an entry has no derivation so far, so it has every ancestor. */
type Ancestry = Map<string, readonly Ancestor[]>;

/** Returns lemmas about messages and carried relations. Only ancestors that a statement mentions can help. */
export function provenanceLemmas(program: Program): readonly Invariant[] {
  const wanted = [...program.invariants, ...program.lemmas]
    .flatMap(({ body, conclusion, counted }) => [...body, ...conclusion, ...(counted?.body ?? [])])
    .flatMap((each) => {
      if (!('atom' in each)) return [];
      const { relation, stable } = each.atom;
      return [stable || each.kind === 'stable' ? stableName(relation) : relation];
    });
  const ancestry = ancestryOf(historyOf(program), new Set(wanted));
  const carried = program.roles.flatMap(({ relations, clauses }) =>
    relations.filter(({ name }) =>
      clauses.some(({ kind, head }) => kind === 'next' && head.relation === name),
    ),
  );
  return [
    ...carried.flatMap(({ name, columns }) =>
      (ancestry.get(name) ?? []).map((each) => lemmaOf('now', name, columns.length, each)),
    ),
    ...innerChannels(program).flatMap(({ name, columns }) =>
      (ancestry.get(name) ?? []).map((each) => lemmaOf('ever', name, columns.length, each)),
    ),
  ];
}

/** Computes a greatest fixpoint, with a union over each body and an intersection over the clauses. */
function ancestryOf(history: History, wanted: ReadonlySet<string>): Ancestry {
  const derivations = history.scope.role.relations.map(
    (each) => [each.name, derivationsOf(history, encodedRelation(each), '')] as const,
  );
  const isRecorded = (name: string): boolean =>
    wanted.has(name) && (history.messages.has(name) || unstableName(name) !== null);
  const ancestry: Ancestry = new Map();
  for (let previous = ''; previous !== JSON.stringify([...ancestry]); ) {
    previous = JSON.stringify([...ancestry]);
    for (const [name, clauses] of derivations) {
      const possible = clauses.filter(({ body }) =>
        body.every(({ relation }) => ancestry.has(relation.name)),
      );
      const found = possible.map((each) => ancestorsBy(each, ancestry, isRecorded));
      if (found.length > 0) ancestry.set(name, strongest(found.reduce(common)));
    }
  }
  return ancestry;
}

function ancestorsBy(
  { head, body }: Derivation,
  ancestry: Ancestry,
  isRecorded: (name: string) => boolean,
): readonly Ancestor[] {
  return body.flatMap(({ relation, args }) => {
    const itself = { name: relation.name, sources: args.map((_, column) => [column]) };
    const inHead = (columns: readonly number[]): readonly number[] =>
      [...head.args.keys()].filter((index) =>
        columns.some((each) => sameTerm(at(args, each), at(head.args, index))),
      );
    return [
      ...(ancestry.get(relation.name) ?? []),
      ...(isRecorded(relation.name) ? [itself] : []),
    ].map(({ name, sources }) => ({ name, sources: sources.map(inHead) }));
  });
}

function common(some: readonly Ancestor[], others: readonly Ancestor[]): readonly Ancestor[] {
  const meet = (one: Ancestor, other: Ancestor): Ancestor => ({
    name: one.name,
    sources: one.sources.map((columns, index) =>
      columns.filter((each) => at(other.sources, index).includes(each)),
    ),
  });
  return strongest(
    some.flatMap((one) =>
      others.filter(({ name }) => name === one.name).map((other) => meet(one, other)),
    ),
  );
}

/** Drops the ancestors that share no value with the fact, and those that another one implies. */
function strongest(ancestors: readonly Ancestor[]): readonly Ancestor[] {
  const implies = (one: Ancestor, other: Ancestor): boolean =>
    one.name === other.name &&
    other.sources.every((columns, index) =>
      columns.every((each) => at(one.sources, index).includes(each)),
    );
  const isImplied = (each: Ancestor, index: number): boolean =>
    ancestors.some(
      (other, place) => implies(other, each) && (place < index || !implies(each, other)),
    );
  const kept = ancestors.filter(
    (each, index) => each.sources.flat().some((column) => column > 0) && !isImplied(each, index),
  );
  return sortedBy(kept, (each) => JSON.stringify(each));
}

function lemmaOf(
  scope: 'now' | 'ever',
  relation: string,
  width: number,
  { name, sources }: Ancestor,
): Invariant {
  const column = (index: number): Expression =>
    index === 0 && scope === 'now' ? ME : variable(`v${index}`);
  const located = (of: string, [node = WILDCARD, ...args]: readonly Expression[]): Atom => {
    return { relation: of, args, at: node === WILDCARD ? null : node };
  };
  const fact = located(
    relation,
    Array.from({ length: width + 1 }, (_, index) => column(index)),
  );
  const flushed = unstableName(name);
  const ancestor = located(
    flushed ?? name,
    sources.map(([first]) => (first === undefined ? WILDCARD : column(first))),
  );
  const body: Literal[] = [{ kind: 'atom', atom: scope === 'now' ? { ...fact, at: null } : fact }];
  const atom = scope === 'now' ? { ...ancestor, ever: true as const } : ancestor;
  const equations = sources.flatMap(([first = 0, ...others]) =>
    others.map((each) => is(binary(column(first), '==', column(each)))),
  );
  const conclusion: Literal[] = [
    { kind: flushed === null ? 'atom' : 'stable', atom },
    ...equations,
  ];
  return {
    name: [...bodyPieces(body), '=>', ...bodyPieces(conclusion)].join(' '),
    scope,
    body,
    conclusion,
  };
}
