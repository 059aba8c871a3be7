/** Roles that need several ticks to settle are split, and roles that never settle are faulty. */
import { readFileSync } from 'node:fs';
import { afterAll, describe, expect, test } from 'vitest';
import { at } from '../../../src/base/assert.ts';
import { defaultScope } from '../../../src/engine/verify/model/scope.ts';
import { roundTask, runRound } from '../../../src/engine/verify/random/scheduled-runs.ts';
import {
  defaultVerifyOptions,
  type VerifyOptions,
  verify,
} from '../../../src/engine/verify/verify.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { certify, ruleNamed, stepsOf } from '../../proof/certify/support/steps.ts';
import { checkPlan, commandSet, load } from './support.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

/** A server that counts down from `n` while `guard` holds, and answers at 0. */
const countdown = (guard: string, more = ''): string => `
role client external
role front { start@s(c, k, n) :~ begin(c, k, n), server(s) }
role server {
  relation left(c: client, k: int, n: int)
  left(c, k, n) :- start(c, k, n)
  left(c, k, n - 1) :+ left(c, k, n), ${guard}
  over@c(k) :~ left(c, k, 0)
  ${more}
}
channel begin(c: client, k: int, n: int): client -> front
channel start(c: client, k: int, n: int): front -> server
channel over(k: int): server -> client
`;

const [settling, endless] = [countdown('n > 0'), countdown('n < 1000')];
const restless = countdown('n > 0', 'relation flip()  flip() :+ !flip()');
const workload = 'workload { issue begin(me, id, 3) to front until over(id) }';
const twoKeys = [commandSet('begin(0, 1, 3)', 'begin(0, 2, 40)')];
const oneKey = [commandSet('begin(0, 1, 3)')];

async function partitioned(text: string) {
  const steps = await stepsOf(ruleNamed('partition/co-hashing'), load(text), solver);
  const ofKeyedRole = steps.filter(({ witness }) => witness.subject !== 'front');
  const step = at(ofKeyedRole, 0);
  expect(await certify(step, solver)).toMatchObject({ status: 'certified' });
  return step;
}

function check(original: string, plan: string, options: Partial<VerifyOptions> = {}) {
  const program = load(original);
  const oneRound = { ...defaultVerifyOptions, scope: null, seeds: 1, comparedSeeds: 1 };
  return verify(program, plan === original ? program : load(plan), { ...oneRound, ...options });
}

describe('a role that settles', () => {
  test('by keeping a maximum is partitioned and certified', async () => {
    const file = new URL('../../cases/spelling/keep-the-maximum.ir', import.meta.url);
    expect((await partitioned(readFileSync(file, 'utf8'))).witness.subject).toBe('store');
  });

  test('by counting down is partitioned, certified and verified with crashes', async () => {
    const { before, after } = await partitioned(settling);
    const options = { ...defaultVerifyOptions, commandSets: twoKeys, comparedSeeds: 1 };
    expect(verify(before, after, options).verdict).toBe('refines');
  });

  test('at the limit may take a few more ticks in the plan', () => {
    const slower = countdown('n > -3');
    const scope = { settleTicksMax: 4 };
    expect(checkPlan(settling, slower, oneKey, scope).verdict).toBe('refines');
  });
});

test('a skipped fault is a violation at the start, but not on generated commands', () => {
  const atStart = countdown('n > 0', 'static zero(n: int) { (0) }  ratio(6 / n) :- zero(n)');
  const result = check(atStart, atStart);
  expect(result).toMatchObject({ verdict: 'violated', culprit: 'original' });
  expect(result.counterexample?.claim).toContain('division by zero in server');

  const onCommand = countdown('n > 0, n < 9', 'over@c(6 / n) :~ start(c, _, n)');
  const { counterexample, random } = check(onCommand, onCommand);
  expect(counterexample).toBeNull();
  expect(random?.skippedFaults).toContain('division by zero in server');
});

test('a scheduled run of the workload fails at a skipped fault', () => {
  const program = load(countdown('n > 0', 'over@c(6 / n) :~ left(c, _, n)') + workload);
  const subject = { original: program, plan: program, functions: {}, scope: defaultScope };
  const { found } = runRound(subject, roundTask('raced', 1, 3));
  expect(found?.shown.claim).toBe('A process faults: division by zero in server.');
});

describe('a role that never settles', () => {
  const fault = 'runtime fault in server (tick-limit: not settled after 256 ticks without input)';

  test.each([
    ['under its workload', endless + workload, 'server has not settled after 10000 ticks'],
    ['at its start', restless, fault],
  ])('%s is a fault of the program', (_, text, claim) => {
    const result = check(text, text);
    expect(result).toMatchObject({ verdict: 'violated', culprit: 'original' });
    expect(result.counterexample?.claim).toContain(claim);
  });

  test('on generated commands is named in the report', () => {
    expect(check(endless, endless).random?.originalFaults).toEqual([fault]);
  });

  test.each([endless, restless])('in the plan alone is a violation (%#)', (plan) => {
    const { verdict, counterexample } = checkPlan(settling, plan, oneKey);
    expect(verdict).toBe('violated');
    expect(counterexample?.history.join()).toContain('tick-limit');
    expect(check(settling + workload, plan + workload).culprit).toBe('plan');
  });

  test('in the original allows any plan', async () => {
    const { before, after } = await partitioned(endless);
    const options = { ...defaultVerifyOptions, commandSets: twoKeys, comparedSeeds: 0 };
    expect(verify(before, after, options).verdict).toBe('refines');
    for (const text of [endless, restless]) {
      expect(checkPlan(text, settling, twoKeys).verdict).toBe('refines');
    }
  });

  test('ends the check of invariants, and takes no message of the warm-up', () => {
    const timer = 'role clock { timer t every 9  nudge@s() :~ t(), server(s) }';
    const more = `${timer}
      channel nudge(): clock -> server
      invariant asked: over(k) => begin(_, k, _)`;
    for (const text of [endless + more, restless + more]) {
      expect(checkPlan(text, text, oneKey, { crashes: 0 }).verdict).toBe('refines');
    }
  });
});
