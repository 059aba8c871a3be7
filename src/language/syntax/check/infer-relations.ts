/**
 * Infers the column types of undeclared relations. A column gets the first complete type that an
 * `init` or a clause gives it. The checker then treats the relation as declared, and reports
 * conflicts.
 */

import { groupByEach } from '../../../base/collections.ts';
import type { Diagnostic } from '../../../base/diagnostic.ts';
import { now } from '../../ir/build.ts';
import { type Clause, readsOf } from '../../ir/clause.ts';
import type { Program, Relation, Role } from '../../ir/program.ts';
import { type VisibleNames, visibleIn } from '../../ir/schema.ts';
import { type Column, printType, type Type } from '../../ir/type.ts';
import type { Lowering } from '../lower/context.ts';
import { isPlaceholder } from '../lower/implied-relations.ts';
import { inheritSpan } from '../lower/resolve-expression.ts';
import { syntaxMessages } from '../messages.ts';
import { checkBody } from './clause.ts';
import { type Context, localDeclarationSpan, newContext } from './context.ts';
import { inferHead } from './head.ts';
import { typeOfTerm } from './unification.ts';

/** Returns the program with the inferred types, and an error for each relation that lacks one. */
export function inferRelations(
  program: Program,
  lowering: Lowering,
): { readonly program: Program; readonly unknown: readonly Diagnostic[] } {
  // The errors of this context are dropped, because the real check finds them again.
  const context = newContext(program, lowering);
  const unknown: Diagnostic[] = [];
  const roles = program.roles.map((role) => {
    const implied = new Set(lowering.scope.inferred.get(role.name)?.map(({ name }) => name.text));
    if (implied.size === 0) return role;
    const typed = columnTypes(role, context);
    const relations = role.relations.map((relation) =>
      inheritSpan(relation, { ...relation, columns: typed(relation.columns) }, lowering.names),
    );
    for (const relation of relations) {
      if (implied.has(relation.name)) unknown.push(...unknownColumn(role, relation, context));
    }
    return inheritSpan(role, { ...role, relations }, lowering.names);
  });
  return { program: { ...program, roles }, unknown };
}

function placeholderOf({ type }: Column): string | null {
  return type.kind === 'opaque' && isPlaceholder(type.name) ? type.name : null;
}

/** Solves the role's placeholders with a worklist, and returns a function that replaces them. */
function columnTypes(
  role: Role,
  context: Context,
): (columns: readonly Column[]) => readonly Column[] {
  const types = new Map<string | null, Type>();
  const typed = (columns: readonly Column[]): readonly Column[] =>
    columns.map((column) => ({ ...column, type: types.get(placeholderOf(column)) ?? column.type }));
  const names = visibleIn(context.program, role);
  const visible: VisibleNames = {
    ...names,
    get: (name) => {
      const found = names.get(name);
      return found && { ...found, columns: typed(found.columns) };
    },
  };
  const openColumns = (name: string): readonly (string | null)[] =>
    visible.get(name)?.columns.map(placeholderOf) ?? [];
  const isComplete = (name: string): boolean => openColumns(name).every((each) => each === null);
  const sources = [
    ...role.initial.map((fact) => now(fact.relation, fact.args, [])),
    ...role.clauses,
  ];
  const readers = groupByEach(sources, readsOf);
  const queue = new Set(sources);
  /** Takes the missing types of a clause's head from the clause. Returns true if there were any. */
  const learn = (clause: Clause): boolean => {
    const { relation } = clause.head;
    if (isComplete(relation)) return false;
    const terms = inferHead(clause.head, checkBody(clause, role, visible, context));
    const before = types.size;
    for (const [index, placeholder] of openColumns(relation).entries()) {
      const term = terms[index];
      const type = term && typeOfTerm(term);
      if (placeholder !== null && type != null) types.set(placeholder, type);
    }
    if (types.size === before) return false;
    for (const reader of readers.get(relation) ?? []) queue.add(reader);
    return true;
  };
  let hasLearned = true;
  while (hasLearned) {
    for (const clause of queue) {
      queue.delete(clause);
      if (readsOf(clause).every(isComplete)) learn(clause);
    }
    // A clause that reads unknown types may pick a wrong overload, so it is a last resort. Only
    // the first one that helps is used.
    hasLearned = sources.some(learn);
  }
  return typed;
}

function unknownColumn(
  role: Role,
  { name, columns }: Relation,
  context: Context,
): readonly Diagnostic[] {
  const open = columns.find((column) => placeholderOf(column) !== null);
  if (open === undefined) return [];
  const texts = columns.map(
    (column) => `${column.name}: ${placeholderOf(column) === null ? printType(column.type) : '..'}`,
  );
  return [
    syntaxMessages.report('IR0320', localDeclarationSpan(context, role.name, name), {
      what: `column \`${open.name}\` of \`${name}\``,
      help: `declare it: \`relation ${name}(${texts.join(', ')})\``,
    }),
  ];
}
