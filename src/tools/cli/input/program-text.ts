/** Reads the text of a program, with its options and the files that it imports. */

import { defined } from '../../../base/assert.ts';
import { memoized } from '../../../base/memoized.ts';
import { err, map, ok, type Result } from '../../../base/result.ts';
import { withReplication } from '../../../language/syntax/services.ts';
import { importsBeside } from '../../api/import-files.ts';
import { linkProgram } from '../../api/templates.ts';
import { type Failure, inputError, sourceError } from '../failure.ts';
import { commandMessages } from '../messages.ts';
import {
  type Replication,
  type ReplicationFlags,
  readReplication,
} from '../options/replication.ts';
import { type InputText, type ProgramText, readText } from './files.ts';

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
  const whole = await withOptions(text, replication);
  const needsLog = Number(replication.tolerate) !== 0 || replication.log !== undefined;
  if (whole.kind === 'err' || needsLog) return whole;
  const plain = await withOptions(text, { ...replication, tolerate: undefined });
  return map(plain, (unreplicated) => ({ ...whole.value, unreplicated }));
}

async function withOptions(
  text: InputText,
  replication: ReplicationFlags,
): Promise<Result<InputText, Failure>> {
  const path = text.path ?? '.';
  const options = readReplication(replication, path);
  if (options.kind === 'err') return err(inputError(...options.error));
  const isClass = path.endsWith('.ts');
  const main = isClass
    ? await programOfClass(text, options.value)
    : ok({ source: withReplication(text.source, options.value) });
  if (main.kind === 'err') return main;
  const linked = link(main.value, path);
  if (linked.kind === 'err') return linked;
  const whole = { ...text, ...linked.value };
  const { consistency, set } = options.value;
  if (isClass || consistency === null) return ok(whole);
  return (await import('./consistency.ts')).withConsistency(whole, consistency, set);
}

function link(text: ProgramText, path: string): Result<ProgramText, Failure> {
  const source = linkProgram(text.source, importsBeside(path));
  if (source.kind === 'err') return err(sourceError(source.error, text.source));
  const linked = { ...text, source: source.value };
  if (text.fallback === undefined) return ok(linked);
  return map(link(text.fallback, path), (fallback) => ({ ...linked, fallback }));
}

/** The TypeScript compiler takes long to load, so only a class loads it. */
const compiledClass = memoized(async ({ source, path }: InputText) => {
  const { compileClass } = await import('../../../frontends/class/compile.ts');
  return compileClass(source, defined(path, 'a class is read from a file'));
});

async function programOfClass(
  text: InputText,
  options: Replication,
): Promise<Result<ProgramText, Failure>> {
  const { source } = text;
  const compiled = await compiledClass(text);
  if (compiled.kind === 'err') return err(sourceError(compiled.error, source));
  const { role } = compiled.value;
  if (options.consistency !== 'convergent') {
    const guarantee = 'linearizable: the calls of a key run one after the other';
    return ok({
      source: withReplication(role, options),
      ...(options.consistency && { guarantee }),
    });
  }
  const { convergentProgram } = await import('../../../frontends/class/convergent.ts');
  const { withSolver } = await import('../../api/with-solver.ts');
  const tolerate = options.tolerate ?? 1;
  const lifted = await withSolver((solver) =>
    convergentProgram(source, compiled.value, tolerate + 1, solver),
  );
  const withLog = (reason: string): ProgramText => ({
    source: withReplication(role, { ...options, tolerate }),
    guarantee: `linearizable, with a log. ${reason}`,
  });
  if (lifted.kind === 'err') return ok(withLog(lifted.error));
  return ok({
    source: { ...role, text: lifted.value.text },
    guarantee: `convergent, without coordination. ${lifted.value.claim}`,
    fallback: withLog(
      'The lifted class misses a requirement, because its keys cannot be partitioned.',
    ),
  });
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
