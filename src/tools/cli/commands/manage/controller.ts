/** `optimize controller`: the controller of a deployment in containers. Only the emitted manifests start it. */

import { readFileSync } from 'node:fs';
import { openDirectory } from '../../../../service/client/connect.ts';
import type { ManagedSettings } from '../../../../service/emit/kubernetes.ts';
import { Admin } from '../../../../service/manage/admin.ts';
import { Autoscaler } from '../../../../service/manage/autoscale.ts';
import { ComposePlatform } from '../../../../service/manage/compose-platform.ts';
import type {
  ContainerOptions,
  ContainerPlatform,
} from '../../../../service/manage/container-platform.ts';
import { Controller } from '../../../../service/manage/controller.ts';
import { KubernetesPlatform } from '../../../../service/manage/kubernetes-platform.ts';
import { Refusal, type Target } from '../../../../service/manage/release.ts';
import { Authority, operatorIds } from '../../../../service/runtime/authority.ts';
import { importFunctions } from '../../../../service/runtime/functions-file.ts';
import { newLogger } from '../../../../service/runtime/logger.ts';
import { makeFolder } from '../../../../service/runtime/make-folder.ts';
import { credentialDays } from '../../../../service/runtime/supervisor/supervisor.ts';
import { systemClock } from '../../../../service/wire/event-loop.ts';
import type { HostContact } from '../../../../service/wire/host-control.ts';
import type { Context } from '../../context.ts';
import { EXIT, type ExitStatus } from '../../exit-status.ts';
import { printError, reportFailure } from '../../failure.ts';
import { exists } from '../../input/files.ts';
import { watchShutdown } from '../../terminal/shutdown.ts';
import { readToken } from '../gateway/serve.ts';
import { autoscalingWith } from './autoscale.ts';
import { type AutoscaleFlags, readAutoscaleFlags } from './autoscale-flags.ts';

/** The contents of `controller.json` in the image. */
export interface ControllerFile {
  /** What it takes to create pods on Kubernetes, or else the hosts that exist. */
  readonly platform: ManagedSettings | { readonly hosts: readonly HostContact[] };
  /** The file name of the external functions in the image, or null. */
  readonly functions: string | null;
  readonly autoscale: AutoscaleFlags;
  readonly first: Target;
}

interface ControllerFlags {
  readonly folder: string;
  readonly credentials: string;
  readonly tokenFile?: string;
}

const CONTROLLER_FILE = 'controller.json';
const misplaced =
  'this command runs in the container that `emit --format kubernetes` or `compose` describes';

export async function controllerCommand(
  { terminal }: Context,
  flags: ControllerFlags,
): Promise<ExitStatus> {
  if (!exists(CONTROLLER_FILE)) {
    printError(terminal, misplaced, false);
    return EXIT.input;
  }
  const file: ControllerFile = JSON.parse(readFileSync(CONTROLLER_FILE, 'utf8'));
  const { first } = file;
  const scaling = await readAutoscaleFlags(file.autoscale, first);
  if (scaling.kind === 'err') return reportFailure(terminal, scaling.error, false);
  const autoscaling = scaling.value && autoscalingWith(scaling.value);
  const token = await readToken(flags.tokenFile);
  if (token.kind === 'err') return reportFailure(terminal, token.error, false);
  const folder = flags.credentials;
  const authority = await Authority.open({ folder, nowMs: Date.now(), days: credentialDays });
  const log = newLogger('controller', systemClock);
  const report = (text: string): void => log.info({}, text);
  const gateway = { service: first.release.service, token: token.value };
  let platform: ContainerPlatform;
  try {
    platform = platformOf(file, { authority, gateway, report }, flags.folder);
    await platform.load();
  } catch (thrown) {
    printError(terminal, (thrown as Error).message, false);
    return thrown instanceof Refusal ? EXIT.input : EXIT.environment;
  }
  const directory = openDirectory(
    () => platform.directories,
    await authority.issueClient(null, [operatorIds]),
  );
  const admin = new Admin(directory, Date.now, await importFunctions(file.functions));
  const running = new Controller(admin, platform, report).run(first);
  void platform.directHosts(admin);
  if (autoscaling) void new Autoscaler(admin, { ...autoscaling, report }).run();
  await watchShutdown().requested;
  admin.close();
  autoscaling?.abort();
  await running;
  return EXIT.yes;
}

function platformOf(
  { platform }: ControllerFile,
  options: ContainerOptions,
  folder: string,
): ContainerPlatform {
  makeFolder(folder, 0o700);
  if ('hosts' in platform) return new ComposePlatform(options, platform.hosts, folder);
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env;
  if (host === undefined) throw new Refusal(misplaced);
  return new KubernetesPlatform(options, platform, `${host}:${port}`);
}
