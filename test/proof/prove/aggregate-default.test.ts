/** Tests the encoding of aggregates with a default. */

import { afterAll, expect, test } from 'vitest';
import { splitDefault } from '../../../src/proof/prove/encode/aggregate-default.ts';
import { atom, type Clause, relation } from '../../../src/proof/prove/encode/relational.ts';
import {
  columnVariable,
  coPartition,
  type PartitionKey,
} from '../../../src/proof/prove/lemmas/co-partition.ts';
import { integer } from '../../../src/proof/smt/build.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { b, ballotSort, countVotes, frozenVotes, s, slotSort, vote } from './cases/vocabulary.ts';

const solver = createSolver();
afterAll(() => solver.dispose());

const open = relation('open', [
  ['slot', slotSort],
  ['ballot', ballotSort],
]);
const split = (value: number): readonly Clause[] =>
  splitDefault(countVotes(frozenVotes), atom(open, [s, b]), [integer(value)]);

const partitions = async (
  keys: Readonly<Record<string, PartitionKey>>,
): Promise<readonly string[]> => {
  const obligations = split(0).map((one) =>
    coPartition({ rule: 'test', clause: one, keys: new Map(Object.entries(keys)) }),
  );
  return (await solver.checkMany(obligations)).map(({ kind }) => kind);
};

test('the groups of a default must be on the same partition as their rows', async () => {
  const bySlot = { vote: [columnVariable(vote, 1)], votes: [columnVariable(frozenVotes, 0)] };
  expect(await partitions({ ...bySlot, open: [columnVariable(open, 0)] })).toEqual([
    'proved',
    'proved',
  ]);
  expect(await partitions({ ...bySlot, open: [columnVariable(open, 1)] })).toEqual([
    'refuted',
    'refuted',
  ]);
  expect(await partitions({ ...bySlot, open: null })).toEqual(['proved', 'refuted']);
});
