/**
 * `optimize run PLAN|PROGRAM`: runs a deployment as processes on this machine until it is stopped.
 */

import { existsSync } from 'node:fs';
import { counted } from '../../../../base/counted.ts';
import type { Program } from '../../../../language/ir/program.ts';
import type { HistoryVerdict } from '../../../../service/measure/load-protocol.ts';
import { shrinkHeap } from '../../../../service/runtime/shrink-heap.ts';
import { HostPool } from '../../../../service/runtime/supervisor/colocation.ts';
import type {
  DeploymentEvent,
  DeploymentOptions,
} from '../../../../service/runtime/supervisor/deployment-options.ts';
import { type Running, Supervisor } from '../../../../service/runtime/supervisor/supervisor.ts';
import type { Context } from '../../context.ts';
import { EXIT, type ExitStatus } from '../../exit-status.ts';
import { printError, reportFailure } from '../../failure.ts';
import { rejectedTexts } from '../../report/common.ts';
import { describeSystemError } from '../../system-error.ts';
import { watchShutdown } from '../../terminal/shutdown.ts';
import type { Terminal } from '../../terminal/terminal.ts';
import { autoscalingWith } from '../manage/autoscale.ts';
import { type HttpSettings, startHttp } from './http.ts';
import type { RunLoad } from './load.ts';
import { ManagedRun } from './managed.ts';
import { type RunFlags, type RunOptions, readRunFlags } from './options.ts';
import { prepareApart } from './prepare-apart.ts';
import { RunView, repaint, runDocument, startedLines } from './view.ts';

const repaintMs = 1_000;
const lineMs = 2_000;

export async function runCommand(
  context: Context,
  file: string,
  flags: RunFlags,
): Promise<ExitStatus> {
  const { terminal } = context;
  const options = await readRunFlags(flags);
  if (options.kind === 'err') return reportFailure(terminal, options.error, flags.json);
  const prepared = await prepareApart(context, file, flags, 'run');
  if (typeof prepared === 'number') return prepared;
  const { deployment } = options.value;
  const { origin, places, folder, first, colocation, binary, http } = prepared;
  const { program } = origin;
  const autoscaling = prepared.autoscale && autoscalingWith(prepared.autoscale);
  const isAlone = !existsSync(folder) && http === null;
  const events: DeploymentEvent[] = [];
  let supervisor: Running;
  try {
    const settings: DeploymentOptions = {
      ...deployment,
      folder,
      origin,
      places,
      binaryOf: () => binary,
      hostOf: new HostPool({ ...deployment, folder }).place(colocation),
      onEvent: (event) => {
        events.push(event);
        terminal.err.write(`${[event.node, event.kind].join(' ').trim()}: ${event.text}\n`);
      },
    };
    supervisor =
      typeof first === 'string'
        ? new Supervisor(program, settings)
        : new ManagedRun(program, {
            ...settings,
            origin: null,
            first,
            autoscaling,
          });
  } catch (thrown) {
    return failed(terminal, `${folder} can't be used: ${describeSystemError(thrown)}`, flags.json);
  }
  return deploy(terminal, {
    supervisor,
    flags,
    options: options.value,
    folder,
    events,
    program,
    http,
    isAlone,
  });
}

interface Deployed {
  readonly supervisor: Running;
  readonly flags: RunFlags;
  readonly options: RunOptions;
  readonly folder: string;
  readonly events: readonly DeploymentEvent[];
  readonly program: Program;
  readonly http: HttpSettings | null;
  readonly isAlone: boolean;
}

async function deploy(terminal: Terminal, deployed: Deployed): Promise<ExitStatus> {
  const { supervisor, flags, options, folder, isAlone } = deployed;
  const stop = watchShutdown();
  stop.onSecondSignal(() => supervisor.killAll());
  try {
    const problem = await Promise.race([supervisor.start(), stop.requested.then(() => null)]);
    if (stop.isRequested()) {
      await supervisor.stop();
      return EXIT.interrupted;
    }
    if (problem !== null) return failed(terminal, problem.message, flags.json);
    const { load: clients, deployment } = options;
    const http =
      deployed.http && (await startHttp(supervisor, deployed.http, { ...deployment, folder }));
    if (http?.kind === 'err') {
      await supervisor.stop();
      return reportFailure(terminal, http.error, flags.json);
    }
    for (const host of supervisor.sharedHosts) host.shrinkHeap();
    shrinkHeap();
    const lines = [...startedLines(supervisor, folder), ...(http?.value.lines ?? [])];
    // With `--json`, stdout is reserved for the final document.
    const stream = flags.json ? terminal.err : terminal.out;
    for (const line of lines) stream.write(`${line}\n`);
    const loadOptions = { ...deployment, program: deployed.program, clients, folder, isAlone };
    const load =
      clients === 0 ? null : await (await import('./load.ts')).startLoad(supervisor, loadOptions);
    if (options.load > 0 && load === null) {
      terminal.err.write('warning: the program declares no workload, so there is no load\n');
    }
    const startedAt = terminal.clock();
    await watch(terminal, deployed, { load, until: stop.requested });
    const seconds = (terminal.clock() - startedAt) / 1000;
    const history = (await load?.close()) ?? null;
    await http?.value.stop();
    const killed = await supervisor.stop();
    return finish(terminal, deployed, { load, history, killed, seconds });
  } finally {
    stop.dispose();
  }
}

/** Shows live statistics until a signal arrives, the time is up, or all processes have failed. */
async function watch(
  { out, err, clock }: Terminal,
  { supervisor, flags, options }: Deployed,
  { load, until }: { readonly load: RunLoad | null; readonly until: Promise<void> },
): Promise<void> {
  const stream = flags.json ? err : out;
  const view = new RunView(supervisor, load, clock);
  let painted = 0;
  const show = (): void => {
    if (stream.isTerminal) painted = repaint(stream, view.rows(), painted);
    else stream.write(`${view.line()}\n`);
  };
  let interval: ReturnType<typeof setInterval> | undefined;
  let timeout: ReturnType<typeof setTimeout> | undefined;
  const over = new Promise<void>((resolve) => {
    interval = setInterval(
      () => {
        show();
        if (supervisor.hasFailed) resolve();
      },
      stream.isTerminal ? repaintMs : lineMs,
    );
    if (options.forMs !== null) timeout = setTimeout(resolve, options.forMs);
  });
  await Promise.race([until, over]);
  clearInterval(interval);
  clearTimeout(timeout);
}

function finish(
  { out, err }: Terminal,
  { supervisor, flags, folder, events, options, program }: Deployed,
  ended: {
    readonly load: RunLoad | null;
    readonly history: HistoryVerdict | null;
    readonly killed: readonly string[];
    readonly seconds: number;
  },
): ExitStatus {
  const { load, history, killed, seconds } = ended;
  const survived = supervisor.nodes.flatMap(({ faults }) => {
    if (faults === null) return [];
    const message = `${faults.latest}; the node went on after ${counted(faults.count, 'fault')}`;
    return [{ kind: 'program', message } as const];
  });
  const failures = [...supervisor.failures, ...survived];
  const answered = load?.answered() ?? 0;
  if (flags.json) {
    const { durability, batching } = options.deployment;
    const counts = {
      clients: options.load,
      answered,
      retried: load?.retried() ?? 0,
      ...load?.rejected(),
      ...(history && { history }),
    };
    const settings = { program: program.name, engine: options.engine, durability, batching };
    const outcome = { folder, events, failures, killed, seconds, load: load && counts };
    out.write(runDocument({ ...settings, ...outcome }, supervisor.nodes));
  } else {
    const answers = load === null ? '' : `, ${answered} commands answered`;
    out.write(`stopped after ${seconds.toFixed(1)} s${answers}\n`);
    const rejected = load === null ? [] : rejectedTexts(load.rejected());
    for (const text of rejected) out.write(`rejected: ${text}\n`);
    if (history !== null) {
      const problem = history.problem === null ? '' : `; ${history.problem}`;
      out.write(
        `history of ${counted(history.commands, 'command')}: ${history.verdict}${problem}\n`,
      );
    }
  }
  if (killed.length > 0) err.write(`killed, since they did not stop: ${killed.join(', ')}\n`);
  for (const { message } of failures) err.write(`error: ${message}\n`);
  if (history?.verdict === 'violated') return EXIT.no;
  if (failures.some(({ kind }) => kind !== 'program' && kind !== 'limit')) return EXIT.environment;
  if (failures.some(({ kind }) => kind === 'program')) return EXIT.no;
  return failures.length > 0 ? EXIT.unknown : EXIT.yes;
}

function failed(terminal: Terminal, message: string, json: boolean): ExitStatus {
  printError(terminal, message, json);
  return EXIT.environment;
}
