/** A recorded proof is true, and applies only to its own text and settings. */
import { expect, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import { type Checked, loadProgram } from '../../../src/language/syntax/load.ts';
import { loadOpenTemplates } from '../../../src/language/syntax/open-templates.ts';
import {
  logStatus,
  logsOf,
  recordOf,
  shippedLogRecords,
} from '../../../src/proof/certify/records.ts';
import { readShipped } from '../../../src/tools/api/import-files.ts';
import { logProofs } from '../../../src/tools/api/invariant-proofs.ts';
import {
  proofSource,
  proveTemplates,
  templateProofs,
  templateRecord,
} from '../../../src/tools/api/template-proofs.ts';
import { shippedSource } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';

type Settings = Readonly<Record<string, number>>;

const { signal } = new AbortController();

function loaded(log: string, set: Settings = {}, from = '', to = ''): Checked {
  const { name, text } = shippedSource(log);
  expect(text).toContain(from);
  const result = loadProgram(
    { name, text: text.replace(from, to) },
    { set, readImport: readShipped },
  );
  if (result.kind === 'err') throw new Error(result.error[0]?.message);
  return result.value;
}

const statusOf = (checked: Checked) => logsOf(checked).map((log) => logStatus(log));

/** Values that differ from the definitions, so that the proof cannot use those. */
const overrides: Readonly<Record<string, Settings>> = { paxos: { acceptors: 5, phase2: 3 } };

const logRecords = Object.entries(shippedLogRecords);

test.each(logRecords)('the record of %s is about the shipped text', (name, record) => {
  expect(logsOf(loaded(name, overrides[name])).map(recordOf)).toEqual([record]);
});

test.each(logRecords)('Z3 proves the record of %s', soak, async (name, record) => {
  const { obligations, records } = await logProofs(loaded(name, overrides[name]), name, signal);
  expect(obligations.filter(({ verdict }) => verdict !== 'proved')).toEqual([]);
  expect(obligations.map(({ lemma }) => lemma)).toEqual(
    expect.arrayContaining(['agreement', 'validity']),
  );
  expect(records).toEqual([record]);
});

test.each(templateProofs)('the record of the $name is about the shipped text', (proof) => {
  expect(templateRecord(proofSource(proof)).text).toBe(proof.text);
});

test.each(templateProofs)('Z3 proves the record of the $name', soak, async (proof) => {
  const open = loadOpenTemplates(proofSource(proof));
  const { obligations, records } = await proveTemplates(
    defined(open.kind === 'ok' ? open.value : undefined, 'it loads'),
    signal,
  );
  expect(obligations.filter(({ verdict }) => verdict !== 'proved')).toEqual([]);
  expect(records).toEqual([{ text: proof.text, overridden: [] }]);
});

test.each([
  {},
  { f: 0 },
  { f: 7 },
  { phase1: 2 },
  { acceptors: 4 },
  { sessionsMax: 9 },
  { beatMs: 9 },
])('paxos is proved with %j', (set) => {
  expect(statusOf(loaded('paxos', set))).toEqual([{ name: 'paxos', proof: 'shipped' }]);
});

test.each([{ phase1: 1 }, { paxos_phase1: 1 }, { f: 2, phase1: 1 }])(
  'no record covers %j',
  (set) => {
    expect(statusOf(loaded('paxos', set))).toMatchObject([
      { proof: 'none', uncovered: { phase1: 1 } },
    ]);
  },
);

test.each([
  ['= n > m ||', '= n >= m ||', 'none'],
  ['durable relation used', '// A comment\n durable relation used', 'shipped'],
  ['acceptors - phase2 + 1', 'acceptors - phase2', 'none'],
  ['acceptors - phase2 + 1', '1', 'none'],
  ['role proposer[f + 1]', 'role proposer[1]', 'none'],
  ['keys 100', 'keys 5', 'shipped'],
])('after the edit of %j to %j, the proof is: %s', (from, to, proof) => {
  expect(statusOf(loaded('paxos', {}, from, to))).toMatchObject([{ proof }]);
});
