/**
 * Checks what `once` and `replicated by` promise. Clients rarely see a breach, because one replica
 * answers for all, and many requests are idempotent. All replicas, also after a restart, must
 *
 * - execute a request at the same clock of the sessions and with the same replies, and
 * - have equally many facts in each relation at a slot. Counting them takes constant time.
 */

import { at } from '../../base/assert.ts';
import { presentAtoms } from '../../language/ir/clause.ts';
import type { Display, Program } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import type { Machine } from '../exec/machine.ts';
import { printValue, type Value } from '../exec/value.ts';
import type { Process } from './deployment.ts';

export class ExecutionMonitor {
  /** The request ids in the order of their first execution, which is that of the log. */
  readonly order: Set<Value> = new Set();
  readonly #sessions: Display['sessions'];
  /** By role. `state` has the relations that a replica restores. */
  readonly #replicas = new Map<string, { next: string; serving: string; state: string[] }>();
  /** The first observations, by group of replicas or by unreplicated process, and then by subject. */
  readonly #seen = new Map<string, Map<string, { node: string; values: readonly string[] }>>();

  constructor(program: Program) {
    this.#sessions = program.display?.sessions ?? [];
    for (const { role, next, serving, restore } of program.display?.replicas ?? []) {
      const clauses = roleNamed(program, role)?.clauses ?? [];
      const restoring = clauses.filter((each) => presentAtoms(each, restore).length > 0);
      const state = restoring.map(({ head }) => head.relation);
      this.#replicas.set(role, { next, serving, state });
    }
  }

  /** An unreplicated process may execute a request again if a crash has lost its effect. */
  boot({ name }: Process): void {
    this.#seen.delete(name);
  }

  /** Returns how the tick contradicts an earlier execution, or null. */
  afterTick(process: Process, machine: Machine): string | null {
    const eventsOf = (relation: string) => {
      const slot = process.code.names.indexOf(relation);
      return process.code.isEvent[slot] ? machine.facts(slot) : [];
    };
    for (const { fresh, replies } of this.#sessions) {
      const [fact] = eventsOf(fresh);
      if (fact === undefined) continue;
      const [client, id, , clock] = fact;
      this.order.add(at(fact, 1));
      const answers = replies.flatMap(([relation, channel]) =>
        eventsOf(relation).map((reply) => channel + printValue(reply.slice(1))),
      );
      const claim = `Request ${id} of client:${client} is executed twice, or in different states`;
      const answer = answers.sort().join(', ') || 'no reply';
      return this.#compare(process, claim, [answer, `after ${clock} sessions`]);
    }
    return null;
  }

  /** Returns how the state of a settled replica contradicts an earlier one, or null. */
  afterBatch(process: Process, machine: Machine): string | null {
    const replica = this.#replicas.get(process.role);
    const slotOf = (relation: string): number => process.code.names.indexOf(relation);
    const countOf = (relation: string): number =>
      slotOf(relation) < 0 ? 0 : machine.carriedCount(slotOf(relation));
    if (!replica || countOf(replica.serving) === 0 || countOf(replica.next) === 0) return null;
    const claim = `The replicas differ at slot ${machine.carried(slotOf(replica.next))}`;
    const sizes = replica.state.map((each) => `${each} has size ${countOf(each)}`);
    return this.#compare(process, claim, sizes);
  }

  /** Returns the claim and its evidence if the values differ from the first ones for that claim. */
  #compare({ name, role, part }: Process, claim: string, values: readonly string[]): string | null {
    const owner = this.#replicas.has(role) ? `${role} ${part}` : name;
    const seen = this.#seen.get(owner) ?? new Map();
    const first = seen.get(claim) ?? { node: name, values };
    this.#seen.set(owner, seen.set(claim, first));
    const index = values.findIndex((value, place) => value !== first.values[place]);
    if (index < 0) return null;
    return `${claim}: ${first.values[index]} at ${first.node}, and ${values[index]} at ${name}`;
  }
}
