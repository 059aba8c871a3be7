/** A rewrite step as the arguments see it, and what an argument reports back. */

import type { Channel, Program, Role } from '../../language/ir/program.ts';
import { baseRole, channelNamed, relationsIn, roleNamed } from '../../language/ir/schema.ts';
import { partitionsOf } from '../../language/ir/size.ts';
import { covered, demand, type Premise, type Proof } from './proof.ts';
import type { Tick } from './tick.ts';
import type { Witness } from './witness.ts';

export interface Step {
  readonly before: Program;
  readonly after: Program;
  readonly witness: Witness;
  /**
   * True for a step inside a design. The design states what it assumes of the routes of clients, so the
   * step does not.
   */
  readonly isOfDesign?: true;
  readonly proof: Proof;
  /** Returns what the witness says about a tick of the original (`inferred.ts`). */
  readonly inferred: (tick: Tick) => readonly Premise[];
}

/** The parts of a step that an argument has dealt with. `frame.ts` checks all the rest. */
export interface Accounted {
  /** Roles before the step, whose images the argument has compared with them. */
  readonly roles: readonly string[];
  /** Channels that the step adds, removes or declares differently. */
  readonly channels: readonly string[];
  /** The role after the step whose partitions and routes the argument has justified. */
  readonly partitioned?: string;
}

/** Returns the roles that replace a role, according to the witness. */
export function imagesOf({ after, witness }: Step, { name }: Role): readonly Role[] {
  const listed = Object.hasOwn(witness.roles, name) ? witness.roles[name] : undefined;
  return (listed ?? [name]).map((each) => {
    const image = roleNamed(after, each);
    demand(image !== undefined, `the role \`${each}\` is missing`);
    return image;
  });
}

/** Returns the one role that replaces a role. */
export function onlyImageOf(step: Step, role: Role): Role {
  const [image, ...others] = imagesOf(step, role);
  demand(image !== undefined && others.length === 0, `\`${role.name}\` was split or removed`);
  return image;
}

/** Returns a role of the original that has clauses. */
export function internalRole({ before }: Step, name: string): Role {
  const role = roleNamed(before, name);
  demand(role?.external === false, `\`${name}\` is not a role with clauses`);
  return role;
}

/** Returns the role that a refinement rewrites. It must run as one process per member. */
export function subjectOf({ before, witness }: Step): Role {
  const role = roleNamed(before, witness.subject ?? '');
  demand(role !== undefined && !role.external, 'the witness names no role with clauses');
  covered(partitionsOf(before, role.name) === 1, `\`${role.name}\` is already partitioned`);
  return role;
}

/** The role that a step cuts in two, and the two components. */
export interface Cut {
  readonly role: Role;
  readonly staying: Role;
  readonly moved: Role;
}

export function cutOf(step: Step): Cut {
  const role = subjectOf(step);
  const [staying, moved, ...others] = imagesOf(step, role);
  demand(
    staying !== undefined && moved !== undefined && staying !== moved && others.length === 0,
    `\`${role.name}\` is not cut in two`,
  );
  return { role, staying, moved };
}

/**
 * Returns the channels that the step adds. They must connect the given processes of one member, so
 * that a crash of the member loses their messages.
 */
export function addedChannels(
  { before, after }: Step,
  within: readonly Role[],
): readonly Channel[] {
  const added = after.channels.filter(({ name }) => channelNamed(before, name) === undefined);
  for (const { name, from, to } of added) {
    demand(
      within.some((role) => role.name === to) && baseRole(after, from) === baseRole(after, to),
      `the new channel \`${name}\` leaves the member`,
    );
  }
  return added;
}

/** Returns a channel of the program before the step. */
export function oldChannel({ before }: Step, name: string): Channel {
  const channel = channelNamed(before, name);
  demand(channel !== undefined, `\`${name}\` is not a channel of the original`);
  return channel;
}

/** Leaves the step uncertified if an invariant mentions a name whose facts may differ. */
export function unwatched({ after }: Step, name: string): void {
  const watching = after.invariants.find((each) => relationsIn(each).includes(name));
  covered(watching === undefined, `the invariant \`${watching?.name}\` mentions \`${name}\``);
}
