/**
 * Turns a run of the model checker into a readable counterexample: a list of events, a space-time
 * diagram, and the data needed to replay it.
 */

import { printValue } from '../exec/value.ts';
import type { Causes, FailedRun } from '../sim/failed-run.ts';
import { type BodyFact, printBodyFact, type Violation } from '../sim/invariant-monitor.ts';
import type { RunRecord } from '../sim/run-record.ts';
import { printMessage } from '../sim/trace.ts';
import { logTrail } from './log-trail.ts';
import type { ClientCommand } from './model/command-set.ts';
import type { GlobalState } from './model/global-state.ts';
import type { HistoryEvent } from './model/history-event.ts';
import { startingRuns } from './model/local-runs.ts';
import type { LocalRun } from './model/local-steps.ts';
import type { System } from './model/system.ts';
import type { Trail } from './model/trail.ts';
import { mapSteps, noDuplicate, type Transition } from './model/transitions.ts';
import { newMessages, newOutputs, recordTrail } from './record-trail.ts';
import { type DiagramEvent, drawSpaceTime } from './space-time.ts';

/** The program that is at fault for a violation (culprit.ts), or `compart` if its evaluator is. */
export type Culprit = 'plan' | 'original' | 'compart';

export interface Counterexample {
  readonly kind: 'violated' | 'stalls' | 'unknown';
  /** What is wrong, in one sentence. */
  readonly claim: string;
  /** What the author may have meant to declare instead. */
  readonly hint?: string;
  readonly culprit: Culprit;
  /** The events that clients observed, in order. */
  readonly history: readonly string[];
  /** Every step of the run, one line each. */
  readonly events: readonly string[];
  /** The steps as a space-time diagram, line by line. */
  readonly diagram: readonly string[];
  /** The steps as data, with the states of the processes. */
  readonly run: RunRecord;
  readonly replay: Replay;
  /** Absent if no fact shows the failure, as in a stall. `withCauses` replaces it by `causes`. */
  readonly failedRun?: FailedRun;
  readonly causes?: Causes;
}

/**
 * The inputs that reproduce a counterexample: the commands and the faults, plus the seed of a
 * random run.
 */
export interface Replay {
  readonly commands: readonly string[];
  /** The same commands as data. Absent for a simulated run. */
  readonly sent?: readonly ClientCommand[];
  readonly faults: string;
  /** The seed of a random run. Absent for a run found by model checking. */
  readonly seed?: number;
  /** The flags of `sim` that reproduce a simulated run. */
  readonly flags?: readonly string[];
  /** The program that a random run executed. */
  readonly of?: 'plan' | 'original';
}

const claims = {
  violated: 'The plan produces a client history that the original cannot produce.',
  stalls: 'The plan becomes quiescent after a history that the original always continues.',
  unknown: 'The original does not produce this history within its bounds.',
} as const;

/** States the violation of an invariant or eventual property, with the facts that show it. */
export function invariantClaim({ invariant, facts, atQuiescence }: Violation): string {
  if (atQuiescence !== undefined) {
    return `The eventual property ${invariant} is violated in a quiescent state: ${atQuiescence}.`;
  }
  return `The invariant ${invariant} is violated: ${facts.map(printBodyFact).join(', ')}.`;
}

/** The advice for a violated invariant whose conclusion became true later in the run. */
export function eventuallyHint(name: string): string {
  return `the conclusion became true later in this run; if it need only hold in the end, write \`eventually ${name}: ..\``;
}

export interface Circumstances {
  readonly replay: Pick<Replay, 'faults' | 'seed'> & {
    readonly commands: readonly ClientCommand[];
  };
  readonly claim?: string | undefined;
  readonly violation?: Violation | undefined;
  /** The local runs that lead to the start of the trail. By default, the processes' boots. */
  readonly warmUp?: readonly LocalRun[];
}

/** Describes `trail`, a run of `system` from `start`. The default claim depends on `kind`. */
export function counterexampleOf(
  kind: Counterexample['kind'],
  system: System,
  start: GlobalState,
  trail: Trail,
  { replay, violation, claim, warmUp = startingRuns(system) }: Circumstances,
): Counterexample {
  const isHistory = kind === 'violated' && claim === undefined;
  const facts = violation?.facts ?? (isHistory ? lastAnswer(system, trail) : null);
  const { program, clients } = system.engine.deployment;
  const senders = new Map<number, string>();
  const diagramEvents = mapSteps(start, trail.transitions, (before, transition) =>
    diagramEventOf(system, before, transition, senders),
  );
  return {
    kind,
    claim: violation ? invariantClaim(violation) : (claim ?? claims[kind]),
    culprit: 'plan',
    history: trail.events.map((event) => printEvent(system, event)),
    events: diagramEvents.map((each, at) => `${at + 1}. ${each.text}`),
    diagram: drawSpaceTime(diagramEvents),
    run: recordTrail(system, start, trail),
    replay: {
      ...replay,
      commands: replay.commands.map(({ channel, fact }) => system.clients.printFact(channel, fact)),
      sent: replay.commands,
    },
    ...(facts && {
      failedRun: { program, clients, facts, violation, ...logTrail(system, warmUp, start, trail) },
    }),
  };
}

/** A trail ends with the first step that the original cannot follow. */
function lastAnswer(system: System, { events }: Trail): readonly BodyFact[] {
  const last = events.findLast((event) => event.kind !== 'send');
  if (last === undefined) return [];
  const { channel, client, fact } = system.clients.output(last.output);
  return [{ relation: channel, at: client, args: fact }];
}

function printEvent(system: System, event: HistoryEvent): string {
  return event.kind === 'send'
    ? system.clients.printSend(event.send)
    : system.clients.printOutput(event.output);
}

/** `senders` holds the process that sent each message so far, and is updated. */
function diagramEventOf(
  system: System,
  before: GlobalState,
  transition: Transition,
  senders: Map<number, string>,
): DiagramEvent {
  const { move, sends, next } = transition;
  if (move.kind === 'lose') {
    const at = placeOf(system, move.input);
    return { at, from: [], text: `${printInput(system, move.input)} to ${at} is lost` };
  }
  if (move.kind === 'crash') {
    const labels = move.target.processes.map((process) => system.place(process).label);
    const verb = move.target.how === 'stop' ? 'stops permanently' : 'restarts';
    return { at: labels[0] ?? '', from: [], text: `${labels.join(', ')} ${verb}` };
  }
  const at = system.place(move.process).label;
  // `sends` holds the commands that clients send in this step, not what the process sends.
  const clients = sends.map((send) => `client:${system.clients.send(send).command.client}`);
  // The diagram draws an arrow from each client and each other process whose message is taken.
  const inputSenders = move.inputs.flatMap((input) => senders.get(input) ?? []);
  const from = [...new Set([...clients, ...inputSenders])].filter((name) => name !== at);
  const newInputs = newMessages(before, next);
  for (const input of newInputs) senders.set(input, at);
  const taken = move.inputs.map((input) => printInput(system, input)).join(' and ');
  const fromClients = clients.length > 0 ? ` from ${[...new Set(clients)].join(' and ')}` : '';
  const parts = [`${at} takes ${taken}${fromClients}`];
  if (move.duplicated !== noDuplicate) parts.push('leaves a duplicate in flight');
  if (move.crash !== null) {
    parts.push(move.crash.how === 'stop' ? 'stops in mid-step' : 'crashes in mid-step');
  }
  parts.push(...newOutputs(before, next).map((output) => system.clients.printOutput(output)));
  for (const input of newInputs) {
    parts.push(`sends ${printInput(system, input)} to ${placeOf(system, input)}`);
  }
  return { at, from, text: parts.join(', ') };
}

function placeOf(system: System, input: number): string {
  return system.place(system.input(input).process).label;
}

function printInput(system: System, input: number): string {
  const info = system.input(input);
  if (info.kind === 'timer') return `the timer ${info.timer}`;
  if (info.kind === 'expiry') {
    return `the expiry of (${info.fact.map((value) => printValue(value)).join(', ')})`;
  }
  return printMessage(system.engine.program, info.channel.name, info.fact);
}
