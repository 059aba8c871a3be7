/**
 * `optimize verify PLAN`: checks that a plan refines its original, by random testing and model
 * checking. It does not rely on the optimizer or its proofs. Given a program, it checks the
 * program's own declarations, and before that each log that it declares against the contract.
 */

import { availableParallelism } from 'node:os';
import { jsonText } from '../../../base/json-document.ts';
import { err, map, ok, type Result } from '../../../base/result.ts';
import type { ExternalFunctions } from '../../../engine/exec/functions.ts';
import { faultNames } from '../../../engine/sim/faults.ts';
import { addressedProgram } from '../../../engine/verify/model/client-interface.ts';
import type { Scope } from '../../../engine/verify/model/scope.ts';
import { defaultVerifyOptions, type VerificationResult } from '../../../engine/verify/verify.ts';
import type { Program } from '../../../language/ir/program.ts';
import { type Checked, contractOf } from '../../../language/syntax/load.ts';
import type { MoveSimulation } from '../../../service/simulate/moves.ts';
import { withCauses } from '../../api/explain.ts';
import { missingFunctions } from '../../api/external-functions.ts';
import { loadLawful, specificationOf, type Texts } from '../../api/load.ts';
import { type PoolOutcome, verifyInWorkers } from '../../api/verify-pool.ts';
import type { Context } from '../context.ts';
import { EXIT, type ExitStatus } from '../exit-status.ts';
import { errorDocument, type Failure, inputError, loadFailure, reportFailure } from '../failure.ts';
import { checkWritable, noteGuarantee, noteShipped } from '../input/files.ts';
import { checkMoves } from '../input/moves.ts';
import { readAsRequested } from '../input/obtain-plan.ts';
import { selectContract, withHosts } from '../input/read-program.ts';
import type { Deployable } from '../input/target.ts';
import { planningWords } from '../options/planning.ts';
import { replicationWords } from '../options/replication.ts';
import { readScope, type ScopeFlags, withSends } from '../options/scope.ts';
import {
  allParsed,
  optional,
  readDiagramPath,
  readFunctionsFlag,
  readInteger,
  readSettings,
} from '../options/values.ts';
import { warnIfUncertified } from '../report/certificate.ts';
import { failedMoves, withMoves } from '../report/moves-report.ts';
import { type LogResult, verifyReport } from '../report/verify-report.ts';
import { watchInterrupts } from '../terminal/interrupt.ts';
import { verifyProgressView } from '../terminal/verify-progress.ts';

export interface VerifyFlags extends ScopeFlags {
  readonly exhaustive: boolean;
  readonly contract?: string;
  readonly fixed?: boolean;
  readonly send?: string;
  readonly states?: string;
  readonly seeds: string;
  readonly seed: string;
  readonly set: readonly string[];
  readonly workers?: string;
  readonly functions?: string;
  readonly out?: string;
  readonly verbose: boolean;
  readonly json: boolean;
}

/** The default state limit, which takes seconds to reach. */
const quickStates = 40_000;

/** The default for a log and for a replicated program, whose states are much slower to explore. */
const quickLogStates = 2_000;

/** The state limit with `--exhaustive`, which takes minutes and a few gigabytes to reach. */
const exhaustiveStates = 10_000_000;

/** The average number of steps of the original that may be explored per state of the plan. */
const stepsPerState = 50;

const workersMax = 64;

/** One round of scheduled runs is added for this many simulated runs. */
const seedsPerRound = defaultVerifyOptions.seeds / defaultVerifyOptions.comparedSeeds;

/** Likewise for one run with the directory and the controller. */
const seedsPerMoveRun = defaultVerifyOptions.seeds / 3;

export async function verifyCommand(
  context: Context,
  file: string,
  flags: VerifyFlags,
): Promise<ExitStatus> {
  const { terminal } = context;
  const defaultStates = flags.exhaustive ? exhaustiveStates : quickStates;
  const defaultWorkers = Math.min(availableParallelism(), workersMax);
  const parsed = allParsed({
    seeds: readInteger('--seeds', flags.seeds, 0, 1_000_000),
    seed: readInteger('--seed', flags.seed, 0),
    states: readInteger('--states', flags.states ?? String(defaultStates), 1, 1_000_000_000),
    workers: readInteger('--workers', flags.workers ?? String(defaultWorkers), 1, workersMax),
    bounds: readScope(flags),
    out: optional(flags.out, readDiagramPath),
    functions: await readFunctionsFlag(flags.functions),
  });
  if (parsed.kind === 'err')
    return reportFailure(terminal, inputError(...parsed.error), flags.json);
  const { seeds, seed, states, workers, bounds, functions } = parsed.value;
  const writable = flags.out === undefined ? null : checkWritable(flags.out, file);
  if (writable?.kind === 'err') return reportFailure(terminal, writable.error, flags.json);
  const read = await readSubject(context, file, flags, functions);
  if (read.kind === 'err') return reportFailure(terminal, read.error, flags.json);
  const missing = missingFunctions(read.value.plan, functions);
  if (missing !== null) return reportFailure(terminal, inputError(missing), flags.json);
  const named = withSends(
    bounds,
    addressedProgram(read.value.original, read.value.plan),
    flags.send,
  );
  if (named.kind === 'err') return reportFailure(terminal, inputError(...named.error), flags.json);
  const { functions: _, ...defaults } = defaultVerifyOptions;
  const comparedSeeds = Math.ceil(seeds / seedsPerRound);
  const interrupt = watchInterrupts(terminal, null, 'reporting the verdict so far');
  const check = async ({ original, plan, name, contract }: Subject): Promise<PoolOutcome> => {
    const hasLog = contract !== undefined || original.groups !== undefined;
    const isQuickLog = hasLog && flags.states === undefined && !flags.exhaustive;
    const scope = withStates(named.value, isQuickLog ? quickLogStates : states);
    const options = { ...defaults, scope, seeds, comparedSeeds, seed };
    const view = verifyProgressView(terminal);
    const against = original === plan ? '' : ` against ${nameOf(original)}`;
    terminal.err.write(`verifying ${name}${against}\n`);
    return await verifyInWorkers(
      { original, plan, options, modelCheck: true, functionsFile: flags.functions ?? null },
      { workers, signal: interrupt.signal, onProgress: view.show },
    ).finally(view.end);
  };
  const { subject, outcome, logs } = await checkLogsFirst(read.value, check, flags.exhaustive);
  const isClean = outcome.kind === 'finished' && outcome.result.counterexample === null;
  const moveRuns = isClean && !flags.fixed ? Math.ceil(seeds / seedsPerMoveRun) : 0;
  const schedules = Array.from({ length: moveRuns }, (_, index) => moveSchedule(seed, index));
  const checked = subject.deployable
    ? await checkMoves(subject.deployable, file, schedules, { functions, signal: interrupt.signal })
    : ok([]);
  interrupt.dispose();
  if (checked.kind === 'err') return reportFailure(terminal, checked.error, flags.json);
  const moves = checked.value;
  if (outcome.kind === 'died') {
    const message = `a verification process died (${outcome.how}) before there was a verdict`;
    terminal.err.write(`${message}\n`);
    if (flags.json) terminal.out.write(errorDocument([], message));
    return EXIT.environment;
  }
  const found = outcome.kind === 'finished' ? outcome.result : outcome.resultSoFar(functions);
  const result = withCauses(found, subject.texts, functions);
  printResult(context, { file, flags, subject, result, logs, moves });
  const failed = flags.out === undefined ? null : await writeDiagram(terminal, flags.out, result);
  const status = failedMoves(moves) ? EXIT.no : statusOf(result, flags.exhaustive);
  return failed ?? interrupt.status() ?? status;
}

/** Every other run has no restart, because a restart would explain any loss of volatile state. */
function moveSchedule(seed: number, index: number) {
  const faults = faultNames.filter((name) => index % 2 === 1 || !name.endsWith('restart'));
  return { seed: seed + index, faults };
}

interface Findings {
  readonly file: string;
  readonly flags: VerifyFlags;
  readonly subject: Subject;
  readonly result: VerificationResult;
  readonly logs: readonly LogResult[];
  readonly moves: readonly MoveSimulation[];
}

function printResult(context: Context, findings: Findings): void {
  const { file, flags, subject, result, logs, moves } = findings;
  const { original, plan, contract } = subject;
  const { out } = context.terminal;
  if (flags.json) {
    const about = { ...(contract && { log: original.name }), ...(logs.length > 0 && { logs }) };
    out.write(jsonText(withMoves({ ...result, ...about }, moves)));
    return;
  }
  const settings = flags.set.map((each) => `--set ${each}`);
  const selection = contract ? [`--contract ${original.name}`] : [];
  const planning = planningWords(contract ? null : context.planning).map(({ flag }) => flag);
  const requirements = [...replicationWords(context.replication), ...planning];
  const view = {
    input: [file, ...selection, ...settings, ...requirements].join(' '),
    logs,
    moves,
    ...(contract && { contract }),
    original: nameOf(original),
    isReplicated: original.groups !== undefined,
    isProgram: original === plan,
    verbose: flags.verbose,
  };
  out.write(verifyReport(result, view, out));
}

/** Returns the outcome of the first log that fails, or else of the subject, and the logs before. */
async function checkLogsFirst(
  subject: Subject,
  check: (subject: Subject) => Promise<PoolOutcome>,
  requiresComplete: boolean,
): Promise<{ subject: Subject; outcome: PoolOutcome; logs: readonly LogResult[] }> {
  const logs: LogResult[] = [];
  for (const log of subject.logs ?? []) {
    const outcome = await check(log);
    if (outcome.kind !== 'finished' || statusOf(outcome.result, requiresComplete) !== EXIT.yes) {
      return { subject: log, outcome, logs };
    }
    logs.push({ log: log.original.name, ...outcome.result });
  }
  return { subject, outcome: await check(subject), logs };
}

async function writeDiagram(
  terminal: Context['terminal'],
  file: string,
  { counterexample }: VerificationResult,
): Promise<ExitStatus | null> {
  if (counterexample === null) {
    terminal.err.write(`there is no counterexample, so ${file} was not written\n`);
    return null;
  }
  const { writeSequenceSvg } = await import('../report/sequence-svg.ts');
  return writeSequenceSvg(
    terminal,
    file,
    counterexample.run,
    'Counterexample',
    counterexample.claim,
  );
}

/** What is verified. A program is its own plan, and its own original unless it is replicated. */
interface Subject {
  readonly name: string;
  readonly original: Program;
  readonly plan: Program;
  readonly texts: Texts;
  /** Present if the programs are the contract program of a log. */
  readonly contract?: Checked;
  /** The logs that the file declares. */
  readonly logs?: readonly Subject[];
  /** Present for a plan. */
  readonly deployable?: Deployable;
}

function nameOf({ name, groups }: Program): string {
  return groups === undefined ? name : `the unreplicated ${name}`;
}

function logSubject(contract: Checked): Subject {
  const { program } = contract;
  const texts = { running: contract, original: contract };
  return { name: `the log ${program.name}`, original: program, plan: program, texts, contract };
}

function contractSubject(texts: Texts, log: string): Result<Subject, Failure> {
  return map(selectContract(texts, log), ({ running }) => logSubject(running));
}

async function readSubject(
  context: Context,
  file: string,
  { set: settings, contract, send }: VerifyFlags,
  functions: ExternalFunctions,
): Promise<Result<Subject, Failure>> {
  const set = readSettings(settings);
  if (set.kind === 'err') return err(inputError(...set.error));
  const { terminal } = context;
  // `--send` names commands of the service, so it selects the service.
  const logsOf = (text: Checked) =>
    send === undefined ? text.declaredLogs.map((name) => logSubject(contractOf(text, name))) : [];
  const read = await readAsRequested(context, file, settings, 'to-verify');
  if (read.kind === 'err') return read;
  if (read.value.kind === 'plan') {
    const { file: name, program, document, texts } = read.value.plan;
    warnIfUncertified(terminal, document);
    if (contract !== undefined) return contractSubject(texts, contract);
    const logs = logsOf(texts.original);
    const original = specificationOf(read.value.plan);
    return ok({ name, original, plan: program, texts, logs, deployable: read.value.plan });
  }
  if (read.value.isShipped) noteShipped(terminal, file);
  noteGuarantee(terminal, read.value.guarantee);
  const loaded = await loadLawful(read.value.source, set.value, functions);
  if (loaded.kind === 'err') return err(loadFailure(loaded.error));
  const checked = loaded.value;
  const texts = { running: checked, original: checked };
  if (contract !== undefined) return contractSubject(texts, contract);
  if (checked.contractOf !== undefined) return ok(logSubject(checked));
  const logs = logsOf(checked);
  return ok({
    name: file,
    original: checked.specification,
    plan: withHosts(checked).program,
    texts,
    logs,
  });
}

function withStates(scope: Scope, states: number): Scope {
  const originalStepsMax = stepsPerState * states;
  return { ...scope, statesMax: states, statesPerSearchMax: states, originalStepsMax };
}

function statusOf(
  { verdict, exhaustive, eventually = [] }: VerificationResult,
  requiresComplete: boolean,
): ExitStatus {
  const isComplete =
    exhaustive?.complete === true && eventually.every((each) => each.unchecked === 0);
  switch (verdict) {
    case 'refines':
      return EXIT.yes;
    case 'no-violation-found':
      return requiresComplete && !isComplete ? EXIT.unknown : EXIT.yes;
    case 'unknown':
      return EXIT.unknown;
    case 'stalls':
    case 'violated':
      return EXIT.no;
  }
}
