/**
 * The scope at which Paxos is model-checked: a put and a get of one key, both sent to the leading
 * proposer, with batches of up to three inputs and one leader change from each start state. There
 * are no retries, losses, duplicates or crashes.
 */

import type { Scope } from '../src/engine/verify/model/scope.ts';

export const paxosScope: Partial<Scope> = {
  sends: [
    { channel: 'put', member: 0 },
    { channel: 'get', member: 0 },
  ],
  retries: 0,
  duplicates: 0,
  losses: 0,
  crashes: 0,
};
