/** The results that both modes of `prove` share. */

import type { ObligationVerdict } from '../../base/search-record.ts';
import { certifyLink, type Link } from '../../proof/certify/chain.ts';
import type { StepCertificate } from '../../proof/certify/proof.ts';
import type { ProofRecord } from '../../proof/certify/records.ts';
import type { InductionFailure } from '../../proof/prove/invariants/counterexample.ts';
import { type QueryResult, smtFile, smtFileName } from '../../proof/smt/query-file.ts';
import type { Solver } from '../../proof/smt/solver.ts';
import type { SearchedRuns } from './bounded-invariants.ts';

export const PROOFS_SCHEMA = 'compart/proofs@1';

/** An obligation with its verdict, as listed in `prove --json`. */
export interface CheckedObligation {
  readonly id: string;
  readonly rule: string;
  /** `instance`: decided by the solver. `run`: by bounded model checking, which is not a proof. */
  readonly kind: 'instance' | 'run';
  readonly lemma: string;
  /** Present if the invariant is about a log on its own. */
  readonly log?: string;
  readonly verdict: ObligationVerdict;
  readonly claim: string;
  /** The origin of the obligation, such as a step of a plan. */
  readonly at: string;
  /** The reason why an invariant is not proved. */
  readonly reason?: string;
  /** The lemmas that the prover has found for this invariant, and proved. */
  readonly inferred?: readonly string[];
  /** A tick that breaks the invariant, from a state that the lemmas allow. */
  readonly failure?: InductionFailure;
  /** True if the hypotheses are consistent. Absent if the solver did not decide this. */
  readonly satisfiable?: boolean;
  /** The bounds of the search, for a model-checked invariant. */
  readonly searched?: SearchedRuns;
}

export interface Proofs {
  /** `proved` if every step is certified, or every invariant is proved. */
  readonly verdict: ObligationVerdict;
  readonly obligations: readonly CheckedObligation[];
  /** What the proofs take for granted, one sentence each. */
  readonly assumptions?: readonly string[];
  /** The declared properties that no obligation is about, each with the reason. */
  readonly notChecked?: readonly string[];
  /** The logs and templates that were proved. */
  readonly records?: readonly ProofRecord[];
  /** The solver queries with their results, from which SMT-LIB scripts are written. */
  readonly answered: readonly QueryResult[];
}

export interface ProofOptions {
  readonly signal: AbortSignal;
  /** Returns the time in milliseconds. Without it, results have no `elapsedMs`. */
  readonly clock?: () => number;
  /** The ids of the proofs that the user has recorded. */
  readonly localRecords?: readonly string[];
  /** True to redo the recorded proofs too. */
  readonly redoesAll?: boolean;
}

/** A step's certificate, and the place that reports name for it. */
export interface CheckedLink extends StepCertificate {
  readonly rule: string;
  readonly at: string;
  readonly elapsedMs?: number;
}

/** Checks and times one link. */
export async function checkLink(
  link: Link,
  place: Pick<CheckedLink, 'rule' | 'at'>,
  solver: Solver,
  { signal, clock }: ProofOptions,
): Promise<CheckedLink> {
  const started = clock?.() ?? 0;
  const certificate = await certifyLink(link, solver, signal);
  const timing = clock === undefined ? {} : { elapsedMs: Math.round(clock() - started) };
  return { ...certificate, ...place, ...timing };
}

/** Collects the queries of checked links. They can prove a step, but not refute it. */
export function proofsOf(links: readonly CheckedLink[]): Proofs {
  const obligations: CheckedObligation[] = [];
  for (const { checks, rule, at } of links) {
    for (const { obligation, verdict } of checks) {
      const { id, lemma, title } = obligation;
      obligations.push({ id, rule, kind: 'instance', lemma, verdict, claim: title, at });
    }
  }
  const verdict = links.every(({ status }) => status === 'certified') ? 'proved' : 'unknown';
  return { verdict, obligations, answered: answeredIn(links) };
}

/** Returns the queries behind certificates, with their results. */
export function answeredIn(results: readonly StepCertificate[]): readonly QueryResult[] {
  return results.flatMap(({ checks }) =>
    checks.map(({ obligation, verdict }) => ({ obligation, verdict: { kind: verdict } })),
  );
}

/** Returns SMT-LIB scripts by file name. Identical obligations share a file. */
export function scriptFiles(answered: readonly QueryResult[]): ReadonlyMap<string, string> {
  return new Map(answered.map((each) => [smtFileName(each.obligation), smtFile(each)]));
}

export function combinedProofs(parts: readonly Proofs[]): Proofs {
  return {
    verdict: overallVerdict(parts),
    obligations: parts.flatMap(({ obligations }) => obligations),
    assumptions: parts.flatMap(({ assumptions = [] }) => assumptions),
    notChecked: parts.flatMap(({ notChecked = [] }) => notChecked),
    records: parts.flatMap(({ records = [] }) => records),
    answered: parts.flatMap(({ answered }) => answered),
  };
}

/** Returns `refuted` if any result is refuted, `proved` if all are proved, and else `unknown`. */
export function overallVerdict(
  results: readonly { readonly verdict: ObligationVerdict }[],
): ObligationVerdict {
  if (results.some(({ verdict }) => verdict === 'refuted')) return 'refuted';
  return results.every(({ verdict }) => verdict === 'proved') ? 'proved' : 'unknown';
}
