/** The part of `run` that needs the compiler. Its result is plain data. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { counted } from '../../../../base/counted.ts';
import type { Diagnostic } from '../../../../base/diagnostic.ts';
import { ok } from '../../../../base/result.ts';
import type { ClausePlaces } from '../../../../engine/exec/fault.ts';
import type { Program } from '../../../../language/ir/program.ts';
import { isReplicated } from '../../../../language/ir/schema.ts';
import { machinesOf } from '../../../../language/ir/size.ts';
import type { Target } from '../../../../service/manage/release.ts';
import type { Colocation } from '../../../../service/runtime/supervisor/colocation.ts';
import type { Lineage } from '../../../../service/runtime/volume.ts';
import { findBorrowedIds } from '../../../api/borrowed-ids.ts';
import { clausePlaces } from '../../../api/clause-places.ts';
import type { Context } from '../../context.ts';
import { EXIT, type ExitStatus } from '../../exit-status.ts';
import { inputError, printError, reportFailure, showDiagnostics } from '../../failure.ts';
import { obtainEngine } from '../../input/dfir-engine.ts';
import { colocationOf, readDeployable } from '../../input/read-program.ts';
import { timestamp } from '../../input/saved-runs.ts';
import { targetOf } from '../../input/target.ts';
import { commandMessages } from '../../messages.ts';
import { type AutoscaleSettings, readAutoscaleFlags } from '../manage/autoscale-flags.ts';
import { type HttpSettings, prepareHttp } from './http.ts';
import { type RunFlags, readRunFlags } from './options.ts';

export interface Prepared {
  readonly origin: Lineage;
  readonly places: ClausePlaces;
  readonly folder: string;
  /** The first plan of a managed deployment, or the reason why the deployment is fixed. */
  readonly first: Target | string;
  readonly autoscale: AutoscaleSettings | null;
  /** Counts for a fixed deployment. */
  readonly colocation: Colocation;
  /** The path of the compiled engine, or null for Node.js. */
  readonly binary: string | null;
  readonly http: HttpSettings | null;
}

/** Resolves with the exit status if it has reported a failure. */
export async function prepare(
  context: Context,
  file: string,
  flags: RunFlags,
): Promise<Prepared | ExitStatus> {
  const { terminal } = context;
  const options = await readRunFlags(flags);
  if (options.kind === 'err') return reportFailure(terminal, options.error, flags.json);
  const { set, deployment, engine, http: port } = options.value;
  const { functions, functionsFile } = deployment;
  // These two then configure the autoscaler, and not the first plan.
  const later = flags.autoscale !== undefined && { machines: undefined, model: undefined };
  const planning = context.planning && { ...context.planning, ...later };
  const read = await readDeployable({ ...context, planning }, file, { set, functions });
  if (read.kind === 'err') return reportFailure(terminal, read.error, flags.json);
  const { program, steps } = read.value;
  const ports = checkPorts(program, deployment.portBase);
  if (ports !== null) return reportFailure(terminal, inputError(ports), flags.json);
  const http = port === null ? null : prepareHttp(read.value, port);
  if (http?.kind === 'err') return reportFailure(terminal, http.error, flags.json);
  const { original } = read.value.texts;
  if (http !== null) showDiagnostics(terminal.err, findBorrowedIds(original), original.source);
  const binary = engine === 'node' ? null : await obtainEngine(context, program, functionsFile);
  if (binary?.kind === 'err') return reportFailure(terminal, binary.error, flags.json);
  const folder = options.value.folder ?? freshFolder(program.name);
  const whyFixed = whyRunFixed(flags, folder);
  const target = whyFixed === null ? await targetOf(read.value, file) : ok(whyFixed);
  if (target.kind === 'err') return reportFailure(terminal, target.error, flags.json);
  const first = target.value;
  if (typeof first === 'string' && existsSync(join(folder, 'groups'))) {
    const problem = `${folder} holds a managed deployment. This one is fixed, because ${first}`;
    printError(terminal, problem, flags.json);
    return EXIT.environment;
  }
  const { written } = original;
  const isService = flags.folder ? written.roles.some(({ sequential }) => sequential) : false;
  if (typeof first === 'string' && !flags.fixed && (isService || isReplicated(written))) {
    terminal.err.write(
      `note: \`optimize apply\` cannot change this deployment, because ${first}\n`,
    );
  }
  const autoscale = await readAutoscaleFlags(flags, first);
  if (autoscale.kind === 'err') return reportFailure(terminal, autoscale.error, flags.json);
  return {
    origin: { program, original: read.value.original, steps },
    places: clausePlaces(read.value.texts),
    folder,
    first,
    autoscale: autoscale.value,
    colocation: colocationOf(read.value),
    binary: binary?.value ?? null,
    http: http?.value ?? null,
  };
}

/** A trial without a folder needs no controller, and so starts sooner. */
function whyRunFixed(flags: RunFlags, folder: string): string | null {
  if (flags.fixed) return '--fixed says so';
  if (flags.engine === 'dfir') return 'it runs on the DFIR engine';
  if (existsSync(join(folder, 'data'))) return `${folder} holds a fixed deployment`;
  return flags.folder === undefined && !flags.autoscale ? 'it has no --folder' : null;
}

/** Checks that there are enough consecutive ports above `--port`, one per node. */
function checkPorts(program: Program, portBase: number | null): Diagnostic | null {
  if (portBase === null) return null;
  const nodes = machinesOf(program);
  const portMax = 65_536 - nodes;
  if (portBase <= portMax) return null;
  const expected = `at most ${portMax}, because each of the ${counted(nodes, 'node')} needs its own port`;
  return commandMessages.report('CF0005', undefined, {
    flag: '--port',
    text: `${portBase}`,
    expected,
  });
}

function freshFolder(program: string): string {
  return join('.compart', 'deployments', `${timestamp()}-${program}-${process.ppid}`);
}
