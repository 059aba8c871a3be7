/**
 * Keeps a call of embedded JavaScript from stopping a node for good.
 *
 * Nothing inside a thread can end a built-in function cheaply, or survive a full heap. So the node
 * notes its calls in its folder, and a watchdog ends it if one takes long. After a restart, the call
 * that was noted last runs in a process of its own, and is given up if it fails there too. The function
 * is pure, so suspecting an innocent call only costs time.
 */

import { spawnSync } from 'node:child_process';
import { sha256 } from '../../base/digest.ts';
import { webGlobals } from '../../base/embedded-code.ts';
import { abandonedCall, embeddedFunction } from '../../engine/exec/embedded-function.ts';
import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import type { Value } from '../../engine/exec/value.ts';
import type { Program } from '../../language/ir/program.ts';
import { systemClock } from '../wire/event-loop.ts';
import type { Disk, DiskFile } from './log/disk.ts';

/** Times are processor time, so that a paused or starved process suspects and gives up nothing. */
export const callMsMax = 1_000;
export const runawayMessage = 'a call does not end; it will run apart after the restart';

const limits = {
  lookMs: 100,
  /** A call that one replica has finished in its own process must surely finish apart on the others. */
  apartMs: 4_000,
  apartHeapMiB: 1024,
  /** A write costs a tenth of a call. A busy node notes only some, except for this many after a restart. */
  noteEveryMs: 1,
  carefulCalls: 1_000_000,
  /** The most suspects and verdicts that outlast a restart. */
  linesMax: 1_000,
};

/** Its first line is the mark of the latest call. The others are earlier marks, and verdicts. */
const SUSPECTS_FILE = 'suspects';

const watchdogCode = (limitMs: number): string => `
  const { workerData: running } = require('node:worker_threads');
  const usedMs = ({ user, system } = process.cpuUsage()) => (user + system) / 1000;
  for (let seen = 0, since = usedMs(); usedMs() - since < ${limitMs}; ) {
    Atomics.wait(running, 1, 0, ${limits.lookMs});
    const call = Atomics.load(running, 0);
    if (call % 2 === 0 || call !== seen) since = usedMs();
    seen = call;
  }
  const line = { level: 'error', msg: '${runawayMessage}' };
  try {
    require('node:fs').writeSync(2, JSON.stringify(line) + '\\n');
  } finally {
    process.kill(process.pid, 'SIGKILL');
  }`;

// Its own watchdog ends the process even if the node is killed meanwhile.
const apartCode = `
  const [code, args] = JSON.parse(require('node:fs').readFileSync(0, 'utf8'));
  const call = 'JSON.stringify((' + code + ')(...' + JSON.stringify(args) + '))';
  const workerData = new Int32Array(new SharedArrayBuffer(8)).fill(1, 0, 1);
  const { Worker } = require('node:worker_threads');
  new Worker(${JSON.stringify(watchdogCode(limits.apartMs))}, { eval: true, workerData }).unref();
  const globals = { __proto__: null, web: { ${Object.keys(webGlobals)} } };
  process.stdout.write(require('node:vm').runInNewContext(call, globals));`;

type Report = (fault: string) => void;

/** A node's link to the watchdog that ends it. */
export interface CallWatch {
  /** See `newCallCounter`. */
  readonly calls: Int32Array;
  /** Ends the node at once. */
  readonly abort: () => void;
}

/** Its first element is odd during a call. A watchdog may sleep on the second. */
export function newCallCounter(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(8));
}

/** Returns the embedded functions of a program. */
export function guardedFunctions(
  { functions }: Program,
  disk: Disk,
  report: Report,
  watch: CallWatch,
): ExternalFunctions {
  let guard: Guard | undefined;
  const guarded = functions.flatMap(({ name, code }) => {
    if (code === undefined) return [];
    const call = embeddedFunction(code, (args, direct) => {
      try {
        guard ??= new Guard(disk, report, watch.calls);
        return guard.call(code, args, direct);
      } catch (thrown) {
        if (!(thrown instanceof Error && 'syscall' in thrown)) throw thrown;
        // The engine would take an exception for a fault of the command, on this replica alone.
        report(`a call cannot be guarded: ${thrown.message}`);
        return watch.abort();
      }
    });
    return [[name, call]];
  });
  return Object.fromEntries(guarded);
}

class Guard {
  readonly #report: Report;
  readonly #file: DiskFile;
  readonly #lines: Set<string>;
  readonly #running: Int32Array;
  #carefulCalls: number;
  #notedAt = 0;

  constructor(disk: Disk, report: Report, running: Int32Array) {
    this.#report = report;
    this.#running = running;
    const text = disk.list().includes(SUSPECTS_FILE) ? disk.read(SUSPECTS_FILE).toString() : '';
    const [latest = '', ...earlier] = text.trim().split('\n');
    this.#lines = new Set([...earlier, latest].slice(-limits.linesMax));
    this.#carefulCalls = text === '' ? 0 : limits.carefulCalls;
    this.#file = disk.create(SUSPECTS_FILE);
    this.#file.appendBlocking(Buffer.from([markOf([]), ...this.#lines, ''].join('\n')));
  }

  call(code: string, args: readonly Value[], direct: (...args: Value[]) => unknown): unknown {
    const mark = markOf(args);
    if (this.#lines.has(mark)) return this.#callApart(code, args);
    this.#note(mark);
    Atomics.add(this.#running, 0, 1);
    try {
      return direct(...args);
    } finally {
      Atomics.add(this.#running, 0, 1);
    }
  }

  #note(mark: string): void {
    const now = systemClock.now();
    if (this.#carefulCalls-- <= 0 && now - this.#notedAt < limits.noteEveryMs) return;
    this.#notedAt = now;
    // The file needs no flush, because it must outlast only the process.
    this.#file.overwriteBlocking(Buffer.from(mark));
  }

  #callApart(code: string, args: readonly Value[]): unknown {
    const input = JSON.stringify([code, args]);
    const verdict = sha256(input);
    if (this.#lines.has(verdict)) return abandonedCall(code, args);
    const { status, stdout, error, pid, signal } = spawnSync(
      process.execPath,
      [`--max-old-space-size=${limits.apartHeapMiB}`, '--eval', apartCode],
      { input, maxBuffer: Infinity },
    );
    if (status === 0) return JSON.parse(stdout.toString());
    if (!pid) throw error;
    // A shutdown signals the whole process group, and says nothing about the call.
    if (signal === 'SIGINT' || signal === 'SIGTERM') return this.#callApart(code, args);
    this.#lines.add(verdict);
    this.#file.appendBlocking(Buffer.from(`${verdict}\n`));
    const call = `a call with ${JSON.stringify(String(args[0]).slice(0, 40))}`;
    this.#report(`${call} took too much time or memory, and was given up`);
    return abandonedCall(code, args);
  }
}

/** A hash of fixed width that does not read long strings. Different calls may share it. */
function markOf(args: readonly Value[]): string {
  let hash = 0;
  for (const arg of args)
    hash = Math.imul(hash ^ (typeof arg === 'string' ? arg.length : Number(arg)), 0x01000193);
  return `${hash >>> 0}`.padStart(10, '0');
}
