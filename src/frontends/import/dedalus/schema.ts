/** The columns of all relations and channels, and the types of the variables of each rule. */

import { at } from '../../../base/assert.ts';
import type { Origin } from '../importer.ts';
import type { Channel } from './channels.ts';
import { partsOf } from './normalize.ts';
import type { Role } from './role.ts';
import { tupleTypesIn, typeFromRust } from './rust.ts';
import {
  declarationsOf,
  expressionsOfRule,
  type HeadArgument,
  headColumns,
  isPositive,
  plain,
  type Rule,
  rulesOf,
} from './syntax.ts';
import {
  numberFrom,
  parseType,
  resolve,
  roleOf,
  type Signature,
  type Type,
  type TypeScope,
  typeNamed,
  typeOf,
  unify,
} from './types.ts';

export interface Column {
  readonly type: Type;
  /** The variables that fill or read the column. The longest names it. */
  readonly names: string[];
  /** The role of a column that holds ids by declaration, whatever the rules do with its values. */
  readonly fixed?: string | undefined;
}

export interface Table {
  readonly columns: readonly Column[];
  /** The first use. */
  readonly origin: Origin | undefined;
}

export class Schema {
  readonly #roles: readonly string[];
  readonly #functions: ReadonlyMap<string, Signature>;
  /** The roles and channels. */
  readonly #shared = new Map<string, Table | undefined>();
  readonly #local = new Map<string, Map<string, Table>>();
  readonly #variables = new Map<Rule, Map<string, Type>>();

  /** `names` lists all roles, and `roles` has those that are not external. */
  constructor(
    names: readonly string[],
    roles: readonly Role[],
    channels: readonly Channel[],
    functions: ReadonlyMap<string, Signature>,
  ) {
    this.#roles = names;
    this.#functions = functions;
    const declared = (name: string, written: string): Column => {
      const type = parseType(written, names);
      return { type, names: [name], fixed: roleOf(type) };
    };
    for (const name of names)
      this.#shared.set(name, { columns: [declared('id', name)], origin: undefined });
    for (const { name, columns, origin } of channels) {
      const typed =
        columns && Object.entries(columns).map(([column, type]) => declared(column, type));
      this.#shared.set(name, typed && { columns: typed, origin });
    }
    for (const role of roles) this.#inferRole(role);
    for (const role of roles) this.#useRustTypes(role, channels);
    for (const role of roles) this.#findClients(role, channels);
  }

  tableOf(role: string, relation: string): Table | undefined {
    return this.#shared.get(relation) ?? this.#local.get(role)?.get(relation);
  }

  relationsOf(role: string): ReadonlyMap<string, Table> {
    return this.#local.get(role) ?? new Map();
  }

  /** Returns the types in a rule. A variable that a `fixed` column binds is an id of that role. */
  scopeOf(role: string, rule: Rule | undefined): TypeScope {
    const inferred = this.#inferredScope(role, rule);
    const fixed = new Map<string, string>();
    for (const { relation, args } of rule?.body.filter(isPositive) ?? []) {
      for (const [index, arg] of args.entries()) {
        const of = this.tableOf(role, relation)?.columns[index]?.fixed;
        if (of !== undefined && arg.kind === 'variable') fixed.set(arg.name, of);
      }
    }
    const variable = (name: string): Type => {
      const of = fixed.get(name);
      return of === undefined ? inferred.variable(name) : numberFrom(of);
    };
    return { ...inferred, variable };
  }

  #inferredScope(role: string, rule: Rule | undefined): TypeScope {
    const types = (rule && this.#variables.get(rule)) ?? new Map<string, Type>();
    if (rule !== undefined) this.#variables.set(rule, types);
    const variable = (name: string): Type => {
      const type = types.get(name) ?? typeNamed();
      types.set(name, type);
      return type;
    };
    return { role, roles: this.#roles, functions: this.#functions, variable };
  }

  /** Unifies one use of a relation with its columns, which the first use creates. */
  #use(scope: TypeScope, relation: string, args: readonly HeadArgument[], origin: Origin): void {
    let table = this.tableOf(scope.role, relation);
    if (table === undefined) {
      table = { columns: args.map(() => ({ type: typeNamed(), names: [] })), origin };
      const local = this.#local.get(scope.role) ?? new Map<string, Table>();
      this.#local.set(scope.role, local);
      (this.#shared.has(relation) ? this.#shared : local).set(relation, table);
    }
    for (const [index, column] of table.columns.slice(0, args.length).entries()) {
      const { aggregate, of } = at(args, index);
      const types = of.map((value) => typeOf(value, scope));
      const value = types.length === 1 ? at(types, 0) : typeNamed('tuple', types);
      const isNumber = aggregate === 'count' || aggregate === 'sum' || aggregate === 'index';
      let type = isNumber ? numberFrom('int') : value;
      if (aggregate === 'collect') type = typeNamed('list', [value]);
      unify(type, column.fixed === undefined ? column.type : numberFrom(column.fixed));
      const [first] = of;
      if (!isNumber && of.length === 1 && first?.kind === 'variable') column.names.push(first.name);
    }
  }

  #inferRole({ name, statements }: Role): void {
    const timers = statements.flatMap((each) => (each.kind === 'timer' ? [each.relation] : []));
    for (const each of statements) {
      if (each.kind === 'static' || each.kind === 'init') {
        const scope = this.#inferredScope(name, undefined);
        for (const row of each.rows) this.#use(scope, each.relation, row.map(plain), each.origin);
      }
      if (each.kind !== 'rule') continue;
      const scope = this.#inferredScope(name, each);
      for (const literal of each.body) {
        if (literal.kind === 'each') {
          unify(typeOf(literal.list, scope), typeNamed('list', [typeOf(literal.pattern, scope)]));
        } else if (literal.kind !== 'condition' && !timers.includes(literal.relation)) {
          this.#use(scope, literal.relation, literal.args.map(plain), each.origin);
        }
      }
      this.#use(scope, each.relation, headColumns(each), each.origin);
      this.#inferCalls(each, scope);
    }
  }

  #inferCalls(rule: Rule, scope: TypeScope): void {
    for (const part of expressionsOfRule(rule).flatMap(partsOf)) {
      if (part.kind !== 'call') continue;
      const parameters = this.#functions.get(part.function)?.parameters ?? [];
      for (const [index, arg] of part.args.slice(0, parameters.length).entries()) {
        unify(typeOf(arg, scope), parseType(at(parameters, index), this.#roles, 'hint'));
      }
    }
  }

  /** Rust types only fill in what the rules and the wiring file leave open. */
  #useRustTypes({ name, items, renamed }: Role, channels: readonly Channel[]): void {
    for (const declaration of declarationsOf(items, 'async', 'input', 'output')) {
      const sent = channels.find(({ from }) => from.declaration === declaration && !from.mapping);
      const columns =
        this.tableOf(name, sent?.name ?? renamed(declaration.relation))?.columns ?? [];
      const tuples = tupleTypesIn(declaration.sink, declaration.source);
      const rustTypes = tuples.find(({ length }) => length === columns.length) ?? [];
      for (const [index, rust] of rustTypes.entries()) {
        unify(at(columns, index).type, parseType(typeFromRust(rust), [], 'hint'));
      }
    }
  }

  /** An address that no rule produces comes from outside, so it is an id of the receiver. */
  #findClients({ name, statements }: Role, channels: readonly Channel[]): void {
    for (const rule of rulesOf(statements)) {
      const address = rule.args[0]?.of[0];
      const channel = channels.find((each) => each.name === rule.relation);
      if (rule.operator !== ':~' || address === undefined || channel === undefined) continue;
      const type = typeOf(address, this.#inferredScope(name, rule));
      if (resolve(type).sources.size === 0) unify(type, numberFrom(channel.to.role));
    }
  }
}
