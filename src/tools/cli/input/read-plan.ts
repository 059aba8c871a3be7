/** Reads a command's input, which is a plan or a program depending on its content. */

import { basename, dirname, join } from 'node:path';
import { err, ok, type Result } from '../../../base/result.ts';
import type { PlanUse } from '../../../language/plan/check-document.ts';
import { readPlan } from '../../../language/plan/codec.ts';
import { type LoadedPlan, loadPlan } from '../../api/load.ts';
import { type Failure, inputError, loadFailure } from '../failure.ts';
import { commandMessages } from '../messages.ts';
import { type ReplicationFlags, replicationWords } from '../options/replication.ts';
import { exists, type InputText, isDirectory, readText } from './files.ts';
import { withImports } from './program-text.ts';
import { latestPlan, runsFolder } from './saved-runs.ts';

export type PlanOrProgram =
  | { readonly kind: 'plan'; readonly plan: LoadedPlan }
  | ({ readonly kind: 'program' } & InputText);

/** `name` is a file, the folder of a saved run, or `latest` for the most recently saved run. */
export async function readPlanOrProgram(
  name: string,
  replication: ReplicationFlags,
  use: PlanUse = 'trusted',
): Promise<Result<PlanOrProgram, Failure>> {
  const file = planFile(name);
  if (file === null) {
    return err(inputError(commandMessages.report('CF0015', undefined, { folder: runsFolder })));
  }
  const text = await readText(file);
  if (text.kind === 'err') return text;
  const { source } = text.value;
  const isJson = file.endsWith('.json') || /^\s*[{[]/.test(source.text);
  if (!isJson) {
    const linked = await withImports(text.value, replication);
    if (linked.kind === 'err') return linked;
    return ok({ kind: 'program', ...linked.value });
  }
  const flag = replicationWords(replication).join(' ');
  if (flag !== '') {
    const parameters = { file: name, what: 'replication', flag };
    return err(inputError(commandMessages.report('CF0018', undefined, parameters)));
  }
  const document = readPlan(source.text, source.name);
  if (document.kind === 'err') return err(inputError(...document.error));
  const plan = loadPlan(document.value, source.name, use);
  return plan.kind === 'ok' ? ok({ kind: 'plan', plan: plan.value }) : err(loadFailure(plan.error));
}

/** Reads a plan and rejects a program. `command` appears in the error. */
export async function readPlanOnly(
  name: string,
  command: string,
  replication: ReplicationFlags,
): Promise<Result<LoadedPlan, Failure>> {
  const read = await readPlanOrProgram(name, replication);
  if (read.kind === 'err') return read;
  if (read.value.kind === 'plan') return ok(read.value.plan);
  return err(inputError(commandMessages.report('CF0009', undefined, { file: name, command })));
}

/** Resolves a name to a file. Returns null for `latest` if no run was saved. */
function planFile(name: string): string | null {
  if (name === 'latest') return latestPlan() ?? (exists(name) ? name : null);
  // `FOLDER/latest` is the newest run that is saved in that folder.
  const newest = basename(name) === 'latest' && !exists(name) ? latestPlan(dirname(name)) : null;
  if (newest !== null) return newest;
  const inside = join(name, 'plan.json');
  return isDirectory(name) && exists(inside) ? inside : name;
}
