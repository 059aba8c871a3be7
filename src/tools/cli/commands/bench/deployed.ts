/** `optimize bench PLAN --peers FILE`: measures a deployment that is already running. */

import { join } from 'node:path';
import { jsonText } from '../../../../base/json-document.ts';
import { err, ok, type Result } from '../../../../base/result.ts';
import { type Topology, wireTopology } from '../../../../engine/exec/topology.ts';
import { channelNamed } from '../../../../language/ir/schema.ts';
import { type DeployedSettings, measureDeployed } from '../../../../service/measure/deployed.ts';
import { MeasurementFailure } from '../../../../service/measure/window.ts';
import { clientRanges, readCredentials } from '../../../../service/wire/identity.ts';
import { parsePeers } from '../../../../service/wire/peers.ts';
import { dialer } from '../../../../service/wire/sockets.ts';
import type { Context } from '../../context.ts';
import { EXIT, type ExitStatus } from '../../exit-status.ts';
import { inputError, reportFailure } from '../../failure.ts';
import { readText } from '../../input/files.ts';
import { readRunnable } from '../../input/read-program.ts';
import { readSettings } from '../../options/values.ts';
import { deployedReport, deployedVerdict } from '../../report/bench-deployed-report.ts';
import { reportStream, textOf } from '../../report/common.ts';
import { watchInterrupts } from '../../terminal/interrupt.ts';
import type { BenchFlags, BenchOptions } from './options.ts';

const statuses = { ok: EXIT.yes, violated: EXIT.no, unknown: EXIT.unknown } as const;

export interface DeployedRun {
  readonly file: string;
  readonly peersFile: string;
  readonly flags: BenchFlags;
  readonly options: BenchOptions;
  /** Returns the folder for the files of this run. */
  readonly folderOf: (program: string) => string;
  readonly fail: (message: string, status?: ExitStatus) => ExitStatus;
}

export async function benchDeployed(context: Context, run: DeployedRun): Promise<ExitStatus> {
  const { terminal } = context;
  const { file, peersFile, flags, options, fail } = run;
  const { functions, functionsFile, seed } = options.deployment;
  const set = readSettings(flags.set);
  if (set.kind === 'err') return reportFailure(terminal, inputError(...set.error), flags.json);
  const program = await readRunnable(context, file, { set: set.value, functions });
  if (program.kind === 'err') return reportFailure(terminal, program.error, flags.json);
  const text = await readText(peersFile);
  if (text.kind === 'err') return reportFailure(terminal, text.error, flags.json);
  const topology = wireTopology(program.value, functions);
  const names = topology.nodes.map(({ name }) => name);
  const peers = parsePeers(text.value.source.text, names);
  if (peers.kind === 'err') return fail(`${peersFile} can't be used: ${peers.error}`, EXIT.input);
  const identity = readIdentity(topology, run);
  if (identity.kind === 'err') return fail(identity.error, EXIT.input);
  const { name } = program.value;
  const settings: DeployedSettings = {
    ...identity.value,
    topology,
    functionsFile,
    peers: peers.value,
    warmupMs: options.warmupMs,
    windowMs: options.windowMs,
    seed,
    historyFile: join(run.folderOf(name), 'history.jsonl'),
  };
  const interrupt = watchInterrupts(terminal, null, 'stopping the clients');
  try {
    const measured = await measureDeployed(settings, interrupt.signal);
    const verdict = deployedVerdict(measured);
    const document = { schema: 'compart/bench-deployed@1', program: name, verdict, ...measured };
    terminal.out.write(
      flags.json
        ? jsonText(document)
        : textOf(deployedReport(name, measured, settings.historyFile, reportStream(terminal.out))),
    );
    return statuses[verdict];
  } catch (thrown) {
    if (!(thrown instanceof MeasurementFailure)) throw thrown;
    const status = interrupt.status();
    return status === null ? fail(thrown.message) : fail('interrupted before the end', status);
  } finally {
    interrupt.dispose();
  }
}

/** Reads the credentials, and finds the client ids that they allow for the workload's role. */
function readIdentity(
  { program, members }: Topology,
  { file, flags, options }: DeployedRun,
): Result<Pick<DeployedSettings, 'credentials' | 'ids' | 'clients'>, string> {
  const { workload } = program;
  const role = channelNamed(program, workload?.commands[0]?.send.relation ?? '')?.from;
  if (workload === null || role === undefined) {
    return err(`${file} has no commands to send; add a \`workload\` block`);
  }
  const folder = flags.credentials;
  const hint = 'use one folder of DIR/clients, which `optimize credentials PLAN --out DIR` writes';
  if (flags.insecure === (folder !== undefined)) {
    return err(`--peers needs either --credentials or --insecure; ${hint}`);
  }
  let credentials: DeployedSettings['credentials'] = null;
  let ids: DeployedSettings['ids'] | undefined = { role, first: 0, count: members(role) };
  try {
    if (folder !== undefined) {
      credentials = readCredentials(folder, Date.now());
      // This throws if TLS cannot use the key or the certificates.
      dialer(credentials);
      ids = clientRanges(credentials).find((range) => range.role === role);
    }
  } catch (thrown) {
    const reason = thrown instanceof Error ? thrown.message : String(thrown);
    return err(`the credentials in ${folder} can't be used (${reason}); ${hint}`);
  }
  const count = Math.min(ids?.count ?? 0, members(role) - (ids?.first ?? 0));
  if (ids === undefined || count < 1) {
    return err(`the credentials in ${folder} allow no id of the role \`${role}\`; ${hint}`);
  }
  const clients = options.clients ?? Math.min(workload.clients, count);
  if (clients > count) {
    return err(`--clients is ${clients}, and only ${count} ids of \`${role}\` may be used`);
  }
  return ok({ credentials, ids: { ...ids, count }, clients });
}
