/** The flags of `node` and `credentials`, and their help text. */

import type { Command } from 'commander';
import { addRuntimeOptions, clientsOption, type RuntimeFlags } from '../../options/runtime.ts';
import { functionsOption, repeatable, setOption } from '../../options/shared.ts';

/** Adds the command without its action, which `program.ts` loads on demand. */
export function defineNode(program: Command): Command {
  const command = program
    .command('node')
    .summary('run one process of a deployment')
    .description(
      `Runs one node of a plan or a program until SIGTERM, with no supervisor. Nodes may start in
any order, on any machines. docs/guides/run-a-service.md shows a whole deployment.

  optimize credentials plan.json --out credentials
  optimize node plan.json --name acceptor:0 --peers peers.json --folder data`,
    )
    .argument('<plan>', 'a plan, a program, or latest')
    .requiredOption('--name <node>', 'the node to run, such as acceptor:0')
    .requiredOption('--peers <file>', 'a JSON file with the address of each node')
    .requiredOption('--folder <folder>', "where to keep this node's state")
    .option(
      '--credentials <folder>',
      "the output of `credentials`, or this node's part of it (default: credentials, beside the peers file)",
    )
    .option('--listen <host:port>', 'the address to listen on (default: from the peers file)')
    .option('--metrics <host:port>', 'where to serve metrics and health (default: likewise)')
    .option('--revoked <file>', 'refuse the certificates whose serial numbers this file lists')
    .option('--wait-for-peers', 'serve only after every peer has found the folder up to date');
  return addRuntimeOptions(command).addOption(setOption()).addOption(functionsOption());
}

export interface NodeFlags extends RuntimeFlags {
  readonly name: string;
  readonly peers: string;
  readonly folder: string;
  readonly credentials?: string;
  readonly listen?: string;
  readonly metrics?: string;
  readonly revoked?: string;
  readonly waitForPeers?: boolean;
}

export function defineCredentials(program: Command): Command {
  return program
    .command('credentials')
    .summary('make the keys and certificates of a deployment')
    .description(
      `Creates a certificate authority, and issues a certificate for each node, for an application
and for two gateways. If the folder has an authority, it issues the certificates again with that.

  optimize credentials plan.json --out credentials
  optimize credentials plan.json --out credentials --client billing=0-99 --client shop=100-999`,
    )
    .argument('<plan>', 'a plan, a program, or latest')
    .option('-o, --out <folder>', 'where to write the credentials', 'credentials')
    .option(
      '--client <name=first-last>',
      'issue this identity for these client ids instead of `client`; may be repeated',
      repeatable,
      [],
    )
    .option('--days <n>', 'days for which the certificates are valid', '365')
    .addOption(clientsOption())
    .addOption(setOption());
}

export interface CredentialsFlags {
  readonly out: string;
  readonly client: readonly string[];
  readonly days: string;
  readonly clients: string;
  readonly set: readonly string[];
}
