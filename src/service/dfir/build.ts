/**
 * Builds the DFIR engine of a program with cargo, and caches the binary.
 *
 * All builds share one target folder, so the dependencies are compiled once. Every entry of the
 * cache is named after the hash of its contents and appears by a rename, so concurrent builds are
 * safe and an interrupted one leaves nothing that a later one would trust.
 */

import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { sha256 } from '../../base/digest.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Source } from '../../base/source.ts';
import type { Program } from '../../language/ir/program.ts';
import { makeFolder } from '../runtime/make-folder.ts';
import { crateFiles, lockFile } from './crate-files.ts';
import { manifestOf } from './manifest.ts';
import { dfirMessages } from './messages.ts';
import {
  cargoManifest,
  externsPath,
  type Files,
  generateSources,
  rustVersionMin,
} from './project.ts';

export interface BuildOptions {
  /** The folder of the cache. It is created if it is missing. */
  readonly cache: string;
  /** The Rust implementation of the `extern` functions, if the program has any. */
  readonly externs?: Source | undefined;
  /** Called before cargo starts. `isCold` is true if it must compile the dependencies too. */
  readonly onBuild?: (isCold: boolean) => void;
  /** False trades the speed of the binary for a shorter build. The default is true. */
  readonly isOptimized?: boolean;
}

export interface BuildFailure {
  /** True if the cause is the user's `externs`, and false if it is the environment. */
  readonly isInput: boolean;
  readonly diagnostic: Diagnostic;
}

export type Built = Result<{ readonly binary: string }, BuildFailure>;

/** Returns the path of a binary that runs any node of the program under a supervisor. */
export function buildEngine(program: Program, options: BuildOptions): Promise<Built> {
  const manifest = manifestOf(program);
  const sources = generateSources(program, { manifest, externs: options.externs?.text });
  return buildSources(sources, options);
}

/** Builds a project with these generated files. */
export async function buildSources(sources: Files, options: BuildOptions): Promise<Built> {
  const { cache, isOptimized = true } = options;
  const crates = crateFiles();
  const cratesName = `crates-${digestOf(crates)}`;
  const manifestOfCargo = (binary: string): string =>
    cargoManifest(binary, `../${cratesName}`, isOptimized);
  const files = new Map([
    ...sources,
    ['Cargo.lock', lockFile()],
    ['Cargo.toml', manifestOfCargo('')],
  ]);
  const name = `node_${digestOf(files)}`;
  const binary = join(cache, 'bin', name);
  if (existsSync(binary)) return ok({ binary });
  const versionError = await cargo(['--version'], '.');
  if (versionError !== null) {
    return failure(dfirMessages.report('CF0070', undefined, { version: rustVersionMin }));
  }
  const project = join(cache, name);
  const target = join(cache, 'target');
  try {
    makeFolder(dirname(binary));
    writeOnce(join(cache, cratesName), crates);
    // The name is a digest of the files, so it could not be part of them until now.
    files.set('Cargo.toml', manifestOfCargo(name));
    writeOnce(project, files);
    const isCold = readdirSync(dirname(binary)).length === 0;
    options.onBuild?.(isCold);
    const args = ['build', '--release', '--locked', '--quiet', '--target-dir', target];
    const output = await cargo(args, project);
    // Another process may have built the same binary, and removed the project, in the meantime.
    if (existsSync(binary)) return ok({ binary });
    if (output !== null) return buildFailure(output, project, options.externs);
    renameSync(join(target, 'release', name), binary);
    for (const path of [project, ...filesOfBuild(target, name)])
      rmSync(path, { recursive: true, force: true });
    return ok({ binary });
  } catch (thrown) {
    if (!(thrown instanceof Error && 'syscall' in thrown)) throw thrown;
    if (existsSync(binary)) return ok({ binary });
    return failure(
      dfirMessages.report('CF0074', undefined, { folder: cache, problem: thrown.message }),
    );
  }
}

function digestOf(files: Files): string {
  return sha256(JSON.stringify([...files])).slice(0, 16);
}

function failure(diagnostic: Diagnostic): Built {
  return err({ isInput: false, diagnostic });
}

/** Creates the folder with these files, unless it exists. */
function writeOnce(folder: string, files: Files): void {
  if (existsSync(folder)) return;
  const draft = mkdtempSync(`${folder}.`);
  try {
    for (const [path, text] of files) {
      makeFolder(dirname(join(draft, path)));
      writeFileSync(join(draft, path), text);
    }
    renameSync(draft, folder);
  } catch (thrown) {
    rmSync(draft, { recursive: true, force: true });
    if (!existsSync(folder)) throw thrown;
  }
}

/** Returns the intermediate files of one binary, which no other build needs. */
function filesOfBuild(target: string, name: string): readonly string[] {
  return [join(target, 'release'), join(target, 'release/deps')].flatMap((folder) => {
    const files = readdirSync(folder).filter((file) => file.startsWith(name));
    return files.map((file) => join(folder, file));
  });
}

/** Runs cargo. Returns null if it succeeds, and its error output otherwise. */
function cargo(args: readonly string[], cwd: string): Promise<string | null> {
  return new Promise((resolve) => {
    execFile(
      'cargo',
      ['--color', 'never', ...args],
      { cwd, maxBuffer: 2 ** 28 },
      (error, _, stderr) => resolve(error === null ? null : stderr || error.message),
    );
  });
}

function buildFailure(text: string, project: string, externs: Source | undefined): Built {
  const lines = text.split('\n').filter((line) => line.trim() !== '');
  const firstError = lines.findIndex((line) => line.startsWith('error'));
  const first = Math.max(0, firstError);
  const output = lines.slice(first, first + 12);
  if (externs === undefined || !output.some((line) => line.includes(`--> ${externsPath}`))) {
    return failure(dfirMessages.report('CF0071', undefined, { project, output }));
  }
  const renamed = output.map((line) => line.replace(externsPath, externs.name));
  return err({
    isInput: true,
    diagnostic: dfirMessages.report('CF0073', undefined, { file: externs.name, output: renamed }),
  });
}
