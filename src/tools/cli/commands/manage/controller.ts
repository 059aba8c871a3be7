/** `optimize controller`: the controller's pod on Kubernetes. Only the emitted manifests start it. */

import { readFileSync } from 'node:fs';
import { openDirectory } from '../../../../service/client/connect.ts';
import { paths } from '../../../../service/emit/deployment.ts';
import type { ManagedSettings } from '../../../../service/emit/kubernetes.ts';
import { Admin } from '../../../../service/manage/admin.ts';
import { Autoscaler } from '../../../../service/manage/autoscale.ts';
import { Controller } from '../../../../service/manage/controller.ts';
import { KubernetesPlatform } from '../../../../service/manage/kubernetes-platform.ts';
import type { Target } from '../../../../service/manage/release.ts';
import { Authority, operatorIds } from '../../../../service/runtime/authority.ts';
import { importFunctions } from '../../../../service/runtime/functions-file.ts';
import { newLogger } from '../../../../service/runtime/logger.ts';
import { credentialDays } from '../../../../service/runtime/supervisor/supervisor.ts';
import { systemClock } from '../../../../service/wire/event-loop.ts';
import type { Context } from '../../context.ts';
import { EXIT, type ExitStatus } from '../../exit-status.ts';
import { printError, reportFailure } from '../../failure.ts';
import { watchShutdown } from '../../terminal/shutdown.ts';
import { autoscalingWith } from './autoscale.ts';
import { type AutoscaleFlags, readAutoscaleFlags } from './autoscale-flags.ts';

/** The contents of `controller.json` in the image. */
export interface ControllerFile {
  readonly settings: ManagedSettings;
  readonly autoscale: AutoscaleFlags;
  readonly first: Target;
}

export async function controllerCommand({ terminal }: Context): Promise<ExitStatus> {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env;
  if (host === undefined) {
    printError(
      terminal,
      'this command runs in the pod that `emit --format kubernetes` describes',
      false,
    );
    return EXIT.input;
  }
  const { settings, autoscale, first }: ControllerFile = JSON.parse(
    readFileSync('controller.json', 'utf8'),
  );
  const scaling = await readAutoscaleFlags(autoscale, first);
  if (scaling.kind === 'err') return reportFailure(terminal, scaling.error, false);
  const autoscaling = scaling.value && autoscalingWith(scaling.value);
  const authority = await Authority.open({
    folder: paths.authority,
    nowMs: Date.now(),
    days: credentialDays,
  });
  const platform = new KubernetesPlatform(settings, authority, `${host}:${port}`);
  const directory = openDirectory(
    () => platform.directories,
    await authority.issueClient(null, [operatorIds]),
  );
  const admin = new Admin(directory, Date.now, await importFunctions(settings.functions));
  const log = newLogger('controller', systemClock);
  const report = (text: string): void => log.info({}, text);
  const running = new Controller(admin, platform, report).run(first);
  if (autoscaling) void new Autoscaler(admin, { ...autoscaling, report }).run();
  await watchShutdown().requested;
  admin.close();
  autoscaling?.abort();
  await running;
  return EXIT.yes;
}
