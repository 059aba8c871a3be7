/** Rewrites of sequential roles: the rules that keep the flag, and those that are rejected. */

import { afterAll, describe, expect, test } from 'vitest';
import { rules } from '../../rules/index.ts';
import { at, defined } from '../../src/base/assert.ts';
import { printProgram } from '../../src/language/ir/print/program.ts';
import type { Program } from '../../src/language/ir/program.ts';
import type { PassRule, RefinementRule } from '../../src/optimizer/rewrite/rule.ts';
import type { StepCertificate } from '../../src/proof/certify/proof.ts';
import { certifyStep } from '../../src/proof/certify/step.ts';
import { createSolver } from '../../src/proof/smt/solver.ts';
import { checkPlan, commandSet, load } from '../engine/verify/support.ts';
import { type SingleStep, singleSteps } from '../proof/certify/support/single-steps.ts';
import { soak } from '../support/tiers.ts';
import { search } from './support/apply-rules.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

function ruleNamed(name: string): RefinementRule | PassRule {
  const candidates = rules.filter((rule) => rule.kind !== 'equation');
  return defined(
    candidates.find((rule) => rule.name === name),
    'a rule',
  );
}

function allSequential(program: Program): Program {
  const roles = program.roles.map((role) =>
    role.external ? role : ({ ...role, sequential: true } as const),
  );
  return { ...program, roles };
}

async function firstStep(program: Program, rule: string): Promise<SingleStep> {
  return at([...singleSteps(await search(program, [ruleNamed(rule)], solver))], 0);
}

/** Checks a step through the text of its result, after an edit. */
function certify(
  { before, after, witness }: SingleStep,
  edit = (text: string) => text,
): Promise<StepCertificate> {
  return certifyStep(before, load(edit(printProgram(after))), witness, solver);
}

const bank = `
role client external
role front {
  debit@b(c, id, a) :~ withdraw(c, id, a), bank(b)
}
role bank sequential {
  relation emptied(a: int)
  emptied(a) :+ debit(_, _, a)
  emptied(a) :+ emptied(a)
  paid@c(id) :~ debit(c, id, a), !emptied(a)
}
channel withdraw(c: client, id: int, a: int): client -> front
channel debit(c: client, id: int, a: int): front -> bank
channel paid(id: int): bank -> client
`;

test('partitions are sequential, and both checkers reject a plan that drops the flag', async () => {
  const step = await firstStep(load(bank), 'partition/co-hashing');
  const plan = printProgram(step.after);
  expect(plan).toContain('role bank parts 2 sequential {');
  expect(await certify(step)).toMatchObject({ status: 'certified' });

  const dropFlag = (text: string): string => text.replace(' sequential', '');
  expect(await certify(step, dropFlag)).toMatchObject({
    status: 'failed',
    problems: ['`bank` is sequential, but its replacement `bank` is not'],
  });
  const commands = [commandSet('withdraw(0, 0, 7)', '1: withdraw(1, 1, 7)')];
  const faultless = { retries: 0, duplicates: 0, losses: 0, crashes: 0 };
  expect(checkPlan(bank, plan, commands, faultless).verdict).toBe('refines');
  expect(checkPlan(bank, dropFlag(plan), commands, faultless).verdict).toBe('violated');
});

test('a proxy may not merge reliable messages to a sequential role', async () => {
  const counting = (flag: string): string => `
    role client external
    role front {
      relation seen(x: int)
      seen(x) :+ put(x)
      seen(x) :+ seen(x)
      copy@n(x) :~ put(x), seen(x), store(n)
    }
    role store[2] ${flag} {
      relation total(n: int)
      init total(0)
      total(n + 1) :+ total(n), copy(_)
      total(n) :+ total(n), !copy(_)
    }
    channel put(x: int): client -> front
    channel copy(x: int): front -> store`;
  const step = await firstStep(load(counting('')), 'decouple/functional');
  const withFlags = (flags: string): SingleStep => {
    const edited = (program: Program): Program =>
      load(
        printProgram(program)
          .replace('store[2]', 'store[2] sequential')
          .replace('-> store', `-> store ${flags}`),
      );
    return { ...step, before: edited(step.before), after: edited(step.after) };
  };
  expect(await certify(withFlags(''))).toMatchObject({ status: 'certified' });
  expect(await certify(withFlags('reliable'))).toMatchObject({
    status: 'failed',
    problems: ['equal `copy` messages may merge, but `store` takes each in a tick of its own'],
  });
});

describe('the first example of each rule, with all roles sequential', soak, () => {
  const names = rules.flatMap(({ kind, name }) => (kind === 'equation' ? [] : [name]));
  const keepsBatches = (name: string): boolean => 'keepsBatches' in ruleNamed(name);
  const exampleOf = (name: string): Program => load(at(ruleNamed(name).examples.fires, 0).program);

  test.each(names.filter(keepsBatches))('%s is certified', async (name) => {
    const step = await firstStep(allSequential(exampleOf(name)), name);
    expect(await certify(step)).toMatchObject({ status: 'certified' });
  });

  test.each(names.filter((name) => !keepsBatches(name)))(
    '%s is rejected, and the checker would not certify it',
    async (name) => {
      const found = await search(allSequential(exampleOf(name)), [ruleNamed(name)], solver);
      expect([...singleSteps(found)]).toEqual([]);
      expect(found.declined.map(({ condition }) => condition)).toContain('one-input-per-tick');
      const { before, after, witness } = await firstStep(exampleOf(name), name);
      const forced = await certifyStep(
        allSequential(before),
        allSequential(after),
        witness,
        solver,
      );
      expect(forced.status).not.toBe('certified');
    },
  );
});
