/** Reads the text of a program, with its options and the files that it imports. */

import { err, ok, type Result } from '../../../base/result.ts';
import type { Source } from '../../../base/source.ts';
import { linkImports } from '../../../language/syntax/link.ts';
import { withReplication } from '../../../language/syntax/services.ts';
import { importsBeside } from '../../api/import-files.ts';
import { type Failure, inputError, sourceError } from '../failure.ts';
import { commandMessages } from '../messages.ts';
import { type ReplicationFlags, readReplication } from '../options/replication.ts';
import { type InputText, readText } from './files.ts';

/** Reads a program with the files that it imports. `command` appears in errors. */
export async function readProgramText(
  name: string,
  command: string,
  replication: ReplicationFlags,
): Promise<Result<InputText, Failure>> {
  const text = await readProgramFile(name, command);
  return text.kind === 'err' ? text : withImports(text.value, replication);
}

/** Appends the options and the imported files to a program's text. Later steps read no files. */
export async function withImports(
  text: InputText,
  replication: ReplicationFlags,
): Promise<Result<InputText, Failure>> {
  const path = text.path ?? '.';
  const options = readReplication(replication, path);
  if (options.kind === 'err') return err(inputError(...options.error));
  const main = path.endsWith('.ts') ? await programOfClass(text.source, path) : ok(text.source);
  if (main.kind === 'err') return main;
  const source = withReplication(main.value, options.value);
  const linked = linkImports(source, importsBeside(path));
  if (linked.kind === 'err') return err(sourceError(linked.error, source));
  return ok({ ...text, source: linked.value });
}

/** The TypeScript compiler takes long to load, so only a class loads it. */
async function programOfClass(source: Source, path: string): Promise<Result<Source, Failure>> {
  const { compileClass } = await import('../../../frontends/class/compile.ts');
  const compiled = await compileClass(source, path);
  return compiled.kind === 'ok' ? compiled : err(sourceError(compiled.error, source));
}

/** Like `readText`, but rejects JSON documents such as plans. `command` appears in the error. */
export async function readProgramFile(
  name: string,
  command: string,
): Promise<Result<InputText, Failure>> {
  const text = await readText(name);
  if (text.kind === 'err' || !isDocument(text.value.source.text)) return text;
  return err(inputError(commandMessages.report('CF0020', undefined, { file: name, command })));
}

/** Detects a JSON object. No program begins with a brace. */
function isDocument(text: string): boolean {
  return /^\uFEFF?\s*\{\s*"/.test(text);
}
