/**
 * The argument for a design (docs/explanations/arguments.md#designs): the plan refines the program
 * without replication. The text after the step must be the expansion of the design, and consist of
 * instances of the templates (`instance/check.ts`). Z3 then proves that the sequential role can be
 * partitioned by the keys, and `batching.ts` and `buckets.ts` prove the generated clauses and routes.
 */

import { asSequential, type Design, designOf, routeOf } from '../../language/ir/design.ts';
import { changeRole } from '../../language/ir/edit.ts';
import { int } from '../../language/ir/expression.ts';
import type { Keys } from '../../language/ir/partition-key.ts';
import type { Program } from '../../language/ir/program.ts';
import { onceChannels } from '../../language/ir/schema.ts';
import { membersOf } from '../../language/ir/size.ts';
import { layersOf } from '../../language/replication/expand.ts';
import {
  type Checked,
  type Designed,
  withCountsOf,
  withDesign,
} from '../../language/syntax/load.ts';
import { findDifferentPart } from '../../language/syntax/round-trip.ts';
import type { Solver } from '../smt/solver.ts';
import { claimQueues } from './batching.ts';
import { claimBuckets, claimGroups } from './buckets.ts';
import { checkInstances } from './instance/check.ts';
import { Proof, type StepCertificate, withoutChecks } from './proof.ts';
import { claimReadsKeepState } from './reads.ts';
import { certifyGroups } from './step.ts';
import type { Partition, Witness } from './witness.ts';

/** Decides whether `after` implements the original by the design. */
export async function certifyDesign(
  original: Checked,
  after: Program,
  design: Design,
  solver: Solver,
  signal?: AbortSignal,
): Promise<StepCertificate> {
  const designed = withDesign(original, design);
  if (designed.kind === 'err') return withoutChecks('failed', designed.error);
  const problem = findDifference(designed.value, after);
  if (problem !== null) return withoutChecks('failed', problem);
  const instances = checkInstances(original, after, design, layersOf(designed.value.program));
  if (instances.kind === 'err') return withoutChecks('failed', instances.error);
  const proof = new Proof();
  const others: Promise<StepCertificate>[] = [];
  const { services, families, partitioned, movable } = designed.value;
  const keysOf = (role: string): Keys => designOf(design, role)?.keys ?? {};
  for (const role of movable) claimBuckets(proof, after, role, keysOf(role.name));
  for (const parts of services) {
    claimQueues(proof, after, parts);
    if (parts.reads.length > 0) claimReadsKeepState(proof, after, parts);
  }
  for (const family of families) claimGroups(proof, after, family, keysOf(family.role));
  for (const divided of [...families, ...partitioned]) {
    const { role } = divided;
    const part = 'parts' in divided ? 'partition' : 'group';
    proof.assume(
      `clients send each request to \`${role}\`, and its retries, to the ${part} of its key`,
    );
    // Each group has its own sessions, so none hears of a client's requests to the others.
    if (onceChannels(original.written, role).length > 0) {
      proof.assume(
        `no client of \`${role}\` makes up an id, or relies on the order of an abandoned request`,
      );
    }
  }
  // One group needs its keys too, because a move may give its buckets to several.
  for (const [role, { keys, holders }] of Object.entries(design)) {
    if (keys === null) continue;
    const argument = { keys, ...(holders && { requests: { holders, filter: null } }) };
    others.push(certifyKeys(original.written, role, argument, solver, signal));
  }
  const results = await Promise.all([proof.discharge('design', solver, signal), ...others]);
  return { ...combined(results), instances: instances.value };
}

/** Says how a program differs from the expansion, apart from its numbers of batchers and groups. */
function findDifference(designed: Designed, after: Program): string | null {
  const part = findDifferentPart(withCountsOf(after, designed), after);
  if (part !== null) return `it differs from the expansion of its design in the ${part}`;
  const scarce = designed.services.find(
    (each) => membersOf(after, each.batcher) < each.batchersMin,
  );
  return scarce ? `\`${scarce.batcher}\` has too few members to outlast its log` : null;
}

/** Certifies that partitions of the sequential role refine it, if its inputs are routed by the keys. */
export function certifyKeys(
  written: Program,
  role: string,
  { keys, requests }: Omit<Partition, 'kind'>,
  solver: Solver,
  signal?: AbortSignal,
): Promise<StepCertificate> {
  const before = asSequential(written);
  const channels = before.channels.map((channel) => {
    if (channel.to !== role) return channel;
    const route = routeOf(channel, keys);
    return { ...channel, route: route.length > 0 ? route : [int(0)] };
  });
  const after = changeRole({ ...before, channels }, role, (old) => ({ ...old, parts: int(2) }));
  const argument = { kind: 'partition', keys, ...(requests && { requests }) } as const;
  const witness: Witness = { subject: role, roles: {}, argument };
  return certifyGroups({ before, after, witness }, solver, signal);
}

function combined(results: readonly StepCertificate[]): StepCertificate {
  const has = (status: StepCertificate['status']) => results.some((each) => each.status === status);
  const status = (['failed', 'uncertified'] as const).find(has) ?? 'certified';
  return {
    status,
    checks: results.flatMap(({ checks }) => checks),
    assumptions: [...new Set(results.flatMap(({ assumptions }) => assumptions))],
    problems: results.flatMap((each) => (each.status === status ? each.problems : [])),
  };
}
