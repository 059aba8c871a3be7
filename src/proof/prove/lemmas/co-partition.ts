/**
 * The co-partitioning lemma: under a partitioning policy, all facts of one derivation are on the
 * same partition. This covers positive and negated atoms, a local head, and all derivations in one
 * group of an aggregate. The partition function is uninterpreted, so the proof holds for any hash.
 *
 * A replicated relation must have all of its facts on every partition. A clause must therefore not
 * derive a replicated fact from partitioned ones. Nor may it derive a partitioned fact or a message
 * from replicated facts alone, because every partition would do so. Both cases are refuted by a
 * comparison with an arbitrary partition.
 */

import { defined } from '../../../base/assert.ts';
import { and, apply, equal, equalAll, implies, variable } from '../../smt/build.ts';
import type { Formula, Term, Variable } from '../../smt/formula.ts';
import {
  type Hypothesis,
  type Obligation,
  obligation,
  type ShownTerm,
} from '../../smt/obligation.ts';
import { functionSymbol, namedSort } from '../../smt/sort.ts';
import { substitute, substitution } from '../../smt/substitute.ts';
import {
  type Atom,
  absenceInstances,
  type Clause,
  conditionHypotheses,
  conjoinByName,
  copyClause,
  fdInstances,
  type NegatedAtom,
  type Relation,
  showAtoms,
} from '../encode/relational.ts';
import { factsOfOneState } from './functional-dependency.ts';

/** A key as terms over `columnVariable`s, or null for a replicated relation. */
export type PartitionKey = readonly Term[] | null;

/** An equation that gives one column of every fact as a function of other columns. */
export interface RelationEquation {
  readonly column: number;
  /** A term over `columnVariable`s. */
  readonly value: Term;
  /** The equation as source text. */
  readonly text: string;
}

export type EquationsOf = (relation: string) => readonly RelationEquation[];

export interface CoPartitionLemma {
  readonly rule: string;
  readonly clause: Clause;
  /** The key of each relation of the component. A head without an entry is an output. */
  readonly keys: ReadonlyMap<string, PartitionKey>;
  readonly equations?: EquationsOf;
}

/** Returns the variable that stands for a column in keys and equations. */
export function columnVariable(of: Relation, index: number): Variable {
  const column = defined(of.columns[index], 'a key names columns of the relation');
  return variable(`#${index}`, column.sort);
}

/** Instantiates the equations of each relation for the given atoms. */
export function equationInstances(
  atoms: readonly Atom[],
  equations: EquationsOf,
): readonly Hypothesis[] {
  return conjoinByName(
    atoms.flatMap((atom) =>
      equations(atom.relation.name).map((equation) => ({
        name: `${atom.relation.name}: ${equation.text}`,
        formula: satisfies(atom, equation),
      })),
    ),
  );
}

export function satisfies({ relation, args }: Atom, { column, value }: RelationEquation): Formula {
  const columns = substitution(args.map((arg, index) => [columnVariable(relation, index), arg]));
  return equal(defined(args[column], 'equations are about columns'), substitute(value, columns));
}

export function coPartition(lemma: CoPartitionLemma): Obligation {
  const { rule, clause, keys, equations = () => [] } = lemma;
  const first = copyClause(clause, '1');
  const second = copyClause(clause, '2');
  const partitions = partitionsOf(first, keys);
  const grouped = clause.aggregates.length > 0;
  return obligation({
    rule,
    lemma: 'co-partition',
    title: `the facts of each derivation by ${clause.name} are on one partition`,
    hypotheses: conjoinByName([
      ...equationInstances(grouped ? [...first.body, ...second.body] : first.body, equations),
      ...conditionHypotheses(grouped ? [first, second] : [first]),
      ...(grouped
        ? factsOfOneState(first, second)
        : [...fdInstances(first.body), ...absenceInstances(first.body, first.negated)]),
    ]),
    goal: and([
      ...sameAsFirst(partitions.map(({ term }) => term)),
      ...first.aggregates.map((aggregate, index) => {
        const other = defined(second.aggregates[index], 'copies of one clause');
        // `index` is treated like any other aggregate: its whole group must be on one partition.
        return implies(
          equalAll(aggregate.group, other.group),
          samePartition(partitions, partitionsOf(second, keys)),
        );
      }),
    ]),
    show: [
      ...showAtoms([...first.body, first.head], ''),
      ...(grouped ? showAtoms([...second.body, second.head], 'same group: ') : []),
      ...partitions.map(({ label, term }) => ({ label: `partition of ${label}`, term })),
    ],
  });
}

const partition = namedSort('Partition');

/**
 * Returns the partitions of the facts of one derivation. The first is where the derivation happens.
 */
function partitionsOf(
  clause: Clause,
  keys: ReadonlyMap<string, PartitionKey>,
): readonly ShownTerm[] {
  const { head, body, negated, kind } = clause;
  const isLocal = kind !== 'send' && keys.has(head.relation.name);
  const isReplicated = isLocal && keys.get(head.relation.name) === null;
  const positive = body.flatMap((atom) => partitionOf(atom, keys));
  const rest = [...negated, ...(isLocal ? [head] : [])].flatMap((atom) => partitionOf(atom, keys));
  // Without a partitioned positive atom, the derivation happens on any two partitions.
  if (positive.length === 0) return [anywhere, ...rest, ...(isLocal ? [] : [elsewhere])];
  return [...positive, ...rest, ...(isReplicated ? [anywhere] : [])];
}

const anywhere: ShownTerm = { label: 'any', term: variable('anywhere', partition) };
const elsewhere: ShownTerm = { label: 'another', term: variable('elsewhere', partition) };

function partitionOf(
  { relation, args }: NegatedAtom,
  keys: ReadonlyMap<string, PartitionKey>,
): readonly ShownTerm[] {
  const key = keys.get(relation.name);
  if (key === null || key === undefined) return [];
  const columns = substitution(
    args.map((arg, index) => [
      columnVariable(relation, index),
      // A wildcard is an arbitrary value, so the key must not depend on it.
      arg ?? variable(`any ${relation.name}.${index}`, columnVariable(relation, index).sort),
    ]),
  );
  const values = key.map((term) => substitute(term, columns));
  const part = functionSymbol(
    'part',
    values.map((value) => value.sort),
    partition,
  );
  return [{ label: relation.name, term: apply(part, values) }];
}

function sameAsFirst(terms: readonly Term[]): readonly Formula[] {
  const [first, ...rest] = terms;
  return first === undefined ? [] : rest.map((term) => equal(first, term));
}

/** States that two derivations happen on the same partition. */
function samePartition(partitions: readonly ShownTerm[], others: readonly ShownTerm[]): Formula {
  return and(
    sameAsFirst([...partitions.slice(0, 1), ...others.slice(0, 1)].map(({ term }) => term)),
  );
}
