/**
 * A syntactic analysis that finds the roles whose members are interchangeable. Their ids form a
 * scalarset (Ip and Dill, "Better Verification Through Symmetry", 1996).
 *
 * Such an id may only be copied, joined, compared for equality and counted. It must not be written
 * as a literal, ordered (`max<s, a>`, `index`), used in arithmetic, passed to a function, sent to a
 * client, or used to choose a partition.
 */

import { repeatUntilStable } from '../../../base/collections.ts';
import {
  type Atom,
  type Clause,
  type HeadArgument,
  isMinOrMax,
  type Literal,
} from '../../../language/ir/clause.ts';
import type { Expression } from '../../../language/ir/expression.ts';
import type { Channel, Program, Role } from '../../../language/ir/program.ts';
import {
  baseRole,
  channelNamed,
  isClient,
  selectorsOf,
  visibleIn,
} from '../../../language/ir/schema.ts';
import type { Column, Lattice, Type } from '../../../language/ir/type.ts';

/**
 * Returns the names of the symmetric roles. Roles that were split off another role follow that role
 * and are not listed.
 */
export function symmetricRoles(program: Program): readonly string[] {
  const whole = program.roles.filter((role) => !role.external && role.of === null);
  return whole.map((role) => role.name).filter((name) => isSymmetric(program, name));
}

function isSymmetric(program: Program, name: string): boolean {
  const hidden = program.channels.every((channel) => isHidden(program, name, channel));
  return hidden && program.roles.every((role) => hasSymmetricCode(program, name, role));
}

/**
 * Returns whether the channel hides the role's ids: clients neither see them nor address the role,
 * and routing does not use them.
 */
function isHidden(program: Program, name: string, channel: Channel): boolean {
  const holds = channel.columns.map((column) => holdsIds(program, name, column.type));
  if (channel.columns.some(({ type }) => ordersIds(program, name, type))) return false;
  const isRequest = isClient(program, channel.from);
  if (isRequest && baseRole(program, channel.to) === name) return false;
  if (isRequest || isClient(program, channel.to)) return !holds.includes(true);
  const ids = new Set(channel.columns.filter((_, at) => holds[at]).map((column) => column.name));
  const scope = { ids, meIsId: false };
  return selectorsOf(channel).every((expression) => kindOf(expression, scope) === 'other');
}

/** Returns whether the tables and clauses of `role` treat all ids of the role `name` alike. */
function hasSymmetricCode(program: Program, name: string, role: Role): boolean {
  const tables = [...role.relations, ...role.statics];
  if (tables.some(({ columns }) => columns.some((each) => ordersIds(program, name, each.type)))) {
    return false;
  }
  const meIsId = baseRole(program, role.name) === name;
  const fits = (relation: string, args: readonly Expression[]): boolean => {
    const columns = tables.find((each) => each.name === relation)?.columns ?? [];
    const kinds = args.map((arg) => kindOf(arg, { ids: new Set(), meIsId }));
    return kinds.every((kind, at) => kind === kindOfColumn(program, name, columns[at]));
  };
  return (
    role.initial.every((fact) => fits(fact.relation, fact.args)) &&
    role.statics.every((table) => table.facts.every((fact) => fits(table.name, fact))) &&
    role.clauses.every((clause) => isSymmetricClause({ program, name, role, meIsId }, clause))
  );
}

/**
 * The classification of an expression: an id of the role (or a tuple with one), an unrelated value,
 * or a value that distinguishes ids.
 */
type Kind = 'id' | 'other' | 'asymmetric';

interface Scope {
  /** The variables that hold ids. */
  readonly ids: ReadonlySet<string>;
  /** True if `me` is such an id. */
  readonly meIsId: boolean;
}

interface ClauseContext {
  readonly program: Program;
  /** The role whose symmetry is in question. `role` is the role whose clauses are being checked. */
  readonly name: string;
  readonly role: Role;
  readonly meIsId: boolean;
}

function isSymmetricClause(context: ClauseContext, clause: Clause): boolean {
  const { program, name, meIsId } = context;
  const ids = idVariables(context, clause.body);
  if (ids === null) return false;
  const scope: Scope = { ids, meIsId };
  const { args, destination, relation } = clause.head;
  const channel = channelNamed(program, relation);
  const isSend = clause.kind === 'send';
  const columns = isSend ? channel?.columns : columnsOf(context, relation);
  if (columns === undefined) return false;
  if (isSend && destination !== null) {
    const isAddressedById = channel !== undefined && baseRole(program, channel.to) === name;
    if (kindOf(destination, scope) !== (isAddressedById ? 'id' : 'other')) return false;
  }
  const kinds = args.flatMap((arg) => headKinds(context, arg, scope));
  return kinds.every((kind, at) => kind === kindOfColumn(program, name, columns[at]));
}

/** Classifies each column that a head argument fills. */
function headKinds(context: ClauseContext, arg: HeadArgument, scope: Scope): readonly Kind[] {
  if (arg.kind === 'plain') return [kindOf(arg.value, scope)];
  const kinds = arg.of.map((each) => kindOf(each, scope));
  const fallback = arg.kind === 'aggregate' ? arg.fallback : null;
  if (fallback !== null && !hasIdsInIdColumns(context, fallback.over, scope)) return ['asymmetric'];
  // Ids may be counted, but neither ordered nor added up.
  const isCount = arg.kind === 'aggregate' && arg.aggregate === 'count';
  if (kinds.includes('asymmetric') || (kinds.includes('id') && !isCount)) return ['asymmetric'];
  return isMinOrMax(arg) ? kinds : ['other'];
}

/** Returns the variables of a body that hold ids, or null if the body distinguishes ids. */
function idVariables(context: ClauseContext, body: readonly Literal[]): ReadonlySet<string> | null {
  const ids = new Set<string>();
  const scope: Scope = { ids, meIsId: context.meIsId };
  repeatUntilStable(ids, () => {
    for (const literal of body) {
      if ('atom' in literal) bindIds(context, literal.atom, ids);
      else if (literal.kind === 'bind' && kindOf(literal.value, scope) === 'id') {
        ids.add(literal.variable);
      }
    }
  });
  return body.every((literal) => isSymmetricLiteral(context, literal, scope)) ? ids : null;
}

function isSymmetricLiteral(context: ClauseContext, literal: Literal, scope: Scope): boolean {
  switch (literal.kind) {
    case 'condition':
      return kindOf(literal.expression, scope) === 'other';
    case 'bind':
      return kindOf(literal.value, scope) !== 'asymmetric';
    case 'expired': {
      // A per-fact timer is identified by its fact, and permutations do not rename the ids in it.
      const columns = columnsOf(context, literal.atom.relation) ?? [];
      const hasIds = columns.some(({ type }) => holdsIds(context.program, context.name, type));
      return !hasIds && hasIdsInIdColumns(context, literal.atom, scope);
    }
    case 'atom':
    case 'negated':
    case 'stable':
      return hasIdsInIdColumns(context, literal.atom, scope);
  }
}

/** Adds the variables that the atom binds to ids. */
function bindIds(context: ClauseContext, atom: Atom, ids: Set<string>): void {
  const columns = columnsOf(context, atom.relation) ?? [];
  for (const [at, arg] of atom.args.entries()) {
    const type = columns[at]?.type;
    if (type !== undefined) bindIn(context, arg, type, ids);
  }
}

function bindIn(context: ClauseContext, pattern: Expression, type: Type, ids: Set<string>): void {
  if (!holdsIds(context.program, context.name, type)) return;
  if (pattern.kind === 'variable') ids.add(pattern.name);
  if (pattern.kind !== 'tuple' || type.kind !== 'tuple') return;
  for (const [at, item] of pattern.items.entries()) {
    const inner = type.items[at];
    if (inner !== undefined) bindIn(context, item, inner, ids);
  }
}

/** Returns whether the atom has ids in exactly its id columns. */
function hasIdsInIdColumns(context: ClauseContext, atom: Atom, scope: Scope): boolean {
  const columns = columnsOf(context, atom.relation);
  return atom.args.every(
    (arg, at) =>
      arg.kind === 'wildcard' ||
      kindOf(arg, scope) === kindOfColumn(context.program, context.name, columns?.[at]),
  );
}

function columnsOf(
  { program, role }: ClauseContext,
  relation: string,
): readonly Column[] | undefined {
  return visibleIn(program, role).get(relation)?.columns;
}

function kindOfColumn(program: Program, name: string, column: Column | undefined): Kind {
  return column !== undefined && holdsIds(program, name, column.type) ? 'id' : 'other';
}

function kindOf(expression: Expression, scope: Scope): Kind {
  switch (expression.kind) {
    case 'variable':
      return scope.ids.has(expression.name) ? 'id' : 'other';
    case 'me':
      return scope.meIsId ? 'id' : 'other';
    case 'component':
      return kindOf(expression.of, scope);
    case 'tuple': {
      const kinds = expression.items
        .filter((item) => item.kind !== 'wildcard')
        .map((item) => kindOf(item, scope));
      if (kinds.includes('asymmetric')) return 'asymmetric';
      return kinds.includes('id') ? 'id' : 'other';
    }
    case 'binary': {
      const kinds = [kindOf(expression.left, scope), kindOf(expression.right, scope)];
      const isEquality = expression.operator === '==' || expression.operator === '!=';
      if (isEquality && kinds.every((kind) => kind === 'id')) return 'other';
      return kinds.every((kind) => kind === 'other') ? 'other' : 'asymmetric';
    }
    case 'unary':
      return kindOfOperation([expression.operand], scope);
    case 'if': {
      const then = kindOf(expression.then, scope);
      const otherwise = kindOf(expression.otherwise, scope);
      const isClear = kindOf(expression.condition, scope) === 'other' && then === otherwise;
      return isClear ? then : 'asymmetric';
    }
    case 'call':
      return kindOfOperation(expression.args, scope);
    case 'set':
      return kindOfOperation(expression.items, scope);
    case 'map':
      return kindOfOperation(
        expression.entries.flatMap(({ key, value }) => [key, value]),
        scope,
      );
    case 'wildcard':
    case 'int':
    case 'bool':
    case 'string':
    case 'parameter':
      return 'other';
  }
}

/** Classifies an operation that could tell ids apart, so that none of its operands may be one. */
function kindOfOperation(list: readonly Expression[], scope: Scope): Kind {
  return list.every((each) => kindOf(each, scope) === 'other') ? 'other' : 'asymmetric';
}

/** Returns whether values of the type contain ids of the role `name`. */
export function holdsIds(program: Program, name: string, type: Type): boolean {
  switch (type.kind) {
    case 'id':
      return baseRole(program, type.role) === name;
    case 'tuple':
      return type.items.some((item) => holdsIds(program, name, item));
    case 'list':
      return holdsIds(program, name, type.item);
    case 'string':
      return type.packs !== undefined && holdsIds(program, name, type.packs);
    case 'lattice':
      return latticeHolds(program, name, type.lattice);
    default:
      return false;
  }
}

function latticeHolds(program: Program, name: string, lattice: Lattice): boolean {
  switch (lattice.kind) {
    case 'max':
    case 'min':
    case 'set':
      return holdsIds(program, name, lattice.of);
    case 'map':
      return holdsIds(program, name, lattice.key) || latticeHolds(program, name, lattice.value);
    case 'lex':
      return holdsIds(program, name, lattice.version) || latticeHolds(program, name, lattice.value);
    case 'or':
      return false;
    case 'declared': {
      const declared = program.lattices.find((each) => each.name === lattice.name);
      return declared === undefined || holdsIds(program, name, declared.element);
    }
  }
}

/** Returns whether the type has ids inside a collection, which orders or encodes them. */
function ordersIds(program: Program, name: string, type: Type): boolean {
  if (type.kind === 'tuple') return type.items.some((item) => ordersIds(program, name, item));
  return type.kind !== 'id' && holdsIds(program, name, type);
}
