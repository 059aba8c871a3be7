/**
 * For each known way to get a shipped program wrong, a small scope at which the exhaustive judge sees it: what the mistake
 * takes, and no more.
 */
import type { ClientCommand, ClientPool } from '../../src/verify/model/client-pool.ts';
import { defaultScope, type Scope } from '../../src/verify/model/scope.ts';

export interface BrokenScope {
  readonly name: string;
  /** The invariant that is violated, or the verdict. */
  readonly by: string;
  readonly scope: Scope;
  /** Null: those of the workload. */
  readonly pools: readonly ClientPool[] | null;
}

/** Nothing goes wrong but what a row adds. */
const calm: Scope = { ...defaultScope, losses: 0, duplicates: 0, crashes: 0, retries: 0 };

const one = { ...calm, commands: 1 };

function row(
  name: string,
  by: string,
  scope: Partial<Scope> = {},
  ...commands: readonly ClientCommand[]
): BrokenScope {
  const all = { ...calm, ...scope };
  const pools = commands.length === 0 ? null : [{ commands, retries: all.retries }];
  return { name, by, scope: all, pools };
}

/** To any coordinator, and of an amount that all participants agree to. */
const transaction: ClientCommand = {
  client: 0,
  channel: 'req',
  fact: [0, 1, 'x1', 1],
  member: null,
};

/** The next one of the same client, which waits for the answer to the first. */
const another: ClientCommand = { ...transaction, fact: [0, 2, 'x2', 1] };

/** One to each proposer. */
const twoPuts: readonly ClientCommand[] = [0, 1].map((member) => ({
  client: member,
  channel: 'put',
  fact: [member, member + 1, 0, `x${member + 1}`],
  member,
}));

/** To the proposer that leads; nothing but its answer keeps the client from hearing of it. */
const onePut: ClientCommand = { client: 0, channel: 'put', fact: [0, 1, 0, 'x1'], member: 0 };

/** What the first client reads is written by the second one. */
const getAndPut: readonly ClientCommand[] = [
  { client: 0, channel: 'get', fact: [0, 1, 0], member: 0 },
  { client: 1, channel: 'put', fact: [1, 2, 0, 'x2'], member: 0 },
];

/** The first of two writes may arrive again before the value is read. */
const twoPutsAndGet: readonly ClientCommand[] = [
  { client: 0, channel: 'put', fact: [0, 1, 0, 'x1'], member: null },
  { client: 1, channel: 'put', fact: [1, 2, 0, 'x2'], member: null },
  { client: 0, channel: 'get', fact: [0, 3, 0], member: null },
];

/** Together more than the budget of one tenant. */
const twoAsks: readonly ClientCommand[] = [3, 4].map((tokens, client) => ({
  client,
  channel: 'ask',
  fact: [client, client + 1, 0, tokens],
  member: null,
}));

/** The second proposer is about to stand. */
const secondStands = { firing: 'proposer 1' };

/** The original is asked for a run that stalls as well, in this many states; by default ten times as many. */
const briefly = { statesPerWitnessMax: 10_000 };

/** Proposers wait: a command that is sent while leaders change may be lost, and is for the client to send again. */
const firstLeads = { firing: 'replica 0', ...briefly };

export const brokenScopes: readonly BrokenScope[] = [
  row('2pc-early-commit', 'decisionOnDisk', one),
  row('2pc-early-vote', 'voteOnDisk', one),
  row('2pc-ignores-no', 'unanimous', one),
  row('2pc-majority', 'unanimous', one),
  row('2pc-recovery-early-commit', 'commitOnDisk', one, transaction),
  row('2pc-recovery-not-pending', 'ackOnDisk', { retries: 1 }, transaction),
  row('2pc-recovery-no-inquiry', 'doubtAsks', one, transaction),
  row('2pc-recovery-no-resend', 'stalls', { losses: 1, ...briefly }, transaction),
  row(
    '2pc-recovery-unrecorded-abort',
    'ackOnDisk',
    { retries: 1, crashes: 1, crashing: 'coordinator 0' },
    transaction,
  ),
  row('2pc-recovery-votes-again', 'agreement', { duplicates: 1 }, transaction, another),
  row('blob-store-early-ack', 'onDisk', one),
  row('kvs-executes-again', 'violated', { duplicates: 1 }, ...twoPutsAndGet),
  row('paxos-all-votes', 'stalls', { ...firstLeads, crashes: 1, crashing: 'acceptor 1' }, onePut),
  row('paxos-base-slot', 'oneValuePerBallot', secondStands, ...twoPuts),
  row('paxos-counts-rejections', 'agreement', secondStands, ...twoPuts),
  // What a leader keeps from an earlier term shows when it stands again.
  row('paxos-deposed-numbers', 'agreement', { turns: 2, firing: 'proposer 0' }, ...twoPuts),
  row('paxos-executes-again', 'oneAnswer', { ...firstLeads, retries: 1 }, ...getAndPut),
  row(
    'paxos-forgets-votes',
    'agreement',
    { ...secondStands, crashes: 1, crashing: 'acceptor 1' },
    ...twoPuts,
  ),
  row('paxos-initial-ballot', 'stalls', firstLeads, onePut),
  row('paxos-keeps-votes', 'votesForgotten', firstLeads, onePut),
  row('paxos-no-resend', 'stalls', { ...firstLeads, losses: 2 }, onePut),
  row('paxos-one-vote', 'agreement', secondStands, ...twoPuts),
  row('paxos-partial-log', 'agreement', secondStands, ...twoPuts),
  row(
    'paxos-skips-chosen',
    'stalls',
    { ...firstLeads, crashes: 1, crashing: 'proposer 0' },
    onePut,
  ),
  row('paxos-votes-early', 'votedOnDisk', secondStands, ...twoPuts),
  row('quota-batch', 'withinLimit', {}, ...twoAsks),
  row('tickets-no-offset', 'unique'),
  row('verified-kvs-counts-itself', 'noFalseAlarm', { ...one, retries: 1 }),
  row('verified-kvs-no-default', 'stalls', one),
];
