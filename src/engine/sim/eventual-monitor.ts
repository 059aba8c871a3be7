/**
 * Checks `eventually` properties at the end of a run. The simulator and the model checker
 * share this definition of quiescence.
 *
 * The run continues without faults or commands, in rounds in which every timer fires and every
 * message arrives. Once a round ends in an earlier state, the rounds in between can repeat forever,
 * which is a fair run. The run is *quiescent* for a property if the facts that the property reads
 * are the same throughout these rounds.
 */

import { at } from '../../base/assert.ts';
import { groupBy, sum } from '../../base/collections.ts';
import type { TimeSliced } from '../../base/time-slice.ts';
import { baseRole, eventualProperties, roleNamed } from '../../language/ir/schema.ts';
import { FactSet } from '../exec/fact-set.ts';
import type { ExternalFunctions } from '../exec/functions.ts';
import { Machine } from '../exec/machine.ts';
import type { NodeState } from '../exec/node-state.ts';
import type { Fact } from '../exec/value.ts';
import type { Deployment, Process } from './deployment.ts';
import {
  compileStateCheck,
  isDenial,
  type StateCheck,
  type Violation,
} from './invariant-monitor.ts';

/** A command that a member has received, or an output that was sent to a client. */
export interface ClientFact {
  readonly channel: string;
  readonly receiver: number;
  readonly fact: Fact;
}

/** The settled state of each process, or null if it has stopped permanently. */
export type NodeStates = readonly (NodeState | null)[];

/** A run whose faults have healed, and in which no message is in flight. */
export interface HealedRun<Timer> {
  /** The periodic timers and the armed per-fact timers, in an order that the state determines. */
  readonly timers: () => readonly Timer[];
  /** Fires a timer and delivers all messages. Returns false if they do not end within a limit. */
  readonly fire: (timer: Timer) => boolean;
  /** Returns a text that is equal exactly for equal states of the processes. */
  readonly key: () => string;
  readonly nodes: () => NodeStates;
  readonly messages: () => readonly ClientFact[];
}

/** The verdict on an eventual property over one or more runs. */
export interface EventualOutcome {
  readonly name: string;
  /**
   * `unchecked` means that some run did not become quiescent, or that there was no run. `vacuous`
   * means that no facts matched the body.
   */
  readonly verdict: 'held' | 'violated' | 'vacuous' | 'unchecked';
  /** Marks a `=> false` property. Its body matches only in a violation. */
  readonly denial?: true;
  /** The numbers of runs that did and did not become quiescent. */
  readonly checked: number;
  readonly unchecked: number;
}

export interface EventualResult {
  /** One outcome per property, in program order. */
  readonly outcomes: readonly EventualOutcome[];
  readonly violations: readonly Violation[];
}

/** Combines the outcomes that have the same name. */
export function mergeEventual(outcomes: readonly EventualOutcome[]): readonly EventualOutcome[] {
  const precedence = ['violated', 'unchecked', 'held', 'vacuous'] as const;
  const byName = groupBy(outcomes, ({ name }) => name);
  return Array.from(byName.values(), (all) => {
    const withRuns = all.filter(({ checked, unchecked }) => checked + unchecked > 0);
    const verdicts = new Set(withRuns.map(({ verdict }) => verdict));
    return {
      ...at(all, 0),
      verdict: precedence.find((verdict) => verdicts.has(verdict)) ?? 'unchecked',
      checked: sum(all.map(({ checked }) => checked)),
      unchecked: sum(all.map(({ unchecked }) => unchecked)),
    };
  });
}

/** Returns the outcomes after this many runs, none of which became quiescent. */
export function uncheckedOutcomes(
  program: Deployment['program'],
  runs: number,
): readonly EventualOutcome[] {
  return eventualProperties(program).map((property) => {
    const { name } = property;
    const denial = isDenial(property);
    return { name, verdict: 'unchecked', checked: 0, unchecked: runs, ...(denial && { denial }) };
  });
}

/** The rounds of timers within which a run must repeat a state. Backlogs grow with the commands. */
function roundsMax(commands: number): number {
  return 64 + 4 * commands;
}

export class EventualMonitor {
  /** The names of the relations, channels and roles that some property reads. */
  readonly reads: ReadonlySet<string>;
  /** The result of a run that does not become quiescent. */
  readonly unchecked: EventualResult;
  readonly #deployment: Deployment;
  readonly #checks: readonly StateCheck[];
  readonly #machines: Machine[] = [];
  readonly #held = new WeakMap<NodeState, ReadonlyMap<string, readonly Fact[]>>();

  constructor(deployment: Deployment, functions: ExternalFunctions) {
    const { program } = deployment;
    this.#deployment = deployment;
    this.#checks = eventualProperties(program).map((each) =>
      compileStateCheck(program, each, functions),
    );
    this.reads = new Set(this.#checks.flatMap(({ reads }) => reads));
    this.unchecked = { outcomes: uncheckedOutcomes(program, 1), violations: [] };
  }

  /** Continues a run of this many commands until it is quiescent, and checks every property. */
  *finish<Timer>(run: HealedRun<Timer>, commands: number): TimeSliced<EventualResult> {
    // Brent's cycle detection: compare each round with the one at the last power of two.
    let key = run.key();
    let cycle = [run.nodes()];
    for (let round = 1; round <= roundsMax(commands); round++) {
      for (const timer of run.timers()) {
        if (!run.fire(timer)) return this.unchecked;
        cycle.push(run.nodes());
      }
      const next = run.key();
      if (next === key) return this.#check(cycle, run.messages());
      if (Number.isInteger(Math.log2(round))) {
        key = next;
        cycle = [run.nodes()];
      }
      if (yield) break;
    }
    return this.unchecked;
  }

  /** Further cycles only repeat outputs, so `messages` are those at the end of the first one. */
  #check(cycle: readonly NodeStates[], messages: readonly ClientFact[]): EventualResult {
    const violations: Violation[] = [];
    const outcomes = this.#checks.map(({ reads, run }, index): EventualOutcome => {
      const [facts = [], ...later] = cycle.map((nodes) =>
        reads.map((read) => FactSet.of(this.#factsOf(read, nodes, messages))),
      );
      const isSame = (set: FactSet, slot: number): boolean => set.text() === facts[slot]?.text();
      const isQuiescent = later.every((sets) => sets.every(isSame));
      const outcome = at(this.unchecked.outcomes, index);
      if (!isQuiescent) return outcome;
      const found = run(facts);
      if (typeof found !== 'string') violations.push(found);
      const verdict = typeof found === 'string' ? found : 'violated';
      return { ...outcome, verdict, checked: 1, unchecked: 0 };
    });
    return { outcomes, violations };
  }

  /** Returns the facts of a name, each with its location as the first column. */
  #factsOf(name: string, nodes: NodeStates, messages: readonly ClientFact[]): readonly Fact[] {
    const { program, processes, domains, members } = this.#deployment;
    if (roleNamed(program, name) !== undefined) {
      const base = baseRole(program, name);
      const stopped = domains
        .filter((each) => each.role === base && each.nodes.some((node) => nodes[node] === null))
        .map(({ member }) => member);
      const all = Array.from({ length: members(name) }, (_, member) => member);
      // The list of a role has its running members, at location 0.
      return all.filter((member) => !stopped.includes(member)).map((member) => [0, member]);
    }
    const sent = messages.filter(({ channel }) => channel === name);
    const held = processes.flatMap((process) => {
      const state = nodes[process.index] ?? null;
      return state === null ? [] : (this.#heldBy(process, state).get(name) ?? []);
    });
    return [...sent.map(({ receiver, fact }) => [receiver, ...fact]), ...held];
  }

  /** A state has only the carried facts. An empty tick derives the others, and changes nothing. */
  #heldBy(
    { index, code, member }: Process,
    state: NodeState,
  ): ReadonlyMap<string, readonly Fact[]> {
    const known = this.#held.get(state);
    if (known !== undefined) return known;
    const machine = this.#machines[index] ?? new Machine(code, member);
    this.#machines[index] = machine;
    machine.load(state);
    machine.tick([]);
    const held = new Map<string, readonly Fact[]>();
    for (const [slot, name] of code.names.entries()) {
      if (!this.reads.has(name)) continue;
      const located = machine.facts(slot).map((fact) => [member, ...fact]);
      held.set(name, located);
    }
    this.#held.set(state, held);
    return held;
  }
}
