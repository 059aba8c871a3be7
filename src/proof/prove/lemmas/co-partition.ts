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

import { at, defined } from '../../../base/assert.ts';
import { and, equal, equalAll, implies, variable } from '../../smt/build.ts';
import type { Formula, Term, Variable } from '../../smt/formula.ts';
import {
  type Hypothesis,
  type Obligation,
  obligation,
  type ShownTerm,
} from '../../smt/obligation.ts';
import { namedSort } from '../../smt/sort.ts';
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
import { uninterpreted } from '../encode/sorts.ts';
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
  // Only an aggregate relates two derivations: those of one group.
  const isGrouped = clause.aggregates.length > 0;
  const derivations = isGrouped ? [first, second] : [first];
  const atoms = derivations.flatMap(({ body }) => body);
  const stateFacts = isGrouped
    ? factsOfOneState(first, second)
    : [...fdInstances(first.body), ...absenceInstances(first.body, first.negated)];
  const home = at(partitions, 0).term;
  const factsMeet = partitions.slice(1).map(({ term }) => equal(home, term));
  // `index` is treated like any other aggregate: its whole group must be on one partition.
  const groupsMeet = first.aggregates.map(({ group }, index) => {
    const isSameGroup = equalAll(group, at(second.aggregates, index).group);
    const otherHome = at(partitionsOf(second, keys), 0).term;
    return implies(isSameGroup, equal(home, otherHome));
  });
  return obligation({
    rule,
    lemma: 'co-partition',
    title: `the facts of each derivation by ${clause.name} are on one partition`,
    hypotheses: conjoinByName([
      ...equationInstances(atoms, equations),
      ...conditionHypotheses(derivations),
      ...stateFacts,
    ]),
    goal: and([...factsMeet, ...groupsMeet]),
    show: [
      ...showAtoms([...first.body, first.head], ''),
      ...(isGrouped ? showAtoms([...second.body, second.head], 'same group: ') : []),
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
  const otherAtoms = isLocal ? [...negated, head] : negated;
  const others = otherAtoms.flatMap((atom) => partitionOf(atom, keys));
  if (positive.length === 0) {
    // Every partition makes this derivation, so two of them would send the same output.
    return isLocal ? [anywhere, ...others] : [anywhere, ...others, elsewhere];
  }
  // A replicated head must appear on every partition.
  return isReplicated ? [...positive, ...others, anywhere] : [...positive, ...others];
}

const anywhere: ShownTerm = { label: 'any', term: variable('anywhere', partition) };
const elsewhere: ShownTerm = { label: 'another', term: variable('elsewhere', partition) };

/** Returns the partition of an atom, or nothing if its relation is not partitioned. */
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
  return [{ label: relation.name, term: uninterpreted('partition of', values, partition) }];
}
