/** Each kind of suggestion is applied mechanically, and must give the gain that it promises. */

import { expect, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import { readPlan, writePlan } from '../../../src/index.ts';
import { applyReplacements } from '../../../src/language/plan/changes.ts';
import { soak } from '../../support/tiers.ts';
import {
  broadcast,
  needsOrder,
  needsOrderPerKey,
  needsResends,
  twoServices,
  store as writeOnlyStore,
} from './programs.ts';
import { planOf } from './support.ts';

/** Without a reader of `cell`, the costly work would be dead code, whose removal needs no edit. */
const store: typeof writeOnlyStore = ({ clauses = '', ...parts }) =>
  writeOnlyStore({
    ...parts,
    clauses: `${clauses}\ndone@c(id) :~ put(c, id, k), cell(k, x), x < 0`,
  });

/** Follows the suggestion that begins with `start`, and returns the text under its carets. */
async function follow(text: string, start: string): Promise<string> {
  const before = await planOf(text);
  expect(readPlan(writePlan(before), 'plan.json')).toEqual({ kind: 'ok', value: before });
  const gains = before.blocked.map(({ gainIfUnblocked }) => gainIfUnblocked);
  expect(gains).toEqual(gains.toSorted((a, b) => b - a));
  const { edits, option, suggestion, gainIfUnblocked, basis, machines, span } = defined(
    before.blocked.find((each) => each.suggestion?.startsWith(start)),
    `a suggestion begins with "${start}": ${JSON.stringify(before.blocked)}`,
  );
  expect(basis).toBe('prediction');
  expect(suggestion?.includes('This changes the meaning')).toBe(edits !== undefined);

  const after = await planOf(applyReplacements(text, edits ?? []), {
    routeClients: option === '--route-clients',
  });
  const { throughput } = after.plan.predicted;
  expect(throughput / before.original.predicted.throughput).toBeCloseTo(gainIfUnblocked, 6);
  expect(throughput).toBeGreaterThan(1.2 * before.plan.predicted.throughput);
  expect(after.plan.machines).toBe(machines);
  expect(after.certificate.verdict).toBe('certified');
  return text.slice(span.start, span.end);
}

test('removing `ordered` gives the promised gain', async () => {
  expect(await follow(store({ put: 'ordered' }), 'Remove `ordered` from `put`.')).toBe('ordered');
});

const counting = `relation total(n: int)
  init total(0)
  total(n + 1) :+ total(n), copy(_)
  total(n) :+ total(n), !copy(_)`;

test.for([
  {
    start: 'Declare `copy` as `lossy` instead of `reliable`.',
    text: broadcast({ flags: 'reliable' }),
    marked: 'reliable',
  },
  {
    start: 'Remove `duplicating` from `copy`.',
    text: broadcast({ flags: 'duplicating' }),
    marked: 'duplicating',
  },
  {
    start: 'Remove `lossy` from `copy`.',
    text: broadcast({ flags: 'lossy', sent: 'id % 2', sink: counting }),
    marked: 'lossy',
  },
  {
    start: 'Remove `bag` from `seen`.',
    text: store({
      clauses: 'seen@c(0) :~ cell(k, _), client(c), k < 0',
      rest: 'channel seen(x: int): server -> client bag',
    }),
    marked: 'bag',
  },
  {
    start: 'Remove `ordered` from `put`, and remove `ordered` from `done`.',
    text: store({ put: 'ordered', done: 'ordered' }),
    marked: 'ordered',
  },
  {
    start: 'Replace `sweep()` by `after 500 since cell(k, _)`, and remove the timer.',
    text: store({
      clauses: 'timer sweep every 500\n  held@f(k) :~ sweep(), cell(k, _), front(f)',
      rest: 'channel held(k: int): server -> front reliable',
    }),
    marked: 'sweep()',
  },
  { start: 'Declare `timer beat2 every 100`', text: twoServices, marked: 'beat()' },
  { start: 'Pass --route-clients.', text: store({}).replace('cost 40', 'cost 1'), marked: 'write' },
])('$start', soak, async ({ text, start, marked }) => {
  expect(await follow(text, start)).toBe(marked);
});

test('an edit that breaks an invariant in a simulation is not suggested', soak, async () => {
  const { blocked } = await planOf(needsOrder);
  expect(blocked).toMatchObject([{ role: 'server', basis: 'bound' }]);
  expect(blocked[0]?.reason).toContain('a simulated run violates the invariant `inOrder`');
  expect(blocked[0]?.suggestion).toBeUndefined();
});

test('an edit that harms only commands with the same key is not suggested', soak, async () => {
  const { blocked } = await planOf(needsOrderPerKey);
  expect(blocked.filter(({ edits }) => edits !== undefined)).toEqual([]);
  expect(blocked[0]?.reason).toContain('a simulated run violates liveness');
});

test('an edit that leaves a command unanswered under loss is not suggested', soak, async () => {
  const { blocked } = await planOf(needsResends);
  expect(blocked.filter(({ edits }) => edits !== undefined)).toEqual([]);
  expect(blocked[0]?.reason).toContain('a simulated run violates liveness');
});

test('a flag that does not limit the bottleneck gets no advice', soak, async () => {
  const { blocked, declined } = await planOf(
    store({ put: 'ordered' })
      .replace('work(id))', 'id)')
      .replace('put@s(c, id, k)', 'put@s(c, id, work(k))'),
  );
  expect(declined.some(({ blockedBy }) => blockedBy?.channel === 'put')).toBe(true);
  expect(blocked.filter(({ role }) => role === 'server')).toEqual([]);
});
