/** The output of `run`: the process list, live statistics, and the final JSON document. */

import { defined } from '../../../../base/assert.ts';
import { sum } from '../../../../base/collections.ts';
import { counted } from '../../../../base/counted.ts';
import { rate } from '../../../../base/figures.ts';
import { jsonText } from '../../../../base/json-document.ts';
import type { DeploymentEvent } from '../../../../service/runtime/supervisor/deployment-options.ts';
import type { NodeView } from '../../../../service/runtime/supervisor/state.ts';
import type { Running } from '../../../../service/runtime/supervisor/supervisor.ts';
import { printAddress } from '../../../../service/wire/stream.ts';
import { table } from '../../terminal/layout.ts';
import type { Stream } from '../../terminal/terminal.ts';
import type { RunLoad } from './load.ts';

interface Reading {
  readonly at: number;
  readonly received: readonly number[];
  readonly sent: readonly number[];
  readonly cpuUs: readonly number[];
  readonly answered: number;
}

/** Returns the growth of a counter. A process that restarts counts from zero again. */
function growth(before = 0, now = 0): number {
  return Math.max(0, now - before);
}

/** Formats rates over the interval since the previous call. */
export class RunView {
  readonly #supervisor: Running;
  readonly #load: RunLoad | null;
  readonly #clock: () => number;
  readonly #startedAt: number;
  #last: Reading;

  constructor(supervisor: Running, load: RunLoad | null, clock: () => number) {
    this.#supervisor = supervisor;
    this.#load = load;
    this.#clock = clock;
    this.#last = this.#read();
    this.#startedAt = this.#last.at;
  }

  /** Formats one summary line, for output that is not a terminal. */
  line(): string {
    const { nodes } = this.#supervisor;
    const { before, now, seconds } = this.#nextInterval();
    const up = nodes.filter(({ phase }) => phase === 'up').length;
    const diverged = nodes.filter(({ faults }) => faults?.hasDiverged).length;
    const messages =
      sum(nodes.map((_, at) => growth(before.received[at], now.received[at]))) / seconds;
    const queued = sum(nodes.map(({ status }) => status?.queued ?? 0));
    const waiting = sum(nodes.map(({ status }) => status?.inbox ?? 0));
    const parts = [
      `${((now.at - this.#startedAt) / 1000).toFixed(0).padStart(5)} s`,
      `${up} of ${nodes.length} up${diverged > 0 ? `, ${diverged} diverged` : ''}`,
      `${rate(messages)} messages`,
      `${waiting} waiting, ${bytes(queued)} queued`,
    ];
    if (this.#load !== null) {
      parts.push(`${rate((now.answered - before.answered) / seconds)} answers`);
    }
    return parts.join('   ');
  }

  /** Formats one row per node, for a terminal. The first node of a process shows its CPU time. */
  rows(): readonly string[] {
    const { before, now, seconds } = this.#nextInterval();
    const header = ['node', 'pid', 'address', 'state', 'in', 'out', 'waiting', 'queued', 'cpu'];
    const rows = this.#supervisor.nodes.map((node, at, all) => {
      const perSecond = (key: 'received' | 'sent' | 'cpuUs'): number =>
        growth(before[key][at], now[key][at]) / seconds;
      // One percent of a core is 10,000 µs of CPU time per second.
      const cpuPercent = perSecond('cpuUs') / 10_000;
      return [
        ...identityCells(node),
        stateOf(node),
        rate(perSecond('received')),
        rate(perSecond('sent')),
        `${node.status?.inbox ?? 0}`,
        bytes(node.status?.queued ?? 0),
        all.find(({ pid }) => pid === node.pid) === node ? `${cpuPercent.toFixed(0)} %` : '',
      ];
    });
    const textColumns = ['node', 'address', 'state'];
    const alignments = header.map((name) => (textColumns.includes(name) ? 'left' : 'right'));
    const lines = table([header, ...rows], alignments);
    if (this.#load === null) return lines;
    return [...lines, `${rate((now.answered - before.answered) / seconds)} answers`];
  }

  /** Takes a reading, and returns it with the previous one and the time between them. */
  #nextInterval(): { before: Reading; now: Reading; seconds: number } {
    const before = this.#last;
    const now = this.#read();
    this.#last = now;
    return { before, now, seconds: Math.max(1e-3, (now.at - before.at) / 1000) };
  }

  #read(): Reading {
    const { nodes } = this.#supervisor;
    const counters = nodes.map(({ status }) => status?.counters ?? null);
    return {
      at: this.#clock(),
      received: counters.map((each) => (each?.received ?? 0) + (each?.fromClients ?? 0)),
      sent: counters.map((each) => (each?.sent ?? 0) + (each?.toClients ?? 0)),
      cpuUs: nodes.map(({ status }) => status?.cpuUs ?? 0),
      answered: this.#load?.answered() ?? 0,
    };
  }
}

/** Lists the nodes after all of them have started. */
export function startedLines(supervisor: Running, folder: string): readonly string[] {
  const { nodes } = supervisor;
  const rows = nodes.map((node) => identityCells(node));
  const { size } = new Set(nodes.flatMap(({ pid }) => pid ?? []));
  const shared = size < nodes.length ? ` for ${nodes.length} nodes` : '';
  return [
    `${counted(size, 'process', 'processes')}${shared}, logs and data in ${folder}`,
    ...table([['node', 'pid', 'address'], ...rows], ['left', 'right', 'left']),
  ];
}

/** Replaces the `before` lines painted last time. Returns the number of lines painted now. */
export function repaint(stream: Stream, lines: readonly string[], before: number): number {
  const up = before === 0 ? '' : `\x1b[${before}A\x1b[0J`;
  stream.write(`${up}${lines.join('\n')}\n`);
  return lines.length;
}

export interface RunReport {
  readonly program: string;
  readonly engine: string;
  readonly durability: string;
  readonly batching: string;
  readonly folder: string;
  readonly events: readonly DeploymentEvent[];
  readonly failures: readonly { readonly kind: string; readonly message: string }[];
  readonly killed: readonly string[];
  readonly seconds: number;
  readonly load: {
    readonly clients: number;
    readonly answered: number;
    readonly retried: number;
  } | null;
}

/** Formats the `compart/run@1` document. Measured values go under the key `measured`. */
export function runDocument(report: RunReport, nodes: readonly NodeView[]): string {
  const { events, failures, killed, seconds, load, folder, ...settings } = report;
  const document = {
    schema: 'compart/run@1',
    ...settings,
    nodes: nodes.map(({ identity, incarnation }) => {
      const { name, role, member, part } = defined(identity, 'every node has its place');
      return { name, role, member, part, incarnation };
    }),
    failures,
    measured: {
      seconds,
      folder,
      killed,
      events,
      ...(load === null ? {} : { load }),
      nodes: nodes.map(({ identity, status, restarts, address }) => ({
        name: identity.name,
        address,
        restarts,
        ...(status ?? {}),
      })),
    },
  };
  return jsonText(document);
}

function identityCells({ identity, pid, address }: NodeView): readonly string[] {
  return [identity.name, `${pid ?? ''}`, address === null ? '' : printAddress(address)];
}

function stateOf({ phase, restarts, incarnation }: NodeView): string {
  let text: string = phase;
  if (incarnation !== 0) text += ` (incarnation ${incarnation})`;
  if (restarts !== 0) text += `, ${counted(restarts, 'restart')}`;
  return text;
}

function bytes(count: number): string {
  if (count < 1024) return `${count} B`;
  if (count < 2 ** 20) return `${(count / 1024).toFixed(0)} KiB`;
  return `${(count / 2 ** 20).toFixed(1)} MiB`;
}
