/** Provides the binary of `--engine dfir` to the commands that run a program. */

import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, parse, resolve } from 'node:path';
import { defined } from '../../../base/assert.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import type { Source } from '../../../base/source.ts';
import type { Program } from '../../../language/ir/program.ts';
import { hasExterns, hasJavaScript } from '../../../language/ir/schema.ts';
import { buildEngine } from '../../../service/dfir/build.ts';
import { dfirMessages } from '../../../service/dfir/messages.ts';
import type { DeploymentOptions } from '../../../service/runtime/supervisor/deployment-options.ts';
import type { Context } from '../context.ts';
import { EXIT } from '../exit-status.ts';
import { type Failure, inputError } from '../failure.ts';
import type { Engine } from '../options/engine.ts';
import { exists, isDirectory } from './files.ts';

/** Returns the folder in which builds are cached. */
export function engineCache(): string {
  const { COMPART_CACHE, XDG_CACHE_HOME } = process.env;
  const userCache = XDG_CACHE_HOME || join(homedir(), '.cache');
  return resolve(COMPART_CACHE || join(userCache, 'compart'), 'dfir');
}

/**
 * Reads the Rust implementation of the `extern` functions: the `.rs` file beside the module that
 * `--functions` names. Returns undefined if the program has no such function.
 */
export function readExterns(
  program: Program,
  functionsFile: string | null | undefined,
): Result<Source | undefined, Failure> {
  if (!hasExterns(program)) return ok(undefined);
  if (hasJavaScript(program)) return err(inputError(dfirMessages.report('CF0075', undefined, {})));
  const module = functionsFile == null ? null : parse(functionsFile);
  const file = module && join(module.dir, `${module.name}.rs`);
  if (file !== null && exists(file) && !isDirectory(file))
    return ok({ name: file, text: readFileSync(file, 'utf8') });
  const names = program.functions.flatMap(({ name, body }) => (body === null ? [name] : []));
  return err(inputError(dfirMessages.report('CF0072', undefined, { names, file })));
}

/** Returns the path of the program's binary. It announces a build on stderr. */
export async function obtainEngine(
  { terminal }: Context,
  program: Program,
  functionsFile: string | null | undefined,
): Promise<Result<string, Failure>> {
  const externs = readExterns(program, functionsFile);
  if (externs.kind === 'err') return externs;
  const cache = engineCache();
  const built = await buildEngine(program, {
    cache,
    externs: externs.value,
    onBuild: (isCold) => {
      const note = isCold ? '; the first build takes several minutes' : '';
      terminal.err.write(`building ${program.name} with cargo, cached in ${cache}${note}\n`);
    },
  });
  if (built.kind === 'ok') return ok(built.value.binary);
  const { diagnostic, isInput } = built.error;
  return err({ ...inputError(diagnostic), status: isInput ? EXIT.input : EXIT.environment });
}

/** Builds what it takes to run all nodes of these programs on an engine. */
export async function obtainBinaries(
  context: Context,
  engine: Engine,
  programs: readonly Program[],
  functionsFile: string | null,
): Promise<Result<DeploymentOptions['binaryOf'], Failure>> {
  if (engine === 'node') return ok(() => null);
  const binaries = new Map<Program, string>();
  for (const program of programs) {
    const binary = await obtainEngine(context, program, functionsFile);
    if (binary.kind === 'err') return binary;
    binaries.set(program, binary.value);
  }
  return ok((program) => defined(binaries.get(program), 'each program was built'));
}
