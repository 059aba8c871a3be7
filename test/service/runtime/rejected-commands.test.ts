/** Deployed replicas reject a command that exceeds a limit or fails in a lattice. */

import { readFileSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { CompiledEvaluator } from '../../../src/engine/exec/evaluator.ts';
import { Machine } from '../../../src/engine/exec/machine.ts';
import { keyOfFact } from '../../../src/engine/exec/value.ts';
import { defaultRuntimeLimits } from '../../../src/service/runtime/limits.ts';
import { programOf } from '../../support/protocols.ts';
import { servicePath } from '../../support/services.ts';
import { soak, soakUnless } from '../../support/tiers.ts';
import { MemoryCluster } from './support/memory-cluster.ts';

const exec = {
  ...defaultRuntimeLimits.exec,
  factsPerTickMax: 1500,
  factsHeldMax: 50,
  joinStepsMax: 9000,
};
/** The replica's own facts count towards these limits, so it must request fewer slots at a time. */
const set = { gapMax: 40 };
const commands = 120;

/** Each command is recorded in `done`. The further clauses make those with k = 7 fault. */
const text = (log: string, clauses: string): string => `
lattice Same(a: int, b: int) = if a == b then a else a / 0
function x2(s: string): string = concat(s, s)
function x16(s: string): string = x2(x2(x2(x2(s))))
role client external
role s sequential replicated by ${log} {
  relation done(c: client, id: int, k: int)
  static digit(d: int) { (0), (1), (2), (3), (4), (5), (6), (7), (8), (9) }
  done(c, id, k) :+ go(c, id, k)
  persist done
  ${clauses}
}
channel go(c: client, id: int, k: int): client -> s once
channel ok(id: int, n: int): s -> client
workload {
  issue go(me, id, below(12)) to s until ok(id, _)
  retry 300
}`;

const answer = 'ok@c(id, 0) :~ go(c, id, _)';
const fourDigits = 'digit(a), digit(b), digit(d), digit(e)';

const faults: Readonly<Record<string, string>> = {
  'a large join': `${answer}
    ok@c(id, a) :~ go(c, id, 7), ${fourDigits}, hash((a, b, d, e)) == 1`,
  'a large join in a view of the state': `${answer}
    relation pair(a: int, b: int)
    pair(a, b) :- done(_, _, 7), digit(a), digit(b)
    rare(a) :- pair(a, b), pair(d, e), hash((a, b, d, e)) == 1
    ok@c(id, a) :~ go(c, id, _), rare(a)`,
  'a runaway recursion': `
    n(k) :- go(_, _, k)
    n(x + 1) :- n(x), go(_, _, 7)
    ok@c(id, count<x>) :~ go(c, id, _), n(x)`,
  'too many new facts': `${answer}
    many(a, b, d) :+ go(_, _, 7), digit(a), digit(b), digit(d)
    persist many`,
  'too long a string': `${answer}
    relation text(k: int, t: string) key (k)
    init text(7, "${'x'.repeat(2000)}")
    text(k, x16(x16(x16(x16(t))))) :+ go(_, _, k), text(k, t)
    text(k, t) :+ text(k, t), !go(_, _, k)`,
  "a failed merge, in a role with the host's names": `${answer}
    relation cell(k: int, v: Same)
    init cell(7, 0)
    cell(k, 1) :+ go(_, _, k), !replica_next(k), !replica_rejected_keys(k)
    persist cell
    replica_next(k + 99) :+ go(_, _, k)
    replica_rejected_keys(k + 99) :+ go(_, _, k)`,
  'a division by zero': 'ok@c(id, 1 / (k - 7)) :~ go(c, id, k)',
  'a failed merge': `${answer}
    relation cell(k: int, v: Same)
    init cell(7, 0)
    cell(k, 1) :+ go(_, _, k)
    persist cell`,
  'an overflow in a lattice recursion': `
    relation top(n: max<int>)
    top(k) :- go(_, _, k)
    top(n + 4000000000000000) :- top(n), go(_, _, 7)
    ok@c(id, n) :~ go(c, id, _), top(n)`,
  'a failed merge in a later tick, after an answer': `${answer}
    relation cell(k: int, v: Same)
    init cell(7, 0)
    later(k) :+ go(_, _, k)
    evenLater(k) :+ later(k)
    cell(k, 1) :+ evenLater(k)
    persist cell`,
};

function start(log: string, clauses: string) {
  const program = programOf({ name: 'limits.ir', text: text(log, clauses) }, { set });
  const replicas = new Map<number, CompiledEvaluator>();
  const cluster = new MemoryCluster(program, {
    clients: 4,
    messageMs: 0.05,
    limits: { exec },
    makeEvaluator: (code, me, recovered, rejected) => {
      const evaluator = new CompiledEvaluator(code, me, recovered, rejected);
      if (code.role === 's') replicas.set(me, evaluator);
      return evaluator;
    },
  });
  const saved = (name: string) =>
    [...replicas.values()].map((replica) => {
      const { code } = replica;
      const index = code.durable.findIndex(({ slot }) => code.names[slot] === `saved_${name}`);
      return replica.durableFacts()[index] ?? [];
    });
  /** Runs the load, during which one replica pauses and another restarts. */
  const serve = (): void => {
    const isOver = () => cluster.load.totals.answered + cluster.load.totals.fault >= commands;
    cluster.load.start({ kind: 'closed', clients: 4, commands });
    for (let step = 0; step < 3000 && !isOver(); step++) {
      cluster.run(20);
      const { issued } = cluster.load.totals;
      cluster.process('s:2').isStopped = issued > 30 && issued < 50;
    }
    cluster.restart('s:1');
    cluster.run(8000);
  };
  return { cluster, saved, serve };
}

function expectRejections(log: string, clauses: string): void {
  const { cluster, saved, serve } = start(log, clauses);
  serve();
  const { answered, fault, contradictory } = cluster.load.totals;
  expect({ served: answered + fault, contradictory }).toEqual({
    served: commands,
    contradictory: 0,
  });
  expect(fault).toBeGreaterThan(3);
  const [first = [], ...others] = saved('done');
  expect(first).toHaveLength(answered);
  expect(first.map((fact) => fact.at(-1))).not.toContain(7);
  for (const other of others) {
    expect(other.map(keyOfFact).sort()).toEqual(first.map(keyOfFact).sort());
  }
  const { faults: reported, lastFault } = cluster.process('s:0').node.status().counters;
  expect(reported).toBe(fault);
  expect(lastFault).toContain('so the command was rejected');
}

for (const [fault, clauses] of Object.entries(faults)) {
  const tier = soakUnless(['a division by zero', 'too many new facts'].includes(fault));
  test(`Paxos replicas reject a command with ${fault}`, tier, () => {
    expectRejections('paxos', clauses);
  });
}

test.each(Object.entries(faults))('Raft replicas reject a command with %s', soak, (_, clauses) => {
  expectRejections('raft', clauses);
});

test('a replica restores a state whose views exceed the limits when computed at once', () => {
  const { cluster, saved, serve } = start(
    'paxos',
    `twins(c, a, d, b) :- done(c, a, _), done(d, b, _)
     ok@c(id, count<a> default 0 over go(c, id, _)) :~ go(c, id, _), twins(c, a, c, a)`,
  );
  serve();
  expect(cluster.load.totals).toMatchObject({ answered: commands, fault: 0 });
  expect(saved('done').map((facts) => facts.length)).toEqual([commands, commands, commands]);
  expect(cluster.process('s:1').node.status().counters.faults).toBe(0);
});

test('a time-out whose clauses fault is dropped, and later ones take effect', soak, () => {
  const { cluster, saved, serve } = start(
    'paxos',
    `${answer}
     relation cell(k: int, v: Same)
     init cell(7, 0)
     cell(k, 1) :+ after 50 since done(_, _, k)
     persist cell`,
  );
  serve();
  expect(cluster.load.totals).toMatchObject({ answered: commands, fault: 0 });
  for (const cells of saved('cell')) {
    const values = new Map(cells.map(([, k, v]) => [k, v]));
    expect([values.size, values.get(7), values.get(8)]).toEqual([12, 0, 1]);
  }
});

test('a replica that can reject commands still executes them on the fast path', () => {
  const written = readFileSync(servicePath('counter'), 'utf8');
  const text = written.replace('sequential {', 'sequential replicated by paxos {');
  const program = programOf({ name: 'counter.ir', text });
  const cluster = new MemoryCluster(program, { clients: 32, messageMs: 0.01 });
  cluster.load.start({ kind: 'closed', clients: 32, commands: 10_000 });
  cluster.run(1000);
  const tick = vi.spyOn(Machine.prototype, 'tick');
  const answered = cluster.run(300);
  const fullTicks = tick.mock.contexts.filter((each) => (each as Machine).code.rejection !== null);
  tick.mockRestore();
  expect(fullTicks.length).toBeGreaterThan(0);
  expect(fullTicks.length).toBeLessThan(answered / 4);
});
