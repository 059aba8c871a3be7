/**
 * Runs the command line for tests, either in this process with captured output or as a child
 * process.
 */

import { spawn } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import stringWidth from 'string-width';
import { expect } from 'vitest';
import { runCli } from '../../../src/tools/cli/run-cli.ts';
import { type Stream, styleOf, type Terminal } from '../../../src/tools/cli/terminal/terminal.ts';
import { compiledPath } from '../../support/compiled.ts';

export interface CommandResult {
  readonly status: number;
  readonly out: string;
  readonly err: string;
}

/** Creates an empty folder and makes it the working directory. */
export function freshFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'compart-'));
  process.chdir(folder);
  return folder;
}

export async function run(...argv: readonly string[]): Promise<CommandResult> {
  const text = { out: '', err: '' };
  const stream = (name: 'out' | 'err'): Stream => ({
    write: (more) => {
      text[name] += more;
    },
    style: styleOf(false),
    columns: 100,
    isTerminal: false,
    unicode: true,
  });
  let now = 0;
  const terminal: Terminal = { out: stream('out'), err: stream('err'), clock: () => now++ };
  const status = await runCli(argv, terminal);
  return { status, ...text };
}

export interface SpawnOptions {
  readonly input?: string;
  /** Sends `signal` once `after` has appeared on stderr. */
  readonly interrupt?: { readonly after: string | RegExp; readonly signal: NodeJS.Signals };
  /** Closes stdout after reading this many bytes. */
  readonly readsOnly?: number;
}

export function runProcess(
  argv: readonly string[],
  options: SpawnOptions = {},
): Promise<CommandResult> {
  const child = spawn(process.execPath, [compiledPath('src/tools/cli/main.ts'), ...argv], {
    stdio: 'pipe',
  });
  const text = { out: '', err: '' };
  let isInterrupted = false;
  child.stdout.on('data', (data) => {
    text.out += data;
    if (options.readsOnly !== undefined && text.out.length >= options.readsOnly)
      child.stdout.destroy();
  });
  child.stderr.on('data', (data) => {
    text.err += data;
    if (options.interrupt === undefined || isInterrupted) return;
    const { after } = options.interrupt;
    if (!(typeof after === 'string' ? text.err.includes(after) : after.test(text.err))) return;
    isInterrupted = true;
    child.kill(options.interrupt.signal);
  });
  child.stdin.end(options.input ?? '');
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (code) => resolve({ status: code ?? -1, ...text }));
  });
}

/** Asserts that a default report fits 40 lines of 100 columns and begins with its verdict. */
export function expectOneScreen(report: string, verdict: RegExp): void {
  const lines = report.trimEnd().split('\n');
  expect(lines[0]).toMatch(verdict);
  expect(lines.length).toBeLessThanOrEqual(40);
  expect(lines.filter((line) => stringWidth(line) > 100)).toEqual([]);
}
