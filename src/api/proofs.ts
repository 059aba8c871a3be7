/**
 * The results of `prove`, and the step that all its modes share: checking obligations with the
 * solver.
 */

import { checkNecessity } from '../smt/necessity.ts';
import type { Obligation } from '../smt/obligation.ts';
import { type ObligationResult, smtFile, smtFileName } from '../smt/recheck.ts';
import type { Solver } from '../smt/solver.ts';
import { describeVerdict, type Verdict, verdictWord } from '../smt/verdict.ts';
import type { SearchedRuns } from './bounded-invariants.ts';

export const PROOFS_SCHEMA = 'compart/proofs@1';

/** An obligation with its verdict, as listed in `prove --json`. */
export interface CheckedObligation {
  readonly id: string;
  readonly rule: string;
  /**
   * How it is decided. `instance`: by the solver, for this program. `bounded`: by the solver, on a
   * bounded model of the rule. `syntactic`: without a solver. `argued`: on paper. `run`: by
   * simulation or bounded model checking, which is not a proof.
   */
  readonly kind: 'instance' | 'bounded' | 'syntactic' | 'argued' | 'run';
  readonly lemma: string;
  readonly verdict: 'proved' | 'refuted' | 'unknown';
  readonly claim: string;
  /** The origin of the obligation, such as a step of a plan or an example of a rule. */
  readonly at: string;
  /** The reason why it is not proved. Absent if it is proved. */
  readonly reason?: string;
  /** True if the hypotheses are consistent. Absent if the solver did not decide this. */
  readonly satisfiable?: boolean;
  /** The verdict without each hypothesis. A necessary hypothesis gives `refuted`. */
  readonly loadBearing: readonly { readonly condition: string; readonly withoutIt: string }[];
  /** The bounds of the search, for a model-checked invariant. */
  readonly searched?: SearchedRuns;
}

export interface Proofs {
  readonly obligations: readonly CheckedObligation[];
  /** The solver queries with their results, from which SMT-LIB scripts are written. */
  readonly answered: readonly ObligationResult[];
}

/** Checks each obligation, and checks each proved one again without each of its conditions. */
export async function checkObligations(
  solver: Solver,
  cases: readonly { readonly at: string; readonly obligation: Obligation }[],
  signal: AbortSignal,
): Promise<Proofs> {
  const verdicts = await solver.checkMany(
    cases.map((each) => each.obligation),
    { signal },
  );
  const obligations: CheckedObligation[] = [];
  const answered: ObligationResult[] = [];
  for (const [index, { at, obligation }] of cases.entries()) {
    const verdict = verdicts[index] ?? { kind: 'unknown', reason: 'not checked' };
    answered.push({ obligation, verdict });
    const bearing =
      verdict.kind === 'proved' ? await checkNecessity(solver, obligation, { signal }) : [];
    obligations.push({
      ...toChecked(obligation, at, verdict),
      loadBearing: bearing.map(({ condition, withoutIt }) => ({
        condition,
        withoutIt: verdictWord(withoutIt),
      })),
    });
  }
  return { obligations, answered };
}

function toChecked(
  obligation: Obligation,
  at: string,
  verdict: Verdict,
): Omit<CheckedObligation, 'loadBearing'> {
  const { id, rule, kind, lemma, title } = obligation;
  return {
    id,
    rule,
    kind,
    lemma,
    verdict: verdictWord(verdict),
    claim: title,
    at,
    ...(verdict.kind === 'proved' ? {} : { reason: describeVerdict(verdict) }),
    ...satisfiable(verdict),
  };
}

function satisfiable({ kind }: Verdict): { readonly satisfiable?: boolean } {
  if (kind === 'proved' || kind === 'refuted') return { satisfiable: true };
  return kind === 'vacuous' ? { satisfiable: false } : {};
}

/** Returns SMT-LIB scripts by file name. Identical obligations share a file. */
export function scriptFiles({ answered }: Proofs): ReadonlyMap<string, string> {
  return new Map(answered.map((each) => [smtFileName(each.obligation), smtFile(each)]));
}

/**
 * Returns `refuted` if any obligation is refuted, `proved` if all are proved, and else `unknown`.
 */
export function overallVerdict(
  obligations: readonly CheckedObligation[],
): CheckedObligation['verdict'] {
  if (obligations.some(({ verdict }) => verdict === 'refuted')) return 'refuted';
  return obligations.every(({ verdict }) => verdict === 'proved') ? 'proved' : 'unknown';
}

export function concatProofs(all: readonly Proofs[]): Proofs {
  return {
    obligations: all.flatMap((each) => each.obligations),
    answered: all.flatMap((each) => each.answered),
  };
}
