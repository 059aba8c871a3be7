/** `optimize explore [PROGRAM|PLAN]`: serves the explorer on loopback, or writes it as one file. */

import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, resolve, sep } from 'node:path';
import { jsonText, parseJson, valueAt } from '../../../../base/json-document.ts';
import { filesOf } from '../../../../base/linked-source.ts';
import { err, ok, type Result } from '../../../../base/result.ts';
import { readSerialized } from '../../../../egraph/serialize.ts';
import type { PlanDocument } from '../../../../language/plan/document.ts';
import { printEGraph } from '../../../../optimizer/search/print-egraph.ts';
import type { BenchDocument } from '../../../../service/measure/bench-document.ts';
import { attempt } from '../../../api/import-files.ts';
import { shippedFolders } from '../../../api/shipped-folder.ts';
import { explorerDocument, readAttachment, sampleRuns } from '../../../explorer/assemble.ts';
import type {
  EGraphDocument,
  ExplorerDocument,
  PlaygroundFiles,
} from '../../../explorer/document.ts';
import { pageText } from '../../../explorer/html.ts';
import type { Context } from '../../context.ts';
import { EXIT, type ExitStatus } from '../../exit-status.ts';
import { type Failure, inputError, reportFailure } from '../../failure.ts';
import { checkWritable, readText, shippedNames, writeAtomically } from '../../input/files.ts';
import { obtainPlan } from '../../input/obtain-plan.ts';
import { benchFolder, latestPlan, runsFolder, savedFiles } from '../../input/saved-runs.ts';
import { commandMessages } from '../../messages.ts';
import type { PlanFlags } from '../../options/planning.ts';
import { readFunctionsFlag, readInteger } from '../../options/values.ts';
import { planName } from '../../report/optimize-report.ts';
import { watchShutdown } from '../../terminal/shutdown.ts';
import { serveExplorer } from './server.ts';

export interface ExploreFlags extends PlanFlags {
  readonly out?: string;
  readonly port?: string;
  readonly json: boolean;
}

export async function exploreCommand(
  context: Context,
  first: string | undefined,
  rest: readonly string[],
  flags: ExploreFlags,
): Promise<ExitStatus> {
  const { terminal } = context;
  const fail = (failure: Failure): ExitStatus => reportFailure(terminal, failure, flags.json);
  const port = readInteger('--port', flags.port ?? '0', 0, 65_535);
  if (port.kind === 'err') return fail(inputError(...port.error));
  // A counterexample of a program can be shown without any plan.
  const startsWithResult =
    first?.endsWith('.json') === true && (await readAttachments([first])).kind === 'ok';
  const [given, results] = startsWithResult ? [undefined, [first, ...rest]] : [first, rest];
  const writable =
    flags.out === undefined ? null : checkWritable(flags.out, given ?? '', ...results);
  if (writable?.kind === 'err') return fail(writable.error);
  const isServed = flags.out === undefined && !flags.json;
  const hasNoPlan = latestPlan() === null && (isServed || results.length > 0);
  const collected = await collect(context, given ?? (hasNoPlan ? null : 'latest'), results, flags);
  if (collected.kind === 'err') return fail(collected.error);
  const { document, interrupted } = collected.value;
  if (flags.out !== undefined) {
    const written = writeAtomically(flags.out, pageText(document));
    if (written.kind === 'err') return fail(written.error);
    if (!flags.json) terminal.out.write(`Wrote ${flags.out}. It opens in a browser, offline.\n`);
  }
  if (flags.json) terminal.out.write(jsonText(document));
  if (!isServed || interrupted !== null) return interrupted ?? EXIT.yes;

  const page = pageText(document, playgroundFiles(document.plan));
  const functionsFile = flags.functions === undefined ? null : resolve(flags.functions);
  const server = await serveExplorer({ page, port: port.value, functionsFile });
  if (server.kind === 'err') {
    const parameters = { address: `127.0.0.1:${port.value}`, code: server.error };
    const failure = inputError(commandMessages.report('CF0062', undefined, parameters));
    return fail({ ...failure, status: EXIT.environment });
  }
  const shutdown = watchShutdown();
  terminal.out.write(`The explorer is at ${server.value.url}\n`);
  terminal.err.write('It is open to this machine only. Press Ctrl-C to stop it.\n');
  await shutdown.requested;
  await server.value.close();
  shutdown.dispose();
  return shutdown.status();
}

interface Collected {
  readonly document: ExplorerDocument;
  readonly interrupted: ExitStatus | null;
}

async function collect(
  context: Context,
  file: string | null,
  results: readonly string[],
  flags: ExploreFlags,
): Promise<Result<Collected, Failure>> {
  const attached = await readAttachments(results);
  if (attached.kind === 'err') return attached;
  const { runs, bench } = attached.value;
  if (file === null)
    return ok({ document: explorerDocument(null, attached.value), interrupted: null });
  const functions = await readFunctionsFlag(flags.functions);
  if (functions.kind === 'err') return err(inputError(...functions.error));
  const obtained = await obtainPlan(context, file, flags);
  if (obtained.kind === 'err') return obtained;
  const { plan, finished, interrupted } = obtained.value;
  const { document } = plan;
  if (bench !== null && bench.plan !== document.certificate.digest) {
    const parameters = { file: 'the benchmark', problem: `it did not measure the plan of ${file}` };
    return err(inputError(commandMessages.report('CF0061', undefined, parameters)));
  }
  const optimized = finished?.optimized;
  const parts = {
    egraph: optimized ? JSON.parse(printEGraph(optimized)) : savedEGraph(plan.file, document),
    runs: [...runs, ...(await sampleRuns(plan, functions.value))],
    bench: bench ?? savedBench(document),
  };
  return ok({ document: explorerDocument(document, parts), interrupted });
}

async function readAttachments(
  files: readonly string[],
): Promise<Result<Pick<ExplorerDocument, 'runs' | 'bench'>, Failure>> {
  const runs: ExplorerDocument['runs'][number][] = [];
  let bench: BenchDocument | null = null;
  for (const file of files) {
    const text = await readText(file);
    if (text.kind === 'err') return text;
    const read = readAttachment(text.value.source.text);
    if (read.kind === 'err') {
      const parameters = { file, problem: read.error };
      return err(inputError(commandMessages.report('CF0061', undefined, parameters)));
    }
    if (read.value.schema === 'compart/bench@1') bench = read.value;
    else runs.push({ title: file, document: read.value, isForeign: true });
  }
  return ok({ runs, bench });
}

/** Finds the e-graph beside the plan's file, or in a saved run with the same plan. */
function savedEGraph(file: string, plan: PlanDocument): EGraphDocument | null {
  const runs = savedFiles(runsFolder, 'plan.json').filter((path) => path.includes(planName(plan)));
  for (const folder of [file, ...runs].map((path) => dirname(path))) {
    const saved = parseJson(textOf(join(folder, 'plan.json')));
    const digest = saved.kind === 'ok' ? valueAt(saved.value, ['certificate', 'digest']) : null;
    if (digest !== plan.certificate.digest) continue;
    const text = textOf(join(folder, 'egraph.json'));
    if (readSerialized(text).kind === 'ok') return JSON.parse(text);
  }
  return null;
}

/** Finds the newest benchmark of the plan. */
function savedBench({ certificate }: PlanDocument): BenchDocument | null {
  for (const path of savedFiles(benchFolder, 'bench.json')) {
    const read = readAttachment(textOf(path));
    if (read.kind === 'err' || read.value.schema !== 'compart/bench@1') continue;
    if (read.value.plan === certificate.digest) return read.value;
  }
  return null;
}

/** Returns the empty text for a file that cannot be read. */
function textOf(path: string): string {
  return attempt(() => readFileSync(path, 'utf8')) ?? '';
}

/** Collects all that the playground may read, so that no request makes the server read a file. */
function playgroundFiles(plan: PlanDocument | null): PlaygroundFiles {
  const files = new Map<string, string>();
  for (const folder of shippedFolders) {
    for (const path of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
      if (path.endsWith('.ir')) files.set(path.replaceAll(sep, '/'), textOf(join(folder, path)));
    }
  }
  const { name = 'voting', text = '' } = plan?.program ?? {};
  for (const { path, start, end } of plan === null ? [] : filesOf({ name, text })) {
    // The main file of a linked text has the empty path.
    files.set(path || `${name}.ir`, text.slice(start, end));
  }
  const programs = [...new Set([`${name}.ir`, ...shippedNames()])];
  return { files: Object.fromEntries(files), programs };
}
