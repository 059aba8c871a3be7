/**
 * Divides the cost of a checkpoint among the commands since the previous one (ADR 47).
 *
 * A checkpoint writes the latest state of each client, such as its stored reply. Fast commands replace that
 * state many times between two checkpoints. Slow ones, such as those with large values, rarely do.
 */

import { sum } from '../../base/collections.ts';
import type { Program } from '../../language/ir/program.ts';
import { membersOf } from '../../language/ir/size.ts';
import {
  type LoadProfile,
  peakRequests,
  type Saturation,
} from '../../language/plan/load-profile.ts';
import { type Measured, roleLoads } from './component-load.ts';
import { type CostModel, NO_WORK, timeOf } from './cost-model.ts';

/** A busy group is assumed to take one checkpoint in this much CPU time of its members, in microseconds. */
const intervalUs = 1e6;

/** Returns the microseconds per command, summed over the members of one group. */
export function groupTime(measured: Measured, model: CostModel): number {
  const times = Array.from(roleLoads(measured), ([role, { work, functionTime }]) => {
    return (timeOf(work, model.work) + functionTime) * membersOf(measured.program, role);
  });
  return sum(times);
}

/** Returns the profile in which each command has only its share of a checkpoint. */
export function withAmortizedCheckpoints<P extends LoadProfile>(
  program: Program,
  profile: P,
  model: CostModel,
): P {
  const { saturation } = profile;
  if (saturation === undefined) return profile;
  const writing = (deferredWrites: Saturation['deferredWrites']): P => ({
    ...profile,
    saturation: { ...saturation, deferredWrites },
  });
  const commands = intervalUs / groupTime({ program, profile: writing({}) }, model);
  const clients = model.load?.clients ?? peakRequests;
  // The chance that a command is the last one of its client before the checkpoint.
  const share = clients / (clients + commands);
  const entries = Object.entries(saturation.deferredWrites).map(([relation, writes]) => {
    const { records, recordBytes, isCheckpoint } = writes;
    const amortized = { ...writes, records: share * records, recordBytes: share * recordBytes };
    return [relation, isCheckpoint ? amortized : writes] as const;
  });
  return writing(Object.fromEntries(entries));
}

/** Returns the microseconds per command for which the checkpoints of a role stop its host. */
export function checkpointTime({ profile }: Measured, role: string, model: CostModel): number {
  const times = Object.entries(profile.saturation?.deferredWrites ?? {})
    .filter(([relation, { isCheckpoint }]) => isCheckpoint && relation.startsWith(`${role}.`))
    .map(([, { records, recordBytes }]) =>
      timeOf({ ...NO_WORK, record: records, recordByte: recordBytes }, model.work),
    );
  return sum(times);
}
