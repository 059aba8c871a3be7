/** Starts a gateway for `gateway` and for `run --http`, and explains why one cannot start. */

import { err, ok, type Result } from '../../../../base/result.ts';
import type { Client } from '../../../../service/client/client.ts';
import { type ConnectOptions, createClient } from '../../../../service/client/connect.ts';
import { ClientError } from '../../../../service/client/errors.ts';
import { type Service, whyAmbiguous } from '../../../../service/client/service.ts';
import {
  type Gateway,
  type GatewayOptions,
  startGateway,
} from '../../../../service/gateway/gateway.ts';
import { printAddress } from '../../../../service/wire/stream.ts';
import { EXIT } from '../../exit-status.ts';
import { type Failure, inputError } from '../../failure.ts';
import { commandMessages } from '../../messages.ts';

export interface Serving extends Omit<GatewayOptions, 'client' | 'filesMax'> {
  readonly service: Service;
  readonly connect: ConnectOptions;
}

export async function serve(
  serving: Serving,
): Promise<Result<Gateway & { readonly client: Client }, Failure>> {
  const { service, connect, listen, log } = serving;
  const onConnection = (peer: string, problem: string | null): void =>
    problem === null
      ? log.info({ peer }, 'connected')
      : log.warn({ peer, problem }, 'disconnected');
  // The report looks up the name of each connected peer, so it is made before there is one.
  const report = process.report.getReport() as { userLimits?: { open_files: { soft: unknown } } };
  const filesMax = Number(report.userLimits?.open_files.soft) || Number.POSITIVE_INFINITY;
  let client: Client;
  try {
    client = createClient(service, { ...connect, onConnection, followsUpgrades: true });
  } catch (thrown) {
    if (!(thrown instanceof ClientError)) throw thrown;
    return err(cannotStart(thrown.message));
  }
  const gateway = await startGateway({ ...serving, client, filesMax });
  if (gateway.kind === 'err') {
    client.close();
    const { kind, reason } = gateway.error;
    if (kind === 'tls')
      return err(cannotStart(`the certificate or key of --tls is invalid (${reason})`));
    const problem = reason === 'EADDRINUSE' ? 'is taken by another process' : 'cannot be used';
    const failure = cannotStart(`${printAddress(listen)} ${problem} (${reason})`);
    return err({ ...failure, status: EXIT.environment });
  }
  for (const request of service.requests) {
    const { name: channel, until } = request;
    const ambiguity = whyAmbiguous(request);
    if (ambiguity !== null) log.warn({ channel }, `requests get 501: ${ambiguity}`);
    if (until.length > 0) continue;
    log.warn({ channel }, 'no `issue .. until` names a reply, so requests get 202 and no answer');
  }
  return ok({ ...gateway.value, client });
}

/** Trims a token and checks that an HTTP header can carry it. `origin` appears in the error. */
export function checkToken(text: string, origin: string): Result<string, Failure> {
  const token = text.trim();
  if (/^[!-~]{1,4096}$/.test(token)) return ok(token);
  const problem = `the token in ${origin} must be one word of printable ASCII characters`;
  return err(cannotStart(problem, ['`openssl rand -hex 32` makes a token']));
}

export function cannotStart(problem: string, help: readonly string[] = []): Failure {
  return inputError(commandMessages.report('CF0060', undefined, { problem, help }));
}
