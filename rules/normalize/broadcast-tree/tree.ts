/** A broadcast as a tree: its sender tells a few branches, and each of them its share of the receivers. */

import { defined } from '../../../src/base/assert.ts';
import {
  any,
  binary,
  call,
  holds,
  is,
  kept,
  lacks,
  least,
  next,
  now,
  partOf,
  send,
  tell,
  variables,
  volatile,
} from '../../../src/ir/build.ts';
import type { Clause } from '../../../src/ir/clause.ts';
import { type Expression, int, variable, WILDCARD } from '../../../src/ir/expression.ts';
import type { Channel, Program, Role } from '../../../src/ir/program.ts';
import { baseRole } from '../../../src/ir/schema.ts';
import { membersOf } from '../../../src/ir/size.ts';
import { type Column, INT } from '../../../src/ir/type.ts';
import type { ProgramProposal } from '../../../src/rewrite/program-change.ts';
import {
  freshName,
  freshVariables,
  innerChannels,
  isBroadcast,
  type Place,
  sendsRows,
  unaddressed,
} from '../../shared/channel/channel-use.ts';

interface Tree extends Place {
  readonly channel: Channel;
  readonly receiver: string;
  readonly branches: number;
  /** What a piece of the construction is called. */
  readonly name: (piece: string) => string;
  /** Of what goes down to a branch: the number of the tick, the branch, the message. */
  readonly columns: readonly Column[];
  /** Variables for these, and for a receiver. */
  readonly turn: Expression;
  readonly branch: Expression;
  readonly message: readonly Expression[];
  readonly to: Expression;
}

/** With the square root of the receivers as branches, root and branches send equally much; fewer are for when machines are short. */
export function* trees(program: Program): Iterable<ProgramProposal> {
  for (const { channel, senders } of innerChannels(program)) {
    const members = membersOf(program, channel.to);
    for (const place of senders) {
      const { role, clause } = place;
      if (
        role.parts !== null ||
        !isBroadcast(program, clause, channel) ||
        !sendsRows(clause, channel)
      )
        continue;
      for (let branches = Math.floor(Math.sqrt(members)); branches >= 2; branches--) {
        const tree = treeOf(program, place, channel, branches);
        yield {
          at: role.name,
          change: {
            kind: 'tree',
            channel: channel.name,
            clause: clause.id,
            branch: tree.name('Branch'),
            branches,
          },
          after: withTree(program, tree),
          summary: `${clause.id} sends \`${channel.name}\` to its ${members} receivers through ${branches} branches`,
        };
      }
    }
  }
}

function treeOf(program: Program, place: Place, channel: Channel, branches: number): Tree {
  const hints = ['to', 'turn', 'branch', ...channel.columns.map(({ name }) => name)];
  const [to = '', turn = '', branch = '', ...message] = freshVariables(program, hints);
  const types = [INT, INT, ...channel.columns.map(({ type }) => type)];
  return {
    ...place,
    channel,
    receiver: baseRole(program, channel.to),
    branches,
    name: (piece) => freshName(program, `${channel.name}${piece}`),
    columns: [turn, branch, ...message].map((name, at) => ({
      name,
      type: defined(types[at], 'a type each'),
    })),
    turn: variable(turn),
    branch: variable(branch),
    message: variables(message),
    to: variable(to),
  };
}

function withTree(program: Program, tree: Tree): Program {
  const { role, channel, name, columns, branch } = tree;
  const member = baseRole(program, role.name);
  const down: Channel = {
    name: name('Down'),
    columns,
    dependencies: [],
    from: member,
    to: name('Branch'),
    flags: { lossy: false, duplicating: false, ordered: true, bag: false },
    route: [branch],
  };
  return {
    ...program,
    roles: program.roles.flatMap((each) =>
      each === role ? [rootOf(tree), branchOf(tree, member)] : [each],
    ),
    channels: [
      ...program.channels.map((each) => (each === channel ? { ...each, from: member } : each)),
      down,
    ],
  };
}

/** It numbers the ticks in which it has something to say. */
function rootOf({ role, clause, channel, branches, name, turn, branch, message }: Tree): Role {
  const [said, turns, all] = [name('Said'), name('Turn'), name('Branches')];
  const isTurn = holds(turns, [turn]);
  const clauses: readonly Clause[] = [
    now(said, clause.head.args, unaddressed(clause)),
    tell(
      name('Down'),
      [turn, branch, ...message],
      [holds(said, message), isTurn, holds(all, [branch])],
    ),
    next(turns, [binary(turn, '+', int(1))], [isTurn, holds(said, any(message))]),
    kept(turns, [turn], lacks(said, any(message))),
  ];
  const facts = Array.from({ length: branches }, (_, each) => [int(each)]);
  return {
    ...role,
    relations: [
      ...role.relations,
      volatile(said, channel.columns),
      volatile(turns, [{ name: 'turn', type: INT }]),
    ],
    statics: [
      ...role.statics,
      { name: all, columns: [{ name: 'branch', type: INT }], dependencies: [], facts },
    ],
    initial: [...role.initial, { relation: turns, args: [int(0)] }],
    clauses: role.clauses.flatMap((each) => (each === clause ? clauses : [each])),
  };
}

/**
 * It may take several ticks of the root at once, and passes them on one by one: together they would leave in the order of their
 * columns. It rests for a tick after each, or a message that the root has said twice would still hold, and be sent once.
 */
function branchOf(tree: Tree, member: string): Role {
  const { channel, receiver, branches, name, columns, turn, branch, message, to } = tree;
  const [waits, due, rests] = [name('Waits'), name('Due'), name('Rests')];
  const row = [turn, branch, ...message];
  const isOwn = is(binary(binary(call('ordinal', to), '%', int(branches)), '==', branch));
  const body = [holds(waits, row), holds(due, [turn]), holds(receiver, [to]), isOwn];
  const clauses = [
    now(waits, row, [holds(name('Down'), row)]),
    kept(waits, row, lacks(due, [turn])),
    now(due, [least([turn])], [holds(waits, [turn, WILDCARD, ...any(message)]), lacks(rests, [])]),
    next(rests, [], [holds(due, [WILDCARD])]),
    { ...send(channel.name, to, message, body), id: name('Branch') },
  ];
  const relations = [
    volatile(waits, columns),
    volatile(due, [{ name: 'turn', type: INT }]),
    volatile(rests, []),
  ];
  return { ...partOf(member, name('Branch'), clauses), parts: int(branches), relations };
}
