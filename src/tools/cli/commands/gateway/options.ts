/** The flags of `gateway` and their help text. */

import type { Command } from 'commander';
import { functionsOption, setOption } from '../../options/shared.ts';

/** Adds the command without its action, which `program.ts` loads on demand. */
export function defineGateway(program: Command): Command {
  return program
    .command('gateway')
    .summary('serve a deployment over HTTP and JSON')
    .description(
      `Serves POST /v1/CHANNEL for each request of a running deployment, and /openapi.json,
/metrics, /healthz and /readyz. Requests need the bearer token in COMPART_TOKEN or --token-file.

  optimize gateway plan.json --peers peers.json --credentials clients/gateway-0
  optimize gateway plan.json --peers peers.json --insecure --listen 0.0.0.0:8080`,
    )
    .argument('<plan>', 'the plan or program that the nodes run')
    .requiredOption('--peers <file>', 'the addresses of the nodes')
    .option('--credentials <folder>', 'one client identity, which no other process uses')
    .option('--insecure', 'connect to nodes that run with --insecure', false)
    .option('--listen <host:port>', 'the address to serve', '127.0.0.1:8080')
    .option('--token-file <file>', 'read the bearer token from this file')
    .option('--tls-cert <file>', 'serve HTTPS with this certificate chain')
    .option('--tls-key <file>', 'the private key of --tls-cert')
    .option('--timeout <seconds>', 'the time that a request may take, with its retries', '10')
    .addOption(setOption())
    .addOption(functionsOption());
}

export function defineToken(program: Command): Command {
  return program
    .command('token')
    .summary('print the bearer token of a caller')
    .description(
      `Derives a token from the gateways' own, which is in COMPART_TOKEN or --token-file. A program
sees the name as the caller of each request with that token.

  curl -H "Authorization: Bearer $(optimize token ann)" ...`,
    )
    .argument('<name>', 'the name of the caller')
    .option('--token-file <file>', "read the gateways' token from this file");
}

export interface GatewayFlags {
  readonly peers: string;
  readonly credentials?: string;
  readonly insecure: boolean;
  readonly listen: string;
  readonly tokenFile?: string;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
  readonly timeout: string;
  readonly set: readonly string[];
  readonly functions?: string;
}
