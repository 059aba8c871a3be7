/** A recorded proof is true, and applies only to its own text and parameters. */
import { expect, test } from 'vitest';
import { type Checked, contractOf, loadProgram } from '../../../src/language/syntax/load.ts';
import { logStatuses, shippedRecords } from '../../../src/proof/certify/trusted.ts';
import { declaredProofs } from '../../../src/tools/api/invariant-proofs.ts';
import { shippedSource } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';

function paxos(set: Readonly<Record<string, number>>, from = '', to = ''): Checked {
  const { name, text } = shippedSource('paxos');
  expect(text).toContain(from);
  const loaded = loadProgram({ name, text: text.replace(from, to) }, { set });
  if (loaded.kind === 'err') throw new Error(loaded.error[0]?.message);
  return loaded.value;
}

test.each(shippedRecords)('Z3 proves the shipped record for $parameters', soak, async (record) => {
  const contract = contractOf(paxos(record.parameters), 'paxos');
  const { obligations, records } = await declaredProofs(contract, new AbortController().signal);
  expect(obligations.filter(({ verdict }) => verdict !== 'proved')).toEqual([]);
  expect(obligations.map(({ lemma }) => lemma)).toEqual(
    expect.arrayContaining(['agreement', 'validity', 'paxosAgreement', 'safe']),
  );
  expect(records).toEqual([record]);
});

test.each([{}, { f: 2 }, { phase1: 2 }, { sessionsMax: 9 }, { beatMs: 9 }])(
  'paxos is proved with %j',
  (set) => {
    expect(logStatuses(paxos(set))).toEqual([{ name: 'paxos', proof: 'shipped' }]);
  },
);

test.each([{ phase1: 1 }, { paxos_phase1: 1 }, { f: 2, phase1: 1 }])(
  'no record covers %j',
  (set) => {
    expect(logStatuses(paxos(set))).toMatchObject([{ proof: 'none', uncovered: { phase1: 1 } }]);
  },
);

test.each([
  ['= n > m ||', '= n >= m ||', 'none'],
  ['durable relation used', '// A comment\n durable relation used', 'shipped'],
  ['acceptors - phase2 + 1', 'acceptors - phase2', 'none'],
  ['role proposer[f + 1]', 'role proposer[1]', 'none'],
  ['keys 100', 'keys 5', 'shipped'],
])('after the edit of %j to %j, the proof is: %s', (from, to, proof) => {
  expect(logStatuses(paxos({}, from, to))).toMatchObject([{ proof }]);
});
