/** Applies a mutant to a copy of the project and runs the test that should kill it. */
import { spawn } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { root } from '../../../support/files.ts';
import type { Mutant } from './mutants.ts';

export interface ProjectCopy {
  readonly folder: string;
  readonly remove: () => void;
}

const parts = ['src', 'rules', 'cost-models', 'protocols', 'scripts', 'test', 'bench'];
const files = ['package.json', 'tsconfig.json', 'vitest.config.ts'];

/** Copies the files that the runtime's tests need into a temporary folder. */
export function copyProject(): ProjectCopy {
  const folder = mkdtempSync(join(tmpdir(), 'compart-mutant-'));
  for (const part of [...parts, ...files]) {
    cpSync(join(root, part), join(folder, part), { recursive: true });
  }
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  return { folder, remove: () => rmSync(folder, { recursive: true, force: true }) };
}

/** Applies a mutant to the text of its file. Throws if an edit does not match exactly once. */
export function applyMutant(text: string, mutant: Mutant): string {
  return mutant.edits.reduce((mutated, { from, to }) => {
    if (mutated.split(from).length !== 2)
      throw new Error(`${mutant.file} does not contain exactly once: ${from}`);
    return mutated.replace(from, () => to);
  }, text);
}

export type Verdict =
  /** `by` holds the names of the tests that failed. */
  | { readonly kind: 'caught'; readonly by: readonly string[] }
  | { readonly kind: 'survived'; readonly ran: number }
  /** No test ran, for example because the mutant does not compile. */
  | { readonly kind: 'broken'; readonly text: string };

/**
 * Runs the killing test of a mutant in the copy: with the mutant if `isMutated`, and on the
 * original code otherwise.
 */
export async function runKillingTest(
  copy: ProjectCopy,
  mutant: Mutant,
  isMutated: boolean,
): Promise<Verdict> {
  const file = join(copy.folder, mutant.file);
  const text = readFileSync(file, 'utf8');
  if (isMutated) writeFileSync(file, applyMutant(text, mutant));
  try {
    return await runTest(copy, mutant);
  } finally {
    writeFileSync(file, text);
  }
}

interface Report {
  readonly testResults: readonly {
    readonly message: string;
    readonly assertionResults: readonly {
      readonly fullName: string;
      readonly status: string;
    }[];
  }[];
}

/** Returns the pattern that selects the killing test of a mutant by its full name. */
export function testPattern({ test }: Mutant): RegExp {
  return new RegExp(test.replaceAll(/[.*+?^${}()|[\]\\]/g, '\\$&').replace(/^ /, '^'));
}

/**
 * Returns the full names of the tests in each file, without running them. Vitest collects the
 * files, so the names of parameterized tests are expanded.
 */
export async function listTests(
  { folder }: ProjectCopy,
  testFiles: readonly string[],
): Promise<ReadonlyMap<string, readonly string[]>> {
  const output = join(folder, 'tests.json');
  const stderr = await vitest(folder, ['list', ...testFiles, `--json=${output}`]);
  if (!existsSync(output)) throw new Error(`vitest did not list the tests: ${stderr}`);
  const tests: readonly { readonly name: string; readonly file: string }[] = JSON.parse(
    readFileSync(output, 'utf8'),
  );
  const namesIn = (testFile: string): readonly string[] =>
    tests
      .filter(({ file }) => relative(realpathSync(folder), file) === testFile)
      .map(({ name }) => name.replaceAll(' > ', ' '));
  return new Map(testFiles.map((testFile) => [testFile, namesIn(testFile)]));
}

/** Runs vitest over all tiers in `folder`, and resolves to its standard error. */
async function vitest(folder: string, args: readonly string[]): Promise<string> {
  const argv = ['node_modules/vitest/vitest.mjs', ...args, '--mode', 'all'];
  const inherited = Object.entries(process.env).filter(([key]) => !key.startsWith('VITEST'));
  const child = spawn(process.execPath, argv, {
    cwd: folder,
    env: { ...Object.fromEntries(inherited), TEST: undefined, NODE_ENV: undefined },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let stderr = '';
  child.stderr.on('data', (bytes) => {
    stderr += bytes;
  });
  await new Promise((resolve) => child.on('close', resolve));
  return stderr;
}

async function runTest({ folder }: ProjectCopy, mutant: Mutant): Promise<Verdict> {
  const report = join(folder, 'report.json');
  rmSync(report, { force: true });
  const flags = ['-t', testPattern(mutant).source, '--reporter=json', `--outputFile=${report}`];
  const stderr = await vitest(folder, ['run', mutant.testFile, ...flags]);
  let read: Report;
  try {
    read = JSON.parse(readFileSync(report, 'utf8'));
  } catch {
    return { kind: 'broken', text: stderr };
  }
  const tests = read.testResults.flatMap(({ assertionResults }) => assertionResults);
  const ran = tests.filter(({ status }) => status === 'passed' || status === 'failed');
  const by = ran.filter(({ status }) => status === 'failed').map(({ fullName }) => fullName);
  if (by.length > 0) return { kind: 'caught', by };
  if (ran.length > 0) return { kind: 'survived', ran: ran.length };
  return { kind: 'broken', text: read.testResults.map(({ message }) => message).join('\n') };
}
