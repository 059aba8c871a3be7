/** Runs an analysis on random programs, and has the model checker test each of its claims. */
import { staticVerdicts } from '../../../../src/language/analysis/consistency/verdicts.ts';
import type { Program } from '../../../../src/language/ir/program.ts';
import { loadProgram } from '../../../../src/language/syntax/load.ts';
import { modelCheck } from './oracle.ts';
import { type Family, type Sample, sampleOf } from './random-programs.ts';

export interface Subject extends Sample {
  readonly seed: number;
  readonly program: Program;
}

/** Yields the programs of the seeds below `seeds` that load. */
export function* subjectsOf(family: Family, seeds: number): Generator<Subject> {
  for (let seed = 0; seed < seeds; seed++) {
    const sample = sampleOf(family, seed);
    const loaded = loadProgram({ name: 'random.ir', text: sample.text });
    if (loaded.kind === 'ok') yield { ...sample, seed, program: loaded.value.program };
  }
}

/** Counts the results, such as `confluent holds`, and lists the contradicted programs. */
export function campaign(
  family: Family,
  seeds: number,
): { counts: Record<string, number>; contradicted: readonly string[] } {
  const counts: Record<string, number> = {};
  const contradicted: string[] = [];
  for (const subject of subjectsOf(family, seeds)) {
    const claim = staticVerdicts(subject.program)[0]?.consistency ?? 'unknown';
    const result =
      claim === 'unknown' ? claim : `${claim} ${modelCheck(subject.program, subject, claim)}`;
    counts[result] = (counts[result] ?? 0) + 1;
    if (result.endsWith('contradicted'))
      contradicted.push(`${family}, seed ${subject.seed}: ${result}\n${subject.text}`);
  }
  return { counts, contradicted };
}
