/**
 * The no-change dependency lemma: without input, a relation has the same facts as in the previous
 * tick (docs/correctness.md#batching). A tick counter such as `n(k + 1) :+ n(k)` is refuted.
 *
 * Let r0 and r1 be the relation in the previous and the current tick, and `kept` the part of r0
 * that was carried over. Let next(y) mean that the `:+` clauses derive y from r0. Let now0[R](y)
 * and now1[R](y) mean that the `:-` clauses derive y from R in the two ticks. By induction over
 * stages, r1 = r0 follows from three statements about an arbitrary y:
 *
 * - next(y) or now1[r0](y) implies r0(y). So r0 contains the least fixpoint r1.
 * - kept(y) implies next(y).
 * - now0[R](y) implies next(y) or now1[R](y), for any R. So r1 contains each stage of r0.
 *
 * A body that projects or aggregates becomes an uninterpreted predicate of its head. Both ticks
 * share the predicate if everything that it reads is unchanged. This avoids quantifiers, but
 * rejects some correct clauses.
 */

import { and, apply, equal, falsity, implies, not, or, variable } from '../../smt/build.ts';
import {
  type Formula,
  freeVariables,
  type Term,
  termKey,
  type Variable,
} from '../../smt/formula.ts';
import { type Hypothesis, type Obligation, obligation } from '../../smt/obligation.ts';
import { boolSort, functionSymbol } from '../../smt/sort.ts';
import { substitution } from '../../smt/substitute.ts';
import {
  type Atom,
  type Clause,
  mapClause,
  type NegatedAtom,
  type Relation,
  showAtoms,
} from '../encode/relational.ts';

export interface NoChangeLemma {
  readonly rule: string;
  readonly relation: Relation;
  /** All clauses whose head is the relation. */
  readonly clauses: readonly Clause[];
  /** The inputs, and the relations already known to be empty without input. */
  readonly silent: ReadonlySet<string>;
  /** The relations already known to be unchanged without input. */
  readonly unchanged: ReadonlySet<string>;
  /**
   * With `tick`, the inputs are empty in this tick. With `settled`, they were also empty in the
   * previous tick. `r :+ in` needs `settled`, because it changes one tick after its input.
   */
  readonly quiet: 'tick' | 'settled';
  readonly given?: readonly Hypothesis[];
}

export function noChangeDependency(lemma: NoChangeLemma): Obligation {
  const { rule, relation, given = [] } = lemma;
  const columns = relation.columns.map(({ name, sort }) => variable(name, sort));
  const fact: Atom = { relation, args: columns };
  const derivedBy = (kind: Clause['kind'], state: State): Formula =>
    or(lemma.clauses.filter((c) => c.kind === kind).map((c) => derives(c, columns, state)));
  const previous: State = { lemma, tick: 'previous', self: `${relation.name} before` };
  const current: State = { lemma, tick: 'current', self: `${relation.name} before` };
  const anything = `some ${relation.name}`;
  const before = predicate(previous.self, fact);
  const carries = lemma.clauses.some(({ kind }) => kind === 'next');
  const kept = carries ? predicate(`${relation.name} kept`, fact) : falsity;
  const next = derivedBy('next', previous);
  return obligation({
    rule,
    lemma: 'no-change dependency',
    title: `${relation.name} stays as it was without input`,
    hypotheses: [
      ...given,
      {
        name: 'the previous tick was complete',
        formula: implies(or([kept, derivedBy('now', previous)]), before),
        text: `${relation.name} held what its clauses derive`,
      },
    ],
    goal: and([
      implies(or([next, derivedBy('now', current)]), before),
      implies(kept, next),
      implies(
        derivedBy('now', { ...previous, self: anything }),
        or([next, derivedBy('now', { ...current, self: anything })]),
      ),
    ]),
    show: [
      ...showAtoms([fact], ''),
      { label: 'held in the previous tick', term: before },
      { label: 'derived by what holds in the next tick', term: next },
      { label: 'derived in this tick', term: derivedBy('now', current) },
    ],
  });
}

/** The state that a body reads; `self` is the predicate that stands for the relation itself. */
interface State {
  readonly lemma: NoChangeLemma;
  readonly tick: 'previous' | 'current';
  readonly self: string;
}

/** States that the clause derives a head with these columns. */
function derives(clause: Clause, columns: readonly Variable[], state: State): Formula {
  if (clause.body.some(({ relation }) => isEmpty(relation, state))) return falsity;
  const onHead = new Map<string, Variable>();
  for (const [index, arg] of clause.head.args.entries()) {
    const column = columns[index];
    if (arg.kind === 'variable' && column !== undefined && !onHead.has(termKey(arg))) {
      onHead.set(termKey(arg), column);
    }
  }
  const projects = usedVariables(clause).some((used) => !onHead.has(termKey(used)));
  if (projects || clause.aggregates.length > 0) return opaque(clause, columns, state);
  const bound = clause.variables.flatMap((from) => {
    const column = onHead.get(termKey(from));
    return column === undefined ? [] : [[from, column] as const];
  });
  const { head, body, negated, conditions } = mapClause(clause, substitution(bound), []);
  return and([
    ...head.args.map((arg, index) => equal(arg, columns[index] ?? arg)),
    ...body.map((atom) => holds(atom, state)),
    ...negated.map((atom) => not(holds(atom, state))),
    ...conditions.map(({ formula }) => formula),
  ]);
}

/** Abstracts a clause as an uninterpreted predicate of its head. */
function opaque(clause: Clause, columns: readonly Variable[], state: State): Formula {
  const { relation, silent, unchanged, quiet } = state.lemma;
  const reads = [...clause.body, ...clause.negated].map((atom) => atom.relation);
  const settled = (name: string): boolean => quiet === 'settled' && silent.has(name);
  const same = reads.every(
    ({ name, constant }) =>
      constant || unchanged.has(name) || settled(name) || name === relation.name,
  );
  const self = reads.some(({ name }) => name === relation.name) ? ` of ${state.self}` : '';
  const tick = same ? '' : ` in the ${state.tick} tick`;
  return predicate(`${clause.name}${self}${tick}`, { relation, args: columns });
}

function holds(atom: NegatedAtom, state: State): Formula {
  const { relation } = atom;
  if (isEmpty(relation, state)) return falsity;
  if (relation.name === state.lemma.relation.name) return predicate(state.self, atom);
  const same = relation.constant || state.lemma.unchanged.has(relation.name);
  return predicate(same ? relation.name : `${relation.name}, ${state.tick} tick`, atom);
}

function isEmpty(relation: Relation, { lemma, tick }: State): boolean {
  const silent = relation.event === true || lemma.silent.has(relation.name);
  return silent && (tick === 'current' || lemma.quiet === 'settled');
}

/** Applies a predicate to the non-wildcard columns. The wildcard pattern is part of its name. */
function predicate(name: string, { args }: NegatedAtom): Formula {
  const known = args.filter((arg): arg is Term => arg !== null);
  const pattern =
    known.length === args.length ? '' : ` ${args.map((a) => (a ? '.' : '_')).join('')}`;
  const sorts = known.map((arg) => arg.sort);
  if (known.length === 0) return variable(`${name}${pattern}`, boolSort);
  return apply(functionSymbol(`${name}${pattern}`, sorts, boolSort), known);
}

function usedVariables({
  head,
  body,
  negated,
  conditions,
  variables,
}: Clause): readonly Variable[] {
  const terms = [head, ...body, ...negated].flatMap(({ args }) =>
    args.filter((arg) => arg !== null),
  );
  const own = new Set(variables.map(termKey));
  const used = [...terms, ...conditions.map(({ formula }) => formula)].flatMap(freeVariables);
  return used.filter((each) => own.has(termKey(each)));
}
