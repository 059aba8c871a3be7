/** Batched logs and groups behave like the unreplicated role, over every log and with faults. */

import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { faultNames } from '../../../src/engine/sim/faults.ts';
import { measureWorkload } from '../../../src/engine/sim/profile/measure-workload.ts';
import type { Design } from '../../../src/language/ir/design.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import type { Checked } from '../../../src/language/syntax/load.ts';
import { printChecked } from '../../../src/language/syntax/round-trip.ts';
import { roleLoads } from '../../../src/optimizer/extract/component-load.ts';
import { simulateAndCheck } from '../../../src/tools/api/simulate.ts';
import { filesUnder, root } from '../../support/files.ts';
import { checkedOf, shippedSource } from '../../support/protocols.ts';
import {
  accountKeys,
  catalogReads,
  designed,
  loadService,
  overTextbook,
} from '../../support/services.ts';
import { soak, soakUnless } from '../../support/tiers.ts';

const logs = {
  paxos: 'replicate all by paxos tolerating 1',
  raft: 'replicate all by raft tolerating 1',
  vr: 'replicate all by vr tolerating 1',
  textbook: 'import "tutorial/textbook.ir"\nreplicate all by textbook tolerating 1',
};

const designs: Readonly<Record<string, Design>> = {
  batches: { bank: { isBatched: true, hasGroups: false, keys: null } },
  groups: { bank: { isBatched: false, hasGroups: true, keys: accountKeys } },
  'batches and groups': { bank: { isBatched: true, hasGroups: true, keys: accountKeys } },
};

for (const [log, declaration] of Object.entries(logs)) {
  for (const [name, design] of Object.entries(designs)) {
    const isQuick = log === 'paxos' && name === 'batches and groups';
    const seeds = isQuick ? [0] : [0, 1, 2];
    test(`${name} over ${log} are linearizable (seeds ${seeds})`, soakUnless(isQuick), async () => {
      const { program } = designed(loadService('accounts', declaration), design);
      for (const seed of seeds) {
        const options = { seed, commands: 100, keys: 4, faults: faultNames };
        const { verdict, linearizable } = await simulateAndCheck(program, options);
        expect([verdict, linearizable?.kind]).toEqual(['ok', 'linearizable']);
      }
    });
  }
}

test('a group tolerates no more failures than the smallest role of its log', () => {
  const tolerated = (declaration: string) =>
    loadService('accounts', declaration).program.display?.tolerated;
  expect(tolerated(logs.textbook)).toEqual([['bank', 1]]);
  expect(tolerated(overTextbook(1))).toEqual([['bank', 0]]);
});

const markers: Design = {
  catalog: { isBatched: true, hasGroups: false, keys: null, reads: catalogReads },
};

for (const [log, declaration] of Object.entries(logs)) {
  const seeds = log === 'paxos' ? [0] : [0, 1, 2];
  test(
    `markers over ${log} are linearizable (seeds ${seeds})`,
    soakUnless(log === 'paxos'),
    async () => {
      const { program } = designed(loadService('catalog', declaration), markers);
      for (const seed of seeds) {
        const options = { seed, commands: 300, keys: 4, faults: faultNames };
        const { verdict, linearizable } = await simulateAndCheck(program, options);
        expect([verdict, linearizable?.kind]).toEqual(['ok', 'linearizable']);
      }
    },
  );
}

test('a write in a marker makes the replicas diverge (seed 0)', soak, async () => {
  const wrong = { catalog: { isBatched: true, hasGroups: false, keys: null, reads: ['list'] } };
  const { program } = designed(loadService('catalog'), wrong);
  const { linearizable } = await simulateAndCheck(program, { seed: 0, commands: 3000, keys: 4 });
  expect(linearizable?.kind).toBe('violated');
});

test('under load, many commands share a slot (seed 0)', async () => {
  const { program } = designed(loadService('counter'), {
    counter: { isBatched: true, hasGroups: false, keys: null },
  });
  const profile = await measureWorkload(program, { seed: 0, functions: {}, hasBursts: true });
  if (profile.kind === 'err') throw new Error('the workload can be profiled');
  const acceptor = roleLoads({ program, profile: profile.value }).get('acceptor');
  expect(acceptor?.work.receive).toBeGreaterThan(0);
  expect(acceptor?.work.receive).toBeLessThan(0.1);
});

/** Batches every replicated role. */
function batched(checked: Checked): Program {
  const roles = checked.written.roles.filter(({ log }) => log !== undefined);
  const design = roles.map(({ name }) => [name, { isBatched: true, hasGroups: false, keys: null }]);
  const { program } = designed(checked, Object.fromEntries(design));
  // A plan is printed and loaded again, so the expansion must be a valid program.
  printChecked(program);
  return program;
}

test.for(filesUnder('test/cases/replication', ['.ir']))(
  '%s answers as its role does when it is batched (seed 0)',
  soak,
  async (path) => {
    const name = basename(path);
    const set = name === 'never-settles.ir' ? { commandTicksMax: 50 } : {};
    const program = batched(
      checkedOf({ name, text: readFileSync(join(root, path), 'utf8') }, { set }),
    );
    expect((await simulateAndCheck(program, { seed: 0, commands: 12 })).verdict).toBe('ok');
  },
);

test('a batched coordinator still talks to its participants (seeds 0 to 2)', soak, async () => {
  const program = batched(checkedOf(shippedSource('2pc-replicated')));
  for (const seed of [0, 1, 2]) {
    const faults = ['loss', 'duplicate', 'reorder', 'restart'] as const;
    expect((await simulateAndCheck(program, { seed, commands: 20, faults })).verdict).toBe('ok');
  }
});
