/** Certificates for `batch/commands` and `partition/groups`, and the mutants that they refuse. */

import { afterAll, expect, test } from 'vitest';
import { at } from '../../../src/base/assert.ts';
import { withParameters } from '../../../src/language/ir/constant.ts';
import type { Design } from '../../../src/language/ir/design.ts';
import type { Keys } from '../../../src/language/ir/partition-key.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { channelNamed } from '../../../src/language/ir/schema.ts';
import type { Checked } from '../../../src/language/syntax/load.ts';
import { certifyLink, linksOf } from '../../../src/proof/certify/chain.ts';
import { certifyDesign } from '../../../src/proof/certify/design.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { programOf } from '../../support/protocols.ts';
import {
  accountKeys,
  catalogReads,
  designed,
  loadService,
  withTemplateChange,
} from '../../support/services.ts';
import { soak, soakUnless } from '../../support/tiers.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const inGroups = (keys: Keys): Design => ({ bank: { isBatched: true, hasGroups: true, keys } });
const design = inGroups(accountKeys);

function certify(original: Checked, by = design, change = (program: Program) => program) {
  return certifyDesign(original, change(designed(original, by).program), by, solver);
}

for (const log of ['paxos', 'raft', 'vr']) {
  test(`batches and groups over ${log} are certified`, soakUnless(log === 'paxos'), async () => {
    const original = loadService('accounts', `replicate all by ${log} tolerating 1`);
    const { status, problems, checks, assumptions, instances } = await certify(original);
    expect({ status, problems }).toEqual({ status: 'certified', problems: [] });
    expect(checks.length).toBeGreaterThan(5);
    expect(instances).toMatchObject({
      logs: [log],
      templates: expect.arrayContaining(['batched', 'replica']),
    });
    expect(assumptions).toContainEqual(expect.stringContaining('an abandoned request'));
  });
}

test('groups without batches have no batchers, and are certified', soak, async () => {
  const plain = { bank: { isBatched: false, hasGroups: true, keys: accountKeys } };
  const original = loadService('accounts');
  const { program, services } = designed(original, plain);
  expect(services).toEqual([]);
  expect(channelNamed(program, 'deposit')).toMatchObject({ to: 'proposer', group: {} });
  const { status, assumptions } = await certify(original, plain);
  expect(status).toBe('certified');
  expect(assumptions).toContainEqual(expect.stringContaining('to the group of its key'));
});

test('a plan without a design is checked against the templates too', async () => {
  const certifyLoaded = ({ source, program }: Checked) => {
    const original = { name: 'store', text: source.text, parameters: {} };
    const links = linksOf({ program: original, trace: [], ir: printProgram(program) });
    return certifyLink(at(links, 0), solver);
  };
  expect(await certifyLoaded(loadService('store'))).toMatchObject({
    status: 'certified',
    instances: { templates: ['sessions', 'replica'], logs: ['paxos'] },
  });
  const read = withTemplateChange('sessions', 'durable relation session(', 'relation session(');
  const { problems } = await certifyLoaded(loadService('store', undefined, read));
  expect(problems.join()).toContain('its facts are not saved');
});

test('a text that differs from the expansion fails', async () => {
  const { status, problems } = await certify(loadService('accounts'), design, (program) => {
    const text = printProgram(program).replace('n <= b', 'n < b');
    return programOf({ name: 'plan.ir', text });
  });
  expect(status).toBe('failed');
  expect(problems.join()).toContain('it differs from the expansion of its design');
});

test('a route that differs from the bucket of its key fails', async () => {
  const { problems } = await certify(loadService('accounts'), design, (program) => {
    const text = printProgram(program).replace('* bankGroups / 256', '* bankGroups / 128');
    return programOf({ name: 'plan.ir', text });
  });
  expect(problems.join()).toContain('it differs from the expansion of its design in the channels');
});

test('a single batcher fails, because the log would outlast it', async () => {
  const { problems } = await certify(loadService('accounts'), design, (program) =>
    withParameters(program, { bankBatchers: 1 }),
  );
  expect(problems.join()).toContain('too few members');
});

test('a key that separates the commands of an account is not certified', soak, async () => {
  const byClient = inGroups({ ...accountKeys, withdraw: [1] });
  expect((await certify(loadService('accounts'), byClient)).status).not.toBe('certified');
});

const withMarkers = (reads: readonly string[]): Design => ({
  catalog: { isBatched: true, hasGroups: false, keys: null, reads },
});

test('markers are certified for reads that scan, aggregate and may fault', async () => {
  const { status, problems } = await certify(loadService('catalog'), withMarkers(catalogReads));
  expect({ status, problems }).toEqual({ status: 'certified', problems: [] });
});

test('a write in a marker fails', soak, async () => {
  const { status, problems } = await certify(loadService('catalog'), withMarkers(['list']));
  expect(status).toBe('failed');
  expect(problems.join()).toContain('a read does not change');
});

test('a read that is once fails, because it changes the sessions', soak, async () => {
  const once = { store: { isBatched: true, hasGroups: false, keys: null, reads: ['get'] } };
  const { problems } = await certify(loadService('store'), once);
  expect(problems.join()).toContain('does not follow: a read does not change');
});

const markerMutants: Readonly<Record<string, readonly [from: string, to: string]>> = {
  'a batch of writes counts as a marker': ['if q == 1', 'if q == 0'],
  'the entry changes the number of reads': ['reads: k}', 'reads: k + 1}'],
  'a replica passes over a write after the marker': [
    'marked(s, first + k)',
    'marked(s, first + k + 1)',
  ],
  'a replica takes any batch for a marker': ['x.reads > 0', 'x.reads >= 0'],
  'a replica uses the marker of another slot': [
    'marker(s, k), !unpacked',
    'marker(_, k), !unpacked',
  ],
};

test.for(Object.entries(markerMutants))('Z3 refuses that %s', soak, async ([, [from, to]]) => {
  const original = loadService('catalog', undefined, withTemplateChange('batched', from, to));
  const { status, problems } = await certify(original, withMarkers(catalogReads));
  expect(status).not.toBe('certified');
  expect(problems.join()).not.toContain('expansion');
});
