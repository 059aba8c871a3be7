/** `optimize emit PLAN|PROGRAM --format dfir`: writes a Cargo project (docs/reference/dfir.md). */

import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { invariant } from '../../../base/assert.ts';
import { counted } from '../../../base/counted.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import type { Source } from '../../../base/source.ts';
import { hasExterns, hasJavaScript } from '../../../language/ir/schema.ts';
import type { Checked } from '../../../language/syntax/load.ts';
import {
  type Described,
  externsPath,
  type Files,
  manifestPath,
  standaloneProject,
} from '../../../service/dfir/project.ts';
import { dnsLabel } from '../../../service/emit/deployment.ts';
import { makeFolder } from '../../../service/runtime/make-folder.ts';
import { type LoadedPlan, loadBounded, loadLawful } from '../../api/load.ts';
import type { Context } from '../context.ts';
import { EXIT, type ExitStatus } from '../exit-status.ts';
import { type Failure, inputError, loadFailure, reportFailure } from '../failure.ts';
import { readExterns } from '../input/dfir-engine.ts';
import { checkWritableFolder, noteShipped, writeFailure } from '../input/files.ts';
import { readPlanOrProgram } from '../input/read-plan.ts';
import { commandMessages } from '../messages.ts';
import { warnIfUncertified } from '../report/certificate.ts';
import { field, reportStream, textOf, verdictLines } from '../report/common.ts';

interface DfirFlags {
  readonly out?: string;
  readonly functions?: string;
}

/** Its presence shows that the generated files of a folder may be replaced. */
const marker = manifestPath;

/** The folders that hold only generated files. Stale files in them are removed. */
const generatedFolders = ['src/roles', 'crates'];

export async function emitDfir(
  context: Context,
  file: string,
  flags: DfirFlags,
): Promise<ExitStatus> {
  const report = await writeProject(context, file, flags);
  if (report.kind === 'err') return reportFailure(context.terminal, report.error, false);
  context.terminal.out.write(report.value);
  return EXIT.yes;
}

/** Loads the two texts of a plan again, for the places of their clauses. */
export function describePlan({ document, program, original }: LoadedPlan): Described {
  const { name, text, parameters } = document.program;
  const load = (source: Source, set: Readonly<Record<string, number>>): Checked => {
    const loaded = loadBounded(source, set);
    invariant(loaded.kind === 'ok', 'the plan has been loaded before');
    return loaded.value;
  };
  return {
    lineage: { program, original, steps: document.trace },
    checked: load({ name: `${dnsLabel(name)}.plan.ir`, text: document.ir }, {}),
    original: load({ name: `${name}.ir`, text }, parameters),
  };
}

async function readDescribed(
  { terminal, replication }: Context,
  file: string,
): Promise<Result<Described, Failure>> {
  const read = await readPlanOrProgram(file, replication);
  if (read.kind === 'err') return read;
  if (read.value.kind === 'plan') {
    warnIfUncertified(terminal, read.value.plan.document);
    return ok(describePlan(read.value.plan));
  }
  if (read.value.isShipped) noteShipped(terminal, file);
  const loaded = await loadLawful(read.value.source, {});
  if (loaded.kind === 'err') return err(loadFailure(loaded.error));
  const { program } = loaded.value;
  return ok({
    lineage: { program, original: program, steps: [] },
    checked: loaded.value,
    original: null,
  });
}

async function writeProject(
  context: Context,
  file: string,
  { out, functions }: DfirFlags,
): Promise<Result<string, Failure>> {
  if (out === undefined)
    return err(inputError(commandMessages.report('CF0040', undefined, { format: 'dfir' })));
  const described = await readDescribed(context, file);
  if (described.kind === 'err') return described;
  const { program, original } = described.value.lineage;
  const isDraft = functions === undefined && !hasJavaScript(program);
  const given = isDraft ? ok(undefined) : readExterns(program, functions);
  if (given.kind === 'err') return given;
  // The user fills in the draft, so a later run must keep it.
  const externsFile = join(out, externsPath);
  const externs =
    given.value?.text ?? (existsSync(externsFile) ? readFileSync(externsFile, 'utf8') : undefined);
  const binary = `${dnsLabel(original.name)}-node`;
  const written = writeFiles(out, standaloneProject(described.value, binary, externs));
  if (written.kind === 'err') return written;
  const stream = reportStream(context.terminal.out);
  const flows = counted(program.roles.filter(({ external }) => !external).length, 'DFIR flow');
  const next = [
    ...(hasExterns(program) && externs === undefined
      ? [`implement the extern functions in ${externsFile}`]
      : []),
    `cargo build --release --manifest-path ${join(out, 'Cargo.toml')}`,
    `${join(out, 'target/release', binary)} --help`,
  ];
  return ok(
    textOf([
      ...verdictLines('ok', 'good', `${out} is a Cargo project with ${flows}.`, stream),
      ...field('Flows', [join(out, 'src/roles/*/mod.rs')], Number.POSITIVE_INFINITY),
      ...field('Next', next, Number.POSITIVE_INFINITY),
    ]),
  );
}

function writeFiles(out: string, files: Files): Result<void, Failure> {
  const writable = checkWritableFolder(out);
  if (writable.kind === 'err') return writable;
  const foreign = [...generatedFolders, ...files.keys()]
    .map((path) => join(out, path))
    .find(existsSync);
  if (foreign !== undefined && !existsSync(join(out, marker))) {
    return err(inputError(commandMessages.report('CF0042', undefined, { file: foreign })));
  }
  try {
    for (const folder of generatedFolders)
      rmSync(join(out, folder), { recursive: true, force: true });
    // The marker comes first, so that an interrupted run can be repeated.
    for (const [path, text] of new Map([[marker, ''], ...files])) {
      makeFolder(dirname(join(out, path)));
      writeFileSync(join(out, path), text);
    }
    return ok(undefined);
  } catch (thrown) {
    return err(writeFailure(out, thrown));
  }
}
