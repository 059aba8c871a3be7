/** Fuses the roles that the expansion of a service has added, if the design says so (ADR 51). */

import { defined } from '../../base/assert.ts';
import type { Design } from '../ir/design.ts';
import { fused } from '../ir/fuse.ts';
import type { Program, Role } from '../ir/program.ts';
import { inboundChannels, roleNamed } from '../ir/schema.ts';
import { familyOf, membersOf } from '../ir/size.ts';
import type { ServiceParts } from './design.ts';

/** Each member of `part` runs in the process of the member of `host` with the same number. */
export interface Fusion {
  readonly host: string;
  readonly part: string;
}

/** Returns the candidates that can be fused, each together with those before it. */
export function possibleFusions(
  program: Program,
  candidates: { readonly batchers: readonly Fusion[]; readonly logRoles: readonly Fusion[] },
): readonly Fusion[] {
  const logRoles = candidates.logRoles.filter((fusion) => isInternal(program, fusion));
  const possible: Fusion[] = [];
  let current = program;
  for (const fusion of [...candidates.batchers, ...logRoles]) {
    if (!canFuse(current, fusion)) continue;
    possible.push(fusion);
    current = withFusion(current, fusion);
  }
  return possible;
}

/** The host takes over the part's clients, and is sequential if the part is. */
export function withFusion(program: Program, fusion: Fusion): Program {
  const [host, part] = rolesOf(program, fusion);
  const whole = fused(program, { ...host, ...(part.sequential && { sequential: true }) }, part);
  const { workload } = whole;
  if (workload === null) return whole;
  const commands = workload.commands.map((each) =>
    each.to === part.name ? { ...each, to: host.name } : each,
  );
  return { ...whole, workload: { ...workload, commands } };
}

/** What an expansion has added and fused. */
interface Outcome {
  readonly services: readonly ServiceParts[];
  readonly fusions: readonly Fusion[];
}

/** Returns the roles of the log that run in the processes of a replicated role. */
export function logRolesIn(role: string, { services, fusions }: Outcome): readonly string[] {
  const parts = fusions.filter(({ host }) => host === role).map(({ part }) => part);
  return parts.filter((part) => services.every(({ batcher }) => batcher !== part));
}

/** Says why a fusion that the design asks for has not happened, or returns null. */
export function findMissingFusion(design: Design, outcome: Outcome): string | null {
  for (const [role, { embedsBatchers, isFused }] of Object.entries(design)) {
    const batcher = outcome.services.find((each) => each.role === role)?.batcher;
    if (embedsBatchers && outcome.fusions.every(({ part }) => part !== batcher)) {
      return `no batcher fits into the log of \`${role}\`: it must have batches, one group, and no partitions where it takes proposals`;
    }
    if (isFused && logRolesIn(role, outcome).length === 0) {
      return `no role of the log fits into the processes of \`${role}\`: it must have as many members, no partitions, no messages from clients and no shared relation names, and must not be sequential`;
    }
  }
  return null;
}

/** Fusing such a role changes neither the addresses that clients use nor the ticks of the host. */
function isInternal(program: Program, fusion: Fusion): boolean {
  const [, part] = rolesOf(program, fusion);
  const isAddressed = inboundChannels(program, part.name).some(
    ({ from }) => roleNamed(program, from)?.external,
  );
  return !part.sequential && !isAddressed;
}

function canFuse(program: Program, fusion: Fusion): boolean {
  const [host, part] = rolesOf(program, fusion);
  const isOneProcess =
    part.parts === null && part.of === null && program.roles.every(({ of }) => of !== part.name);
  const taken = new Set(localNames(host));
  return (
    membersOf(program, part.name) === membersOf(program, host.name) &&
    familyOf(program, part.name) === familyOf(program, host.name) &&
    host.parts === null &&
    isOneProcess &&
    localNames(part).every((name) => !taken.has(name))
  );
}

function rolesOf(program: Program, { host, part }: Fusion): readonly [Role, Role] {
  const named = (name: string): Role => defined(roleNamed(program, name), 'an expanded role');
  return [named(host), named(part)];
}

function localNames({ relations, statics, timers }: Role): readonly string[] {
  return [...relations, ...statics, ...timers].map(({ name }) => name);
}
