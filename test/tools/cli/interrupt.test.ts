/** Sends SIGINT to a real optimizer process at the start of each phase. */

import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { PlanDocument } from '../../../src/language/plan/document.ts';
import { compiledPath } from '../../support/compiled.ts';
import { root } from '../../support/files.ts';
import { soak } from '../../support/tiers.ts';

const script = join(root, 'test/tools/cli/interrupt-at.mjs');
const modules = ['src/tools/cli/run-cli.ts', 'src/tools/cli/terminal/terminal.ts'].map((path) =>
  compiledPath(path),
);

interface Interrupted {
  readonly status: number | null;
  readonly document: PlanDocument;
  readonly err: string;
  readonly saved: PlanDocument;
}

/** Sends the signal when the progress line first contains `at`. */
function interruptedAt(at: string, ...flags: readonly string[]): Interrupted {
  const cwd = mkdtempSync(join(tmpdir(), 'compart-'));
  const args = [script, ...modules, at, 'optimize', 'voting.ir', '--json', ...flags];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
  const runs = join(cwd, '.compart/runs');
  const [run = ''] = existsSync(runs) ? readdirSync(runs) : [];
  return {
    status,
    document: JSON.parse(stdout),
    err: stderr,
    saved: JSON.parse(readFileSync(join(runs, run, 'plan.json'), 'utf8')),
  };
}

test.each([
  { phase: 'measure', at: 'as written', isOriginal: true, cutsFront: false },
  { phase: 'saturate', at: 'direct', isOriginal: true, cutsFront: false },
  // The Pareto front may have only one point at this time.
  { phase: 'prove', at: '1 iteration', isOriginal: false, cutsFront: false },
  { phase: 'extract', at: 'the plan for', isOriginal: false, cutsFront: true },
  { phase: 'certify', at: 'rewrites', isOriginal: false, cutsFront: false },
])(
  'Ctrl-C in $phase prints and saves the best plan so far',
  soak,
  ({ at, isOriginal, cutsFront }) => {
    const { status, document, err, saved } = interruptedAt(at);
    expect(err).toContain('interrupted: finishing with the best plan so far');
    expect(status).toBe(130);
    expect(document.search.stop).toBe('interrupted');
    expect(saved).toEqual(document);
    const { original, plan, trace } = document;
    if (isOriginal) expect(trace).toEqual([]);
    if (at === 'rewrites') expect(trace).not.toEqual([]);
    expect(trace.filter((step) => step.status !== 'certified')).toEqual([]);
    expect(document.certificate.verdict).toBe('certified');
    expect(plan.predicted.throughput).toBeGreaterThanOrEqual(original.predicted.throughput);
    // The partial Pareto front begins with the original and contains the plan.
    expect(document.frontier[0]?.machines).toBe(original.machines);
    expect(document.frontier.map(({ machines }) => machines)).toContain(plan.machines);
    if (cutsFront) expect(document.search.cutOff).toHaveProperty('parts of the front');
  },
);
