/**
 * Declared invariants for the solver. What they say of other times and nodes is a fact with its place in front: every fact of an
 * invariant of all times is one, and in an invariant of one tick `ever r(..)`.
 */

import { atomOf, type Clause, type Atom as IrAtom, type Literal } from '../../ir/clause.ts';
import { type Expression, int, ME, WILDCARD } from '../../ir/expression.ts';
import { expandBody } from '../../ir/pattern.ts';
import type { Invariant, Relation } from '../../ir/program.ts';
import { visibleIn } from '../../ir/schema.ts';
import { variable as smtVariable } from '../../smt/build.ts';
import { freeVariables, type Term, termKey, type Variable } from '../../smt/formula.ts';
import { intSort } from '../../smt/sort.ts';
import { encodeClause, encodeIn, type Scope } from '../encode/clause.ts';
import type { Atom, Clause as Encoded } from '../encode/relational.ts';
import { elementOf } from './cardinality.ts';
import { type History, stableName } from './history.ts';

/** Where the premise holds, so does the conclusion, for some values of the variables that only it has. */
export interface Statement {
  readonly name: string;
  readonly premise: Part;
  readonly conclusion: Part;
  readonly counted: CountedFacts | null;
}

export interface Part extends Pick<Encoded, 'variables' | 'body' | 'negated' | 'conditions'> {
  /** What was never held or sent. */
  readonly never: readonly Never[];
}

/** No such fact, whatever its other columns are. */
export interface Never {
  readonly atom: Atom;
  readonly others: readonly Variable[];
}

/** The number of values of `element` that there are such facts of. */
export interface CountedFacts {
  readonly number: Variable;
  readonly element: Term;
  readonly facts: Part;
  /** Those variables that a set of facts is given by. */
  readonly group: readonly Variable[];
}

/** Names of the program can't be these. */
const everPrefix = 'ever ';
const neverPrefix = 'never ';
const headName = '=>';

/** Of a fact of any time, the name in the history; null of one of this tick. */
export function everName(name: string): string | null {
  return name.startsWith(everPrefix) ? name.slice(everPrefix.length) : null;
}

/** `scope` is that of the nodes that an invariant of one tick speaks of. */
export function statementOf(
  { program, role }: Scope,
  history: History,
  invariant: Invariant,
): Statement {
  const { name, body, conclusion, counted } = invariant;
  const nothing: Relation = { name: headName, columns: [], dependencies: [], durable: false };
  const past = history.scope.role.relations
    .filter((each) => each.columns.length > 0)
    .flatMap((each): readonly Relation[] =>
      [everPrefix, neverPrefix].map((prefix) => ({ ...each, name: prefix + each.name })),
    );
  const scope = {
    program,
    role: { ...role, relations: [...role.relations, ...past, nothing] },
  };
  const columns = (relation: string): readonly string[] =>
    visibleIn(program, scope.role)
      .get(relation)
      ?.columns.map((column) => column.name) ?? [];
  const parameters = new Set(program.parameters.map((parameter) => parameter.name));
  const isMembers = (relation: string): boolean =>
    program.roles.some((each) => each.name === relation);
  const placed = (literals: readonly Literal[], when: Invariant['scope']): readonly Literal[] =>
    literals.flatMap((literal) =>
      isMembers(atomOf(literal)?.relation ?? '') ? [literal] : atPlace(literal, when),
    );
  const written = (literals: readonly Literal[]): Clause => {
    const head = { relation: headName, args: [], destination: null };
    const clause: Clause = { id: name, kind: 'now', head, body: literals, written: 'clause' };
    return { ...clause, body: expandBody(clause, columns, parameters).map(named) };
  };
  const premise = placed(body, invariant.scope);
  const whole = [...premise, ...placed(conclusion, invariant.scope)];
  const all = [...whole, ...placed(counted?.body ?? [], 'ever')];
  // A lemma may speak of values that only facts name which it counts, or that are absent.
  const number: Literal[] =
    counted === undefined ? [] : [{ kind: 'bind', variable: counted.variable, value: int(0) }];
  const typed = [...written(all).body, ...number];
  const encode = (literals: readonly Literal[]): Encoded =>
    encodeClause(scope, written(literals), () => [], typed);
  const [given, stated, everything] = [encode(premise), encode(whole), encode(all)];
  return {
    name,
    premise: partOf(given, null),
    conclusion: partOf(stated, given),
    counted:
      counted === undefined
        ? null
        : countedFacts(counted.variable, partOf(everything, stated), {
            element: elementOf(counted.of.map((each) => encodeIn(scope, each, typed))),
            outer: stated.variables,
          }),
  };
}

/** What the clause has and `before` hasn't, of which it is the beginning. */
function partOf(clause: Encoded, before: Encoded | null): Part {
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
      // Columns without a name are called after the relation.
      others: args.flatMap(freeVariables).filter((each) => each.name.startsWith(`_${neverPrefix}`)),
    })),
  };
}

function countedFacts(
  variable: string,
  facts: Part,
  { element, outer }: { readonly element: Term; readonly outer: readonly Variable[] },
): CountedFacts {
  const named = [
    ...facts.body.flatMap(({ args }) => args),
    ...facts.never.flatMap(({ atom }) => atom.args),
    ...facts.conditions.map(({ formula }) => formula),
  ].flatMap(freeVariables);
  const isOuter = new Set(outer.map(termKey));
  const group = new Map(
    named.flatMap((each) => (isOuter.has(termKey(each)) ? [[termKey(each), each] as const] : [])),
  );
  return {
    number: smtVariable(variable, intSort),
    element,
    facts,
    group: [...group.values()],
  };
}

/** What is absent from a history is looked for like what is there. */
function named(literal: Literal): Literal {
  return literal.kind === 'negated' && literal.atom.relation.startsWith(neverPrefix)
    ? { kind: 'atom', atom: literal.atom }
    : literal;
}

/** A fact of this tick is at the node that ticks, one of any time has its place in front. */
function atPlace(literal: Literal, scope: Invariant['scope']): readonly Literal[] {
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
  return at === null ? [here] : [here, isHere(at)];
}

function isHere(at: Expression): Literal {
  return at.kind === 'variable'
    ? { kind: 'bind', variable: at.name, value: ME }
    : { kind: 'condition', expression: { kind: 'binary', operator: '==', left: at, right: ME } };
}

/** The statement as several with one premise: what two parts of the conclusion say of one value stays together. */
export function split(statement: Statement): readonly Statement[] {
  const { variables, body, conditions } = statement.conclusion;
  const own = new Set(variables.map(termKey));
  const pieces = [
    ...body.map((atom) => ({
      body: [atom],
      conditions: [],
      open: atom.args.flatMap(freeVariables),
    })),
    ...conditions.map((condition) => ({
      body: [],
      conditions: [condition],
      open: freeVariables(condition.formula),
    })),
  ];
  const groups: { keys: Set<string>; pieces: typeof pieces }[] = [];
  for (const piece of pieces) {
    const keys = new Set(piece.open.map(termKey).filter((key) => own.has(key)));
    const met = groups.filter((group) => [...keys].some((key) => group.keys.has(key)));
    for (const group of met) groups.splice(groups.indexOf(group), 1);
    groups.push({
      keys: new Set([...keys, ...met.flatMap((group) => [...group.keys])]),
      pieces: [...met.flatMap((group) => group.pieces), piece],
    });
  }
  return groups.map((group) => ({
    ...statement,
    conclusion: {
      never: [],
      variables: variables.filter((each: Variable) => group.keys.has(termKey(each))),
      body: group.pieces.flatMap((piece) => piece.body),
      negated: [],
      conditions: group.pieces.flatMap((piece) => piece.conditions),
    },
  }));
}

/** Names of the history that the statement speaks of. */
export function pastNames({ premise, conclusion, counted }: Statement): readonly string[] {
  const parts = [premise, conclusion, ...(counted === null ? [] : [counted.facts])];
  return parts
    .flatMap(({ body, never }) => [...body, ...never.map(({ atom }) => atom)])
    .flatMap(({ relation }) => everName(relation.name) ?? []);
}

/** More facts may make it false, besides those of its premise. */
export function isOfAbsence({ premise, counted }: Statement): boolean {
  return premise.never.length > 0 || counted !== null;
}
