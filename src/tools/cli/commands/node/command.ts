/** `optimize node PLAN`: runs one node of a fixed deployment, or all nodes of one host. */

import { newLogger } from '../../../../service/runtime/logger.ts';
import { metricsServer } from '../../../../service/runtime/metrics.ts';
import { type NodeFailure, portFailure } from '../../../../service/runtime/serve-node.ts';
import { StandaloneHost } from '../../../../service/runtime/standalone-host.ts';
import { systemClock } from '../../../../service/wire/event-loop.ts';
import { bind } from '../../../../service/wire/sockets.ts';
import type { Context } from '../../context.ts';
import { EXIT, type ExitStatus } from '../../exit-status.ts';
import { watchShutdown } from '../../terminal/shutdown.ts';
import { prepareApart } from '../run/prepare-apart.ts';
import type { NodeFlags } from './prepare.ts';

const failureStatus: Readonly<Record<NodeFailure['kind'], ExitStatus>> = {
  program: EXIT.no,
  limit: EXIT.unknown,
  disk: EXIT.environment,
  log: EXIT.environment,
  port: EXIT.environment,
  bug: EXIT.bug,
};

/** Ends the process once its nodes have run, or one has failed. Their sockets would keep it alive. */
export async function nodeCommand(
  context: Context,
  file: string,
  flags: NodeFlags,
): Promise<ExitStatus> {
  const prepared = await prepareApart(context, file, flags, 'node');
  if (typeof prepared === 'number') return prepared;
  const { name, nodes, metricsAddress } = prepared;
  const logger = newLogger(name, systemClock);
  const stop = watchShutdown();
  const host = new StandaloneHost(({ kind }) => process.exit(failureStatus[kind]));
  host.start(nodes, null);
  if (metricsAddress !== null) {
    const bound = await bind(metricsServer(host), metricsAddress);
    if (bound.kind === 'err') {
      const { kind, message } = portFailure(metricsAddress, bound.error);
      logger.error({ kind }, message);
      process.exit(failureStatus[kind]);
    }
  }
  await stop.requested;
  await host.stop();
  logger.info({}, 'stopped');
  process.exit(EXIT.yes);
}
