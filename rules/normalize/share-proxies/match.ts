/**
 * Gives each member of a role a proxy for a broadcast. Every member uses all proxies round-robin.
 */

import { componentRole, holds, send, variables } from '../../../src/ir/build.ts';
import { atomsOf, type Clause } from '../../../src/ir/clause.ts';
import { freshName, freshVariables } from '../../../src/ir/edit.ts';
import { ME, variable } from '../../../src/ir/expression.ts';
import type { Program } from '../../../src/ir/program.ts';
import { channelNamed } from '../../../src/ir/schema.ts';
import { membersOf } from '../../../src/ir/size.ts';
import type { PassProposal } from '../../../src/rewrite/rule.ts';
import { bodyWithoutDestination, sendsRows } from '../../shared/channel/channel-use.ts';
import {
  type Broadcast,
  broadcasts,
  destinationInQuorum,
  type QuorumChange,
  roundRobinChange,
  withFallbackClause,
} from '../../shared/quorum/broadcast.ts';

export function* proposeSharedProxies(program: Program): Iterable<PassProposal<QuorumChange>> {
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
    const change = roundRobinChange(broadcast, 1, members);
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
  const [to = '', ...names] = freshVariables(program, [
    'to',
    ...channel.columns.map(({ name }) => name),
  ]);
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
