/** Errors about roles, channels and the placement of relations (IR05xx). */

import { match } from 'ts-pattern';
import type { MessageTable } from '../../../base/diagnostic.ts';
import type { Span } from '../../../base/source.ts';
import { didYouMean } from '../../../base/suggest.ts';
import type { ClauseKind } from '../../ir/clause.ts';
import { type Column, printType } from '../../ir/type.ts';
import { declaredHere } from './type.ts';

export type PlacementTable = {
  IR0501: { role: string };
  IR0502: { name: string; kind: ClauseKind; declared: Span | null };
  IR0503: {
    name: string;
    role: string;
    owner: string;
    columns: readonly Column[];
    declared: Span | null;
  };
  IR0504: { name: string; role: string; from: string; to: string; declared: Span | null };
  IR0505: { name: string; role: string; from: string; declared: Span | null };
  IR0506: { name: string; to: string };
  IR0507: { name: string };
  IR0508: { name: string; isOwn: boolean; channels: readonly string[] };
  IR0509: { name: string; to: string; columns: readonly Column[] };
  IR0510: { name: string; to: string };
  IR0511: {
    name: string;
    of: string;
    problem: 'external' | 'sized-part' | 'part-of-part' | 'part-of-external';
  };
  IR0513: { name: string };
  IR0514: { name: string; to: string };
  IR0515: { name: string; of: string | null };
  IR0516: { name: string; known: readonly string[] };
  IR0517: { name: string; from: string; to: string };
  IR0518: { name: string; from: string; to: string };
  IR0519: { name: string; from: string; to: string };
};

export const placementMessages: MessageTable<PlacementTable> = {
  IR0501: {
    title: 'external role with a block',
    remedy: 'Remove `external` or the block.',
    render: ({ role }) => ({
      message: `the external role \`${role}\` cannot have a block`,
      help: ['remove `external` or the block; the workload describes what external roles send'],
    }),
  },
  IR0502: {
    title: 'channel derived like a relation',
    remedy: 'Send the message with `:~`.',
    render: ({ name, kind, declared }) => ({
      message: `\`${name}\` is a channel, so it must be sent with \`:~\``,
      label: `\`${kind === 'now' ? ':-' : ':+'}\` can only derive a relation of this role`,
      labels: declaredHere(declared),
      help: [`write \`${name}@x(..) :~ ..\`, where \`x\` is the id of the receiver`],
    }),
  },
  IR0503: {
    title: 'relation of another role',
    remedy: 'Send the facts over a channel.',
    render: ({ name, role, owner, columns, declared }) => {
      const list = columns.map((column) => `${column.name}: ${printType(column.type)}`).join(', ');
      const channel = `channel ${name}Sent(${list}): ${owner} -> ${role}`;
      const clause = `${name}Sent@x(..) :~ ${name}(..), ${role}(x)`;
      return {
        message: `\`${name}\` belongs to role \`${owner}\`, so role \`${role}\` cannot access it`,
        label: `used in \`${role}\``,
        labels: declared === null ? [] : [{ span: declared, message: `declared in \`${owner}\`` }],
        help: [`send it: \`${channel}\` and, in \`${owner}\`, \`${clause}\``],
      };
    },
  },
  IR0504: {
    title: 'channel read by the wrong role',
    remedy: 'Declare a channel to this role.',
    render: ({ name, role, from, to, declared }) => ({
      message: `\`${name}\` is received by \`${to}\`, not by \`${role}\``,
      label: `read in \`${role}\``,
      labels: declaredHere(declared),
      help: [
        `only the role after \`->\` can read a channel; declare another one: \`channel ..(..): ${from} -> ${role}\``,
      ],
    }),
  },
  IR0505: {
    title: 'channel sent by the wrong role',
    remedy: 'Declare a channel from this role.',
    render: ({ name, role, from, declared }) => ({
      message: `\`${name}\` is sent by \`${from}\`, not by \`${role}\``,
      label: `sent from \`${role}\``,
      labels: declaredHere(declared),
      help: ['only the role before `->`, and roles declared `of` it, can send on a channel'],
    }),
  },
  IR0506: {
    title: 'message without a destination',
    remedy: 'Name the receiver: `name@x(..) :~ ..`.',
    render: ({ name, to }) => ({
      message: `the message \`${name}\` has no destination`,
      label: 'expected `@` and the id of the receiver',
      help: [`write \`${name}@x(..) :~ .., ${to}(x)\` to send it to every \`${to}\``],
    }),
  },
  IR0507: {
    title: 'destination on a relation',
    remedy: 'Remove the `@`, or declare a channel.',
    render: ({ name }) => ({
      message: `\`${name}\` is not a channel, so it cannot have a destination`,
      help: ['remove `@..`, or declare a channel and send on it with `:~`'],
    }),
  },
  IR0508: {
    title: 'message without a channel',
    remedy: 'Declare the channel, or derive a relation with `:-` or `:+`.',
    render: ({ name, isOwn, channels }) => {
      if (isOwn) {
        return {
          message: `\`:~\` needs a channel, but \`${name}\` is a relation of this role`,
          help: ['write `:-` to derive it in the same tick, or `:+` for the next tick'],
        };
      }
      const similar = didYouMean(name, channels);
      const declare = `declare it: \`channel ${name}(..): SENDER -> RECEIVER\``;
      return {
        message: `unknown channel \`${name}\``,
        help: similar.length > 0 ? similar : [declare],
      };
    },
  },
  IR0509: {
    title: 'missing route to a partitioned role',
    remedy: 'Add `by (..)` to the channel.',
    render: ({ name, to, columns }) => ({
      message: `role \`${to}\` is partitioned, but channel \`${name}\` has no \`by\` to select a partition`,
      help: [
        `add \`by (${columns[0]?.name ?? '..'})\`: messages with equal values there go to the same partition`,
      ],
    }),
  },
  IR0510: {
    title: 'route to an unpartitioned role',
    remedy: 'Remove `by (..)`, or give the role `parts`.',
    render: ({ name, to }) => ({
      message: `channel \`${name}\` has a \`by\`, but role \`${to}\` is not partitioned`,
      help: [`remove \`by (..)\`, or declare \`role ${to} .. parts N\``],
    }),
  },
  IR0511: {
    title: 'invalid role declaration',
    remedy: 'Remove the size, `of` or `parts` that the message names.',
    render: ({ name, of, problem }) =>
      match(problem)
        .with('external', () => ({
          message: `the external role \`${name}\` cannot have a size, \`of\` or \`parts\``,
          help: ['set the number of clients in the workload: `clients 64`'],
        }))
        .with('sized-part', () => ({
          message: `role \`${name}\` has the same members as \`${of}\`, so it cannot have its own size`,
          help: ['write `parts N` for N processes per member'],
        }))
        .with('part-of-part', () => ({
          message: `role \`${name}\` is declared \`of\` a role that has an \`of\` itself`,
          help: ['after `of`, name the base role that has the members'],
        }))
        .with('part-of-external', () => ({
          message: `role \`${name}\` cannot be a component of the external role \`${of}\``,
          help: ['after `of`, name a role that is not external'],
        }))
        .exhaustive(),
  },
  IR0513: {
    title: 'channel between external roles',
    remedy: 'Remove the channel, or connect it to a role with clauses.',
    render: ({ name }) => ({
      message: `both ends of \`${name}\` are external roles, so no clause can use it`,
      help: ['remove the channel, or connect one end to a role with clauses'],
    }),
  },
  IR0514: {
    title: '`stale` on a channel that is not an output',
    remedy: 'Move `stale` to the channel that answers the client.',
    render: ({ name, to }) => ({
      message: `\`${name}\` goes to \`${to}\`, but only an output to clients can be \`stale\``,
      help: ['move `stale` to the channel that carries the answer to the client'],
    }),
  },
  IR0515: {
    title: '`groups` on an external role or a component',
    remedy: 'Remove `groups`.',
    render: ({ name, of }) => ({
      message: `the ${of === null ? 'external role' : 'component'} \`${name}\` cannot have \`groups\``,
      help: [
        of === null
          ? 'remove `groups`; every group can send to every client'
          : `remove \`groups\`; a component has the groups of \`${of}\``,
      ],
    }),
  },
  IR0516: {
    title: '`groups` without a parameter',
    remedy: 'Declare the number of groups with `param`.',
    render: ({ name, known }) => ({
      message: `unknown parameter \`${name}\``,
      help: [...didYouMean(name, known), `declare the number of groups: \`param ${name} = 2\``],
    }),
  },
  IR0517: {
    title: 'channel from clients to a role with groups',
    remedy: 'Add `group (e)`, and send to a role without partitions.',
    render: ({ name, from, to }) => ({
      message: `\`${name}\` goes from the external role \`${from}\` to \`${to}\`, which has groups`,
      help: [
        `add \`group (e)\`, with an integer \`e\` over the columns; \`${to}\` must have no \`parts\``,
      ],
    }),
  },
  IR0518: {
    title: 'missing group column',
    remedy: 'Add `group (e)`, or a first `int` column that selects the group.',
    render: ({ name, from, to }) => ({
      message: `\`${name}\` enters the groups of \`${to}\`, but selects none`,
      help: [
        `add \`group (e)\` or a first column \`g: int\`, or give \`${from}\` the same \`groups\``,
      ],
    }),
  },
  IR0519: {
    title: '`group` on a channel that enters no family',
    remedy: 'Remove `group (e)`.',
    render: ({ name, from, to }) => ({
      message: `\`${name}\` cannot select a group, because \`${to}\` has none or those of \`${from}\``,
      help: ['remove `group (..)`'],
    }),
  },
};
