/**
 * A gateway inside a host (ADR 55). It reaches the nodes of its host without a socket. `pool.ts` is the
 * supervisor's side.
 */

import { type ConnectOptions, createClient } from '../client/connect.ts';
import type { Service } from '../client/service.ts';
import type { Sidecar, SidecarEnvironment } from '../runtime/control.ts';
import { importFunctions } from '../runtime/functions-file.ts';
import { newLogger } from '../runtime/logger.ts';
import { systemClock } from '../wire/event-loop.ts';
import type { SocketHandle } from '../wire/sockets.ts';
import { clientSettings, startGateway } from './gateway.ts';
import { Standby, type ToStandby } from './standby.ts';

export interface HostedSettings {
  readonly service: Service;
  /** Its name in logs and metrics. */
  readonly name: string;
  /** All gateways have the same ids, of which this one uses the part `index` of `count`. */
  readonly connect: Pick<ConnectOptions, 'peers' | 'credentials' | 'ids'>;
  readonly share: { readonly index: number; readonly count: number };
  readonly functionsFile: string | null;
  readonly logFile: string;
  readonly token: string;
  readonly filesMax: number;
  /** True if the probes of a client reach all nodes. */
  readonly isProbed: boolean;
}

/** What only the supervisor knows: the metrics of all other nodes and gateways, or the absent nodes. */
export type Question = { readonly about: 'metrics' } | { readonly about: 'absent'; waitMs: number };

export type ToGateway =
  | { readonly kind: 'answer'; readonly id: number; readonly items: readonly unknown[] }
  | { readonly kind: 'metrics' }
  | ToStandby;

export type FromGateway =
  | { readonly kind: 'started'; readonly problem: string | null }
  | { readonly kind: 'room'; readonly hasRoom: boolean }
  | { readonly kind: 'question'; readonly id: number; readonly question: Question }
  | { readonly kind: 'metrics'; readonly metrics: readonly object[] };

/** Accepts connections from the socket `listener`, as the gateways of other hosts do. */
export async function startSidecar(
  settings: HostedSettings,
  { network, listener, send }: SidecarEnvironment<FromGateway>,
): Promise<Sidecar<ToGateway>> {
  const { service, name, connect, share, isProbed } = settings;
  const log = newLogger(name, systemClock, settings.logFile);
  const functions = await importFunctions(settings.functionsFile);
  const options = { ...connect, ...clientSettings(log), functions };
  const client = createClient(service, options, { network, share });
  const awaited = new Map<number, (items: readonly never[]) => void>();
  let lastId = 0;
  const ask = (question: Question): Promise<readonly never[]> =>
    new Promise((resolve) => {
      awaited.set(++lastId, resolve);
      send({ kind: 'question', id: lastId, question });
    });
  const standby = new Standby({
    clock: systemClock,
    acceptFrom: (socket) => gateway.acceptFrom(socket),
    reportRoom: (hasRoom) => send({ kind: 'room', hasRoom }),
  });
  const started = await startGateway({
    ...settings,
    client,
    log,
    listen: listener,
    onConnections: (count) => standby.handleConnections(count),
    findAbsent: isProbed ? null : (waitMs) => ask({ about: 'absent', waitMs }),
    moreMetrics: () => ask({ about: 'metrics' }),
  });
  if (started.kind === 'err') {
    send({ kind: 'started', problem: started.error.reason });
    return { handle: () => undefined, stop: async () => client.close() };
  }
  const gateway = started.value;
  // If it is not ready even then, `/readyz` and every response say why.
  const report = (): void => send({ kind: 'started', problem: null });
  client.ready().then(report, report);
  const handle = async (message: ToGateway, socket?: SocketHandle): Promise<void> => {
    if (message.kind === 'metrics') return send({ ...message, metrics: await gateway.metrics() });
    if (message.kind !== 'answer') return standby.handle(message, socket);
    awaited.get(message.id)?.(message.items as readonly never[]);
    awaited.delete(message.id);
  };
  // A signal to the process group and the supervisor may both ask.
  let stopped: Promise<void> | undefined;
  const stop = (): Promise<void> => {
    standby.stop();
    stopped ??= gateway.stop();
    return stopped;
  };
  return { handle, stop };
}
