/** Fuses the roles of a log with its replicas, if the design says so (ADR 51). */

import { defined } from '../../base/assert.ts';
import { fused } from '../ir/fuse.ts';
import type { Program, Role } from '../ir/program.ts';
import { inboundChannels, roleNamed } from '../ir/schema.ts';
import { membersOf } from '../ir/size.ts';

/** Each member of `part` runs in the process of the member of `host` with the same number. */
export interface Fusion {
  readonly host: string;
  readonly part: string;
}

/** Returns the candidates that can be fused, each together with those before it. */
export function possibleFusions(
  program: Program,
  candidates: readonly Fusion[],
): readonly Fusion[] {
  const possible: Fusion[] = [];
  let current = program;
  for (const fusion of candidates) {
    if (!canFuse(current, fusion)) continue;
    possible.push(fusion);
    current = withFusion(current, fusion);
  }
  return possible;
}

export function withFusion(program: Program, fusion: Fusion): Program {
  return fused(program, ...rolesOf(program, fusion));
}

/** What `canFuse` asks of a role, for users. */
export const fusionCondition =
  'it must have as many members, no partitions, no messages from clients and no shared relation names, and must not be sequential';

function canFuse(program: Program, fusion: Fusion): boolean {
  const [host, part] = rolesOf(program, fusion);
  const isOneProcess =
    part.parts === null && part.of === null && program.roles.every(({ of }) => of !== part.name);
  const isAddressed = inboundChannels(program, part.name).some(
    ({ from }) => roleNamed(program, from)?.external,
  );
  const taken = new Set(localNames(host));
  return (
    membersOf(program, part.name) === membersOf(program, host.name) &&
    isOneProcess &&
    !part.sequential &&
    !isAddressed &&
    localNames(part).every((name) => !taken.has(name))
  );
}

function rolesOf(program: Program, { host, part }: Fusion): readonly [Role, Role] {
  const named = (name: string): Role => defined(roleNamed(program, name), 'a role of the log');
  return [named(host), named(part)];
}

function localNames({ relations, statics, timers }: Role): readonly string[] {
  return [...relations, ...statics, ...timers].map(({ name }) => name);
}
