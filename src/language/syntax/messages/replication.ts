/** Errors about `once`, replicated roles and logs (IR08xx). */

import type { MessageTable } from '../../../base/diagnostic.ts';
import type { Span } from '../../../base/source.ts';
import { didYouMean } from '../../../base/suggest.ts';
import { declaredHere } from './type.ts';

export type ReplicationTable = {
  IR0801: { role: string; construct: 'replicated by' | 'once'; has: string };
  IR0802: { name: string | null; path: string; unreadable: string | null };
  IR0803: { log: string; missing: string; declaration: string };
  IR0804: { log: string; payload: string };
  IR0805: { name: string; from: string; isFromClient: boolean };
  IR0806: { request: string; role: string; reply: string; from: string; declared: Span | null };
  IR0807: object;
  IR0808: { name: string; role: string; promise: string };
  IR0809: { what: string; where: 'inside' | 'outside' };
  IR0810: { role: string };
  IR0811: { name: string; known: readonly string[] };
  IR0812: { name: string; problem: string; help: string };
  IR0813: { name: string; role: string; other: string };
  IR0814: { name: string };
  IR0815: { name: string };
};

export const replicationMessages: MessageTable<ReplicationTable> = {
  IR0801: {
    title: 'role is not a single process',
    remedy: 'Declare the role `sequential`, without a size or partitions.',
    render: ({ role, construct, has }) => ({
      message: `\`${construct}\` needs a role that is one process, but \`${role}\` has ${has}`,
      help: [
        construct === 'once'
          ? `declare it as \`role ${role} sequential\`, and add \`replicated by paxos\` for fault tolerance`
          : `declare it as \`role ${role} sequential replicated by ..\`; \`--tolerate F\` sets the number of replicas`,
      ],
    }),
  },
  IR0802: {
    title: 'unknown log',
    remedy: 'Use `paxos`, `raft` or `vr`, or declare the log in a file of its name.',
    render: ({ name, path, unreadable }) => {
      const lacking = name === null ? 'exactly one log' : `\`log ${name}<T>\``;
      return {
        message: name === null ? `\`${path}\` is not a log` : `there is no log \`${name}\``,
        label:
          unreadable === null ? `${path} does not declare ${lacking}` : `${path}: ${unreadable}`,
        help: [
          'use `paxos`, `raft` or `vr`, or declare the log in a file of its name beside the program',
        ],
      };
    },
  },
  IR0803: {
    title: 'incomplete log',
    remedy: 'Declare it as the message shows.',
    render: ({ log, missing, declaration }) => ({
      message: `the log \`${log}\` lacks ${missing}`,
      help: [`declare ${declaration}`],
    }),
  },
  IR0804: {
    title: 'log reads its payload',
    remedy: 'Only store, send and compare payloads.',
    render: ({ log, payload }) => ({
      message: `the log \`${log}\` must not look inside a value of its type \`${payload}\``,
      help: ['only store, send and compare such values; keep what you need in a column of its own'],
    }),
  },
  IR0805: {
    title: '`once` channel without client and request id',
    remedy: 'Use `once` on requests of clients that start with the client and an id.',
    render: ({ name, from, isFromClient }) => ({
      message: isFromClient
        ? `the \`once\` channel \`${name}\` must start with the client and the request id`
        : `\`once\` is for requests from clients, but \`${name}\` comes from \`${from}\``,
      help: [
        isFromClient
          ? `declare it as \`channel ${name}(c: ${from}, id: int, ..)\`, and issue it as \`${name}(me, id, ..)\``
          : 'remove `once`, and make the receiver tolerate duplicates',
      ],
    }),
  },
  IR0806: {
    title: 'reply of a `once` request cannot be stored',
    remedy: 'Let the same role send the reply, with the id of the request.',
    render: ({ request, role, reply, from, declared }) => ({
      message:
        from === role
          ? `the reply \`${reply}\` does not repeat the id of the \`once\` request \`${request}\``
          : `\`${role}\` cannot store the reply to \`${request}\`, because \`${from}\` sends \`${reply}\``,
      labels: declaredHere(declared),
      help: [
        from === role
          ? `give \`${reply}\` a column for the id, and await \`${reply}(id, ..)\` in the workload`
          : `let \`${role}\` send the reply, or remove \`once\``,
      ],
    }),
  },
  IR0807: {
    title: 'nothing to replicate',
    remedy: 'Write the service as one role with state, or remove `--tolerate` and `--log`.',
    render: () => ({
      message: 'no role can be replicated, because none has both a single member and state',
      label: 'a role has state if it keeps facts with `:+` or `persist`',
      help: ['remove `--tolerate` and `--log`, or write the service as one role without `[..]`'],
    }),
  },
  IR0808: {
    title: 'channel promises more than a replicated role can keep',
    remedy: 'Remove the flag. Let the sender retry, and the receiver tolerate duplicates.',
    render: ({ name, role, promise }) => ({
      message: `the channel \`${name}\` of the replicated role \`${role}\` cannot be \`${promise}\``,
      label: 'a log and its replicas may lose, repeat and reorder messages',
      help: [`remove \`${promise}\`; let the sender retry, and the receiver tolerate duplicates`],
    }),
  },
  IR0809: {
    title: 'declaration on the wrong side of a log',
    remedy: 'Keep ports inside the log, and the declarations of the service outside.',
    render: ({ what, where }) => ({
      message: `${what} cannot stand ${where} a log`,
      help: [
        where === 'inside' ? 'move it into the program that uses the log' : 'write `relation`',
      ],
    }),
  },
  IR0810: {
    title: '`me` in a fixed fact of a replicated role',
    remedy: 'Derive the fact with a clause.',
    render: ({ role }) => ({
      message: `the replicas of \`${role}\` would start with different facts`,
      help: [`derive the fact with a clause, or read \`${role}(m)\` where you need it`],
    }),
  },
  IR0811: {
    title: 'unknown port',
    remedy: 'Use one of the names that the message suggests.',
    render: ({ name, known }) => ({
      message: `a log has no port \`${name}\``,
      help: [...didYouMean(name, known), `the ports are ${known.join(', ')}`],
    }),
  },
  IR0812: {
    title: 'port does not fit the contract',
    remedy: 'Declare it as the message shows.',
    render: ({ name, problem, help }) => ({
      message: `the port \`${name}\` ${problem}`,
      help: [help],
    }),
  },
  IR0813: {
    title: '`once` requests from several client roles',
    remedy: 'Send all `once` requests to a role from one client role.',
    render: ({ name, role, other }) => ({
      message: `\`${role}\` has sessions for \`${other}\`, but \`${name}\` comes from another role`,
      help: [`send all \`once\` requests to \`${role}\` from \`${other}\``],
    }),
  },
  IR0814: {
    title: 'name is reserved for sessions',
    remedy: 'Choose another name.',
    render: ({ name }) => ({
      message: `a program with \`once\` cannot declare \`${name}\`, because sessions need that name`,
      help: ['rename it'],
    }),
  },
  IR0815: {
    title: 'packed value from a client',
    remedy: 'Send a list instead.',
    render: ({ name }) => ({
      message: `clients send \`${name}\`, but only \`pack\` can build a packed sequence`,
      help: ['send a `list<..>` instead'],
    }),
  },
};
