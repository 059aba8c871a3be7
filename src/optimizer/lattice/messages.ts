/** The diagnostics for declared lattices whose laws are refuted or not proved. */

import { defineMessages, type Messages } from '../../base/diagnostic.ts';

type LatticeMessages = {
  readonly RW0001: {
    readonly lattice: string;
    readonly law: string;
    readonly example: string;
  };
  readonly RW0002: { readonly lattice: string; readonly law: string; readonly why: string };
};

export const latticeMessages: Messages<LatticeMessages> = defineMessages<LatticeMessages>()({
  RW0001: {
    title: 'a merge that violates a lattice law',
    remedy: 'Make the merge associative, commutative and idempotent.',
    render: ({ lattice, law, example }) => ({
      message: `the merge of \`${lattice}\` isn't ${law}`,
      notes: [{ message: `for example: ${example}` }],
      help: [help(law)],
    }),
  },
  RW0002: {
    title: 'a merge whose lattice laws are not proved',
    remedy: 'Simplify the merge, or do without the rewrites that need the law.',
    severity: 'warning',
    render: ({ lattice, law, why }) => ({
      message: `the merge of \`${lattice}\` is not proved to be ${law}: ${why}`,
      help: ['rewrites that need this law are not applied'],
    }),
  },
});

function help(law: string): string {
  if (law === 'commutative')
    return 'break ties by the values themselves, so that both orders give the same result';
  if (law === 'idempotent')
    return 'messages may be duplicated, so merging a value with itself must return that value';
  return 'facts are merged in any order, so it must not matter which two are merged first';
}
