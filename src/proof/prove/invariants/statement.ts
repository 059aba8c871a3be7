/**
 * Encodes declared invariants for proofs by ticks. An atom about other times or nodes becomes a
 * history atom, with the node as its first column. That applies to every atom of a whole-run
 * invariant, and to `ever r(..)` in a single-tick invariant.
 */

import { holds, volatile } from '../../../language/ir/build.ts';
import {
  atomOf,
  type Clause,
  type Atom as IrAtom,
  type Literal,
  testsIn,
  variablesIn,
} from '../../../language/ir/clause.ts';
import { type Expression, int, ME, WILDCARD } from '../../../language/ir/expression.ts';
import type { Invariant, Relation } from '../../../language/ir/program.ts';
import { variable as smtVariable } from '../../smt/build.ts';
import { freeVariables, type Term, termKey, type Variable } from '../../smt/formula.ts';
import { intSort } from '../../smt/sort.ts';
import { encodeClause, encodeExpression, type Scope } from '../encode/clause.ts';
import type { Atom, Clause as Encoded } from '../encode/relational.ts';
import { elementOf } from './cardinality.ts';
import { emptyHead, type History, headlessClause, stableName } from './history.ts';

/**
 * An implication from premise to conclusion. Variables that occur only in the conclusion are
 * existential.
 */
export interface Statement {
  readonly name: string;
  readonly premise: Conjunction;
  readonly conclusion: Conjunction;
  readonly counted: CountedFacts | null;
}

/** A conjunction of literals, with the variables that it introduces. */
export interface Conjunction
  extends Pick<Encoded, 'variables' | 'body' | 'negated' | 'conditions'> {
  /** Facts that were never held or sent. */
  readonly never: readonly NegatedHistoryAtom[];
}

/** A negated history atom. `others` are its wildcards. */
export interface NegatedHistoryAtom {
  readonly atom: Atom;
  readonly others: readonly Variable[];
}

/** A count in an invariant: `number` is the number of values of `element` that satisfy `facts`. */
export interface CountedFacts {
  readonly number: Variable;
  readonly element: Term;
  readonly facts: Conjunction;
  /** The outer variables on which the counted set depends. */
  readonly group: readonly Variable[];
}

/** These cannot clash with names of the program. */
const everPrefix = 'ever ';
const neverPrefix = 'never ';
const testPrefix = 'test ';

/** Returns the history name of an `ever` atom, or null for an atom about the current tick. */
export function everName(name: string): string | null {
  return name.startsWith(everPrefix) ? name.slice(everPrefix.length) : null;
}

/** Encodes an invariant. For a single-tick invariant, the scope is the role that it describes. */
export function statementOf(
  { program, role }: Scope,
  history: History,
  invariant: Invariant,
): Statement {
  const { name, body, conclusion, counted } = invariant;
  const past = history.scope.role.relations
    .filter((each) => each.columns.length > 0)
    .flatMap((each): readonly Relation[] =>
      [everPrefix, neverPrefix].map((prefix) => ({ ...each, name: prefix + each.name })),
    );
  const tests = program.functions.map((each) => volatile(testPrefix + each.name, each.parameters));
  const scope = {
    program,
    role: { ...role, relations: [...role.relations, ...past, ...tests, volatile(emptyHead, [])] },
  };
  const isMembers = (relation: string): boolean =>
    program.roles.some((each) => each.name === relation);
  const located = (
    literals: readonly Literal[],
    when: Invariant['scope'],
    bound: readonly string[] = [],
  ): readonly Literal[] =>
    literals.flatMap((literal) =>
      isMembers(atomOf(literal)?.relation ?? '') ? [literal] : locate(literal, when, bound),
    );
  const written = (literals: readonly Literal[]): Clause => {
    const clause = headlessClause(scope, name, literals);
    return { ...clause, body: clause.body.map(neverAsPositive) };
  };
  const premise = located(body, invariant.scope);
  const whole = [...premise, ...located(conclusion, invariant.scope, variablesIn(premise))];
  const all = [...whole, ...located(counted?.body ?? [], 'ever')];
  // Infer types from all literals, because a variable may occur only in a count, a negation or a test.
  const number: Literal[] =
    counted === undefined ? [] : [{ kind: 'bind', variable: counted.variable, value: int(0) }];
  const typed = [...written(all).body.flatMap(asTyped), ...number];
  const encode = (literals: readonly Literal[]): Encoded =>
    encodeClause(scope, written(literals), () => [], typed);
  // Each of these clauses extends the previous one.
  const given = encode(premise);
  const stated = encode(whole);
  const everything = encode(all);
  return {
    name,
    premise: conjunctionOf(given, null),
    conclusion: conjunctionOf(stated, given),
    counted:
      counted === undefined
        ? null
        : countedFacts(counted.variable, conjunctionOf(everything, stated), {
            element: elementOf(counted.of.map((each) => encodeExpression(scope, each, typed))),
            outer: stated.variables,
          }),
  };
}

/** Returns literals that give types to the variables of a literal. */
function asTyped(literal: Literal): readonly Literal[] {
  if (literal.kind === 'negated') return [{ ...literal, kind: 'atom' }];
  return [literal, ...testsIn(literal).map((each) => holds(testPrefix + each.function, each.args))];
}

/** Returns the literals and variables that `clause` adds to its prefix `before`. */
function conjunctionOf(clause: Encoded, before: Encoded | null): Conjunction {
  const body = clause.body.slice(before?.body.length ?? 0);
  const isNever = ({ relation }: Atom): boolean => relation.name.startsWith(neverPrefix);
  return {
    variables: clause.variables.slice(before?.variables.length ?? 0),
    body: body.filter((atom) => !isNever(atom)),
    negated: clause.negated.slice(before?.negated.length ?? 0),
    conditions: clause.conditions.slice(before?.conditions.length ?? 0),
    never: body.filter(isNever).map(({ relation, args }) => ({
      atom: {
        relation: { ...relation, name: everPrefix + relation.name.slice(neverPrefix.length) },
        args,
      },
      // The encoder names a wildcard after its relation.
      others: args.flatMap(freeVariables).filter((each) => each.name.startsWith(`_${neverPrefix}`)),
    })),
  };
}

function countedFacts(
  variable: string,
  facts: Conjunction,
  { element, outer }: { readonly element: Term; readonly outer: readonly Variable[] },
): CountedFacts {
  const named = [
    ...facts.body.flatMap(({ args }) => args),
    ...facts.never.flatMap(({ atom }) => atom.args),
    ...facts.conditions.map(({ formula }) => formula),
  ].flatMap(freeVariables);
  const outerKeys = new Set(outer.map(termKey));
  const group = new Map<string, Variable>();
  for (const each of named) if (outerKeys.has(termKey(each))) group.set(termKey(each), each);
  return {
    number: smtVariable(variable, intSort),
    element,
    facts,
    group: [...group.values()],
  };
}

/**
 * Encodes a negated history atom as a positive one. `conjunctionOf` recognizes it by its prefix.
 */
function neverAsPositive(literal: Literal): Literal {
  return literal.kind === 'negated' && literal.atom.relation.startsWith(neverPrefix)
    ? { kind: 'atom', atom: literal.atom }
    : literal;
}

/**
 * Locates a literal. A single-tick atom is at the ticking node, and a history atom gets a node
 * column. `bound` are the variables that already have values.
 */
function locate(
  literal: Literal,
  scope: Invariant['scope'],
  bound: readonly string[],
): readonly Literal[] {
  if (literal.kind === 'condition' || literal.kind === 'bind') return [literal];
  const { relation, args, at, ever, stable } = literal.atom;
  if (scope === 'ever' || ever === true) {
    const isStable = literal.kind === 'stable' || stable === true;
    const isNever = literal.kind === 'negated';
    const name = isStable ? stableName(relation) : relation;
    const atom: IrAtom = {
      relation: (isNever ? neverPrefix : everPrefix) + name,
      args: [at ?? WILDCARD, ...args],
      at: null,
    };
    return [{ kind: isNever ? 'negated' : 'atom', atom }];
  }
  const here: Literal = { ...literal, atom: { relation, args, at: null } };
  return at === null ? [here] : [here, isHere(at, bound)];
}

function isHere(at: Expression, bound: readonly string[]): Literal {
  return at.kind === 'variable' && !bound.includes(at.name)
    ? { kind: 'bind', variable: at.name, value: ME }
    : { kind: 'condition', expression: { kind: 'binary', operator: '==', left: at, right: ME } };
}

/** Returns the statement about arbitrary constants, which are named like the variables of its premise. */
export function withConstants(statement: Statement): Statement {
  return { ...statement, premise: { ...statement.premise, variables: [] } };
}

/** Returns the history relations that a statement mentions. */
export function historyNames({ premise, conclusion, counted }: Statement): readonly string[] {
  const parts = [premise, conclusion, ...(counted === null ? [] : [counted.facts])];
  return parts
    .flatMap(({ body, never }) => [...body, ...never.map(({ atom }) => atom)])
    .flatMap(({ relation }) => everName(relation.name) ?? []);
}

/**
 * Checks whether the statement negates or counts history facts. New facts outside its positive
 * premises can then falsify it.
 */
export function dependsOnAbsence({ premise, counted }: Statement): boolean {
  return premise.never.length > 0 || counted !== null;
}
