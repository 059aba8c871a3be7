/** Lowers a role: its declarations, initial facts and clauses. */

import { nearestName } from '../../../base/suggest.ts';
import type { Clause } from '../../ir/clause.ts';
import type { InitialFact, Relation, Role, StaticRelation, Timer } from '../../ir/program.ts';
import type {
  ClauseStatement,
  InitStatement,
  RelationStatement,
  RoleItem,
  StaticStatement,
} from '../ast.ts';
import { syntaxMessages } from '../messages.ts';
import { type Lowering, lowerDependencies, requireRole } from './context.ts';
import { lowerPersist } from './persist.ts';
import { inheritSpan, resolveAll, resolveExpression } from './resolve-expression.ts';
import { resolveLiterals } from './resolve-literal.ts';
import { resolveColumns } from './resolve-type.ts';

interface Draft {
  readonly relations: Relation[];
  readonly statics: StaticRelation[];
  readonly timers: Timer[];
  readonly initial: InitialFact[];
  readonly clauses: Clause[];
}

export function lowerRole(item: RoleItem, lowering: Lowering): Role {
  const { names } = lowering;
  const name = item.name.text;
  lowering.declarations.set(`role ${name}`, item.name.span);
  if (item.of !== null) requireRole(item.of, lowering);
  if (item.groups !== null) lowering.declarations.set(`groups ${name}`, item.groups.span);
  const draft: Draft = { relations: [], statics: [], timers: [], initial: [], clauses: [] };
  // Declarations come first, because `persist` may refer to a relation that is declared after it.
  for (const statement of [...item.statements, ...(lowering.scope.inferred.get(name) ?? [])]) {
    lowerDeclaration(item, statement, draft, lowering);
  }
  const relations = new Map(draft.relations.map((relation) => [relation.name, relation]));
  for (const statement of item.statements)
    lowerBehaviour(item, statement, draft, relations, lowering);
  const role: Role = {
    name,
    external: item.external,
    size: item.size === null ? null : resolveExpression(item.size, names),
    of: item.of?.text ?? null,
    parts: item.parts === null ? null : resolveExpression(item.parts, names),
    ...(item.groups !== null && { groups: item.groups.text }),
    ...(item.sequential && { sequential: true }),
    ...(item.log !== null && { log: item.log.text }),
    ...draft,
  };
  names.spans.set(role, item.header);
  return role;
}

function lowerDeclaration(
  role: RoleItem,
  statement: RoleItem['statements'][number],
  draft: Draft,
  lowering: Lowering,
): void {
  const recordSpan = (
    name: { readonly text: string },
    span: { start: number; end: number },
  ): void => {
    const key = `${statement.kind} ${role.name.text} ${name.text}`;
    if (!lowering.declarations.has(key)) lowering.declarations.set(key, span);
  };
  switch (statement.kind) {
    case 'relation':
      recordSpan(statement.name, statement.name.span);
      draft.relations.push(lowerRelation(statement, lowering));
      break;
    case 'static':
      recordSpan(statement.name, statement.name.span);
      draft.statics.push(lowerStatic(statement, lowering));
      break;
    case 'timer': {
      recordSpan(statement.name, statement.name.span);
      const periodMs = resolveExpression(statement.period, lowering.names);
      const timer: Timer = { name: statement.name.text, periodMs };
      lowering.names.spans.set(timer, statement.span);
      draft.timers.push(timer);
      break;
    }
    case 'init':
    case 'persist':
    case 'clause':
      break;
  }
}

function lowerBehaviour(
  role: RoleItem,
  statement: RoleItem['statements'][number],
  draft: Draft,
  relations: ReadonlyMap<string, Relation>,
  lowering: Lowering,
): void {
  const add = (clause: Omit<Clause, 'id'>): void => {
    const id = `${role.name.text}.${draft.clauses.length + 1}`;
    const numbered: Clause = { id, ...clause };
    lowering.names.spans.set(numbered, statement.span);
    lowering.declarations.set(`clause ${id}`, statement.span);
    draft.clauses.push(numbered);
  };
  if (statement.kind === 'init') draft.initial.push(lowerInit(role, statement, lowering));
  if (statement.kind === 'clause') add(lowerClause(role, statement, lowering));
  if (statement.kind === 'persist') {
    const expansion = lowerPersist(role, statement, relations, lowering);
    if (expansion.relation !== null) draft.relations.push(expansion.relation);
    for (const clause of expansion.clauses) add(clause);
  }
}

function lowerRelation(statement: RelationStatement, lowering: Lowering): Relation {
  const columns = resolveColumns(statement.columns, lowering.types);
  const all = columns.map((column) => column.name);
  const relation: Relation = {
    name: statement.name.text,
    columns,
    dependencies: lowerDependencies(statement.dependencies, all, lowering),
    durable: statement.durable,
  };
  lowering.names.spans.set(relation, statement.span);
  return relation;
}

function lowerStatic(statement: StaticStatement, lowering: Lowering): StaticRelation {
  const columns = resolveColumns(statement.columns, lowering.types);
  const all = columns.map((column) => column.name);
  const facts = statement.facts.map((fact) => {
    const args = resolveAll(fact.args, lowering.names);
    lowering.names.spans.set(args, fact.span);
    return args;
  });
  const table: StaticRelation = {
    name: statement.name.text,
    columns,
    dependencies: lowerDependencies(statement.dependencies, all, lowering),
    facts,
  };
  lowering.names.spans.set(table, statement.span);
  return table;
}

function lowerInit(role: RoleItem, statement: InitStatement, lowering: Lowering): InitialFact {
  const name = statement.name.text;
  const args = resolveAll(statement.args, lowering.names);
  const fact: InitialFact = { relation: name, args };
  lowering.names.spans.set(fact, statement.span);
  requireRelation(role, statement.name, lowering);
  return fact;
}

/** Reports an error unless the name is a relation of the role. */
function requireRelation(role: RoleItem, name: InitStatement['name'], lowering: Lowering): void {
  const locals = lowering.scope.locals.get(role.name.text);
  if (lowering.scope.unparsedNames.has(name.text) || locals?.get(name.text)?.kind === 'relation')
    return;
  const relations = [...(locals ?? [])].filter(([, local]) => local.kind === 'relation');
  const names = relations.map(([local]) => local);
  const nearest = nearestName(name.text, names) ?? null;
  const parameters = { name: name.text, role: role.name.text, nearest };
  lowering.diagnostics.push(syntaxMessages.report('IR0209', name.span, parameters));
}

function lowerClause(
  role: RoleItem,
  statement: ClauseStatement,
  lowering: Lowering,
): Omit<Clause, 'id'> {
  const { scope } = lowering;
  const locals = scope.locals.get(role.name.text);
  const isRelation = (name: string): boolean =>
    locals?.has(name) === true || scope.channels.has(name) || scope.roles.has(name);
  return {
    kind: statement.operator,
    head: lowerHead(statement.head, lowering),
    body: resolveLiterals(statement.body, isRelation, lowering),
    written: 'clause',
  };
}

function lowerHead(head: Clause['head'], lowering: Lowering): Clause['head'] {
  const { names } = lowering;
  const args = head.args.map((argument): Clause['head']['args'][number] => {
    if (argument.kind === 'plain') {
      const value = resolveExpression(argument.value, names);
      return value === argument.value
        ? argument
        : inheritSpan(argument, { ...argument, value }, names);
    }
    const of = resolveAll(argument.of, names);
    if (argument.kind === 'index') {
      return of === argument.of ? argument : inheritSpan(argument, { ...argument, of }, names);
    }
    const { fallback } = argument;
    const resolvedFallback = fallback && {
      value: resolveExpression(fallback.value, names),
      over: inheritSpan(
        fallback.over,
        { ...fallback.over, args: resolveAll(fallback.over.args, names) },
        names,
      ),
    };
    return inheritSpan(argument, { ...argument, of, fallback: resolvedFallback }, names);
  });
  const destination = head.destination && resolveExpression(head.destination, names);
  const same =
    destination === head.destination && args.every((each, index) => each === head.args[index]);
  return same ? head : inheritSpan(head, { ...head, args, destination }, names);
}
