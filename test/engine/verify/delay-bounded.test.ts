/** The delay-bounded search reports no false violations. */
import { expect, test } from 'vitest';
import type { CommandSet } from '../../../src/engine/verify/model/command-set.ts';
import type { Scope } from '../../../src/engine/verify/model/scope.ts';
import { configurationsOf, systemsOf } from '../../../src/engine/verify/search/configuration.ts';
import type { DelayBoundedResult } from '../../../src/engine/verify/search/delay-bounded.ts';
import { searchPlanWithDelays } from '../../../src/engine/verify/search/delay-bounded-checks.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { brokenScopes } from '../../support/broken-scopes.ts';
import { protocolMutants, shipped } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { checkPlan, commandSet } from './support.ts';

function delayBoundedResults(
  program: Program,
  scope: Scope,
  commandSets: readonly CommandSet[],
  delaysMax: number,
): readonly DelayBoundedResult[] {
  const systems = systemsOf(program, program, { scope, functions: {} });
  return configurationsOf(systems, commandSets, scope).map((configuration) =>
    searchPlanWithDelays(systems, configuration, scope, { delaysMax, statesMax: 50_000 }),
  );
}

/** The distinct scopes at which broken programs are caught, each with the correct program. */
const bases = new Map(protocolMutants().map((each) => [each.name, each.base]));
const rows = new Map(
  brokenScopes.flatMap(({ name, scope, commandSets }) => {
    const base = bases.get(name);
    if (commandSets === null || base === undefined) return [];
    return [[JSON.stringify([base, scope, commandSets]), { name, base, scope, commandSets }]];
  }),
);

test.each([...rows.values()])(
  '$base keeps its invariants where $name does not',
  soak,
  ({ base, scope, commandSets }) => {
    // With one delay, Paxos has too many states for a test.
    const found = delayBoundedResults(shipped(base), scope, commandSets, base === 'paxos' ? 0 : 1);
    expect(found.length).toBeGreaterThan(0);
    for (const each of found) expect(each).toMatchObject({ complete: true, broken: null });
  },
);

/**
 * A worker answers only if `arm` reaches it before `shot`. The arguments define how `hub` sends
 * `arm`.
 */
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

test('a run of the plan without delays may need several delays in the original', () => {
  const direct = arming(
    'arm@w(c, id) :~ put(c, id), worker(w)',
    'channel arm(c: client, id: int): hub -> worker reliable',
  );
  // Relaying `arm` lets `shot` overtake it at all three workers without a delay.
  const relayed = arming(
    'second@s(c, id) :~ put(c, id), relay(s)',
    `role relay { third@n(c, id) :~ second(c, id), next(n) }
role next { arm@w(c, id) :~ third(c, id), worker(w) }
channel second(c: client, id: int): hub -> relay reliable
channel third(c: client, id: int): relay -> next reliable
channel arm(c: client, id: int): next -> worker reliable`,
  );
  const noCrashes = { crashes: 0, batchMax: 1 };
  const { verdict, report } = checkPlan(direct, relayed, [commandSet('put(0, 1)')], noCrashes);
  expect(verdict).toBe('refines');
  expect(report.near?.delays).toBe(1);
});
