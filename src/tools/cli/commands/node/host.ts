/** `optimize host`: a host of a managed deployment in containers, which a controller directs. */

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { ok } from '../../../../base/result.ts';
import { lockFolder } from '../../../../service/runtime/folder-lock.ts';
import { newLogger } from '../../../../service/runtime/logger.ts';
import { makeFolder } from '../../../../service/runtime/make-folder.ts';
import { metricsServer } from '../../../../service/runtime/metrics.ts';
import { portFailure } from '../../../../service/runtime/serve-node.ts';
import { VOLUME_FILE } from '../../../../service/runtime/volume.ts';
import { systemClock } from '../../../../service/wire/event-loop.ts';
import { controlServer } from '../../../../service/wire/host-control.ts';
import { type Credentials, readCredentials } from '../../../../service/wire/identity.ts';
import { parseAddress } from '../../../../service/wire/peers.ts';
import { bind } from '../../../../service/wire/sockets.ts';
import type { Context } from '../../context.ts';
import { EXIT, type ExitStatus } from '../../exit-status.ts';
import { inputError, printError, reportFailure } from '../../failure.ts';
import { readRuntimeFlags } from '../../options/runtime.ts';
import { allParsed, badValue, readAddress } from '../../options/values.ts';
import { describeSystemError } from '../../system-error.ts';
import { watchShutdown } from '../../terminal/shutdown.ts';

import { type HostFlags, ManagedHost, nodeDefaults } from './managed-host.ts';

/** Ends the process once the host has run. Its sockets would keep it alive. */
export async function hostCommand(context: Context, flags: HostFlags): Promise<ExitStatus> {
  const { terminal } = context;
  const address = parseAddress(flags.listen);
  const parsed = allParsed({
    listen: address?.kind === 'tcp' ? ok(address) : badValue('--listen', flags.listen, 'HOST:PORT'),
    metrics: readAddress('--metrics', flags.metrics),
    runtime: await readRuntimeFlags({ ...flags, ...nodeDefaults }),
  });
  if (parsed.kind === 'err') return reportFailure(terminal, inputError(...parsed.error), false);
  const { listen, metrics } = parsed.value;
  let credentials: Credentials;
  try {
    credentials = readCredentials(flags.credentials, Date.now());
  } catch (thrown) {
    const problem = `the credentials in ${flags.credentials} cannot be used: ${(thrown as Error).message}`;
    printError(terminal, problem, false);
    return EXIT.input;
  }
  try {
    makeFolder(flags.folder, 0o700);
    requireNoFixedData(flags.folder);
    process.on('exit', lockFolder(flags.folder));
  } catch (thrown) {
    printError(terminal, `${flags.folder} cannot be used: ${describeSystemError(thrown)}`, false);
    return EXIT.environment;
  }
  const stop = watchShutdown();
  const host = new ManagedHost(context, flags, listen.host);
  const servers = [
    [controlServer(credentials, (orders) => host.obey(orders)), listen],
    [
      metricsServer({ ...host.nodes, waitsFor: (needsLinks) => host.waitsFor(needsLinks) }),
      metrics,
    ],
  ] as const;
  for (const [server, to] of servers) {
    const bound = await bind(server, to);
    if (bound.kind === 'ok') continue;
    printError(terminal, portFailure(to, bound.error).message, false);
    process.exit(EXIT.environment);
  }
  newLogger('host', systemClock).info(
    { address: flags.listen, metrics: flags.metrics },
    'listening',
  );
  await stop.requested;
  await host.stop();
  process.exit(EXIT.yes);
}

/** The service would otherwise start empty, beside its data. */
function requireNoFixedData(folder: string): void {
  const places = ['.', ...readdirSync(folder)];
  if (!places.some((place) => existsSync(join(folder, place, VOLUME_FILE)))) return;
  throw new Error('it holds a fixed deployment. Emit that with --fixed, or use a new volume');
}
