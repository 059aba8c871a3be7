/** What `sim` prints: the verdict, what happened in figures, and why commands wait. */

import type { Program } from '../../ir/program.ts';
import { describeBrokenDependency } from '../../sim/dependency-monitor.ts';
import type { SimulationResult } from '../../sim/simulate.ts';
import type { LinearizabilityVerdict } from '../../verify/history/linearizability.ts';
import { counted, grouped } from '../terminal/figures.ts';
import { labelled, wrapped } from '../terminal/layout.ts';
import type { Stream } from '../terminal/terminal.ts';
import { dependencyLines, invariantLines } from './verdict-report.ts';

export interface SimulationView {
  readonly file: string;
  readonly result: SimulationResult;
  readonly faults: readonly string[];
  /** Lines of the trace that led to a violation, or to nothing. */
  readonly trace: readonly string[];
  /** Lines of all that happened, if asked for. */
  readonly events: readonly string[];
  readonly verdict: string;
  readonly workload: Program['workload'];
  /** Of the registers that the program's `history` names; null when it has none. */
  readonly linearizable: LinearizabilityVerdict | null;
  /** Lines of the history to print. */
  readonly history: readonly string[];
}

export function simulationReport(view: SimulationView, { columns, style }: Stream): string {
  const { file, result, faults, trace, verdict, history, events, linearizable } = view;
  const { figures, invariants } = result;
  const paint = verdict === 'ok' ? style.added : style.removed;
  const faultText = faults.length === 0 ? 'no faults' : `faults ${faults.join(', ')}`;
  const lines = [
    ...wrapped(
      `${file}: ${paint(style.strong(verdict))} · seed ${result.seed} · ${faultText} · ended: ${result.stop}`,
      columns,
      2,
    ),
    ...labelled(
      '  commands',
      `${figures.issued} issued, ${figures.answered} answered, in ${(figures.simulatedUs / 1000).toFixed(1)} ms of simulated time`,
      columns,
      14,
    ),
    ...(result.unanswered.length === 0
      ? []
      : labelled('  waiting', waitingText(view), columns, 14)),
    ...labelled(
      '  messages',
      `${grouped(figures.sent)} sent, ${grouped(figures.delivered)} delivered, ${figures.lost} lost, ${figures.duplicated} duplicated`,
      columns,
      14,
    ),
    ...labelled(
      '  processes',
      `${grouped(figures.ticks)} ticks, ${grouped(figures.timers)} timers, ${figures.crashes} crashes, ${figures.restarts} restarts, ${figures.partitions} partitions`,
      columns,
      14,
    ),
    ...invariantLines(invariants, columns),
    ...(linearizable === null
      ? []
      : labelled('  registers', registersText(linearizable), columns, 14)),
    ...dependencyLines(result.brokenDependencies.map(describeBrokenDependency), columns),
    ...(result.fault === null ? [] : labelled('  fault', result.fault.message, columns, 14)),
    ...listed('history', history),
    ...listed('events', events),
    ...listed(verdict === 'stalls' ? 'what happened last' : 'what led to it', trace),
  ];
  return `${lines.join('\n')}\n`;
}

function listed(title: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : ['', `  ${title}`, ...lines.map((line) => `    ${line}`)];
}

/** `8 commands without an answer, 77 never issued: ..` */
function waitingText(view: SimulationView): string {
  const { figures, unanswered } = view.result;
  const left = figures.commands - figures.issued;
  const rest = left === 0 ? '' : `, ${grouped(left)} never issued`;
  return `${counted(unanswered.length, 'command')} without an answer${rest}: ${whyWaiting(view)}`;
}

/** As far as the run shows it. */
function whyWaiting({ result, verdict, faults, workload }: SimulationView): string {
  if (result.fault !== null) return 'the run failed';
  if (verdict === 'unfinished') return 'the run was ended while they waited';
  if (faults.length === 0) {
    return result.stop === 'stuck'
      ? 'nothing was lost, and nothing is on its way any more'
      : 'nothing was lost, and no client hears anything any more';
  }
  return workload?.retryMs === null
    ? 'a fault took what they wait for, and clients send once, since the workload has no `retry`; under faults that is no violation'
    : 'clients sent again and again, and after these faults nobody answers; a protocol may have to wait for ever, so that is no violation';
}

function registersText(verdict: LinearizabilityVerdict): string {
  switch (verdict.kind) {
    case 'linearizable':
      return verdict.operations === 0
        ? 'not judged: no command that was answered is an operation of `history`'
        : `linearizable: ${counted(verdict.operations, 'operation')} on ${counted(verdict.keys, 'key')}`;
    case 'violated': {
      const { f, value, process } = verdict.stuck;
      return `not linearizable: the ${f} of ${value} at key ${verdict.key} (client and command ${process}) fits nowhere`;
    }
    case 'unknown':
      return `not known: key ${verdict.key} is not decided within ${grouped(verdict.workMax)} steps; fewer \`--commands\` or \`--clients\` make it easier`;
  }
}
