/**
 * Designs: how the optimizer wants each service to be expanded. A service without a
 * design gets the direct expansion, with one group and one slot per command. Every design has
 * buckets and moves if the program allows them.
 */

import type { Expression } from './expression.ts';
import { type Keys, keyExpression } from './partition-key.ts';
import type { Channel, Program, Role } from './program.ts';
import type { RequestHolder } from './requests.ts';
import { onceChannels } from './schema.ts';

export interface ServiceDesign {
  /** True if batchers in front of the log put many commands into one slot. */
  readonly isBatched: boolean;
  /** The key of each input and relation, which gives its bucket. Null if the role has one bucket. */
  readonly keys: Keys | null;
  /** True if several groups divide the keys. With neither a log nor buckets, they are partitions. */
  readonly hasGroups: boolean;
  /** The facts that name a request, if a view of the role has no key but its request's. */
  readonly holders?: readonly RequestHolder[];
  /** The requests that travel in markers, which one replica executes. */
  readonly reads?: readonly string[];
}

/** The step of a plan whose design adds only the buckets. Any other design includes it. */
export const BUCKETS_RULE = 'partition/buckets';

/** By the name of the role. */
export type Design = Readonly<Record<string, ServiceDesign>>;

/** The name of the log of a service that has none. */
export const noLog = 'no log';

/**
 * Returns the roles that have a design: the replicated ones, or else the first sequential one and the
 * first with sessions.
 */
export function servicesOf(program: Program): readonly Role[] {
  const { roles } = program;
  const replicated = roles.filter(({ log }) => log !== undefined);
  if (replicated.length > 0) return replicated;
  const withSessions = roles.find(({ name }) => onceChannels(program, name).length > 0);
  const firsts = new Set([roles.find(({ sequential }) => sequential), withSessions]);
  return [...firsts].filter((role) => role !== undefined);
}

/** Returns the design that adds only the buckets. With `keys`, the program has one role. */
export function directDesign(written: Program, keys: Keys | null): Design {
  const direct = { isBatched: false, keys, hasGroups: false };
  return Object.fromEntries(servicesOf(written).map(({ name }) => [name, direct]));
}

export function designOf(design: Design, role: string): ServiceDesign | undefined {
  return Object.hasOwn(design, role) ? design[role] : undefined;
}

/** Returns the key of a channel as expressions over its columns. It is empty if there is none. */
export function routeOf({ name, columns }: Channel, keys: Keys): readonly Expression[] {
  const terms = Object.hasOwn(keys, name) ? (keys[name] ?? []) : [];
  const names = columns.map((column) => column.name);
  return terms.map((term) => keyExpression(term, names));
}

/**
 * Returns a written program in which each replicated role is one sequential process, and no channel
 * is `once`. It has every run of the program, so its partitionings are those of the program too.
 */
export function asSequential(written: Program): Program {
  const roles = written.roles.map(({ log, ...role }) =>
    log === undefined ? role : { ...role, sequential: true as const },
  );
  const channels = written.channels.map(({ flags: { once: _, ...flags }, ...channel }) => {
    return { ...channel, flags };
  });
  return { ...written, roles, channels };
}
