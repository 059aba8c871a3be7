/** Checks SMT-LIB scripts again with the native z3 and cvc5. */

import { spawnSync } from 'node:child_process';
import { expect } from 'vitest';
import { type QueryResult, smtFile } from '../../src/smt/query-file.ts';

/** The time per query after which a strategy answers `unknown`. */
const queryMs = 20_000;

/**
 * The options of each solver, in the order in which they are tried. Each of cvc5's heuristics for
 * quantifiers diverges on some queries that another decides in seconds.
 */
const strategies: Readonly<Record<string, readonly (readonly string[])[]>> = {
  z3: [['-in', '-smt2', `-t:${3 * queryMs}`]],
  cvc5: [['--enum-inst', '--no-cbqi'], ['--mbqi'], ['--enum-inst']].map((heuristics, attempt) => [
    '--incremental',
    '--lang=smt2',
    `--tlimit-per=${queryMs * 2 ** attempt}`,
    ...heuristics,
  ]),
};

/** Returns a solver's answer to each script: `sat`, `unsat` or `unknown`. */
export function nativeAnswers(command: string, scripts: readonly string[]): readonly string[] {
  const answers = new Map<string, string>();
  for (const options of strategies[command] ?? []) {
    const open = scripts.filter((script) => (answers.get(script) ?? 'unknown') === 'unknown');
    if (open.length === 0) break;
    // Starting a process costs more than most queries.
    const input = open.join('(reset)\n');
    const { stdout, error } = spawnSync(command, options, { input, encoding: 'utf8' });
    expect(error, `${command} must be installed`).toBeUndefined();
    const lines = stdout.trimEnd().split('\n');
    expect(lines, `${command} answers once per query`).toHaveLength(open.length);
    for (const [index, script] of open.entries()) answers.set(script, lines[index] ?? 'unknown');
  }
  return scripts.map((script) => answers.get(script) ?? 'unknown');
}

/** Asserts that both solvers give the answer that each script states in its `; expect:` line. */
export function expectAgreement(scripts: readonly string[]): void {
  expect(scripts.length).toBeGreaterThan(0);
  const titled = (answers: readonly (string | undefined)[]): readonly string[] =>
    answers.map((answer, index) => `${answer} ${scripts[index]?.split('\n', 1)[0]}`);
  const expected = scripts.map((script) => /^; expect: (.*)$/m.exec(script)?.[1]);
  for (const command of Object.keys(strategies)) {
    expect(titled(nativeAnswers(command, scripts)), command).toEqual(titled(expected));
  }
}

/** Returns the scripts of the obligations that were proved or refuted. */
export function decidedScripts(answered: readonly QueryResult[]): readonly string[] {
  return answered
    .filter(({ verdict }) => verdict.kind === 'proved' || verdict.kind === 'refuted')
    .map(smtFile);
}
