/**
 * The check of instances accepts every expansion, because a false refusal would cost a user a plan.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { at, defined } from '../../../src/base/assert.ts';
import type { Source } from '../../../src/base/source.ts';
import { componentOfRole } from '../../../src/language/analysis/component.ts';
import { partitioningPolicies } from '../../../src/language/analysis/partitioning/policies.ts';
import { requestPartitionings } from '../../../src/language/analysis/partitioning/requests.ts';
import { keyedPart } from '../../../src/language/analysis/partitioning/uniform.ts';
import {
  asSequential,
  type Design,
  type ServiceDesign,
  servicesOf,
} from '../../../src/language/ir/design.ts';
import type { Keys } from '../../../src/language/ir/partition-key.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { inboundChannels, isReplicated } from '../../../src/language/ir/schema.ts';
import { layersOf } from '../../../src/language/replication/expand.ts';
import { type Checked, loadProgram, withDesign } from '../../../src/language/syntax/load.ts';
import { checkInstances } from '../../../src/proof/certify/instance/check.ts';
import { importsBeside } from '../../../src/tools/api/import-files.ts';
import { withMoveTemplates } from '../../../src/tools/api/templates.ts';
import { roleOf } from '../../frontends/class/support.ts';
import { filesUnder, root } from '../../support/files.ts';
import { checkedOf, programOf } from '../../support/protocols.ts';
import { loadService, overTextbook } from '../../support/services.ts';
import { soak, soakUnless } from '../../support/tiers.ts';

function keysOf(written: Program, role: string): Keys | null {
  const component = keyedPart(componentOfRole(asSequential(written), role));
  return (
    partitioningPolicies(component).policies[0] ??
    requestPartitionings(component)[0]?.policy ??
    null
  );
}

/**
 * Lists direct, batched, marked and grouped designs. The check does not ask whether their keys are
 * right.
 */
function designsOf(written: Program): readonly Design[] {
  const shapes = servicesOf(written).map(({ name }): readonly ServiceDesign[] => {
    const keys = keysOf(written, name);
    const reads = inboundChannels(written, name)
      .slice(-1)
      .map((channel) => channel.name);
    return [
      { isBatched: false, keys: null, hasGroups: false },
      { isBatched: true, keys, hasGroups: false, reads },
      { isBatched: false, keys, hasGroups: true },
      { isBatched: true, keys, hasGroups: true },
    ];
  });
  const names = servicesOf(written).map(({ name }) => name);
  return [0, 1, 2, 3].map((shape) =>
    Object.fromEntries(names.map((name, index) => [name, at(at(shapes, index), shape)])),
  );
}

/** Checks the program that loading expands, and each design that fits. */
function expectAccepted(loaded: Checked): void {
  const refusals: string[] = [];
  const check = (original: Checked, program: Program, design: Design): void => {
    const emitted = programOf({ name: 'plan.ir', text: printProgram(program) });
    const found = checkInstances(original, emitted, design, layersOf(program));
    if (found.kind === 'err') refusals.push(`${JSON.stringify(design)}: ${found.error}`);
  };
  check(loaded, loaded.program, {});
  for (const original of new Set([loaded, withMoveTemplates(loaded)])) {
    for (const design of designsOf(original.written)) {
      const designed = withDesign(original, design);
      if (designed.kind === 'ok') check(original, designed.value.program, design);
    }
  }
  expect(refusals).toEqual([]);
}

/** Returns null if the program does not load, for instance because no role can be replicated. */
function load(path: string, { name, text }: Source, appended: string): Checked | null {
  const readImport = importsBeside(join(root, path));
  const loaded = loadProgram({ name, text: `${text}\n${appended}\n` }, { readImport });
  return loaded.kind === 'ok' && loaded.value.contractOf === undefined ? loaded.value : null;
}

const sourceAt = (path: string): Source => ({
  name: 'main.ir',
  text: readFileSync(join(root, path), 'utf8'),
});

const folders = ['protocols', 'test/cases', 'test/data/programs', 'test/language/syntax/examples'];
const services = folders
  .flatMap((folder) => filesUnder(folder, ['.ir']))
  .filter((path) => !path.startsWith('protocols/lemmas/'))
  .filter((path) => path === 'protocols/std/directory.ir' || !path.startsWith('protocols/std/'))
  .filter((path) =>
    /^[^/]*\b(replicated by|replicate all|once|sequential)\b/m.test(sourceAt(path).text),
  );
const representative = ['test/cases/services/store.ir', 'test/cases/replication/lease.ir'];

for (const path of services) {
  test(`the expansions of ${path} are instances`, soakUnless(representative.includes(path)), () => {
    const written = load(path, sourceAt(path), '');
    if (written !== null) expectAccepted(written);
    if (written !== null && isReplicated(written.written)) return;
    const replicated = load(path, sourceAt(path), 'replicate all tolerating 1');
    if (replicated !== null) expectAccepted(replicated);
  });
}

for (const log of ['paxos', 'raft', 'vr']) {
  test.for(['accounts', 'catalog'])(
    `the expansions of %s over ${log} are instances`,
    soak,
    (name) => {
      const path = `test/cases/services/${name}.ir`;
      expectAccepted(
        defined(load(path, sourceAt(path), `replicate all by ${log} tolerating 2`), path),
      );
    },
  );

  test.for(filesUnder('protocols/classes', ['.ts']))(
    `the expansions of %s over ${log} are instances`,
    soak,
    async (path) => {
      const role = await roleOf(sourceAt(path).text);
      expectAccepted(defined(load(path, role, `replicate all by ${log}`), path));
    },
  );
}

test("the expansions over a user's log are instances", soak, () => {
  expectAccepted(loadService('store', overTextbook(2)));
});

test('the notes of any one frame are enough', () => {
  const text = `role client external
role shelf replicated by paxos {
  item(k) :+ add(k)
  item(k) :+ item(k), !drop(k), !halve(k / 2)
  item(k) :+ item(k), !clear()
  halve(10 / k) :- split(k)
  has@c(k) :~ ask(c, k), item(k)
}
channel add(k: int): client -> shelf
channel drop(k: int): client -> shelf
channel split(k: int): client -> shelf
channel clear(): client -> shelf
channel ask(c: client, k: int): client -> shelf
channel has(k: int): shelf -> client`;
  const shelf = checkedOf({ name: 'shelf.ir', text });
  const found = checkInstances(shelf, shelf.program, {}, layersOf(shelf.program));
  expect(found).toMatchObject({ kind: 'ok' });
});
