/**
 * Tests that the search space of `--rules published` contains the experts' hand-written plans,
 * whether or not they are the cheapest in it.
 */

import { expect, test } from 'vitest';
import { optimizeText, shippedText } from '../../../bench/shipped.ts';
import { slowPath } from '../../../rules/normalize/slow-path/rule.ts';
import { defined } from '../../../src/base/assert.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import type { Saturated } from '../../../src/optimizer/rewrite/saturate.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { readRules } from '../../../src/tools/cli/options/optimizer.ts';
import { search } from '../../rules/support/apply-rules.ts';
import { type ComponentShape, hasPlanWithShapes } from '../../rules/support/plan-shapes.ts';
import { checkedOf, shipped, shippedSource } from '../../support/protocols.ts';
import { designed } from '../../support/services.ts';
import { soak, soakUnless } from '../../support/tiers.ts';

const paxosWithBuckets = designed(checkedOf(shippedSource('paxos')), {}).program;

function channelsFrom({ channels }: Program, role: string): readonly string[] {
  return channels.filter(({ from }) => from === role).map(({ name }) => name);
}

/**
 * For each program and role: the components of the published plan (`plan`), and components that no
 * rule may produce (`never`).
 */
const published: readonly {
  readonly name: string;
  readonly machines: number;
  readonly plan: Readonly<Record<string, readonly ComponentShape[]>>;
  readonly never: Readonly<Record<string, readonly ComponentShape[]>>;
}[] = [
  {
    name: 'voting',
    machines: 26,
    plan: {
      leader: [{ sends: [] }, { sends: ['ask'], by: '(id)' }, { sends: ['reply'], by: '(id)' }],
      participant: [{ sends: ['vote'], by: '(id)' }],
    },
    // Partitioning the whole leader would require clients to choose a partition.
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
        // Buckets add `leaderIs`, by which a controller finds the leader.
        { sends: ['canvass', 'heartbeat', 'leaderIs', 'p1a', 'ping', 'relayed'] },
        { sends: ['p2a'], by: '(s)' },
        { sends: ['gone', 'out'], by: '(s)' },
      ],
      acceptor: [
        { sends: ['consent', 'p1b', 'pong'] },
        { sends: ['nack', 'p1bLog', 'p2aRaises', 'p2b'], by: '(s)' },
      ],
      store: [{ sends: channelsFrom(paxosWithBuckets, 'store') }],
    },
    // The acceptor cannot be partitioned without a coordinator.
    never: { acceptor: [{ sends: ['nack', 'p1b', 'p1bLog', 'p2b'], by: '(s)' }] },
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
// The published Paxos does not raise its ballot on `p2a`, so the papers needed no rule for that.
const rules = read.kind === 'ok' ? [...read.value.rules, slowPath] : [];

for (const { name, machines, plan, never } of published) {
  test(
    `${name}: the search space of the published rules contains the published plan`,
    soakUnless(name === 'voting'),
    async () => {
      const {
        chosen: { saturated },
      } = await optimizeText(
        { name, machines, keepsLog: true },
        shippedText(name),
        () => {},
        rules,
      );
      const missing = (wanted: typeof plan, space: Saturated): readonly string[] =>
        Object.keys(wanted).filter((role) => {
          return !hasPlanWithShapes(
            space,
            role,
            defined(wanted[role], 'the role is a key of the record'),
          );
        });
      expect(missing(plan, saturated)).toEqual([]);
      expect(missing(never, saturated)).toEqual(Object.keys(never));
    },
  );
}

test(
  'a component for messages that no run sends is found when every clause counts as busy',
  soak,
  async () => {
    const solver = createSolver({ workersMax: 1 });
    const separated: readonly ComponentShape[] = [
      { sends: [] },
      ...['toStorage', 'certified', 'inconsistent'].map((name) => ({ sends: [name], by: '(v)' })),
    ];
    // Storage nodes never disagree in a fault-free run, so a profile would prune this component. This
    // search has no profile.
    const busy = await search(shipped('verified-kvs'), rules, solver);
    expect(hasPlanWithShapes(busy, 'leader', separated)).toBe(true);
    await solver.dispose();
  },
);
