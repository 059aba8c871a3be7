/**
 * Carries the data of a stopped deployment to a new folder, for another plan (ADR 33).
 * It is only for programs without a log. The others move their buckets.
 */

import { err, ok, type Result } from '../../base/result.ts';
import { isOperator } from '../../language/ir/buckets.ts';
import type { Lineage } from '../runtime/volume.ts';
import { findChange, openSource, type Refusal, readImages, refuse } from './source.ts';
import { type Migrated, type MigrationOptions, migrateState, programDifference } from './state.ts';
import { inspectTarget, locateTarget, targetFiles, writeTarget } from './target.ts';

export interface MigrationRequest extends MigrationOptions {
  readonly from: string;
  readonly to: string;
  readonly target: Lineage;
}

export interface Migration extends Omit<Migrated, 'images'> {
  /** The numbers of nodes with durable state. */
  readonly disks: { readonly from: number; readonly to: number };
  /** True if an earlier run had written the target, and no node has started on it since. */
  readonly wasDone: boolean;
}

/** Migrates, or says why not. The source is only read. Throws system errors. */
export function migrate(request: MigrationRequest): Result<Migration, Refusal> {
  const { from, to, target, functions } = request;
  const replicated = target.original.written?.roles.find(({ log }) => log !== undefined);
  if (replicated !== undefined) {
    const remedy = 'use `optimize apply` while it runs (docs/guides/run-a-service.md)';
    return refuse('input', `\`${replicated.name}\` is replicated; ${remedy}`);
  }
  const opened = openSource(from);
  if (opened.kind === 'err') return opened;
  const source = opened.value;
  const path = locateTarget(to, source);
  if (path.kind === 'err') return path;
  const roles = [...source.lineage.program.roles, ...target.program.roles];
  const divided = roles.find(({ groups }) => groups !== undefined);
  if (divided !== undefined || roles.some(({ name }) => isOperator(name))) {
    const what = divided === undefined ? 'buckets' : `groups of ${divided.name}`;
    const remedy =
      '`optimize apply` changes such plans while they run, and `optimize --fixed` makes one without them';
    return refuse('input', `the data of a plan with ${what} cannot be moved; ${remedy}`);
  }
  // Another program may have other external functions, without which its logs cannot be read.
  const difference = programDifference(source.lineage.original, target.original);
  if (difference !== null) return refuse('input', difference);
  const stopped = readImages(source, functions);
  if (stopped.kind === 'err') return stopped;
  const migrated = migrateState(source.lineage, stopped.value, target, request);
  if (migrated.kind === 'err') return refuse('input', migrated.error);
  const { images, ...report } = migrated.value;
  const files = targetFiles(source, target, images, functions);
  const found = inspectTarget(path.value, files);
  if (found === 'taken') return refuse('input', `${to} is not empty; --to names a new folder`);
  const wasDone = found === 'done';
  const refusal = writeTarget(path.value, wasDone ? null : files, () => findChange(source));
  if (refusal !== null) return err(refusal);
  return ok({ ...report, disks: { from: stopped.value.size, to: images.size }, wasDone });
}
