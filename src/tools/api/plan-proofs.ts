/**
 * Checks the certificate of a plan from scratch. Only the plan's texts and witnesses are used. The
 * optimizer does not run, and the results in the plan are compared but not trusted.
 */

import { at } from '../../base/assert.ts';
import { BUCKETS_RULE } from '../../language/ir/design.ts';
import type { PlanDocument } from '../../language/plan/document.ts';
import { findRefutation, type Verifier } from '../../optimizer/search/refute.ts';
import { findEdit, linksOf, unrecordedAssumptions } from '../../proof/certify/chain.ts';
import type { StepCertificate } from '../../proof/certify/proof.ts';
import {
  instancesIn,
  logStatus,
  logsOf,
  recordId,
  trustedParts,
} from '../../proof/certify/records.ts';
import { type ChainLink, chainProofs } from './chain-proofs.ts';
import { directoryFor } from './directory.ts';
import {
  type CheckedLink,
  checkLink,
  combinedProofs,
  type ProofOptions,
  type Proofs,
  proofsOf,
} from './proofs.ts';
import { findReplacedTemplate } from './templates.ts';
import { verifyInWorkers } from './verify-pool.ts';
import { withSolver } from './with-solver.ts';

/** The result for one step, as listed in `prove --json`. */
export interface CheckedStep extends Pick<StepCertificate, 'problems'> {
  /** `refuted` if a run shows that the step is wrong. Any other step without a proof is `uncertified`. */
  readonly status: 'certified' | 'uncertified' | 'refuted';
  /** The step's number, from 1. Step 0 compares a plan that has no rewrite with its program. */
  readonly step: number;
  readonly rule: string;
  readonly queries: number;
  /** The time for encoding and solving the queries. */
  readonly elapsedMs?: number;
}

export interface PlanProofs extends Proofs, Pick<PlanDocument, 'brokenDependencies' | 'logs'> {
  /** Empty if the plan was edited, because its certificate is then about other texts. */
  readonly steps: readonly CheckedStep[];
  /** How the plan contradicts its certificate. Any entry makes the verdict `refuted`. */
  readonly mismatches: readonly string[];
  readonly assumptions: readonly string[];
  /** The links from the user's role to the text. Absent if the program has no log and no template. */
  readonly chain?: readonly ChainLink[];
}

/** Settings of the search for a run that refutes a step. */
export interface RefutationOptions {
  /** The module with the external functions. */
  readonly functionsFile: string | null;
  /** Called as each search starts. The search ends when the returned signal aborts. */
  readonly startLimit?: () => AbortSignal;
}

/** Checks every link of a plan with a new solver. */
export async function planProofs(
  document: PlanDocument,
  options: ProofOptions,
  search: RefutationOptions = { functionsFile: null },
): Promise<PlanProofs> {
  const directory = document.directory === undefined ? undefined : directoryFor(document);
  const edit = findEdit(document) ?? findReplacedTemplate(document);
  if (edit !== null) return refutedBy(edit);
  if (directory?.text !== document.directory) {
    return refutedBy(
      'its directory differs from the one that this compiler ships; optimize the program again',
    );
  }
  const { trace, certificate, brokenDependencies } = document;
  const first = trace.length === 0 ? 0 : 1;
  const chain = linksOf(document);
  const links = await withSolver(async (solver) => {
    // The start of the solver is not part of any step's time.
    if (trace.length > 0) await solver.warm();
    const checked: CheckedLink[] = [];
    for (const [index, link] of chain.entries()) {
      const place = { rule: trace[index]?.rule ?? 'no rewrite', at: `step ${first + index}` };
      checked.push(await checkLink(link, place, solver, options));
    }
    return checked;
  });
  const mismatches = options.signal.aborted ? [] : unrecordedAssumptions(document, links);
  const { original } = at(chain, 0);
  const instances = instancesIn(links);
  const { chain: ofRole = [], proofs = [] } =
    original && (instances || logsOf(original).length > 0)
      ? await chainProofs(
          { original, directory: directory?.original, instances, steps: links },
          options,
        )
      : {};
  const {
    verdict,
    obligations,
    answered,
    records = [],
  } = combinedProofs([proofsOf(links), ...proofs]);
  const known = [...(options.localRecords ?? []), ...records.map(recordId)];
  const logs = original ? logsOf(original).map((log) => logStatus(log, known)) : [];
  const trusted = trustedParts(logs, instances);
  const assumptions = [
    ...trusted,
    ...certificate.assumptions,
    ...links.flatMap((each) => each.assumptions),
  ];
  const verifier = workerVerifier(search, options.signal);
  const steps: CheckedStep[] = [];
  for (const [index, link] of links.entries()) {
    const isSuspect = link.status === 'failed' && !options.signal.aborted;
    const refutation = isSuspect ? await findRefutation(at(chain, index), verifier) : null;
    steps.push(stepOf(link, first + index, refutation));
  }
  const isRefuted = mismatches.length > 0 || steps.some(({ status }) => status === 'refuted');
  const isBroken = ofRole.some(({ status }) => status === 'not proved');
  const provesNothing =
    trace.every(({ rule }) => rule === BUCKETS_RULE) && logs.some(({ proof }) => proof === 'none');
  return {
    verdict: verdict === 'proved' && (provesNothing || isBroken) ? 'unknown' : verdict,
    obligations,
    answered,
    records,
    ...(isRefuted && { verdict: 'refuted' }),
    steps,
    mismatches,
    ...(logs.length > 0 && { logs }),
    ...(ofRole.length > 0 && { chain: ofRole }),
    assumptions: [...new Set(assumptions)],
    ...(brokenDependencies === undefined ? {} : { brokenDependencies }),
  };
}

function stepOf(link: CheckedLink, step: number, refutation: string | null): CheckedStep {
  const { rule, status, checks, problems, elapsedMs } = link;
  const unrefuted = status === 'certified' ? status : 'uncertified';
  return {
    step,
    rule,
    status: refutation === null ? unrefuted : 'refuted',
    queries: checks.length,
    problems: refutation === null ? problems : [refutation, ...problems],
    ...(elapsedMs === undefined ? {} : { elapsedMs }),
  };
}

function refutedBy(edit: string): PlanProofs {
  return { ...proofsOf([]), verdict: 'refuted', steps: [], mismatches: [edit], assumptions: [] };
}

/**
 * The bounds of a search count states, but a single tick of an edited plan may take any time and
 * memory. Only another process can be stopped then.
 */
function workerVerifier(
  { functionsFile, startLimit }: RefutationOptions,
  byUser: AbortSignal,
): Verifier {
  return async (original, plan, options) => {
    const signal = startLimit === undefined ? byUser : AbortSignal.any([byUser, startLimit()]);
    const outcome = await verifyInWorkers(
      { original, plan, options, modelCheck: true, functionsFile },
      { workers: 2, signal, onProgress: () => undefined },
    );
    if (outcome.kind === 'died') return null;
    return outcome.kind === 'finished' ? outcome.result.counterexample : outcome.found;
  };
}
