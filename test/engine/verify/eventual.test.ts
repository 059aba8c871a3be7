/** Tests `eventually` properties in the simulator, the model checker and random testing (seed 0). */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { faultNames, harshFaultRates } from '../../../src/engine/sim/faults.ts';
import { defaultScope, type Scope } from '../../../src/engine/verify/model/scope.ts';
import {
  defaultVerifyOptions,
  type VerifyOptions,
  verify,
} from '../../../src/engine/verify/verify.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { proveInvariants } from '../../../src/proof/prove/invariants/prove-invariants.ts';
import { simulateAndCheck } from '../../../src/tools/api/simulate.ts';
import { withSolver } from '../../../src/tools/api/with-solver.ts';
import { root } from '../../support/files.ts';
import { soak } from '../../support/tiers.ts';
import { load } from './support.ts';

const caseText = (name: string): string =>
  readFileSync(join(root, `test/cases/lattices/${name}.ir`), 'utf8');

const asInvariant = caseText('broadcast-reaches-all');
const once = asInvariant.replace('\ninvariant', '\neventually');
const relaying = (clauses: string): string =>
  once.replace(/relay@p\(x\) :~.*/, `timer again every 100\n${clauses}`);
const retry = 'relay@p(x) :~ again(), has(x), peer(p), p != me';
const retrying = relaying(retry);
const counter = (next: string): string =>
  `relation n(i: int)\ninit n(0)\nn(${next}) :+ n(i), again()\nn(i) :+ n(i), !again()`;
const stating = (property: string, text = once): string =>
  text.replace(/everybody: .*/, `everybody: ${property}`);
const anna = `${caseText('anna')}\neventually converged: cell(k, x), replica(q) => cell@q(k, x)`;

function check(
  text: string,
  scope: Partial<Scope> = {},
  options: Partial<VerifyOptions> = {},
  plan = text,
) {
  const program = load(text);
  const small = {
    commands: 1,
    retries: 0,
    losses: 0,
    duplicates: 0,
    crashes: 0,
    deadStatesMax: 10,
  };
  return verify(program, plan === text ? program : load(plan), {
    ...defaultVerifyOptions,
    scope: { ...defaultScope, ...small, ...scope },
    seeds: 0,
    comparedSeeds: 0,
    ...options,
  });
}

test.each([
  ['a broadcast', 'held', once],
  ['periodic gossip', 'held', retrying],
  ['a per-fact timer', 'held', relaying('relay@p(x) :~ after 9000 since has(x), peer(p)')],
  ['round-robin gossip', 'held', relaying(`${counter('(i + 1) % 3')}\n${retry}, n(ordinal(p))`)],
  ['a late repair', 'held', relaying(`${counter('min(i + 1, 20)')}\n${retry}, n(20)`)],
  ['gossip that omits a peer', 'violated', relaying(`${retry}, ordinal(p) < 2`)],
  ['a counter without end', 'unchecked', relaying(`${counter('i + 1')}\n${retry}`)],
  ['a fact that oscillates', 'unchecked', stating('n(i) => i == 0', relaying(counter('1 - i')))],
  [
    'a circulating message',
    'unchecked',
    relaying('relay@me(x) :~ publish(_, x)\nrelay@me(x) :~ relay(x)'),
  ],
  ['a negated premise', 'vacuous', stating('has(x), peer(q), !has@q(x) => false')],
  ['a negated conclusion', 'violated', stating('taken(x) => !has(x)')],
  ['commands and outputs', 'held', stating('publish@p(c, x) => taken@c(x), has@p(x)')],
  ['a command at another member', 'violated', stating('has@p(x) => publish@p(_, x)')],
  [
    'a derived relation',
    'held',
    stating('has@p(x) => big@p(x + 1)', relaying('big(x + 1) :- has(x)')),
  ],
  [
    'a deleted fact',
    'violated',
    stating('taken(x) => has(x)', relaying('').replace('persist has', '$&(_) until again()')),
  ],
  [
    'a fact on disk',
    'held',
    stating('taken(x) => stable has(x)').replace('relation has', 'durable $&'),
  ],
  ['partitions', 'held', once.replace('peer[3]', '$& parts 2').replaceAll('-> peer', '$& by (x)')],
  ['a body without a match', 'vacuous', stating('has(x), x < 0 => has(0)')],
])('without faults, %s: %s', async (_, verdict, text) => {
  const simulated = await simulateAndCheck(load(text), { commands: 3 });
  const searched = check(text, { statesMax: 3500 });
  expect([simulated.eventually, searched.eventually]).toMatchObject([[{ verdict }], [{ verdict }]]);
  for (const result of [simulated, searched]) {
    expect(result.verdict === 'violated').toBe(verdict === 'violated');
    expect(['unknown', 'no-violation-found'].includes(result.verdict)).toBe(
      verdict === 'unchecked',
    );
  }
});

test.each([
  ['relaying once', { losses: 1 }, 'held', once],
  ['relaying once', { losses: 2 }, 'violated', once],
  ['relaying once', { crashes: 1 }, 'violated', once],
  ['retrying', { losses: 2, duplicates: 1, crashes: 1 }, 'held', retrying],
  ['deltas', { losses: 1, duplicates: 1 }, 'held', anna],
  ['lossy deltas', { losses: 1 }, 'violated', anna.replace(' duplicating', '')],
])('%s with %o: %s, with and without reductions', (_, faults, verdict, text) => {
  const [reduced, full] = (['all', 'none'] as const).map(
    (reductions) => check(text, { ...faults, reductions }).exhaustive?.eventual,
  );
  const expected = { complete: verdict === 'held', outcomes: [{ verdict }] };
  expect([reduced, full]).toMatchObject([expected, expected]);
  if (verdict === 'held') expect(reduced?.outcomes).toEqual(full?.outcomes);
});

test('the search finds a divergence that no client sees', () => {
  const firstWins = once.replaceAll(/has\(x\) :- (.*)/g, 'has(x) :+ $1, !has(_)');
  expect(check(firstWins).verdict).toBe('refines');
  expect(check(firstWins, { commands: 2 }).verdict).toBe('violated');
});

test('random runs check a property only under the faults of the scope', () => {
  expect(check(once, {}, { seeds: 24 }).verdict).toBe('refines');
  const { counterexample } = check(once, { losses: 1 }, { seeds: 24 });
  expect(counterexample?.claim).toMatch(
    /everybody .*: has\((\d+)\), peer\((\d)\), but `has@\2\(\1\)` is false/,
  );
  expect(counterexample?.events.join()).toContain('lost on the way');
});

test('scheduled runs check a program without a workload', () => {
  const text = stating('total(k) => k < 3', relaying('total(count<x>) :- has(x)')).replace(
    /workload \{[^}]*\}/,
    '',
  );
  expect(check(text).verdict).toBe('refines');
  expect(check(text, {}, { comparedSeeds: 1, comparedCommands: 20 }).verdict).toBe('violated');
});

test.each([0, 1, 2, 3])('anti-entropy repairs all faults (seed %i)', async (seed) => {
  const options = { seed, commands: 10, faults: faultNames, rates: harshFaultRates };
  const { eventually, figures } = await simulateAndCheck(
    load(retrying.replace('workload {', '$& retry 200')),
    options,
  );
  expect(figures.lost).toBeGreaterThan(0);
  expect(eventually).toMatchObject([{ verdict: 'held' }]);
});

test('a plan that breaks a property is at fault', soak, () => {
  expect(check(once, {}, {}, relaying(''))).toMatchObject({ verdict: 'violated', culprit: 'plan' });
});

test('only an invariant that is met late gets a hint', () => {
  const hintOf = (text: string) => check(text, {}, { seeds: 1 }).counterexample?.hint;
  expect(hintOf(asInvariant)).toContain('`eventually everybody: ..`');
  expect(hintOf(stating('has(x) => has(-1 - x)', asInvariant))).toBeUndefined();
});

test('the prover neither assumes nor proves a property', async () => {
  const program = load(`${once}\ninvariant always: has(x), peer(q) => has@q(x)`);
  expect(await withSolver((solver) => proveInvariants(program, solver))).toMatchObject([
    { invariant: { name: 'always' }, outcome: { kind: 'not shown' } },
  ]);
});

test('a property is printed as written, and its keyword remains a name', () => {
  expect(printProgram(load(once.replaceAll(/\bhas\b/g, 'eventually')))).toContain(
    'eventually everybody: eventually(x), peer(q) => eventually@q(x)',
  );
});
