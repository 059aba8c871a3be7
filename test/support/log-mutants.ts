/** Checks logs and their mutants against the contract, as `verify` does without flags. */

import { at } from '../../src/base/assert.ts';
import type { Source } from '../../src/base/source.ts';
import { defaultScope } from '../../src/engine/verify/model/scope.ts';
import type { RandomTask } from '../../src/engine/verify/random/random-run.ts';
import { randomTasks, runTask } from '../../src/engine/verify/random/random-testing.ts';
import { defaultVerifyOptions } from '../../src/engine/verify/verify.ts';
import type { Program } from '../../src/language/ir/program.ts';
import { contractOf, loadProgram } from '../../src/language/syntax/load.ts';
import { readImport } from './protocols.ts';

export type Change = readonly [from: string, to: string];

/** Applies the changes. Throws unless each `from` occurs exactly once. */
export function mutated(source: Source, changes: readonly Change[]): Source {
  const text = changes.reduce((changed, [from, to]) => {
    const parts = changed.split(from);
    if (parts.length !== 2) throw new Error(`${parts.length - 1} occurrences of \`${from}\``);
    return parts.join(to);
  }, source.text);
  return { ...source, text };
}

/** Returns the contract program of the first log that a file declares. */
export function contractProgramOf(source: Source): Program {
  const loaded = loadProgram(source, { readImport });
  if (loaded.kind === 'err') throw new Error(loaded.error.map(({ message }) => message).join('\n'));
  return contractOf(loaded.value, at(loaded.value.declaredLogs, 0)).program;
}

/** Removes the log's own invariants and keys, so that only a law of the contract can refute it. */
export function withLawsOnly(program: Program): Program {
  const laws = 'agreement skipAgreement validity retention progress noHoles catchUp'.split(' ');
  const keyless = <T>(table: T): T => ({ ...table, dependencies: [] });
  return {
    ...program,
    roles: program.roles.map((role) => ({ ...role, relations: role.relations.map(keyless) })),
    channels: program.channels.map(keyless),
    invariants: program.invariants.filter(({ name }) => laws.includes(name)),
  };
}

/** Crashes and restarts rank alike, so that their runs alternate. */
function harshness({ run }: RandomTask): number {
  return Math.min(run.faults.length, 4);
}

/**
 * Runs the random tests of `verify`, those with the most faults first, and without shrinking.
 * Returns the first finding, as in `invariant agreement (checked, seed 4)`, or null.
 */
export function firstViolation(
  program: Program,
  seeds: number = defaultVerifyOptions.seeds,
): string | null {
  const subject = { original: program, plan: program, functions: {}, scope: defaultScope };
  // The `checked` runs of a program check all that its `assumed` runs do.
  const tasks = randomTasks(program, { ...defaultVerifyOptions, seeds })
    .filter(({ kind }) => kind !== 'assumed')
    .sort((a, b) => harshness(b) - harshness(a));
  for (const task of tasks) {
    const { finding } = runTask(subject, task);
    if (finding !== null) return `${finding.what} (${task.kind}, seed ${task.run.seed})`;
  }
  return null;
}
