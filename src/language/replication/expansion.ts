/** A program under expansion, to which modules are added. It tracks names and source spans. */

import { defined } from '../../base/assert.ts';
import { unionByName } from '../../base/collections.ts';
import type { Span } from '../../base/source.ts';
import { claimName, unusedName } from '../../base/unused-name.ts';
import type { MovableRole, TimedRelation } from '../ir/buckets.ts';
import { volatile } from '../ir/build.ts';
import { type Clause, namesReadBy } from '../ir/clause.ts';
import { changeRole } from '../ir/edit.ts';
import { type Expression, int } from '../ir/expression.ts';
import { namesIn } from '../ir/names.ts';
import type { Display, Program, Role } from '../ir/program.ts';
import { roleNamed } from '../ir/schema.ts';
import type { Column, Type } from '../ir/type.ts';
import type { Family, PartitionedRole, ServiceParts } from './design.ts';
import type { Layer, TrustedLayer } from './layers.ts';
import {
  type ClauseMap,
  mapClause,
  mapInvariant,
  type Renaming,
  renameExpression,
  renameModule,
  renameType,
} from './rewrite.ts';
import { namesOf, type Row, withRows } from './rows.ts';

/** A log or a template: a program that was checked on its own. */
export interface Module {
  readonly program: Program;
  /** The name of each parameter in the expanded program. All instances share the parameters. */
  readonly parameterNames: ReadonlyMap<string, string>;
  /** Returns the span of a clause by its id, or of a declaration by its name. */
  readonly spanOf: (idOrName: string) => Span | undefined;
}

/** What the names of a module stand for in one instance. */
export interface Binding {
  /** Names that the program has already. The module's declarations of them are dropped. */
  readonly existing?: Readonly<Record<string, string>>;
  /** The preferred names of new declarations. By default they keep the module's names. */
  readonly hint?: (name: string) => string;
  readonly types?: Readonly<Record<string, Type>>;
  readonly constants?: Readonly<Record<string, Expression>>;
  /** The schemas of each row type. `copyName` gives the names of the copies. */
  readonly rows?: Readonly<Record<string, readonly Row[]>>;
}

/** Returns the name that a declaration of the module has in the program. */
export type Instance = (name: string) => string;

/** A relation without columns that holds if a command faults. `origin` is a clause or a role. */
export interface FaultTest {
  readonly role: string;
  readonly relation: string;
  readonly cause: string;
  readonly origin: string;
}

export class Expansion {
  program: Program;
  /** The spans of what was added, by clause id or by name. Several clauses may share an id. */
  readonly spans: Map<string, Span> = new Map();
  /** The names of the added declarations, which may be simplified away. */
  readonly added: Set<string> = new Set();
  /** The added relations that may only rename an event, and are then not worth deriving. */
  readonly aliases: Set<string> = new Set();
  /** The written name of each added relation that stands in for a relation or channel. */
  readonly standIns: Map<string, string> = new Map();
  readonly tolerated: [role: string, f: number][] = [];
  readonly addressed: string[] = [];
  readonly carriers: Display['carriers'][number][] = [];
  readonly replicas: Display['replicas'][number][] = [];
  readonly sessions: Display['sessions'][number][] = [];
  readonly templateParameters: [name: string, qualified: string][] = [];
  /** The channels of expiries, with the relation whose columns each one starts with. */
  readonly expiries: Map<string, string> = new Map();
  /** The relations of the facts that have expired, with their delays. */
  readonly spent: Map<string, TimedRelation> = new Map();
  /** The relations that hold only the carried facts of another, with its name. */
  readonly carried: Map<string, string> = new Map();
  readonly movable: MovableRole[] = [];
  readonly services: ServiceParts[] = [];
  readonly families: Family[] = [];
  readonly partitioned: PartitionedRole[] = [];
  readonly faultTests: FaultTest[] = [];
  readonly layers: Layer[] = [];
  readonly #taken: Set<string>;
  readonly #parameters: ReadonlySet<string>;
  #instances = 0;

  /** `parameters` are those of the program and of all modules. No variable may have their names. */
  constructor(written: Program, parameters: ReadonlySet<string>) {
    this.program = written;
    this.#taken = new Set(declaredNames(written));
    this.#parameters = parameters;
  }

  role(name: string): Role {
    return defined(roleNamed(this.program, name), 'an expanded role exists');
  }

  change(role: string, change: (role: Role) => Partial<Role>): void {
    this.program = changeRole(this.program, role, (old) => ({ ...old, ...change(old) }));
  }

  /** Runs a step that the checker cannot rebuild, and records it as one layer. */
  trusted<T>(name: TrustedLayer, step: () => T): T {
    const [before, recorded] = [this.program, this.layers.length];
    const result = step();
    this.layers.length = recorded;
    this.layers.push({ kind: 'trusted', name, before, after: this.program });
    return result;
  }

  /** Adds generated clauses. They get the id of `origin`, a role, channel or clause, and so its span. */
  addClauses(role: string, generated: readonly Clause[], origin: string = role): void {
    const added = generated.map((clause) => ({ ...clause, id: origin }));
    this.change(role, ({ clauses }) => ({ clauses: [...clauses, ...added] }));
  }

  /** Makes the role, and the invariants about single ticks, read `relation` instead of `input`. */
  readInstead(role: string, input: string, relation: string): void {
    const map: ClauseMap = {
      expression: (same) => same,
      relation: (name) => (name === input ? relation : name),
    };
    const redirected = (clause: Clause): Clause => {
      if (!namesReadBy(clause).includes(input)) return clause;
      const { head, body } = mapClause(clause, map);
      return { ...clause, head: { ...head, relation: clause.head.relation }, body };
    };
    this.change(role, ({ clauses }) => ({ clauses: clauses.map(redirected) }));
    const invariants = this.program.invariants.map((each) =>
      each.scope === 'now' ? mapInvariant(each, map) : each,
    );
    this.program = { ...this.program, invariants };
  }

  /** Returns a name that nothing else has. */
  claim(hint: string): string {
    const name = claimName(hint, this.#taken);
    this.added.add(name);
    return name;
  }

  /** Declares a new parameter, and returns its name. */
  addParameter(hint: string, value: number): string {
    const name = unusedName(hint, new Set([...this.#parameters, ...namesIn(this.program)]));
    const parameters = [...this.program.parameters, { name, definition: int(value), value }];
    this.program = { ...this.program, parameters };
    return name;
  }

  /** Declares a new volatile relation, and returns its name. */
  addRelation(role: string, hint: string, columns: readonly Column[]): string {
    const name = this.claim(hint);
    this.change(role, ({ relations }) => ({ relations: [...relations, volatile(name, columns)] }));
    return name;
  }

  /** Declares a relation `prefix_name` that the role's clauses read or derive in place of `name`. */
  addStandIn(role: string, prefix: string, name: string, columns: readonly Column[]): string {
    const standIn = this.addRelation(role, `${prefix}_${name}`, columns);
    this.standIns.set(standIn, this.standIns.get(name) ?? name);
    return standIn;
  }

  /** Adds an instance of a module. A role that exists already gets the module's statements. */
  instantiate(module: Module, binding: Binding): Instance {
    const { existing = {}, types = {}, constants = {}, rows = {} } = binding;
    let generic = module.program;
    for (const [type, schemas] of Object.entries(rows))
      generic = withRows(generic, type, schemas.map(quoted));
    const names = this.#namesFor(generic, module, binding);
    const renaming: Renaming = {
      name: (name) => names.get(name) ?? unquoted(name),
      variable: (name) =>
        this.#parameters.has(name) ? unusedName(`${name}_`, this.#parameters) : name,
      parameter: (name) =>
        new Map(Object.entries(constants)).get(name) ?? {
          kind: 'parameter',
          name: module.parameterNames.get(name) ?? unquoted(name),
        },
      types: new Map(Object.entries(types)),
    };
    const parameters = generic.parameters
      .filter(({ name }) => !Object.hasOwn(constants, name))
      .map(({ name, definition, value }) => ({
        name: module.parameterNames.get(name) ?? name,
        definition: renameExpression(definition, renaming),
        value,
      }));
    const isNew = ({ name }: { readonly name: string }): boolean => !Object.hasOwn(existing, name);
    const roles = generic.roles.map((role) => ({
      ...role,
      relations: role.relations.filter(isNew),
    }));
    const channels = generic.channels.filter(isNew);
    const renamed = renameModule({ ...generic, parameters, roles, channels }, renaming);
    this.#merge(this.#withSpans(renamed, module));
    const tables = Object.values(rows).flatMap((schemas) =>
      schemas.map(
        ({ name, key, table }, index) => [name, { number: table ?? index, key }] as const,
      ),
    );
    this.layers.push({ kind: 'instance', names, constants, types, tables: new Map(tables) });
    return renaming.name;
  }

  #namesFor(generic: Program, module: Module, binding: Binding): ReadonlyMap<string, string> {
    const names = new Map(Object.entries(binding.existing ?? {}));
    // The user's module of functions implements an external function under its declared name.
    for (const { name, body } of generic.functions) if (body === null) names.set(name, name);
    for (const name of declaredNames(generic)) {
      if (names.has(name)) continue;
      const [declared = name] = name.split('/');
      const hint = name.replace('/', '_');
      const claimed = this.claim(binding.hint?.(hint) ?? hint);
      names.set(name, claimed);
      const span = module.spanOf(declared);
      if (span !== undefined) this.spans.set(claimed, span);
    }
    return names;
  }

  /** Gives the clauses ids that no other instance has, and records their spans. */
  #withSpans(instance: Program, module: Module): Program {
    this.#instances += 1;
    const located = (clause: Clause): Clause => {
      const id = `${this.#instances}/${clause.id}`;
      this.spans.set(id, defined(module.spanOf(clause.id), 'source clauses have a span'));
      return { ...clause, id };
    };
    const roles = instance.roles.map((role) => ({ ...role, clauses: role.clauses.map(located) }));
    return { ...instance, roles };
  }

  #merge(instance: Program): void {
    const { program } = this;
    const joined = (old: Role, added: Role): Role => ({
      ...old,
      ...(added.size !== null && { size: added.size }),
      ...(added.sequential && { sequential: true }),
      relations: [...old.relations, ...added.relations],
      statics: [...old.statics, ...added.statics],
      timers: [...old.timers, ...added.timers],
      initial: [...old.initial, ...added.initial],
      clauses: [...old.clauses, ...added.clauses],
    });
    // Several roles of a module may stand for the same one.
    const merged = (old: Role): Role =>
      instance.roles.filter(({ name }) => name === old.name).reduce(joined, old);
    this.program = {
      ...program,
      parameters: unionByName(program.parameters, instance.parameters),
      opaqueTypes: [...program.opaqueTypes, ...instance.opaqueTypes],
      functions: unionByName(program.functions, instance.functions),
      lattices: unionByName(program.lattices, instance.lattices),
      roles: unionByName(program.roles.map(merged), instance.roles),
      channels: unionByName(program.channels, instance.channels),
      invariants: [...program.invariants, ...instance.invariants],
    };
  }
}

/** No declaration has a name that starts with this. */
const QUOTE = "'";

/** Marks the program's names in a schema, so that they are not taken for those of a module. */
function quoted(row: Row): Row {
  const quoting: Renaming = {
    name: (name) => QUOTE + name,
    variable: (name) => name,
    parameter: (name) => ({ kind: 'parameter', name: QUOTE + name }),
    types: new Map(),
  };
  return {
    ...row,
    columns: row.columns.map((each) => ({ ...each, type: renameType(each.type, quoting) })),
    ...(row.bucket && { bucket: renameExpression(row.bucket, quoting) }),
  };
}

function unquoted(name: string): string {
  return name.startsWith(QUOTE) ? name.slice(QUOTE.length) : name;
}

/**
 * Returns the names of all declarations except parameters. An invariant can read the relations of
 * any role, so even those must differ between modules.
 */
export function declaredNames(program: Program): readonly string[] {
  const { roles, channels, functions, lattices, invariants, opaqueTypes } = program;
  const locals = roles.flatMap((role) => [...role.relations, ...role.statics, ...role.timers]);
  const named = [...roles, ...channels, ...locals, ...functions, ...lattices, ...invariants];
  return [...namesOf(named), ...opaqueTypes];
}
