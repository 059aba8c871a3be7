/**
 * The fault model (docs/explanations/correctness.md#faults). The processes of one logical member
 * form one fault domain. If a process with volatile state restarts, the whole member restarts, and
 * the messages between its processes are lost. A process that passes `restartsAlone` may restart
 * alone; in the original, this corresponds to the member losing messages.
 */
import { groupBy } from '../../../base/collections.ts';
import { baseRole } from '../../../language/ir/schema.ts';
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
  readonly crash: { readonly origin: string; readonly target: CrashTarget } | null;
}

export type FaultOptions = Pick<
  Scope,
  'duplicates' | 'losses' | 'crashes' | 'crashing' | 'incarnations'
>;

/**
 * Returns one assignment with message loss, one with duplication, and one for each way in which a
 * member or process can crash.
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
  const places = system.engine.places.map((place, process) => ({ place, process }));
  for (const [origin, ofMember] of groupBy(places, (each) => each.place.origin)) {
    if (options.crashing !== null && options.crashing !== origin) continue;
    const crash = (processes: readonly number[], how: CrashTarget['how'], name: string): void => {
      found.push({ ...none, name, crash: { origin, target: { processes, how } } });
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

export function processesOfMember(
  { engine: { places } }: System,
  origin: string,
): readonly number[] {
  return [...places.keys()].filter((process) => places[process]?.origin === origin);
}

/**
 * Maps a crash of the plan to the original: the same member may crash in the same way, at any time
 * or not at all.
 */
export function originalCrashTargets(
  system: System,
  assignment: FaultAssignment,
): readonly CrashTarget[] {
  if (assignment.crash === null) return [];
  const { origin, target } = assignment.crash;
  const processes = processesOfMember(system, origin);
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
  const group = groupOf(system, assignment);
  // Internal messages of other members survive, because none of their processes crashed.
  const isInternal = (message: InputInfo): boolean =>
    message.kind === 'message' && message.internal && system.place(message.process).group === group;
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
  const group = groupOf(system, assignment);
  if (group === null) return () => false;
  return (message) =>
    system.place(message.process).group === group ||
    (message.kind === 'message' && message.from === group);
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
  const role = roleOfOrigin(assignment.crash.origin);
  const { program } = system.engine;
  const lossy = program.channels.filter(
    (channel) => channel.flags.lossy && baseRole(program, channel.from) === role,
  );
  const names = new Set(lossy.map((channel) => channel.name));
  return (output) => names.has(system.clients.output(output).channel);
}

/** Returns the index of the crashing member, or null if the system has none. */
function groupOf(system: System, assignment: FaultAssignment): number | null {
  const origin = assignment.crash?.origin;
  return system.engine.places.find((place) => place.origin === origin)?.group ?? null;
}
