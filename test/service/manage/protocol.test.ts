/** Model-checks the move, and catches each shortcut as a mutant. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { defaultScope, type Scope } from '../../../src/engine/verify/model/scope.ts';
import { defaultVerifyOptions, verify } from '../../../src/engine/verify/verify.ts';
import { root } from '../../support/files.ts';
import { type Change, mutated } from '../../support/log-mutants.ts';
import { programOf } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { moveModel } from './support/move-model.ts';

const pathOf = (name: string): string => join(root, 'protocols', name);
const textOf = (name: string): string => readFileSync(pathOf(name), 'utf8');

test('the model is made of the present templates', async () => {
  await expect(moveModel()).toMatchFileSnapshot(pathOf('moves/transfer.ir'));
});

const take = { channel: 'take', member: null };

function modelCheck(changes: readonly Change[], scope: Partial<Scope>) {
  const program = programOf(
    mutated({ name: 'transfer.ir', text: textOf('moves/transfer.ir') }, changes),
  );
  const bounds = {
    ...defaultScope,
    sends: [take, take],
    losses: 0,
    duplicates: 0,
    crashes: 0,
    ...scope,
  };
  return verify(program, program, {
    ...defaultVerifyOptions,
    seeds: 0,
    comparedSeeds: 0,
    scope: bounds,
  });
}

const andBack = { parameters: { moves: 2 }, duplicates: 1, retries: 0 };

/** The changes, the faults that it takes, and the invariants of which one must fail. */
const mutants: Readonly<Record<string, readonly [readonly Change[], Partial<Scope>, RegExp]>> = {
  'releasing outside the log': [
    [
      [
        'owns(b) :+ owns(b), !givesUp(b)',
        `persist owns
      paused(b) :+ givesUp(b)
      persist paused
      foreign() :- routed(b), paused(b)`,
      ],
      ['now: owns(_) =>', 'now: owns(b), !paused(b) =>'],
    ],
    { crashes: 1, retries: 0 },
    /latestState|servesWithState/,
  ],
  'adopting a copy from before the release': [
    [
      [
        'Adopted, e, 0, 1, []) :~ isStaged(3 * e + 1)',
        'Adopted, e, 0, 1, []) :~ reached(_, e, Released)',
      ],
    ],
    { retries: 0 },
    /latestState/,
  ],
  'leaving the sessions behind': [
    [['session(s, id, d, _), !home(s, _)', 'session(s, id, d, _), home(s, _)']],
    {},
    /executedOnce/,
  ],
  'dropping before the adoption is committed': [
    [[':~ reached(1, e, Adopted)', ':~ isStaged(3 * e + 1)']],
    { crashes: 1, retries: 0 },
    /neverLost/,
  ],
  'ignoring the epoch when a bucket returns': [
    [['latestMove(e, q), follows(p, q)', 'latestMove(_, q), follows(p, q) || p == Dropped']],
    andBack,
    /servesWithState/,
  ],
  'checking ownership when a request is proposed': [
    [
      [
        'safe_take(c, id) :- take(c, id), !foreign()',
        `proposed@me(c, id) :~ take(c, id), !foreign()
        safe_take(c, id) :- proposed(c, id)`,
      ],
      ['channel read(', 'channel proposed(c: client, id: int): group -> group\nchannel read('],
    ],
    { retries: 0 },
    /latestState/,
  ],
};

describe('the model checker', soak, () => {
  test.each([
    ['two commands, a retry and a crash', { crashes: 1 }],
    ['a command, a retry, and a loss or duplicate', { sends: [take], losses: 1, duplicates: 1 }],
    ['a command, a duplicate, and a bucket that returns', { ...andBack, sends: [take] }],
  ])('searches all runs with %s', (_, scope) => {
    expect(modelCheck([], scope).verdict).toBe('refines');
  });

  test.each(Object.entries(mutants))('catches %s', (_, [changes, scope, invariant]) => {
    const { verdict, counterexample } = modelCheck(changes, scope);
    expect(verdict).toBe('violated');
    expect(counterexample?.claim).toMatch(invariant);
  });
});
