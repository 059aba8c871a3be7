/** Adds an instance of a template or a log to the program that the checker builds. */

import { isBuiltin } from '../../../language/ir/builtins.ts';
import { type Clause, namesReadBy } from '../../../language/ir/clause.ts';
import type { Expression } from '../../../language/ir/expression.ts';
import { namesIn } from '../../../language/ir/names.ts';
import type { Relation, Role } from '../../../language/ir/program.ts';
import { roleNamed } from '../../../language/ir/schema.ts';
import type { Column, Type } from '../../../language/ir/type.ts';
import type { TemplateName } from '../../../language/replication/expand.ts';
import type { Module } from '../../../language/replication/expansion.ts';
import type { Layers } from '../../../language/replication/layers.ts';
import { renameType } from '../../../language/replication/rewrite.ts';
import { demand } from '../proof.ts';
import { type Assembly, given } from './assembly.ts';
import {
  copyClause,
  copyColumns,
  copyExpression,
  type GenericColumn,
  genericColumn,
  isKeyFunction,
  type Scope,
  type Table,
} from './tables.ts';

/**
 * How the checker connects an instance. The witness only names the rest, and numbers the tables.
 */
export interface Wiring {
  /** The names that the program has already, by the module's name for them. See `copyName`. */
  readonly ports: Readonly<Record<string, string>>;
  readonly constants?: Readonly<Record<string, Expression>>;
  readonly types?: Readonly<Record<string, Type>>;
  /** The tables of each row type. */
  readonly tables?: Readonly<Record<string, readonly Table[]>>;
  /** Selects the copies of clauses that the caller replaces. */
  readonly omits?: (clause: Clause, table: string | undefined) => boolean;
}

/** Returns the name in the program of a declaration of the module, or of its copy for a table. */
export type Instance = (declared: string, table?: Pick<Table, 'name'>) => string;

export function copyName(generic: string, table?: Pick<Table, 'name'> | null): string {
  return table ? `${generic}/${table.name}` : generic;
}

/** Returns the ports that have the same names in an earlier instance. */
export function sharedWith(instance: Instance, names: readonly string[]): Record<string, string> {
  return Object.fromEntries(names.map((name) => [name, instance(name)]));
}

/** Returns a port that the witness connects to a relation of a trusted layer, if it does. */
export function trustedPort(
  assembly: Assembly,
  { names }: Layers['instance'],
  port: string,
): Record<string, string> {
  const name = names.get(port);
  return name !== undefined && assembly.isFromTrustedLayer(name) ? { [port]: name } : {};
}

export function addTemplate(
  assembly: Assembly,
  name: TemplateName,
  witness: Layers['instance'],
  wiring: Wiring,
): Instance {
  assembly.templates.add(name);
  const module = given(assembly.library.templates.get(name), `the template \`${name}\``);
  return addModule(assembly, module, witness, wiring);
}

export function addModule(
  assembly: Assembly,
  module: Module,
  witness: Layers['instance'],
  wiring: Wiring,
): Instance {
  const builder = new InstanceBuilder(assembly, module, witness, wiring);
  builder.addGlobals();
  for (const role of module.program.roles) builder.addRole(role);
  return (declared, table) => builder.name(copyName(declared, table));
}

class InstanceBuilder {
  readonly #assembly: Assembly;
  readonly #module: Module;
  readonly #witness: Layers['instance'];
  readonly #wiring: Wiring;
  readonly #names: Map<string, string>;
  readonly #generics = new Map<string, GenericColumn>();
  /** The scope of each copy, by row type. */
  readonly #copies = new Map<string, readonly Scope[]>();
  readonly #plain: Scope;

  constructor(assembly: Assembly, module: Module, witness: Layers['instance'], wiring: Wiring) {
    this.#assembly = assembly;
    this.#module = module;
    this.#witness = witness;
    this.#wiring = wiring;
    this.#names = new Map(Object.entries(wiring.ports));
    this.#plain = this.#scopeOf(null);
    const { channels, roles } = module.program;
    for (const { name, columns } of [...channels, ...roles.flatMap((role) => role.relations)]) {
      const generic = genericColumn(columns, Object.keys(wiring.tables ?? {}));
      if (generic !== null) this.#generics.set(name, generic);
    }
    for (const [type, tables] of Object.entries(wiring.tables ?? {})) {
      const numbered = tables.map((each) => ({
        ...each,
        number: given(witness.tables.get(each.name)?.number, `the table \`${each.name}\``),
      }));
      const distinct = new Set(numbered.map(({ number }) => number));
      demand(distinct.size === tables.length, `two tables of \`${type}\` have the same number`);
      this.#copies.set(
        type,
        numbered.map((table) => this.#scopeOf(table)),
      );
    }
  }

  /** Any name that is no port gets a fresh one, so only this instance derives it. */
  name(declared: string): string {
    const name =
      this.#names.get(declared) ?? this.#assembly.fresh(this.#witness.names.get(declared));
    this.#names.set(declared, name);
    return name;
  }

  addGlobals(): void {
    const { program, parameterNames } = this.#module;
    const isGeneric = this.#wiring.tables !== undefined;
    const parameters = program.parameters
      .filter(({ name }) => !Object.hasOwn(this.#wiring.constants ?? {}, name))
      .filter(({ name }) => !isGeneric || name !== 'table')
      .map((each) => ({ ...each, name: given(parameterNames.get(each.name), each.name) }));
    const functions = program.functions
      .filter(({ name }) => !isGeneric || !(isKeyFunction(name) || name === 'bucketOf'))
      .map((each) => ({
        ...each,
        name: this.#functionName(each.name),
        parameters: this.#columns(each.parameters),
        result: this.#type(each.result),
        body: each.body && this.#value(each.body),
      }));
    const lattices = program.lattices.map((each) => ({
      ...each,
      name: this.name(each.name),
      element: this.#type(each.element),
      merge: this.#value(each.merge),
    }));
    const channels = program.channels
      .flatMap((each) => this.#declarations(each))
      .map((each) => ({
        ...each,
        from: this.name(each.from),
        to: this.name(each.to),
        route: each.route.map((term) => this.#value(term)),
        ...(each.group && { group: this.#value(each.group) }),
      }));
    this.#assembly.add('parameter', '', parameters);
    this.#assembly.add('function', '', functions);
    this.#assembly.add('lattice', '', lattices);
    this.#assembly.add('channel', '', channels);
  }

  addRole(role: Role): void {
    const assembly = this.#assembly;
    const name = this.name(role.name);
    const values = (all: readonly Expression[]) => all.map((each) => this.#value(each));
    this.#addHead(role, name);
    const statics = role.statics.flatMap((each) =>
      this.#declarations({ ...each, facts: each.facts.map(values) }),
    );
    const timers = role.timers.map((each) => ({
      name: this.name(each.name),
      periodMs: this.#value(each.periodMs),
    }));
    const facts = role.initial.map(({ relation, args }) => ({
      relation: this.name(relation),
      args: values(args),
    }));
    assembly.add(
      'relation',
      name,
      role.relations.flatMap((each) => this.#declarations(each)),
    );
    assembly.add('static', name, statics);
    assembly.add('timer', name, timers);
    assembly.add('fact', name, facts);
    assembly.add(
      'clause',
      name,
      role.clauses.flatMap((each) => this.#clauses(each)),
    );
  }

  /** A role that exists already gets the module's size, and is sequential if either one is. */
  #addHead(role: Role, name: string): void {
    const size = role.size && this.#value(role.size);
    if (roleNamed(this.#assembly.program, name) === undefined) {
      const [of, parts] = [role.of && this.name(role.of), role.parts && this.#value(role.parts)];
      this.#assembly.add('role', name, [{ ...role, name, size, of, parts }]);
      return;
    }
    demand(
      role.of === null && role.parts === null,
      `\`${name}\` cannot stand for \`${role.name}\``,
    );
    this.#assembly.change('role', name, (old) => ({
      ...old,
      size: size ?? old.size,
      ...(role.sequential && { sequential: true }),
    }));
  }

  #declarations<T extends Pick<Relation, 'name' | 'columns'>>(declared: T): readonly T[] {
    const generic = this.#generics.get(declared.name);
    const columns = this.#columns(declared.columns);
    return this.#scopesOf([declared.name]).flatMap(({ table }) => {
      const name = copyName(declared.name, table);
      if (Object.hasOwn(this.#wiring.ports, name)) return [];
      const copied = generic && table ? copyColumns(columns, generic, table) : columns;
      return [{ ...declared, name: this.name(name), columns: copied }];
    });
  }

  #clauses(clause: Clause): readonly Clause[] {
    return this.#scopesOf([clause.head.relation, ...namesReadBy(clause)])
      .filter(({ table }) => !this.#wiring.omits?.(clause, table?.name))
      .map((scope) => copyClause(clause, scope));
  }

  #scopesOf(names: readonly string[]): readonly Scope[] {
    const [type, other] = new Set(names.flatMap((name) => this.#generics.get(name)?.type ?? []));
    demand(other === undefined, `a clause of \`${names[0]}\` has two row types`);
    return type === undefined ? [this.#plain] : (this.#copies.get(type) ?? []);
  }

  #scopeOf(table: Scope['table']): Scope {
    const constants = new Map(Object.entries(this.#wiring.constants ?? {}));
    return {
      generics: this.#generics,
      table,
      name: (name) => this.name(copyName(name, this.#generics.has(name) ? table : null)),
      parameter: (name) =>
        constants.get(name) ?? {
          kind: 'parameter',
          name: given(this.#module.parameterNames.get(name), name),
        },
      function: (name) => this.#functionName(name),
    };
  }

  /** An external function keeps its name, under which the user implements it. */
  #functionName(name: string): string {
    const declared = this.#module.program.functions.find((each) => each.name === name);
    if (declared === undefined) this.#assembly.demandBuiltin(name);
    if (declared?.body == null) return name;
    const renamed = this.name(name);
    const isCalled = isBuiltin(renamed) && namesIn(this.#assembly.written).has(renamed);
    demand(!isCalled, `\`${renamed}\` hides a built-in function that the program may call`);
    return renamed;
  }

  #value(of: Expression): Expression {
    return copyExpression(of, this.#plain);
  }

  #columns(columns: readonly Column[]): readonly Column[] {
    return columns.map(({ name, type }) => ({ name, type: this.#type(type) }));
  }

  #type(type: Type): Type {
    // `copyColumns` replaces the row types, for which the witness has no names.
    const name = (each: string) => (this.#witness.names.has(each) ? this.name(each) : each);
    const types = new Map(Object.entries(this.#wiring.types ?? {}));
    return renameType(type, { name, types });
  }
}
