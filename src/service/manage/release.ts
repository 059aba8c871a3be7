/** A release: the compiled program of one group, with all that a controller must know about it. */

import { defined, invariant } from '../../base/assert.ts';
import { memoized } from '../../base/memoized.ts';
import type { ClausePlaces } from '../../engine/exec/fault.ts';
import type { MovableRole, MovedTable } from '../../language/ir/buckets.ts';
import { withParameters } from '../../language/ir/constant.ts';
import type { Keys } from '../../language/ir/partition-key.ts';
import type { Program } from '../../language/ir/program.ts';
import type { PlanDocument } from '../../language/plan/document.ts';
import { loadProgram } from '../../language/syntax/load.ts';
import type { GroupInterface } from '../client/catalog.ts';
import type { Field } from '../client/service.ts';
import type { Spread } from '../emit/deployment.ts';
import type { Colocation } from '../runtime/supervisor/colocation.ts';

export interface Release extends GroupInterface {
  /** The flat program, and the name of its parameter that tells groups apart. */
  readonly text: string;
  readonly identityParameter: string;
  readonly places: ClausePlaces;
  readonly processes: number;
  /** Present if its nodes share hosts. Only `run` can follow it. */
  readonly colocation?: Colocation | undefined;
  /** A text such as `batched paxos`. */
  readonly log: string;
  readonly tolerates: number;
  /** Present if the plan has a placement. Only Kubernetes can follow it. */
  readonly spread?: Spread | undefined;
  /** The keys from which the buckets are computed, or null if there are none. */
  readonly keys: Keys | null;
  /** The hash of the program as it was written, without its logs. All its plans share it. */
  readonly version: string;
  /** What the optimizer needs to make another plan. */
  readonly source: Pick<PlanDocument['program'], 'name' | 'text' | 'parameters'>;
}

/** What a plan means to a managed deployment. */
export interface Target {
  readonly release: Release;
  readonly groups: number;
  /** The predicted throughput of the plan in commands per second, or 0 if there is no prediction. */
  readonly capacity: number;
  readonly directory: Release;
}

export function withSpread(target: Target, spread: Spread | undefined): Target {
  return {
    ...target,
    release: { ...target.release, spread },
    directory: { ...target.directory, spread },
  };
}

/** The request cannot be carried out, however often it is tried. Its message says what to do. */
export class Refusal extends Error {
  override readonly name: string = 'Refusal';
}

export function interfaceOf({ service, roles, facing }: GroupInterface): GroupInterface {
  return { service, roles, facing };
}

const loadRelease = memoized(({ text, source }: Release): Program => {
  const loaded = loadProgram({ name: `${source.name}.ir`, text });
  invariant(loaded.kind === 'ok', 'the text of a release loads');
  return loaded.value.program;
});

/** Returns the program of a group. `identity` must differ between all groups that share a network. */
export function programOf(release: Release, identity: number): Program {
  return withParameters(loadRelease(release), { [release.identityParameter]: identity });
}

export function roleAt({ roles }: GroupInterface, bucket: number): MovableRole {
  return defined(
    roles.find(({ lo, hi }) => lo <= bucket && bucket < hi),
    'each bucket has a role',
  );
}

/** Returns the columns of a table, with the records and enums of the source. */
export function fieldsOf({ service }: GroupInterface, { row }: MovedTable): readonly Field[] {
  const channel = service.replies.find(({ name }) => name === row);
  return defined(channel, 'each table has a channel').columns.slice(1);
}
