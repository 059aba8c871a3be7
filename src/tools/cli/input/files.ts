/** Finds, reads and writes the files named on the command line. Expected failures are returned. */

import {
  accessSync,
  constants,
  readdirSync,
  realpathSync,
  renameSync,
  rmSync,
  type Stats,
  statSync,
  writeFileSync,
} from 'node:fs';
import { readFile } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { err, ok, type Result } from '../../../base/result.ts';
import type { Source } from '../../../base/source.ts';
import { attempt } from '../../api/import-files.ts';
import { shippedFolders } from '../../api/shipped-folder.ts';
import { EXIT } from '../exit-status.ts';
import { type Failure, inputError } from '../failure.ts';
import { commandMessages } from '../messages.ts';
import { describeSystemError } from '../system-error.ts';
import { wrap } from '../terminal/layout.ts';
import type { Terminal } from '../terminal/terminal.ts';

/** A program, as the flags have shaped it. */
export interface ProgramText {
  readonly source: Source;
  /** One sentence on how the program meets `--consistency`, if that is given. */
  readonly guarantee?: string;
  /** Of a lifted class: the same class over a log, which can be partitioned. */
  readonly fallback?: ProgramText;
  /** With `--tolerate 0`: the program as it is written, which tolerates no less. */
  readonly unreplicated?: ProgramText;
}

export interface InputText extends ProgramText {
  /** The path that was read, or null for stdin. */
  readonly path: string | null;
  /** True if the name resolved to a shipped protocol. */
  readonly isShipped: boolean;
}

/**
 * Reads a UTF-8 file, or stdin for `-`. A bare name is looked up in the working directory and then
 * among the shipped protocols.
 */
export async function readText(name: string): Promise<Result<InputText, Failure>> {
  if (name === '-') return readStdin();
  const path = locate(name);
  if (path === null) {
    const notFound = commandMessages.report('CF0001', undefined, {
      file: name,
      candidates: candidateFiles(name),
    });
    return err(inputError(notFound));
  }
  if (isDirectory(path))
    return err(inputError(commandMessages.report('CF0002', undefined, { file: name })));
  let bytes: Buffer;
  try {
    bytes = await readFile(path);
  } catch (thrown) {
    const problem = describeSystemError(thrown);
    return err(inputError(commandMessages.report('CF0003', undefined, { file: name, problem })));
  }
  const isShipped = path !== name;
  return decoded(bytes, { name, path, isShipped });
}

/** Resolves a name to an existing path, or returns null. */
export function locate(name: string): string | null {
  if (exists(name)) return name;
  return basename(name) === name ? shippedPath(name) : null;
}

/** Returns the path of the shipped program with this file name, or null. */
function shippedPath(name: string): string | null {
  const paths = shippedFolders.map((folder) => join(folder, name));
  return paths.find((path) => exists(path) && !isDirectory(path)) ?? null;
}

/** Lists spelling suggestions for `name`: the files in its folder and the shipped protocols. */
export function candidateFiles(name: string): readonly string[] {
  const folder = dirname(name);
  const here = namesIn(folder).map((file) => (folder === '.' ? file : join(folder, file)));
  return [...here, ...shippedNames()];
}

export function shippedNames(): readonly string[] {
  return shippedFolders.flatMap(namesIn).filter((file) => file.endsWith('.ir'));
}

async function readStdin(): Promise<Result<InputText, Failure>> {
  const chunks: Buffer[] = [];
  for await (const chunk of process.stdin) chunks.push(Buffer.from(chunk));
  return decoded(Buffer.concat(chunks), { name: '<stdin>', path: null, isShipped: false });
}

interface Origin {
  readonly name: string;
  readonly path: string | null;
  readonly isShipped: boolean;
}

function decoded(bytes: Buffer, { name, path, isShipped }: Origin): Result<InputText, Failure> {
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(bytes);
    return ok({ source: { name, text }, path, isShipped });
  } catch {
    return err(inputError(commandMessages.report('CF0004', undefined, { file: name })));
  }
}

/**
 * Writes a file through a temporary file and a rename, so that readers never see partial content
 * and a failure keeps the old file. Pipes and devices are written to directly. For a symbolic link,
 * the target is replaced.
 */
export function writeAtomically(path: string, text: string): Result<void, Failure> {
  const old = statOrNull(path);
  let temporary: string | null = null;
  try {
    if (old !== null && !old.isFile()) {
      writeFileSync(path, text);
      return ok(undefined);
    }
    if (old !== null) accessSync(path, constants.W_OK);
    const target = old === null ? path : realpathSync(path);
    temporary = join(dirname(target), `.${basename(target)}.${process.pid}.tmp`);
    writeFileSync(temporary, text, old === null ? {} : { mode: old.mode });
    renameSync(temporary, target);
    return ok(undefined);
  } catch (thrown) {
    if (temporary !== null) rmSync(temporary, { force: true });
    return err(writeFailure(path, thrown));
  }
}

/**
 * Checks that a file could be written, so that a long job fails before it starts. It must not be one
 * of the command's `inputs`.
 */
export function checkWritable(path: string, ...inputs: readonly string[]): Result<void, Failure> {
  try {
    const old = statOrNull(path);
    const isSameFile = (input: string) =>
      exists(input) && realpathSync(input) === realpathSync(path);
    if (old?.isFile() && inputs.some(isSameFile)) {
      return cannotWrite(path, 'it is an input of this command; choose another name');
    }
    if (old?.isDirectory() === true) {
      return err(inputError(commandMessages.report('CF0002', undefined, { file: path })));
    }
    if (old !== null) {
      accessSync(path, constants.W_OK);
      if (!old.isFile()) return ok(undefined);
    }
    const folder = dirname(old === null ? path : realpathSync(path));
    if (!exists(folder)) return cannotWrite(path, `there is no folder ${folder}`);
    if (!isDirectory(folder)) return cannotWrite(path, `${folder} is not a directory`);
    accessSync(folder, constants.W_OK);
    return ok(undefined);
  } catch (thrown) {
    return err(writeFailure(path, thrown));
  }
}

/** Checks that a folder exists or could be created, and is writable. Creates nothing. */
export function checkWritableFolder(folder: string): Result<void, Failure> {
  let nearest = resolve(folder);
  while (!exists(nearest) && dirname(nearest) !== nearest) nearest = dirname(nearest);
  if (!isDirectory(nearest)) return cannotWrite(folder, `${nearest} is not a directory`);
  try {
    accessSync(nearest, constants.W_OK);
    return ok(undefined);
  } catch (thrown) {
    return err(writeFailure(folder, thrown));
  }
}

function cannotWrite(file: string, problem: string): Result<never, Failure> {
  return err(inputError(commandMessages.report('CF0007', undefined, { file, problem })));
}

/** Converts a write error. A bad path is an input error; anything else blames the environment. */
export function writeFailure(path: string, thrown: unknown): Failure {
  const report = commandMessages.report('CF0007', undefined, {
    file: path,
    problem: describeSystemError(thrown),
  });
  const { code = '' } = thrown instanceof Error ? (thrown as NodeJS.ErrnoException) : {};
  const isInput = ['ENOENT', 'ENOTDIR', 'EISDIR', 'EEXIST', 'ENAMETOOLONG'].includes(code);
  return { ...inputError(report), status: isInput ? EXIT.input : EXIT.environment };
}

export function exists(path: string): boolean {
  return statOrNull(path) !== null;
}

export function isDirectory(path: string): boolean {
  return statOrNull(path)?.isDirectory() === true;
}

function statOrNull(path: string): Stats | null {
  return attempt(() => statSync(path)) ?? null;
}

function namesIn(folder: string): readonly string[] {
  return attempt(() => readdirSync(folder).sort()) ?? [];
}

export function noteShipped({ err }: Terminal, file: string): void {
  const text = `using the shipped ${shippedPath(file)}`;
  err.write(`${wrap(text, err.columns, 2).join('\n')}\n`);
}

export function noteGuarantee({ err }: Terminal, guarantee: string | undefined): void {
  if (guarantee !== undefined) err.write(`${wrap(guarantee, err.columns, 2).join('\n')}\n`);
}
