/** The plans that experts reached by hand are in the space of what `--rules published` finds, whatever is cheapest there. */
import { expect, test } from 'vitest';
import { optimizeText, shippedText } from '../../bench/whole-run.ts';
import { defined } from '../../src/base/assert.ts';
import { readRules } from '../../src/cli/flags.ts';
import type { Saturated } from '../../src/rewrite/saturate.ts';
import { createSolver } from '../../src/smt/solver.ts';
import { hasPlaces, type Place } from '../rules/support/places.ts';
import { search } from '../rules/support/rules-at-work.ts';
import { shipped } from '../support/protocols.ts';

/** By role, the places of the published plan of each program, and places that no rule may make. */
const published: readonly {
  readonly name: string;
  readonly machines: number;
  readonly plan: Readonly<Record<string, readonly Place[]>>;
  readonly never: Readonly<Record<string, readonly Place[]>>;
}[] = [
  {
    name: 'voting',
    machines: 26,
    plan: {
      leader: [{ sends: [] }, { sends: ['ask'], by: '(id)' }, { sends: ['reply'], by: '(id)' }],
      participant: [{ sends: ['vote'], by: '(id)' }],
    },
    // Who answers clients would have to be told by them where to send.
    never: { leader: [{ sends: ['ask', 'reply'], by: '(id)' }] },
  },
  {
    name: '2pc',
    machines: 46,
    plan: {
      coordinator: [
        { sends: [] },
        { sends: ['voteReq'], by: '(id)' },
        { sends: ['outcome'], by: '(id)' },
        { sends: ['reply'], by: '(id)' },
      ],
      participant: [
        { sends: ['vote'], by: '(id)' },
        { sends: ['ack'], by: '(id)' },
      ],
    },
    never: { coordinator: [{ sends: ['outcome', 'reply', 'voteReq'], by: '(id)' }] },
  },
  {
    name: 'paxos',
    machines: 29,
    plan: {
      proposer: [
        { sends: ['heartbeat', 'p1a', 'relayed', 'uphold'] },
        { sends: ['p2a'], by: '(s)' },
        { sends: ['gone', 'out'], by: '(s)' },
      ],
      acceptor: [{ sends: ['p1b'] }, { sends: ['p1bLog', 'p2b'], by: '(s)' }],
      replica: [
        {
          sends: [
            ...['answer', 'cut', 'fetch', 'mark', 'missing', 'prune', 'snapshot', 'snapshotCell'],
            ...['snapshotSession', 'trim'],
          ],
        },
      ],
    },
    // Without a coordinator.
    never: { acceptor: [{ sends: ['p1b', 'p1bLog', 'p2b'], by: '(s)' }] },
  },
  {
    name: 'verified-kvs',
    machines: 20,
    plan: {
      leader: [
        { sends: [] },
        { sends: ['toStorage'], by: '(v)' },
        { sends: ['certified', 'inconsistent'], by: '(v)' },
      ],
      storage: [{ sends: ['fromStorage'], by: 'toStorage(hash(v))' }],
    },
    never: { storage: [{ sends: ['fromStorage'], by: 'toStorage(v)' }] },
  },
];

const read = readRules('published');
const rules = read.kind === 'ok' ? read.value : [];

for (const { name, machines, plan, never } of published) {
  test(`${name}: the published plan is in the space of the published rules`, async () => {
    const { saturated } = await optimizeText(
      { name, machines },
      shippedText(name),
      () => {},
      rules,
    );
    const missing = (wanted: typeof plan, space: Saturated): readonly string[] =>
      Object.keys(wanted).filter((role) => {
        return !hasPlaces(space, role, defined(wanted[role], 'by its own name'));
      });
    expect(missing(plan, saturated)).toEqual([]);
    expect(missing(never, saturated)).toEqual(Object.keys(never));
  });
}

test('a place for what no run sends is left out, and for nothing else', async () => {
  const solver = createSolver({ workersMax: 1 });
  const apart: readonly Place[] = [
    { sends: [] },
    ...['toStorage', 'certified', 'inconsistent'].map((name) => ({ sends: [name], by: '(v)' })),
  ];
  // Storage nodes never disagree in a run without faults; here every clause counts as busy.
  const busy = await search(shipped('verified-kvs'), rules, solver);
  expect(hasPlaces(busy, 'leader', apart)).toBe(true);
  await solver.dispose();
});
