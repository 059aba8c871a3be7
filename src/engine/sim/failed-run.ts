/** A failing run in the form from which provenance finds the causes of the failure (ADR 42). */

import type { Program } from '../../language/ir/program.ts';
import type { InputLog } from './input-log.ts';
import type { BodyFact, Violation } from './invariant-monitor.ts';
import type { SimulationResult } from './simulate.ts';

/** It is plain data, so that a worker process can send it. */
export interface FailedRun {
  /** The program that ran, and the number of its clients. */
  readonly program: Program;
  readonly clients: number;
  readonly log: Pick<InputLog, 'processes' | 'messages'>;
  /** The time of the failure, on the clock of the log. */
  readonly at: number;
  /** The facts that violate a property or a dependency, or the answer that no order explains. */
  readonly facts: readonly BodyFact[];
  readonly violation: Violation | undefined;
}

/** An event that has led to a failure. */
export interface Cause {
  /** `input` is a fact that a template hands to the user's clauses. */
  readonly kind: 'input' | 'timer' | 'derive' | 'send' | 'lost' | 'crash' | 'missing';
  readonly node: string;
  /** The fact with the tests that it has passed, or the facts that a crash has erased. */
  readonly text: string;
  /** The receivers of a message. Those on which the failure does not depend are left out. */
  readonly to: readonly string[];
  /** The deriving clause, and then those that have read the messages to which it reacts. */
  readonly clauses: readonly string[];
  /** About the number of messages between this and the failure. A report omits the farthest. */
  readonly distance: number;
}

export interface Causes {
  /** In causal order. */
  readonly steps: readonly Cause[];
  readonly clauses: Readonly<Record<string, { readonly place: string; readonly text: string }>>;
  /** The number of messages, timer firings and crashes in the run, up to the failure. */
  readonly events: number;
  /** True if the failure is an answer that a client must not get. */
  readonly isOfAnswer: boolean;
}

/**
 * Returns null if no fact shows a failure of the run. `answer` is the position in its history of an
 * answer that no order explains.
 */
export function failedRunOf(
  result: SimulationResult,
  { processes, messages }: InputLog,
  answer: number | null,
): FailedRun | null {
  const [violation] = result.violations;
  const [broken] = result.brokenDependencies;
  const event = answer === null ? undefined : result.history[answer];
  const facts =
    violation?.facts ??
    broken?.facts.map((args) => ({ relation: broken.relation, at: null, args })) ??
    (event && [{ relation: event.channel, at: event.client, args: event.fact }]);
  if (facts === undefined) return null;
  const at = (violation ?? broken) ? result.failedAt : event?.at;
  return { ...result.subject, log: { processes, messages }, at: at ?? 0, facts, violation };
}
