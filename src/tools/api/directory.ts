/** Loads the directory of a managed deployment, `protocols/std/directory.ir`. */

import { invariant } from '../../base/assert.ts';
import { ok } from '../../base/result.ts';
import { bucketCount } from '../../language/ir/buckets.ts';
import { printProgram } from '../../language/ir/print/program.ts';
import type { PlanDocument } from '../../language/plan/document.ts';
import { bucketsOf } from '../../language/replication/movable.ts';
import {
  type Checked,
  type Designed,
  loadProgram,
  withDesign,
} from '../../language/syntax/load.ts';
import type { Optimized } from '../../optimizer/optimize.ts';
import { readShipped } from './import-files.ts';

/** The directory is nearly idle, so its timers would be most of its work. */
const periodsMs = { beatMs: 200, checkMs: 600, remindMs: 2000, reportMs: 400 };

/** Returns the directory that survives `f` crashes: as it is written, and with its own bucket. */
export function loadDirectory(f: number): { readonly original: Checked; readonly base: Designed } {
  const text = readShipped('std/directory.ir');
  invariant(text.kind === 'ok', 'the directory is shipped');
  const source = { name: 'directory.ir', text: text.value };
  const original = loadProgram(source, { set: { f, ...periodsMs }, readImport: readShipped });
  invariant(original.kind === 'ok', 'the directory loads');
  const buckets = new Map([['directory', { keys: null, lo: bucketCount, hi: bucketCount + 1 }]]);
  const base = withDesign(original.value, {}, ok(buckets));
  invariant(base.kind === 'ok', 'the directory has no design');
  return { original: original.value, base: base.value };
}

/** Adds the text of its directory to a plan that has buckets. */
export function withDirectory(optimized: Optimized): Optimized {
  const { document, services } = optimized;
  const { design } = document;
  if (design === undefined || bucketsOf(services.written, design).kind === 'err') return optimized;
  const directory = printProgram(loadDirectory(toleratedBy(document)).base.program);
  return { ...optimized, document: { ...document, directory } };
}

/** Returns the number of crashes that a plan's directory survives, which is that of its weakest log. */
export function toleratedBy({ plan }: PlanDocument): number {
  return Math.min(...(plan.groups ?? []).map(({ tolerates }) => tolerates));
}
