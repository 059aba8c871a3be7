/**
 * Builds the counterexample for a finding of random testing, by replaying the run from its seed.
 */
import { defined } from '../../../base/assert.ts';
import { failedRunOf } from '../../sim/failed-run.ts';
import { InputLog } from '../../sim/input-log.ts';
import { printTraceEvent, type TraceEvent } from '../../sim/trace.ts';
import { type Counterexample, eventuallyHint } from '../counterexample.ts';
import { ClientInterface } from '../model/client-interface.ts';
import { type DiagramEvent, drawSpaceTime } from '../space-time.ts';
import { checkSimulatedHistory } from './observed-history.ts';
import {
  hotKeys,
  type RandomFinding,
  type RandomRun,
  type RandomSubject,
  simulateRun,
} from './random-run.ts';

export type Programs = Omit<RandomSubject, 'scope'>;

export function randomCounterexample(programs: Programs, finding: RandomFinding): Counterexample {
  if (finding.shown !== null) return finding.shown;
  const { run, kind: taskKind } = finding.task;
  const program = taskKind === 'assumed' ? programs.original : programs.plan;
  const log = new InputLog();
  const result = simulateRun(program, run, programs.functions, { log });
  const isHistory = finding.what === 'linearizability';
  const check = isHistory
    ? checkSimulatedHistory(programs.original, result, programs.functions)
    : null;
  const failedRun = failedRunOf(result, log, check?.kind === 'violated' ? check.answer : null);
  const clients = new ClientInterface(program);
  // If no single event caused the violation, the last events are shown.
  const trace = result.trace ?? result.lastEvents;
  const events = trace.map((event) => printTraceEvent(event, program));
  const late = result.metLate.find((name) => finding.what === `invariant ${name}`);
  return {
    kind: finding.kind,
    claim: finding.claim,
    ...(late !== undefined && { hint: eventuallyHint(late) }),
    culprit: finding.culprit,
    history: result.history.map(
      ({ kind, client, channel, fact, to }) =>
        `client:${client} ${kind === 'send' ? `sends to ${to}` : 'receives'} ${clients.printFact(channel, fact)}`,
    ),
    events,
    diagram: drawSpaceTime(diagramEventsOf(trace, events)),
    run: defined(result.run, 'the run is recorded'),
    replay: {
      commands: [`${run.commands} commands of the workload`],
      faults: run.faults.join(',') || 'none',
      seed: run.seed,
      flags: replayFlags(run),
      of: taskKind === 'assumed' ? 'original' : 'plan',
    },
    ...(failedRun && { failedRun }),
  };
}

/** Returns the flags of `sim` that reproduce the run. */
function replayFlags(run: RandomRun): readonly string[] {
  const { seed, commands, clients, faults, keptFaults } = run;
  const kept = keptFaults === null ? 'all' : printRanges(keptFaults) || 'none';
  return [
    ...['--seed', String(seed), '--commands', String(commands)],
    ...(clients === null ? [] : ['--clients', String(clients)]),
    ...['--keys', String(hotKeys)],
    ...['--faults', faults.join(',') || 'none'],
    ...['--replay', run.shrinks ? `small:${kept}` : kept],
  ];
}

/** Prints ascending numbers as in `0-3,7`. */
function printRanges(numbers: readonly number[]): string {
  const firsts = numbers.filter((each) => !numbers.includes(each - 1));
  const lasts = numbers.filter((each) => !numbers.includes(each + 1));
  return firsts.map((first, at) => (first === lasts[at] ? first : `${first}-${lasts[at]}`)).join();
}

/** Converts a trace to diagram rows. A message is drawn at its arrival, so sends get no row. */
function diagramEventsOf(
  trace: readonly TraceEvent[],
  texts: readonly string[],
): readonly DiagramEvent[] {
  const senders = new Map<number, string>();
  return trace.flatMap((event, at): readonly DiagramEvent[] => {
    if (event.kind === 'send') {
      senders.set(event.message, event.node);
      return [];
    }
    const isArrival = event.kind === 'receive' || event.kind === 'lost';
    const sender = isArrival ? senders.get(event.message) : undefined;
    return [{ at: event.node, from: sender ? [sender] : [], text: (texts[at] ?? '').trim() }];
  });
}
