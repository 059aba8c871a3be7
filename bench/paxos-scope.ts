/**
 * The scope at which Paxos is judged: a put and a get of one key to the proposer that leads, every interleaving, every batch of up
 * to three, and one change of leaders from each of the states after the start, without other faults.
 */

import type { Scope } from '../src/verify/model/scope.ts';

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
