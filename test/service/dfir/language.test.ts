/** Both engines do the same for every construct of the language, and at its limits. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import type { ExternalFunctions } from '../../../src/engine/exec/functions.ts';
import type { NodeInput } from '../../../src/engine/exec/node-state.ts';
import type { Value } from '../../../src/engine/exec/value.ts';
import { hasExterns } from '../../../src/language/ir/schema.ts';
import { codeOf, message, programOf } from '../../engine/exec/role-runner.ts';
import { examples as sources } from '../../language/syntax/examples.ts';
import { dispenser } from '../../support/dispenser.ts';
import { root } from '../../support/files.ts';
import { integration } from '../../support/tiers.ts';
import { expectSameEffects } from './support/compare.ts';
import { addRandomRuns } from './support/random-inputs.ts';
import { type Case, Script } from './support/scripts.ts';

const seed = 1;

function read(file: string): string {
  return readFileSync(join(root, 'test/service/dfir/programs', file), 'utf8');
}

function caseOf(name: string): Case {
  return { name, program: programOf(read(name)), scripts: [] };
}

/** A relation and a recursion with more clauses than one `union()` can take. */
function manyClauses(): Case {
  const clauses = Array.from(
    { length: 49 },
    (_, n) => `all(x + ${n}) :- ask(_, x)\ndown(${n} * x) :- ask(_, x)`,
  );
  const text = `role client external
role server {
  ${clauses.join('\n')}
  down(x / 2) :- down(x), x > 0
  tell@c(x) :~ ask(c, _), all(x), !down(x)
}
channel ask(c: client, x: int): client -> server
channel tell(x: int): server -> client`;
  return { name: 'many clauses', program: programOf(text), scripts: [] };
}

/** Batches of requests and of expiries for a sequential role. */
function sequentialBatches(): Case {
  const its: Case = { name: 'dispenser', program: programOf(dispenser('sequential')), scripts: [] };
  const script = new Script(its, codeOf(its.program, 'counter'), { me: 0, clients: 2, disk: null });
  const ids = [0, 1, 2];
  script.batch([]);
  script.batch(ids.map((id) => message('take', 0, id)));
  script.batch(ids.map((id) => message('hold', 0, id)));
  // The first expiry cancels the others.
  const { ticks } = script.batch(ids.map((id) => ({ kind: 'expiry', site: 0, fact: [0, id] })));
  expect(ticks.flatMap(({ outbox }) => outbox)).toHaveLength(1);
  return its;
}

/** The functions of `values.rs`. */
const functions: ExternalFunctions = {
  scramble: (x, text) => {
    if (x === 0) throw new Error('zero');
    return [Number(x) * 7, [text, 'y']];
  },
  owner: (x) => Math.abs(Number(x)),
};

test(
  `the examples of the reference, values and recursions (seed ${seed})`,
  integration,
  async () => {
    const prng = Prng.fromSeed(seed);
    const examples = sources
      .map(({ name, text }): Case => ({ name, program: programOf(text), scripts: [] }))
      .filter(({ program }) => !hasExterns(program));
    const own = [
      { ...caseOf('values.ir'), functions, externs: read('values.rs') },
      caseOf('recursions.ir'),
      manyClauses(),
      caseOf('tables.ir'),
    ];
    for (const its of examples) addRandomRuns(its, 10, prng);
    for (const its of own) addRandomRuns(its, 100, prng);
    for (const its of [...own, ...examples])
      addRandomRuns(its, 3, prng, { integers: 12, batch: 80 });
    expect(examples.length).toBeGreaterThan(15);
    const cases = [...own, ...examples, sequentialBatches()];
    expect(await expectSameEffects(cases)).toBeGreaterThan(50_000);
  },
);

test('a node goes on after a request that exceeds a limit', integration, async () => {
  const its = caseOf('limits.ir');
  const request = (channel: string, value: Value): readonly NodeInput[] => [
    { kind: 'message', channel, fact: [value] },
  ];
  const limits = {
    factsPerTickMax: 50,
    factsHeldMax: 50,
    joinStepsMax: 500,
    settleTicksMax: 10_000,
  };
  const excessive = [
    request('count', 99),
    request('defer', 99),
    request('square', [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]),
  ];
  const faults: (string | undefined)[] = [];
  for (const onFault of ['skip', 'stop'] as const) {
    const code = codeOf(its.program, 'server', { limits: { ...limits, onFault } });
    for (const inputs of [...excessive, request('loop', 1), request('loop', 0)]) {
      const script = new Script(its, code, { me: 0, clients: 2, disk: null });
      for (const before of [[], request('keep', 1), request('keep', 2)]) script.batch(before);
      const { fault, skipped } = script.batch(inputs);
      faults.push(fault?.kind ?? `skipped ${skipped[0]?.kind}`);
      if (fault !== null) continue;
      const expiry = [{ kind: 'expiry', site: 0, fact: [1] }] as const;
      const later = [
        request('keep', 3),
        expiry,
        request('count', 5),
        request('defer', 5),
        request('square', [1, 2]),
      ];
      for (const after of later)
        expect(script.batch(after).ticks.flatMap(({ outbox }) => outbox)).not.toEqual([]);
    }
  }
  const endless = ['never-settles', 'tick-limit'];
  const diverges = (prefix: string): readonly string[] =>
    excessive.map(() => `${prefix}tick-diverges`);
  expect(faults).toEqual([...diverges('skipped '), ...endless, ...diverges(''), ...endless]);
  await expectSameEffects([its]);
});
