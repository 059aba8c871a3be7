/**
 * Builds a two-level broadcast tree: the sender, its branches, and their shares of the receivers.
 */

import { defined } from '../../../src/base/assert.ts';
import {
  binary,
  call,
  componentRole,
  holds,
  is,
  lacks,
  minAggregate,
  next,
  now,
  persistWhile,
  send,
  sendToSelf,
  variables,
  volatile,
  wildcardsFor,
} from '../../../src/language/ir/build.ts';
import type { Clause } from '../../../src/language/ir/clause.ts';
import { type Expression, int, variable, WILDCARD } from '../../../src/language/ir/expression.ts';
import { distinctNames, freshName } from '../../../src/language/ir/names.ts';
import type { Channel, Program, Role } from '../../../src/language/ir/program.ts';
import { baseRole } from '../../../src/language/ir/schema.ts';
import { membersOf } from '../../../src/language/ir/size.ts';
import { type Column, INT } from '../../../src/language/ir/type.ts';
import type { PassProposal } from '../../../src/optimizer/rewrite/rule.ts';
import type { BroadcastTree } from '../../../src/proof/certify/witness.ts';
import type { ClauseChange } from '../../shared/channel/channel-use.ts';
import {
  bodyWithoutDestination,
  internalChannels,
  isBroadcast,
  type LocatedClause,
  sendsRows,
} from '../../shared/channel/channel-use.ts';

/** The clause sends to the branches, and each branch sends to its share of the receivers. */
export interface TreeChange extends ClauseChange {
  /** The names of the generated parts. */
  readonly witness: BroadcastTree;
}

interface Tree extends LocatedClause {
  readonly channel: Channel;
  readonly receiver: string;
  readonly branches: number;
  /** Names a generated relation, channel or role. */
  readonly name: (piece: string) => string;
  /** The columns of the channel to the branches: sequence number, branch and message. */
  readonly columns: readonly Column[];
  /** Variables for those columns, and for a receiver. */
  readonly sequence: Expression;
  readonly branch: Expression;
  readonly message: readonly Expression[];
  readonly to: Expression;
}

/**
 * Proposes trees of √n branches down to 2. With √n, the root and each branch send equally many
 * messages. Smaller trees are for when machines are scarce.
 */
export function* proposeTrees(program: Program): Iterable<PassProposal<TreeChange>> {
  for (const { channel, senders } of internalChannels(program)) {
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
            channel: channel.name,
            clause: clause.id,
            witness: {
              kind: 'tree',
              root: role.name,
              channel: channel.name,
              branch: tree.name('Branch'),
              counter: tree.name('Turn'),
              queue: tree.name('Waits'),
              pause: tree.name('Rests'),
            },
          },
          after: withTree(program, tree),
          summary: `${clause.id} sends \`${channel.name}\` to its ${members} receivers through ${branches} branches`,
        };
      }
    }
  }
}

function treeOf(program: Program, place: LocatedClause, channel: Channel, branches: number): Tree {
  const hints = ['to', 'turn', 'branch', ...channel.columns.map(({ name }) => name)];
  const [to = '', sequence = '', branch = '', ...message] = distinctNames(hints);
  const types = [INT, INT, ...channel.columns.map(({ type }) => type)];
  return {
    ...place,
    channel,
    receiver: baseRole(program, channel.to),
    branches,
    name: (piece) => freshName(program, `${channel.name}${piece}`),
    columns: [sequence, branch, ...message].map((name, at) => ({
      name,
      type: defined(types[at], 'a type each'),
    })),
    sequence: variable(sequence),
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

/** Builds the root, which gives a sequence number to each tick in which it broadcasts. */
function rootOf({ role, clause, channel, branches, name, sequence, branch, message }: Tree): Role {
  const [outgoing, counter, all] = [name('Said'), name('Turn'), name('Branches')];
  const current = holds(counter, [sequence]);
  const clauses: readonly Clause[] = [
    now(outgoing, clause.head.args, bodyWithoutDestination(clause)),
    sendToSelf(
      name('Down'),
      [sequence, branch, ...message],
      [holds(outgoing, message), current, holds(all, [branch])],
    ),
    next(
      counter,
      [binary(sequence, '+', int(1))],
      [current, holds(outgoing, wildcardsFor(message))],
    ),
    persistWhile(counter, [sequence], lacks(outgoing, wildcardsFor(message))),
  ];
  const facts = Array.from({ length: branches }, (_, each) => [int(each)]);
  return {
    ...role,
    relations: [
      ...role.relations,
      volatile(outgoing, channel.columns),
      volatile(counter, [{ name: 'turn', type: INT }]),
    ],
    statics: [
      ...role.statics,
      { name: all, columns: [{ name: 'branch', type: INT }], dependencies: [], facts },
    ],
    initial: [...role.initial, { relation: counter, args: [int(0)] }],
    clauses: role.clauses.flatMap((each) => (each === clause ? clauses : [each])),
  };
}

/**
 * Builds the branch role. A branch may receive several of the root's ticks at once, and forwards
 * them one at a time, because messages of one tick leave sorted by their columns. It idles for a
 * tick after each. Otherwise a message that the root sent in two consecutive ticks would hold
 * continuously and be sent only once.
 */
function branchOf(tree: Tree, member: string): Role {
  const { channel, receiver, branches, name, columns, sequence, branch, message, to } = tree;
  const [queue, due, idle] = [name('Waits'), name('Due'), name('Rests')];
  const row = [sequence, branch, ...message];
  const isOwn = is(binary(binary(call('ordinal', to), '%', int(branches)), '==', branch));
  const body = [holds(queue, row), holds(due, [sequence]), holds(receiver, [to]), isOwn];
  const clauses = [
    now(queue, row, [holds(name('Down'), row)]),
    persistWhile(queue, row, lacks(due, [sequence])),
    now(
      due,
      [minAggregate([sequence])],
      [holds(queue, [sequence, WILDCARD, ...wildcardsFor(message)]), lacks(idle, [])],
    ),
    next(idle, [], [holds(due, [WILDCARD])]),
    { ...send(channel.name, to, message, body), id: name('Branch') },
  ];
  const relations = [
    volatile(queue, columns),
    volatile(due, [{ name: 'turn', type: INT }]),
    volatile(idle, []),
  ];
  return { ...componentRole(member, name('Branch'), clauses), parts: int(branches), relations };
}
