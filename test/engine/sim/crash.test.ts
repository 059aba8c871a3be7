/** Crashes, restarts, network partitions and fault domains in the simulator. */

import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { at } from '../../../src/base/assert.ts';
import { restartsAlone } from '../../../src/engine/exec/restarts-alone.ts';
import { defaultDeployOptions, deploy } from '../../../src/engine/sim/deployment.ts';
import { defaultFaultRates, type FaultName } from '../../../src/engine/sim/faults.ts';
import {
  defaultSimulationOptions,
  type SimulationResult,
  simulate,
} from '../../../src/engine/sim/simulate.ts';
import { printTraceEvent } from '../../../src/engine/sim/trace.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { soak } from '../../support/tiers.ts';
import { programOf } from '../exec/role-runner.ts';

const rates = { ...defaultFaultRates, betweenUs: 20_000, lastsUs: 5_000, eachMax: 6 };

function run(program: Program, faults: readonly FaultName[], seed: number): SimulationResult {
  return simulate(program, { ...defaultSimulationOptions, commands: 60, faults, seed, rates });
}

function brokenIn(
  program: Program,
  faults: readonly FaultName[],
  seeds: number,
): readonly string[] {
  const broken = new Set<string>();
  for (let seed = 0; seed < seeds; seed++) {
    for (const { name, verdict } of run(program, faults, seed).invariants) {
      if (verdict === 'violated') broken.add(name);
    }
  }
  return [...broken];
}

/**
 * A register that acknowledges what it stored, with an auditor that checks acknowledged entries.
 * `log` declares the relation, and `acknowledge` is the body of the acknowledgement.
 */
const register = (log: string, acknowledge: string): Program =>
  programOf(`
role client external
role server {
  ${log}
  relation asked(c: client, id: int)
  log(c, id) :- put(c, id)
  persist log
  ack@c(id) :~ ${acknowledge}
  lost@c(id) :~ check(c, id), !log(c, id)
  fine@c(id) :~ check(c, id), log(c, id)
}
role auditor {
  relation acked(c: client, id: int)
  acked(c, id) :- told(c, id)
  persist acked
  timer look every 5
  check@s(c, id) :~ look(), acked(c, id), server(s)
}
channel put(c: client, id: int): client -> server
channel told(c: client, id: int): server -> auditor
channel check(c: client, id: int): auditor -> server
channel ack(id: int): server -> client reliable
channel lost(id: int): server -> client
channel fine(id: int): server -> client
invariant keeps: ack@c(id), lost@c(id) => false
workload { issue put(me, id) to server until ack(id) retry 20 }
`);

const withAudit = (body: string): string => `${body}
  told@a(c, id) :~ ${body}, auditor(a)`;

test('a restart loses acknowledged writes unless the acknowledgement waits for the flush', () => {
  const volatile = register('relation log(c: client, id: int)', withAudit('log(c, id)'));
  const unflushed = register('durable relation log(c: client, id: int)', withAudit('log(c, id)'));
  const durable = register(
    'durable relation log(c: client, id: int)',
    withAudit('stable log(c, id)'),
  );
  expect(brokenIn(volatile, [], 4)).toEqual([]);
  expect(brokenIn(volatile, ['restart'], 4)).toEqual(['keeps']);
  // An acknowledgement that depends on the log but not on its flush is sent before the disk is
  // written.
  expect(brokenIn(unflushed, ['restart'], 40)).toEqual(['keeps']);
  expect(brokenIn(durable, ['restart'], 40)).toEqual([]);
});

test('the processes of one member form one fault domain', () => {
  const program = programOf(`
role client external
role store[2] { relation a(x: int)
  a(x) :- putA(x)
  persist a
  done@c(id) :~ both(c, id) }
role half of store parts 2 { relation b(x: int)
  b(x) :- putB(x)
  persist b
  both@me(c, x) :~ b(x), client(c) }
channel putA(x: int): client -> store
channel putB(x: int): client -> half by (x)
channel both(c: client, x: int): store -> store
channel done(id: int): store -> client
workload { issue putB(id) to half until done(id) }
`);
  const { processes, domains, resolve } = deploy(program, defaultDeployOptions);
  expect(processes.map(({ name, domain }) => `${name} ${domain}`)).toEqual([
    'store:0 0',
    'store:1 1',
    'half:0/0 0',
    'half:0/1 0',
    'half:1/0 1',
    'half:1/1 1',
  ]);
  expect(domains.map((domain) => domain.nodes)).toEqual([
    [0, 2, 3],
    [1, 4, 5],
  ]);
  expect(resolve('putB', 1, [3])).toEqual({ kind: 'process', process: 5 });
  expect(resolve('putB', 1, [4])).toEqual({ kind: 'process', process: 4 });
  expect(resolve('done', 1, [4])).toEqual({ kind: 'client', client: 1 });
  expect(resolve('putB', 2, [4]).kind).toBe('nowhere');
});

/**
 * A register in two halves, `a` and `b`. If only one half restarts, a client can see `a` without
 * `b`. Components of one member restart together, which rules that out
 * (docs/explanations/correctness.md#faults).
 */
const halves = (shadow: string, shadowRole: string): Program =>
  programOf(`
role client external
role store {
  relation a(c: client, id: int)
  a(c, id) :- put(c, id)
  persist a
  half@h(c, id) :~ put(c, id), ${shadowRole}(h)
  alive@h(c, id) :~ query(c, id), a(c, id), ${shadowRole}(h)
}
role ${shadow} {
  relation b(c: client, id: int)
  b(c, id) :- half(c, id)
  persist b
  done@c(id) :~ half(c, id)
  notify@p(c, id) :~ half(c, id), prober(p)
  torn@c(id) :~ alive(c, id), !b(c, id)
  whole@c(id) :~ alive(c, id), b(c, id)
}
role prober {
  relation known(c: client, id: int)
  known(c, id) :- notify(c, id)
  persist known
  timer look every 5
  query@s(c, id) :~ look(), known(c, id), store(s)
}
channel put(c: client, id: int): client -> store
channel notify(c: client, id: int): shadow -> prober
channel query(c: client, id: int): prober -> store
channel half(c: client, id: int): store -> shadow reliable ordered
channel alive(c: client, id: int): store -> shadow reliable ordered
channel done(id: int): shadow -> client
channel torn(id: int): shadow -> client
channel whole(id: int): shadow -> client
invariant together: torn@c(id) => false
workload { issue put(me, id) to store until done(id) retry 30 }
`);
const joint = halves('shadow of store', 'store');
const apart = halves('shadow', 'shadow');

test('a process restarts alone only if it has no volatile state', () => {
  const names = (program: Program): readonly string[] =>
    deploy(program, defaultDeployOptions)
      .processes.filter(({ code }) => restartsAlone(program, code))
      .map(({ name }) => name);
  expect(names(joint)).toEqual([]);
  const durable = register(
    'durable relation log(c: client, id: int)',
    withAudit('log(c, id), put(c, id)'),
  );
  expect(names(durable)).toEqual(['server']);
  expect(run(durable, ['part-restart'], 1).figures.restarts).toBeGreaterThan(0);
  expect(run(joint, ['part-restart'], 1).figures.restarts).toBe(0);
});

test.each([
  ['a proxy with lossy outputs', '', 'reliable', '', ['back']],
  ['a proxy with a reliable output', '', 'reliable', 'reliable', []],
  ['a relay of a lossy channel', '', '', 'reliable', ['front']],
  [
    'a component with a disk',
    'durable relation log(x: int)  log(x) :- passed(_, x)',
    '',
    '',
    ['front'],
  ],
])(
  'a process restarts alone only if it can lose only lossy messages: %s',
  (_, state, put, ok, alone) => {
    const program = programOf(`
role client external
role front { passed@me(c, x) :~ put(c, x) }
role back of front { ${state}  ok@c(x) :~ passed(c, x) }
channel put(c: client, x: int): client -> front ${put}
channel passed(c: client, x: int): front -> back reliable
channel ok(x: int): front -> client ${ok}
`);
    const { processes } = deploy(program, defaultDeployOptions);
    const found = processes.filter(({ code }) => restartsAlone(program, code));
    expect(found.map(({ name }) => name)).toEqual(alone);
  },
);

test(
  'members restart as a whole, and internal messages of an old incarnation are dropped',
  soak,
  () => {
    expect(brokenIn(apart, [], 2)).toEqual([]);
    expect(brokenIn(apart, ['restart'], 15)).toEqual(['together']);
    expect(brokenIn(joint, ['restart'], 15)).toEqual([]);
    expect(run(joint, ['restart'], 0).figures.restarts).toBeGreaterThan(0);
  },
);

test('the other processes of a member go on after one dies, and all recover together', () => {
  const limits = { ...defaultSimulationOptions.limits, traceMax: 100_000 };
  const options = { ...defaultSimulationOptions, commands: 60, rates, limits, victim: 'store:0' };
  const outlived = new Set<string>();
  for (let seed = 0; seed < 6; seed++) {
    const down = new Set<string>();
    for (const { kind, node } of simulate(joint, { ...options, faults: ['restart'], seed })
      .lastEvents) {
      if (kind === 'crash') down.add(node);
      if (kind === 'receive' && down.size > 0 && /^(store|shadow)$/.test(node)) outlived.add(node);
      if (kind !== 'restart' || down.size === 0) continue;
      expect([...down].sort(), `seed ${seed}`).toEqual(['shadow', 'store']);
      down.clear();
    }
  }
  expect([...outlived].sort()).toEqual(['shadow', 'store']);
});

test('a mutant whose other processes do not reset is caught', () => {
  // The flag is made volatile, so the original always loses it together with the counter.
  const path = new URL('../../data/verify/part-restarts-alone.plan.ir', import.meta.url);
  const text = readFileSync(path, 'utf8');
  const fewWrites = text.replace('weight 2', 'weight 4').replace('(id, _)\n', '(id, _) weight 4\n');
  const plan = programOf(fewWrites.replace('durable ', '').replace('clients 8', 'retry 20'));
  const isTorn = (incarnations: 'joint' | 'separate', seed: number): boolean => {
    const options = { commands: 120, clients: 1, victim: 'server:0', incarnations, seed };
    const { history } = simulate(plan, {
      ...defaultSimulationOptions,
      ...options,
      faults: ['restart'],
      rates: { ...rates, eachMax: 30 },
    });
    // The counter starts again, yet the flag is set although nobody has written since.
    let counter: 'unknown' | 'counting' | 'reset' = 'unknown';
    for (const { channel, fact } of history) {
      if (channel === 'write') counter = 'unknown';
      if (channel === 'number' && counter !== 'reset') {
        counter = counter === 'counting' && fact[1] === 0 ? 'reset' : 'counting';
      }
      if (channel === 'value' && fact[1] === 1 && counter === 'reset') return true;
    }
    return false;
  };
  const seeds = [0, 1, 2, 3];
  expect(seeds.filter((seed) => isTorn('joint', seed))).toEqual([]);
  expect(seeds.filter((seed) => isTorn('separate', seed))).not.toEqual([]);
});

describe('one-way partitions', () => {
  const greeting = programOf(`
    role client external
    role peer[3] {
      hello@p(me) :~ greet(_, _), peer(p), p != me
      done@c(id) :~ greet(c, id)
      relation heard(p: peer)
      heard(p) :- hello(p)
    }
    channel greet(c: client, id: int): client -> peer
    channel done(id: int): peer -> client
    channel hello(p: peer): peer -> peer
    workload { issue greet(me, id) to any peer until done(id) }`);
  const limits = { ...defaultSimulationOptions.limits, traceMax: 100_000 };
  const base = { ...defaultSimulationOptions, commands: 600, rates, limits };

  /** Returns the lost `hello` messages as sender, receiver and time. */
  const lossesOf = ({ lastEvents }: SimulationResult) =>
    lastEvents.flatMap((event) =>
      event.kind === 'lost'
        ? [{ link: `peer:${event.fact[0]} -> ${event.node}`, at: event.at }]
        : [],
    );

  test.each([
    ['sending', ['peer:0 -> peer:1']],
    ['receiving', ['peer:1 -> peer:0']],
    ['both', ['peer:0 -> peer:1', 'peer:1 -> peer:0']],
  ] as const)('a chosen cut that blocks %s holds for its time only', (blocks, links) => {
    const cut = { members: ['peer:0'], others: ['peer:1'], blocks, atUs: 50_000, lastsUs: 50_000 };
    const result = simulate(greeting, { ...base, partitions: [cut] });
    const losses = lossesOf(result);
    expect(new Set(losses.map(({ link }) => link))).toEqual(new Set(links));
    expect(losses.filter(({ at }) => at < 50_000 || at > 100_000)).toEqual([]);
    expect(result.figures.simulatedUs).toBeGreaterThan(150_000);
  });

  test('a random cut never blocks both directions of a link (seed 0)', () => {
    const result = simulate(greeting, { ...base, faults: ['one-way'] });
    const starts = result.lastEvents.filter(({ kind }) => kind === 'isolate');
    expect(printTraceEvent(at(starts, 0), greeting)).toMatch(/cannot (send to|receive from) peer/);
    const losses = lossesOf(result);
    expect(losses).not.toEqual([]);
    for (const [index, start] of starts.entries()) {
      const end = starts[index + 1]?.at ?? Number.POSITIVE_INFINITY;
      const links = losses.filter(({ at }) => start.at <= at && at < end).map(({ link }) => link);
      const reversed = links.map((link) => link.split(' -> ').reverse().join(' -> '));
      expect(links.filter((link) => reversed.includes(link))).toEqual([]);
    }
  });
});

test('a network partition heals, and a crashed member stays down', () => {
  const cut = run(joint, ['partition'], 3);
  expect(cut.figures.partitions).toBeGreaterThan(0);
  expect(cut.stop).toBe('done');
  const crashed = [0, 1, 2, 3].map((seed) => run(joint, ['crash'], seed));
  expect(crashed.map(({ figures }) => figures.crashes)).toEqual([1, 1, 1, 1]);
  // Clients make progress without the prober, but not without the store.
  expect(new Set(crashed.map(({ stop }) => stop))).toEqual(new Set(['done', 'idle']));
  expect(crashed.every(({ stop, unanswered }) => (stop === 'idle') === unanswered.length > 0)).toBe(
    true,
  );
});
