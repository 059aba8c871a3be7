/**
 * The text report of `prove`: the verdict, the obligations that are not proved, and counts by rule
 * and kind of evidence. `--verbose` lists every obligation.
 */

import {
  type CheckedObligation,
  overallVerdict,
  type Proofs,
  scriptFiles,
} from '../../api/proofs.ts';
import { groupBy } from '../../base/collections.ts';
import { counted, grouped } from '../../base/counted.ts';
import { isProof } from '../../base/search-record.ts';
import { fitTable, labelled } from '../terminal/layout.ts';
import type { Stream } from '../terminal/terminal.ts';
import { field, limitLines, nameList, reportStream, textOf, verdictLines } from './common.ts';
import { countEvidence, evidenceOf, evidenceTexts, isOpen } from './evidence.ts';

export interface ProveView {
  /** The folder to which SMT-LIB scripts were written, or null. */
  readonly folder: string | null;
  /** True if all obligations are declared invariants. */
  readonly isInvariants: boolean;
  readonly verbose: boolean;
}

/** With more rules than this, the table has one row per rule family. */
const ruleRowsMax = 12;

export function proveReport(
  proofs: Proofs,
  { folder, isInvariants, verbose }: ProveView,
  output: Stream,
): string {
  const stream = reportStream(output);
  const { columns } = stream;
  const { obligations } = proofs;
  const verdict = overallVerdict(obligations);
  const tone = ({ proved: 'good', unknown: 'undecided', refuted: 'bad' } as const)[verdict];
  const sentence = isInvariants
    ? invariantsSentence(obligations)
    : obligationsSentence(obligations);
  const unproved = (which: CheckedObligation['verdict']): readonly string[] =>
    obligations
      .filter((each) => each.verdict === which)
      .map(isInvariants ? invariantText : obligationText);
  const problems = [
    ...field('Refuted', unproved('refuted'), columns),
    ...field('Not proved', unproved('unknown'), columns),
  ];
  const scripts = `${counted(scriptFiles(proofs).size, 'SMT-LIB script')} in ${folder}`;
  return textOf([
    ...verdictLines(verdict === 'proved' ? 'ok' : verdict, tone, sentence, stream),
    ...(verbose ? [] : limitLines(problems, isInvariants ? 30 : 13)),
    ...(isInvariants ? invariantLines(obligations, columns) : evidenceLines(obligations, columns)),
    ...field('Next', isInvariants && verdict === 'unknown' ? [lemmaAdvice] : [], columns),
    ...field('Scripts', folder === null ? [] : [scripts], columns),
    ...(verbose ? detailLines(obligations, stream) : []),
  ]);
}

function obligationsSentence(obligations: readonly CheckedObligation[]): string {
  if (obligations.length === 0) return 'There is nothing to prove, because no rewrite was applied.';
  const { instance, bounded, syntactic, argued, run } = countEvidence(obligations);
  const total = counted(obligations.length, 'obligation');
  const refuted = countVerdict(obligations, 'refuted');
  const unknown = countVerdict(obligations, 'unknown');
  if (refuted > 0) return `${refuted} of ${total} ${be(refuted)} refuted.`;
  if (unknown > 0) return `${unknown} of ${total} ${be(unknown)} not proved, and none is refuted.`;
  const rest = [
    ...(argued === 0 ? [] : [`${argued} more ${be(argued)} proved on paper`]),
    ...(run === 0 ? [] : [`${run} ${be(run)} only tested`]),
  ];
  const checked = `All machine-checked obligations hold (${grouped(instance + bounded + syntactic)})`;
  return `${[checked, ...rest].join('; ')}.`;
}

function invariantsSentence(obligations: readonly CheckedObligation[]): string {
  if (obligations.length === 0) return 'The program declares no invariants.';
  const total = counted(obligations.length, 'declared invariant');
  const refuted = countVerdict(obligations, 'refuted');
  if (refuted > 0) return `${refuted} of ${total} ${be(refuted)} violated in a run.`;
  const proved = countVerdict(obligations, 'proved');
  const rest = proved === obligations.length ? '' : ', and none is refuted';
  return `${proved} of ${total} ${be(obligations.length === 1 ? 1 : proved)} proved for every run${rest}.`;
}

const lemmaAdvice =
  'Add `lemma` declarations that state what the proof needs (docs/language.md, "Lemmas").';

/** A refuted invariant needs only its counterexample, and not the reason why induction failed. */
function invariantText({ lemma, claim, reason, verdict }: CheckedObligation): string {
  const why = verdict === 'refuted' || reason === undefined ? '' : `; ${reason}`;
  return `${lemma}: ${claim}${why}`;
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

function invariantLines(
  obligations: readonly CheckedObligation[],
  columns: number,
): readonly string[] {
  const proved = obligations
    .filter(({ verdict }) => verdict === 'proved')
    .map(({ lemma }) => lemma);
  return field(
    'Proved',
    proved.length === 0 ? [] : [`by induction, with Z3: ${nameList(proved, 20)}`],
    columns,
  );
}

function evidenceLines(
  obligations: readonly CheckedObligation[],
  columns: number,
): readonly string[] {
  if (obligations.length === 0) return [];

  const rows = [...tableGroups(obligations)].map(([name, own]) => {
    const { instance, syntactic, bounded, argued, run, open } = countEvidence(own);
    return [name, ...[instance, syntactic, bounded, argued, run + open].map(grouped)];
  });
  const head = ['rule', 'by Z3', 'syntactic', 'bounded model', 'on paper', 'not proved'];
  const align = head.map((_, at) => (at === 0 ? 'left' : 'right'));
  const table = fitTable([head, ...rows], columns - 2, { align }).lines.map((line) => `  ${line}`);
  return [
    ...field('Evidence', evidenceTexts(countEvidence(obligations)), columns),
    '',
    ...limitLines(table, ruleRowsMax + 1, 2),
  ];
}

/**
 * Groups the obligations of a plan by step, and others by rule or rule family. A step is labelled
 * with the rule of its theorem, because a side condition may use a lemma of another rule.
 */
function tableGroups(
  obligations: readonly CheckedObligation[],
): Iterable<readonly [string, readonly CheckedObligation[]]> {
  if (obligations.every(({ at }) => at.startsWith('step '))) {
    const stepOf = ({ at }: CheckedObligation): number => Number(at.slice('step '.length));
    return [...groupBy(obligations, stepOf)]
      .sort(([a], [b]) => a - b)
      .map(([step, own]) => {
        const theorem = own.find(({ kind }) => kind === 'argued') ?? own[0];
        return [`${step}. ${theorem?.rule}`, own];
      });
  }
  const byRule = groupBy(obligations, ({ rule }) => rule);
  if (byRule.size <= ruleRowsMax) return byRule;
  return groupBy(obligations, ({ rule }) => rule.replace(/\/.*/, '/*'));
}

function detailLines(
  obligations: readonly CheckedObligation[],
  { columns, style }: Stream,
): readonly string[] {
  return [...groupBy(obligations, ({ rule }) => rule)].flatMap(([rule, own]) => [
    '',
    style.strong(rule),
    ...own.flatMap((each) => {
      const word = isOpen(each) ? each.verdict : kindWords[each.kind];
      const paint = isOpen(each) ? style.removed : isProof(each) ? style.added : style.faint;
      const [first = '', ...rest] = labelled(`  ${word}`, obligationText(each), columns, 12);
      return [first.replace(word, paint(word)), ...rest];
    }),
  ]);
}

const kindWords = {
  instance: 'proved',
  bounded: 'proved',
  syntactic: 'checked',
  argued: 'on paper',
  run: 'tested',
} as const;

function obligationText(obligation: CheckedObligation): string {
  const { lemma, claim, at, reason, loadBearing } = obligation;
  const isSettled = obligation.verdict === 'proved';
  const necessary = loadBearing.filter(({ withoutIt }) => withoutIt === 'refuted').length;
  return [
    `${lemma}: ${claim} (${at}${isSettled ? `; ${evidenceOf(obligation)}` : ''})`,
    ...(loadBearing.length === 0
      ? []
      : [`${necessary} of ${counted(loadBearing.length, 'condition')} necessary`]),
    ...(reason === undefined ? [] : [reason]),
  ].join('; ');
}
