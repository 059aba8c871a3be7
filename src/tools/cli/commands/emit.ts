/** `optimize emit PLAN --format NAME`: writes a plan as a program, a diagram or a deployment. */

import { join } from 'node:path';
import { match } from 'ts-pattern';
import { writePlan } from '../../../language/plan/codec.ts';
import { describeService } from '../../../service/client/describe.ts';
import { printClient, printService } from '../../../service/emit/client.ts';
import { diagramOf } from '../../../service/emit/diagram.ts';
import { printDot } from '../../../service/emit/dot.ts';
import { printMermaid } from '../../../service/emit/mermaid.ts';
import { drawSvg } from '../../../service/emit/svg.ts';
import { makeFolder } from '../../../service/runtime/make-folder.ts';
import type { LoadedPlan } from '../../api/load.ts';
import type { Context } from '../context.ts';
import { EXIT, type ExitStatus } from '../exit-status.ts';
import { inputError, reportFailure } from '../failure.ts';
import { writeAtomically, writeFailure } from '../input/files.ts';
import { readPlanOnly } from '../input/read-plan.ts';
import { readWithTypes } from '../input/read-program.ts';
import { commandMessages } from '../messages.ts';
import { unknownName } from '../options/values.ts';
import { warnIfUncertified } from '../report/certificate.ts';
import { type DeploymentFlags, deploymentFlags, emitDeployment } from './emit-deployment.ts';
import { emitDfir } from './emit-dfir.ts';

export interface EmitFlags extends DeploymentFlags {
  readonly format: string;
}

const formats = ['ir', 'json', 'dot', 'mermaid', 'svg', 'client', 'service'] as const;
type Format = (typeof formats)[number];
const allFormats = [...formats, 'kubernetes', 'compose', 'dfir'] as const;

/** Formats whose names are reserved but which are not implemented yet. */
const plannedFormats = ['hydroscope'];

const extensions: Readonly<Record<Format, string>> = {
  ir: 'plan.ir',
  json: 'plan.json',
  dot: 'plan.dot',
  mermaid: 'plan.mmd',
  svg: 'plan.svg',
  client: 'client.ts',
  service: 'service.json',
};

export async function emitCommand(
  context: Context,
  file: string,
  flags: EmitFlags,
): Promise<ExitStatus> {
  const { terminal } = context;
  const format = allFormats.find((each) => each === flags.format);
  if (format === undefined)
    return reportFailure(terminal, inputError(...unknownFormat(flags.format)), false);
  const isDeployment = format === 'kubernetes' || format === 'compose';
  const accepts = (flag: keyof DeploymentFlags): boolean =>
    isDeployment
      ? deploymentFlags[format].includes(flag)
      : format === 'dfir' && flag === 'functions';
  // Kubernetes takes every flag that any format takes.
  const stray = deploymentFlags.kubernetes
    .filter((flag) => flags[flag] && !accepts(flag))
    .map((key) => `--${key.replace(/[A-Z]/g, '-$&').toLowerCase()}`)
    .map((flag) => commandMessages.report('CF0041', undefined, { flag, format }));
  if (stray.length > 0) return reportFailure(terminal, inputError(...stray), false);
  if (format === 'dfir') return emitDfir(context, file, flags);
  if (format === 'client' || format === 'service') {
    // A program can be deployed as it is, so its clients need no plan.
    const read = await readWithTypes(context, file, {});
    if (read.kind === 'err') return reportFailure(terminal, read.error, false);
    const service = describeService(read.value.program, read.value.types);
    const text = format === 'client' ? printClient(service) : printService(service);
    return deliver(context, flags, `${service.name}.${extensions[format]}`, text);
  }
  const plan = await readPlanOnly(file, 'emit', context.replication);
  if (plan.kind === 'err') return reportFailure(terminal, plan.error, false);
  warnIfUncertified(terminal, plan.value.document);
  if (isDeployment) {
    const report = await emitDeployment(format, plan.value, flags, terminal.out);
    if (report.kind === 'err') return reportFailure(terminal, report.error, false);
    terminal.out.write(report.value);
    return EXIT.yes;
  }
  const name = `${plan.value.document.program.name}.${extensions[format]}`;
  return deliver(context, flags, name, await render(format, plan.value));
}

/** Writes the text to stdout, or to the file `name` in the folder of `--out`. */
function deliver({ terminal }: Context, flags: EmitFlags, name: string, text: string): ExitStatus {
  if (flags.out === undefined) {
    terminal.out.write(text);
    return EXIT.yes;
  }
  try {
    makeFolder(flags.out);
  } catch (thrown) {
    return reportFailure(terminal, writeFailure(flags.out, thrown), false);
  }
  const path = join(flags.out, name);
  const written = writeAtomically(path, text);
  if (written.kind === 'err') return reportFailure(terminal, written.error, false);
  terminal.out.write(`${path}\n`);
  return EXIT.yes;
}

async function render(
  format: Exclude<Format, 'client' | 'service'>,
  { document, original, program }: LoadedPlan,
): Promise<string> {
  const diagram = diagramOf(document, original, program);
  return match(format)
    .with('ir', () => document.ir)
    .with('json', () => writePlan(document))
    .with('dot', () => printDot(diagram))
    .with('mermaid', () => printMermaid(diagram))
    .with('svg', () => drawSvg(diagram))
    .exhaustive();
}

function unknownFormat(name: string): readonly ReturnType<typeof commandMessages.report>[] {
  if (plannedFormats.includes(name)) {
    return [commandMessages.report('CF0014', undefined, { format: name })];
  }
  const unknown = unknownName('format', name, allFormats);
  return unknown.kind === 'err' ? unknown.error : [];
}
