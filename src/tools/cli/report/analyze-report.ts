/**
 * The report of `analyze` after the verdicts: a summary per role, then the details with `--verbose`.
 */

import { groupBy } from '../../../base/collections.ts';
import { counted } from '../../../base/counted.ts';
import { nameList } from '../../../base/quoted.ts';
import type { Finding } from '../../../language/analysis/finding.ts';
import type { Analysis } from '../../api/analyze.ts';
import { fitTable, wrap } from '../terminal/layout.ts';
import type { Stream } from '../terminal/terminal.ts';
import { analysisDetails, type Names } from './analyze-details.ts';
import {
  earlyStopText,
  field,
  limitLines,
  reportStream,
  screenLines,
  tally,
  textOf,
} from './common.ts';

export interface AnalyzeView {
  /** True if the analysis is of an expansion, and not of the program as written. */
  readonly isExpanded?: boolean;
  readonly file: string;
  readonly names: Names;
  readonly verbose: boolean;
}

/** `linesUsed` is the part of the screen that the verdicts have taken. */
export function analyzeReport(
  analysis: Analysis,
  { names, verbose, isExpanded }: AnalyzeView,
  linesUsed: number,
  output: Stream,
): string {
  const stream = reportStream(output);
  const { columns, style } = stream;
  const limit = (lines: readonly string[], max: number, indent?: number): readonly string[] =>
    verbose ? lines : limitLines(lines, max, indent);
  const { channels, dependencies, declined, roles } = analysis;
  const summary = [
    '',
    ...wrap(style.strong(headline(analysis)), columns, 2),
    ...limit(roleTable(analysis, columns), 12, 2),
    ...(isExpanded ? field('Expanded', [expandedNote], columns) : []),
    ...limit(field('Legal', legalTexts(analysis), columns), 14),
  ];
  if (declined.length > 0) {
    const verdicts = tally(declined.map(({ verdict }) => verdict.replace('-', ' ')));
    const text = `${counted(declined.length, 'rewrite')}: ${verdicts}`;
    summary.push(...field('Rejected', [text], columns));
  }
  if (channels.length > 0) summary.push(...field('Channels', [channelsText(analysis)], columns));
  if (dependencies.length > 0) {
    const standings = tally(dependencies.map(({ standing }) => standingTexts[standing]));
    summary.push(...field('Declared', [`keys and dependencies: ${standings}`], columns));
  }
  const lines = [...limit(summary, Math.max(3, screenLines - linesUsed - 2))];
  const next = roles.slice(0, 1).map(({ name }) => `\`analyze PROGRAM ${name}\` explains one role`);
  if (!verbose) next.push('--verbose shows all details');
  if (next.length > 0) lines.push(...field('Next', [next.join('; ')], columns));
  if (verbose) return textOf([...lines, '', ...analysisDetails(analysis, names, output)]);
  return textOf(lines);
}

const expandedNote = 'the roles include their sessions and replicas; name one to see it as written';

const standingTexts = {
  given: 'assumed of inputs',
  inferred: 'inferred',
  proved: 'proved by Z3',
  monitored: 'only monitored in simulation',
} as const;

function headline({ roles, legal, search }: Analysis): string {
  const rewritable = roles.filter(({ name }) => legal.some(({ at }) => at === name)).length;
  const early = earlyStopText(search.stop);
  return `${rewritable} of ${counted(roles.length, 'role')} can be rewritten${early}.`;
}

function roleTable({ roles }: Analysis, columns: number): readonly string[] {
  const word = ({ kind }: Finding): string => {
    if (kind === 'holds') return 'yes';
    return kind === 'open' ? 'open' : 'no';
  };
  const rows = roles.map((role) => [
    role.name,
    word(role.functional),
    word(role.stateMachine),
    word(role.recoverable),
    role.keys.policies.length > 0 ? 'yes' : 'no',
  ]);
  const head = ['whole role', 'functional', 'state machine', 'recoverable', 'partition key'];
  return fitTable([head, ...rows], columns - 2).lines.map((line) => `  ${line}`);
}

/** Lists the rules that apply to each role or to one of its components. */
function legalTexts({ legal }: Analysis): readonly string[] {
  if (legal.length === 0) return ['no rewrite'];
  return [...groupBy(legal, ({ at }) => at)].map(([role, rewrites]) => {
    const rules = rewrites.map(({ rule }) => rule);
    return `${role}: ${nameList(rules, 8)}`;
  });
}

function channelsText({ channels }: Analysis): string {
  const deliveries = channels.map(({ delivery }) => delivery);
  const ordered = deliveries.filter(({ order }) => order === 'per-sender').length;
  const lossy = deliveries.filter(({ mayBeLost }) => mayBeLost).length;
  const duplicating = deliveries.filter(({ mayBeRepeated }) => mayBeRepeated).length;
  return `${channels.length} in all: ${ordered} ordered, ${lossy} may lose messages, ${duplicating} may repeat them`;
}
