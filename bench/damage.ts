/**
 * Damages the folders of real processes on both engines, and records what the nodes do then. It
 * prints each wrong outcome to the standard error, and needs cargo.
 *
 *     npx tsx bench/damage.ts
 */

import { rmSync } from 'node:fs';
import { damages } from '../test/service/runtime/faults/damage.ts';
import {
  damageCampaign,
  type Injection,
  type Outcome,
} from '../test/service/runtime/faults/damage-campaign.ts';
import { compiledPath, compileSources } from '../test/support/compiled.ts';
import { startRecording } from './results/data.ts';

const faultsPerEngine = 1000;
const seed = 1;

const outcomes: readonly (readonly [Outcome, string])[] = [
  ['local', 'Refused by the node'],
  ['peer', 'Refused by its peer'],
  ['intact', 'Started with all writes'],
  ['false alarm', 'False alarms'],
  ['lost', 'Lost writes'],
];

const compiled = compileSources();
const entry = compiledPath('src/service/runtime/host-process.ts', compiled);
const byEngine: (readonly Injection[])[] = [];
try {
  for (const engines of ['node', 'dfir'] as const) {
    byEngine.push(await damageCampaign({ engines, entry, faults: faultsPerEngine, seed }));
  }
} finally {
  rmSync(compiled, { recursive: true, force: true });
}
for (const each of byEngine.flat()) {
  if (each.outcome === 'lost' || each.outcome === 'false alarm') console.error(each);
}
const cell = (matches: (injection: Injection) => boolean): string =>
  byEngine.map((injections) => injections.filter(matches).length).join(', ');
const record = startRecording('storage');
for (const { name } of damages) {
  const counts = outcomes.map(([kind, title]) => [
    title,
    cell(({ damage, outcome }) => damage === name && outcome === kind),
  ]);
  record({
    Damage: name,
    Faults: cell(({ damage }) => damage === name),
    ...Object.fromEntries(counts),
  });
}
