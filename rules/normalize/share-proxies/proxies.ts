/** Each member of a role gets a proxy for a broadcast, and all members use all proxies, in turn. */

import { holds, partOf, send, variables } from '../../../src/ir/build.ts';
import type { Clause } from '../../../src/ir/clause.ts';
import { ME, variable } from '../../../src/ir/expression.ts';
import type { Program } from '../../../src/ir/program.ts';
import { channelNamed } from '../../../src/ir/schema.ts';
import { membersOf } from '../../../src/ir/size.ts';
import { atomsOf } from '../../../src/rewrite/part.ts';
import type { ProgramProposal } from '../../../src/rewrite/program-change.ts';
import {
  freshName,
  freshVariables,
  sendsRows,
  unaddressed,
} from '../../shared/channel/channel-use.ts';
import {
  type Broadcast,
  broadcasts,
  isAsked,
  type QuorumChange,
  takingTurns,
  whileWary,
} from '../../shared/quorum/quorum.ts';

export function* sharedProxies(program: Program): Iterable<ProgramProposal> {
  for (const broadcast of broadcasts(program)) {
    const { role, clause, channel, receiver, turn } = broadcast;
    const members = membersOf(program, role.name);
    if (members < 2 || membersOf(program, receiver) < 2 || role.of !== null || role.parts !== null)
      continue;
    // What a member passes on for another one isn't handed on again.
    const isProxy = atomsOf(clause).some(
      ({ relation }) => channelNamed(program, relation)?.from === role.name,
    );
    if (isProxy || !sendsRows(clause, channel)) continue;
    const change = takingTurns(broadcast, 1, members);
    yield {
      at: role.name,
      change,
      after: sharing(program, broadcast, change),
      summary: `sends \`${channel.name}\` by the proxies of all ${members} \`${role.name}\`, in turn by \`${channel.columns[turn]?.name}\`, and by its own while something must be told again`,
    };
  }
}

function sharing(
  program: Program,
  { role, clause, channel, receiver }: Broadcast,
  change: QuorumChange,
): Program {
  const via = freshName(program, `${channel.name}Via`);
  // The variable that was the receiver is the proxy now.
  const proxy = clause.head.destination ?? ME;
  const inTurn = (handed: Clause, compared: '<' | '>='): Clause => ({
    ...handed,
    body: [...handed.body, isAsked(handed, change, compared)],
  });
  const toProxy = inTurn(
    send(via, proxy, clause.head.args, [...unaddressed(clause), holds(role.name, [proxy])]),
    '<',
  );
  const toItself = inTurn(send(via, ME, clause.head.args, unaddressed(clause)), '>=');
  const [to = '', ...names] = freshVariables(program, [
    'to',
    ...channel.columns.map(({ name }) => name),
  ]);
  const message = variables(names);
  const passed = send(channel.name, variable(to), message, [
    holds(via, message),
    holds(receiver, [variable(to)]),
  ]);
  const wary = whileWary(program, role, change, () => toItself);
  const handing = {
    ...wary,
    clauses: wary.clauses.map((each) => (each === clause ? toProxy : each)),
  };
  const name = freshName(program, `${channel.name}Proxy`);
  const pool = partOf(role.name, name, [{ ...passed, id: name }]);
  return {
    ...program,
    roles: program.roles.flatMap((each) => (each === role ? [handing, pool] : [each])),
    channels: [...program.channels, { ...channel, name: via, to: name, route: [] }],
  };
}
