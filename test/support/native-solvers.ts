/** Checks SMT-LIB scripts again with the native z3 and cvc5. */

import { spawnSync } from 'node:child_process';
import { expect } from 'vitest';
import { type QueryResult, smtFile } from '../../src/proof/smt/query-file.ts';

/** The time per query after which a strategy answers `unknown`. */
const queryMs = 3_000;

/** The share of the queries that a solver may leave undecided. Quantifiers make that unavoidable. */
const undecidedShareMax = 0.15;

/**
 * The options of each solver, in the order in which they are tried. Each of cvc5's heuristics for
 * quantifiers diverges on some queries that another decides in seconds.
 */
const strategies: Readonly<Record<string, readonly (readonly string[])[]>> = {
  z3: [['-in', '-smt2', `-t:${5 * queryMs}`]],
  cvc5: [['--enum-inst', '--no-cbqi'], ['--mbqi'], ['--enum-inst']].map((heuristics) => [
    '--incremental',
    '--lang=smt2',
    `--tlimit-per=${queryMs}`,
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

/**
 * Asserts that neither solver contradicts the answer that a script states in its `; expect:` line,
 * and that each decides most scripts. Prints how many it leaves undecided.
 */
export function expectAgreement(scripts: readonly string[]): void {
  expect(scripts.length).toBeGreaterThan(0);
  for (const command of Object.keys(strategies)) {
    const answers = nativeAnswers(command, scripts);
    const titlesOf = (isListed: (answer: string, script: string) => boolean): readonly string[] =>
      scripts
        .filter((script, index) => isListed(answers[index] ?? 'unknown', script))
        .flatMap((script) => script.split('\n', 1));
    const contradicted = titlesOf(
      (answer, script) => answer !== 'unknown' && answer !== /^; expect: (.*)$/m.exec(script)?.[1],
    );
    expect(contradicted, command).toEqual([]);
    const undecided = titlesOf((answer) => answer === 'unknown');
    process.stdout.write(`${command} left ${undecided.length} of ${scripts.length} undecided\n`);
    expect(undecided.length, undecided.join('\n')).toBeLessThanOrEqual(
      undecidedShareMax * scripts.length,
    );
  }
}

/** Returns the scripts of the obligations that were proved or refuted. */
export function decidedScripts(answered: readonly QueryResult[]): readonly string[] {
  return answered
    .filter(({ verdict }) => verdict.kind === 'proved' || verdict.kind === 'refuted')
    .map(smtFile);
}
