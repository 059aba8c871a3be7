/** Stand-ins for what surrounds a node in tests that run it without a process. */
import type { Logger } from '../../../../src/service/runtime/logger.ts';
import { NodeRunner, type RunnerOptions } from '../../../../src/service/runtime/node/runner.ts';
import type { InboundOptions } from '../../../../src/service/runtime/transport/inbound.ts';

const ignore = (): void => undefined;

export const silentLogger: Logger = { info: ignore, warn: ignore, error: ignore };

/** Lets every peer connect to a process with this life. */
export function openMembership(life: number): InboundOptions['membership'] {
  return {
    self: {
      incarnation: 0,
      life,
      earlier: [],
      volume: 'volume',
      restartsAlone: false,
    },
    checkClient: () => null,
    checkHello: () => null,
    handleAccepted: ignore,
    handleRefused: ignore,
  };
}

type Optional = 'plan' | 'batching' | 'expectsData' | 'logger' | 'timings' | 'onChange';

const defaults: Pick<RunnerOptions, Optional> = {
  plan: 'plan',
  batching: 'tick',
  expectsData: false,
  logger: silentLogger,
  timings: { batch: ignore, flush: ignore, quota: ignore },
  onChange: ignore,
};

/** Throws the message if the folder is refused. */
export function openRunner(
  options: Omit<RunnerOptions, Optional> & Partial<RunnerOptions>,
): NodeRunner {
  const opened = NodeRunner.open({ ...defaults, ...options });
  if (opened.kind === 'err') throw new Error(opened.error);
  return opened.value;
}
