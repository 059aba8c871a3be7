/** Expands `persist r` and `persist r(..) until body` into clauses. */

import { nearestName } from '../../../base/suggest.ts';
import { type Atom, type Clause, type Head, type Literal, variablesIn } from '../../ir/clause.ts';
import { type Expression, variable, variablesOf } from '../../ir/expression.ts';
import { recordParts } from '../../ir/notation.ts';
import type { Relation } from '../../ir/program.ts';
import type { Column } from '../../ir/type.ts';
import type { PersistStatement, RoleItem } from '../ast.ts';
import { syntaxMessages } from '../messages.ts';
import type { Lowering } from './context.ts';
import { resolveAll } from './resolve-expression.ts';
import { resolveLiterals } from './resolve-literal.ts';

export interface PersistExpansion {
  /**
   * The helper relation for an `until` condition that is not a single atom. Null if none is needed.
   */
  readonly relation: Relation | null;
  readonly clauses: readonly Omit<Clause, 'id'>[];
}

const emptyExpansion: PersistExpansion = { relation: null, clauses: [] };

/**
 * Expands a `persist` statement. `persist r(x) until g(x)` becomes `r(x) :+ r(x), !g(x)`.
 *
 * Any other condition, or one with variables of its own, gets a helper relation:
 * `forget_r(x) :- r(x), ..` and `r(x) :+ r(x), !forget_r(x)`.
 */
export function lowerPersist(
  role: RoleItem,
  statement: PersistStatement,
  relations: ReadonlyMap<string, Relation>,
  lowering: Lowering,
): PersistExpansion {
  const relation = relations.get(statement.name.text);
  if (relation === undefined) {
    reportUnknown(role, statement, relations, lowering);
    return emptyExpansion;
  }
  const arity = relation.columns.length;
  const given = statement.args ?? relation.columns.map((): Expression => ({ kind: 'wildcard' }));
  if (given.length !== arity) {
    const parameters = { name: relation.name, columns: relation.columns, given: given.length };
    const first = lowering.declarations.get(`relation ${role.name.text} ${relation.name}`);
    lowering.diagnostics.push(
      syntaxMessages.report('IR0302', statement.span, { ...parameters, declared: first ?? null }),
    );
    return emptyExpansion;
  }
  const args = namedArguments(given, relation.columns, statement, lowering);
  if (args === null) return emptyExpansion;
  lowering.names.spans.set(args, statement.span);
  const persisted = atomOver(relation.name, args, statement, lowering);
  if (statement.until.length === 0) {
    return {
      relation: null,
      clauses: [persistenceClause(persisted, [], 'persist', statement, lowering)],
    };
  }
  return lowerUntil(role, statement, relation, persisted, lowering);
}

function lowerUntil(
  role: RoleItem,
  statement: PersistStatement,
  relation: Relation,
  persisted: Atom,
  lowering: Lowering,
): PersistExpansion {
  const { scope } = lowering;
  const locals = scope.locals.get(role.name.text);
  const isFact = (name: string): boolean =>
    locals?.has(name) === true || scope.channels.has(name) || scope.roles.has(name);
  const until = resolveLiterals(statement.until, isFact, lowering);
  const bound = new Set(persisted.args.flatMap(variablesOf));
  const [only] = until;
  if (until.length === 1 && only?.kind === 'atom') {
    const isCovered = only.atom.args.flatMap(variablesOf).every((name) => bound.has(name));
    if (isCovered && !only.atom.args.some(mayOmitParts)) {
      const negated = withSpan<Literal>({ kind: 'negated', atom: only.atom }, statement, lowering);
      const clause = persistenceClause(persisted, [negated], 'persist-until', statement, lowering);
      return { relation: null, clauses: [clause] };
    }
  }
  const used = new Set(until.flatMap(variablesOfLiteral));
  const isUsed = (arg?: Expression): boolean => arg?.kind === 'variable' && used.has(arg.name);
  const columns = relation.columns.filter((_, index) => isUsed(persisted.args[index]));
  const name = freshName(`forget_${relation.name}`, role, lowering);
  const args = persisted.args.filter(isUsed);
  const garbage = atomOver(name, args, statement, lowering);
  const head = headOf(garbage, statement, lowering);
  const pattern = persisted.args.map(
    (arg): Expression =>
      isUsed(arg) ? arg : withSpan({ kind: 'wildcard' } as const, statement, lowering),
  );
  const holder = atomOver(relation.name, pattern, statement, lowering);
  const holds = withSpan<Literal>({ kind: 'atom', atom: holder }, statement, lowering);
  const negated = withSpan<Literal>({ kind: 'negated', atom: garbage }, statement, lowering);
  return {
    relation: { name, columns, dependencies: [], durable: false },
    clauses: [
      { kind: 'now', head, body: [holds, ...until], written: 'clause' },
      persistenceClause(persisted, [negated], 'persist-until', statement, lowering),
    ],
  };
}

/** Returns true if the argument may be a pattern that a negated atom cannot have. */
function mayOmitParts(arg: Expression): boolean {
  if (arg.kind !== 'tuple') return arg.kind === 'map' || recordParts(arg) !== null;
  return arg.items.some((item) => item.kind === 'wildcard' || mayOmitParts(item));
}

function reportUnknown(
  role: RoleItem,
  statement: PersistStatement,
  relations: ReadonlyMap<string, Relation>,
  lowering: Lowering,
): void {
  const name = statement.name.text;
  if (lowering.scope.unparsedNames.has(name)) return;
  const nearest = nearestName(name, relations.keys()) ?? null;
  const parameters = { name, role: role.name.text, nearest };
  lowering.diagnostics.push(syntaxMessages.report('IR0209', statement.name.span, parameters));
}

function persistenceClause(
  persisted: Atom,
  condition: readonly Literal[],
  written: Clause['written'],
  statement: PersistStatement,
  lowering: Lowering,
): Omit<Clause, 'id'> {
  const holds = withSpan<Literal>({ kind: 'atom', atom: persisted }, statement, lowering);
  const head = headOf(persisted, statement, lowering);
  return { kind: 'next', head, body: [holds, ...condition], written };
}

function headOf(atom: Atom, statement: PersistStatement, lowering: Lowering): Head {
  const args = atom.args.map((value) =>
    withSpan({ kind: 'plain', value } as const, statement, lowering),
  );
  return withSpan({ relation: atom.relation, args, destination: null }, statement, lowering);
}

function atomOver(
  relation: string,
  args: readonly Expression[],
  statement: PersistStatement,
  lowering: Lowering,
): Atom {
  return withSpan({ relation, args, at: null }, statement, lowering);
}

function withSpan<Node extends object>(
  node: Node,
  statement: PersistStatement,
  lowering: Lowering,
): Node {
  lowering.names.spans.set(node, statement.span);
  return node;
}

/**
 * Returns a distinct variable for each column, replacing `_` by a variable named after the column.
 * Returns null, after reporting, if an argument is anything else.
 */
function namedArguments(
  given: readonly Expression[],
  columns: readonly Column[],
  statement: PersistStatement,
  lowering: Lowering,
): readonly Expression[] | null {
  const resolved = resolveAll(given, lowering.names);
  const taken = new Set<string>(resolved.flatMap(variablesOf));
  for (const literal of statement.until)
    for (const name of variablesOfLiteral(literal)) taken.add(name);
  const seen = new Set<string>();
  const args: Expression[] = [];
  for (const [index, arg] of resolved.entries()) {
    if (arg.kind === 'variable' && !seen.has(arg.name)) {
      seen.add(arg.name);
      args.push(arg);
    } else if (arg.kind === 'wildcard') {
      let name = columns[index]?.name ?? `column${index}`;
      while (taken.has(name) || lowering.names.isParameter(name)) name = `${name}_`;
      taken.add(name);
      args.push(withSpan(variable(name), statement, lowering));
    } else {
      const span = lowering.names.spans.get(arg) ?? statement.span;
      lowering.diagnostics.push(
        syntaxMessages.report('IR0406', span, { relation: statement.name.text }),
      );
      return null;
    }
  }
  return args;
}

/** Reserves a relation name that no declaration of the program uses. */
function freshName(wanted: string, role: RoleItem, lowering: Lowering): string {
  const { scope, declarations: places } = lowering;
  const isTaken = (name: string): boolean =>
    scope.channels.has(name) ||
    scope.roles.has(name) ||
    scope.functions.has(name) ||
    [...scope.locals.values()].some((locals) => locals.has(name)) ||
    places.has(`relation ${role.name.text} ${name}`);
  let name = wanted;
  for (let count = 2; isTaken(name); count++) name = `${wanted}_${count}`;
  places.set(`relation ${role.name.text} ${name}`, { start: 0, end: 0 });
  return name;
}

function variablesOfLiteral(literal: Literal): readonly string[] {
  const inDelay = literal.kind === 'expired' ? variablesOf(literal.delayMs) : [];
  return [...variablesIn([literal]), ...inDelay];
}
