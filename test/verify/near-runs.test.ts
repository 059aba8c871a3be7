/** Runs near a fair one: how many there are, and that the shipped programs keep their invariants in all of them. */
import { expect, test } from 'vitest';
import type { Program } from '../../src/ir/program.ts';
import type { ClientPool } from '../../src/verify/model/client-pool.ts';
import type { Scope } from '../../src/verify/model/scope.ts';
import type { NearRuns } from '../../src/verify/search/near-runs.ts';
import { runNear } from '../../src/verify/search/near-searches.ts';
import { searchesOf, systemsOf } from '../../src/verify/search/searches.ts';
import { brokenScopes } from '../support/broken-scopes.ts';
import { brokenPrograms, shipped } from '../support/protocols.ts';
import { judge, pool } from './judge.ts';

function nearRuns(
  program: Program,
  scope: Scope,
  pools: readonly ClientPool[],
  delaysMax: number,
): readonly NearRuns[] {
  const systems = systemsOf(program, program, { scope, functions: {} });
  return searchesOf(systems, pools, scope).map((search) =>
    runNear(systems, search, scope, { delaysMax, statesMax: 50_000 }),
  );
}

/** Where a broken program violates an invariant with these commands, the right one doesn't; each scope once. */
const bases = new Map(brokenPrograms().map((each) => [each.name, each.base]));
const rows = new Map(
  brokenScopes.flatMap(({ name, scope, pools }) => {
    const base = bases.get(name);
    if (pools === null || base === undefined) return [];
    return [[JSON.stringify([base, scope, pools]), { name, base, scope, pools }]];
  }),
);

test.each([...rows.values()])(
  '$base keeps its invariants where $name does not',
  { timeout: 300_000 },
  ({ base, scope, pools }) => {
    // With one delay, Paxos has more states than a test should take.
    const found = nearRuns(shipped(base), scope, pools, base === 'paxos' ? 0 : 1);
    expect(found.length).toBeGreaterThan(0);
    for (const each of found) expect(each).toMatchObject({ complete: true, broken: null });
  },
);

/** Workers that are fired at before they are armed never answer. Whoever arms them is told by `hub`. */
const arming = (arms: string, relays = ''): string => `
role client external
role hub {
  ${arms}
  fire@t(c, id) :~ put(c, id), trigger(t)
}
role trigger { shot@w(c, id) :~ fire(c, id), worker(w) }
${relays}
role worker[3] {
  relation armed(c: client, id: int)
  armed(c, id) :- arm(c, id), !fired(c, id)
  persist armed
  relation fired(c: client, id: int)
  fired(c, id) :+ shot(c, id)
  persist fired
  answer@c(id) :~ shot(c, id), armed(c, id)
}
channel put(c: client, id: int): client -> hub reliable
channel fire(c: client, id: int): hub -> trigger reliable
channel shot(c: client, id: int): trigger -> worker reliable
channel answer(id: int): worker -> client
invariant asked: answer@c(id) => put(c, id)`;

test('what a plan does without delays may take the original many', () => {
  const told = arming(
    'arm@w(c, id) :~ put(c, id), worker(w)',
    'channel arm(c: client, id: int): hub -> worker reliable',
  );
  // Three messages are overtaken where one goes a longer way.
  const relayed = arming(
    'second@s(c, id) :~ put(c, id), relay(s)',
    `role relay { third@n(c, id) :~ second(c, id), next(n) }
role next { arm@w(c, id) :~ third(c, id), worker(w) }
channel second(c: client, id: int): hub -> relay reliable
channel third(c: client, id: int): relay -> next reliable
channel arm(c: client, id: int): next -> worker reliable`,
  );
  const calm = { crashes: 0, batchMax: 1 };
  const { verdict, report } = judge(told, relayed, [pool('put(0, 1)')], calm);
  expect(verdict).toBe('refines');
  expect(report.near?.delays).toBe(1);
});
