/** Loads the directory of a managed deployment, `protocols/std/directory.ir`. */

import { invariant } from '../../base/assert.ts';
import { ok } from '../../base/result.ts';
import { bucketCount } from '../../language/ir/buckets.ts';
import { printProgram } from '../../language/ir/print/program.ts';
import type { PlanDocument } from '../../language/plan/document.ts';
import {
  type Checked,
  type Designed,
  loadProgram,
  withDesign,
} from '../../language/syntax/load.ts';
import { readShipped } from './import-files.ts';

/** The directory is nearly idle, so its timers would be most of its work. */
const periodsMs = { beatMs: 200, checkMs: 600, remindMs: 2000, reportMs: 400 };

/** A program that is deployed without a plan. */
export interface ExpandedProgram {
  readonly original: Checked;
  /** Its expansion with buckets, and the text of that. */
  readonly base: Designed;
  readonly text: string;
}

/** Returns the directory that survives `f` crashes. */
export function loadDirectory(f: number): ExpandedProgram {
  const text = readShipped('std/directory.ir');
  invariant(text.kind === 'ok', 'the directory is shipped');
  const source = { name: 'directory.ir', text: text.value };
  const original = loadProgram(source, { set: { f, ...periodsMs }, readImport: readShipped });
  invariant(original.kind === 'ok', 'the directory loads');
  const buckets = new Map([['directory', { keys: null, lo: bucketCount, hi: bucketCount + 1 }]]);
  const base = withDesign(original.value, {}, ok(buckets));
  invariant(base.kind === 'ok', 'the directory has no design');
  return { original: original.value, base: base.value, text: printProgram(base.value.program) };
}

/** Returns the directory that this compiler gives a plan. It survives as many crashes as the weakest log. */
export function directoryFor({ plan }: PlanDocument): ExpandedProgram {
  const tolerated = plan.groups?.map(({ tolerates }) => tolerates) ?? [0];
  return loadDirectory(Math.min(...tolerated));
}
