/**
 * Finds the clauses in which facts of different keys meet, so that no partitioning exists.
 *
 * Single clauses are examined first. If each has a key by itself, bisection finds the first clause
 * that contradicts the ones before it.
 *
 * The analysis is incomplete: facts that share no column may still never meet in a run. Only an
 * operator over all keys is a certain obstacle. The others say "could not show".
 */

import { at } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import { reachable } from '../../base/graph.ts';
import { sortedBy } from '../../base/order.ts';
import { persistenceOf } from '../../language/analysis/clause-shape.ts';
import { namesOf, readersOf, readsOf } from '../../language/analysis/component.ts';
import { inferDependencies } from '../../language/analysis/dependencies/inference.ts';
import {
  type CoLocation,
  type CoLocationTerms,
  coLocationTerms,
  resolveCoLocation,
} from '../../language/analysis/partitioning/co-location.ts';
import { withKeyFunctions } from '../../language/analysis/partitioning/key-functions.ts';
import { keyColumns } from '../../language/analysis/partitioning/policies.ts';
import { requestPartitionings } from '../../language/analysis/partitioning/requests.ts';
import { keyedPart } from '../../language/analysis/partitioning/uniform.ts';
import { type Clause, headVariables } from '../../language/ir/clause.ts';
import { variablesOf } from '../../language/ir/expression.ts';
import { encodeClauses } from '../../proof/prove/encode/clause.ts';
import { dependenciesIn } from '../../proof/prove/encode/dependencies.ts';
import {
  columnVariable,
  coPartition,
  type PartitionKey,
} from '../../proof/prove/lemmas/co-partition.ts';
import { busyNames, type Cause, isBusy, quoted, type Subject, spanIn } from './cause.ts';

/**
 * Returns the conflicts, most fundamental first. The scope `busy` covers only the clauses and
 * relations that commands keep busy, because a rewrite can replicate state that rarely changes.
 */
export function keyConflicts(whole: Subject, scope: 'busy' | 'all'): readonly Cause[] {
  const component = keyedPart(whole.component);
  const subject = { ...whole, component };
  // A duplicate filter has no key either, but a rule sees through it.
  if (requestPartitionings(component).length > 0) return [];
  const all = coLocationTerms(component, inferDependencies(component.program));
  const terms = scope === 'all' ? all : all.flatMap((each) => busyPart(subject, each));
  const constraints = terms.map((each) => resolveCoLocation(each, new Map()));
  const global = constraints.flatMap((constraint) => globalOperator(subject, constraint));
  if (global.length === 0 && keyColumns(withKeyFunctions(component, terms)) !== null) return [];
  const globalClauses = new Set(global.map(({ clause }) => clause));
  const keyless = constraints.filter(
    (constraint) => !globalClauses.has(constraint.clause) && keyColumns([constraint]) === null,
  );
  const single = keyless.flatMap((constraint) => conflictIn(subject, constraint, new Map()));
  const found = [...global, ...single];
  const ranked = sortedBy(
    found.length > 0 ? found : firstContradiction(subject, constraints),
    ({ kind }) => kinds.indexOf(kind),
  );
  // Whatever meets a counter or a total has no key either, which is no further obstacle.
  const roots = ranked
    .filter(({ kind }) => kind !== 'meeting')
    .map(({ clause }) => clause.head.relation);
  const isConsequence = ({ kind, clause }: Conflict): boolean =>
    kind === 'meeting' &&
    readsOf(component, clause).some(({ relation }) => roots.includes(relation));
  const byReason = groupBy(
    ranked.filter((each) => !isConsequence(each)),
    ({ cause }) => cause.reason,
  );
  return [...byReason.values()].map((same) => {
    const { kind, cause } = at(same, 0);
    return { ...cause, isOrdering: kind === 'numbering' || kind === 'sequence' };
  });
}

/** The kinds of conflict, most fundamental first. */
const kinds = ['numbering', 'sequence', 'total', 'meeting'] as const;

interface Conflict {
  readonly kind: (typeof kinds)[number];
  readonly clause: Clause;
  readonly cause: Cause;
}

/** Restricts a constraint to busy relations, and to columns that vary in the workload. */
function busyPart(subject: Subject, terms: CoLocationTerms): readonly CoLocationTerms[] {
  if (!isBusy(subject, terms.clause)) return [];
  const atoms = terms.atoms
    .filter(({ relation }) => busyNames(subject).has(relation))
    .map(({ relation, columns }) => ({
      relation,
      columns: columns.map((term, index) => (isConstant(subject, relation, index) ? null : term)),
    }));
  return [{ ...terms, atoms }];
}

function isConstant({ profile }: Subject, channel: string, column: number): boolean {
  return profile.keys[channel]?.[column]?.distinct === 1;
}

/** Reports an `index`, an aggregate without groups, or a lone test that a relation is empty. */
function globalOperator(subject: Subject, { clause, atoms }: CoLocation): readonly Conflict[] {
  const { head } = clause;
  const name = quoted(subject, head.relation);
  const conflict = (kind: Conflict['kind'], reason: string): readonly Conflict[] => [
    { kind, clause, cause: { prevents: 'partition', span: spanIn(subject, clause, head), reason } },
  ];
  if (head.args.some(({ kind }) => kind === 'index')) {
    return conflict('numbering', `${name} numbers its facts in one sequence, across all keys`);
  }
  if (head.args.length > 0 && head.args.every(({ kind }) => kind === 'aggregate')) {
    return conflict('total', `${name} aggregates the facts of all keys into one value`);
  }
  const absent = clause.body.find((each) => each.kind === 'negated')?.atom;
  if (absent === undefined || atoms.length !== 1 || absent.relation !== at(atoms, 0).relation)
    return [];
  if (absent.args.length === 0 || absent.args.some(({ kind }) => kind !== 'wildcard')) return [];
  return conflict(
    'total',
    `${name} tests that ${quoted(subject, absent.relation)} is empty, across all keys`,
  );
}

/** Bisects for the longest prefix of the constraints that has a key, and explains the next one. */
function firstContradiction(
  subject: Subject,
  constraints: readonly CoLocation[],
): readonly Conflict[] {
  let [fitting, failing] = [0, constraints.length];
  while (failing - fitting > 1) {
    const middle = (fitting + failing) >> 1;
    if (keyColumns(constraints.slice(0, middle)) === null) failing = middle;
    else fitting = middle;
  }
  const keys = keyColumns(constraints.slice(0, fitting)) ?? new Map();
  return conflictIn(subject, at(constraints, fitting), keys);
}

/** An atom of a clause, with the values that its key can have there. */
interface Side {
  readonly relation: string;
  readonly node: object;
  /** The variables of each argument. */
  readonly variables: readonly (readonly string[])[];
  readonly values: readonly (number | null)[];
  /** The key that other clauses need, such as ``by `k` ``. Empty if they leave it open. */
  readonly by: string;
}

/** Explains a clause that has no key, given the key columns that other clauses need. */
function conflictIn(
  subject: Subject,
  constraint: CoLocation,
  keys: ReadonlyMap<string, number>,
): readonly Conflict[] {
  const { clause, group } = constraint;
  const sides = sidesOf(subject, constraint, keys);
  const pairs = pairsWithoutCommonKey(sides);
  const name = ({ relation }: Pick<Side, 'relation'>): string => quoted(subject, relation);
  const conflict = (
    kind: Conflict['kind'],
    node: object,
    reason: string,
    pair: readonly Side[],
  ) => {
    const span = spanIn(subject, clause, node);
    const cause: Cause = {
      prevents: 'partition',
      span,
      reason,
      ...exampleOf(subject, clause, pair),
    };
    return [{ kind, clause, cause }];
  };

  // In a chain, the head has no key in common with an atom that depends on the head's earlier facts.
  const isStep = clause.kind === 'next' && persistenceOf(clause) === null;
  const fed = isStep && pairs.length > 0 ? downstream(subject, clause) : null;
  const chain = pairs.find(
    ([left, right]) => right.node === clause.head && fed?.has(left.relation),
  );
  if (chain !== undefined && keys.size === 0) {
    const reason = `could not show that commands are independent: each fact of ${name(clause.head)} follows from the one before`;
    return conflict('sequence', clause.head, reason, chain);
  }
  const [pair] = pairs;
  if (pair !== undefined) {
    const reason = meetingText(subject, pair);
    return conflict('meeting', pair[1].node, reason, pair);
  }
  const split = sides.find(({ values }) => !values.some((v) => v !== null && group?.has(v)));
  if (group !== null && split !== undefined) {
    const key = split.by === '' ? '' : `, which other clauses partition ${split.by}`;
    const reason = `could not show that each group of ${name(clause.head)} has only one key of ${name(split)}${key}`;
    return conflict('total', clause.head, reason, []);
  }
  const names = [...new Set(sides.map(name))].join(', ');
  return conflict(
    'meeting',
    clause.head,
    `could not show that ${names} have a common key here`,
    [],
  );
}

function pairsWithoutCommonKey(sides: readonly Side[]): readonly (readonly [Side, Side])[] {
  const pairs: [Side, Side][] = [];
  for (const [index, left] of sides.entries()) {
    for (const right of sides.slice(index + 1)) {
      const shareValue = left.values.some((v) => v !== null && right.values.includes(v));
      if (!shareValue) pairs.push([left, right]);
    }
  }
  return pairs;
}

function meetingText(subject: Subject, pair: readonly [Side, Side]): string {
  const [left, right] = pair.map(({ relation }) => quoted(subject, relation));
  const keyed = pair.filter(({ by }) => by !== '');
  if (keyed.length > 0 && left !== right) {
    const needs = keyed.map(({ relation, by }) => `${quoted(subject, relation)} ${by}`);
    return `could not show that ${left} and ${right} share a key here; other clauses partition ${needs.join(' and ')}`;
  }
  if (left === right) return `could not show that the facts of ${left} that meet here have one key`;
  const leftNames = pair[0].variables.flat();
  const rightNames = pair[1].variables.flat();
  const constants = pair.flatMap(({ relation, variables }) =>
    variables.filter((_, column) => isConstant(subject, relation, column)).flat(),
  );
  const constant = constants.find((name) => leftNames.includes(name) && rightNames.includes(name));
  if (constant === undefined)
    return `could not show that ${left} and ${right} have a common key here`;
  return `all commands meet in one place here: ${left} and ${right} share only \`${constant}\`, which has one value in the workload`;
}

function sidesOf(
  subject: Subject,
  { clause, atoms }: CoLocation,
  keys: ReadonlyMap<string, number>,
): readonly Side[] {
  // The atoms of a constraint are some of the clause's reads, in order, and then perhaps its head.
  const reads = readsOf(subject.component, clause).filter((read) =>
    atoms.some(({ relation }) => relation === read.relation),
  );
  return atoms.map(({ relation, values }, index) => {
    const key = keys.get(relation);
    const column = key === undefined ? undefined : columnsOf(subject, relation)[key];
    return {
      relation,
      node: reads[index]?.atom ?? clause.head,
      variables: reads[index]?.atom.args.map(variablesOf) ?? [headVariables(clause)],
      values: values.map((value, place) => (key === undefined || key === place ? value : null)),
      by: column === undefined ? '' : `by \`${column.name}\``,
    };
  });
}

function columnsOf({ component }: Subject, relation: string) {
  return namesOf(component).get(relation)?.columns ?? [];
}

/** Returns the head of a clause and the relations that depend on it. */
function downstream({ component }: Subject, { head }: Clause): ReadonlySet<string> {
  return reachable([head.relation], (name) => {
    const readers = readersOf(component).get(name) ?? [];
    return readers.filter(({ kind }) => kind !== 'send').map((reader) => reader.head.relation);
  });
}

/** Asks for a derivation in which the two atoms differ in their most plausible keys. */
function exampleOf(
  subject: Subject,
  clause: Clause,
  pair: readonly Side[],
): Pick<Cause, 'example'> {
  const { component } = subject;
  const plausibleKey = ({ relation, values }: Side): number | undefined => {
    const usable = [...values.keys()].filter((index) => values[index] !== null);
    const declared = columnsOf(subject, relation);
    return usable.findLast((index) => declared[index]?.type.kind === 'int') ?? usable[0];
  };
  const columns = new Map(pair.map((side) => [side.relation, plausibleKey(side)]));
  const isShown = ({ node }: Side): boolean =>
    node === clause.head || clause.body.some((each) => each.kind === 'atom' && each.atom === node);
  if (pair.length === 0 || !pair.every(isShown)) return {};
  if ([...columns.values()].includes(undefined)) return {};
  const query = () => {
    const encoded = at(encodeClauses(component, clause, dependenciesIn(component)), 0);
    const keys = new Map<string, PartitionKey>();
    for (const { relation } of [...encoded.body, encoded.head]) {
      const column = columns.get(relation.name);
      if (column !== undefined) keys.set(relation.name, [columnVariable(relation, column)]);
    }
    return coPartition({ rule: 'partition', clause: encoded, keys });
  };
  return { example: { query, relations: [...columns.keys()] } };
}
