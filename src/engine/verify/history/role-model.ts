/**
 * Finds the sequential role of a program that is the model of its client histories
 * (docs/explanations/testing.md#client-histories).
 */

import { at } from '../../../base/assert.ts';
import { sortedBy } from '../../../base/order.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { componentOfRole } from '../../../language/analysis/component.ts';
import { partitioningPolicies } from '../../../language/analysis/partitioning/policies.ts';
import { changesState } from '../../../language/ir/events.ts';
import type { Program, Role } from '../../../language/ir/program.ts';
import { inboundChannels, outboundChannels, roleNamed } from '../../../language/ir/schema.ts';
import { type Fact, printValue } from '../../exec/value.ts';

export interface RoleModel {
  /** The program as it was written. */
  readonly program: Program;
  readonly role: Role;
  /** The requests that never change the state. */
  readonly reads: ReadonlySet<string>;
  /** True if the role keeps its whole state through a restart. */
  readonly isDurable: boolean;
  /** Requests with different keys are independent. The key is empty if the role has none. */
  readonly keyOf: (channel: string, fact: Fact) => string;
}

/**
 * Returns the model, or the reason why the role that serves the workload is none. Returns null if
 * that role has neither `once` nor `replicated by`, and so makes no claim.
 */
export function roleModelOf({ written: program }: Program): Result<RoleModel, string> | null {
  const commands = program?.workload?.commands ?? [];
  const role = program && roleNamed(program, commands[0]?.to ?? '');
  if (program === undefined || role === undefined) return null;
  const inputs = inboundChannels(program, role.name);
  if (role.log === undefined && !inputs.some(({ flags }) => flags.once)) return null;

  const changing = inputs.filter(({ name }) => changesState(role, name));
  const repeated = changing.find(({ flags }) => !flags.once);
  const obstacle = obstacleIn(program, role);
  if (obstacle !== null) return err(`${role.name} alone is no model, because it ${obstacle}`);
  if (repeated !== undefined)
    return err(`${repeated.name} lacks \`once\`, so it may execute twice`);

  const { policies } = partitioningPolicies(componentOfRole(program, role.name));
  const finest = sortedBy(policies, (policy) => -Object.values(policy).flat().length)[0] ?? {};
  const carried = role.clauses.filter(({ kind }) => kind === 'next');
  const durable = role.relations.filter((each) => each.durable).map(({ name }) => name);
  return ok({
    program,
    role,
    reads: new Set(inputs.filter((each) => !changing.includes(each)).map(({ name }) => name)),
    isDurable:
      role.log !== undefined || carried.every(({ head }) => durable.includes(head.relation)),
    keyOf: (channel, fact) =>
      (finest[channel] ?? []).map((column) => printValue(at(fact, column))).join(', '),
  });
}

/** Returns the requests that only read, according to the `history` block or else the model. */
export function readChannelsOf(program: Program): ReadonlySet<string> {
  const declared = program.history?.operations.filter(({ kind }) => kind === 'read');
  if (declared !== undefined) return new Set(declared.map(({ call }) => call.relation));
  const model = roleModelOf(program);
  return model?.kind === 'ok' ? model.value.reads : new Set();
}

/** Says what, besides the order of its requests, determines the replies. Returns null if nothing. */
function obstacleIn(program: Program, role: Role): string | null {
  const outputs = outboundChannels(program, role.name);
  const peers = [
    ...inboundChannels(program, role.name).map(({ from }) => from),
    ...outputs.map(({ to }) => to),
    ...(program.workload?.commands ?? []).map(({ to }) => to).filter((to) => to !== role.name),
  ];
  const peer = peers.find((name) => roleNamed(program, name)?.external === false);
  if (peer !== undefined) return peer === role.name ? 'sends to itself' : `works with ${peer}`;
  if (role.size !== null || role.parts !== null) return 'has several processes';
  const hasDelays = role.clauses.some(({ body }) => body.some(({ kind }) => kind === 'expired'));
  if (hasDelays || role.timers.length > 0) return 'has timers';
  return outputs.some(({ flags }) => flags.stale) ? 'may give stale replies' : null;
}
