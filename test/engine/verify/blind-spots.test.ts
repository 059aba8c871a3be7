/** Bugs that need an undeclared command, a special value, a long run or a rare schedule. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { defaultScope } from '../../../src/engine/verify/model/scope.ts';
import {
  combineResults,
  defaultVerifyOptions,
  type VerificationResult,
  type VerifyOptions,
  verify,
} from '../../../src/engine/verify/verify.ts';
import { soak } from '../../support/tiers.ts';
import { load } from './support.ts';

const read = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8');
const program = (name: string): string => read(`../../cases/wrong-plans/${name}.ir`);
const wrongPlan = (name: string): string => read(`../../data/verify/${name}.plan.ir`);

function edited(text: string, from: string, to: string): string {
  expect(text).toContain(from);
  return text.replace(from, to);
}

const scope = { ...defaultScope, statesMax: 40_000, statesPerSearchMax: 40_000 };
const oneRound = { scope: null, seeds: 0, comparedSeeds: 1 };
const modelCheckOnly = { scope, seeds: 0, comparedSeeds: 0 };

function check(
  original: string,
  plan: string,
  options: Partial<VerifyOptions>,
): VerificationResult {
  return verify(load(original), load(plan), { ...defaultVerifyOptions, scope, ...options });
}

/** A server without a workload that answers `ask` with `value`, if `guard` holds. */
const echo = (value: string, guard = 'true', columns = 'x: int'): string => `
param limit = 700
role client external
role server { answer@c(id, ${value}) :~ ask(c, id, x), ${guard} }
channel ask(c: client, id: int, ${columns}): client -> server
channel answer(id: int, y: int): server -> client
`;

const workload = 'workload { issue ask(me, id, below(3)) to server until answer(id, _) }';

describe('generated commands', () => {
  const name = 'command-outside-workload';

  test('the model checker sends a command that the workload omits', () => {
    const sends = [{ channel: 'block', member: null }];
    const options = { ...modelCheckOnly, scope: { ...scope, sends } };
    const result = check(program(name), wrongPlan(name), options);
    expect(result).toMatchObject({ verdict: 'stalls', culprit: 'plan', notCovered: ['login'] });
  });

  test('a workload command gets the constants of the program', soak, () => {
    const plan = echo('x', 'x != 2 * limit');
    const { verdict, counterexample } = check(echo('x') + workload, plan + workload, oneRound);
    expect(verdict).toBe('stalls');
    expect(counterexample?.replay.sent?.map(({ fact }) => fact[2])).toEqual([1400]);
  });

  test('a program without a workload is tested next to its parameters', () => {
    const [original, plan] = ['<', '<='].map((is) => echo(`if x ${is} limit then 1 else 0`));
    const { verdict, counterexample } = check(original ?? '', plan ?? '', oneRound);
    expect(verdict).toBe('violated');
    expect(counterexample?.replay.sent?.map(({ fact }) => fact[2])).toEqual([700]);
  });

  test('a fault of only one program is a violation', () => {
    const [total, partial] = [echo('x'), echo('x * 4 / 4')];
    expect(check(total, partial, oneRound)).toMatchObject({ verdict: 'stalls', culprit: 'plan' });
    expect(check(partial, total, oneRound)).toMatchObject({ verdict: 'violated', culprit: 'plan' });
  });

  test('a fault that the original has as well is not a violation', () => {
    const original = echo('limit / x + x * 4');
    const relayed = `${edited(original, ':~ ask(c, id, x), true', ':~ pass(c, id, x)')}
      role server { pass@me(c, id, x) :~ ask(c, id, x) }
      channel pass(c: client, id: int, x: int): server -> back reliable
    `.replace('role server', 'role back of server');
    const result = check(original, relayed, { ...oneRound, scope: { ...scope, commands: 1 } });
    expect(result).toMatchObject({ verdict: 'refines', notCovered: [] });
    expect(result.random?.skippedFaults).toContain('division by zero in back');
  });

  test('generated commands respect the dependencies of their channel', soak, () => {
    const store = (aggregate: string, dependency: string): string => `
      role client external
      role server {
        relation cell(k: int, v: int)
        cell(k, v) :- put(_, _, k, v)
        persist cell
        value@c(id, ${aggregate}<v>) :~ put(c, id, k, _), cell(k, v)
      }
      channel put(c: client, id: int, k: int, v: int): client -> server reliable ${dependency}
      channel value(id: int, v: int): server -> client`;
    const verdictWith = (dependency: string): string =>
      check(store('max', dependency), store('min', dependency), {}).verdict;
    expect([verdictWith('fd (k -> v)'), verdictWith('')]).toEqual(['refines', 'violated']);
  });

  test('every type of column gets values', soak, () => {
    const columns = 'x: (bool, string, server, list<int>, set<int>, map<string, max<int>>)';
    const text = echo('1', 'x.0', columns);
    expect(check(text, text, {})).toMatchObject({ verdict: 'refines', notCovered: [] });
    expect(check(text, echo('1', 'x.0, x.1 != ""', columns), {}).verdict).toBe('stalls');
  });
});

describe('long runs', () => {
  const counter = program('counter-wraps-at-eight');
  const wrapping = (text: string, modulus: number): string =>
    edited(text, 'sold(n + 1) :+', `sold((n + 1) % ${modulus}) :+`);

  test('a counter that wraps at 8 is refuted with 9 commands', () => {
    const result = check(counter, wrapping(counter, 8), oneRound);
    expect(result).toMatchObject({ verdict: 'violated', culprit: 'plan' });
    expect(result.counterexample?.replay.commands).toHaveLength(9);
  });

  test('so is a counter that wraps at 100', soak, () => {
    expect(check(counter, wrapping(counter, 100), {}).verdict).toBe('violated');
  });

  test('so is a counter behind another role that has a heartbeat', soak, () => {
    const behind = counter
      .replaceAll('buy(_, _)', 'order(_, _)')
      .replace(':~ buy(c, id), sold', ':~ order(c, id), sold')
      .replace('client -> server', 'client -> front')
      .replace('to server', 'to front');
    const text = `${behind}
      role front {
        timer pulse every 100
        order@s(c, id) :~ buy(c, id), server(s)
        beat@s() :~ pulse(), server(s)
      }
      channel order(c: client, id: int): front -> server
      channel beat(): front -> server`;
    expect(check(text, wrapping(text, 12), oneRound).verdict).toBe('violated');
  });

  test('a history that needs many timer firings of the original is not a violation', soak, () => {
    // The plan counts commands. The original can imitate that with a timer, which no hint suggests.
    const timed = `${counter.replace('init sold(0)', 'init sold(0)\ntimer pulse every 10')}`
      .replace('sold(n), buy(_, _)', 'sold(n), pulse()')
      .replace('!buy(_, _)', '!pulse()');
    const result = check(timed, edited(counter, 'sold(n + 1)', 'sold(n + 7)'), oneRound);
    expect(result).toMatchObject({ verdict: 'no-violation-found', counterexample: null });
  });
});

describe('the culprit', () => {
  const invariant = (bound: number): string =>
    `invariant small: answer@c(_, y) => y < ${bound}\n${workload}`;
  const simulated = { scope: null, seeds: 2, comparedSeeds: 0 };
  const phases = [simulated, oneRound, modelCheckOnly];

  test.each(phases)('of an invariant violation is the original if it has it too', (options) => {
    const text = echo('x + 5') + invariant(3);
    expect(check(text, text, options)).toMatchObject({ verdict: 'violated', culprit: 'original' });
  });

  test.each(phases)('of an invariant violation is otherwise the plan', soak, (options) => {
    const result = check(echo('x') + invariant(3), echo('x + 5') + invariant(3), options);
    expect(result).toMatchObject({ verdict: 'violated', culprit: 'plan' });
  });

  test('of a runtime error under the workload is the program that has it', () => {
    const failing = echo('limit / x') + workload;
    expect(check(failing, failing, simulated).culprit).toBe('original');
    expect(check(echo('x') + workload, failing, simulated).culprit).toBe('plan');
  });

  test('is the original if the commands break a dependency that it declares', soak, () => {
    const name = 'declared-fd-trusted';
    for (const options of [simulated, oneRound]) {
      expect(check(program(name), wrongPlan(name), options).culprit).toBe('original');
    }
  });
});

test('the verdict is unknown if nothing was checked', () => {
  const program = load(echo('x'));
  const result = combineResults({ original: program, plan: program }, null, null);
  expect(result).toMatchObject({ verdict: 'unknown', notCovered: ['ask'] });
  expect(result).not.toHaveProperty('culprit');
});

test.each(['command-outside-workload', 'param-captures-column', 'outbox-loses-reliable-message'])(
  'the default settings refute the wrong plan of %s',
  soak,
  (name) => {
    const result = check(program(name), wrongPlan(name), {});
    expect(result).toMatchObject({ verdict: 'stalls', culprit: 'plan' });
  },
);

test('random runs find the write that a part loses if it restarts alone', soak, () => {
  const name = 'part-restarts-alone';
  const separate = { ...scope, incarnations: 'separate' } as const;
  const result = check(program(name), wrongPlan(name), { scope: separate });
  expect(result).toMatchObject({ verdict: 'violated', culprit: 'plan' });
  expect(result.counterexample?.replay.faults).toBe('restart');
});

describe('rare schedules', () => {
  const synod = program('synod-accept-without-promise');
  const mended = edited(synod, 'param mended = 0', 'param mended = 1');
  const alone = (text: string, seed: number): VerificationResult => {
    const subject = load(text);
    return verify(subject, subject, { ...defaultVerifyOptions, scope: null, seeds: 0, seed });
  };
  const disagrees = {
    verdict: 'violated',
    invariants: [{ name: 'agreement', verdict: 'violated' }],
  };

  test('an acceptor that accepts without a promise breaks agreement', soak, () => {
    expect(alone(synod, 0)).toMatchObject({ ...disagrees, culprit: 'original' });
  });

  test.each([100, 200, 300])('it does so from the base seed %i as well', soak, (seed) => {
    expect(alone(synod, seed)).toMatchObject(disagrees);
  });

  test('the plan of that program is not blamed for it', soak, () => {
    expect(check(synod, synod, {})).toMatchObject({ ...disagrees, culprit: 'original' });
  });

  test('the mended acceptor passes', soak, () => {
    expect(alone(mended, 0).verdict).toBe('no-violation-found');
  });

  test.each([
    ['accepts the previous ballot', 'b >= h', 'b + 1 >= h'],
    ['forgets its promise in a restart', 'durable relation bound', 'relation bound'],
    [
      'keeps its first vote',
      'vote(b, v) :+ takes(b, v)',
      'vote(b, v) :+ takes(b, v), vote(0, _)\n vote(b, v) :+ vote(b, v), b > 0',
    ],
    ['reports its ballots in reverse', 'promise@p(me, vb, v)', 'promise@p(me, (9 - vb) % 9, v)'],
  ])('an acceptor that %s breaks agreement', soak, (_, from, to) => {
    expect(alone(edited(mended, from, to), 0)).toMatchObject(disagrees);
  });
});

test('a run ends if its messages circulate and the state grows without end', soak, () => {
  const counting = `
role client external
role server {
  relation seen(x: int)
  seen(x) :- put(_, x)
  seen(x + 1) :- again(x)
  persist seen
  again@me(x) :~ seen(x), x < 1000000
  told@c(x) :~ seen(x), client(c)
}
channel put(c: client, x: int): client -> server
channel again(x: int): server -> server
channel told(x: int): server -> client
workload { issue put(me, 0) to server until told(1000000) }
`;
  const options = { ...oneRound, comparedCommands: 2 };
  expect(check(counting, counting, options).counterexample).toBeNull();
});

test('the result names an invariant that the plan has dropped', () => {
  const original = `${echo('x')} invariant alone now: ask(c, id, x), ask(c, id, y) => x == y`;
  const nothing = { ...oneRound, comparedSeeds: 0 };
  expect(check(original, echo('x'), nothing).notInPlan).toEqual(['alone']);
  expect(check(original, original, nothing).notInPlan).toBeUndefined();
});
