/**
 * A run as a list of steps with the changes of state that they cause. Sequence diagrams are drawn
 * from it. The simulator and the model checker both produce it, and it is part of their JSON output.
 */

import type { Program } from '../../language/ir/program.ts';
import { roleNamed, shownColumns } from '../../language/ir/schema.ts';
import type { NodeState } from '../exec/node-state.ts';
import type { Deployment } from './deployment.ts';
import { printFact, type TraceEvent } from './trace.ts';

export interface RunRecord {
  /** The clients that take part, and then all processes. */
  readonly nodes: readonly string[];
  /** The number of earlier steps that were left out. */
  readonly omitted: number;
  /** The facts of each process before the first step. Null if states were not recorded. */
  readonly initial: Readonly<Record<string, readonly string[]>> | null;
  readonly steps: readonly RunStep[];
}

/**
 * An input or a fault at one node. A message has one step, at its arrival or its loss. The messages
 * that are still on their way to `node` when the run ends come last, with the kind `send`.
 */
export interface RunStep {
  readonly kind: TraceEvent['kind'];
  readonly node: string;
  /** The name of the channel, the timer or the expiring relation. Empty for a fault. */
  readonly name: string;
  /** The message or the expiring fact, in source syntax. */
  readonly fact?: string;
  /** Present if the message has arrived before. */
  readonly isDuplicate?: true;
  /** The sender of a message. */
  readonly from?: string;
  /** The position in `steps` of the step in which the message was sent, if it is listed. */
  readonly cause?: number;
  /** The simulated time in milliseconds. Absent in a run of the model checker. */
  readonly atMs?: number;
  /** The facts that `node` gains and loses before its next step. Absent if there are none. */
  readonly added?: readonly string[];
  readonly removed?: readonly string[];
}

interface Entry {
  readonly step: RunStep;
  state?: NodeState | null;
}

/** Collects the last `stepsMax` steps of a run. */
export class RunRecorder {
  readonly #deployment: Deployment;
  readonly #stepsMax: number;
  readonly #initial = new Map<string, NodeState | null>();
  readonly #entries: Entry[] = [];
  /** The number of the latest step of each node, counting omitted steps. */
  readonly #latest = new Map<string, number>();
  #omitted = 0;

  constructor(deployment: Deployment, stepsMax: number = Number.POSITIVE_INFINITY) {
    this.#deployment = deployment;
    this.#stepsMax = stepsMax;
  }

  /** Returns the number of a node's latest step, which can be the `cause` of a later one. */
  latestOf(node: string): number | undefined {
    return this.#latest.get(node);
  }

  add(step: RunStep): void {
    if (reachesNode(step)) this.#latest.set(step.node, this.#omitted + this.#entries.length);
    this.#entries.push({ step });
    // Trimming only once per `stepsMax` steps keeps the amortized cost constant.
    if (this.#entries.length >= 2 * this.#stepsMax) this.#trim();
  }

  /** Sets the state of a process after its latest step. Null stands for a stopped process. */
  setState(node: string, state: NodeState | null): void {
    const latest = this.#latest.get(node);
    const entry = latest === undefined ? undefined : this.#entries[latest - this.#omitted];
    if (entry === undefined) this.#initial.set(node, state);
    else entry.state = state;
  }

  finish(): RunRecord {
    this.#trim();
    const { program, processes } = this.#deployment;
    const roles = new Map(processes.map(({ name, role }) => [name, role]));
    const print = (node: string, state: NodeState | null): readonly string[] =>
      state === null ? [] : printState(program, roles.get(node) ?? '', state);
    const held = new Map([...this.#initial].map(([node, state]) => [node, print(node, state)]));
    const initial = held.size === 0 ? null : Object.fromEntries(held);
    const steps = this.#entries.map(({ step: recorded, state }): RunStep => {
      const { cause, ...step } = recorded;
      const isCauseListed = cause !== undefined && cause >= this.#omitted;
      const before = held.get(step.node) ?? [];
      const after = state === undefined ? before : print(step.node, state);
      held.set(step.node, after);
      const [added, removed] = [without(after, before), without(before, after)];
      return {
        ...step,
        ...(isCauseListed && { cause: cause - this.#omitted }),
        ...(added.length > 0 && { added }),
        ...(removed.length > 0 && { removed }),
      };
    });
    const named = new Set(steps.flatMap(({ node, from = node }) => [node, from]));
    const clients = [...named].filter((name) => !roles.has(name)).sort();
    return { nodes: [...clients, ...roles.keys()], omitted: this.#omitted, initial, steps };
  }

  #trim(): void {
    const dropped = this.#entries.splice(0, Math.max(0, this.#entries.length - this.#stepsMax));
    for (const { step, state } of dropped) {
      if (state !== undefined) this.#initial.set(step.node, state);
    }
    this.#omitted += dropped.length;
  }
}

/** Returns false for the steps that happen in the network, and leave their node as it is. */
export function reachesNode({ kind }: Pick<RunStep, 'kind'>): boolean {
  return !['send', 'lost', 'isolate', 'heal'].includes(kind);
}

/** Prints the facts that a process carries into its next tick. */
function printState(program: Program, role: string, { carried }: NodeState): readonly string[] {
  return (roleNamed(program, role)?.relations ?? []).flatMap(({ name, columns }, slot) => {
    const shown = shownColumns(program, name, columns);
    return (carried[slot]?.values() ?? []).map((fact) => printFact(name, fact, shown));
  });
}

function without(all: readonly string[], others: readonly string[]): readonly string[] {
  if (all === others) return [];
  const excluded = new Set(others);
  return all.filter((each) => !excluded.has(each));
}
