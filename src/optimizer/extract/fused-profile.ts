/**
 * Derives the profile of a program in which roles are fused from that of the roles apart.
 * A fused process does the work of both, and a run would take seconds to show that.
 */

import { at, defined } from '../../base/assert.ts';
import type { Program } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import type { LoadProfile, RoleLoad, TickCounts } from '../../language/plan/load-profile.ts';

/** `host` has its own clauses in `after`, followed by those of `parts` in their order. */
export function fusedProfile<P extends LoadProfile>(
  { program: before, profile }: { readonly program: Program; readonly profile: P },
  after: Program,
  host: string,
  parts: readonly string[],
): P {
  const names = [host, ...parts];
  const idsIn = (program: Program, role: string): readonly string[] =>
    defined(roleNamed(program, role), 'a fused role').clauses.map(({ id }) => id);
  const newIds = idsIn(after, host);
  const oldIds = names.flatMap((name) => idsIn(before, name));
  const renamed = new Map(oldIds.map((id, index) => [id, at(newIds, index)]));
  const loads = names.flatMap((name) => profile.roles.filter(({ role }) => role === name));
  const union = <T>(of: (load: RoleLoad) => Readonly<Record<string, T>>) => {
    const entries = loads.flatMap((load) => Object.entries(of(load)));
    return Object.fromEntries(entries.map(([key, value]) => [renamed.get(key) ?? key, value]));
  };
  const whole: RoleLoad = {
    ...at(loads, 0),
    received: union(({ received }) => received),
    sent: union(({ sent }) => sent),
    derived: union(({ derived }) => derived),
    grown: union(({ grown = {} }) => grown),
    syncs: loads.reduce((total, { syncs }) => total + syncs, 0),
  };
  const roles = [whole, ...profile.roles.filter(({ role }) => !names.includes(role))];
  const { saturated = {} } = profile;
  const counts = names.flatMap((name) => saturated[name] ?? []);
  if (counts.length === 0) return { ...profile, roles };
  return { ...profile, roles, saturated: { ...saturated, [host]: counts.reduce(added) } };
}

function added(one: TickCounts, other: TickCounts): TickCounts {
  return {
    blocks: one.blocks + other.blocks,
    fullTicks: one.fullTicks + other.fullTicks,
    records: one.records + other.records,
    batches: one.batches + other.batches,
    flushes: one.flushes + other.flushes,
  };
}
