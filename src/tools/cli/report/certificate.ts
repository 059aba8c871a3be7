/** Describes the certificate of a plan in reports and warnings. */

import { CERTIFICATE_CONDITION } from '../../../base/search-record.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
import { logText, openLinksText, proofText } from '../../../language/plan/wording.ts';
import { findEdit } from '../../../proof/certify/chain.ts';
import { findReplacedTemplate } from '../../api/templates.ts';
import type { Stream, Terminal } from '../terminal/terminal.ts';
import { field, limitLines, textOf, violatedDependencyText } from './common.ts';

/** The maximum number of lines for open obligations, and for assumptions, in a short report. */
const linesMax = 4;

/** Formats the number of certified steps, the open obligations and the assumptions. */
export function certificateLines(
  document: PlanDocument,
  columns: number,
  { verbose }: { readonly verbose: boolean },
): readonly string[] {
  const { trace, certificate, logs = [] } = document;
  // A plan without steps has no proof to report, unless even that plan is not certified.
  const proofWithoutSteps =
    certificate.verdict === 'certified' ? [] : ['the printed plan is not certified'];
  const openObligations = trace.flatMap(({ rule, open }, at) =>
    open.map((text) => `step ${at + 1}, ${rule}: ${text}`),
  );
  const limited = (lines: readonly string[]): readonly string[] =>
    verbose ? lines : limitLines(lines, linesMax);
  return [
    ...field(
      'Proof',
      trace.length === 0 && certificate.open === undefined
        ? proofWithoutSteps
        : [proofText(document)],
      columns,
    ),
    ...field('Log', logs.map(logText), columns),
    ...limited(field('Not proved', openObligations, columns)),
    ...limited(field('Assumes', certificate.assumptions, columns)),
  ];
}

/** Warns on stderr if a plan was edited or is not certified. It reads the record, and proves nothing. */
export function warnIfUncertified({ err }: Terminal, document: PlanDocument): void {
  const edit = findEdit(document) ?? findReplacedTemplate(document);
  const problems = document.trace.flatMap(({ rule, status, open }, at) =>
    status === 'certified' ? [] : `step ${at + 1}, ${rule}, is uncertified (${open.join('; ')})`,
  );
  const { open } = document.certificate;
  if (open !== undefined) problems.push(openLinksText(open));
  if (edit === null && problems.length === 0 && document.certificate.verdict === 'certified')
    return;
  const reasons = edit === null ? problems : [`it does not match its certificate: ${edit}`];
  const lines = [
    'warning: the plan is not certified, and may behave differently from its program',
    ...reasons.map((reason) => `  ${reason}`),
    '  For a certified plan, optimize the program again without --allow-uncertified.',
  ];
  err.write(textOf(lines));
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
