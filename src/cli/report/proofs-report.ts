/** What `prove` prints. */

import type { Proofs, ProvedObligation } from '../../api/proofs.ts';
import { groupBy } from '../../base/order.ts';
import { isProof } from '../../base/search-record.ts';
import { counted } from '../terminal/figures.ts';
import { labelled, wrapped } from '../terminal/layout.ts';
import type { Stream } from '../terminal/terminal.ts';

export function proofsReport(
  { obligations, answered }: Proofs,
  folder: string | null,
  stream: Stream,
): string {
  const { style } = stream;
  const groups = groupBy(obligations, (each) => each.rule);
  const count = (verdict: ProvedObligation['verdict']): number =>
    obligations.filter((each) => each.verdict === verdict && isAnswer(each)).length;
  const argued = obligations.filter((each) => each.kind === 'argued').length;
  const seen = obligations.filter(isSeen).length;
  const scripts = new Set(answered.map((each) => each.obligation.id)).size;
  const lines = [
    ...[...groups].flatMap(([rule, proofs]) => [
      style.strong(rule),
      ...proofs.flatMap((each) => proofLines(each, stream)),
    ]),
    '',
    ...wrapped(
      `${count('proved')} proved, ${count('refuted')} refuted, ${count('unknown')} unknown; ${argued} argued on paper and covered by the judge${seen === 0 ? '' : `; ${seen} seen in runs, and not proved`}`,
      stream.columns,
      2,
    ),
    ...(folder === null ? [] : [`${counted(scripts, 'script')} for other solvers in ${folder}`]),
  ];
  return `${lines.join('\n')}\n`;
}

/** One run is enough to refute; what none violates is merely seen. */
function isSeen({ kind, verdict }: ProvedObligation): boolean {
  return kind === 'run' && verdict !== 'refuted';
}

function isAnswer(proof: ProvedObligation): boolean {
  return isProof(proof) || (proof.kind === 'run' && !isSeen(proof));
}

function proofLines(proof: ProvedObligation, { columns, style }: Stream): readonly string[] {
  const { verdict, kind, lemma, claim, at, reason, loadBearing } = proof;
  const word = kind === 'argued' ? 'argued' : isSeen(proof) ? 'seen' : verdict;
  const paint = !isAnswer(proof) ? style.faint : verdict === 'proved' ? style.added : style.removed;
  const idle = loadBearing
    .filter((each) => each.withoutIt !== 'refuted')
    .map((each) => each.condition);
  const needed =
    loadBearing.length === 0
      ? ''
      : `; ${loadBearing.length - idle.length} of ${counted(loadBearing.length, 'condition')} needed`;
  const text = `${lemma}: ${claim} (${kind}, ${at})${needed}${reason === undefined ? '' : `; ${reason}`}`;
  const [first = '', ...rest] = labelled(`  ${word}`, text, columns, 12);
  return [first.replace(word, paint(word)), ...rest];
}
