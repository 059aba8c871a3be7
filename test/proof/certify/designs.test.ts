/** Certificates for `batch/commands` and `partition/groups`, and the mutants that they refuse. */

import { afterAll, expect, test } from 'vitest';
import { withParameters } from '../../../src/language/ir/constant.ts';
import type { Design } from '../../../src/language/ir/design.ts';
import type { Keys } from '../../../src/language/ir/partition-key.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import type { Checked } from '../../../src/language/syntax/load.ts';
import { certifyDesign } from '../../../src/proof/certify/design.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { programOf } from '../../support/protocols.ts';
import { accountKeys, designed, loadService, withTemplateChange } from '../../support/services.ts';
import { soak, soakUnless } from '../../support/tiers.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const inGroups = (keys: Keys): Design => ({ bank: { isBatched: true, keys } });
const design = inGroups(accountKeys);

function certify(original: Checked, by = design, change = (program: Program) => program) {
  return certifyDesign(original, change(designed(original, by).program), by, solver);
}

for (const log of ['paxos', 'raft', 'vr']) {
  test(`batches and groups over ${log} are certified`, soakUnless(log === 'paxos'), async () => {
    const original = loadService('accounts', `replicate all by ${log} tolerating 1`);
    const { status, problems, checks } = await certify(original);
    expect({ status, problems }).toEqual({ status: 'certified', problems: [] });
    expect(checks.length).toBeGreaterThan(5);
  });
}

test('a text that differs from the expansion is refuted', async () => {
  const { status, problems } = await certify(loadService('accounts'), design, (program) => {
    const text = printProgram(program).replace('n <= b', 'n < b');
    return programOf({ name: 'plan.ir', text });
  });
  expect(status).toBe('refuted');
  expect(problems.join()).toContain('it is not the expansion of its design');
});

test('a single batcher is refuted, because the log would outlast it', async () => {
  const { problems } = await certify(loadService('accounts'), design, (program) =>
    withParameters(program, { bankBatchers: 1 }),
  );
  expect(problems.join()).toContain('too few members');
});

test('a key that separates the commands of an account is not certified', async () => {
  const byClient = inGroups({ ...accountKeys, withdraw: [1] });
  expect((await certify(loadService('accounts'), byClient)).status).not.toBe('certified');
});

/** Changes to `std/batched.ir`, which the checker's own expansion then has too. */
const mutants: Readonly<Record<string, readonly [from: string, to: string]>> = {
  'the replica starts each batch at its second element': [
    'slice(xs, p - first, p - first + 1)',
    'slice(xs, p - first + 1, p - first + 2)',
  ],
  'the replica leaves a batch before its last element': [
    'p + 1 == first + size(xs)',
    'p + 2 == first + size(xs)',
  ],
  'the replica executes the previous batch again': [
    'step(p), origin(s, first),\n    unpacked(s, xs)',
    'step(p), origin(s, first),\n    unpacked(_, xs)',
  ],
  'the replica skips a slot that has a batch': [
    'skip(p) :- origin(s, p), vacant(s)',
    'skip(p) :- origin(s, p), vacant(_)',
  ],
  'a growing batch drops the new command': ['grown(g, concat(b, p),', 'grown(g, b,'],
  'a command joins the batch of another group': [
    'piece(g, p), open(g, b, n)',
    'piece(g, p), open(_, b, n)',
  ],
  'a full batch is dropped': ['grown(g, b, n), n >= batchSize', 'grown(g, b, n), n > batchSize'],
  'a batch is repeated for another group': [
    'late(g), probing(g, n, b)',
    'late(g), probing(_, n, b)',
  ],
  'the entry doubles a batch': ['commands: b}', 'commands: concat(b, b)}'],
};

test.for(Object.entries(mutants))('Z3 does not certify that %s', soak, async ([, [from, to]]) => {
  // Unlike Paxos, Raft has slots without a batch.
  const read = withTemplateChange('batched', from, to);
  const original = loadService('accounts', 'replicate all by raft tolerating 1', read);
  const { status, problems } = await certify(original);
  expect(status).not.toBe('certified');
  expect(problems.join()).not.toContain('expansion');
});
