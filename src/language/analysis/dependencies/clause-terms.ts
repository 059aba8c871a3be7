/**
 * Computes the equalities that hold in every derivation of one clause. The congruence closure
 * combines shared variables, bindings, equality conditions, declared dependencies of functions, and
 * the known equations of the relations that the clause reads.
 */

import { assertNever } from '../../../base/assert.ts';
import { memoized } from '../../../base/memoized.ts';
import { builtins, isBuiltin } from '../../ir/builtins.ts';
import { type Atom, atomOf, type Clause, type HeadArgument, widthOf } from '../../ir/clause.ts';
import type { Expression } from '../../ir/expression.ts';
import { type KeyTerm, keyColumn } from '../../ir/partition-key.ts';
import type { Dependency, Program } from '../../ir/program.ts';
import { baseRole, roleNamed } from '../../ir/schema.ts';
import { type Component, namesOf } from '../component.ts';
import { columnEquations } from './column-equations.ts';
import { apply, Congruence, type Equation, type Term, termKey, withColumns } from './congruence.ts';

/** The terms of one clause, and the congruence that relates them. */
export interface ClauseTerms {
  readonly congruence: Congruence;
  /** One entry per column of the head. A `min` or `max` of two expressions fills two columns. */
  readonly head: readonly HeadColumn[];
  readonly destination: Term | null;
  /** Returns the equations among the head's columns that this clause implies. */
  readonly headEquations: () => readonly Equation[];
  /** Returns the terms of a body atom, or of the `over` atom of an aggregate with a default. */
  readonly arguments: (atom: Atom) => readonly Term[];
}

export interface HeadColumn {
  readonly kind: HeadArgument['kind'];
  readonly term: Term;
}

/** The known equations for each literal of a body; empty for a literal that reads no facts. */
type AssumedEquations = readonly (readonly Equation[])[];

/** Cached by the program's functions, then by clause, then by the assumed equations. */
const termCache = memoized((_functions: Program['functions']) =>
  memoized((_clause: Clause) => new Map<string, ClauseTerms>()),
);

/**
 * Builds the terms of a clause. `known` returns the equations of a relation, either for the facts
 * of this tick (`now`) or for those read through `stable` or a timeout (`earlier`).
 *
 * The result is cached, because successive candidate programs share most of their clauses. Each
 * caller gets its own copy of the congruence and may add terms to it.
 */
export function clauseTerms(
  component: Component,
  clause: Clause,
  known: (relation: string, mode: 'now' | 'earlier') => readonly Equation[],
): ClauseTerms {
  const assumed = clause.body.map((literal) => {
    const atom = atomOf(literal);
    if (atom === null || literal.kind === 'negated') return [];
    const mode = literal.kind === 'atom' ? 'now' : 'earlier';
    return [...membershipEquations(component, atom.relation), ...known(atom.relation, mode)];
  });
  const ofClause = termCache(component.program.functions)(clause);
  const key = assumed.map((equations) => equations.map(equationKey).join(' ')).join(';');
  const terms = ofClause.get(key) ?? buildTerms(component.program, clause, assumed);
  ofClause.set(key, terms);
  return { ...terms, congruence: terms.congruence.copy() };
}

/** Returns a canonical string for an equation. */
export const equationKey: (equation: Equation) => string = memoized(
  ({ column, term }) => `${column}=${termKey(term)}`,
);

/** The membership relation of a single-member role holds one constant id. */
function membershipEquations(component: Component, relation: string): readonly Equation[] {
  if (namesOf(component).get(relation)?.kind !== 'members') return [];
  const role = roleNamed(component.program, baseRole(component.program, relation));
  // Neither clients nor a component declare a size, but both may have many members.
  if (role?.size !== null || role.external) return [];
  return [{ column: 0, term: apply(`member:${role.name}`, []) }];
}

function buildTerms(program: Program, clause: Clause, assumed: AssumedEquations): ClauseTerms {
  const congruence = new Congruence();
  const atoms = new Map<Atom, readonly Term[]>();
  const translate = (expression: Expression): Term => termOf(program, expression);
  const addAtom = (atom: Atom, site: string): void => {
    const terms = atom.args.map((arg, index) =>
      arg.kind === 'wildcard' ? variable(`${site}.${index}`) : translate(arg),
    );
    atoms.set(atom, terms);
    for (const arg of atom.args) addAxioms(program, congruence, arg);
  };
  for (const [index, literal] of clause.body.entries()) {
    const atom = atomOf(literal);
    if (atom !== null) addAtom(atom, `_${index}`);
    if (literal.kind === 'bind') {
      addAxioms(program, congruence, literal.value);
      congruence.equate(variable(literal.variable), translate(literal.value));
    } else if (literal.kind === 'condition') {
      addEqualities(program, congruence, literal.expression);
    }
  }
  for (const [index, literal] of clause.body.entries()) {
    const atom = atomOf(literal);
    const args = atom === null ? [] : (atoms.get(atom) ?? []);
    assume(congruence, args, assumed[index] ?? []);
  }
  for (const arg of clause.head.args) {
    if (arg.kind === 'aggregate' && arg.fallback !== null) addAtom(arg.fallback.over, '_over');
    const parts = arg.kind === 'plain' ? [arg.value] : arg.of;
    for (const part of parts) addAxioms(program, congruence, part);
  }
  const head = headColumns(clause, congruence, translate);
  const destination = clause.head.destination === null ? null : translate(clause.head.destination);
  let found: readonly Equation[] | null = null;
  const headEquations = (): readonly Equation[] => {
    found ??= columnEquations(
      congruence.copy(),
      head.map(({ term }) => term),
    );
    return found;
  };
  const argumentsOf = (atom: Atom): readonly Term[] => atoms.get(atom) ?? [];
  return { congruence, head, destination, headEquations, arguments: argumentsOf };
}

function variable(name: string): Term {
  return { kind: 'variable', name };
}

function assume(
  congruence: Congruence,
  args: readonly Term[],
  equations: readonly Equation[],
): void {
  for (const { column, term } of equations) {
    const left = args[column];
    if (left === undefined) continue;
    congruence.equate(
      left,
      withColumns(term, (index) => args[index] ?? variable(`_no.${index}`)),
    );
  }
}

/**
 * Returns the terms of the head's columns. Within one tick, an aggregate is a function of its
 * group. An `index` is a function of the ranked values, and also determines them.
 */
function headColumns(
  clause: Clause,
  congruence: Congruence,
  translate: (expression: Expression) => Term,
): readonly HeadColumn[] {
  const plain = clause.head.args.flatMap((arg) =>
    arg.kind === 'plain' ? [translate(arg.value)] : [],
  );
  const columns: HeadColumn[] = [];
  for (const arg of clause.head.args) {
    if (arg.kind === 'plain') {
      columns.push({ kind: 'plain', term: translate(arg.value) });
      continue;
    }
    for (let part = 0; part < widthOf(arg); part++) {
      const name = `${arg.kind}:${clause.id}:${columns.length}`;
      const inputs = arg.kind === 'aggregate' ? plain : arg.of.map(translate);
      const term = apply(name, inputs, 'tick');
      columns.push({ kind: arg.kind, term });
      if (arg.kind === 'index') {
        for (const [at, other] of [...plain, ...inputs].entries()) {
          congruence.equate(other, apply(`${name}:${at}`, [term], 'tick'));
        }
      }
    }
  }
  for (const { term } of columns) congruence.add(term);
  return columns;
}

/** Adds the equalities that a true condition implies: `a == b`, also under `&&`. */
function addEqualities(program: Program, congruence: Congruence, expression: Expression): void {
  addAxioms(program, congruence, expression);
  if (expression.kind !== 'binary') return;
  if (expression.operator === '&&') {
    addEqualities(program, congruence, expression.left);
    addEqualities(program, congruence, expression.right);
  } else if (expression.operator === '==') {
    congruence.equate(termOf(program, expression.left), termOf(program, expression.right));
  }
}

/**
 * Adds axioms for the subexpressions: inverses of `+` and `-`, projections of tuples, and the
 * declared dependencies of functions.
 */
function addAxioms(program: Program, congruence: Congruence, expression: Expression): void {
  const whole = termOf(program, expression);
  const of = (sub: Expression): Term => termOf(program, sub);
  switch (expression.kind) {
    case 'binary': {
      addAxioms(program, congruence, expression.left);
      addAxioms(program, congruence, expression.right);
      const [left, right] = [of(expression.left), of(expression.right)];
      if (expression.operator === '+') {
        congruence.equate(left, apply('-', [whole, right]));
        congruence.equate(right, apply('-', [whole, left]));
      } else if (expression.operator === '-') {
        congruence.equate(left, apply('+', [whole, right]));
      }
      return;
    }
    case 'tuple':
      for (const [index, item] of expression.items.entries()) {
        addAxioms(program, congruence, item);
        congruence.equate(of(item), apply(`component:${index}`, [whole]));
      }
      return;
    case 'call':
      for (const arg of expression.args) addAxioms(program, congruence, arg);
      addCall(program, congruence, expression.function, expression.args.map(of), whole);
      return;
    default:
      congruence.add(whole);
  }
}

function addCall(
  program: Program,
  congruence: Congruence,
  name: string,
  args: readonly Term[],
  result: Term,
): void {
  const { parameters, dependencies } = functionDependencies(program, name);
  const value = (of: string): Term | undefined =>
    of === 'result' ? result : args[parameters.indexOf(of)];
  for (const { from, to } of dependencies) {
    const inputs = from.map(value).filter((term) => term !== undefined);
    if (inputs.length < from.length) continue;
    for (const target of to) {
      const left = value(target);
      if (left === undefined || from.includes(target)) continue;
      congruence.equate(left, apply(`${name}:${from.join(',')}:${target}`, inputs));
    }
  }
}

function functionDependencies(
  program: Program,
  name: string,
): { readonly parameters: readonly string[]; readonly dependencies: readonly Dependency[] } {
  const declared = program.functions.find((each) => each.name === name);
  if (declared !== undefined) {
    const parameters = declared.parameters.map((parameter) => parameter.name);
    // Only the calls of an `extern` function are monitored, so only its declarations are assumed.
    return { parameters, dependencies: declared.body === null ? declared.dependencies : [] };
  }
  if (!isBuiltin(name)) return { parameters: [], dependencies: [] };
  const { signatures, dependencies } = builtins[name];
  return { parameters: (signatures[0]?.parameters ?? []).map((each) => each.name), dependencies };
}

/** Returns the term of one element of a partitioning key, for a fact with these column terms. */
export function keyTerm(program: Program, part: KeyTerm, columns: readonly Term[]): Term {
  const values = new Map(columns.map((term, index) => [`#${index}`, term]));
  const filled = (term: Term): Term => {
    if (term.kind === 'variable') return values.get(term.name) ?? term;
    return term.kind === 'apply' ? { ...term, args: term.args.map(filled) } : term;
  };
  return filled(termOf(program, typeof part === 'number' ? keyColumn(part) : part));
}

/** Translates an expression without wildcards to a term. */
function termOf(program: Program, expression: Expression): Term {
  const of = (sub: Expression): Term => termOf(program, sub);
  switch (expression.kind) {
    case 'variable':
      return variable(expression.name);
    case 'wildcard':
      return variable('_');
    case 'int':
      return apply(`int:${expression.value}`, []);
    case 'bool':
      return apply(`bool:${expression.value}`, []);
    case 'string':
      return apply(`string:${JSON.stringify(expression.value)}`, []);
    case 'parameter':
      return apply(`parameter:${expression.name}`, []);
    case 'me':
      return apply('me', [], 'node');
    case 'binary':
      return apply(expression.operator, [of(expression.left), of(expression.right)]);
    case 'unary':
      return apply(`unary:${expression.operator}`, [of(expression.operand)]);
    case 'if':
      return apply('if', [expression.condition, expression.then, expression.otherwise].map(of));
    case 'call':
      return apply(`call:${expression.function}`, expression.args.map(of));
    case 'tuple':
      return apply('tuple', expression.items.map(of));
    case 'component':
      return apply(`component:${expression.index}`, [of(expression.of)]);
    case 'set':
      return apply('set', expression.items.map(of));
    case 'map':
      return apply(
        'map',
        expression.entries.flatMap((each) => [of(each.key), of(each.value)]),
      );
    default:
      return assertNever(expression);
  }
}
