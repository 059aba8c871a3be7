/** Completes the work that a stopped member has on its disks, by restarting it in memory. */

import { defined } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { CompiledEvaluator } from '../../engine/exec/evaluator.ts';
import type { NodeCode } from '../../engine/exec/node-code.ts';
import type { NodeInput } from '../../engine/exec/node-state.ts';
import type { FaultDomain, Topology } from '../../engine/exec/topology.ts';
import type { Fact } from '../../engine/exec/value.ts';

/** The facts of each durable relation of one node. */
export type Image = readonly (readonly Fact[])[];

export interface Restart {
  readonly topology: Topology;
  readonly codeOf: (role: string) => NodeCode;
  /** Whether a rewrite has added the channel. */
  readonly isGenerated: (channel: string) => boolean;
}

/** A barrier round needs a few hops. This many show a cycle. */
const hopsMax = 10_000;

/** A tick that receives very many messages could exceed the limit on the work of a join. */
const batchMax = 1024;

/**
 * Restarts the processes of a member, and delivers the generated messages between them until none is
 * left. Returns their disks by node name, or the reason for a failure.
 *
 * No timer fires, and all other messages are lost. That is a run of the plan in which the member
 * crashes again while everyone else is still down.
 */
export function restartMember(
  { topology, codeOf, isGenerated }: Restart,
  domain: FaultDomain,
  images: ReadonlyMap<string, Image>,
): Result<ReadonlyMap<string, Image>, string> {
  const processes = new Map<number, { name: string; evaluator: CompiledEvaluator }>();
  for (const index of domain.nodes) {
    const { name, role, member } = defined(topology.nodes[index], 'a domain lists nodes');
    const evaluator = new CompiledEvaluator(codeOf(role), member, images.get(name) ?? null);
    processes.set(index, { name, evaluator });
  }
  let batches: readonly Batch[] = domain.nodes.map((to) => ({ to, inputs: [] }));
  for (let hops = 0; batches.length > 0; hops++) {
    if (hops === hopsMax) return err('its processes keep sending each other messages');
    const sent: Message[] = [];
    for (const { to: at, inputs } of batches) {
      const { name, evaluator } = defined(processes.get(at), 'a batch stays within the member');
      const { ticks, fault } = evaluator.evaluate(inputs);
      if (fault !== null) return err(`${name} fails: ${fault.message}`);
      for (const { channel, destination, fact } of ticks.flatMap(({ outbox }) => outbox)) {
        if (!isGenerated(channel)) continue;
        const to = topology.router(channel)(destination, fact);
        if (typeof to !== 'number') return err(`${name} fails: ${to.message}`);
        if (processes.has(to)) sent.push({ to, input: { kind: 'message', channel, fact } });
      }
    }
    batches = batchesOf(sent);
  }
  const disks = [...processes.values()].filter(({ name }) => images.has(name));
  return ok(new Map(disks.map(({ name, evaluator }) => [name, evaluator.durableFacts()])));
}

interface Message {
  readonly to: number;
  readonly input: NodeInput;
}

interface Batch {
  readonly to: number;
  readonly inputs: readonly NodeInput[];
}

function batchesOf(messages: readonly Message[]): readonly Batch[] {
  const batches: Batch[] = [];
  for (const [to, received] of groupBy(messages, (message) => message.to)) {
    const inputs = received.map(({ input }) => input);
    for (let start = 0; start < inputs.length; start += batchMax) {
      batches.push({ to, inputs: inputs.slice(start, start + batchMax) });
    }
  }
  return batches;
}
