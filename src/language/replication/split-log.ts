/**
 * Carries a plan's rewrites of a log over to the program of a group.
 *
 * A log never reads its payload, so a refinement of it holds for any payload. The group therefore takes
 * the rewritten roles as they are, with its own type of commands. This is a three-way merge.
 */

import { unionByName } from '../../base/collections.ts';
import { canonicalJson } from '../../base/digest.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { type Clause, namesReadBy } from '../ir/clause.ts';
import { printClause } from '../ir/print/clause.ts';
import type { Program, Role } from '../ir/program.ts';
import { channelNamed, roleNamed } from '../ir/schema.ts';
import { type Column, printType, type Type } from '../ir/type.ts';

export interface Versions {
  /** The expansion of the plan's design, the plan, and the expansion for one group. */
  readonly base: Program;
  readonly plan: Program;
  readonly group: Program;
}

/** Returns the reason if the plan rewrites more than a log. `hosts` are the roles with buckets. */
export function withSplitLog(
  versions: Versions,
  hosts: readonly string[],
): Result<Program, string> {
  const { base, plan, group } = versions;
  const retyped = retyping(base, group);
  const rewritten = plan.roles.filter((role) => isRewritten(role, roleNamed(base, role.name)));
  const host = rewritten.find(({ name, of }) => hosts.includes(of ?? name));
  if (host !== undefined)
    return err(`it rewrites \`${host.of ?? host.name}\`, whose state must move`);
  const roles: Role[] = [];
  for (const { groups: _, ...role } of rewritten) {
    const merged = mergedRole({ ...role, relations: role.relations.map(retyped) }, versions);
    if (merged === null) return err(`it rewrites how \`${role.name}\` takes requests`);
    roles.push(merged);
  }
  const channels = plan.channels
    .filter((each) => canonicalJson(each) !== canonicalJson(channelNamed(base, each.name) ?? null))
    .map(retyped);
  const parameters = plan.parameters.filter(({ name }) =>
    base.parameters.every((old) => old.name !== name),
  );
  return ok({
    ...group,
    parameters: unionByName(group.parameters, parameters),
    functions: unionByName(group.functions, plan.functions),
    roles: replaced(group.roles, roles),
    channels: replaced(group.channels, channels),
  });
}

function isRewritten(role: Role, before: Role | undefined): boolean {
  if (before === undefined || canonicalJson(role.parts) !== canonicalJson(before.parts))
    return true;
  return (
    without(role.clauses, before.clauses).length + without(before.clauses, role.clauses).length > 0
  );
}

/** A group proposes more kinds of commands. Returns null if the plan has changed the proposing clauses. */
function mergedRole(role: Role, { base, group }: Versions): Role | null {
  const [before, after] = [roleNamed(base, role.name), roleNamed(group, role.name)];
  if (before === undefined || after === undefined) return role;
  const [removed, added] = [
    without(before.clauses, after.clauses),
    without(after.clauses, before.clauses),
  ];
  const kept = without(role.clauses, removed);
  const requests = removed.flatMap(namesReadBy).filter((name) => channelNamed(base, name));
  const isIntact =
    without(removed, role.clauses).length === 0 &&
    kept.flatMap(namesReadBy).every((name) => !requests.includes(name));
  if (!isIntact || (added.length > 0 && role.parts !== null)) return null;
  return {
    ...role,
    relations: unionByName(
      role.relations,
      after.relations.filter(({ name }) => added.some(({ head }) => head.relation === name)),
    ),
    clauses: [...kept, ...added],
  };
}

/** Returns the function that replaces the types which differ between the channels of both programs. */
function retyping(base: Program, group: Program) {
  const types = new Map<string, Type>();
  for (const { name, columns } of base.channels) {
    for (const [index, { type }] of columns.entries()) {
      const other = channelNamed(group, name)?.columns[index]?.type;
      const canBePayload =
        type.kind === 'tuple' || (type.kind === 'string' && type.packs !== undefined);
      if (other !== undefined && canBePayload) types.set(printType(type), other);
    }
  }
  return <T extends { readonly columns: readonly Column[] }>(table: T): T => ({
    ...table,
    columns: table.columns.map((each) => ({
      ...each,
      type: types.get(printType(each.type)) ?? each.type,
    })),
  });
}

function replaced<T extends { readonly name: string }>(
  all: readonly T[],
  changed: readonly T[],
): readonly T[] {
  return unionByName(
    all.map((old) => changed.find(({ name }) => name === old.name) ?? old),
    changed,
  );
}

function without(clauses: readonly Clause[], others: readonly Clause[]): readonly Clause[] {
  const textOf = (clause: Clause): string => printClause({ ...clause, written: 'clause' });
  const texts = new Set(others.map(textOf));
  return clauses.filter((clause) => !texts.has(textOf(clause)));
}
