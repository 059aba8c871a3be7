/** `optimize gateway PLAN`: serves a running deployment over HTTP until it is stopped. */

import { join } from 'node:path';
import { err, ok, type Result } from '../../../../base/result.ts';
import { describeService } from '../../../../service/client/describe.ts';
import { declarationsOf } from '../../../../service/client/service.ts';
import { absentAmong, probesReachAll } from '../../../../service/gateway/readiness.ts';
import { callerNamePattern, tokenOf } from '../../../../service/gateway/tokens.ts';
import { newLogger } from '../../../../service/runtime/logger.ts';
import { systemClock } from '../../../../service/wire/event-loop.ts';
import { type Peers, parsePeers } from '../../../../service/wire/peers.ts';
import { printAddress } from '../../../../service/wire/stream.ts';
import { missingFunctions } from '../../../api/external-functions.ts';
import type { Context } from '../../context.ts';
import { EXIT, type ExitStatus } from '../../exit-status.ts';
import { type Failure, inputError, reportFailure } from '../../failure.ts';
import { readText } from '../../input/files.ts';
import { readWithTypes } from '../../input/read-program.ts';
import { commandMessages } from '../../messages.ts';
import {
  allParsed,
  readAddress,
  readFunctionsFlag,
  readInteger,
  readSettings,
} from '../../options/values.ts';
import { watchShutdown } from '../../terminal/shutdown.ts';
import { cannotStart, readToken, type Serving, serve } from './serve.ts';

interface GatewayFlags {
  readonly peers: string;
  readonly credentials?: string;
  readonly insecure: boolean;
  readonly listen: string;
  readonly tokenFile?: string;
  readonly tls?: string;
  readonly timeout: string;
  readonly set: readonly string[];
  readonly functions?: string;
}

export async function gatewayCommand(
  context: Context,
  file: string,
  flags: GatewayFlags,
): Promise<ExitStatus> {
  const { terminal } = context;
  const serving = await readServing(context, file, flags);
  if (serving.kind === 'err') return reportFailure(terminal, serving.error, false);
  const { service, log } = serving.value;
  const stop = watchShutdown();
  try {
    const gateway = await serve(serving.value);
    if (gateway.kind === 'err') return reportFailure(terminal, gateway.error, false);
    const address = printAddress(gateway.value.address);
    log.info({ address, program: service.name, plan: service.plan }, 'listening');
    await stop.requested;
    await gateway.value.stop();
    return EXIT.yes;
  } finally {
    stop.dispose();
  }
}

/** `optimize token NAME`. */
export async function tokenCommand(
  { terminal }: Context,
  name: string,
  { tokenFile }: Pick<GatewayFlags, 'tokenFile'>,
): Promise<ExitStatus> {
  const fail = (problem: string, help: string): ExitStatus =>
    reportFailure(
      terminal,
      inputError(commandMessages.report('CF0063', undefined, { problem, help })),
      false,
    );
  if (!callerNamePattern.test(name)) {
    return fail(
      `${JSON.stringify(name)} is no name of a caller`,
      'use up to 128 letters, digits and _ . @ + -',
    );
  }
  if (tokenFile === undefined && !('COMPART_TOKEN' in process.env)) {
    return fail(
      "the gateways' own token is unknown",
      'set COMPART_TOKEN to it, or use --token-file',
    );
  }
  const secret = await readToken(tokenFile);
  if (secret.kind === 'err') return reportFailure(terminal, secret.error, false);
  terminal.out.write(`${tokenOf(name, secret.value)}\n`);
  return EXIT.yes;
}

async function readServing(
  context: Context,
  file: string,
  flags: GatewayFlags,
): Promise<Result<Serving, Failure>> {
  const { peers, credentials = null, insecure } = flags;
  if (insecure === (credentials !== null)) {
    const help = ['`optimize credentials PLAN --out DIR` writes DIR/clients/gateway-0'];
    return err(cannotStart('it needs either --credentials or --insecure', help));
  }
  const parsed = allParsed({
    listen: readAddress('--listen', flags.listen),
    seconds: readInteger('--timeout', flags.timeout, 1, 3600),
    set: readSettings(flags.set),
    functions: await readFunctionsFlag(flags.functions),
  });
  if (parsed.kind === 'err') return err(inputError(...parsed.error));
  const { listen, seconds, set, functions } = parsed.value;
  const token = await readToken(flags.tokenFile);
  if (token.kind === 'err') return token;
  const tls = await readTls(flags.tls);
  if (tls.kind === 'err') return tls;
  const read = await readWithTypes(context, file, set);
  if (read.kind === 'err') return read;
  const service = describeService(read.value.program, read.value.types);
  // The gateway calls only the functions in partition keys.
  const missing = missingFunctions(declarationsOf(service), functions);
  if (missing !== null) return err(inputError(missing));
  const log = newLogger('gateway', systemClock);
  const isProbed = probesReachAll(read.value.program, service);
  const nodes = await readAllPeers(peers);
  const timeoutMs = seconds * 1000;
  return ok({
    service,
    connect: { peers, credentials, timeoutMs, functions },
    listen,
    token: token.value,
    log,
    findAbsent: isProbed ? null : (waitMs) => absentAmong(nodes, waitMs),
    ...tls.value,
  });
}

/** Returns no peers if the file is unusable. The client reads it too, and reports that. */
async function readAllPeers(file: string): Promise<Peers> {
  const text = await readText(file);
  const peers = text.kind === 'ok' ? parsePeers(text.value.source.text, []) : text;
  return peers.kind === 'ok' ? peers.value : new Map();
}

async function readTls(folder: string | undefined): Promise<Result<Pick<Serving, 'tls'>, Failure>> {
  if (folder === undefined) return ok({});
  const [cert, key] = await Promise.all([
    readText(join(folder, 'tls.crt')),
    readText(join(folder, 'tls.key')),
  ]);
  if (cert.kind === 'err') return cert;
  if (key.kind === 'err') return key;
  return ok({ tls: { cert: cert.value.source.text, key: key.value.source.text } });
}
