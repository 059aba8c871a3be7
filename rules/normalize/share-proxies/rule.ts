/** The whole-program pass `normalize/share-proxies`. */

import { componentRole, holds, send, variables } from '../../../src/language/ir/build.ts';
import { atomsOf, type Clause } from '../../../src/language/ir/clause.ts';
import { ME, variable } from '../../../src/language/ir/expression.ts';
import { distinctNames, freshName } from '../../../src/language/ir/names.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { channelNamed } from '../../../src/language/ir/schema.ts';
import { membersOf } from '../../../src/language/ir/size.ts';
import {
  type Examples,
  type PassProposal,
  type PassRule,
  passRule,
  RATE_MIN,
} from '../../../src/optimizer/rewrite/rule.ts';
import { bodyWithoutDestination, sendsRows } from '../../shared/channel/channel-use.ts';
import { hasMachines, notOrdered, sentOften, unwatched } from '../../shared/channel/conditions.ts';
import {
  type Broadcast,
  broadcasts,
  destinationInQuorum,
  type QuorumChange,
  roundRobinChange,
  withFallbackClause,
} from '../../shared/quorum/broadcast.ts';
import { type QuorumExample, quorumExample } from '../../shared/quorum/cases.ts';
import {
  maybeLost,
  retransmits,
  rotationBalanced,
  sameReplies,
} from '../../shared/quorum/conditions.ts';

function* proposeSharedProxies(program: Program): Iterable<PassProposal<QuorumChange>> {
  for (const broadcast of broadcasts(program)) {
    const { role, clause, channel, receiver, rotationColumn } = broadcast;
    const members = membersOf(program, role.name);
    if (members < 2 || membersOf(program, receiver) < 2 || role.of !== null || role.parts !== null)
      continue;
    // A proxy's own broadcast is not proxied again.
    const isProxy = atomsOf(clause).some(
      ({ relation }) => channelNamed(program, relation)?.from === role.name,
    );
    if (isProxy || !sendsRows(clause, channel)) continue;
    const change = roundRobinChange(program, broadcast, 1, members);
    yield {
      at: role.name,
      change,
      after: withProxies(program, broadcast, change),
      summary: `sends \`${channel.name}\` through the proxies of all ${members} \`${role.name}\` members, round-robin by \`${channel.columns[rotationColumn]?.name}\`, and through its own proxy after a retransmission`,
    };
  }
}

function withProxies(
  program: Program,
  { role, clause, channel, receiver }: Broadcast,
  change: QuorumChange,
): Program {
  const via = freshName(program, `${channel.name}Via`);
  // The destination variable now ranges over the proxies.
  const proxy = clause.head.destination ?? ME;
  const restrict = (sending: Clause, compared: '<' | '>='): Clause => ({
    ...sending,
    body: [...sending.body, destinationInQuorum(sending, change, compared)],
  });
  const toProxy = restrict(
    send(via, proxy, clause.head.args, [
      ...bodyWithoutDestination(clause),
      holds(role.name, [proxy]),
    ]),
    '<',
  );
  const toItself = restrict(send(via, ME, clause.head.args, bodyWithoutDestination(clause)), '>=');
  const [to = '', ...names] = distinctNames(['to', ...channel.columns.map(({ name }) => name)]);
  const message = variables(names);
  const forwarding = send(channel.name, variable(to), message, [
    holds(via, message),
    holds(receiver, [variable(to)]),
  ]);
  const withFallback = withFallbackClause(program, role, change, () => toItself);
  const sender = {
    ...withFallback,
    clauses: withFallback.clauses.map((each) => (each === clause ? toProxy : each)),
  };
  const name = freshName(program, `${channel.name}Proxy`);
  const pool = componentRole(role.name, name, [{ ...forwarding, id: name }]);
  return {
    ...program,
    roles: program.roles.flatMap((each) => (each === role ? [sender, pool] : [each])),
    channels: [...program.channels, { ...channel, name: via, to: name, route: [] }],
  };
}

const program = (parts: Partial<QuorumExample>): string =>
  quorumExample({ fronts: 2, stores: 2, threshold: 0, ...parts });

const examples: Examples = {
  fires: [{ program: program({}), role: 'front' }],
  rejects: [
    {
      program: program({ tail: 'invariant told: asked(x), x > 1000 => copy(x)' }),
      role: 'front',
      condition: 'unwatched',
    },
    {
      program: program({
        again: 'asked(x) :- tick(), open(x), x < 1000',
        flags: 'ordered',
        front: `relation begun()  begun() :+ begin()  persist begun
  relation due(x: int)  due(1001) :- begin(), !begun()  due(1003) :+ due(1001)  asked(x) :- due(x)`,
        store:
          'relation had(x: int)  had(x) :+ copy(x)  persist had  late@c(1) :~ copy(1001), had(1003), client(c)',
        tail: 'channel begin(): client -> front  channel late(x: int): store -> client',
      }),
      role: 'front',
      condition: 'keeps-order',
    },
    {
      program: program({
        again: 'asked(x) :- tick(), open(x), x < 1000',
        flags: 'reliable',
        store: 'has@c(x) :~ copy(x), client(c)',
        tail: 'channel has(x: int): store -> client reliable',
      }),
      role: 'front',
      condition: 'may-be-lost',
    },
    { program: program({ again: '' }), role: 'front', condition: 'told-again' },
  ],
};

/**
 * Shares broadcast proxies among all members of a role, like the proxy leaders of Whittaker et al.,
 * "Scaling Replicated State Machines with Compartmentalization", 2021. Only one of f + 1 proposers
 * leads, so private proxies of the others would be idle.
 *
 *     before   leader -> all acceptors
 *     after    leader -> the proxy of one proposer, round-robin -> all acceptors
 *
 * Each proxy is a component of its member, so there is no new fault domain. Later rules may
 * partition it, or fuse it into the member's process. A proxied message is a slow message, or a
 * lost one if the proxy's member has stopped, so every history is a history of the original.
 * Liveness is only tested by simulation, as for `normalize/ask-quorum`.
 *
 * The conditions exclude:
 *
 * - `unwatched`: an invariant that needs a message to have been sent while it is at a proxy.
 * - `keeps-order`: an ordered channel, because two proxies may overtake each other.
 * - `may-be-lost`: a reliable channel, because a stopped proxy loses messages.
 * - `told-again`: a sender that never retransmits, and so never falls back to its own proxy. A
 *   command would wait forever for a stopped member that has no part in it.
 */
export const shareProxies: PassRule = passRule({
  name: 'normalize/share-proxies',
  cites: [],
  taken: 'on-request',
  theorem:
    'a message forwarded by another member is in transit or lost; retransmissions go through the sending member itself, so a stopped member does not block a command',
  choose: proposeSharedProxies,
  where: [
    sentOften(RATE_MIN),
    rotationBalanced,
    hasMachines,
    unwatched,
    notOrdered,
    maybeLost,
    retransmits,
    sameReplies,
  ],
  witness: () => ({ kind: 'none' }),
  // No counterexample here: `sent-often`, `takes-turns` and `has-machines` are cost conditions, and
  // `answers-alike` has one in `normalize/ask-quorum`.
  examples,
});
