/**
 * The settling lemma: ticks without input eventually stop changing a set of relations. The proof
 * uses a ranking function, called a measure here. Each step must either keep an existing fact, or
 * derive one whose measure is below the non-negative measures of all facts that it reads. The
 * measure `10 - n` proves `s(n + 1) :+ s(n), n < 10`, while `n(k + 1) :+ n(k), k != 7` is refuted.
 *
 * This suffices because a finite state has finitely many non-negative levels. By induction from the
 * top level, the facts derived from higher levels eventually become constant. The other facts of a
 * level existed before, so they can only decrease. Negated atoms count as reads, because a fact at
 * a lower level could otherwise appear and disappear.
 *
 * The lemma is sound but incomplete. `measuresOf` guesses measures from the comparisons in the
 * clauses. A refutation means that no guess fits all steps, and shows a step for the first guess.
 */

import {
  add,
  and,
  atMost,
  equalAll,
  implies,
  integer,
  less,
  or,
  scale,
  variable,
} from '../../smt/build.ts';
import {
  distinctTerms,
  type Formula,
  freeVariables,
  type Term,
  termKey,
  visit,
} from '../../smt/formula.ts';
import { type Obligation, obligation } from '../../smt/obligation.ts';
import { substitute, substitution } from '../../smt/substitute.ts';
import {
  type Clause,
  copyClause,
  fdInstances,
  type NegatedAtom,
  showAtoms,
} from '../encode/relational.ts';
import { columnVariable } from './co-partition.ts';
import { mergeHypotheses } from './functional-dependency.ts';

/** A ranking function: an integer term over `columnVariable`s for each relation. */
export type Measure = ReadonlyMap<string, Term>;

export interface SettlesLemma {
  readonly rule: string;
  /** The relations that must settle, all of which are carried between ticks. */
  readonly relations: ReadonlySet<string>;
  /**
   * All next-tick clauses that derive one of these relations from another without input, with
   * transient relations unfolded. They must have no aggregates or lattice columns.
   */
  readonly steps: readonly Clause[];
}

export function settles({ rule, relations, steps }: SettlesLemma): Obligation {
  const measures = measuresOf(steps, relations);
  const copies = measures.map((measure, number) => ({
    measure,
    steps: steps.map((step, at) => copyClause(step, `${number}.${at}`)),
  }));
  const [first] = copies;
  return obligation({
    rule,
    lemma: 'settles',
    title: `ticks without input eventually stop changing ${[...relations].join(', ')}`,
    hypotheses: mergeHypotheses(
      copies.flatMap((copy) => copy.steps.flatMap((step) => fdInstances(step.body))),
    ),
    // Each measure has its own copy of the steps, so the disjunction is valid only if one measure
    // fits all steps.
    goal: or(
      copies.map(({ measure, steps: tried }) =>
        and(tried.map((step) => decreases(step, relations, measure))),
      ),
    ),
    show: (first?.steps ?? []).flatMap((step) => [
      ...showAtoms(step.body, 'in one tick: '),
      ...showAtoms([step.head], 'in the next: '),
    ]),
  });
}

function decreases(step: Clause, relations: ReadonlySet<string>, measure: Measure): Formula {
  const { head, body, negated, conditions } = step;
  const same = body.filter(({ relation }) => relation.name === head.relation.name);
  const read = [...body, ...negated].filter(({ relation }) => relations.has(relation.name));
  const after = levelOf(head, measure, 'head');
  const steps = read.map((atom, index) => {
    const before = levelOf(atom, measure, `${index}`);
    if (before === null || after === null) return null;
    return and([less(after, before), atMost(integer(0), before)]);
  });
  const falls = steps.every((each) => each !== null) ? [and(steps)] : [];
  return implies(
    and(conditions.map(({ formula }) => formula)),
    or([...same.map((atom) => equalAll(atom.args, head.args)), ...falls]),
  );
}

/**
 * Returns the measure of an atom, with fresh variables for wildcards. Null if its relation has
 * none.
 */
function levelOf({ relation, args }: NegatedAtom, measure: Measure, site: string): Term | null {
  const term = measure.get(relation.name);
  if (term === undefined) return null;
  const columns = relation.columns.map(
    (column, index) =>
      [
        columnVariable(relation, index),
        args[index] ?? variable(`any ${relation.name}.${column.name} (${site})`, column.sort),
      ] as const,
  );
  return substitute(term, substitution(columns));
}

/** The maximum number of guessed measures. Each one needs a copy of all steps. */
const MEASURES_MAX = 12;

/**
 * Guesses measures from the comparisons in the steps. `l < r` and `l <= r` give the distances
 * `r - l` and `l - r`, over the columns of an atom that binds all their variables. With several
 * relations, distances are doubled and optionally offset by one, so that passing a fact between
 * them can count as progress. The result always has at least one measure, which may be empty.
 */
function measuresOf(steps: readonly Clause[], relations: ReadonlySet<string>): readonly Measure[] {
  const distances = new Map([...relations].map((name) => [name, distancesOf(steps, name)]));
  const shapes = distinctTerms([...distances.values()].flat());
  let measures: readonly Measure[] = [new Map()];
  const several = relations.size > 1;
  for (const [name, own] of distances) {
    const others = own.length > 0 ? own : transferred(steps, name, shapes);
    const candidates = others.length > 0 ? others : integersOf(steps, name);
    const leveled = several
      ? candidates.flatMap((term) => [scale(2, term), add([scale(2, term), integer(1)])])
      : candidates;
    if (leveled.length === 0) continue;
    measures = measures
      .flatMap((measure) => leveled.map((term) => new Map([...measure, [name, term]])))
      .slice(0, MEASURES_MAX);
  }
  return measures;
}

function distancesOf(steps: readonly Clause[], name: string): readonly Term[] {
  const found = steps.flatMap((step) =>
    step.body
      .filter(({ relation }) => relation.name === name)
      .flatMap(({ relation, args }) => {
        const own = new Set(step.variables.map(termKey));
        const columns = substitution(
          args.flatMap((arg, index) =>
            arg.kind === 'variable' ? [[arg, columnVariable(relation, index)] as const] : [],
          ),
        );
        return step.conditions
          .flatMap(({ formula }) => comparedIn(formula))
          .filter((distance) =>
            freeVariables(distance).every((v) => !own.has(termKey(v)) || columns.has(termKey(v))),
          )
          .filter((distance) => freeVariables(distance).some((v) => columns.has(termKey(v))))
          .map((distance) => substitute(distance, columns));
      }),
  );
  return distinctTerms(found);
}

/** Returns `r - l` and `l - r` for each `l < r` and `l <= r` in a formula. */
function comparedIn(formula: Formula): readonly Term[] {
  const found: Term[] = [];
  visit(formula, (term) => {
    if (term.kind !== 'compound') return;
    if (term.operator.kind !== 'less' && term.operator.kind !== 'at-most') return;
    const [left, right] = term.args;
    if (left === undefined || right === undefined) return;
    found.push(add([right, scale(-1, left)]), add([left, scale(-1, right)]));
  });
  return found;
}

/**
 * For a relation without comparisons, applies other relations' single-column distances to each of
 * its integer columns.
 */
function transferred(
  steps: readonly Clause[],
  name: string,
  shapes: readonly Term[],
): readonly Term[] {
  const heads = steps.map(({ head }) => head.relation);
  const relation = heads.find((each) => each.name === name);
  if (relation === undefined) return [];
  return shapes.flatMap((shape) => {
    const columns = freeVariables(shape).filter((each) => each.name.startsWith('#'));
    const [only] = columns;
    if (columns.length !== 1 || only === undefined) return [];
    return relation.columns.flatMap(({ sort }, index) =>
      sort.kind === 'int'
        ? [substitute(shape, substitution([[only, columnVariable(relation, index)]]))]
        : [],
    );
  });
}

/** Returns the integer columns themselves, as a last resort. */
function integersOf(steps: readonly Clause[], name: string): readonly Term[] {
  const heads = steps.map(({ head }) => head).filter(({ relation }) => relation.name === name);
  const [first] = heads;
  return (first?.relation.columns ?? []).flatMap(({ sort }, index) => {
    // A column that every step merely copies cannot decrease.
    const moves = heads.some(({ args }) => args[index]?.kind !== 'variable');
    if (first === undefined || sort.kind !== 'int' || !moves) return [];
    return [columnVariable(first.relation, index)];
  });
}
