/** The index of a program's names: what is declared, and what each occurrence refers to. */

import { at, defined } from '../../base/assert.ts';
import { memoized } from '../../base/memoized.ts';
import { sortedBy } from '../../base/order.ts';
import { cover, type Span } from '../../base/source.ts';
import type { Atom, Head, Literal } from '../../language/ir/clause.ts';
import { type Expression, subexpressions } from '../../language/ir/expression.ts';
import { accessedField, type Field, isNamedCall, recordParts } from '../../language/ir/notation.ts';
import { selectorsOf } from '../../language/ir/schema.ts';
import type {
  InvariantItem,
  Item,
  Name,
  RoleItem,
  Statement,
  SurfaceColumn,
  SurfaceDependency,
  SurfaceType,
  TypeDefinition,
} from '../../language/syntax/ast.ts';
import { typeNameOf } from '../../language/syntax/check/unification.ts';
import type { Model, Namespace } from './model.ts';

/** What a name stands for. The parameters of functions and lattices count as columns. */
export type Kind =
  | Exclude<Item['kind'], 'import' | 'workload'>
  | 'relation'
  | 'static'
  | 'timer'
  | 'field'
  | 'variant'
  | 'column'
  | 'variable';

/** A declared name. A variable or an undeclared relation is declared where it is first bound. */
export interface Definition {
  readonly kind: Kind;
  readonly name: Name;
  /** The whole declaration. */
  readonly span: Span;
  /** The name of the enclosing declaration, such as a relation's role or a field's record. */
  readonly parent: Name | null;
}

/** A name in the text. */
export interface Occurrence {
  readonly span: Span;
  /** Empty if the name is unknown or built in. An invariant can refer to several relations. */
  readonly targets: readonly Name[];
  /** The `term` in `Entry {term}` is two occurrences: a field and its value. */
  readonly pun?: 'field' | 'value';
}

/** The order of both tables depends on the program's structure only, and not on its names. */
export interface Names {
  readonly definitions: ReadonlyMap<Name, Definition>;
  readonly occurrences: readonly Occurrence[];
}

/** Returns the index of the parts of a program that parse. */
export const namesOf: (model: Model) => Names = memoized((model: Model) => {
  const indexer = new Indexer(model);
  for (const namespace of model.namespaces) indexer.namespace(namespace);
  return { definitions: indexer.definitions, occurrences: indexer.occurrences };
});

/** Returns the fields of a record or the variants of an enum. */
export function membersOf({ scope }: Namespace, type: string | null | undefined): readonly Name[] {
  const item = scope.types.get(type ?? '');
  const definition = item?.kind === 'type' ? item.definition : null;
  if (definition?.kind === 'record') return definition.fields.map(({ name }) => name);
  return definition?.kind === 'enum' ? definition.variants : [];
}

/** Returns what `name(..)` refers to in a role, or outside all roles if `role` is null. */
export function callees(namespace: Namespace, role: string | null, name: string): readonly Name[] {
  const { scope } = namespace;
  if (role === null && scope.ghosts.has(name)) return claimsNamed(namespace, name);
  const tables = role === null ? [...scope.locals.values()] : [scope.locals.get(role)];
  const locals = tables.flatMap((table) => table?.get(name)?.name ?? []);
  const global = scope.channels.get(name) ?? scope.roles.get(name) ?? scope.functions.get(name);
  return locals.length > 0 || global === undefined ? locals : [global.name];
}

/** Returns the invariant or the lemma of this name, or the declarations of a ghost. */
function claimsNamed({ items }: Namespace, name: string): readonly Name[] {
  return items.flatMap((item) =>
    (item.kind === 'invariant' || item.kind === 'lemma') && item.name.text === name
      ? item.name
      : [],
  );
}

/** Atoms bind variables before assignments do, and both before the literals that only use them. */
const bindingOrder = { atom: 0, stable: 0, expired: 0, bind: 1, condition: 2, negated: 3 };

class Indexer {
  readonly definitions = new Map<Name, Definition>();
  readonly occurrences: Occurrence[] = [];
  readonly #model: Model;
  #namespace: Namespace;
  #role: string | null = null;
  /** The variables of the current clause, or the columns of the current declaration. */
  #variables = new Map<string, Name>();
  /** A history sees no parameters. A workload sees no variables or functions either. */
  #within: Item['kind'] = 'role';

  constructor(model: Model) {
    this.#model = model;
    this.#namespace = at(model.namespaces, 0);
  }

  namespace(namespace: Namespace): void {
    this.#namespace = namespace;
    const { log, items } = namespace;
    if (log !== null) {
      this.#declare('log', log.name, log.header, null);
      this.#declare('type', log.payload, log.payload.span, null);
    }
    for (const item of items) this.#item(item);
  }

  #invariant(item: InvariantItem): void {
    if (item.ghost !== undefined) {
      this.#columns(item.name, item.ghost.columns, []);
      this.#roleName(item.ghost.role);
    }
    for (const { text, span } of item.uses ?? [])
      this.#refer(span, claimsNamed(this.#namespace, text));
    this.#literals(item.body);
    if (item.counted !== undefined) {
      this.#value(item.counted.variable, this.#leading(item.counted, item.counted.variable));
      this.#literals(item.counted.body);
      this.#expressions(item.counted.of);
    }
    // The head of a ghost is made from its columns, and has no text of its own.
    if (item.ghost === undefined) this.#literals(item.conclusion);
  }

  #item(item: Item): void {
    this.#role = item.kind === 'role' ? item.name.text : null;
    this.#variables = new Map();
    this.#within = item.kind;
    // A log is indexed with its namespace, because it may be in a file that is not imported.
    if ('name' in item && item.kind !== 'log') this.#declare(item.kind, item.name, item.span, null);
    switch (item.kind) {
      case 'import':
      case 'log':
        break;
      case 'replicate':
        if (item.log?.isPath === false) this.#logName(item.log);
        break;
      case 'parameter':
        this.#expressions([item.definition]);
        break;
      case 'type':
        if (item.definition !== null) this.#typeDefinition(item.name, item.definition);
        break;
      case 'function':
        this.#columns(item.name, item.parameters, item.dependencies);
        this.#type(item.result);
        this.#expressions([item.body]);
        break;
      case 'lattice':
        this.#columns(item.name, item.parameters, []);
        this.#expressions([item.merge]);
        break;
      case 'channel':
        this.#columns(item.name, item.columns, item.dependencies);
        for (const role of [item.from, item.to]) this.#roleName(role);
        this.#expressions(selectorsOf(item));
        break;
      case 'role':
        this.#roleItem(item);
        break;
      case 'invariant':
      case 'lemma':
        this.#invariant(item);
        break;
      case 'history':
        for (const { call, reply, key, value } of item.operations) {
          this.#variables = new Map();
          for (const atom of [call, reply]) this.#atom(atom);
          for (const { text, span } of [key, value]) this.#value(text, span);
        }
        break;
      case 'workload':
        for (const entry of item.entries.filter((each) => each.kind === 'issue')) {
          for (const atom of [entry.send, entry.until]) this.#atom(atom);
          this.#roleName(entry.to);
        }
        break;
    }
  }

  #roleItem(item: RoleItem): void {
    this.#expressions([item.size, item.parts]);
    if (item.of !== null) this.#roleName(item.of);
    if (item.groups !== null) {
      const { text, span } = item.groups;
      this.#refer(span, [this.#namespace.scope.parameters.get(text)?.name]);
    }
    if (item.log !== null) this.#logName(item.log);
    for (const { name, span } of this.#namespace.scope.inferred.get(item.name.text) ?? []) {
      this.definitions.set(name, { kind: 'relation', name, span, parent: item.name });
    }
    for (const statement of item.statements) this.#statement(statement, item.name);
  }

  #statement(statement: Statement, role: Name): void {
    this.#variables = new Map();
    switch (statement.kind) {
      case 'relation':
      case 'static':
        this.#declare(statement.kind, statement.name, statement.span, role);
        // The columns are not in scope in the facts.
        if (statement.kind === 'static') this.#expressions(statement.facts.flatMap((f) => f.args));
        this.#columns(statement.name, statement.columns, statement.dependencies);
        break;
      case 'timer':
        this.#declare('timer', statement.name, statement.span, role);
        this.#expressions([statement.period]);
        break;
      case 'init':
      case 'persist':
        this.#refer(statement.name.span, callees(this.#namespace, role.text, statement.name.text));
        this.#expressions(statement.args ?? []);
        if (statement.kind === 'persist') this.#literals(statement.until);
        break;
      case 'clause':
        this.#literals(statement.body);
        this.#head(statement.head);
        break;
    }
  }

  #typeDefinition(parent: Name, definition: TypeDefinition): void {
    if (definition.kind === 'alias') this.#type(definition.type);
    else if (definition.kind === 'record') this.#columns(parent, definition.fields, [], 'field');
    else for (const name of definition.variants) this.#declare('variant', name, name.span, parent);
  }

  #columns(
    parent: Name,
    columns: readonly SurfaceColumn[],
    dependencies: readonly SurfaceDependency[],
    kind: Kind = 'column',
  ): void {
    for (const { name, type } of columns) {
      this.#declare(kind, name, cover(name.span, type.span), parent);
      this.#variables.set(name.text, name);
      this.#type(type);
    }
    for (const { text, span } of dependencies.flatMap(({ from, to }) => [...from, ...to])) {
      this.#refer(span, [this.#variables.get(text)]);
    }
  }

  #type(type: SurfaceType): void {
    if (type.kind === 'name')
      this.#refer(type.span, [this.#namespace.scope.types.get(type.name)?.name]);
    else for (const part of type.kind === 'tuple' ? type.items : type.args) this.#type(part);
  }

  #roleName({ text, span }: Name): void {
    this.#refer(span, [this.#namespace.scope.roles.get(text)?.name]);
  }

  #logName({ text, span }: Name): void {
    const declared = this.#model.namespaces.find(({ log }) => log?.name.text === text);
    this.#refer(span, [declared?.log?.name]);
  }

  #head(head: Head): void {
    this.#callee(head, head.relation);
    for (const arg of head.args) {
      if (arg.kind === 'aggregate' && arg.fallback !== null) {
        this.#atom(arg.fallback.over);
        this.#expressions([arg.fallback.value]);
      }
      this.#expressions(arg.kind === 'plain' ? [arg.value] : arg.of);
    }
    this.#expressions([head.destination]);
  }

  #literals(literals: readonly Literal[]): void {
    for (const literal of sortedBy(literals, ({ kind }) => bindingOrder[kind])) {
      if (literal.kind === 'condition') this.#expressions([literal.expression]);
      else if (literal.kind === 'bind') {
        this.#value(literal.variable, this.#leading(literal, literal.variable));
        this.#expressions([literal.value]);
      } else this.#atom(literal.atom);
      if (literal.kind === 'expired') this.#expressions([literal.delayMs]);
    }
  }

  #atom(atom: Atom): void {
    this.#callee(atom, atom.relation);
    this.#expressions([atom.at, ...atom.args]);
  }

  #callee(node: object, name: string): void {
    this.#refer(this.#leading(node, name), callees(this.#namespace, this.#role, name));
  }

  #expressions(expressions: readonly (Expression | null)[]): void {
    for (const expression of expressions) if (expression !== null) this.#expression(expression);
  }

  #expression(expression: Expression): void {
    const { scope } = this.#namespace;
    const span = this.#span(expression);
    const record = recordParts(expression);
    const member = accessedField(expression);
    const parts = subexpressions(expression);
    if (expression.kind === 'variable') this.#value(expression.name, span);
    else if (record !== null) {
      this.#refer(this.#leading(expression, record.type), [scope.types.get(record.type)?.name]);
      this.#fields(this.#typeName(span) ?? record.type, record.fields);
    } else if (expression.kind === 'map' && this.#typeName(span) !== null) {
      this.#fields(this.#typeName(span), expression.entries);
    } else if (member !== null && parts[0] !== undefined) {
      this.#access(parts[0], member, { start: span.end - member.length, end: span.end });
    } else {
      if (expression.kind === 'call' && isNamedCall(expression)) {
        const { function: name } = expression;
        const declared = this.#within === 'workload' ? undefined : scope.functions.get(name);
        this.#refer(this.#leading(expression, name), [declared?.name]);
      }
      this.#expressions(parts);
    }
  }

  /** Indexes `e.term` or `Status.Leader`. */
  #access(whole: Expression, member: string, span: Span): void {
    const item =
      whole.kind === 'variable' ? this.#namespace.scope.types.get(whole.name) : undefined;
    const isEnum = item?.kind === 'type' && item.definition?.kind === 'enum';
    if (isEnum) this.#refer(this.#span(whole), [item.name]);
    else this.#expression(whole);
    const type = isEnum ? item.name.text : this.#typeName(this.#span(whole));
    this.#refer(span, [this.#member(type, member)]);
  }

  #fields(type: string | null, fields: readonly Field[]): void {
    for (const { key, value } of fields) {
      const span = this.#span(key);
      const name = this.#model.source.text.slice(span.start, span.end);
      const isPun = span.start === this.#span(value).start;
      this.#refer(span, [this.#member(type, name)], isPun ? 'field' : undefined);
      if (isPun) this.#value(name, span, 'value');
      else this.#expression(value);
    }
  }

  /** Indexes a name in an expression. An unknown one declares a variable. */
  #value(text: string, span: Span, pun?: 'value'): void {
    const { scope } = this.#namespace;
    const hidesParameters = this.#within === 'workload' || this.#within === 'history';
    // Several enums may have a variant of this name. The inferred type chooses among them.
    const enums = (scope.variants.get(text) ?? []).map(({ type }) => type);
    const type = enums.find((name) => name === this.#typeName(span)) ?? enums[0];
    let target =
      this.#variables.get(text) ??
      (hidesParameters ? undefined : scope.parameters.get(text)?.name) ??
      this.#member(type, text);
    if (target === undefined && this.#within !== 'workload') {
      target = { text, span };
      this.#variables.set(text, target);
      this.definitions.set(target, { kind: 'variable', name: target, span, parent: null });
    }
    this.#refer(span, [target], pun);
  }

  #member(type: string | null | undefined, name: string): Name | undefined {
    return membersOf(this.#namespace, type).find(({ text }) => text === name);
  }

  #typeName({ start, end }: Span): string | null {
    const type = this.#model.typeAt(end, start);
    return type === undefined ? null : typeNameOf(type);
  }

  #declare(kind: Kind, name: Name, span: Span, parent: Name | null): void {
    this.definitions.set(name, { kind, name, span, parent });
    this.#refer(name.span, [name]);
  }

  #refer(span: Span, found: readonly (Name | undefined)[], pun?: Occurrence['pun']): void {
    const targets = found.filter((name) => name !== undefined);
    this.occurrences.push({ span, targets, ...(pun && { pun }) });
  }

  #span(node: object): Span {
    return defined(this.#model.ast.spans.get(node), 'the span of a parsed node');
  }

  /** Returns the span of the name with which a node starts. */
  #leading(node: object, name: string): Span {
    const { start } = this.#span(node);
    return { start, end: start + name.length };
  }
}
