/** Errors about stratification, durability and time (IR04xx). */

import type { MessageTable } from '../../../base/diagnostic.ts';
import type { Span } from '../../../base/source.ts';
import { declaredHere } from './type.ts';

/**
 * Describes an unstratifiable cycle. `other` is the span of the head that derives `from` on the
 * cycle.
 */
export interface CycleParameters {
  readonly from: string;
  readonly to: string;
  readonly cycle: readonly string[];
  readonly reason: string;
  /** The printed head of the offending clause, for the help text. */
  readonly head: string;
  readonly other: Span | null;
}

export type TimeTable = {
  IR0401: CycleParameters;
  IR0402: CycleParameters;
  IR0403: CycleParameters;
  IR0404: { name: string; declared: Span | null };
  IR0405: { name: string; kind: string; declared: Span | null };
  IR0406: { relation: string };
  IR0407: { name: string; kind: string };
  IR0408: { name: string };
};

const kinds: Readonly<Record<string, string>> = {
  timer: 'a timer',
  static: 'a static relation',
  members: 'a role',
  channel: 'a channel',
};

export const timeMessages: MessageTable<TimeTable> = {
  IR0401: {
    title: 'recursion through negation',
    remedy: 'Break the cycle in time: derive one of its relations with `:+`.',
    render: (parameters) => ({
      message: 'recursion through negation within one tick, so the role cannot be stratified',
      ...cycleText(parameters),
    }),
  },
  IR0402: {
    title: 'recursion through an aggregate',
    remedy: 'Break the cycle in time: derive one of its relations with `:+`.',
    render: (parameters) => ({
      message: 'recursion through an aggregate within one tick, so the role cannot be stratified',
      ...cycleText(parameters),
    }),
  },
  IR0403: {
    title: 'recursion through a non-monotone use of a lattice',
    remedy: 'Break the cycle in time: derive one of its relations with `:+`.',
    render: (parameters) => ({
      message: `the lattice in \`${parameters.from}\` may still grow, but this use is not monotone: ${parameters.reason}`,
      ...cycleText(parameters),
    }),
  },
  IR0404: {
    title: '`stable` on a relation that is not durable',
    remedy: 'Declare the relation `durable`, or remove `stable`.',
    render: ({ name, declared }) => ({
      message: `\`stable\` needs a durable relation, but \`${name}\` is not durable`,
      labels: declaredHere(declared),
      help: [`declare \`durable relation ${name}(..)\`, or remove \`stable\``],
    }),
  },
  IR0405: {
    title: 'head is not a derivable relation',
    remedy: 'Use a relation of this role in the head.',
    render: ({ name, kind, declared }) => ({
      message: `\`${name}\` is ${kinds[kind] ?? kind}, so no clause can derive it`,
      labels: declaredHere(declared),
      help: ['use a `relation` of this role in the head'],
    }),
  },
  IR0406: {
    title: 'invalid argument of `persist`',
    remedy: 'Use distinct variables, or keep some facts with a `:+` clause.',
    render: ({ relation }) => ({
      message: `the arguments of \`persist ${relation}(..)\` must be distinct variables or \`_\``,
      help: [`to keep only some facts, write a clause: \`${relation}(..) :+ ${relation}(..), ..\``],
    }),
  },
  IR0407: {
    title: '`after .. since` without a relation',
    remedy: 'Copy the facts into a relation first.',
    render: ({ name, kind }) => ({
      message: `\`after .. since\` needs a relation, but \`${name}\` is ${kinds[kind] ?? kind}`,
      help: [`copy it into a relation first: \`seen(..) :- ${name}(..)\``],
    }),
  },
  IR0408: {
    title: 'recursion through a lattice in a clause that enumerates',
    remedy: 'Break the cycle in time: derive one of its relations with `:+`.',
    render: ({ name }) => ({
      message: `this clause enumerates a collection, so it needs the final lattice value of \`${name}\``,
      label: 'derived from this clause within the same tick',
      help: ['enumerate in a clause outside the cycle, or break the cycle in time with `:+`'],
    }),
  },
};

function cycleText(parameters: CycleParameters): {
  readonly label: string;
  readonly labels: readonly { readonly span: Span; readonly message: string }[];
  readonly notes: readonly { readonly message: string }[];
  readonly help: readonly string[];
} {
  const { from, to, cycle, head, other } = parameters;
  return {
    label: `\`${to}\` needs the complete \`${from}\` here ..`,
    labels:
      other === null
        ? []
        : [{ span: other, message: `.. and \`${from}\` is derived from \`${to}\`` }],
    notes: [{ message: `cycle: ${cycle.join(' -> ')}` }],
    help: [`break the cycle in time: \`${head} :+ ..\` derives it for the next tick`],
  };
}
