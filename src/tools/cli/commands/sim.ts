/** `optimize sim PLAN|PROGRAM`: simulates one deterministic run and checks it. */

import { jsonText } from '../../../base/json-document.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { describeFault } from '../../../engine/exec/fault.ts';
import type { Explanation } from '../../../engine/provenance/explanation.ts';
import type { Query } from '../../../engine/provenance/query.ts';
import type { Causes } from '../../../engine/sim/failed-run.ts';
import {
  defaultFaultRates,
  type FaultName,
  type FaultRates,
  faultNames,
  harshFaultRates,
  parseFaults,
} from '../../../engine/sim/faults.ts';
import type { ClientEvent } from '../../../engine/sim/history.ts';
import { printMessage, printTraceEvent, type TraceEvent } from '../../../engine/sim/trace.ts';
import { retryMsOf } from '../../../engine/sim/workload.ts';
import { invariantClaim } from '../../../engine/verify/counterexample.ts';
import type { Program } from '../../../language/ir/program.ts';
import { droppedInvariants } from '../../../language/ir/schema.ts';
import type { MoveSimulation } from '../../../service/simulate/moves.ts';
import { clausePlaces } from '../../api/clause-places.ts';
import type { Explainer } from '../../api/explain.ts';
import type { Texts } from '../../api/load.ts';
import {
  type SimulateOptions,
  type Simulation,
  type SimulationVerdict,
  simulateAndCheck,
  simulationDocument,
} from '../../api/simulate.ts';
import type { Context } from '../context.ts';
import { EXIT, type ExitStatus } from '../exit-status.ts';
import { type Failure, inputError, reportFailure, sourceError } from '../failure.ts';
import { checkWritable } from '../input/files.ts';
import { checkMoves } from '../input/moves.ts';
import { readDeployable, selectContract } from '../input/read-program.ts';
import {
  allParsed,
  badValue,
  optional,
  type Parsed,
  readDiagramPath,
  readFunctionsFlag,
  readInteger,
  readSettings,
  unknownName,
} from '../options/values.ts';
import { failedMoves, withMoves } from '../report/moves-report.ts';
import { provenanceReport } from '../report/provenance-report.ts';
import { simulationReport } from '../report/sim-report.ts';
import { watchInterrupts } from '../terminal/interrupt.ts';

export interface SimFlags {
  readonly seed: string;
  readonly faults: string;
  readonly clients?: string;
  readonly commands: string;
  readonly keys?: string;
  readonly limitTicks?: string;
  readonly replay?: string;
  readonly set: readonly string[];
  readonly contract?: string;
  readonly fixed?: boolean;
  readonly functions?: string;
  readonly history: boolean;
  readonly events: boolean;
  readonly why: readonly string[];
  readonly whyNot: readonly string[];
  readonly verbose: boolean;
  readonly out?: string;
  readonly json: boolean;
}

/** The number of events shown before a violation. */
const eventsShown = 20;

/** The number of events that `--events` keeps from the end of the run. */
const eventsMax = 10_000;

export async function simCommand(
  context: Context,
  file: string,
  flags: SimFlags,
): Promise<ExitStatus> {
  const { terminal } = context;
  const parsed = allParsed({
    seed: readInteger('--seed', flags.seed, 0),
    faults: readFaults(flags.faults),
    commands: readInteger('--commands', flags.commands, 1, 100_000),
    clients: optional(flags.clients, (text) => readInteger('--clients', text, 1, 10_000)),
    keys: optional(flags.keys, (text) => readInteger('--keys', text, 1, 1_000_000)),
    limitTicks: optional(flags.limitTicks, (text) => readInteger('--limit-ticks', text, 1)),
    replay: readReplay(flags),
    set: readSettings(flags.set),
    out: optional(flags.out, readDiagramPath),
    functions: await readFunctionsFlag(flags.functions),
  });
  if (parsed.kind === 'err')
    return reportFailure(terminal, inputError(...parsed.error), flags.json);
  const { seed, faults, commands, clients, keys, limitTicks, replay, set, functions } =
    parsed.value;
  const writable = flags.out === undefined ? null : checkWritable(flags.out, file);
  if (writable?.kind === 'err') return reportFailure(terminal, writable.error, flags.json);
  const interrupt = watchInterrupts(terminal, null, 'reporting the run so far');
  const given = { set, functions };
  const read = await readDeployable(context, file, given);
  if (read.kind === 'err') {
    interrupt.dispose();
    return reportFailure(terminal, read.error, flags.json);
  }
  const selected = selectContract(read.value.texts, flags.contract);
  if (selected.kind === 'err') {
    interrupt.dispose();
    return reportFailure(terminal, selected.error, flags.json);
  }
  const texts = selected.value;
  const { program } = texts.running;
  const isAsked = flags.why.length + flags.whyNot.length > 0;
  const explaining = isAsked ? await import('../../api/explain.ts') : null;
  const explainer = explaining?.createExplainer(texts, { clients, functions });
  const questions = explainer ? readQuestions(flags, explainer) : ok<readonly Question[]>([]);
  if (questions.kind === 'err') {
    interrupt.dispose();
    return reportFailure(terminal, questions.error, flags.json);
  }
  const { signal } = interrupt;
  const options = {
    seed,
    faults,
    commands,
    clients,
    keys,
    limitTicks,
    ...replay,
    functions,
    signal,
  };
  const result = await simulateAndCheck(program, {
    ...options,
    limits: flags.events ? { traceMax: eventsMax } : {},
    records: flags.out !== undefined || (flags.events && flags.json),
    log: explainer?.log ?? null,
  });
  const causes = await causesIfViolated(result, texts, options);
  // These flags ask about the first run.
  const isFocused = isAsked || (flags.contract ?? flags.replay) !== undefined;
  const skipsMoves = flags.fixed || isFocused || statuses[result.verdict] !== EXIT.yes;
  const schedules = skipsMoves ? [] : [{ seed, faults }];
  const checked = await checkMoves(read.value, file, schedules, { functions, signal });
  interrupt.dispose();
  if (checked.kind === 'err') return reportFailure(terminal, checked.error, flags.json);
  const moves = checked.value;
  const provenance = explainer ? questions.value.map((each) => explainer.explain(...each)) : [];
  printRun(context, { file, flags, texts, result, moves, provenance, faults, causes });
  if (flags.out !== undefined && result.run !== null) {
    const { writeSequenceSvg } = await import('../report/sequence-svg.ts');
    const title = `${program.name}, seed ${result.seed}: ${result.verdict}`;
    const [violation = null] = result.violations.map(invariantClaim);
    const failed = writeSequenceSvg(terminal, flags.out, result.run, title, violation);
    if (failed !== null) return failed;
  }
  // `--why` claims that its fact holds, and `--why-not` that it is missing.
  const isMistaken = provenance.some(({ question, matches }) =>
    question === 'why' ? matches === 0 : matches > 0,
  );
  const isWrong = isMistaken || failedMoves(moves) !== undefined;
  return interrupt.status() ?? (isWrong ? EXIT.no : statuses[result.verdict]);
}

/** The code of provenance is loaded only if it is needed. */
async function causesIfViolated({ verdict }: Simulation, texts: Texts, options: SimulateOptions) {
  if (verdict !== 'violated') return null;
  return (await import('../../api/explain.ts')).causesOfRun(texts, options);
}

type Question = readonly [Explanation['question'], Query];

function readQuestions(
  { why, whyNot }: SimFlags,
  { parse }: Explainer,
): Result<readonly Question[], Failure> {
  const questions: Question[] = [];
  for (const [index, text] of [...why, ...whyNot].entries()) {
    const question = index < why.length ? 'why' : 'why-not';
    const query = parse(text);
    if (query.kind === 'err') return err(sourceError(query.error, { name: `--${question}`, text }));
    questions.push([question, query.value]);
  }
  return ok(questions);
}

interface Run {
  readonly file: string;
  readonly flags: SimFlags;
  readonly texts: Texts;
  readonly result: Simulation;
  readonly moves: readonly MoveSimulation[];
  readonly provenance: readonly Explanation[];
  readonly faults: readonly string[];
  readonly causes: Causes | null;
}

function printRun(
  { terminal }: Context,
  { file, flags, texts, result, moves, provenance, faults, causes }: Run,
): void {
  const { program } = texts.running;
  const { verdict } = result;
  if (flags.json) {
    const { run, ...first } = simulationDocument(result, faults);
    const summary = withMoves({ ...first, ...(causes && { causes }) }, moves);
    const document = flags.events ? { ...summary, events: result.lastEvents, run } : summary;
    terminal.out.write(jsonText(provenance.length > 0 ? { ...document, provenance } : document));
  } else {
    const print = (event: TraceEvent): string => printTraceEvent(event, program);
    // An error of a class names its call and its line, which the traffic of the log would only bury.
    const failing = result.defect?.kind === 'javascript' ? [] : result.trace;
    const leading = failing ?? (verdict === 'stalls' ? result.lastEvents : []);
    const trace = leading.slice(-eventsShown).map(print);
    const events = flags.events ? result.lastEvents.map(print) : [];
    const workload = program.workload && { ...program.workload, retryMs: retryMsOf(program) };
    const history = flags.history ? result.history.map((each) => historyLine(program, each)) : [];
    const hasFaults = result.fault !== null || result.commandFaults.length > 0;
    const places = hasFaults ? clausePlaces(texts) : {};
    const dropped = droppedInvariants(texts.original.program, program);
    const view = { dropped, places, file, result, moves, faults, workload, trace, events, history };
    const reports = provenance.map((each) =>
      provenanceReport(each, result, flags.verbose, terminal.out),
    );
    if (reports.length === 0 || flags.events || flags.history)
      reports.push(simulationReport({ ...view, causes, verbose: flags.verbose }, terminal.out));
    terminal.out.write(reports.join('\n'));
    if (result.fault !== null) {
      const fault = describeFault(result.fault, places);
      terminal.err.write(`the run failed: ${fault}\n`);
    }
  }
}

const statuses: Readonly<Record<SimulationVerdict, ExitStatus>> = {
  ok: EXIT.yes,
  unanswered: EXIT.yes,
  unfinished: EXIT.unknown,
  unknown: EXIT.unknown,
  stalls: EXIT.no,
  violated: EXIT.no,
  failed: EXIT.no,
};

function historyLine(program: Program, event: ClientEvent): string {
  const message = printMessage(program, event.channel, event.fact);
  const action = event.kind === 'send' ? `sends to ${event.to}` : 'receives';
  return `${(event.at / 1000).toFixed(3).padStart(10)} ms  client:${event.client} ${action} ${message}`;
}

function readFaults(text: string): Parsed<readonly FaultName[]> {
  const faults = parseFaults(text);
  if (faults.kind === 'ok') return faults;
  return unknownName('fault', faults.error, [...faultNames, 'all', 'none']);
}

interface Replay {
  readonly rates: FaultRates;
  readonly shrinks: boolean;
  readonly keptFaults: readonly number[] | null;
}

/**
 * Parses how `verify` ran a counterexample: `all`, `none` or the numbers of the injected faults,
 * as in `0-3,7`. The prefix `small:` selects the small constants in the templates.
 */
function readReplay({ replay, why, whyNot }: SimFlags): Parsed<Replay> {
  if (replay === undefined)
    return ok({ rates: defaultFaultRates, shrinks: false, keptFaults: null });
  const [, small, kept] = /^(small:)?(all|none|\d{1,6}(?:[,-]\d{1,6})*)$/.exec(replay) ?? [];
  if (kept === undefined) return badValue('--replay', replay, 'the value that `verify` printed');
  const shrinks = small !== undefined;
  if (shrinks && why.length + whyNot.length > 0) {
    return badValue('--replay', replay, 'a run without `small:` for --why and --why-not');
  }
  const numbers = (kept.match(/[\d-]+/g) ?? []).flatMap((range) => {
    const [first = 0, last = first] = range.split('-').map(Number);
    return Array.from({ length: last - first + 1 }, (_, offset) => first + offset);
  });
  const keptFaults = kept === 'all' ? null : numbers;
  return ok({ rates: harshFaultRates, shrinks, keptFaults });
}
