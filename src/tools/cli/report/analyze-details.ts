/**
 * The detailed report of `analyze --verbose` and `analyze PROGRAM ROLE`: the properties of each role,
 * relation and channel, and the legal and rejected rewrites.
 */

import { groupBy } from '../../../base/collections.ts';
import { counted } from '../../../base/counted.ts';
import type { Finding } from '../../../language/analysis/finding.ts';
import type {
  DependencyReport,
  RelationReport,
  RoleReport,
} from '../../../language/analysis/report.ts';
import type { Analysis } from '../../api/analyze.ts';
import { foldTable, indented, labelled, wrap } from '../terminal/layout.ts';
import type { Stream } from '../terminal/terminal.ts';
import type { ClauseLocator } from './clause-locations.ts';
import { textOf } from './common.ts';

/** Looks up the column names of a relation or channel. */
export type Columns = (role: string, relation: string) => readonly string[];

/** Translates column indices and clause ids into what the user sees in the source. */
export interface Names {
  readonly columnsOf: Columns;
  readonly locate: ClauseLocator;
}

/**
 * The maximum number of reasons, questions or partitioning policies per entry when all roles are
 * shown.
 */
const shownMax = 3;

/** Lists the details of all roles, with the first few reasons for each finding. */
export function analysisDetails(
  analysis: Analysis,
  { columnsOf, locate }: Names,
  stream: Stream,
): readonly string[] {
  const roles = analysis.roles.flatMap((role) => [
    ...roleLines(role, columnsOf, stream, { max: shownMax, locate: null }),
    '',
  ]);
  return [...roles, ...programLines(analysis, locate, stream)];
}

/** Formats every detail of one role. */
export function roleDetails(
  role: RoleReport,
  analysis: Analysis,
  { columnsOf, locate }: Names,
  stream: Stream,
): string {
  const { name } = role;
  const isOwn = (each: { readonly role: string }): boolean => each.role === name;
  const isAt = ({ at }: { readonly at: string }): boolean => at === name;
  const ofRole: Analysis = {
    ...analysis,
    channels: analysis.channels.filter(({ delivery }) =>
      [delivery.from, delivery.to].includes(name),
    ),
    streams: analysis.streams.filter(isOwn),
    dependencies: analysis.dependencies.filter(isOwn),
    answers: analysis.answers.filter(({ question }) => isOwn(question)),
    legal: analysis.legal.filter(isAt),
    declined: analysis.declined.filter(isAt),
  };
  return textOf([
    ...roleLines(role, columnsOf, stream, { max: Number.POSITIVE_INFINITY, locate }),
    '',
    ...programLines(ofRole, locate, stream),
  ]);
}

function programLines(
  analysis: Analysis,
  locate: ClauseLocator,
  stream: Stream,
): readonly string[] {
  return [
    ...channelLines(analysis, stream),
    '',
    ...streamLines(analysis, stream),
    ...declaredLines(analysis, locate, stream),
    ...answerLines(analysis, locate, stream),
    '',
    ...legalityLines(analysis, locate, stream),
  ];
}

/** The maximum number of reasons per entry. If `locate` is set, each reason cites its clauses. */
interface Detail {
  readonly max: number;
  readonly locate: ClauseLocator | null;
}

/** Formats a finding as `yes`, `no: reason` or `open: question`. */
function findingText(finding: Finding, detail: Detail): string {
  if (finding.kind === 'holds') return 'yes';
  if (finding.kind === 'open') return `open: ${reasonList(finding.questions, detail)}`;
  return `no: ${reasonList(finding.reasons, detail)}`;
}

type Reason = { readonly text: string; readonly clause?: string | null };

/** Joins reasons, merging those that differ only in their clause. */
function reasonList(all: readonly Reason[], { max, locate }: Detail): string {
  const texts = [...groupBy(all, ({ text }) => text)].map(([text, same]) => {
    const clauses = [...new Set(same.flatMap(({ clause }) => clause ?? []))];
    return locate === null || clauses.length === 0
      ? text
      : `${text} (${locate(clauses.join(', '))})`;
  });
  const more = texts.length - max;
  return `${texts.slice(0, max).join('; ')}${more > 0 ? `; and ${more} more` : ''}`;
}

function roleLines(
  role: RoleReport,
  columnsOf: Columns,
  { columns, style }: Stream,
  detail: Detail,
): readonly string[] {
  const { max } = detail;
  const { interface: ports, keys } = role;
  const policies = keys.policies.map((each) => policyText(each, role.name, columnsOf));
  const more = policies.length - max;
  const key =
    policies.length > 0
      ? policies.slice(0, max).join(' | ') + (more > 0 ? ` | and ${more} more` : '')
      : `none: ${reasonList(keys.reasons, detail)}`;
  const row = (label: string, text: string): readonly string[] =>
    labelled(`  ${label}`, text, columns, 22);
  return [
    style.strong(`role ${role.name}`),
    ...row('reads', ports.inputs.join(', ') || 'nothing'),
    ...row('sends and stores', ports.outputs.join(', ') || 'nothing'),
    ...row('functional', findingText(role.functional, detail)),
    ...row('monotone clauses', findingText(role.monotone, detail)),
    ...row('state machine', findingText(role.stateMachine, detail)),
    ...row('recoverable', findingText(role.recoverable, detail)),
    ...role.forgettings.flatMap((each) =>
      row('safe to collect', `${each.relation}: ${findingText(each.finding, detail)}`),
    ),
    ...row('partitioning keys', key),
    ...relationLines(role.relations, columns),
  ];
}

/** Formats a partitioning policy, such as `votes(id) tally(id)`. */
function policyText(
  policy: Readonly<Record<string, readonly number[]>>,
  role: string,
  columnsOf: Columns,
): string {
  return Object.entries(policy)
    .map(([name, key]) => {
      const columns = columnsOf(role, name);
      return `${name}(${key.map((index) => columns[index] ?? index + 1).join(', ')})`;
    })
    .join(' ');
}

const lifetimes: Readonly<Record<RelationReport['lasts'], string>> = {
  'for ever': 'persistent',
  'until forgotten': 'until deleted',
  'for one tick': 'next tick',
  'within a tick': 'this tick',
};

function relationLines(relations: readonly RelationReport[], columns: number): readonly string[] {
  if (relations.length === 0) return [];
  const betweenInputs = ({ existence, noChange }: RelationReport): string => {
    if (existence.kind === 'holds') return 'empty';
    return noChange.kind === 'holds' ? 'unchanged' : '-';
  };
  const rows = relations.map((each) => [
    each.name,
    `${lifetimes[each.lasts]}${each.durable ? ', durable' : ''}`,
    each.monotone.kind === 'holds' ? 'grows' : each.monotone.kind,
    betweenInputs(each),
    keysText(each.keys),
  ]);
  const head = ['relation', 'lifetime', 'monotone', 'between inputs', 'key'];
  return [
    ...indented(foldTable(rows, columns - 4, head), 4),
    ...relations.flatMap((each) => dependencyLines(each.name, each.dependencies, columns)),
  ];
}

function keysText(keys: readonly (readonly string[])[]): string {
  return keys.map((key) => `(${key.join(', ')})`).join(' or ');
}

/** Lists the functional dependencies of a relation. */
function dependencyLines(
  name: string,
  dependencies: readonly DependencyReport[],
  columns: number,
): readonly string[] {
  const texts = dependencies.map(({ from, to, scope, origin }) => {
    const when = scope === 'ever' ? ' across ticks' : '';
    const source = origin === 'declared' ? ' (declared)' : '';
    return `(${from.join(', ')})  ->  ${to.join(', ')}${when}${source}`;
  });
  return texts.length === 0 ? [] : labelled(`      ${name}:`, texts.join('; '), columns, 26);
}

function channelLines({ channels }: Analysis, { style, columns }: Stream): readonly string[] {
  const duplicatesText = (delivery: Analysis['channels'][number]['delivery']): string => {
    if (!delivery.mayBeRepeated) return 'once';
    const isHarmless = delivery.duplicateInsensitive.kind === 'holds';
    return isHarmless ? 'duplicates harmless' : 'duplicates matter';
  };
  const rows = channels.map(({ name, delivery, keys }) => [
    name,
    `${delivery.from}  ->  ${delivery.to}`,
    delivery.order === 'per-sender' ? 'ordered' : 'unordered',
    delivery.mayBeLost ? 'may be lost' : 'arrives',
    duplicatesText(delivery),
    keys.length === 0 ? '' : `key ${keysText(keys)}`,
  ]);
  return [style.strong('channels'), ...indented(foldTable(rows, columns - 2))];
}

function streamLines({ streams }: Analysis, { style, columns }: Stream): readonly string[] {
  return [
    style.strong('streams'),
    ...streams.flatMap(({ role, name, text }) =>
      labelled('', `${role}, ${name}: ${text}`, columns, 2),
    ),
  ];
}

/**
 * Lists declared dependencies, except those that the environment guarantees. One that is only
 * monitored comes with a step that may violate it.
 */
function declaredLines(
  { dependencies }: Analysis,
  locate: ClauseLocator,
  { style, columns }: Stream,
): readonly string[] {
  const listed = dependencies.filter(({ standing }) => standing !== 'given');
  if (listed.length === 0) return [];
  const lines = listed.flatMap(({ role, relation, text, standing, reason, counterexample }) => {
    const why = reason === '' ? '' : `: ${locate(reason)}`;
    const claim = `${role}, ${relation} ${text}: ${standing}${why}`;
    return claimLines(claim, counterexample.map(locate), columns);
  });
  return ['', style.strong('declared dependencies'), ...lines];
}

function answerLines(
  { answers }: Analysis,
  locate: ClauseLocator,
  { style, columns }: Stream,
): readonly string[] {
  if (answers.length === 0) return [];
  const lines = answers.flatMap(({ question, verdict, claims, counterexample }) => {
    const why = verdict === 'refuted' ? `: ${locate(claims.join('; '))}` : '';
    const claim = `${question.role}: ${question.text}: ${verdict}${why}`;
    return claimLines(claim, counterexample.map(locate), columns);
  });
  return ['', style.strong('solver checks'), ...lines];
}

/** Formats a claim, and below it the facts of the counterexample that refutes it. */
function claimLines(claim: string, facts: readonly string[], columns: number): readonly string[] {
  const factLines = [...new Set(facts)].flatMap((fact) => wrap(fact, columns - 6, 2));
  return [...labelled('', claim, columns, 2), ...indented(factLines, 6)];
}

function legalityLines(
  { legal, declined, search: { stop } }: Analysis,
  locate: ClauseLocator,
  { style, columns }: Stream,
): readonly string[] {
  const rules = groupBy(legal, ({ rule }) => rule);
  const incomplete = `the search stopped early (${stop}), so more rewrites may be legal`;
  return [
    style.strong('rewrites'),
    ...(stop === 'saturated' ? [] : labelled('', incomplete, columns, 2)),
    ...(legal.length === 0 ? ['  legal: none'] : []),
    ...[...rules].flatMap(([rule, places]) => {
      const where = places.map(({ at, ways }) => `${at} (${counted(ways, 'way')})`).join(', ');
      return labelled('', `legal: ${rule} on ${where}`, columns, 2);
    }),
    ...declined.flatMap(({ rule, at, condition, reason, verdict, counterexample }) => {
      const claim = `rejected: ${rule} on ${at} (${verdict}): ${condition}: ${locate(reason)}`;
      return claimLines(claim, counterexample.map(locate), columns);
    }),
  ];
}
