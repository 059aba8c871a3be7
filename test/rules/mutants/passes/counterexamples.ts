/** Pass mutants that run on the pass's own counterexample for the removed condition. */
import { rules } from '../../../../rules/index.ts';
import { defined } from '../../../../src/base/assert.ts';
import type { Scope } from '../../../../src/engine/verify/model/scope.ts';
import type { PassMutant } from './mutant.ts';

type Case = readonly [
  without: string,
  commands: readonly string[],
  outcome: PassMutant['outcome'],
  scope?: Partial<Scope>,
];

const cases: Readonly<Record<string, readonly Case[]>> = {
  'normalize/fuse-roles': [
    ['one-process', ['put(0, 1)', 'put(0, 2)'], 'violated'],
    ['redirectable', [], 'no program'],
    ['owns-its-state', ['put(0, 1)'], 'violated'],
    ['said-in-one-place', ['put(0, 1)'], 'stalls'],
    ['flushed-first', ['put(0, 1)', 'tap(1)', 'ask(0, 1)'], 'violated', { crashes: 1 }],
  ],
  // The certificate checker rejects what these conditions let through.
  'replicate/lattice': ['merge-of-writes', 'stale-reads', 'groups-by-replica', 'unwatched'].map(
    (without) => [without, [], 'as it was'],
  ),
};

export const counterexampleMutants: readonly PassMutant[] = rules.flatMap(
  ({ name: rule, examples }) =>
    (cases[rule] ?? []).map(([without, commands, outcome, scope = {}]) => {
      const example = examples.rejects.find(({ condition }) => condition === without);
      return {
        rule,
        without,
        program: defined(example, 'cases name examples').program,
        commands,
        outcome,
        scope,
      };
    }),
);
