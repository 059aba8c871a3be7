/**
 * The text reports of `prove`, for a plan and for declared invariants. Each starts with its
 * verdict. `--verbose` lists every obligation.
 */

import { at } from '../../../base/assert.ts';
import { groupBy } from '../../../base/collections.ts';
import { counted, grouped } from '../../../base/counted.ts';
import { nameList } from '../../../base/quoted.ts';
import { logCondition, logText } from '../../../language/plan/wording.ts';
import type { PlanProofs } from '../../api/plan-proofs.ts';
import type { CheckedObligation, Proofs } from '../../api/proofs.ts';
import { fitTable, labelled } from '../terminal/layout.ts';
import type { Stream } from '../terminal/terminal.ts';
import { unsafeLines } from './certificate.ts';
import { field, limitLines, verdictLines } from './common.ts';

/** Reports on the certificate of a plan, step by step. */
export function planReport(
  proofs: PlanProofs,
  verbose: boolean,
  stream: Stream,
): readonly string[] {
  const { steps, mismatches, assumptions, chain = [], logs = [] } = proofs;
  const limited = limitedField(verbose, stream);
  const problems = (wanted: string): readonly string[] => {
    const matching = steps.filter(({ status }) => status === wanted);
    return matching.flatMap(({ step, problems }) =>
      problems.map((text) => `step ${step}: ${text}`),
    );
  };
  const rows = steps.map(({ step, rule, status, queries, elapsedMs }) => [
    `${step}. ${rule}`,
    status,
    grouped(queries),
    secondsOf(elapsedMs),
  ]);
  const table = tableLines(['step', 'status', 'queries', 'seconds'], rows, stream, 2);
  const links = chain.map(({ name, status, claim }) => [name, status, claim]);
  const advice = 'Do not deploy this plan. Make a new one: `optimize PROGRAM --out plan.json`';
  return [
    ...headline(proofs, planSentence(proofs), stream),
    ...limitLines(unsafeLines(proofs, stream), 4),
    ...limited('Refuted', problems('refuted'), 7),
    ...limited('Mismatch', mismatches, 3),
    ...limited('Not proved', problems('uncertified'), 7),
    ...field('Log', logs.filter(({ proof }) => proof === 'none').map(logText), stream.columns),
    ...failureLines(proofs, verbose, stream),
    ...limited('Assumes', assumptions, 4),
    ...field('Next', proofs.verdict === 'refuted' ? [advice] : [], stream.columns),
    ...tableLines(['link', 'status', 'claim'], links, stream, 3),
    ...(verbose
      ? [...table, ...detailLines(proofs, stream)]
      : limitLines(table, chain.length > 0 ? 8 : 14, 2)),
  ];
}

function planSentence({ steps, mismatches, logs, verdict, chain = [] }: PlanProofs): string {
  const count = (wanted: string): number => steps.filter(({ status }) => status === wanted).length;
  const [certified, refuted] = [count('certified'), count('refuted')];
  const total = counted(steps.length, 'rewrite');
  const isUnchanged = steps[0]?.step === 0;
  if (refuted > 0 && !isUnchanged) return `${refuted} of ${total} ${be(refuted)} refuted.`;
  if (refuted > 0 || mismatches.length > 0) return 'The plan does not match its certificate.';
  const broken = chain.filter(({ status }) => status === 'not proved').map(({ name }) => name);
  if (broken.length > 0 && certified === steps.length) {
    return `The plan is not certified, because there is no proof of the ${broken.join(' and the ')}.`;
  }
  if (isUnchanged) {
    if (certified === 0)
      return 'The plan has no rewrite, but it is not proved to equal its program.';
    return verdict === 'proved'
      ? 'The plan has no rewrite, and equals its program. `--invariants` checks the program itself.'
      : 'The plan has no rewrite, and its log is not proved. `--contract LOG` tries that proof.';
  }
  const condition = logCondition(logs);
  return certified === steps.length
    ? `${certified} of ${total} certified: the plan refines its program in runs of any length${condition ? `, ${condition}` : ''}.`
    : `${certified} of ${total} certified, and none is refuted.`;
}

/** Reports on the declared invariants of a program. */
export function invariantsReport(
  proofs: Proofs,
  verbose: boolean,
  stream: Stream,
): readonly string[] {
  const { obligations, verdict, assumptions = [] } = proofs;
  const { columns } = stream;
  const having = (wanted: string): readonly CheckedObligation[] =>
    obligations.filter((each) => each.verdict === wanted);
  const problems = [
    ...field('Refuted', having('refuted').map(invariantText), columns),
    ...field('Not proved', having('unknown').map(invariantText), columns),
  ];
  const failure = failureLines(proofs, verbose, stream);
  const inferred = [...new Set(obligations.flatMap((each) => each.inferred ?? []))];
  const summary = `${counted(inferred.length, 'lemma')} about where facts come from; --verbose lists them`;
  const inferredTexts = verbose || inferred.length === 0 ? inferred : [summary];
  const groups = groupBy(having('proved'), ({ log }) => log);
  const provedTexts = Array.from(groups, ([log, proved]) => {
    const subject = log === undefined ? '' : `, for the log ${log} under any payload and replica`;
    const names = proved.map(({ lemma }) => lemma);
    return `by induction, with Z3${subject}: ${nameList(names, 20)}`;
  });
  return [
    ...headline(proofs, invariantsSentence(proofs), stream),
    ...(verbose ? [] : limitLines(problems, failure.length > 0 ? 10 : 30)),
    ...failure,
    ...field('Proved', provedTexts, columns),
    ...field('Inferred', inferredTexts, columns),
    ...field('Assumes', assumptions, columns),
    ...field('Not checked', proofs.notChecked ?? [], columns),
    ...field('Next', verdict === 'unknown' ? [lemmaAdvice] : [], columns),
    ...(verbose ? detailLines(proofs, stream) : []),
  ];
}

function invariantsSentence({ obligations, assumptions = [] }: Proofs): string {
  if (obligations.length === 0) return 'The program declares no invariants.';
  const isOfLogs = obligations.every(({ log }) => log !== undefined);
  const total = counted(obligations.length, isOfLogs ? 'log invariant' : 'declared invariant');
  const refuted = countVerdict(obligations, 'refuted');
  if (refuted > 0) return `${refuted} of ${total} ${be(refuted)} violated in a run.`;
  const proved = countVerdict(obligations, 'proved');
  const runs = assumptions.length === 0 ? 'every run' : 'every run that meets the assumptions';
  const rest = proved === obligations.length ? '' : ', and none is refuted';
  return `${proved} of ${total} ${be(obligations.length === 1 ? 1 : proved)} proved for ${runs}${rest}.`;
}

/** Shows the first counterexample to induction, or all of them if `verbose`. */
function failureLines(
  { obligations }: Proofs,
  verbose: boolean,
  { columns }: Stream,
): readonly string[] {
  const failed = obligations.filter(({ failure, verdict }) => failure && verdict !== 'refuted');
  const facts = (label: string, texts: readonly string[]): readonly string[] => {
    const lines = field(label, texts.length > 0 ? [texts.join(', ')] : [], columns);
    return verbose ? lines : limitLines(lines, 2);
  };
  return (verbose ? failed : failed.slice(0, 1)).flatMap(({ lemma, failure }) => {
    if (failure === undefined) return [];
    const { role, violated, clauses, ticks, history } = failure;
    const [first, last] = [at(ticks, 0), at(ticks, ticks.length - 1)];
    const given = violated.length > 0 ? ` with ${violated.join(', ')}` : '';
    return [
      ...field(
        'Breaks',
        [`${lemma}, at a ${role}${given}. No run need reach this state.`],
        columns,
      ),
      ...limitLines(field('Clause', clauses, columns), 4),
      ...facts('Before', first.state),
      ...facts('Input', first.input),
      ...facts('After', first === last ? last.derived : last.state),
      ...facts('Next input', first === last ? [] : last.input),
      ...(verbose
        ? facts(
            'Derived',
            ticks.flatMap(({ derived }) => derived),
          )
        : []),
      ...facts('History', history),
    ];
  });
}

const lemmaAdvice =
  'Add `lemma` declarations that state what the proof needs (docs/reference/language.md, "Lemmas").';

/** A refuted invariant needs only its counterexample, and not the reason why induction failed. */
function invariantText({ log, lemma, claim, reason, verdict }: CheckedObligation): string {
  const why = verdict === 'refuted' || reason === undefined ? '' : `; ${reason}`;
  return `${lemma}${log === undefined ? '' : ` of the log ${log}`}: ${claim}${why}`;
}

function countVerdict(
  obligations: readonly CheckedObligation[],
  verdict: CheckedObligation['verdict'],
): number {
  return obligations.filter((each) => each.verdict === verdict).length;
}

function be(count: number): string {
  return count === 1 ? 'is' : 'are';
}

function headline({ verdict }: Proofs, sentence: string, stream: Stream): readonly string[] {
  const tone = ({ proved: 'good', unknown: 'undecided', refuted: 'bad' } as const)[verdict];
  return verdictLines(verdict === 'proved' ? 'ok' : verdict, tone, sentence, stream);
}

/** Returns a formatter of fields that are cut to a number of lines, unless `verbose`. */
function limitedField(
  verbose: boolean,
  { columns }: Stream,
): (label: string, texts: readonly string[], linesMax: number) => readonly string[] {
  return (label, texts, linesMax) =>
    limitLines(field(label, texts, columns), verbose ? Number.POSITIVE_INFINITY : linesMax);
}

/** Formats a table whose first `words` columns are words, after an empty line. */
function tableLines(
  head: readonly string[],
  rows: readonly (readonly string[])[],
  { columns }: Stream,
  words: number,
): readonly string[] {
  if (rows.length === 0) return [];
  const align = head.map((_, index) => (index < words ? 'left' : 'right'));
  const { lines } = fitTable([head, ...rows], columns - 2, { align });
  return ['', ...lines.map((line) => `  ${line}`)];
}

function secondsOf(elapsedMs: number | undefined): string {
  return elapsedMs === undefined ? '' : (elapsedMs / 1000).toFixed(2);
}

function detailLines({ obligations }: Proofs, { columns, style }: Stream): readonly string[] {
  const lines: string[] = [];
  for (const [rule, ofRule] of groupBy(obligations, ({ rule }) => rule)) {
    lines.push('', style.strong(rule));
    for (const { verdict, lemma, claim, at: place, reason } of ofRule) {
      const paint = verdict === 'proved' ? style.added : style.removed;
      const text = `${lemma}: ${claim} (${place})${reason === undefined ? '' : `; ${reason}`}`;
      const [first = '', ...rest] = labelled(`  ${verdict}`, text, columns, 12);
      lines.push(first.replace(verdict, paint(verdict)), ...rest);
    }
  }
  return lines;
}
