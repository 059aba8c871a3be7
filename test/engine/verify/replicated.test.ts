/** Compares replicated deployments with their unreplicated programs, and refutes template mutants. */

import { describe, expect, test } from 'vitest';
import { defaultScope, type Scope } from '../../../src/engine/verify/model/scope.ts';
import { checkRandomRun } from '../../../src/engine/verify/random/random-run.ts';
import { randomTasks } from '../../../src/engine/verify/random/random-testing.ts';
import {
  defaultVerifyOptions,
  type VerificationResult,
  type VerifyOptions,
  verify,
} from '../../../src/engine/verify/verify.ts';
import type { ImportReader } from '../../../src/language/syntax/link.ts';
import { type Checked, loadProgram } from '../../../src/language/syntax/load.ts';
import { readImport } from '../../support/protocols.ts';
import { accountKeys, designed, loadService, withTemplateChange } from '../../support/services.ts';
import { soak } from '../../support/tiers.ts';

interface Mutant {
  readonly template: 'sessions' | 'replica';
  readonly from: string;
  readonly to: string;
  /** A part of the expected claim, unless that is a wrong history or execution. */
  readonly claim?: string;
}

const mutants = {
  'a retry is executed again': { template: 'sessions', from: 'last < id', to: 'last <= id' },
  'a slot is executed before those below it': {
    template: 'replica',
    from: 'deliver(s, x), next(s), serving(), !report(), isPaced == 0',
    to: 'deliver(s, x), next(t), t <= s, serving(), !report(), isPaced == 0',
  },
  'the sessions are not in the snapshot': {
    template: 'sessions',
    from: 'durable relation session(',
    to: 'relation session(',
  },
  'a slot is reported as applied before it is on disk': {
    template: 'replica',
    from: 'applied(s) :- releasable(s), stable savedAt(_)',
    to: 'applied(s) :- next(s)',
    claim: 'appliedOnDisk is violated',
  },
  'a replica adopts the slot of a snapshot without its state': {
    template: 'replica',
    from: 'fetching(r, s, 0, 1) :+ adopts(s, r)',
    to: 'fetching(r, s, 0, 1) :+ adopts(s, r), s < 0\n  savedAt(s) :+ adopts(s, _)',
  },
} as const satisfies Record<string, Mutant>;

const wrongExecution = /is not linearizable|is executed twice|replicas differ/;

function readerOf({ template, from, to }: Mutant): ImportReader {
  return withTemplateChange(template, from, to);
}

function check(
  { specification, program }: Pick<Checked, 'specification' | 'program'>,
  options: Partial<VerifyOptions>,
): VerificationResult {
  return verify(specification, program, { ...defaultVerifyOptions, scope: null, ...options });
}

function load(text: string): Checked {
  const loaded = loadProgram({ name: 'service.ir', text }, { readImport });
  if (loaded.kind === 'ok') return loaded.value;
  throw new Error(loaded.error.map(({ message }) => message).join('\n'));
}

/** Options that only model-check, without timers. */
function searching(scope: Partial<Scope>): Partial<VerifyOptions> {
  const limits = { firings: 0, losses: 0, duplicates: 0, statesMax: 600 };
  return { seeds: 0, comparedSeeds: 0, scope: { ...defaultScope, ...limits, ...scope } };
}

const take = { channel: 'take', member: null };

describe('the model checker', () => {
  test('matches a retry at another member with the unreplicated role', soak, () => {
    const result = check(loadService('counter'), searching({ sends: [take], crashes: 0 }));
    expect(result.counterexample).toBeNull();
    expect(result.exhaustive?.near?.delays).not.toBeNull();
    expect(result.exhaustive?.near?.compared?.histories).toBeGreaterThan(3);
  });

  test('refutes a retry that is executed again', soak, () => {
    const { specification } = loadService('counter');
    const reader = readerOf(mutants['a retry is executed again']);
    const { program } = loadService('counter', undefined, reader);
    const result = check({ specification, program }, searching({ sends: [take], crashes: 0 }));
    expect(result).toMatchObject({ verdict: 'violated', culprit: 'plan' });
    expect(result.counterexample?.history.at(-1)).toBe('client:0 is sent ticket(1, 1)');
  });
});

describe('random runs from seed 0', soak, () => {
  test.each(Object.entries(mutants))('refute that %s', (_, mutant: Mutant) => {
    const result = check(loadService('counter', undefined, readerOf(mutant)), { comparedSeeds: 0 });
    expect(result.verdict).toBe('violated');
    expect(result.counterexample?.claim).toMatch(mutant.claim ?? wrongExecution);
  });

  test('match the histories of the accounts', () => {
    const { counterexample, random } = check(loadService('accounts'), {
      seeds: 6,
      comparedSeeds: 1,
    });
    expect(counterexample).toBeNull();
    expect(random).toMatchObject({ linearizable: 7, comparedUnknown: 0 });
    expect(random?.compared).toBeGreaterThan(0);
  });

  test('accept a fault where the role faults', () => {
    const divider = load(`
      role client external
      role divider sequential replicated by paxos {
        durable relation total(n: int)
        init total(0)
        total(t + 6 / n) :+ divide(_, _, n), total(t)
        total(t) :+ total(t), !divide(_, _, _)
        before@c(id, t) :~ divide(c, id, _), total(t)
      }
      channel divide(c: client, id: int, n: int): client -> divider once
      channel before(id: int, total: int): divider -> client
      workload {
        issue divide(me, id, below(3)) to divider until before(id, _)
      }`);
    const { counterexample, random } = check(divider, { seeds: 3, comparedSeeds: 1 });
    expect(counterexample).toBeNull();
    expect(random?.linearizable).toBe(3);
  });
});

/** The gate asks the worker again on a timer, and answers `false` if a delay expires first. */
const gate = `
  role client external
  role gate sequential replicated by paxos {
    durable relation open(c: client, id: int)
    relation late(c: client, id: int)
    timer again every 300
    open(c, id) :+ ask(c, id)
    open(c, id) :+ open(c, id), !worked(c, id), !late(c, id)
    late(c, id) :- after 400 since open(c, id)
    work@w(c, id) :~ ask(c, id), worker(w)
    work@w(c, id) :~ again(), open(c, id), worker(w)
    answer@c(id, true) :~ worked(c, id), open(c, id)
    answer@c(id, false) :~ late(c, id)
  }
  role worker {
    worked@g(c, id) :~ work(c, id), gate(g)
  }
  channel ask(c: client, id: int): client -> gate once
  channel work(c: client, id: int): gate -> worker
  channel worked(c: client, id: int): worker -> gate
  channel answer(id: int, isDone: bool): gate -> client
  workload {
    issue ask(me, id) to gate until answer(id, _)
    retry 500
  }`;

describe('a replicated role with timers and a peer', soak, () => {
  test('has only histories of the unreplicated program', () => {
    const options = { ...searching({ commands: 1, crashes: 0 }), seeds: 6, comparedSeeds: 1 };
    const { counterexample, random, exhaustive } = check(load(gate), { ...options, commands: 10 });
    expect(counterexample).toBeNull();
    expect(random?.compared).toBeGreaterThan(0);
    expect(exhaustive?.near?.compared?.histories).toBeGreaterThan(3);
  });

  test('is refuted if it answers twice', () => {
    const { program } = load(gate.replace(', !worked(c, id)', ''));
    const { specification } = load(gate);
    const options = searching({
      sends: [{ channel: 'ask', member: 0 }],
      crashes: 0,
      retries: 0,
      expiries: 1,
      statesMax: 1500,
    });
    const { verdict, counterexample } = check({ specification, program }, options);
    expect(verdict).toBe('violated');
    expect(counterexample?.history.at(-1)).toBe('client:0 is sent answer(1, false)');
  });
});

describe('runs with small constants', () => {
  const lostStripe = withTemplateChange(
    'replica',
    'restore(), saved(_, x)',
    'restore(), saved(b, x), b != 0',
  );
  const lowFloor = withTemplateChange('sessions', 'floors(id + 1)', 'floors(id)');

  /** Returns what the first such run of a default `verify` with a finding has found. */
  function findingOf({ specification, program }: Checked, seed: number): string | null {
    const subject = { original: specification, plan: program, functions: {}, scope: defaultScope };
    const tasks = randomTasks(program, { ...defaultVerifyOptions, seed });
    for (const task of tasks.filter(({ run }) => run.shrinks)) {
      const { finding } = checkRandomRun(subject, task);
      if (finding !== null) return finding.claim;
    }
    return null;
  }

  test('refute a floor that is too low, even if the program has the name of the constant', () => {
    const own = 'param sessionsMax = 7';
    expect(findingOf(loadService('counter', own, lowFloor), 0)).toMatch(wrongExecution);
    expect(findingOf(loadService('counter', own), 0)).toBeNull();
  });

  test.each([
    ['a lost stripe', lostStripe],
    ['a floor that is too low', lowFloor],
  ])('refute %s in a program and in its plan, from several seeds', soak, (_, read) => {
    const original = loadService('accounts', 'replicate all by paxos tolerating 1', read);
    const plan = designed(original, {
      bank: { isBatched: true, hasGroups: true, keys: accountKeys },
    });
    for (const each of [original, plan]) {
      for (const seed of [0, 100, 200]) expect(findingOf(each, seed)).toMatch(wrongExecution);
    }
  });
});

describe('batches of several commands', () => {
  function checkBatched(read: ImportReader): VerificationResult {
    const original = loadService('accounts', 'replicate all by paxos tolerating 1', read);
    const { program } = designed(original, {
      bank: { isBatched: true, hasGroups: true, keys: accountKeys },
    });
    return check({ ...original, program }, { seeds: 30, comparedSeeds: 0 });
  }

  test('a correct plan passes the crowded runs', soak, () => {
    const { verdict, random } = checkBatched(readImport);
    expect(verdict).toBe('no-violation-found');
    expect(random).toMatchObject({ simulated: 39, linearizable: 39, shrunk: 7 });
  });

  test('a replica that reverses only large batches is refuted', soak, () => {
    const index =
      '(if ordinal(me) == 1 && size(xs) >= 8 then size(xs) - 1 - p + first else p - first)';
    const [from, to] = ['slice(xs, p - first, p - first + 1)', `slice(xs, ${index}, ${index} + 1)`];
    const { verdict, counterexample } = checkBatched(withTemplateChange('batched', from, to));
    expect(verdict).toBe('violated');
    expect(counterexample?.claim).toMatch(wrongExecution);
  });
});
