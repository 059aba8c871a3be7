/**
 * The fault model (docs/explanations/correctness.md#faults). The processes of one logical member
 * form one fault domain. If a process with volatile state restarts, the whole member restarts, and
 * the messages between its processes are lost. A process that passes `restartsAlone` may restart
 * alone; in the original, this corresponds to the member losing messages. The members of a host
 * also crash together.
 */
import { groupBy } from '../../../base/collections.ts';
import { baseRole } from '../../../language/ir/schema.ts';
import { membersByHost } from '../../exec/topology.ts';
import type { LossAllowance } from '../refinement/quiescence.ts';
import type { CrashTarget } from './crash.ts';
import { roleOfOrigin } from './engine.ts';
import type { InputInfo } from './local-steps.ts';
import type { Scope } from './scope.ts';
import type { System } from './system.ts';

/** The faults that one configuration allows. */
export interface FaultAssignment {
  /** The name shown in reports. */
  readonly name: string;
  readonly duplicates: number;
  readonly losses: number;
  readonly crash: { readonly origins: readonly string[]; readonly target: CrashTarget } | null;
}

export type FaultOptions = Pick<
  Scope,
  'duplicates' | 'losses' | 'crashes' | 'crashing' | 'incarnations'
>;

/**
 * Returns one assignment with message loss, one with duplication, and one for each way in which a
 * host, a member or a process can crash.
 */
export function faultAssignments(
  system: System,
  options: FaultOptions,
): readonly FaultAssignment[] {
  const none = { duplicates: 0, losses: 0, crash: null };
  // The assignment `none` has no duplicate and no crash. It still allows the losses of the scope.
  const found: FaultAssignment[] = [{ ...none, name: 'none', losses: options.losses }];
  if (options.duplicates > 0) {
    found.push({ ...none, name: 'duplicate', duplicates: options.duplicates });
  }
  if (options.crashes === 0) return found;
  for (const members of membersByHost(system.engine.deployment)) {
    const processes = members.flatMap(({ nodes }) => nodes);
    const origins = originsOf(system, processes);
    if (options.crashing !== null && !origins.includes(options.crashing)) continue;
    for (const how of ['restart', 'stop'] as const) {
      const name = `${how} of the host of ${members.map((each) => each.name).join(', ')}`;
      found.push({ ...none, name, crash: { origins, target: { processes, how } } });
    }
  }
  const places = system.engine.places.map((place, process) => ({ place, process }));
  for (const [origin, ofMember] of groupBy(places, (each) => each.place.origin)) {
    if (options.crashing !== null && options.crashing !== origin) continue;
    const crash = (processes: readonly number[], how: CrashTarget['how'], name: string): void => {
      found.push({ ...none, name, crash: { origins: [origin], target: { processes, how } } });
    };
    const all = ofMember.map((each) => each.process);
    // These processes may restart while the rest of their member keeps running.
    const alone = ofMember.filter(
      ({ place }) => options.incarnations === 'separate' || place.durable,
    );
    // An origin has the form `acceptor 1`, which reports write as `acceptor:1`.
    const label = origin.replace(' ', ':');
    // A process that cannot restart alone takes its whole member with it. A member with one
    // process gets only this restart, because that of its process would be the same.
    const restartsAsWhole = all.length === 1 || alone.length < all.length;
    if (restartsAsWhole) crash(all, 'restart', `restart of ${label}`);
    if (all.length > 1) {
      for (const { place, process } of alone) {
        crash([process], 'restart', `restart of ${place.label}`);
      }
    }
    crash(all, 'stop', `stop of ${label}`);
  }
  return found;
}

export function originsOf(system: System, processes: readonly number[]): readonly string[] {
  return [...new Set(processes.map((process) => system.place(process).origin))];
}

export function processesOfMembers(system: System, origins: readonly string[]): readonly number[] {
  return [...system.engine.places.keys()].filter((each) =>
    origins.includes(system.place(each).origin),
  );
}

/**
 * Maps a crash of the plan to the original: the same members may crash in the same way, at any time
 * or not at all.
 */
export function originalCrashTargets(
  system: System,
  assignment: FaultAssignment,
): readonly CrashTarget[] {
  if (assignment.crash === null) return [];
  const { origins, target } = assignment.crash;
  const processes = processesOfMembers(system, origins);
  // A member that only the plan has corresponds to no crash of the original.
  return processes.length === 0 ? [] : [{ processes, how: target.how }];
}

/**
 * Selects the messages that a crash may lose in the plan: those addressed to the crashed processes,
 * and those within their member.
 */
export function crashLossesInPlan(
  system: System,
  assignment: FaultAssignment,
): LossAllowance['free'] {
  const { crash } = assignment;
  if (crash === null) return () => false;
  const { processes } = crash.target;
  const groups = groupsOf(system, assignment);
  // Internal messages of other members survive, because none of their processes crashed.
  const isInternal = (message: InputInfo): boolean =>
    message.kind === 'message' &&
    message.internal &&
    groups.has(system.place(message.process).group);
  return (message, state) =>
    state.used.crashes > 0 && (processes.includes(message.process) || isInternal(message));
}

/**
 * Selects the messages that a crash may lose in the original: all messages to and from the crashing
 * member.
 */
export function crashLossesInOriginal(
  system: System,
  assignment: FaultAssignment,
): LossAllowance['free'] {
  const groups = groupsOf(system, assignment);
  if (groups.size === 0) return () => false;
  return (message) =>
    groups.has(system.place(message.process).group) ||
    (message.kind === 'message' && groups.has(message.from));
}

/**
 * Selects the outputs of the original that a crash may lose: those that the crashing role sends on
 * lossy channels.
 */
export function lostOutputs(
  system: System,
  assignment: FaultAssignment,
): (output: number) => boolean {
  if (assignment.crash === null) return () => false;
  const roles = assignment.crash.origins.map(roleOfOrigin);
  const { program } = system.engine;
  const lossy = program.channels.filter(
    (channel) => channel.flags.lossy && roles.includes(baseRole(program, channel.from)),
  );
  const names = new Set(lossy.map((channel) => channel.name));
  return (output) => names.has(system.clients.output(output).channel);
}

/** Returns the indices of the crashing members, as far as the system has them. */
function groupsOf(system: System, { crash }: FaultAssignment): ReadonlySet<number> {
  const processes = processesOfMembers(system, crash?.origins ?? []);
  return new Set(processes.map((process) => system.place(process).group));
}
