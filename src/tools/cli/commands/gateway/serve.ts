/** Starts the gateway of the command `gateway`, and explains why any gateway cannot start. */

import { err, ok, type Result } from '../../../../base/result.ts';
import type { Client } from '../../../../service/client/client.ts';
import { type ConnectOptions, createClient } from '../../../../service/client/connect.ts';
import { ClientError } from '../../../../service/client/errors.ts';
import type { Service } from '../../../../service/client/service.ts';
import {
  clientSettings,
  type Gateway,
  type GatewayOptions,
  startGateway,
} from '../../../../service/gateway/gateway.ts';
import { type Address, printAddress } from '../../../../service/wire/stream.ts';
import { EXIT } from '../../exit-status.ts';
import { type Failure, inputError } from '../../failure.ts';
import { readText } from '../../input/files.ts';
import { commandMessages } from '../../messages.ts';

export interface Serving extends Omit<GatewayOptions, 'client' | 'filesMax' | 'name'> {
  readonly listen: Address;
  readonly service: Service;
  readonly connect: ConnectOptions;
}

export async function serve(serving: Serving): Promise<Result<Gateway, Failure>> {
  const { service, connect, listen, log } = serving;
  const filesMax = openFilesMax();
  let client: Client;
  try {
    client = createClient(service, { ...connect, ...clientSettings(log) });
  } catch (thrown) {
    if (!(thrown instanceof ClientError)) throw thrown;
    return err(cannotStart(thrown.message));
  }
  const gateway = await startGateway({ ...serving, name: 'gateway', client, filesMax });
  if (gateway.kind === 'ok') return gateway;
  client.close();
  const { kind, reason } = gateway.error;
  if (kind === 'listen') return err(cannotListen(listen, reason));
  return err(cannotStart(`the certificate or key of --tls is invalid (${reason})`));
}

/** The report looks up the name of each connected peer, so call this before there are many. */
export function openFilesMax(): number {
  const report = process.report.getReport() as { userLimits?: { open_files: { soft: unknown } } };
  return Number(report.userLimits?.open_files.soft) || Number.POSITIVE_INFINITY;
}

/** `reason` is a system error code. */
export function cannotListen(address: Address, reason: string): Failure {
  const problem = reason === 'EADDRINUSE' ? 'is taken by another process' : 'cannot be used';
  const failure = cannotStart(`${printAddress(address)} ${problem} (${reason})`);
  return { ...failure, status: EXIT.environment };
}

/** Without a file, the token is that of the environment. */
export async function readToken(file: string | undefined): Promise<Result<string, Failure>> {
  if (file !== undefined) {
    const text = await readText(file);
    return text.kind === 'err' ? text : checkToken(text.value.source.text, file);
  }
  const { COMPART_TOKEN: token } = process.env;
  if (token !== undefined) return checkToken(token, 'COMPART_TOKEN');
  const help = ['set COMPART_TOKEN or use --token-file; `openssl rand -hex 32` makes a token'];
  return err(cannotStart('it has no bearer token', help));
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
