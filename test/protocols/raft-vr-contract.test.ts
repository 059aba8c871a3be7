/**
 * The random tests of `verify` find no violation of the contract in Raft and Viewstamped
 * Replication, and refute their mutants by the laws of the contract alone.
 *
 * No mutant breaks validity, because a log has no way to make up a value of its payload type.
 */

import { describe, expect, test } from 'vitest';
import {
  type Change,
  contractProgramOf,
  firstViolation,
  mutated,
  withLawsOnly,
} from '../support/log-mutants.ts';
import { shippedSource } from '../support/protocols.ts';
import { soak } from '../support/tiers.ts';
import { watch } from '../support/watch.ts';

const agreement = /^invariant (agreement|skipAgreement) /;
const retention = /^invariant retention /;
const liveness = /^invariant (progress|noHoles|catchUp) /;

type Mutant = readonly [bug: string, law: RegExp, ...changes: readonly Change[]];

const upToDate = 'lastEntry(mine, myTerm), (lastTerm, i) >= (myTerm, mine)';
const anyLog = 'lastEntry(mine, myTerm), lastTerm + i + myTerm + mine >= -2';

const raft: readonly Mutant[] = [
  [
    'votes for a candidate with any log',
    agreement,
    [`patience, ${upToDate}`, `patience, ${anyLog}`],
    [upToDate, anyLog],
  ],
  [
    'discards what one replica has applied',
    retention,
    ['appliers(i, k), k > f', 'appliers(i, k), k > 0'],
  ],
  ['never reports a truncation', liveness, ['discarded(d, _), i <= d', 'discarded(d, _), i < 0']],
  ['never asks for a lost entry', liveness, ['owed(l, t, i <= m, m)', 'owed(l, t, i >= -1, m)']],
];

const vr: readonly Mutant[] = [
  [
    'starts a view without a quorum of logs',
    agreement,
    ['reporters(v, size),\n      size > f', 'reporters(v, size),\n      size > 0'],
  ],
  [
    'keeps uncommitted operations in a new view',
    agreement,
    ['view(v), target(v, me, _)', 'view(v), target(v, _, _)'],
  ],
  [
    'discards what one replica has applied',
    retention,
    ['appliers(n, size), size > f', 'appliers(n, size), size > 0'],
  ],
  ['never repeats a state transfer', liveness, ['beats > 0 && 16 % beats == 0', 'false']],
];

describe.each([
  { log: 'raft', mutants: raft },
  { log: 'vr', mutants: vr },
])('$log', soak, ({ log, mutants }) => {
  const source = shippedSource(log);

  test('keeps the contract', () => {
    expect(firstViolation(contractProgramOf(source))).toBeNull();
  });

  for (const [bug, law, ...changes] of mutants) {
    test(`a mutant that ${bug} is refuted`, () => {
      const mutant = withLawsOnly(contractProgramOf(mutated(source, changes)));
      expect(firstViolation(mutant)).toMatch(law);
    });
  }
});

// Random runs seldom cut a leader off for a whole election while it has commands.
test(
  'a Raft leader that commits without a majority breaks agreement once it is cut off',
  soak,
  () => {
    const violatedBy = (...changes: readonly Change[]): readonly string[] => {
      const program = withLawsOnly(contractProgramOf(mutated(shippedSource('raft'), changes)));
      const cut = { members: ['server:0'], others: ['server:1', 'server:2'], atUs: 300_000 };
      const partitions = [{ ...cut, blocks: 'both', lastsUs: 1_500_000 } as const];
      return watch(program, { commands: 40, partitions }).violated;
    };
    expect(violatedBy()).toEqual([]);
    expect(violatedBy(['copies(i, k), k > f', 'copies(i, k), k > 0'])).toContain('skipAgreement');
  },
);
