/**
 * `optimize check-history FILE`: checks whether a recorded client history is linearizable. The
 * history may come from any system.
 */

import { counted, grouped } from '../../../base/counted.ts';
import { ok } from '../../../base/result.ts';
import {
  type Action,
  actionsOf,
  type ClientOperation,
  lineError,
  operationsOf,
} from '../../../engine/verify/history/client-history.ts';
import {
  checkLinearizable,
  countKeys,
  type LinearizabilityVerdict,
} from '../../../engine/verify/history/linearizability.ts';
import {
  type HistoryFormat,
  MalformedHistory,
  parseValue,
} from '../../../engine/verify/history/notation.ts';
import { type ParsedHistory, parseClientHistory } from '../../../engine/verify/history/parse.ts';
import { type ClientValue, printClientValue } from '../../../engine/verify/history/value.ts';
import type { Context } from '../context.ts';
import { EXIT, type ExitStatus } from '../exit-status.ts';
import { inputError, reportFailure } from '../failure.ts';
import { readText } from '../input/files.ts';
import { badValue, optional, type Parsed, readInteger } from '../options/values.ts';
import { wrap } from '../terminal/layout.ts';

export interface CheckHistoryFlags {
  readonly initial?: string;
  readonly states: string;
  readonly json: boolean;
}

/** The number of linearized operations shown before the one that cannot be linearized. */
const orderedShown = 8;

/** The text report shortens longer values to this many characters. */
const valueLengthMax = 60;

export async function checkHistoryCommand(
  { terminal }: Context,
  file: string,
  flags: CheckHistoryFlags,
): Promise<ExitStatus> {
  const text = await readText(file);
  if (text.kind === 'err') return reportFailure(terminal, text.error, flags.json);
  const view = check(text.value.source.text, flags);
  if (view.kind === 'err') return reportFailure(terminal, inputError(...view.error), flags.json);
  const { unsortedLine } = view.value.history;
  if (unsortedLine !== null) {
    const problem = `the time steps back at line ${unsortedLine} of ${file}`;
    terminal.err.write(`warning: ${problem}; the order of the lines counts, not their times\n`);
  }
  const report = flags.json
    ? JSON.stringify(documentOf(view.value), exactJson, 2)
    : reportLines(file, view.value, terminal.out.columns).join('\n');
  terminal.out.write(`${report}\n`);
  return statuses[view.value.verdict.kind];
}

const statuses = { linearizable: EXIT.yes, violated: EXIT.no, unknown: EXIT.unknown } as const;

interface View {
  readonly verdict: LinearizabilityVerdict;
  readonly history: ParsedHistory;
  readonly operations: readonly ClientOperation[];
}

function check(text: string, flags: CheckHistoryFlags): Parsed<View> {
  const work = readInteger('--states', flags.states, 1, 1_000_000_000_000);
  if (work.kind === 'err') return work;
  const parsed = parseClientHistory(text);
  if (parsed.kind === 'err') return parsed;
  const history = parsed.value;
  if (history.events.length === 0) {
    return lineError(1, 'the history has no client operation; check that the recorder wrote it');
  }
  const initial = optional(flags.initial, (value) => readInitial(value, history.format));
  if (initial.kind === 'err') return initial;
  const operations = operationsOf(history.events, history.lines);
  if (operations.kind === 'err') return operations;
  const verdict = checkLinearizable(
    operations.value,
    { workMax: work.value },
    { name: history.model, initial: initial.value },
  );
  return ok({ verdict, history, operations: operations.value });
}

function readInitial(text: string, format: HistoryFormat): Parsed<ClientValue> {
  try {
    return ok(parseValue(text, format));
  } catch (thrown) {
    if (!(thrown instanceof MalformedHistory)) throw thrown;
    return badValue('--initial', text, 'one value in the notation of the history, such as `0`');
  }
}

function documentOf({ verdict, history, operations }: View): object {
  const shared = {
    schema: 'compart/history-verdict@1',
    verdict: verdict.kind,
    format: history.format,
    model: history.model,
    operations: operations.length,
    keys: countKeys(operations),
  };
  if (verdict.kind === 'linearizable') return shared;
  const { key } = verdict;
  if (verdict.kind === 'unknown') return { ...shared, key, workMax: verdict.workMax };
  const shown = (each: ClientOperation): object => ({ ...each, ...linesOf(history, each) });
  const ordered = verdict.ordered.slice(-orderedShown).map(shown);
  return { ...shared, key, ordered, stuck: shown(verdict.stuck) };
}

/** Writes a value as its canonical text unless it is a scalar that JSON parsers keep exact. */
function exactJson(field: string, value: ClientValue): ClientValue {
  const isValue = field === 'key' || field === 'value' || field === 'expected';
  return isValue && typeof value === 'object' && value !== null ? printClientValue(value) : value;
}

function reportLines(file: string, view: View, columns: number): readonly string[] {
  const { verdict, operations, history } = view;
  const model = history.model === 'register' ? '' : ` (${history.model} model)`;
  if (verdict.kind === 'linearizable') {
    const size = `${counted(operations.length, 'operation')} on ${counted(verdict.keys, 'key')}`;
    return [`${file}: linearizable: ${size}${model}`];
  }
  const subject = `the operations${verdict.key === null ? '' : ` on key ${valueText(verdict.key)}`}`;
  if (verdict.kind === 'unknown') {
    const limit = `${grouped(verdict.workMax)} states (--states)`;
    return [`${file}: unknown: ${subject} are not decided within ${limit}`];
  }
  const { ordered, stuck } = verdict;
  const omitted = ordered.length - orderedShown;
  const linesFor = (each: ClientOperation): readonly string[] =>
    wrap(operationText(history, each), columns - 4, 2).map((line) => `    ${line}`);
  const mayNeedInitial =
    history.model === 'register' &&
    ordered.flatMap(actionsOf).every(({ f }) => f === 'read') &&
    actionsOf(stuck).some(({ f, value }) => f !== 'write' && value !== null);
  return [
    `${file}: violated: no order of ${subject} explains the results${model}`,
    '',
    `  longest linearizable prefix${omitted > 0 ? `, without its first ${counted(omitted, 'operation')}` : ''}`,
    ...(ordered.length === 0 ? ['    (empty)'] : ordered.slice(-orderedShown).flatMap(linesFor)),
    '  operation that cannot follow it',
    ...linesFor(stuck),
    ...(mayNeedInitial ? ['', '  If the keys start with a value, give it with --initial.'] : []),
  ];
}

function operationText(history: ParsedHistory, operation: ClientOperation): string {
  const { line, answerLine } = linesOf(history, operation);
  const actions = actionsOf(operation).map(
    (each) => actionText(each) + (operation.f === 'txn' ? ` at ${valueText(each.key)}` : ''),
  );
  const where =
    answerLine === null ? `line ${line}, never answered` : `lines ${line}, ${answerLine}`;
  return `process ${operation.process} ${actions.join(', ')} (${where})`;
}

function actionText({ f, value, expected = null }: Action): string {
  return `${f === 'cas' ? `sets ${valueText(expected)} to` : `${f}s`} ${valueText(value)}`;
}

/** Keeps the end of a long value, which is where appended values differ. */
function valueText(value: ClientValue): string {
  const text = printClientValue(value);
  return text.length <= valueLengthMax ? text : `${text[0]}...${text.slice(4 - valueLengthMax)}`;
}

function linesOf(
  { lines }: ParsedHistory,
  { invoked, returned }: ClientOperation,
): { readonly line: number; readonly answerLine: number | null } {
  return {
    line: lines[invoked] ?? 0,
    answerLine: returned === null ? null : (lines[returned] ?? 0),
  };
}
