/** The text report of `sim`: the verdict, the counts of the run, and why commands are pending. */

import { counted, grouped } from '../../../base/counted.ts';
import { type ClausePlaces, describeFault } from '../../../engine/exec/fault.ts';
import { describeBrokenDependency } from '../../../engine/sim/dependency-monitor.ts';
import type { Causes } from '../../../engine/sim/failed-run.ts';
import { printBodyFact, type Violation } from '../../../engine/sim/invariant-monitor.ts';
import { eventuallyHint } from '../../../engine/verify/counterexample.ts';
import type { HistoryCheck } from '../../../engine/verify/history/role-history.ts';
import type { Program } from '../../../language/ir/program.ts';
import type { MoveSimulation } from '../../../service/simulate/moves.ts';
import type { Simulation } from '../../api/simulate.ts';
import type { Stream } from '../terminal/terminal.ts';
import {
  droppedTexts,
  eventualTexts,
  field,
  invariantTexts,
  rejectedTexts,
  reportStream,
  screenLines,
  type Tone,
  textOf,
  verdictLines,
  violatedDependencyText,
} from './common.ts';
import { decisiveMoves, movesConclusion, movesTexts } from './moves-report.ts';
import { causeLines } from './provenance-report.ts';

export interface SimulationView {
  readonly file: string;
  readonly result: Simulation;
  readonly moves?: readonly MoveSimulation[];
  readonly places?: ClausePlaces;
  /** The invariants that the plan lacks. */
  readonly dropped?: readonly string[];
  readonly faults: readonly string[];
  readonly workload: Program['workload'];
  readonly causes?: Causes | null;
  readonly verbose?: boolean;
  /** The events before a failure, which are shown if it has no `causes`. */
  readonly trace: readonly string[];
  /** The lines for `--events`. Empty without that flag. */
  readonly events: readonly string[];
  /** The lines for `--history`. Empty without that flag. */
  readonly history: readonly string[];
}

export function simulationReport(view: SimulationView, output: Stream): string {
  const stream = reportStream(output);
  const { result, moves = [], faults, trace, history, events, causes } = view;
  const { figures, invariants, verdict, linearizable, fault } = result;
  const moved = decisiveMoves(moves, verdict);
  const [tag, tone, sentence] = moved ? movesConclusion(moved) : [verdict, ...conclusion(view)];
  const lines = [...verdictLines(tag, tone, sentence, stream)];
  const add = (label: string, ...texts: readonly string[]): void => {
    lines.push(...field(label, texts, stream.columns));
  };
  const faultsText = faults.length === 0 ? 'no faults' : `faults: ${faults.join(', ')}`;
  add('Run', `seed ${result.seed}, ${faultsText}`, stopTexts[result.stop]);
  add(
    'Commands',
    `${grouped(figures.issued)} issued, ${grouped(figures.answered)} answered in ${(figures.simulatedUs / 1000).toFixed(1)} ms of simulated time`,
  );
  const [thrown] = result.thrown;
  if (thrown !== undefined)
    add('Threw', `${counted(result.thrown.length, 'call')}; the first: ${thrown}`);
  add('Rejected', ...rejectedTexts(result.rejected));
  add('Faulted', ...result.commandFaults.map((each) => describeFault(each, view.places)));
  if (result.unanswered.length > 0) add('Pending', pendingText(view));
  add(
    'Messages',
    `${grouped(figures.sent)} sent, ${grouped(figures.delivered)} delivered, ${grouped(figures.lost)} lost, ${grouped(figures.duplicated)} duplicated`,
  );
  const processCounts = [
    counted(figures.ticks, 'tick'),
    counted(figures.timers, 'timer'),
    counted(figures.crashes, 'crash', 'crashes'),
    counted(figures.restarts, 'restart'),
    counted(figures.partitions, 'network partition'),
  ];
  add('Processes', processCounts.join(', '));
  if (result.evaluated > 0)
    add('Evaluator', `that of deployed nodes was checked on ${counted(result.evaluated, 'input')}`);
  add('Invariants', ...invariantTexts(invariants, invariants.length));
  add('Not checked', ...droppedTexts(view.dropped ?? []));
  add('Eventually', ...eventualTexts(result.eventually, result.eventually.length));
  add('Violated by', ...result.violations.map(violationText));
  add('Hint', ...result.metLate.slice(0, 1).map(eventuallyHint));
  if (linearizable !== null) add('History', historyText(linearizable));
  add('Moves', ...movesTexts(moves));
  const dependencies = result.brokenDependencies.map(describeBrokenDependency);
  add('Declared', ...dependencies.map(violatedDependencyText));
  if (fault !== null) add('Error', fault.message);
  if (result.defect !== null) add('Error', result.defect.message);
  if (result.defect?.kind === 'javascript')
    add(
      'Next',
      'If no caller makes such a call, export a `workload` (docs/reference/classes.md#the-workload).',
    );

  const traceTitle = verdict === 'stalls' ? 'Last events' : 'Events before the violation';
  const room = view.verbose ? Number.POSITIVE_INFINITY : screenLines - lines.length - 1;
  return textOf([
    ...lines,
    ...section('Client history', history),
    ...section('Events', events),
    ...(causes
      ? ['', ...causeLines(causes, '--events', room, stream)]
      : section(traceTitle, trace)),
  ]);
}

function conclusion({ file, result }: SimulationView): [tone: Tone, sentence: string] {
  const pending = counted(result.unanswered.length, 'command');
  switch (result.verdict) {
    case 'ok':
      return result.figures.issued === 0
        ? [
            'undecided',
            `${file} received no command, so only its start was checked. Add a \`workload\`.`,
          ]
        : ['good', `${file} answered every command, and nothing was violated in this run.`];
    case 'unknown':
      if (result.eventually.some(({ verdict }) => verdict === 'unchecked')) {
        return [
          'undecided',
          `The run of ${file} did not become quiescent: its timers or messages keep changing the state.`,
        ];
      }
      return ['undecided', `${file} answered every command, but linearizability is not decided.`];
    case 'unanswered':
      return [
        'undecided',
        `Faults left ${pending} of ${file} unanswered, but nothing was violated.`,
      ];
    case 'unfinished':
      return ['undecided', `The run of ${file} was cut off with ${pending} pending.`];
    case 'stalls':
      return ['bad', `${file} left ${pending} unanswered although there was no fault.`];
    case 'violated':
      return ['bad', `${file} ${whatWasViolated(result)}.`];
    case 'failed':
      if (result.fault === null) {
        return result.defect?.kind === 'javascript'
          ? ['bad', `${file} failed with an error of the JavaScript runtime.`]
          : ['bad', `Deployed nodes would not run ${file} correctly.`];
      }
      return result.stop === 'fault'
        ? ['bad', `${file} failed with an evaluation error.`]
        : ['bad', `A clause of ${file} faulted. The run went on without its result.`];
  }
}

function whatWasViolated({ violations, brokenDependencies, linearizable }: Simulation): string {
  const [violation] = violations;
  if (violation !== undefined) {
    const kind = violation.atQuiescence === undefined ? 'invariant' : 'eventual property';
    return `violated the ${kind} ${violation.invariant}`;
  }
  if (brokenDependencies.length > 0) return 'violated a declared key or dependency';
  return linearizable?.kind === 'violated'
    ? 'produced a history that is not linearizable'
    : 'executed a request twice, or its replicas disagree';
}

function violationText({ invariant, facts, atQuiescence }: Violation): string {
  return `${invariant}: ${atQuiescence ?? facts.map(printBodyFact).join(', ')}`;
}

const stopTexts: Readonly<Record<Simulation['stop'], string>> = {
  done: 'ran to completion',
  stuck: 'ended in a quiescent state',
  idle: 'ended after a long time without answers',
  ticks: 'ended at the tick limit; `--limit-ticks` raises it',
  interrupted: 'interrupted',
  fault: 'ended by an error',
};

function section(title: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : ['', `  ${title}`, ...lines.map((line) => `    ${line}`)];
}

function pendingText(view: SimulationView): string {
  const { figures, unanswered } = view.result;
  const unissued = figures.commands - figures.issued;
  const rest = unissued === 0 ? '' : `, ${grouped(unissued)} never issued`;
  return `${counted(unanswered.length, 'command')} unanswered${rest}: ${whyPending(view)}`;
}

function whyPending({ result, faults, workload }: SimulationView): string {
  if (result.fault !== null) return result.stop === 'fault' ? 'the run failed' : 'a clause faulted';
  if (result.verdict === 'unfinished') return 'the run was cut off';
  if (faults.length === 0) {
    return result.stop === 'stuck'
      ? 'no message was lost, and none is in flight'
      : 'no message was lost, but clients receive no more answers';
  }
  return workload?.retryMs === null
    ? 'a fault interrupted them, and the workload has no `retry`; under faults that is not a violation'
    : 'retries went unanswered after these faults; a protocol may block under faults, so that is not a violation';
}

function historyText(verdict: HistoryCheck): string {
  switch (verdict.kind) {
    case 'linearizable':
      return verdict.operations === 0
        ? 'not checked: no answered command is an operation of `history`'
        : `linearizable: ${counted(verdict.operations, 'operation')} on ${counted(verdict.keys, 'key')}`;
    case 'violated':
      return `not linearizable: ${verdict.problem}`;
    case 'unknown':
      return `unknown: ${verdict.problem}; try fewer \`--commands\` or \`--clients\``;
    case 'unchecked':
      return `not checked for linearizability: ${verdict.problem}`;
  }
}
