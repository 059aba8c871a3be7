/** Continues a run of the transition system to quiescence, and checks its eventual properties. */

import { compareNumbers } from '../../../base/order.ts';
import { runToCompletion } from '../../../base/time-slice.ts';
import {
  type ClientFact,
  EventualMonitor,
  type EventualOutcome,
  type EventualResult,
  type HealedRun,
  mergeEventual,
  type NodeStates,
  uncheckedOutcomes,
} from '../../sim/eventual-monitor.ts';
import type { Violation } from '../../sim/invariant-monitor.ts';
import type { GlobalState } from '../model/global-state.ts';
import { type System, withoutMessage } from '../model/system.ts';
import { type Transition, transitionsConsuming } from '../model/transitions.ts';

/** A violation, with the steps that lead from the checked state to the quiescent one. */
export interface EventualViolation {
  readonly violation: Violation;
  readonly steps: readonly Transition[];
}

/** The maximum number of steps from a state to quiescence. */
const stepsMax = 5_000;

export class EventualChecker {
  /** The outcomes so far. Runs that have reached the same state count once. */
  outcomes: readonly EventualOutcome[];
  /** The steps spent on runs that did not become quiescent. */
  wastedSteps = 0;
  readonly #system: System;
  readonly #monitor: EventualMonitor;
  /** The states without messages in flight that have shown no violation. */
  readonly #passed = new Set<string>();

  constructor(system: System) {
    const { deployment, functions, program } = system.engine;
    this.#system = system;
    this.#monitor = new EventualMonitor(deployment, functions);
    this.outcomes = uncheckedOutcomes(program, 0);
  }

  /** Returns the distinct commands among `sends` that a property reads, ascending. */
  observed(sends: readonly number[]): readonly number[] {
    const { clients } = this.#system;
    return [...new Set(sends)]
      .filter((send) => this.#monitor.reads.has(clients.send(send).command.channel))
      .sort(compareNumbers);
  }

  /** Checks the fair, fault-free continuation of a run that has received the commands `sends`. */
  check(from: GlobalState, sends: readonly number[]): EventualViolation | null {
    const system = this.#system;
    const run = new Continuation(system, from, sends);
    const isDelivered = run.deliver();
    // Nothing is claimed after a runtime error, which is reported on its own.
    if (run.hasFailed) return null;
    const key = `${run.key()} ${run.state.emitted} ${this.observed(sends)}`;
    if (isDelivered && this.#passed.has(key)) return null;
    const { outcomes, violations }: EventualResult = isDelivered
      ? runToCompletion(this.#monitor.finish(run, sends.length))
      : this.#monitor.unchecked;
    this.outcomes = mergeEventual([...this.outcomes, ...outcomes]);
    if (outcomes.every(({ checked }) => checked === 0)) this.wastedSteps += run.steps.length;
    const [violation] = violations;
    if (violation !== undefined) return { violation, steps: run.steps };
    if (isDelivered) this.#passed.add(key);
    return null;
  }
}

/** Returns the steps that lose these messages in flight, one after the other. */
export function losing(from: GlobalState, inputs: readonly number[]): readonly Transition[] {
  let next = from;
  return inputs.map((input) => {
    next = withoutMessage(next, input);
    return { move: { kind: 'lose', input }, next, sends: [] };
  });
}

/** A run that consumes one input per step. */
class Continuation implements HealedRun<number> {
  state: GlobalState;
  readonly steps: Transition[] = [];
  readonly #system: System;
  readonly #sends: readonly number[];

  constructor(system: System, from: GlobalState, sends: readonly number[]) {
    this.#system = system;
    this.state = from;
    this.#sends = sends;
  }

  get hasFailed(): boolean {
    return this.#system.clients.includesFailure(this.state.emitted);
  }

  timers(): readonly number[] {
    return this.state.nodes.flatMap((local, process) => this.#system.ownInputs(process, local));
  }

  fire(timer: number): boolean {
    // An earlier step of the round may have cancelled the timer.
    if (this.timers().includes(timer)) this.#take(timer);
    return this.deliver();
  }

  /** Delivers in waves, so that messages that circulate cannot starve the one that stops them. */
  deliver(): boolean {
    while (!this.hasFailed) {
      const wave = [...this.state.flight, ...this.state.queued];
      if (wave.length === 0) return true;
      if (this.steps.length + wave.length > stepsMax) break;
      for (const input of wave) if (!this.hasFailed) this.#take(input);
    }
    return false;
  }

  key(): string {
    return this.state.nodes.join();
  }

  nodes(): NodeStates {
    return this.state.nodes.map((local) => this.#system.localState(local));
  }

  messages(): readonly ClientFact[] {
    const { clients } = this.#system;
    const commands = this.#sends.map((id) => clients.send(id));
    const outputs = this.state.emitted.map((id) => clients.output(id));
    return [
      ...commands.map(({ command, member }) => ({ ...command, receiver: member })),
      ...outputs.map((output) => ({ ...output, receiver: output.client })),
    ];
  }

  #take(input: number): void {
    const { process } = this.#system.input(input);
    for (const step of transitionsConsuming(this.#system, this.state, process, [input], null)) {
      this.steps.push(step);
      this.state = step.next;
    }
  }
}
