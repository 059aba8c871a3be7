/**
 * The building blocks of all reports.
 *
 * A report begins with its verdict in one sentence and continues with labelled fields. By default
 * it fits one screen: 40 lines of 100 columns. Lists that grow with the program are cut off, and
 * `--verbose` prints them in full.
 */

import { counted, grouped } from '../../../base/counted.ts';
import { nameList } from '../../../base/quoted.ts';
import { isEarlyStop, type StopReason } from '../../../base/search-record.ts';
import type { EventualOutcome } from '../../../engine/sim/eventual-monitor.ts';
import type { Rejection } from '../../../language/ir/sessions.ts';
import { describeConflict } from '../../../language/plan/describe.ts';
import type { BrokenDependencyText } from '../../../language/plan/document.ts';
import { labelled, wrap } from '../terminal/layout.ts';
import type { Stream } from '../terminal/terminal.ts';

export const screenLines = 40;
const columnsMax = 100;

/** The width of the label column, including its indentation. */
export const labelWidth = 15;

/** Narrows a stream to the width of a report. */
export function reportStream(stream: Stream): Stream {
  return { ...stream, columns: Math.min(stream.columns, columnsMax) };
}

export function textOf(lines: readonly string[]): string {
  return `${lines.join('\n')}\n`;
}

export type Tone = 'good' | 'undecided' | 'bad';

/** Formats `[tag] Sentence.` with the tag coloured by its tone. */
export function verdictLines(
  tag: string,
  tone: Tone,
  sentence: string,
  { style, columns }: Stream,
): readonly string[] {
  const paint = { good: style.added, undecided: style.changed, bad: style.removed }[tone];
  return wrap(`${paint(style.strong(`[${tag}]`))} ${sentence}`, columns, 2);
}

/** Formats a label beside one or more paragraphs. Without paragraphs the field is left out. */
export function field(label: string, texts: readonly string[], columns: number): readonly string[] {
  return texts.flatMap((text, at) =>
    labelled(at === 0 ? `  ${label}` : '', text, columns, labelWidth),
  );
}

/** Cuts `lines` to at most `max`, the last of which then counts the omitted ones. */
export function limitLines(
  lines: readonly string[],
  max: number,
  indent: number = labelWidth,
): readonly string[] {
  if (lines.length <= max) return lines;
  const omitted = counted(lines.length - max + 1, 'more line');
  return [...lines.slice(0, max - 1), `${' '.repeat(indent)}... ${omitted} with --verbose`];
}

/** The clause that a verdict sentence ends with if the search was cut short. */
export function earlyStopText(stop: StopReason): string {
  if (!isEarlyStop(stop)) return '';
  if (stop === 'interrupted') return '; the search stopped early (interrupted)';
  return `; the search stopped early at its limit on ${stop === 'nodes' ? 'e-nodes' : stop}`;
}

/** Counts the values, as in `2 refuted, 1 unknown`, in order of first occurrence. */
export function tally(values: readonly string[]): string {
  const count = (value: string): number => values.filter((each) => each === value).length;
  return [...new Set(values)].map((value) => `${count(value)} ${value}`).join(', ');
}

/** Describes a declared key or dependency that a run violated, with the two conflicting facts. */
export function violatedDependencyText(broken: BrokenDependencyText): string {
  const { relation, dependency } = broken;
  return `the declared \`${dependency}\` of ${relation} does not hold: ${describeConflict(broken)}`;
}

interface PropertyOutcome {
  readonly name: string;
  readonly verdict: string;
  readonly denial?: true;
}

const outcomeTexts = {
  violated: 'violated',
  held: 'held',
  denied: 'never matched, as `=> false` requires',
  untested: 'not tested, because the body never matched',
};

function kindOf({ verdict, denial }: PropertyOutcome): string {
  if (verdict !== 'vacuous' && verdict !== 'not-tested') return verdict;
  return denial ? 'denied' : 'untested';
}

/** Summarizes the invariants checked in a run, naming at most `namesMax` of each outcome. */
export function invariantTexts(
  invariants: readonly PropertyOutcome[],
  namesMax: number,
): readonly string[] {
  return Object.entries(outcomeTexts).flatMap(([kind, text]) => {
    const names = invariants.filter((each) => kindOf(each) === kind).map(({ name }) => name);
    if (names.length === 0) return [];
    return [`${names.length} of ${invariants.length} ${text}: ${nameList(names, namesMax)}`];
  });
}

/** Summarizes the eventual properties, naming at most `namesMax` of each outcome. */
export function eventualTexts(
  outcomes: readonly EventualOutcome[],
  namesMax: number,
): readonly string[] {
  const open = outcomes.filter(({ verdict }) => verdict === 'unchecked').slice(0, namesMax);
  return [
    ...invariantTexts(outcomes, namesMax),
    ...open.map(({ name, checked, unchecked }) =>
      checked === 0
        ? `${name} is not checked, because no run became quiescent`
        : `${name} is not checked in ${grouped(unchecked)} of ${counted(checked + unchecked, 'run')}, which did not become quiescent`,
    ),
  ];
}

/** Returns one line for each reason for which commands got `session_error`. */
export function rejectedTexts({ expired, fault }: Readonly<Record<Rejection, number>>): string[] {
  const texts: string[] = [];
  if (expired > 0) texts.push(`${counted(expired, 'command')} of an expired session`);
  if (fault > 0) texts.push(`${counted(fault, 'command')} that faulted and changed nothing`);
  return texts;
}

/** Explains the result of `droppedInvariants`. */
export function droppedTexts(names: readonly string[]): readonly string[] {
  if (names.length === 0) return [];
  return [`${names.join(', ')}: no single process of the plan has all the facts`];
}
