/** Describes the certificate of a plan in the reports of `optimize` and `trace`. */

import { CERTIFICATE_CONDITION } from '../../../base/search-record.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
import { proofText } from '../../../language/plan/wording.ts';
import type { Stream } from '../terminal/terminal.ts';
import { field, limitLines, violatedDependencyText } from './common.ts';

/** The maximum number of lines for open obligations, and for assumptions, in a short report. */
const linesMax = 4;

/** Formats the number of certified steps, the open obligations and the assumptions. */
export function certificateLines(
  document: PlanDocument,
  columns: number,
  { verbose }: { readonly verbose: boolean },
): readonly string[] {
  const { trace, certificate } = document;
  // A plan without steps has no proof to report, unless even that plan is not certified.
  const proofWithoutSteps =
    certificate.verdict === 'certified' ? [] : ['the printed plan is not certified'];
  const openObligations = trace.flatMap(({ rule, open }, at) =>
    open.map((text) => `step ${at + 1}, ${rule}: ${text}`),
  );
  const limited = (lines: readonly string[]): readonly string[] =>
    verbose ? lines : limitLines(lines, linesMax);
  return [
    ...field('Proof', trace.length === 0 ? proofWithoutSteps : [proofText(document)], columns),
    ...limited(field('Not proved', openObligations, columns)),
    ...limited(field('Assumes', certificate.assumptions, columns)),
  ];
}

/** Warns of declared dependencies that the program's own workload violates. Proofs assume them. */
export function unsafeLines(
  { brokenDependencies = [] }: Pick<PlanDocument, 'brokenDependencies'>,
  { columns, style }: Stream,
): readonly string[] {
  if (brokenDependencies.length === 0) return [];
  const advice = 'Do not deploy this plan. Its side conditions may rest on a false declaration:';
  const texts = [advice, ...brokenDependencies.map(violatedDependencyText)];
  return field('UNSAFE', texts, columns).map(style.error);
}

/** Describes each rewrite that passed its side conditions, but that the checker refuted. */
export function refutedRewriteTexts({ declined }: PlanDocument): readonly string[] {
  return declined
    .filter(
      ({ condition, verdict }) => condition === CERTIFICATE_CONDITION && verdict === 'refuted',
    )
    .map(
      ({ rule, at, reason }) =>
        `the checker refuted ${rule} on ${at}, so the plan does not use it. This is a bug in compart; please report it (${reason})`,
    );
}
