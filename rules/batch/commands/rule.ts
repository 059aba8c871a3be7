/** The service rule `batch/commands`. */

import { type ServiceRule, serviceRule } from '../../../src/optimizer/rewrite/services.ts';

/**
 * Orders many commands in one slot of the log (`protocols/std/batched.ir`).
 *
 *     before   client -> log -> replica
 *     after    client -> batcher -> log of packed batches -> replica
 *
 * Soundness: a log is generic in its payload, so it orders batches as it does commands. Numbering
 * the commands of these batches gives another log, whose values were all proposed.
 */
export const batchCommands: ServiceRule = serviceRule({
  name: 'batch/commands',
  label: 'batched',
  cites: [2],
  pattern: 'log[?name] => batched[?name]',
  applies: () => ({ isBatched: true }),
  summary: (_, role) => `orders the commands of \`${role}\` in batches`,
  theorem:
    'the elements of the batches in a log, numbered in order, are a log of the commands that the batchers received',
});
