/**
 * Counts proof obligations by how they were established.
 *
 * The kinds differ in strength, so reports never add them up to "proved". Z3 proves side conditions
 * and bounded models of the rules. Other side conditions are checked syntactically or only tested.
 * The step from side conditions to whole runs is proved on paper (docs/theory.md#what-is-proved).
 */

import { counted } from '../../base/counted.ts';
import type { ProofRecord } from '../../base/search-record.ts';

type Obligation = Pick<ProofRecord, 'kind' | 'verdict'>;

/** `open` counts refuted and undecided obligations. The other fields exclude them. */
export type Evidence = Readonly<Record<ProofRecord['kind'] | 'open', number>>;

/** A test cannot prove an obligation, so a tested one is open only if the test refuted it. */
export function isOpen({ kind, verdict }: Obligation): boolean {
  return kind === 'run' ? verdict === 'refuted' : verdict !== 'proved';
}

export function countEvidence(obligations: readonly Obligation[]): Evidence {
  const counts = { instance: 0, bounded: 0, syntactic: 0, argued: 0, run: 0, open: 0 };
  for (const each of obligations) counts[isOpen(each) ? 'open' : each.kind] += 1;
  return counts;
}

/** Describes each kind of evidence that occurs, one phrase per kind. */
export function evidenceTexts({
  instance,
  bounded,
  syntactic,
  argued,
  run,
  open,
}: Evidence): readonly string[] {
  const phrase = (count: number, noun: string, rest: string): readonly string[] =>
    count === 0 ? [] : [`${counted(count, noun)} ${rest}`];
  return [
    ...phrase(open, 'obligation', 'NOT proved'),
    ...phrase(instance, 'side condition', 'proved by Z3'),
    ...phrase(syntactic, 'side condition', 'checked syntactically'),
    ...phrase(run, 'side condition', 'tested by simulation, not proved'),
    ...phrase(bounded, 'bounded rule model', 'proved by Z3'),
    ...phrase(argued, 'step', 'from side conditions to whole runs proved on paper only'),
  ];
}

/** Abbreviates the evidence for a table cell, as in `3 by Z3, 2 syntactic, 1 on paper`. */
export function briefEvidence({
  instance,
  bounded,
  syntactic,
  argued,
  run,
  open,
}: Evidence): string {
  const parts = [
    [open, 'NOT proved'],
    [instance, 'by Z3'],
    [syntactic, 'syntactic'],
    [bounded, 'bounded'],
    [run, 'tested'],
    [argued, 'on paper'],
  ] as const;
  return parts.flatMap(([count, how]) => (count === 0 ? [] : `${count} ${how}`)).join(', ');
}

/** States how one obligation was decided, as in `proved by Z3` or `refuted`. */
export function evidenceOf(obligation: Obligation, solver = 'Z3'): string {
  if (isOpen(obligation)) return obligation.verdict;
  return {
    instance: `proved by ${solver}`,
    bounded: `proved by ${solver} on a bounded model`,
    syntactic: 'checked syntactically',
    argued: 'proved on paper',
    run: 'tested, not proved',
  }[obligation.kind];
}
