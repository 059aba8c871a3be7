/** `run --http PORT`: a gateway in the supervisor's process. */

import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { at } from '../../../../base/assert.ts';
import { err, ok, type Result } from '../../../../base/result.ts';
import type { ExternalFunctions } from '../../../../engine/exec/functions.ts';
import type { Program } from '../../../../language/ir/program.ts';
import type { SourceTypes } from '../../../../language/ir/type.ts';
import { describeService } from '../../../../service/client/describe.ts';
import type { Service } from '../../../../service/client/service.ts';
import { exampleOf, inputShape } from '../../../../service/client/shape.ts';
import { pathOf } from '../../../../service/gateway/openapi.ts';
import { probesReachAll } from '../../../../service/gateway/readiness.ts';
import { newLogger } from '../../../../service/runtime/logger.ts';
import type { Running } from '../../../../service/runtime/supervisor/supervisor.ts';
import { systemClock } from '../../../../service/wire/sockets.ts';
import { printAddress } from '../../../../service/wire/stream.ts';
import type { Failure } from '../../failure.ts';
import { cannotStart, checkToken, serve } from '../gateway/serve.ts';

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

/** Serves a deployment that has started in `folder`. */
export async function startHttp(
  supervisor: Running,
  folder: string,
  { service, port, token: given, isProbed }: HttpSettings,
  functions: ExternalFunctions,
): Promise<Result<RunGateway, Failure>> {
  const token = given ?? randomBytes(24).toString('hex');
  const identity = join(supervisor.credentialsFolder, 'clients', 'gateway-0');
  const isSecure = supervisor.credentials !== null;
  const gateway = await serve({
    service,
    connect: {
      peers: join(folder, 'peers.json'),
      credentials: isSecure ? identity : null,
      functions,
      // Without credentials, any ids will do that neither `--clients` nor applications start from.
      ...(isSecure ? {} : { ids: { first: 2 ** 30, last: 2 ** 30 + 1023 } }),
    },
    listen: { kind: 'tcp', host: '127.0.0.1', port },
    token,
    log: newLogger('gateway', systemClock, join(folder, 'logs', 'gateway.log')),
    findAbsent: isProbed ? null : (waitMs) => supervisor.silentNodes(waitMs),
    moreMetrics: () => supervisor.metrics(),
  });
  if (gateway.kind === 'err') return gateway;
  const { address, client, stop } = gateway.value;
  // If it is not ready even then, `/readyz` and every response say why.
  await client.ready().catch(() => undefined);
  const url = `http://${printAddress(address)}`;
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
