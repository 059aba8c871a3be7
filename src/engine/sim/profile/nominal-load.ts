/**
 * The fallback profile of a program that is too large to run: every clause fires once per command
 * on every process of its role. It does not identify the real bottleneck, so reports must mention
 * it.
 */

import type { Program, Role } from '../../../language/ir/program.ts';
import type { RoleLoad, Traffic } from '../../../language/plan/load-profile.ts';
import type { MeasuredLoad } from './profiler.ts';

/** The assumed size of every message, in bytes. */
const MESSAGE_BYTES = 16;

/** Returns the nominal profile. `commandsLeftOut` is the number of commands that would have run. */
export function nominalLoad(program: Program, commandsLeftOut: number): MeasuredLoad {
  const roles = program.roles
    .filter((role) => !role.external)
    .map((role) => nominalRoleLoad(program, role));
  return {
    commands: 1,
    answered: 1,
    roles,
    keys: {},
    path: null,
    brokenDependencies: [],
    commandsLeftOut,
    isNominal: true,
  };
}

function nominalRoleLoad({ channels }: Program, { name, clauses, relations }: Role): RoleLoad {
  const once: Traffic = { messages: 1, bytes: MESSAGE_BYTES };
  const received = channels.flatMap((channel) =>
    channel.to === name ? [[channel.name, once] as const] : [],
  );
  const sent = clauses.flatMap(({ id, kind }) => (kind === 'send' ? [[id, once] as const] : []));
  const derived = clauses.flatMap(({ id, kind }) => (kind === 'send' ? [] : [[id, 1] as const]));
  return {
    role: name,
    process: name,
    received: Object.fromEntries(received),
    sent: Object.fromEntries(sent),
    derived: Object.fromEntries(derived),
    syncs: relations.some((relation) => relation.durable) ? 1 : 0,
  };
}
