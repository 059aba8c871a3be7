/** Multi-Paxos and textbook Paxos keep the contract of a log, and their mutants are refuted. */

import { describe, expect, test } from 'vitest';
import { defined } from '../../src/base/assert.ts';
import { defaultScope, type Scope } from '../../src/engine/verify/model/scope.ts';
import { modelCheck } from '../../src/engine/verify/search/model-check.ts';
import { defaultVerifyOptions, verify } from '../../src/engine/verify/verify.ts';
import type { Program } from '../../src/language/ir/program.ts';
import { withoutEventualProperties } from '../../src/language/ir/schema.ts';
import {
  type Change,
  contractProgramOf,
  firstViolation,
  mutated,
  withLawsOnly,
} from '../support/log-mutants.ts';
import { protocolMutants, shippedSource } from '../support/protocols.ts';
import { soak } from '../support/tiers.ts';

/** Enough runs to show a rare bug even after an edit of the protocol has changed every run. */
const seeds = 300;

function expectViolated(program: Program, property: string): void {
  expect(firstViolation(program, seeds)).toMatch(new RegExp(`^invariant (${property}) `));
}

/** Model-checks safety, with one value sent to each of the `members`. */
function modelCheckClaim(
  program: Program,
  members: readonly number[],
  bounds: Partial<Scope>,
): string | undefined {
  const sends = members.map((member) => ({ channel: 'submit', member }));
  const faultless = { ...defaultScope, losses: 0, duplicates: 0, crashes: 0, retries: 0 };
  const scope = { ...faultless, sends, statesMax: 40_000, ...bounds };
  const safety = withoutEventualProperties(program);
  const found = modelCheck(safety, safety, { scope, functions: {}, commandSets: null });
  return found.counterexample?.claim;
}

test.each(['paxos', 'tutorial/textbook'])('%s breaks no law in random runs', soak, (name) => {
  expect(firstViolation(contractProgramOf(shippedSource(name)), 24)).toBeNull();
});

describe('a mutant of Multi-Paxos', soak, () => {
  const patched = (name: string): Program => {
    const mutant = protocolMutants().find((each) => each.name === `paxos-${name}`);
    return contractProgramOf(defined(mutant, 'the patch exists').source);
  };

  test.each([
    ['all-votes', 'progress'],
    ['counts-rejections', 'agreement'],
    ['forgets-votes', 'agreement'],
    ['no-resend', 'noHoles|catchUp'],
    ['one-vote', 'agreement'],
    ['partial-log', 'agreement'],
    ['skips-chosen', 'noHoles|catchUp'],
  ])('%s breaks the law %s', (name, law) => {
    expectViolated(withLawsOnly(patched(name)), law);
  });

  test.each([
    ['base-slot', 'oneValuePerBallot'],
    ['keeps-votes', 'votesForgotten'],
    ['votes-early', 'votedOnDisk'],
  ])('%s breaks its own invariant %s', (name, invariant) => {
    expectViolated(patched(name), invariant);
  });

  test('that truncates what one replica has applied breaks the law retention', () => {
    const early: Change = ['support(k, s), k > f', 'support(k, s), k > 0'];
    const program = contractProgramOf(mutated(shippedSource('paxos'), [early]));
    expectViolated(withLawsOnly(program), 'retention');
  });

  test('deposed-numbers breaks the law agreement in the model checker, in a second term', () => {
    const program = withLawsOnly(patched('deposed-numbers'));
    const claim = modelCheckClaim(program, [0, 1], { turns: 2, firing: 'proposer 0' });
    expect(claim).toMatch(/^The invariant agreement is violated/);
  });

  test('initial-ballot holds elections forever, so its liveness stays unknown', () => {
    const program = patched('initial-ballot');
    const options = { ...defaultVerifyOptions, scope: null, seeds: 1, comparedSeeds: 0 };
    const { verdict, random } = verify(program, program, options);
    expect({ verdict, answered: random?.answered }).toEqual({ verdict: 'unknown', answered: 0 });
  });
});

describe('a mutant of textbook Paxos', soak, () => {
  const changed = (...changes: readonly Change[]): Program =>
    contractProgramOf(mutated(shippedSource('tutorial/textbook'), changes));

  test.each<[string, string, Change]>([
    [
      'ignores the accepted values',
      'agreement',
      ['ballot(b), e in log', 'ballot(b), e in log, b < 0'],
    ],
    ['leads after f promises', 'agreement', ['promiseCount(k), k > f', 'promiseCount(k), k >= f']],
    [
      'forgets its votes',
      'agreement',
      ['    persist log\n', '    log(s, b, c) :+ log(s, b, c), !probe(_, _)\n'],
    ],
    ['leaves holes', 'noHoles', ['maxSlot(s), s > 0', 'maxSlot(s), s < -1']],
    [
      'sends a decision once',
      'noHoles|catchUp',
      ['decision@r(s, cmd) :~ lacks(r, s), chosen(s, cmd)', ''],
    ],
    ['waits for all acceptors', 'progress', ['cmd, k), k > f', 'cmd, k), k > 2 * f']],
  ])('that %s breaks the law %s', (_, law, change) => {
    expectViolated(withLawsOnly(changed(change)), law);
  });

  test('that leads again in its old ballot after a restart proposes two values in it', () => {
    const program = changed(['fresh() :+ campaign()', 'fresh() :- ballot(_)']);
    const claim = modelCheckClaim(program, [0, 0], {
      crashes: 1,
      crashing: 'proposer 0',
      firings: 0,
    });
    expect(claim).toMatch(/^The invariant oneValuePerBallot is violated/);
  });
});
