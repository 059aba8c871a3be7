/**
 * The source formatter (`optimize fmt`). It works on the syntax tree, so it keeps comments and the
 * order of declarations.
 */

import { match } from 'ts-pattern';
import { type Diagnostic, hasErrors, inSourceOrder } from '../../base/diagnostic.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { cover, type Source, type Span } from '../../base/source.ts';
import type { Literal } from '../ir/clause.ts';
import {
  clauseOperators,
  literalPieces,
  persistPieces,
  printAtom,
  printHead,
  rulePieces,
} from '../ir/print/clause.ts';
import {
  amountText,
  channelPieces,
  commandPieces,
  factText,
  fdText,
  functionPieces,
  initPieces,
  keyText,
  latticePieces,
  operationPieces,
  parameterPieces,
  relationPieces,
  roleHeader,
  timerPieces,
} from '../ir/print/declaration.ts';
import { type Pieces, withSuffix } from '../ir/print/layout.ts';
import { ghostPieces, implicationPieces } from '../ir/print/program.ts';
import type {
  Ast,
  ChannelItem,
  ClauseStatement,
  FunctionItem,
  ImportItem,
  InitStatement,
  InvariantItem,
  Item,
  LatticeItem,
  ParameterItem,
  PersistStatement,
  RelationStatement,
  ReplicateItem,
  RoleItem,
  Statement,
  StaticStatement,
  SurfaceColumn,
  SurfaceDependency,
  SurfaceType,
  TimerStatement,
  TypeItem,
  WorkloadEntry,
} from './ast.ts';
import { CommentWriter } from './comment-writer.ts';
import { parse } from './parse/parser.ts';

/**
 * Returns the formatted text, or the diagnostics if there are syntax errors. Formatting is
 * idempotent.
 */
export function format(source: Source): Result<string, readonly Diagnostic[]> {
  const ast = parse(source);
  const diagnostics = inSourceOrder(ast.diagnostics);
  if (hasErrors(diagnostics)) return err(diagnostics);
  const layout: Layout = { writer: new CommentWriter(source.text, ast.comments), ast };
  for (const item of ast.items) writeItem(item, layout);
  return ok(layout.writer.finish());
}

interface Layout {
  readonly writer: CommentWriter;
  readonly ast: Ast;
}

function writeItem(item: Item, layout: Layout): void {
  const { writer } = layout;
  switch (item.kind) {
    case 'role':
      if (item.external) writer.write(item.span, [roleLine(item)], 0);
      else writeRole(item, layout);
      break;
    case 'log':
      writer.open(item.header, [`log ${item.name.text}<${item.payload.text}> {`], 0);
      writer.margin += 2;
      for (const inner of item.items) writeItem(inner, layout);
      writer.margin -= 2;
      writer.close(item.span, '}', 2);
      break;
    case 'type':
      writeType(item, layout);
      break;
    case 'history':
      writer.open(item.header, [`history ${item.name.text} {`], 0);
      for (const operation of item.operations) {
        const { call, reply, key, value } = operation;
        const text = { call: printAtom(call), reply: printAtom(reply) };
        const names = { key: key.text, value: value.text };
        const pieces = operationPieces({ kind: operation.kind, ...text, ...names });
        writer.write(operation.span, writer.fill(pieces, 2), 2);
      }
      writer.close(item.span, '}', 2);
      break;
    case 'workload':
      writer.open(item.header, ['workload {'], 0);
      for (const entry of item.entries)
        writer.write(entry.span, writer.fill(entryPieces(entry), 2), 2);
      writer.close(item.span, '}', 2);
      break;
    default:
      writer.write(item.span, writer.fill(itemPieces(item), 0), 0);
  }
}

type PlainItem =
  | ImportItem
  | ReplicateItem
  | ParameterItem
  | FunctionItem
  | LatticeItem
  | ChannelItem
  | InvariantItem;

function itemPieces(item: PlainItem): Pieces {
  return match(item)
    .with({ kind: 'parameter' }, ({ name, definition }) => parameterPieces(name.text, definition))
    .with({ kind: 'import' }, ({ path }) => [`import ${JSON.stringify(path.text)}`])
    .with({ kind: 'replicate' }, (each) => [replicateText(each)])
    .with({ kind: 'function' }, ({ name, parameters, result, body, cost, code, dependencies }) =>
      functionPieces({
        name: name.text,
        parameters: parameters.map(columnText),
        result: typeText(result),
        body,
        cost,
        code,
        dependencies: dependencies.map(dependencyText),
      }),
    )
    .with({ kind: 'lattice' }, ({ name, parameters, merge }) =>
      latticePieces(name.text, parameters.map(columnText), merge),
    )
    .with(
      { kind: 'channel' },
      ({ name, columns, from, to, flags, dependencies, route, group, method }) =>
        channelPieces({
          name: name.text,
          columns: columns.map(columnText),
          from: from.text,
          to: to.text,
          flags: flags.map((flag) => flag.name),
          dependencies: dependencies.map(dependencyText),
          route,
          group,
          method,
        }),
    )
    .with(
      { kind: 'invariant' },
      { kind: 'lemma' },
      ({ kind, name, ghost, uses, ...implication }) =>
        ghost === undefined
          ? implicationPieces(kind, {
              ...implication,
              name: name.text,
              ...(uses && { uses: uses.map(({ text }) => text) }),
            })
          : ghostPieces(
              name.text,
              ghost.columns.map(columnText),
              ghost.role.text,
              implication.body,
            ),
    )
    .exhaustive();
}

/** Prints `replicate all by LOG tolerating F`. */
export function replicateText({ log, tolerated }: ReplicateItem): string {
  const name = log?.isPath === true ? JSON.stringify(log.text) : log?.text;
  const by = name === undefined ? '' : ` by ${name}`;
  return `replicate all${by}${tolerated === null ? '' : ` tolerating ${tolerated}`}`;
}

/**
 * Writes a record or enum on one line, or with one member per line if it is long or has comments.
 */
function writeType({ name, definition, span }: TypeItem, { writer }: Layout): void {
  if (definition === null || definition.kind === 'alias') {
    const type = definition === null ? '' : ` = ${typeText(definition.type)}`;
    writer.write(span, [`type ${name.text}${type}`], 0);
    return;
  }
  const header = definition.kind === 'enum' ? `enum ${name.text} {` : `type ${name.text} = {`;
  const members =
    definition.kind === 'enum'
      ? definition.variants
      : definition.fields.map((field) => ({
          text: columnText(field),
          span: cover(field.name.span, field.type.span),
        }));
  const lines = writer.fill([header, `${members.map(({ text }) => text).join(', ')} }`], 0);
  if (lines.length === 1 && !writer.hasCommentBetween(definition.opened.end, span.end)) {
    writer.write(span, lines, 0);
    return;
  }
  writer.open(cover({ start: span.start, end: span.start }, definition.opened), [header], 0);
  for (const member of members) {
    writer.write(member.span, [`  ${member.text}${member === members.at(-1) ? '' : ','}`], 2);
  }
  writer.close(span, '}', 2);
}

function roleLine(role: RoleItem): string {
  const { name, of, groups, log } = role;
  const names = { name: name.text, of: of?.text ?? null, groups: groups?.text, log: log?.text };
  return roleHeader({ ...role, ...names });
}

function writeRole(role: RoleItem, layout: Layout): void {
  layout.writer.open(role.header, [roleLine(role)], 0);
  for (const statement of role.statements) writeStatement(statement, layout);
  layout.writer.close(role.span, '}', 2);
}

function writeStatement(statement: Statement, layout: Layout): void {
  if (statement.kind === 'clause') writeClause(statement, layout);
  else if (statement.kind === 'static') writeStatic(statement, layout);
  else layout.writer.write(statement.span, layout.writer.fill(statementPieces(statement), 2), 2);
}

type PlainStatement = RelationStatement | TimerStatement | InitStatement | PersistStatement;

function statementPieces(statement: PlainStatement): Pieces {
  return match(statement)
    .with({ kind: 'relation' }, ({ name, durable, isPort, columns, dependencies }) =>
      relationPieces({
        kind: isPort ? 'port' : relationKind(durable),
        name: name.text,
        columns: columns.map(columnText),
        dependencies: dependencies.map(dependencyText),
      }),
    )
    .with({ kind: 'timer' }, ({ name, period }) => timerPieces(name.text, period))
    .with({ kind: 'init' }, ({ name, args }) => initPieces(name.text, args))
    .with({ kind: 'persist' }, ({ name, args, until }) =>
      args === null ? [`persist ${name.text}`] : persistPieces(name.text, args, until),
    )
    .exhaustive();
}

function relationKind(durable: boolean): 'durable relation' | 'relation' {
  return durable ? 'durable relation' : 'relation';
}

function writeStatic(statement: StaticStatement, layout: Layout): void {
  const head = relationPieces({
    kind: 'static',
    name: statement.name.text,
    columns: statement.columns.map(columnText),
    dependencies: statement.dependencies.map(dependencyText),
  });
  layout.writer.open(statement.header, layout.writer.fill([...head, '{'], 2), 2);
  for (const [index, fact] of statement.facts.entries()) {
    const comma = index === statement.facts.length - 1 ? '' : ',';
    layout.writer.write(fact.span, [`    ${factText(fact.args)}${comma}`], 4);
  }
  layout.writer.close(statement.span, '  }', 4);
}

/** Writes a clause as filled lines, or with one literal per line if its body contains a comment. */
function writeClause(statement: ClauseStatement, layout: Layout): void {
  const { writer, ast } = layout;
  const { head, operator, body, span } = statement;
  const first = ast.spans.get(body[0] ?? head) ?? span;
  const headEnd = ast.spans.get(head)?.end ?? span.start;
  if (!writer.hasCommentBetween(headEnd, span.end)) {
    writer.write(span, writer.fill(rulePieces(head, operator, body), 2), 2);
    return;
  }
  const symbol = clauseOperators[operator];
  // Treat the clause operator as part of the head, so that a comment after it stays there.
  const gap = writer.text.slice(headEnd, first.start);
  const symbolEnd = headEnd + Math.max(0, gap.indexOf(symbol)) + symbol.length;
  writer.write({ start: span.start, end: symbolEnd }, [`  ${printHead(head)} ${symbol}`], 2);
  for (const [index, literal] of body.entries()) {
    writeLiteral(literal, index === body.length - 1, span, layout);
  }
}

function writeLiteral(literal: Literal, isLast: boolean, clause: Span, layout: Layout): void {
  const span = layout.ast.spans.get(literal) ?? clause;
  const pieces = isLast ? literalPieces(literal) : withSuffix(literalPieces(literal), ',');
  layout.writer.writeInside(span, layout.writer.fill(pieces, 4), 4);
}

function entryPieces(entry: WorkloadEntry): Pieces {
  if (entry.kind !== 'issue') return [amountText(entry.kind, entry.value, entry.zipf)];
  const { send, to, toAny, until, weight } = entry;
  return commandPieces({
    send: printAtom(send),
    to: to.text,
    toAny,
    until: printAtom(until),
    weight,
  });
}

function columnText(column: SurfaceColumn): string {
  return `${column.name.text}: ${typeText(column.type)}`;
}

function typeText(type: SurfaceType): string {
  switch (type.kind) {
    case 'name':
      return type.name;
    case 'tuple':
      return `(${type.items.map(typeText).join(', ')})`;
    case 'apply':
      return `${type.constructor}<${type.args.map(typeText).join(', ')}>`;
  }
}

function dependencyText(dependency: SurfaceDependency): string {
  const from = dependency.from.map((name) => name.text);
  const to = dependency.to.map((name) => name.text);
  return dependency.kind === 'key' ? keyText(from) : fdText(from, to);
}
