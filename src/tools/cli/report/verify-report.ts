/**
 * The text report of `verify`: the verdict, its bounds, what was explored, and any counterexample.
 */

import stringWidth from 'string-width';
import { defined } from '../../../base/assert.ts';
import { counted, grouped } from '../../../base/counted.ts';
import { locationOf } from '../../../base/linked-source.ts';
import { nameList } from '../../../base/quoted.ts';
import { positionAt } from '../../../base/source.ts';
import type { Causes } from '../../../engine/sim/failed-run.ts';
import type { Counterexample, Replay } from '../../../engine/verify/counterexample.ts';
import { defaultScope } from '../../../engine/verify/model/scope.ts';
import type { VerificationResult } from '../../../engine/verify/verify.ts';
import type { Checked } from '../../../language/syntax/load.ts';
import type { MoveSimulation } from '../../../service/simulate/moves.ts';
import { labelled, truncate, wrap } from '../terminal/layout.ts';
import type { Stream } from '../terminal/terminal.ts';
import {
  droppedTexts,
  eventualTexts,
  field,
  invariantTexts,
  labelWidth,
  limitLines,
  reportStream,
  screenLines,
  type Tone,
  textOf,
  verdictLines,
  violatedDependencyText,
} from './common.ts';
import { failedMoves, movesConclusion, movesTexts } from './moves-report.ts';
import { causeLines } from './provenance-report.ts';

export interface VerifyView {
  /** The plan or program as it was named on the command line, with its `--set` flags. */
  readonly input: string;
  /** The name of the original program. */
  readonly original: string;
  /** True if a program was checked on its own. */
  readonly isProgram: boolean;
  /** True if a replicated deployment was compared with the program without replication. */
  readonly isReplicated?: boolean;
  readonly verbose: boolean;
  /** Present if the program is the contract program of a log. */
  readonly contract?: Checked;
  /** The logs that were checked before the program, without a violation. */
  readonly logs?: readonly LogResult[];
  readonly moves?: readonly MoveSimulation[];
}

export type LogResult = VerificationResult & { readonly log: string };

/** The most lines of the client history that are shown beside causes. */
const historyLinesMax = 10;

type ModelCheck = NonNullable<VerificationResult['exhaustive']>;

export function verifyReport(result: VerificationResult, view: VerifyView, output: Stream): string {
  const stream = reportStream(output);
  const causes = result.counterexample?.causes;
  if (causes !== undefined && !view.verbose) return causesReport(result, causes, view, stream);
  const { columns } = stream;
  const { exhaustive, random, invariants, counterexample, verdict, notCovered } = result;
  const { eventually = [], notInPlan = [] } = result;
  const { verbose, moves = [] } = view;
  const failed = failedMoves(moves);
  const headline = failed ? movesConclusion(failed) : conclusion(result, view);
  const summary = [...verdictLines(...headline, stream)];
  const add = (label: string, ...texts: readonly string[]): void => {
    summary.push(...field(label, texts, columns));
  };
  const isWhole = verbose || (view.contract !== undefined && counterexample === null);
  const namesMax = (items: readonly unknown[]): number => (isWhole ? items.length : 6);
  add('At fault', ...culpritTexts(result, view));
  if (verbose) add('Verdict', verdict);
  if (exhaustive !== null) {
    add('Bounds', boundsText(exhaustive));
    const isStopped = counterexample !== null && counterexample.replay.seed === undefined;
    if (isStopped && !verbose) add('Model check', 'stopped at the counterexample below');
    else add('Model check', ...modelCheckTexts(exhaustive, verbose));
  }
  if (random !== null) {
    add('Simulation', ...simulationTexts(random, counterexample === null));
    add('Schedules', ...scheduleTexts(random, view));
  }
  add('Moves', ...movesTexts(moves));
  if (failed)
    add('Replay', `optimize sim ${view.input} --faults ${failed.faultNames} --seed ${failed.seed}`);
  if (notCovered.length > 0 && counterexample === null) {
    add('Not covered', `no command was sent on ${nameList(notCovered, namesMax(notCovered))}`);
  }
  const scope = invariants.length > 0 ? ['only the values that the workload sends count'] : [];
  add('Invariants', ...invariantTexts(invariants, namesMax(invariants)), ...scope);
  add('Not checked', ...droppedTexts(notInPlan));
  add('Eventually', ...eventualTexts(eventually, namesMax(eventually)));
  add('Log', ...(view.logs ?? []).map(logText));
  if (counterexample?.hint !== undefined) add('Hint', counterexample.hint);
  const broken = (random?.brokenDependencies ?? []).map(violatedDependencyText);
  const declared = field('Declared', broken, columns);
  summary.push(...(verbose ? declared : limitLines(declared, 3)));
  if (counterexample === null) return textOf(summary);
  const room = verbose ? Number.POSITIVE_INFINITY : screenLines - summary.length - 1;
  return textOf([
    ...summary,
    '',
    ...counterexampleLines(counterexample, view, room, verbose ? output : stream),
  ]);
}

/** Leaves out the figures of the search and the list of events, to make room for the causes. */
function causesReport(
  result: VerificationResult,
  causes: Causes,
  view: VerifyView,
  stream: Stream,
): string {
  const { columns } = stream;
  const { hint, history, replay } = defined(result.counterexample ?? undefined, 'a violation');
  // One answer is wrong only in view of the others.
  const answers = lastLines(causes.isOfAnswer ? history : [], historyLinesMax).map((line) =>
    truncate(`    ${line}`, columns),
  );
  const head = [
    ...verdictLines(...conclusion(result, view), stream),
    ...field('At fault', culpritTexts(result, view), columns),
    ...field('Hint', hint === undefined ? [] : [hint], columns),
    '',
    ...(answers.length === 0 ? [] : ['  Client history', ...answers, '']),
  ];
  const [found, replayed] = originLines(replay, view, columns);
  const tail = replayed.length > 0 ? replayed : found;
  const room = screenLines - head.length - tail.length;
  return textOf([...head, ...causeLines(causes, wholeRunOf(replay), room, stream), ...tail]);
}

/** `--verbose` lists every step of the model checker, but only the end of a simulated run. */
function wholeRunOf({ flags }: Replay): string {
  return flags === undefined ? '--verbose' : 'the replay with --events';
}

function conclusion(
  { verdict, exhaustive, counterexample, eventually = [] }: VerificationResult,
  { original, isProgram, isReplicated, contract }: VerifyView,
): [tag: string, tone: Tone, sentence: string] {
  const plan = isReplicated ? 'deployment' : 'plan';
  let clean = 'No violation was found';
  if (contract) clean = `The log ${original} broke no law of the contract`;
  if (isReplicated) clean = `No client history was found that ${original} lacks`;
  const open = eventually.find(({ unchecked }) => unchecked > 0);
  if (open !== undefined && counterexample === null) {
    const sentence = `${clean}, but ${open.name} is not checked in runs whose timers or messages keep changing the state.`;
    return [verdict === 'unknown' ? verdict : 'incomplete', 'undecided', sentence];
  }
  switch (verdict) {
    case 'refines':
      return [
        'ok',
        'good',
        `${isProgram ? `${original} has no violation` : `The ${plan} refines ${original}`} within these bounds.`,
      ];
    case 'no-violation-found':
      return ['incomplete', 'undecided', `${clean}, but ${gapText(exhaustive)}.`];
    case 'unknown':
      if (counterexample === null) return [verdict, 'undecided', 'Nothing has been checked.'];
      return [
        verdict,
        'undecided',
        `A run of the ${plan} was not found in ${original}, but may exist beyond these bounds.`,
      ];
    case 'stalls':
      return [
        verdict,
        'bad',
        `The ${plan} violates liveness: it stops where ${original} makes progress.`,
      ];
    case 'violated':
      return [verdict, 'bad', counterexample?.claim ?? `The ${plan} does not refine ${original}.`];
  }
}

function gapText(exhaustive: ModelCheck | null): string {
  if (exhaustive?.complete !== true) return 'the model check is incomplete';
  return exhaustive.openCompletions > 0
    ? 'liveness is undecided in some terminal states'
    : 'some random histories are undecided';
}

/** Summarizes the check of a log against the contract. */
function logText({ log, exhaustive, random, invariants, eventually = [] }: LogResult): string {
  const laws = [...invariants, ...eventually];
  const outcomes = invariantTexts(laws, laws.length).join('. ');
  const runs = counted(random?.simulated ?? 0, 'run');
  const search = exhaustive?.complete ? 'a complete' : 'an incomplete';
  const states = counted(exhaustive?.states ?? 0, 'state');
  const bounds = exhaustive === null ? '' : ` (${boundsText(exhaustive)})`;
  return `${log} alone broke no law of the contract in ${runs} with faults and ${search} model check of ${states}${bounds}. ${outcomes}`;
}

/** Names the log and the properties that it violates, with the lines that declare them. */
function logCulpritText(result: VerificationResult, { source, spans, program }: Checked): string {
  const outcomes = [...result.invariants, ...(result.eventually ?? [])];
  const violated = outcomes.filter(({ verdict }) => verdict === 'violated');
  const places = violated.map(({ name }) => {
    const place = locationOf(source, defined(spans.invariant(name), 'a property is declared'));
    return `; see ${name} at ${place.name}:${positionAt(place.index, place.span.start).line}`;
  });
  return `the log ${program.name}${places.join('')}`;
}

function culpritTexts(result: VerificationResult, view: VerifyView): readonly string[] {
  const { culprit } = result;
  if (culprit === undefined) return [];
  if (culprit === 'compart') return ['compart itself, not the program'];
  if (view.contract) return [logCulpritText(result, view.contract)];
  if (view.isProgram) return [`the program ${view.original}`];
  return culprit === 'original'
    ? [`the original: ${view.original} has a run that breaks its own declarations`]
    : [
        `the ${view.isReplicated ? 'deployment' : 'plan'}: no such run of ${view.original} was found`,
      ];
}

/** Describes the bounds, as in `9 processes, 2 commands, 1 retry, 1 fault (loss or crash)`. */
function boundsText({ nodes, commands, scope }: ModelCheck): string {
  const faults: string[] = [];
  if (scope.losses > 0) faults.push('loss');
  if (scope.duplicates > 0) faults.push('duplication');
  if (scope.crashes > 0) faults.push('crash');
  const anyFault = faults.join(', ').replace(/, (\w+)$/, ' or $1');
  const named = scope.sends?.map(({ channel, member }) =>
    member === null ? channel : `${channel}@${member}`,
  );
  const names = named === undefined ? '' : ` (${named.join(', ')})`;
  const bounds = [
    counted(nodes, 'process', 'processes'),
    counted(commands, 'command') + names,
    scope.retries === 0 ? 'no retries' : counted(scope.retries, 'retry', 'retries'),
    faults.length === 0 ? 'no faults' : `1 fault (${anyFault})`,
  ];
  if (scope.batchMax !== defaultScope.batchMax)
    bounds.push(`${counted(scope.batchMax, 'input')} per tick`);
  return bounds.join(', ');
}

/** Also states what was inferred instead of explored, because the verdict depends on it. */
function modelCheckTexts(report: ModelCheck, verbose: boolean): readonly string[] {
  const { states, histories, complete, searches, searchesPlanned, composed } = report;
  const { quietCompletions, openCompletions, scope, near, eventual } = report;
  const explain = (text: string): string => (verbose ? ` (${text})` : '');
  const extent = `${counted(states, 'state')}, ${counted(histories, 'client history', 'client histories')}`;
  let configurations = counted(searchesPlanned, 'configuration');
  if (!complete) configurations = `${grouped(searches)} of ${configurations}`;
  if (composed !== 0) {
    configurations += `, ${grouped(composed)} of them derived from independent commands`;
    configurations += explain(
      'commands that never interact were explored separately, and their runs interleave freely',
    );
  }
  const texts = [`${complete ? 'complete' : 'incomplete'}: ${extent}`, configurations];
  if (eventual !== undefined) {
    const which = eventual.complete ? 'all' : 'the first';
    texts.push(`eventual properties checked from ${which} ${counted(eventual.states, 'state')}`);
  }
  const delays = near?.delays ?? null;
  if (!complete && delays !== null) {
    const note = explain('a delay makes an input arrive late, early or in one tick with another');
    texts.push(`invariants checked in all runs with up to ${counted(delays, 'delay')}${note}`);
  }
  if (near?.compared !== undefined) {
    const { histories: count, searches: done } = near.compared;
    const extent = `${counted(near.states, 'state')}, ${counted(count, 'history', 'histories')}`;
    if (!complete)
      texts.push(`delay-bounded: ${extent}, ${counted(done, 'search', 'searches')} complete`);
    texts.push('safety only; the simulation checks that commands are answered');
  }
  if (quietCompletions !== 0) {
    const rounds = `${scope.quietRounds} timer rounds without output`;
    texts.push(`${counted(quietCompletions, 'state')} assumed quiescent after ${rounds}`);
  }
  if (openCompletions !== 0) {
    const note = explain('it is not known whether the original may stop there');
    texts.push(`${counted(openCompletions, 'terminal state')} undecided${note}`);
  }
  return texts;
}

type RandomTesting = NonNullable<VerificationResult['random']>;

function simulationTexts(report: RandomTesting, isClean: boolean): readonly string[] {
  const { simulated, commands, answered, linearizable, linearizabilityUnknown, shrunk, evaluated } =
    report;
  if (simulated === 0) return [];
  const runs = `${isClean ? 'no violation in ' : ''}${counted(simulated, 'run')} with faults`;
  const texts = [`${runs}; ${grouped(answered)} of ${counted(commands, 'command')} answered`];
  if (linearizable > 0) texts.push(`${counted(linearizable, 'history', 'histories')} linearizable`);
  if (linearizabilityUnknown > 0)
    texts.push(`linearizability not decided in ${counted(linearizabilityUnknown, 'run')}`);
  if (isClean) texts.push(`${counted(evaluated, 'run')} also on the evaluator of deployed nodes`);
  if (shrunk > 0) texts.push(`${counted(shrunk, 'run')} with the templates' constants shrunk`);
  return texts;
}

function scheduleTexts(report: RandomTesting, { original }: VerifyView): readonly string[] {
  const { scheduled, compared, comparedUnknown, comparedCommandsMax, originalFails } = report;
  if (scheduled === 0) return [];
  const histories = (count: number): string => counted(count, 'history', 'histories');
  const texts = [`${counted(scheduled, 'run')} with random priorities and generated commands`];
  if (compared > 0) {
    const length = counted(comparedCommandsMax, 'command');
    texts.push(`${histories(compared)} of up to ${length} matched against the original`);
  }
  if (comparedUnknown > 0) texts.push(`${histories(comparedUnknown)} neither matched nor refuted`);
  if (originalFails > 0) {
    const runs = counted(originalFails, 'run');
    texts.push(`${runs} in which such commands stop ${original} itself with a runtime error`);
  }
  const skipped = report.skippedFaults.slice(0, 3).map((each) => `skipped a fault: ${each}`);
  return [...texts, ...report.originalFaults, ...skipped];
}

/** The widest space-time diagram that `--verbose` writes to a file or pipe. */
const diagramColumnsMax = 200;

/** Formats a counterexample in `room` lines. A list that does not fit loses its beginning. */
function counterexampleLines(
  { kind, claim, history, events, diagram, replay, causes }: Counterexample,
  view: VerifyView,
  room: number,
  stream: Stream,
): readonly string[] {
  const { columns, isTerminal } = stream;
  const { verbose } = view;
  // The claim of a violation is already the verdict sentence.
  const claimed = kind === 'violated' ? [] : labelled('', claim, columns, 2);
  const lead = causes
    ? causeLines(causes, wholeRunOf(replay), room, reportStream(stream))
    : claimed;
  const opening = lead.length === 0 ? [] : [...(verbose ? lead : limitLines(lead, 4, 2)), ''];
  const closing = originLines(replay, view, columns).flat();
  // Lines that are reserved for the titles of the two lists and the space around them.
  const headings = 5;
  const listRoom = Math.max(4, room - opening.length - closing.length - headings);
  const historyLines = lastLines(history, Math.ceil(listRoom / 2));
  const eventRoom = verbose ? listRoom : listRoom - historyLines.length;
  // A diagram is unreadable if it wraps or loses its heading, so it is shown whole or not at all.
  const width = verbose && !isTerminal ? diagramColumnsMax : columns - 4;
  const fits = diagram.length <= eventRoom && diagram.every((line) => stringWidth(line) <= width);
  const wrapped = (line: string): readonly string[] =>
    stringWidth(line) <= columns - 4 ? [line] : wrap(line, columns - 4, 3);
  const eventLines = verbose ? events : events.flatMap(wrapped);
  const run = diagram.length > 0 && fits ? diagram : lastLines(eventLines, eventRoom);
  const indent = (line: string): string => `    ${verbose ? line : truncate(line, columns - 4)}`;
  return [
    ...opening,
    '  Client history',
    ...historyLines.map(indent),
    '',
    '  Events',
    ...run.map(indent),
    '',
    ...closing,
  ];
}

/** Returns the lines that say how a run was found, and those of the command that repeats it. */
function originLines(
  { commands, faults, seed, flags, of }: Replay,
  { input, isProgram, verbose }: VerifyView,
  columns: number,
): [found: readonly string[], replayed: readonly string[]] {
  // The model checker's configuration `none` still allows a lost message.
  const isModelChecked = seed === undefined;
  const injected =
    faults === 'none' && isModelChecked ? 'no crash or duplication' : `faults: ${faults}`;
  const setup = `${commands.join(', ')}; ${injected}${isModelChecked ? '' : `; seed ${seed}`}`;
  const simulated = of === 'original' && !isProgram ? 'PROGRAM.ir' : input;
  const found = field('Found with', [setup], columns);
  return [
    verbose ? found : limitLines(found, 2),
    flags === undefined ? [] : replayLines(`optimize sim ${simulated}`, flags, columns),
  ];
}

/** Formats a command so that it can be copied. A long one continues after a backslash. */
function replayLines(
  command: string,
  flags: readonly string[],
  columns: number,
): readonly string[] {
  const lines = wrap([command, ...flags].join(' '), columns - labelWidth - 2, 0);
  return lines.map((line, at) => {
    const label = (at === 0 ? '  Replay' : '').padEnd(labelWidth);
    return at < lines.length - 1 ? `${label}${line} \\` : `${label}${line}`;
  });
}

function lastLines(lines: readonly string[], max: number): readonly string[] {
  if (lines.length <= max) return lines;
  const omitted = lines.length - max + 1;
  return [`... ${counted(omitted, 'earlier line')} with --verbose`, ...lines.slice(omitted)];
}
