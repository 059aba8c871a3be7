/** `optimize emit PLAN --format kubernetes|compose`: writes a folder that builds and deploys a plan. */

import { chmodSync, cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, extname, join } from 'node:path';
import { groupBy } from '../../../base/collections.ts';
import { counted } from '../../../base/counted.ts';
import { sha256 } from '../../../base/digest.ts';
import { rate as rateText } from '../../../base/figures.ts';
import { nameList } from '../../../base/quoted.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { wireTopology } from '../../../engine/exec/topology.ts';
import { isReplicated } from '../../../language/ir/schema.ts';
import { writePlan } from '../../../language/plan/codec.ts';
import { bindingPlacement } from '../../../language/plan/machines.ts';
import { rolesWithoutSpare } from '../../../language/plan/survival.ts';
import { rustVersionMin, standaloneProject } from '../../../service/dfir/project.ts';
import {
  composeContacts,
  composeFiles,
  managedComposeFiles,
} from '../../../service/emit/compose.ts';
import {
  containersOf,
  type Deployment,
  describeDeployment,
  dnsLabel,
  enginePaths,
  type Files,
  imageFiles,
  machineLabel,
  USER_ID,
} from '../../../service/emit/deployment.ts';
import {
  type KubernetesOptions,
  kubernetesFiles,
  managedFiles,
} from '../../../service/emit/kubernetes.ts';
import type { Target } from '../../../service/manage/release.ts';
import { processesOf } from '../../../service/manage/release.ts';
import { defaultClients } from '../../../service/runtime/authority.ts';
import { makeFolder } from '../../../service/runtime/make-folder.ts';
import { collectorFlags } from '../../../service/runtime/supervisor/child.ts';
import { namedHosts } from '../../../service/wire/named-hosts.ts';
import { missingFunctions } from '../../api/external-functions.ts';
import type { LoadedPlan } from '../../api/load.ts';
import { compilerAssets, imageBundleFolders } from '../../api/shipped-folder.ts';
import { EXIT } from '../exit-status.ts';
import { type Failure, inputError } from '../failure.ts';
import { readExterns } from '../input/dfir-engine.ts';
import { checkWritableFolder, exists, isDirectory, writeFailure } from '../input/files.ts';
import { colocationOf } from '../input/read-program.ts';
import { targetOf } from '../input/target.ts';
import { commandMessages } from '../messages.ts';
import { readEngine } from '../options/engine.ts';
import {
  allParsed,
  badValue,
  optional,
  type Parsed,
  readFunctionsFlag,
  readRate,
} from '../options/values.ts';
import { field, reportStream, textOf, verdictLines } from '../report/common.ts';
import type { Stream } from '../terminal/terminal.ts';
import { describePlan } from './emit-dfir.ts';
import { type AutoscaleFlags, readAutoscaleFlags } from './manage/autoscale-flags.ts';
import type { ControllerFile } from './manage/controller.ts';

export type DeploymentFormat = 'kubernetes' | 'compose';

export interface DeploymentFlags extends AutoscaleFlags {
  readonly fixed?: boolean;
  readonly out?: string;
  readonly image?: string;
  readonly engine?: string;
  readonly functions?: string;
  readonly waitForPeers?: boolean;
  readonly namespace?: string;
  readonly target?: string;
  readonly storage?: string;
}

/** The flags that each format takes besides `--out`. */
export const deploymentFlags: Readonly<
  Record<DeploymentFormat, readonly (keyof DeploymentFlags)[]>
> = {
  kubernetes: [
    'image',
    'engine',
    'functions',
    'waitForPeers',
    'namespace',
    'target',
    'storage',
    'fixed',
    'autoscale',
    'machines',
    'model',
  ],
  compose: ['image', 'engine', 'functions', 'waitForPeers', 'fixed'],
};

/** Its presence shows that the files of a folder may be overwritten. */
const PLAN_FILE = 'app/plan.json';
const CONTROLLER_FILE = 'app/controller.json';

/** Writes the folder, and returns the report. */
export async function emitDeployment(
  format: DeploymentFormat,
  plan: LoadedPlan,
  flags: DeploymentFlags,
  stream: Stream,
): Promise<Result<string, Failure>> {
  const { document, program } = plan;
  const { out } = flags;
  if (out === undefined) {
    return err(inputError(commandMessages.report('CF0040', undefined, { format })));
  }
  const settings = await readSettings(flags, plan);
  if (settings.kind === 'err') return err(inputError(...settings.error));
  const { functions, isCompiled, ...sizes } = settings.value;
  const engine = isCompiled ? engineFiles(plan, flags.functions) : ok({});
  if (engine.kind === 'err') return engine;
  const bundle = imageBundleFolders.find(exists);
  if (bundle === undefined) {
    const unbuilt = inputError(commandMessages.report('CF0043', undefined, {}));
    return err({ ...unbuilt, status: EXIT.environment });
  }
  const functionsFile =
    flags.functions === undefined ? null : `functions${extname(flags.functions)}`;
  const target = await firstTarget(format, plan, flags);
  if (target.kind === 'err') return target;
  const first = target.value;
  const autoscaling = await readAutoscaleFlags(flags, first);
  if (autoscaling.kind === 'err') return autoscaling;
  const { autoscale, machines, model } = flags;
  const modelFile = model !== undefined && exists(model) ? model : null;
  const scaling = {
    autoscale,
    machines,
    model: modelFile ? 'model.json' : model,
    functions: functionsFile ?? undefined,
  };
  const app: Files = {
    ...(modelFile && { 'app/model.json': readFileSync(modelFile, 'utf8') }),
    [PLAN_FILE]: writePlan(document),
    ...engine.value,
    ...(flags.functions === undefined
      ? {}
      : { [`app/${functionsFile}`]: readFileSync(flags.functions, 'utf8') }),
  };
  const name = dnsLabel(document.program.name);
  // The names of the bundle's chunks contain their hashes, so a new image gets a new tag.
  const contents = [
    format,
    app,
    typeof first === 'string' || [scaling, sizes, flags.waitForPeers],
    readdirSync(bundle, { recursive: true }).sort(),
  ];
  const topology = wireTopology(program, functions);
  // `optimize credentials` issues fewer than two of these if the program declares very few clients.
  const identities = [...defaultClients(topology, topology.clients).keys()];
  const deployment = describeDeployment(
    { ...document.plan, placement: bindingPlacement(document) },
    topology,
    {
      gatewayIdentities: identities.filter((identity) => identity.startsWith('gateway-')),
      name,
      image: flags.image ?? `${name}:${sha256(JSON.stringify(contents)).slice(0, 12)}`,
      functions: functionsFile,
      isCompiled,
      waitsForPeers: flags.waitForPeers === true,
    },
    isCompiled ? [] : namedHosts(topology, colocationOf(plan)),
  );
  const user = `${process.getuid?.() ?? USER_ID}:${process.getgid?.() ?? USER_ID}`;
  const fixedFiles = () =>
    format === 'compose' ? composeFiles(deployment, user) : kubernetesFiles(deployment, sizes);
  const written = writeFolder(out, bundle, {
    ...app,
    ...imageFiles(collectorFlags, isCompiled ? rustVersionMin : null),
    ...(typeof first === 'string'
      ? fixedFiles()
      : controlledFiles(deployment, format === 'compose' ? { user } : sizes, {
          first,
          autoscale: scaling,
        })),
  });
  if (written.kind === 'err') return written;
  const sizedFor = format === 'compose' ? null : sizes.rate;
  return ok(report(deployment, { out, plan: plan.file, sizedFor, first }, reportStream(stream)));
}

/** Resolves with the reason if the deployment is fixed. */
async function firstTarget(
  format: DeploymentFormat,
  plan: LoadedPlan,
  flags: DeploymentFlags,
): Promise<Result<Target | string, Failure>> {
  if (flags.fixed) return ok('--fixed says so');
  if (flags.engine === 'dfir') return ok('it runs on the DFIR engine');
  const target = await targetOf(plan, plan.file);
  if (target.kind === 'err' || typeof target.value === 'string' || format !== 'compose')
    return target;
  const first = target.value;
  const hosts = plan.program.hosts?.length ?? first.groups * first.release.processes;
  const fits = new Set(first.placement.directory).size <= hosts;
  return ok(fits ? first : 'its directory needs more hosts than it has');
}

function controlledFiles(
  deployment: Deployment,
  options: KubernetesOptions | { readonly user: string },
  { first, autoscale }: Pick<ControllerFile, 'first' | 'autoscale'>,
): Files {
  const { name, image, functions, waitsForPeers = false } = deployment;
  const fileWith = (platform: ControllerFile['platform']): Files => {
    const file: ControllerFile = { platform, functions, autoscale, first };
    return { [CONTROLLER_FILE]: JSON.stringify(file) };
  };
  if ('user' in options) {
    return {
      ...managedComposeFiles(deployment, options.user),
      ...fileWith({ hosts: composeContacts(deployment) }),
    };
  }
  const { capacity, release } = first;
  const settings = { name, image, functions, waitsForPeers, capacity, spread: release.spread };
  return { ...managedFiles(deployment, options), ...fileWith({ ...options, ...settings }) };
}

/** Returns the Cargo project that the image builds. */
function engineFiles(plan: LoadedPlan, functionsFile: string | undefined): Result<Files, Failure> {
  const externs = readExterns(plan.program, functionsFile);
  if (externs.kind === 'err') return externs;
  const files = standaloneProject(describePlan(plan), enginePaths.binary, externs.value?.text);
  return ok(
    Object.fromEntries([...files].map(([path, text]) => [`${enginePaths.project}/${path}`, text])),
  );
}

async function readSettings(flags: DeploymentFlags, { document, program }: LoadedPlan) {
  const matching = (flag: string, text: string | undefined, pattern: RegExp, expected: string) =>
    optional(text, (given) => (pattern.test(given) ? ok(given) : badValue(flag, given, expected)));
  const { throughput } = document.plan.predicted;
  const readReachable = (text: string): Parsed<number> => {
    const read = readRate('--target', text);
    if (read.kind === 'err' || read.value <= throughput) return read;
    return badValue(
      '--target',
      text,
      `at most the predicted throughput of ${rateText(throughput)}`,
    );
  };
  const parsed = allParsed({
    image: matching(
      '--image',
      flags.image,
      /^[a-z\d][a-z\d._:/-]*(:\w[\w.-]*)?(@sha256:[\da-f]{64})?$/,
      'an image name, such as `registry.example.com/paxos:1`',
    ),
    namespace: matching(
      '--namespace',
      flags.namespace,
      /^[a-z\d]([a-z\d-]{0,61}[a-z\d])?$/,
      'at most 63 lower-case letters, digits and inner hyphens',
    ),
    storage: matching('--storage', flags.storage, /^[1-9]\d*[MGT]i?$/, 'a size, such as `10Gi`'),
    engine: optional(flags.engine, readEngine),
    rate: optional(flags.target, readReachable),
    functions: await readFunctionsFlag(flags.functions),
  });
  if (parsed.kind === 'err') return parsed;
  const { namespace, storage, engine, rate, functions } = parsed.value;
  const missing = missingFunctions(program, functions);
  if (missing !== null) return err([missing]);
  return ok({
    functions,
    isCompiled: engine === 'dfir',
    namespace,
    storage: storage ?? '1Gi',
    // The default fits a development cluster.
    rate: rate ?? Math.min(2000, throughput / 20),
  });
}

/** Writes the files and the bundle. Other files in the folder, such as credentials, are kept. */
function writeFolder(out: string, bundle: string, files: Files): Result<void, Failure> {
  const writable = checkWritableFolder(out);
  if (writable.kind === 'err') return writable;
  const app = join(out, 'app');
  const foreign = [app, ...Object.keys(files).map((path) => join(out, path))].find(exists);
  if (foreign !== undefined && !exists(join(out, PLAN_FILE))) {
    return err(inputError(commandMessages.report('CF0042', undefined, { file: foreign })));
  }
  try {
    for (const [path, text] of Object.entries(files)) {
      makeFolder(dirname(join(out, path)));
      writeFileSync(join(out, path), text, { mode: path.endsWith('.sh') ? 0o777 : 0o666 });
    }
    rmSync(join(app, 'compart'), { recursive: true, force: true });
    cpSync(bundle, join(app, 'compart'), { recursive: true });
    // The controller's container also compiles and optimizes.
    for (const [path, from] of CONTROLLER_FILE in files ? compilerAssets() : []) {
      cpSync(from, join(app, 'compart', path), { recursive: true });
    }
    // The image keeps these modes, and its user does not own the files.
    for (const path of ['.', ...readdirSync(app, { recursive: true, encoding: 'utf8' })]) {
      chmodSync(join(app, path), isDirectory(join(app, path)) ? 0o755 : 0o644);
    }
    return ok(undefined);
  } catch (thrown) {
    return err(writeFailure(out, thrown));
  }
}

interface Summary {
  readonly out: string;
  readonly plan: string;
  /** The commands per second that the CPU requests are sized for. Null for Compose. */
  readonly sizedFor: number | null;
  /** The first plan of a managed deployment, or why the deployment is fixed. */
  readonly first: Target | string;
}

function labelSteps(deployment: Deployment): readonly string[] {
  const zones = groupBy(deployment.placement, ({ zone }) => zone);
  return Array.from(zones, ([zone, machines]) => {
    const numbers =
      zones.size === 1
        ? `from 0 to ${machines.length - 1}`
        : `in ${machines.map(({ machine }) => machine).join(', ')}, all in zone ${zone}`;
    return `for N ${numbers}: kubectl label node NODE ${machineLabel(deployment)}=N`;
  });
}

function report(
  deployment: Deployment,
  { out, plan, sizedFor, first }: Summary,
  stream: Stream,
): string {
  const { topology, gateway, image } = deployment;
  const { columns } = stream;
  const containers = containersOf(deployment).length;
  const inHosts = containers < topology.nodes.length ? ` in ${counted(containers, 'host')}` : '';
  const gateways = counted(deployment.gatewayIdentities.length, 'gateway');
  const verdict =
    typeof first === 'string'
      ? `${out} deploys ${counted(topology.nodes.length, 'node')}${inHosts} and ${gateways}`
      : `${out} deploys a controller and ${counted(processesOf(first), 'node')}`;
  const essential = rolesWithoutSpare(topology.program);
  const next = [
    `optimize credentials ${plan} --out ${join(out, 'credentials')}`,
    ...(gateway === null && typeof first === 'string'
      ? []
      : [`openssl rand -hex 32 > ${join(out, 'credentials/token')}`]),
    `docker build --tag ${image} ${out}`,
    ...(sizedFor !== null && typeof first === 'string' ? labelSteps(deployment) : []),
    ...(sizedFor === null
      ? [`docker compose --project-directory ${out} up --wait`]
      : [`push or load the image into the cluster, then kubectl apply -k ${out}`]),
  ];
  const platform = sizedFor === null ? 'Docker Compose' : 'Kubernetes';
  const lines = [...verdictLines('ok', 'good', `${verdict} on ${platform}.`, stream)];
  if (sizedFor !== null) {
    const text = `predicted CPU time at ${rateText(sizedFor)}; see --target`;
    lines.push(...field('Requests', [text], columns));
  }
  if (typeof first !== 'string') next.push(`${join(out, 'admin.sh')} status`);
  else if (isReplicated(topology.program.written ?? topology.program)) {
    lines.push(
      ...field('Fixed', [`\`optimize apply\` cannot change it, because ${first}`], columns),
    );
  }
  const spread = typeof first === 'string' || sizedFor === null ? undefined : first.release.spread;
  if (spread !== undefined) {
    const text = `planned for ${counted(spread.machines, 'host')} in ${counted(spread.zones, 'zone')}; with fewer, pods may stay pending`;
    lines.push(...field('Placement', [text], columns));
  }
  if (essential.length > 0) {
    const text = `${nameList(essential, 5)}: commands may wait while any member restarts`;
    lines.push(...field('No spare', [text], columns));
  }
  return textOf([...lines, ...field('Next', next, Number.POSITIVE_INFINITY)]);
}
