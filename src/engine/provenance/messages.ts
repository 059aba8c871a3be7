/** Diagnostics for the fact of `--why` and `--why-not`. */

import { defineMessages, type Messages } from '../../base/diagnostic.ts';
import { didYouMean } from '../../base/suggest.ts';

type QueryMessages = {
  readonly PV0001: { readonly expected: string; readonly form: string };
  readonly PV0002: {
    readonly what: string;
    readonly name: string;
    readonly known: readonly string[];
  };
};

const listedMax = 12;

export const queryMessages: Messages<QueryMessages> = defineMessages<QueryMessages>()({
  PV0001: {
    title: 'a malformed fact',
    remedy: 'Write `name@node(..)`, with a constant or `_` for each column.',
    render: ({ expected, form }) => ({
      message: `expected ${expected}`,
      help: [`the form is \`${form}\`, with a constant or \`_\` for each column`],
    }),
  },
  PV0002: {
    title: 'an unknown name in a fact',
    remedy: 'Use a relation, channel or node that the message lists.',
    render: ({ what, name, known }) => ({
      message: `\`${name}\` is not ${what}`,
      help: [
        ...(/\d$/.test(name) ? [] : didYouMean(name, known)),
        `choose from ${known.slice(0, listedMax).join(', ')}${known.length > listedMax ? ', ...' : ''}`,
      ],
    }),
  },
});
