/** Diagnostics for cost models and machine limits (CM00xx). */

import { counted } from '../../base/counted.ts';
import { defineMessages, type Messages } from '../../base/diagnostic.ts';

type Table = {
  readonly CM0001: { readonly file: string; readonly problem: string };
  readonly CM0002: { readonly file: string; readonly found: string; readonly expected: string };
  readonly CM0003: { readonly file: string; readonly term: string; readonly isCost: boolean };
  readonly CM0004: { readonly file: string; readonly term: string; readonly near: string | null };
  readonly CM0005: {
    readonly file: string;
    readonly term: string;
    readonly found: string;
    readonly expected: string;
  };
  readonly CM0006: { readonly program: string; readonly model: string };
  readonly CM0007: {
    readonly program: string;
    readonly machines: number;
    /** The role with the most members. */
    readonly role: string;
    readonly members: number;
  };
  readonly CM0008: {
    readonly zones: number;
    readonly enough: number;
    readonly limitedBy: readonly string[];
  };
  readonly CM0009: { readonly name: string; readonly words: readonly string[] };
};

export const costModelMessages: Messages<Table> = defineMessages<Table>()({
  CM0001: {
    title: 'a cost model that is not JSON',
    remedy: 'Start from the file that `optimize calibrate` writes.',
    render: ({ file, problem }) => ({
      message: `${file} is not JSON: ${problem}`,
      help: ['a cost model is a JSON file; `cost-models/published.json` is one'],
    }),
  },
  CM0002: {
    title: 'a cost model with the wrong schema',
    remedy: 'Start from the file that `optimize calibrate` writes.',
    render: ({ file, found, expected }) => ({
      message: `${file} has ${found === 'missing' ? 'no schema' : `the schema ${found}`}, expected "${expected}"`,
    }),
  },
  CM0003: {
    title: 'a cost model that lacks a required term',
    remedy: 'Add the term. One that costs nothing is 0.',
    render: ({ file, term, isCost }) => ({
      message: `${file} lacks \`${term}\``,
      help: [
        isCost
          ? `add \`${term}\`; a term that costs nothing is 0`
          : `add \`${term}\` as in \`cost-models/published.json\``,
      ],
    }),
  },
  CM0004: {
    title: 'a cost model with an unknown term',
    remedy: 'Correct the name, or remove the term.',
    render: ({ file, term, near }) => ({
      message: `${file} has the unknown term \`${term}\``,
      help: near === null ? [] : [`did you mean \`${near}\`?`],
    }),
  },
  CM0005: {
    title: 'a cost model term with an invalid value',
    remedy: 'Give a value of the kind that the message expects.',
    render: ({ file, term, found, expected }) => ({
      message: `${file}: \`${term}\` is ${found}, expected ${expected}`,
    }),
  },
  CM0006: {
    title: 'a cost model in which a program costs nothing',
    remedy: 'Give a cost to `wake`, `send` or `fact`.',
    render: ({ program, model }) => ({
      message: `\`${program}\` has zero cost under the cost model \`${model}\`, so no plan is cheaper`,
      help: ['give a cost to `wake`, `send` or `fact`, which every program has'],
    }),
  },
  CM0007: {
    title: 'too few machines for a program',
    remedy: 'Raise `--machines` to the value in the message.',
    render: ({ program, machines, role, members }) => ({
      message: `\`${program}\` does not fit on ${counted(machines, 'machine')}: the ${members} members of \`${role}\` must not share a machine`,
      help: [`it needs at least \`--machines ${members}\``],
    }),
  },
  CM0008: {
    title: 'no plan survives the loss of a zone',
    remedy: 'Use more zones or more replicas, or relax to `--zones 1`.',
    render: ({ zones, enough, limitedBy: [role] }) => {
      const cause =
        role === undefined
          ? 'some zone would hold too many members of a group'
          : `\`${role}\` has no member to spare`;
      const remedy =
        role === undefined
          ? `use \`--zones ${enough}\``
          : 'replicate a single member with `--tolerate 1`, wait only for a quorum of several';
      return {
        message: `no plan survives the loss of one of ${zones} zones, because ${cause}`,
        help: [`${remedy}, or relax to \`--zones 1\``],
      };
    },
  },
  CM0009: {
    title: 'an alternative that the program does not have',
    remedy: 'Give one of the names that `optimize trace` lists for the same program and flags.',
    render: ({ name, words }) => ({
      message: `the program has no alternative \`${name}\``,
      help: [
        '`optimize trace` lists its alternatives, if it gets the same program and flags',
        `a name is \`direct\`, or joins some of these words with \`+\`: ${words.join(', ')}`,
      ],
    }),
  },
});
