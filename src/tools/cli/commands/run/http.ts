/** `run --http PORT`: gateways in the hosts of the deployment, which share one port. */

import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { at } from '../../../../base/assert.ts';
import { err, ok, type Result } from '../../../../base/result.ts';
import type { Program } from '../../../../language/ir/program.ts';
import type { SourceTypes } from '../../../../language/ir/type.ts';
import { describeService } from '../../../../service/client/describe.ts';
import type { Service } from '../../../../service/client/service.ts';
import { exampleOf, inputShape } from '../../../../service/client/shape.ts';
import { pathOf } from '../../../../service/gateway/openapi.ts';
import { GatewayPool } from '../../../../service/gateway/pool.ts';
import { probesReachAll } from '../../../../service/gateway/readiness.ts';
import { Host } from '../../../../service/runtime/supervisor/child.ts';
import type { DeploymentOptions } from '../../../../service/runtime/supervisor/deployment-options.ts';
import type { Running } from '../../../../service/runtime/supervisor/supervisor.ts';
import {
  type Credentials,
  clientRanges,
  readCredentials,
} from '../../../../service/wire/identity.ts';
import { bindShared } from '../../../../service/wire/sockets.ts';
import { printAddress } from '../../../../service/wire/stream.ts';
import type { Failure } from '../../failure.ts';
import { cannotListen, cannotStart, checkToken, openFilesMax } from '../gateway/serve.ts';

export interface HttpSettings {
  readonly service: Service;
  readonly isProbed: boolean;
  readonly port: number;
  /** The value of COMPART_TOKEN, or null to generate a token. */
  readonly token: string | null;
}

export interface RunGateway {
  /** Tells the user how to call the gateway. */
  readonly lines: readonly string[];
  readonly stop: () => Promise<void>;
}

/** Checks what can be checked before any process starts. */
export function prepareHttp(
  { program, types }: { readonly program: Program; readonly types: SourceTypes },
  port: number,
): Result<HttpSettings, Failure> {
  const service = describeService(program, types);
  if (service.requests.length === 0) {
    return err(cannotStart('the program has no channel from an external role'));
  }
  const { COMPART_TOKEN: given = '' } = process.env;
  const checked = given === '' ? ok(null) : checkToken(given, 'COMPART_TOKEN');
  if (checked.kind === 'err') return checked;
  return ok({ service, port, token: checked.value, isProbed: probesReachAll(program, service) });
}

/** A gateway with fewer client ids could not keep its core busy. */
const idsMin = 128;

/** Serves a deployment that has started. If it has no shared host, one gateway gets a host of its own. */
export async function startHttp(
  deployment: Running,
  { service, port, token: given, isProbed }: HttpSettings,
  options: Omit<DeploymentOptions, 'onEvent'>,
): Promise<Result<RunGateway, Failure>> {
  const { folder, functionsFile, isSecure } = options;
  const token = given ?? randomBytes(24).toString('hex');
  const listen = { kind: 'tcp', host: '127.0.0.1', port } as const;
  const identity = join(deployment.credentialsFolder, 'clients', 'gateway-0');
  let credentials: Credentials | null = null;
  try {
    if (isSecure) credentials = readCredentials(identity, Date.now());
  } catch (thrown) {
    return err(
      cannotStart(`the credentials in ${identity} cannot be used: ${(thrown as Error).message}`),
    );
  }
  // Without credentials, any ids will do that neither `--clients` nor applications start from.
  const anyIds = { first: 2 ** 30, last: 2 ** 30 + 1023 };
  const ranges = credentials === null ? [{ count: 1024 }] : clientRanges(credentials);
  const most = Math.max(1, Math.min(...ranges.map(({ count }) => Math.floor(count / idsMin))));
  const logFile = join(folder, 'logs', 'gateway.log');
  const own = deployment.sharedHosts.length === 0 ? [new Host({ ...options, logFile })] : [];
  const socket = bindShared(listen.host, port);
  if (socket.kind === 'err') return err(cannotListen(listen, socket.error));
  const pool = new GatewayPool({
    ...{ service, token, isProbed, functionsFile, logFile, deployment },
    hosts: () => [...own, ...deployment.sharedHosts].slice(0, most),
    socket: socket.value,
    connect: { peers: join(folder, 'peers.json'), credentials, ...(!isSecure && { ids: anyIds }) },
    filesMax: openFilesMax(),
  });
  const stop = (): Promise<void> => pool.stop();
  const problem = await pool.start();
  if (problem !== null) {
    await stop();
    return err(cannotListen(listen, problem));
  }
  const url = `http://${printAddress(socket.value.address)}`;
  const request = at(service.requests, 0);
  const call = request.method && { key: 'hello', ...request.method.example };
  const body = JSON.stringify(call ?? exampleOf(inputShape(request), 1, 'hello'));
  const lines = [
    `gateway  ${url} (see /openapi.json, /metrics, /healthz, /readyz)`,
    `token    ${given === null ? token : 'the value of COMPART_TOKEN'}`,
    `  curl -H "Authorization: Bearer ${given === null ? token : '$COMPART_TOKEN'}" \\`,
    `    -d '${body.replaceAll("'", '\\u0027')}' ${url}${pathOf(request)}`,
  ];
  return ok({ lines, stop });
}
