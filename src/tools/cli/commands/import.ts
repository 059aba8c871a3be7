/** `optimize import FILE... --format DIALECT`: translates another dialect into a `.ir` program. */

import { readdirSync } from 'node:fs';
import { dirname, join, parse } from 'node:path';
import { groupBy } from '../../../base/collections.ts';
import { counted } from '../../../base/counted.ts';
import type { Diagnostic } from '../../../base/diagnostic.ts';
import { diagnosticsJson } from '../../../base/diagnostic-json.ts';
import { jsonText } from '../../../base/json-document.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import type { Source } from '../../../base/source.ts';
import { finish, type Imported } from '../../../frontends/import/finish.ts';
import { importers } from '../../../frontends/import/importers.ts';
import { readText as readIfPresent } from '../../api/import-files.ts';
import type { Context } from '../context.ts';
import { EXIT, type ExitStatus } from '../exit-status.ts';
import {
  errorDocument,
  type Failure,
  inputError,
  reportFailure,
  showDiagnostics,
} from '../failure.ts';
import { checkWritable, exists, isDirectory, readText, writeAtomically } from '../input/files.ts';
import { commandMessages } from '../messages.ts';
import { describeSystemError } from '../system-error.ts';
import { wrap } from '../terminal/layout.ts';
import type { Terminal } from '../terminal/terminal.ts';

export interface ImportFlags {
  readonly format: string;
  readonly wiring?: string;
  readonly out?: string;
  readonly json: boolean;
}

export async function importCommand(
  { terminal }: Context,
  names: readonly string[],
  flags: ImportFlags,
): Promise<ExitStatus> {
  const fail = (failure: Failure): ExitStatus => reportFailure(terminal, failure, flags.json);
  const importer = await importers.get(flags.format)?.();
  if (importer === undefined) {
    const unknown = { kind: 'dialect', name: flags.format, candidates: [...importers.keys()] };
    return fail(inputError(commandMessages.report('CF0006', undefined, unknown)));
  }
  const files = await readFiles(names, importer.extensions);
  if (files.kind === 'err') return fail(files.error);
  const wiringPath = flags.wiring ?? defaultWiringPath(names[0] ?? '-');
  const wiring = exists(wiringPath) ? await readText(wiringPath) : undefined;
  if (wiring?.kind === 'err') return fail(wiring.error);
  if (flags.out !== undefined) {
    const writable = checkWritable(flags.out, wiringPath, ...files.value.map(({ name }) => name));
    if (writable.kind === 'err') return fail(writable.error);
  }

  const translated = await importer.translate({
    files: files.value,
    wiring: wiring?.value.source,
    readBeside,
  });
  if (translated.kind === 'err') return refuse(terminal, translated.error, flags.json);
  if (translated.value.kind === 'draft') {
    const written = writeAtomically(wiringPath, translated.value.text);
    if (written.kind === 'err') return fail(written.error);
    return fail(inputError(commandMessages.report('CF0096', undefined, { file: wiringPath })));
  }
  if (flags.wiring !== undefined && wiring === undefined) {
    const missing = { file: flags.wiring, candidates: [] };
    return fail(inputError(commandMessages.report('CF0001', undefined, missing)));
  }
  const imported = finish(translated.value);
  if (imported.kind === 'err') return refuse(terminal, imported.error, flags.json);
  if (flags.out !== undefined) {
    const written = writeAtomically(flags.out, imported.value.text);
    if (written.kind === 'err') return fail(written.error);
  }
  report(terminal, imported.value, flags);
  return EXIT.yes;
}

/** `voting/` has the wiring file `voting/wiring.yaml`, and `kvs.rs` has `kvs.wiring.yaml`. */
function defaultWiringPath(input: string): string {
  if (input === '-') return 'wiring.yaml';
  if (isDirectory(input)) return join(input, 'wiring.yaml');
  const { dir, name } = parse(input);
  return join(dir, `${name}.wiring.yaml`);
}

function readBeside(file: Source, name: string): Source | undefined {
  const path = join(dirname(file.name), name);
  const text = readIfPresent(path);
  return text === undefined ? undefined : { name: path, text };
}

/**
 * Reads the named files. A folder stands for its files with one of the `extensions`, and a crate
 * for those of its `src`.
 */
async function readFiles(
  names: readonly string[],
  extensions: readonly string[],
): Promise<Result<readonly Source[], Failure>> {
  const sources: Source[] = [];
  for (const name of names) {
    const folder = isDirectory(join(name, 'src')) ? join(name, 'src') : name;
    const paths = isDirectory(name) ? filesIn(folder, extensions) : ok([name]);
    if (paths.kind === 'err') return paths;
    for (const path of paths.value) {
      const text = await readText(path);
      if (text.kind === 'err') return text;
      sources.push(text.value.source);
    }
  }
  return ok(sources);
}

function filesIn(
  folder: string,
  extensions: readonly string[],
): Result<readonly string[], Failure> {
  try {
    const paths = readdirSync(folder)
      .filter((name) => extensions.some((extension) => name.endsWith(extension)))
      .sort()
      .map((name) => join(folder, name));
    if (paths.length > 0) return ok(paths);
    return err(inputError(commandMessages.report('CF0095', undefined, { folder, extensions })));
  } catch (thrown) {
    const unreadable = { file: folder, problem: describeSystemError(thrown) };
    return err(inputError(commandMessages.report('CF0003', undefined, unreadable)));
  }
}

/** Groups diagnostics by file, because sorting and deduplication compare only offsets. */
function byFile(diagnostics: readonly Diagnostic[]): readonly (readonly Diagnostic[])[] {
  return [...groupBy(diagnostics, ({ source }) => source?.name).values()];
}

function show(terminal: Terminal, diagnostics: readonly Diagnostic[]): void {
  for (const group of byFile(diagnostics)) {
    showDiagnostics(terminal.err, group, group[0]?.source ?? null);
  }
}

function asJson(diagnostics: readonly Diagnostic[]): ReturnType<typeof diagnosticsJson> {
  return byFile(diagnostics).flatMap((group) => diagnosticsJson(group, undefined));
}

function refuse(terminal: Terminal, diagnostics: readonly Diagnostic[], json: boolean): ExitStatus {
  show(terminal, diagnostics);
  if (json) terminal.out.write(errorDocument(asJson(diagnostics)));
  return EXIT.input;
}

function report(
  terminal: Terminal,
  { text, program, warnings }: Imported,
  { out: file, json }: ImportFlags,
): void {
  const { out } = terminal;
  show(terminal, warnings);
  if (json) {
    const document = { schema: 'compart/import@1', ir: text, diagnostics: asJson(warnings) };
    out.write(jsonText(document));
  } else if (file === undefined) out.write(text);
  else {
    const sizes = [
      counted(program.roles.length, 'role'),
      counted(program.channels.length, 'channel'),
      counted(program.roles.flatMap((role) => role.clauses).length, 'clause'),
      counted(warnings.length, 'warning'),
    ];
    const lines = [
      `Wrote ${file}: ${sizes.join(', ')}`,
      `Next: optimize sim ${file} | optimize ${file}`,
    ];
    out.write(`${lines.flatMap((line) => wrap(line, out.columns, 2)).join('\n')}\n`);
  }
}
