/** For each known bug of a shipped protocol, a small scope at which the model checker finds it. */
import type { ClientCommand, CommandSet } from '../../src/engine/verify/model/command-set.ts';
import { defaultScope, type Scope } from '../../src/engine/verify/model/scope.ts';

export interface BrokenScope {
  readonly name: string;
  /** The name of the violated invariant, or else the expected verdict. */
  readonly by: string;
  readonly scope: Scope;
  /** Null derives the command sets from the workload. */
  readonly commandSets: readonly CommandSet[] | null;
}

/** A scope without faults or retries. Each row adds what its bug needs. */
const faultless: Scope = { ...defaultScope, losses: 0, duplicates: 0, crashes: 0, retries: 0 };

const one = { ...faultless, commands: 1 };

function row(
  name: string,
  by: string,
  scope: Partial<Scope> = {},
  ...commands: readonly ClientCommand[]
): BrokenScope {
  const all = { ...faultless, ...scope };
  const commandSets = commands.length === 0 ? null : [{ commands, retries: all.retries }];
  return { name, by, scope: all, commandSets };
}

/** A transaction for any coordinator, with an amount that all participants accept. */
const transaction: ClientCommand = {
  client: 0,
  channel: 'req',
  fact: [0, 1, 'x1', 1],
  member: null,
};

/** The same client's next transaction, sent after the first is answered. */
const another: ClientCommand = { ...transaction, fact: [0, 2, 'x2', 1] };

/** One put to each proposer. */
const twoPuts: readonly ClientCommand[] = [0, 1].map((member) => ({
  client: member,
  channel: 'put',
  fact: [member, member + 1, 0, `x${member + 1}`],
  member,
}));

/** A put to the leading proposer. */
const onePut: ClientCommand = { client: 0, channel: 'put', fact: [0, 1, 0, 'x1'], member: 0 };

/** The first client reads the key that the second client writes. */
const getAndPut: readonly ClientCommand[] = [
  { client: 0, channel: 'get', fact: [0, 1, 0], member: 0 },
  { client: 1, channel: 'put', fact: [1, 2, 0, 'x2'], member: 0 },
];

/** A duplicate of the first put may arrive before the get. */
const twoPutsAndGet: readonly ClientCommand[] = [
  { client: 0, channel: 'put', fact: [0, 1, 0, 'x1'], member: null },
  { client: 1, channel: 'put', fact: [1, 2, 0, 'x2'], member: null },
  { client: 0, channel: 'get', fact: [0, 3, 0], member: null },
];

/** Two requests that together exceed the budget of one tenant. */
const twoAsks: readonly ClientCommand[] = [3, 4].map((tokens, client) => ({
  client,
  channel: 'ask',
  fact: [client, client + 1, 0, tokens],
  member: null,
}));

/** The second proposer's timers fire, so it starts an election. */
const secondElection = { firing: 'proposer 1' };

/** Limits the search for a matching quiet run of the original to a tenth of the default states. */
const briefly = { statesPerWitnessMax: 10_000 };

/**
 * No proposer's timers fire, so the leader is stable. Paxos may lose a command during a leader
 * change, which would hide a liveness violation.
 */
const stableLeader = { firing: 'store 0', ...briefly };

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
  row('paxos-all-votes', 'stalls', { ...stableLeader, crashes: 1, crashing: 'acceptor 1' }, onePut),
  row('paxos-base-slot', 'oneValuePerBallot', secondElection, ...twoPuts),
  row('paxos-counts-rejections', 'agreement', secondElection, ...twoPuts),
  // State kept from an earlier term matters only when that leader is elected again.
  row('paxos-deposed-numbers', 'agreement', { turns: 2, firing: 'proposer 0' }, ...twoPuts),
  row('paxos-executes-again', 'oneAnswer', { ...stableLeader, retries: 1 }, ...getAndPut),
  row(
    'paxos-forgets-votes',
    'agreement',
    { ...secondElection, crashes: 1, crashing: 'acceptor 1' },
    ...twoPuts,
  ),
  row('paxos-initial-ballot', 'stalls', stableLeader, onePut),
  row('paxos-keeps-votes', 'votesForgotten', stableLeader, onePut),
  // Two losses give the original too many runs for the brief search.
  row('paxos-no-resend', 'stalls', { firing: stableLeader.firing, losses: 2 }, onePut),
  row('paxos-one-vote', 'agreement', secondElection, ...twoPuts),
  row('paxos-partial-log', 'agreement', secondElection, ...twoPuts),
  row(
    'paxos-skips-chosen',
    'stalls',
    { ...stableLeader, crashes: 1, crashing: 'proposer 0' },
    onePut,
  ),
  row('paxos-votes-early', 'votedOnDisk', secondElection, ...twoPuts),
  row('quota-batch', 'withinLimit', {}, ...twoAsks),
  row('tickets-stuck-counter', 'unique'),
  row('verified-kvs-counts-itself', 'noFalseAlarm', { ...one, retries: 1 }),
  row('verified-kvs-no-default', 'stalls', one),
];
