/**
 * Errors about invariants, the history and the workload (IR06xx), and warnings about unused
 * declarations (IR07xx).
 */

import { match } from 'ts-pattern';
import type { MessageTable } from '../../../base/diagnostic.ts';
import type { Span } from '../../../base/source.ts';
import { declaredHere } from './type.ts';

export type SpecificationTable = {
  IR0601: { problem: 'time' | 'negated-ever' | 'conclusion' | 'ever' | 'event' | 'ghost' };
  IR0602: { name: string };
  IR0603: { name: string; nearest: string | null; declared: Span | null };
  IR0604: { name: string; first: Span | null; other: Span | null };
  IR0605: { name: string };
  IR0606: { name: string; nearest: string | null };
  IR0607: { name: string; to: string; given: string };
  IR0608: { what: string; value: number };
  IR0609: { name: string; end: 'from' | 'to'; role: string; declared: Span | null };
  IR0610: object;
  IR0611: { column: string; expected: string; known: boolean };
  IR0612: object;
  IR0613: { name: string; what: 'key' | 'value'; kind: 'read' | 'write' };
  IR0614: { what: string; value: number; max: number };
  IR0615: { name: string; nearest: string | null };
  IR0701: { name: string };
  IR0702: { name: string };
  IR0703: { name: string };
  IR0704: { name: string; kind: 'parameter' | 'function' };
  IR0705: { name: string; role: string; problem: 'sent' | 'read' };
  IR0706: { name: string };
};

export const specificationMessages: MessageTable<SpecificationTable> = {
  IR0601: {
    title: 'literal not allowed in an invariant or clause',
    remedy: 'Remove the literal, or use the kind of declaration that the message names.',
    render: ({ problem }) =>
      match(problem)
        .with('time', () => ({ message: '`after` is not allowed in an invariant' }))
        .with('negated-ever', () => ({
          message: '`!` is not allowed in an invariant that ranges over all ticks',
          help: [
            'write `invariant NAME now: ..`, or move the atom after `=>`: `A, !B => false` is `A => B`',
          ],
        }))
        .with('ever', () => ({
          message: '`ever` is allowed only in a `lemma NAME now: ..`',
          help: [
            'in an invariant or lemma without `now`, every atom already ranges over all ticks',
          ],
        }))
        .with('event', () => ({
          message: 'an `eventually` property cannot read a timer or a channel between processes',
          help: ['a quiescent state has no events; keep the event in a relation, and read that'],
        }))
        .with('ghost', () => ({
          message: 'without `ever`, a ghost can read only its own role and the ghosts above it',
        }))
        .with('conclusion', () => ({
          message: 'a conclusion can contain only positive atoms and conditions',
          help: ['move it before `=>`; for example, write `A => !B` as `A, B => false`'],
        }))
        .exhaustive(),
  },
  IR0602: {
    title: '`@` in a clause body',
    remedy: 'Remove the `@`. To identify a sender, send `me` in a column.',
    render: ({ name }) => ({
      message: `a clause can read only the local facts of \`${name}\`, so \`@\` is not allowed here`,
      help: ['remove `@..`; to identify the sender of a message, send `me` in a column'],
    }),
  },
  IR0603: {
    title: 'unknown name in an invariant',
    remedy: 'Correct the name, or declare it.',
    render: ({ name, nearest, declared }) => ({
      message: `\`${name}\` is not a relation, channel or role of this program`,
      labels:
        declared === null ? [] : [{ span: declared, message: `\`${nearest}\` is declared here` }],
      help: nearest === null ? [] : [`did you mean \`${nearest}\`?`],
    }),
  },
  IR0604: {
    title: 'ambiguous relation in an invariant',
    remedy: 'Rename one of the relations.',
    render: ({ name, first, other }) => ({
      message: `\`${name}\` is ambiguous: two roles declare it with different column types`,
      labels: [...declaredHere(first), ...declaredHere(other)],
      help: ['rename one of the relations'],
    }),
  },
  IR0605: {
    title: '`@` on a relation of several roles',
    remedy: 'Remove the `@`.',
    render: ({ name }) => ({
      message: `\`${name}\` is held by several roles, so the node after \`@\` has no single type`,
      help: ['remove `@..`'],
    }),
  },
  IR0606: {
    title: 'unknown client channel',
    remedy: 'Use a channel from or to an external role.',
    render: ({ name, nearest }) => ({
      message: `unknown channel \`${name}\``,
      help:
        nearest === null
          ? ['declare it as a channel from or to an external role']
          : [`did you mean \`${nearest}\`?`],
    }),
  },
  IR0607: {
    title: 'wrong receiver in a workload command',
    remedy: 'After `to`, name the role that receives the channel.',
    render: ({ name, to, given }) => ({
      message: `\`${name}\` goes to \`${to}\`, not to \`${given}\``,
    }),
  },
  IR0608: {
    title: 'amount is not positive',
    remedy: 'Make the value at least 1.',
    render: ({ what, value }) => ({ message: `${what} must be at least 1, not ${value}` }),
  },
  IR0609: {
    title: 'channel does not connect to clients',
    remedy: 'Use a channel from or to an external role.',
    render: ({ name, end, role, declared }) => ({
      message:
        end === 'from'
          ? `\`${name}\` is sent by \`${role}\`, not by an external role`
          : `\`${name}\` is received by \`${role}\`, not by an external role`,
      labels: declaredHere(declared),
      help: ['the workload and the history can use only channels that clients send or receive on'],
    }),
  },
  IR0610: {
    title: 'workload without commands',
    remedy: 'Add `issue CHANNEL(..) to ROLE until CHANNEL(..)`.',
    render: () => ({
      message: 'the workload has no commands',
      help: ['add `issue CHANNEL(..) to ROLE until CHANNEL(..)`'],
    }),
  },
  IR0611: {
    title: 'invalid argument in a command',
    remedy: 'Use a constant or a generator, such as `key`, that has the type of the column.',
    render: ({ column, expected, known }) => ({
      message: known
        ? `column \`${column}\` needs ${expected}, but this argument has another type`
        : 'clients cannot generate this argument',
      help: [
        'write `me` (the client), `id` (a fresh integer), `key` (one of the keys), `now` (the time), `bytes(N)` (a fresh payload), `below(N)` (an integer from 0 to N - 1), a constant, `oneOf(..)` of literals of one type, or a tuple, record or list of these',
      ],
    }),
  },
  IR0612: {
    title: 'invalid argument in an awaited reply',
    remedy: 'Write `me`, `id`, `_` or a constant.',
    render: () => ({
      message: 'this argument is not allowed in the reply after `until`',
      help: ['write `me` or `id` to match the command, `_` to match any value, or a constant'],
    }),
  },
  IR0613: {
    title: 'history operation without its key or value',
    remedy: 'Use the variable as an argument of the call or the reply.',
    render: ({ name, what, kind }) => {
      let source = what === 'key' ? 'call or the reply' : 'reply';
      if (kind === 'write') source = 'call';
      return {
        message: `the ${what} \`${name}\` is not a variable of the ${source}`,
        help: [
          `use \`${name}\` as an argument there; that is where a \`${kind}\` gets its ${what}`,
        ],
      };
    },
  },
  IR0614: {
    title: 'amount too large',
    remedy: 'Stay within the limit that the message gives.',
    render: ({ what, value, max }) => ({
      message: `${what} must be at most ${max}, not ${value}`,
    }),
  },
  IR0615: {
    title: 'unknown lemma',
    remedy: 'After `by`, name only lemmas and invariants of the same program or log.',
    render: ({ name, nearest }) => ({
      message: `there is no lemma or invariant \`${name}\``,
      help: nearest === null ? [] : [`did you mean \`${nearest}\`?`],
    }),
  },
  IR0701: {
    title: 'variable used only once',
    remedy: 'Correct the name, or write `_`.',
    severity: 'warning',
    render: ({ name }) => ({
      message: `the variable \`${name}\` occurs only once in this clause`,
      help: ['write `_` to match any value'],
    }),
  },
  IR0702: {
    title: 'relation or timer never read',
    remedy: 'Use it, or remove it.',
    severity: 'warning',
    render: ({ name }) => ({ message: `\`${name}\` is never read`, help: ['remove it'] }),
  },
  IR0703: {
    title: 'relation never derived',
    remedy: 'Add a clause or an `init` fact, or remove the relation.',
    severity: 'warning',
    render: ({ name }) => ({
      message: `no clause derives \`${name}\`, so it is always empty`,
      help: ['add a clause or an `init` fact for it, or remove it'],
    }),
  },
  IR0704: {
    title: 'unused parameter or function',
    remedy: 'Use it, or remove it.',
    severity: 'warning',
    render: ({ name, kind }) => ({ message: `the ${kind} \`${name}\` is never used` }),
  },
  IR0705: {
    title: 'channel never sent or never read',
    remedy: 'Add the missing clause, or remove the channel.',
    severity: 'warning',
    render: ({ name, role, problem }) => ({
      message:
        problem === 'sent'
          ? `no clause of \`${role}\` sends \`${name}\``
          : `no clause of \`${role}\` reads \`${name}\``,
    }),
  },
  IR0706: {
    title: 'unused binding',
    remedy: 'Use it, or remove it.',
    severity: 'warning',
    render: ({ name }) => ({
      message: `the variable \`${name}\` is defined but never used`,
      help: ['remove the definition'],
    }),
  },
};
