/**
 * Model-checks the plans of the shipped protocols, and records how far each search gets.
 *
 *     npx tsx bench/verify-shipped.ts
 */

import { defined } from '../src/base/assert.ts';
import { defaultScope, type Scope } from '../src/engine/verify/model/scope.ts';
import { verify } from '../src/index.ts';
import { paxosScope } from './paxos-scope.ts';
import { startRecording } from './results/data.ts';
import { type Case, optimizeText, shippedText } from './shipped.ts';

interface Protocol extends Case {
  readonly title: string;
  /** Differences from the default bounds of the model checker. */
  readonly scope?: Partial<Scope>;
}

const paxos: Protocol = { title: 'Multi-Paxos', name: 'paxos', machines: 20, scope: paxosScope };

const protocols: readonly Protocol[] = [
  paxos,
  { ...paxos, title: 'Multi-Paxos, small', machines: 10 },
  { title: 'Voting', name: 'voting', machines: 26 },
  { title: 'Two-phase commit', name: '2pc', machines: 46 },
  { title: '2PC with recovery', name: '2pc-recovery', machines: 46, scope: { retries: 0 } },
  { title: 'Verified key-value store', name: 'verified-kvs', machines: 20 },
  { title: 'Key-value store', name: 'kvs', machines: 8 },
  { title: 'ABD registers', name: 'abd', machines: 20 },
  { title: 'Chain replication', name: 'chain', machines: 20 },
  { title: 'CORFU', name: 'corfu', machines: 20, scope: { retries: 0 } },
  { title: 'Rate limiter', name: 'quota', machines: 12 },
  { title: 'Blob store', name: 'blob-store', machines: 15 },
  { title: 'Ticket counter', name: 'tickets', machines: 6 },
];

// This is a tenth of the default limit of `verify`, so that the script takes minutes.
const limits = { statesMax: 100_000, statesPerSearchMax: 100_000 };

const record = startRecording('verification');
for (const protocol of protocols) {
  const { document } = await optimizeText(protocol, shippedText(protocol.name));
  const result = verify(document, { scope: { ...defaultScope, ...limits, ...protocol.scope } });
  if (result.kind === 'err') throw new Error(`cannot verify ${protocol.name}`);
  const { verdict, exhaustive, random } = result.value;
  const { complete, states, histories } = defined(exhaustive, 'a scope was given');
  record({
    Protocol: protocol.title,
    Verdict: verdict,
    Search: complete ? 'complete' : 'incomplete',
    States: states,
    'Client histories': histories,
    'Random runs': random?.seeds ?? 0,
  });
}
