/** A program as a flat set of parts. Two programs with equal parts behave alike. */

import { groupBy } from '../../../base/collections.ts';
import { canonicalJson } from '../../../base/digest.ts';
import { memoized } from '../../../base/memoized.ts';
import type { Clause } from '../../../language/ir/clause.ts';
import { substitute } from '../../../language/ir/expression.ts';
import { keyColumn } from '../../../language/ir/partition-key.ts';
import { printAtom, printClause } from '../../../language/ir/print/clause.ts';
import type * as ir from '../../../language/ir/program.ts';
import { selectorsOf } from '../../../language/ir/schema.ts';
import { printType } from '../../../language/ir/type.ts';
import { meaningOfClause } from '../../../language/syntax/round-trip.ts';

export interface Items {
  readonly parameter: ir.Parameter;
  readonly function: ir.FunctionDeclaration;
  readonly lattice: ir.LatticeDeclaration;
  readonly channel: ir.Channel;
  /** Only the role's head counts. Its statements are parts of their own. */
  readonly role: ir.Role;
  readonly relation: ir.Relation;
  readonly static: ir.StaticRelation;
  readonly timer: ir.Timer;
  readonly fact: ir.InitialFact;
  readonly clause: Clause;
}

/** `role` is empty for a part that belongs to no role. */
export type Part = {
  [K in keyof Items]: { readonly kind: K; readonly role: string; readonly item: Items[K] };
}[keyof Items];

export function asParts<K extends keyof Items>(
  kind: K,
  role: string,
  items: readonly Items[K][],
): readonly Part[] {
  return items.map((item) => ({ kind, role, item }) as Part);
}

export function partsOf(program: ir.Program): readonly Part[] {
  return [
    ...asParts('parameter', '', program.parameters),
    ...asParts('function', '', program.functions),
    ...asParts('lattice', '', program.lattices),
    ...asParts('channel', '', program.channels),
    ...program.roles.flatMap((role) => [
      ...asParts('role', role.name, [role]),
      ...asParts('relation', role.name, role.relations),
      ...asParts('static', role.name, role.statics),
      ...asParts('timer', role.name, role.timers),
      ...asParts('fact', role.name, role.initial),
      ...asParts('clause', role.name, role.clauses),
    ]),
  ];
}

/** The inverse of `partsOf`. What is no part, such as the workload, comes from `base`. */
export function programOf(parts: readonly Part[], base: ir.Program): ir.Program {
  const byKind = groupBy(parts, ({ kind }) => kind);
  const items = <K extends keyof Items>(kind: K, owner?: string): readonly Items[K][] =>
    (byKind.get(kind) ?? [])
      .filter(({ role }) => owner === undefined || role === owner)
      .map(({ item }) => item as Items[K]);
  return {
    ...base,
    parameters: items('parameter'),
    functions: items('function'),
    lattices: items('lattice'),
    channels: items('channel'),
    roles: items('role').map((role) => ({
      ...role,
      relations: items('relation', role.name),
      statics: items('static', role.name),
      timers: items('timer', role.name),
      initial: items('fact', role.name),
      clauses: items('clause', role.name),
    })),
  };
}

/** Returns the name that a part declares, or that of the relation or channel that it derives. */
export function nameOf({ kind, item }: Part): string {
  if (kind === 'clause') return item.head.relation;
  return kind === 'fact' ? item.relation : item.name;
}

export function isDeclaration({ kind }: Part): boolean {
  return kind !== 'clause' && kind !== 'fact';
}

/** Is equal for parts that differ only in the names of variables and columns. */
const keyOf: (part: Part) => string = memoized(
  (part) => `${part.kind} ${part.role} ${nameOf(part)} ${meaningOf(part)}`,
);

function meaningOf({ kind, item }: Part): string {
  switch (kind) {
    case 'clause':
      return meaningOfClause(item);
    case 'parameter':
      return `${item.value}`;
    case 'role': {
      const { external, size, of, parts, groups, sequential, log } = item;
      return canonicalJson({ external, size, of, parts, groups, sequential, log });
    }
    case 'relation':
      return canonicalJson([schemaOf(item), item.durable]);
    case 'channel': {
      const columns = new Map(item.columns.map(({ name }, index) => [name, keyColumn(index)]));
      const selectors = selectorsOf(item).map((each) => substitute(each, columns));
      const { from, to, flags, route } = item;
      return canonicalJson([schemaOf(item), from, to, flags, route.length, selectors]);
    }
    default:
      return canonicalJson(item);
  }
}

function schemaOf({ columns, dependencies }: ir.Relation | ir.Channel): unknown {
  const indices = (names: readonly string[]) =>
    names.map((each) => columns.findIndex(({ name }) => name === each));
  return [
    columns.map(({ type }) => printType(type)),
    dependencies.map(({ from, to }) => [indices(from), indices(to)]),
  ];
}

/** Returns the parts that have no equal among the `others`. */
export function without(parts: readonly Part[], others: readonly Part[]): readonly Part[] {
  // Most parts are the same objects on both sides, and then need no key.
  const same = groupBy(others, ({ item }): object => item);
  const byName = groupBy(others, nameOf);
  return parts.filter((part) => {
    if (same.get(part.item)?.some(({ role }) => role === part.role)) return false;
    return !byName.get(nameOf(part))?.some((other) => keyOf(other) === keyOf(part));
  });
}

export function describe(part: Part): string {
  const { kind, role, item } = part;
  const place = role === '' || kind === 'role' ? '' : ` in \`${role}\``;
  if (kind === 'clause') return `the clause \`${printClause(item)}\`${place}`;
  if (kind === 'fact') return `the initial fact \`${printAtom({ ...item, at: null })}\`${place}`;
  return `the ${kind} \`${nameOf(part)}\`${place}`;
}
