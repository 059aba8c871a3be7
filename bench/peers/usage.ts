/** Reads what some processes and all their descendants use, from proc(5). */
import { readdirSync, readFileSync } from 'node:fs';
import { at } from '../../src/base/assert.ts';
import { sum } from '../../src/base/collections.ts';

export interface Usage {
  readonly processes: number;
  readonly cpuSeconds: number;
  /** The system calls that write: to sockets, to files, and to wake a thread. */
  readonly writes: number;
  /** The proportional set size, which counts a shared page only once. */
  readonly megabytes: number;
}

const ticksPerSecond = 100;

export function usageOf(roots: readonly number[]): Usage {
  const pids = roots.flatMap(withDescendants);
  const total = (file: string, pattern: RegExp): number =>
    sum(pids.map((pid) => Number(pattern.exec(read(pid, file))?.[1])));
  const ticks = pids.map((pid) => {
    const afterName = read(pid, 'stat').replace(/.*\) /, '').split(' ');
    return Number(at(afterName, 11)) + Number(at(afterName, 12));
  });
  return {
    processes: pids.length,
    cpuSeconds: sum(ticks) / ticksPerSecond,
    writes: total('io', /syscw: (\d+)/),
    megabytes: total('smaps_rollup', /\nPss: +(\d+)/) / 1024,
  };
}

function withDescendants(pid: number): readonly number[] {
  const children = readdirSync(`/proc/${pid}/task`).flatMap(
    (thread) => read(pid, `task/${thread}/children`).match(/\d+/g) ?? [],
  );
  return [pid, ...children.map(Number).flatMap(withDescendants)];
}

function read(pid: number, file: string): string {
  return readFileSync(`/proc/${pid}/${file}`, 'utf8');
}
