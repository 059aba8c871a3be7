/** The first drafts of docs/results.md are correct under the faults that their headers allow. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { checkLinearizable } from '../../src/engine/verify/history/linearizability.ts';
import { filesUnder, root } from '../support/files.ts';
import { programOf } from '../support/protocols.ts';
import { soakUnless } from '../support/tiers.ts';
import { operationsOf, watch } from '../support/watch.ts';

const faults = ['loss', 'duplicate', 'reorder', 'partition'] as const;

for (const name of filesUnder('test/data/programs/drafts', ['.ir'])) {
  // With few keys and accounts, commands conflict.
  const text = readFileSync(join(root, name), 'utf8')
    .replace('keys 100', 'keys 3')
    .replaceAll('below(1000)', 'below(6)');

  for (const seed of [0, 1, 2, 3]) {
    test(
      `${name} answers every command correctly with seed ${seed}`,
      soakUnless(seed === 0),
      () => {
        const program = programOf({ name, text });
        // A lost message stops a client that never retries.
        const allowed = program.workload?.retryMs === null ? (['reorder'] as const) : faults;
        const run = watch(program, { seed, commands: 60, faults: allowed });
        expect(run).toMatchObject({ stop: 'done', brokenDependencies: [] });
        // Some invariants are about rare paths, which so short a run need not take.
        const verdicts = run.invariants.map(({ verdict }) => verdict);
        expect(verdicts).not.toContain('violated');
        expect(verdicts.length === 0 || verdicts.includes('held')).toBe(true);
        if (program.history === null) return;
        expect(checkLinearizable(operationsOf(program, run.history)).kind).toBe('linearizable');
      },
    );
  }
}
