/**
 * Checks that garbage collection is unobservable. A condition under which a relation deletes facts
 * is a proof obligation: the program must have the same histories without the deletion, apart from
 * duplicate outputs.
 *
 * `acc(x) :+ acc(x), !gc(x); out@c(x) :~ q(x), acc(x)` violates this, because a query after the
 * deletion would otherwise have been answered. `votes(c, id) :+ votes(c, id), !done(c, id)`
 * satisfies it if votes lead only to `done`, and `done` never has two different facts for one id.
 *
 * Two patterns are decided syntactically: a completed command, and values below a maximum. Every
 * other case becomes a question for the solver.
 */

import { memoized } from '../../base/memoized.ts';
import { quotedList } from '../../base/quoted.ts';
import { type Atom, atomOf, type Clause, isPersist } from '../ir/clause.ts';
import type { Expression } from '../ir/expression.ts';
import { channelNamed } from '../ir/schema.ts';
import { onlyGuard, persistenceOf } from './clause-shape.ts';
import {
  type Component,
  componentOfRole,
  derivations,
  interfaceOf,
  readersOf,
  readsOf,
  relationOf,
} from './component.ts';
import { type Dependencies, determines, inferDependencies } from './dependencies/inference.ts';
import { type Finding, finding, HOLDS, type Question, reason } from './finding.ts';
import { functionalClause } from './functional.ts';
import { partitioningPolicies } from './partitioning/policies.ts';

/** A clause that persists a relation under a guard, and whether its deletions are unobservable. */
export interface GarbageCollection {
  readonly clause: Clause;
  readonly relation: string;
  /** The relations that the guard reads. */
  readonly guards: readonly string[];
  /** Fails if the guard is derived outside the component. */
  readonly finding: Finding;
}

/** Returns one entry for each clause that persists a relation under a guard. */
export const garbageCollections: (component: Component) => readonly GarbageCollection[] =
  memoized(findCollections);

function findCollections(component: Component): readonly GarbageCollection[] {
  return component.clauses.flatMap((clause) => {
    const persistence = persistenceOf(clause);
    if (persistence?.kind !== 'guarded') return [];
    const { relation } = persistence;
    const guards = readsOf(component, clause)
      .map((read) => read.relation)
      .filter((name) => name !== relation);
    return [
      { clause, relation, guards, finding: checkCollection(component, clause, relation, guards) },
    ];
  });
}

function checkCollection(
  component: Component,
  clause: Clause,
  relation: string,
  guards: readonly string[],
): Finding {
  const derived = derivations(component);
  const { inputs } = interfaceOf(component);
  const outside = guards.filter((name) => !derived.has(name) || inputs.includes(name));
  if (outside.length > 0) {
    const list = quotedList(outside);
    const text = `deletion from \`${relation}\` depends on ${list}, which comes from outside the component`;
    return finding([reason('forgets-elsewhere', clause.id, [relation, ...outside], text)]);
  }
  if (isBelowMaximum(component, clause)) return HOLDS;
  if (isCompletedCommand(component, clause)) return HOLDS;
  return { kind: 'open', questions: [deletionQuestion(component, clause, relation, guards)] };
}

function deletionQuestion(
  component: Component,
  clause: Clause,
  relation: string,
  guards: readonly string[],
): Question {
  const list = quotedList(guards);
  const when = list === '' ? '' : ` on ${list}`;
  return {
    kind: 'forgetting',
    role: component.role.name,
    relation,
    clauses: [clause.id],
    text: `facts deleted from \`${relation}\`${when} cannot lead to a new output`,
  };
}

/**
 * Matches a completed command: the deleted facts lead only to the guard, which has at most one fact
 * per key over all time.
 */
function isCompletedCommand(component: Component, clause: Clause): boolean {
  const guard = onlyGuard(clause);
  if (guard === null) return false;
  const dependencies = inferDependencies(component.program, 'environment');
  const between = leadsOnlyTo(component, clause, guard.relation);
  if (between === null) return false;
  const keys = guard.args.flatMap((arg, column) => (arg.kind === 'variable' ? [column] : []));
  const all = guard.args.map((_, column) => column);
  const at = { role: component.role.name, relation: guard.relation, scope: 'ever' as const };
  return (
    determines(dependencies, at, keys, all) &&
    preservesKeys(component, dependencies, clause, guard, between) &&
    isReadPerFact(component, guard.relation)
  );
}

/**
 * Returns the clauses on the paths from the persisted relation to the guard. Returns null if there
 * is no such path, or if the relation also feeds a send or another next-tick clause.
 */
function leadsOnlyTo(
  component: Component,
  clause: Clause,
  guard: string,
): readonly Clause[] | null {
  const whole = componentOfRole(component.program, component.role.name);
  const readers = readersOf(whole);
  const relation = clause.head.relation;
  const between = new Set<Clause>();
  const reached = new Set([relation]);
  for (const name of reached) {
    for (const each of readers.get(name) ?? []) {
      if (each.head.relation === relation && persistenceOf(each) !== null) continue;
      if (each.kind !== 'now') return null;
      between.add(each);
      if (each.head.relation !== guard) reached.add(each.head.relation);
    }
  }
  const leads = [...between].some((each) => each.head.relation === guard);
  return leads ? [...between] : null;
}

/** Checks that facts lead only to facts with the same key, by searching for a co-hashing policy. */
function preservesKeys(
  component: Component,
  dependencies: Dependencies,
  clause: Clause,
  guard: Atom,
  between: readonly Clause[],
): boolean {
  const part: Component = { ...component, clauses: [...between, clause] };
  const { policies } = partitioningPolicies(part, dependencies);
  const isOnly = (column: number, key: readonly number[] = []): boolean =>
    key.length === 1 && key[0] === column;
  return guard.args.every((arg, column) => {
    if (arg.kind === 'wildcard') return true;
    const kept = clause.head.args.findIndex(
      (head) => head.kind === 'plain' && isSameVariable(head.value, arg),
    );
    return policies.some(
      (policy) =>
        isOnly(kept, policy[clause.head.relation]) && isOnly(column, policy[guard.relation]),
    );
  });
}

/**
 * Checks that it is unobservable whether the guard holds for one tick or permanently. Its readers
 * must be functional, and their messages must tolerate duplicates. A fully persisted relation has
 * the same facts in both cases.
 */
function isReadPerFact(component: Component, guard: string): boolean {
  const whole = componentOfRole(component.program, component.role.name);
  const derived = derivations(whole);
  const reached = new Set([guard]);
  for (const name of reached) {
    const clauses = derived.get(name) ?? [];
    if (clauses.some(isPersist)) continue;
    for (const clause of readersOf(whole).get(name) ?? []) {
      if (onlyGuard(clause)?.relation === name) continue;
      if (functionalClause(whole, clause).kind !== 'holds') return false;
      if (clause.kind !== 'send') reached.add(clause.head.relation);
      else if (!mayRepeat(whole, clause.head.relation)) return false;
    }
  }
  return true;
}

function mayRepeat(component: Component, channel: string): boolean {
  const { program } = component;
  const found = channelNamed(program, channel);
  const receiver = program.roles.find((role) => role.name === found?.to);
  if (found === undefined) return false;
  return receiver?.external === true ? !found.flags.bag : found.flags.duplicating;
}

/**
 * Matches `persist r(x) until m(y), x < y` with `m(max<x>) :- r(x)`, where `r` has no other reader.
 * A value below the maximum can never matter again. After lowering, the condition is a separate
 * clause, `forget(x) :- r(x), m(y), x < y`.
 */
function isBelowMaximum(component: Component, clause: Clause): boolean {
  const guard = onlyGuard(clause);
  if (guard === null) return false;
  const whole = componentOfRole(component.program, component.role.name);
  const kept = clause.head.relation;
  const forget = onlyDerivation(whole, guard.relation);
  if (forget?.body.length !== 3) return false;

  const atoms = forget.body.filter((each) => each.kind === 'atom').map(({ atom }) => atom);
  const facts = atoms.find(({ relation }) => relation === kept);
  const bound = atoms.find(({ relation }) => relation !== kept);
  const condition = forget.body.find((each) => each.kind === 'condition');
  if (!facts || !bound || !condition || relationOf(whole, bound.relation) === null) return false;

  const column = comparedColumn(facts, bound, condition.expression);
  const maximum = onlyDerivation(whole, bound.relation);
  if (column === null || maximum === undefined) return false;
  if (!deletesComparedValue(clause, guard, forget, facts.args[column])) return false;
  const isInPattern = (reader: Clause): boolean =>
    reader === forget || reader === maximum || persistenceOf(reader)?.relation === kept;
  const readers = readersOf(whole).get(kept) ?? [];
  return readers.every(isInPattern) && isMaximum(maximum, kept, column, condition.expression);
}

function onlyDerivation(component: Component, relation: string): Clause | undefined {
  const clauses = derivations(component).get(relation);
  return clauses?.length === 1 ? clauses[0] : undefined;
}

/**
 * Checks that the guard is keyed by the compared value. A clause such as `forget(y) :- r(x, y), ..`
 * would also delete other facts.
 */
function deletesComparedValue(
  clause: Clause,
  guard: Atom,
  forget: Clause,
  compared: Expression | undefined,
): boolean {
  /** Returns the arguments with which a clause reads the persisted relation. */
  const argumentsIn = ({ body }: Clause): readonly Expression[] =>
    body.map(atomOf).find((atom) => atom?.relation === clause.head.relation)?.args ?? [];
  const column = argumentsIn(forget).findIndex((arg) => isSameVariable(arg, compared));
  const kept = argumentsIn(clause)[column];
  return forget.head.args.some(
    (arg, position) =>
      arg.kind === 'plain' &&
      isSameVariable(arg.value, compared) &&
      isSameVariable(guard.args[position], kept),
  );
}

function isSameVariable(left: Expression | undefined, right: Expression | undefined): boolean {
  return left?.kind === 'variable' && right?.kind === 'variable' && left.name === right.name;
}

/**
 * Returns the column of `facts` that binds `x` in `x < y` or `x > y`, where `y` is the only
 * argument of `bound`. Returns null for any other condition.
 */
function comparedColumn(facts: Atom, bound: Atom, expression: Expression): number | null {
  if (expression.kind !== 'binary' || !['<', '>'].includes(expression.operator)) return null;
  if (bound.args.length !== 1 || !isSameVariable(bound.args[0], expression.right)) return null;
  const column = facts.args.findIndex((arg) => isSameVariable(arg, expression.left));
  return column < 0 ? null : column;
}

/** Matches `m(max<x>) :- r(.., x, ..)`, or the same with `min` if the condition is `>`. */
function isMaximum(
  producer: Clause,
  kept: string,
  column: number,
  expression: Expression,
): boolean {
  const wanted = expression.kind === 'binary' && expression.operator === '<' ? 'max' : 'min';
  const [arg] = producer.head.args;
  const [literal] = producer.body;
  if (producer.kind !== 'now' || producer.head.args.length !== 1 || producer.body.length !== 1)
    return false;
  if (arg?.kind !== 'aggregate' || arg.aggregate !== wanted || arg.fallback !== null) return false;
  if (literal?.kind !== 'atom' || literal.atom.relation !== kept || arg.of.length !== 1)
    return false;
  const { args } = literal.atom;
  const others = args.toSpliced(column, 1);
  return isSameVariable(arg.of[0], args[column]) && others.every(({ kind }) => kind === 'wildcard');
}
