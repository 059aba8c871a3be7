/** The text report of `bench --peers`: the verdict, the load, and the CPU time of the nodes. */

import { sum } from '../../../base/collections.ts';
import { counted, grouped } from '../../../base/counted.ts';
import { microseconds, milliseconds, rate } from '../../../base/figures.ts';
import { historyText } from '../../../service/measure/bench-document.ts';
import { type DeployedMeasurement, describeProblems } from '../../../service/measure/deployed.ts';
import type { Stream } from '../terminal/terminal.ts';
import { field, limitLines, rejectedTexts, verdictLines } from './common.ts';

const tones = { ok: 'good', unknown: 'undecided', violated: 'bad' } as const;

const findings = {
  ok: 'its answers are consistent',
  unknown: 'its answers could not be checked in full',
  violated: 'its answers are wrong',
} as const;

/** The report lists this many of the busiest nodes, and this many lines of each kind of problem. */
const nodesMax = 10;
const problemsMax = 4;

export function deployedVerdict({ history }: DeployedMeasurement): keyof typeof tones {
  const hasLostWrites = history.object === 'key-value' && history.lost > 0;
  if (history.verdict === 'violated' || history.duplicated > 0 || hasLostWrites) return 'violated';
  return history.verdict === 'linearizable' ? 'ok' : 'unknown';
}

export function deployedReport(
  program: string,
  measured: DeployedMeasurement,
  historyFile: string,
  stream: Stream,
): readonly string[] {
  const { throughput, latencyMs, history, nodes, retried, timedOut } = measured;
  const verdict = deployedVerdict(measured);
  const sentence = `The deployment of ${program} serves ${rate(throughput)}, and ${findings[verdict]}.`;
  const lines = [...verdictLines(verdict, tones[verdict], sentence, stream), ''];
  const add = (label: string, ...texts: readonly string[]): void => {
    lines.push(...field(label, texts, stream.columns));
  };
  const addProblems = (label: string, found: readonly (readonly [string, string])[]): void => {
    lines.push(...limitLines(field(label, describeProblems(found), stream.columns), problemsMax));
  };
  add(
    'Load',
    `${counted(measured.clients, 'client')} for ${measured.seconds.toFixed(1)} s: ${counted(measured.commands, 'command')}, ${grouped(retried)} retried, ${grouped(timedOut)} given up`,
    `the load generator used ${(100 * measured.generatorCores).toFixed(0)} % of a core`,
  );
  add('Rejected', ...rejectedTexts(measured.rejected));
  if (latencyMs !== null) {
    add('Latency', `${milliseconds(latencyMs.p50)} median, ${milliseconds(latencyMs.p99)} at 99 %`);
  }
  const isSaved = history.object === 'key-value' && history.verdict !== 'linearizable';
  if (isSaved) add('History', historyText(history), `saved as ${historyFile}`);
  else add('History', historyText(history));
  add('CPU', ...cpuTexts(measured));
  const unmeasured: [string, string][] = [];
  const restarted: [string, string][] = [];
  for (const { name, problem, restarts } of nodes) {
    if (problem !== null) unmeasured.push([name, problem]);
    if (restarts !== 0) restarted.push([name, 'some CPU time before the restart is missing']);
  }
  addProblems('No CPU time', unmeasured);
  addProblems('Restarted', restarted);
  addProblems('Unreachable', Object.entries(measured.disconnected));
  return lines;
}

function cpuTexts({ nodes, throughput }: DeployedMeasurement): readonly string[] {
  const known = nodes
    .flatMap(({ name, cpuMsPerCommand: ms }) => (ms === null ? [] : [{ name, ms }]))
    .sort((a, b) => b.ms - a.ms);
  if (known.length === 0) return [];
  const total = microseconds(1000 * sum(known.map(({ ms }) => ms)));
  const share = known.length < nodes.length ? `${known.length} of ` : '';
  const count = `${share}${counted(nodes.length, 'node')}`;
  const busiest = known.slice(0, nodesMax).map(({ name, ms }) => {
    // One percent of a core is 10 ms of CPU time per second.
    const percent = ((ms * throughput) / 10).toFixed(0);
    return `${microseconds(1000 * ms)} at ${name} (${percent} % of a core)`;
  });
  const rest = known.length > nodesMax ? [`${known.length - nodesMax} more in --json`] : [];
  return [`${total} per command in total, over ${count}`, ...busiest, ...rest];
}
