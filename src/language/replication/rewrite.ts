/** Structure-preserving maps over clauses and whole programs, for instantiating modules. */

import type { Atom, Clause, Head, HeadArgument, Literal } from '../ir/clause.ts';
import { type Expression, mapSubexpressions, variable } from '../ir/expression.ts';
import type { Invariant, Program, Role } from '../ir/program.ts';
import type { Column, Lattice, Type } from '../ir/type.ts';

/** Applies `change` to every subexpression, innermost first. */
export function bottomUp(of: Expression, change: (each: Expression) => Expression): Expression {
  return change(mapSubexpressions(of, (inner) => bottomUp(inner, change)));
}

/** How to change the parts of a clause. `expression` gets only the outermost expressions. */
export interface ClauseMap {
  readonly expression: (of: Expression) => Expression;
  readonly relation?: (name: string) => string;
}

export function mapClause(clause: Clause, map: ClauseMap): Clause {
  const body = clause.body.map((literal) => mapLiteral(literal, map));
  return { ...clause, head: mapHead(clause.head, map), body };
}

function mapHead({ relation, args, destination }: Head, map: ClauseMap): Head {
  const mapArgument = (arg: HeadArgument): HeadArgument => {
    if (arg.kind === 'plain') return { ...arg, value: map.expression(arg.value) };
    const of = arg.of.map(map.expression);
    if (arg.kind === 'index' || arg.fallback === null) return { ...arg, of };
    const { value, over } = arg.fallback;
    return { ...arg, of, fallback: { value: map.expression(value), over: mapAtom(over, map) } };
  };
  return {
    relation: map.relation?.(relation) ?? relation,
    args: args.map(mapArgument),
    destination: destination && map.expression(destination),
  };
}

function mapLiteral(literal: Literal, map: ClauseMap): Literal {
  switch (literal.kind) {
    case 'condition':
      return { ...literal, expression: map.expression(literal.expression) };
    case 'bind': {
      const bound = map.expression(variable(literal.variable));
      const name = bound.kind === 'variable' ? bound.name : literal.variable;
      return { ...literal, variable: name, value: map.expression(literal.value) };
    }
    case 'expired':
      return {
        ...literal,
        delayMs: map.expression(literal.delayMs),
        atom: mapAtom(literal.atom, map),
      };
    default:
      return { ...literal, atom: mapAtom(literal.atom, map) };
  }
}

function mapAtom(atom: Atom, map: ClauseMap): Atom {
  return {
    ...atom,
    relation: map.relation?.(atom.relation) ?? atom.relation,
    args: atom.args.map(map.expression),
    at: atom.at && map.expression(atom.at),
  };
}

/** Replaces the names of a module by those that it has in a program. */
export interface Renaming {
  /** Renames roles, channels, relations, timers, functions, types and invariants. */
  readonly name: (name: string) => string;
  readonly variable: (name: string) => string;
  readonly parameter: (name: string) => Expression;
  /** The types that replace opaque types. */
  readonly types: ReadonlyMap<string, Type>;
}

/** Renames a module. Its parameters, lemmas, history and workload are left to the caller. */
export function renameModule(module: Program, renaming: Renaming): Program {
  const { name } = renaming;
  const expression = (of: Expression): Expression => renameExpression(of, renaming);
  const columns = (all: readonly Column[]): readonly Column[] =>
    all.map((column) => ({ ...column, type: renameType(column.type, renaming) }));
  const table = <T extends { name: string; columns: readonly Column[] }>(declared: T): T => ({
    ...declared,
    name: name(declared.name),
    columns: columns(declared.columns),
  });
  const map = { expression, relation: name };
  const role = (each: Role): Role => ({
    ...each,
    name: name(each.name),
    size: each.size && expression(each.size),
    of: each.of && name(each.of),
    parts: each.parts && expression(each.parts),
    relations: each.relations.map(table),
    statics: each.statics.map((fixed) => ({
      ...table(fixed),
      facts: fixed.facts.map((fact) => fact.map(expression)),
    })),
    timers: each.timers.map((timer) => ({
      name: name(timer.name),
      periodMs: expression(timer.periodMs),
    })),
    initial: each.initial.map((fact) => ({
      relation: name(fact.relation),
      args: fact.args.map(expression),
    })),
    clauses: each.clauses.map((clause) => mapClause(clause, map)),
  });
  // The variables of functions, merges and routes are declared names, which hide parameters.
  const declared = (of: Expression): Expression =>
    renameExpression(of, { ...renaming, variable: (same) => same });
  return {
    ...module,
    opaqueTypes: module.opaqueTypes.filter((each) => !renaming.types.has(each)).map(name),
    functions: module.functions.map((each) => ({
      ...each,
      name: name(each.name),
      parameters: columns(each.parameters),
      result: renameType(each.result, renaming),
      body: each.body && declared(each.body),
    })),
    lattices: module.lattices.map((each) => ({
      ...each,
      name: name(each.name),
      element: renameType(each.element, renaming),
      merge: declared(each.merge),
    })),
    roles: module.roles.map(role),
    channels: module.channels.map((each) => ({
      ...table(each),
      from: name(each.from),
      to: name(each.to),
      route: each.route.map(declared),
      ...(each.group && { group: declared(each.group) }),
    })),
    invariants: module.invariants.map((each) => ({
      ...mapInvariant(each, map),
      name: name(each.name),
    })),
  };
}

export function mapInvariant(invariant: Invariant, map: ClauseMap): Invariant {
  const literals = (all: readonly Literal[]) => all.map((literal) => mapLiteral(literal, map));
  return {
    ...invariant,
    body: literals(invariant.body),
    conclusion: literals(invariant.conclusion),
  };
}

export function renameExpression(of: Expression, renaming: Renaming): Expression {
  return bottomUp(of, (each) => {
    if (each.kind === 'variable') return variable(renaming.variable(each.name));
    if (each.kind === 'parameter') return renaming.parameter(each.name);
    // A template may add a constant that is 0 in most instances.
    const isSum = each.kind === 'binary' && each.operator === '+';
    if (isSum && each.right.kind === 'int' && each.right.value === 0) return each.left;
    return each.kind === 'call' ? { ...each, function: renaming.name(each.function) } : each;
  });
}

type TypeRenaming = Pick<Renaming, 'name' | 'types'>;

export function renameType(type: Type, renaming: TypeRenaming): Type {
  switch (type.kind) {
    case 'id':
      return { ...type, role: renaming.name(type.role) };
    case 'opaque':
      return renaming.types.get(type.name) ?? { ...type, name: renaming.name(type.name) };
    case 'tuple':
      return { ...type, items: type.items.map((item) => renameType(item, renaming)) };
    case 'list':
      return { ...type, item: renameType(type.item, renaming) };
    case 'string':
      return type.packs === undefined ? type : { ...type, packs: renameType(type.packs, renaming) };
    case 'lattice':
      return { ...type, lattice: renameLattice(type.lattice, renaming) };
    default:
      return type;
  }
}

function renameLattice(lattice: Lattice, renaming: TypeRenaming): Lattice {
  const type = (of: Type): Type => renameType(of, renaming);
  switch (lattice.kind) {
    case 'or':
      return lattice;
    case 'declared':
      return { ...lattice, name: renaming.name(lattice.name) };
    case 'map':
      return { ...lattice, key: type(lattice.key), value: renameLattice(lattice.value, renaming) };
    case 'lex': {
      const value = renameLattice(lattice.value, renaming);
      return { ...lattice, version: type(lattice.version), value };
    }
    default:
      return { ...lattice, of: type(lattice.of) };
  }
}
