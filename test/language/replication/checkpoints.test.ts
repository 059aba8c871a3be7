/** A checkpoint equals the live state, whichever way the role changes its relations. */

import { expect, test } from 'vitest';
import { defaultFaultRates } from '../../../src/engine/sim/faults.ts';
import { defaultSimulationOptions, simulate } from '../../../src/engine/sim/simulate.ts';
import { programOf } from '../../support/protocols.ts';

const service = (state: string): string => `
role client external
role server sequential replicated by paxos {
  ${state}
  done@c(id) :~ put(c, id, _, _)
  done@c(id) :~ drop(c, id, _)
  seen@c(k) :~ put(c, _, k, _), cell(k, _)
}
channel put(c: client, id: int, k: int, v: int): client -> server once
channel drop(c: client, id: int, k: int): client -> server once
channel done(id: int): server -> client
channel seen(k: int): server -> client
workload {
  issue put(me, id, key, below(9)) to server until done(id) weight 3
  issue drop(me, id, key) to server until done(id)
  keys 6
}`;

/** `isCompared` says whether the replica must find the changes of `cell` by comparison. */
const shapes = [
  {
    name: 'overwritten by key, with an initial fact',
    isCompared: false,
    state: `relation cell(k: int, v: int) key (k)
      init cell(100, 1)
      cell(k, v) :+ put(_, _, k, v)
      cell(k, v) :+ cell(k, v), !put(_, _, k, _), !drop(_, _, k)`,
  },
  {
    name: 'removed by a column that is not the key',
    isCompared: false,
    state: `relation cell(k: int, v: int) key (k)
      cell(k, v) :+ put(_, _, k, v), !cell(k, _)
      cell(k, v) :+ cell(k, v), !drop(_, _, v)`,
  },
  {
    name: 'written under another key than the one that is removed',
    isCompared: false,
    state: `relation cell(k: int, v: int)
      cell(v, k) :+ put(_, _, k, v)
      cell(k, v) :+ cell(k, v), !put(_, _, k, v), !drop(_, _, k)`,
  },
  {
    name: 'a lattice that is derived in the tick of the command',
    isCompared: false,
    state: `relation cell(k: int, v: max<int>)
      cell(k, v) :- put(_, _, k, v)
      persist cell`,
  },
  {
    name: 'an aggregate in the key',
    isCompared: true,
    state: `relation cell(k: int, v: int)
      cell(k, max<v>) :+ put(_, _, k, v)
      cell(k, v) :+ cell(k, v), !drop(_, _, k)`,
  },
  {
    name: 'counted down without an event',
    isCompared: true,
    state: `relation cell(k: int, v: int)
      cell(k, v) :+ put(_, _, k, v)
      cell(k, v / 2) :+ cell(k, v), v > 2
      cell(k, v) :+ cell(k, v), v <= 2, !drop(_, _, k)`,
  },
  {
    name: 'counted down by an operation that could fault',
    isCompared: true,
    state: `relation cell(k: int, v: int)
      cell(k, v) :+ put(_, _, k, v)
      cell(k, v - 1) :+ cell(k, v), v > 5
      cell(k, v) :+ cell(k, v), v <= 5, !drop(_, _, k)`,
  },
];

const seed = 0;

test.each(shapes)(`$name (seed ${seed})`, ({ state, isCompared }) => {
  const program = programOf({ name: 'shape.ir', text: service(state) });
  const clauses = program.roles.flatMap((role) => role.clauses);
  const compares = clauses.some(
    ({ kind, head }) => kind === 'now' && head.relation === 'changed_cell',
  );
  expect(compares).toBe(isCompared);

  /** The live state at the checkpoint that each process has just taken. */
  const taken = new Map<string, readonly string[]>();
  const states = new Set<string>();
  const { stop } = simulate(program, {
    ...defaultSimulationOptions,
    seed,
    clients: 2,
    commands: 40,
    // Slow messages spread the commands over many checkpoints.
    rates: { ...defaultFaultRates, delayUs: 10_000 },
    onTick: ({ name, code }, machine) => {
      if (!name.startsWith('server')) return;
      // A relation that nothing derives is simplified away.
      const saved = code.names
        .map((each) => `saved_${each}`)
        .filter((each) => code.names.includes(each));
      const rows = (relation: string, first: number): readonly string[] =>
        machine
          .facts(code.names.indexOf(relation))
          .map((fact) => JSON.stringify(fact.slice(first)))
          .sort();
      const expected = taken.get(name);
      if (expected !== undefined) expect(saved.flatMap((each) => rows(each, 1))).toEqual(expected);
      taken.delete(name);
      if (rows('checkpoint', 0).length === 0) return;
      taken.set(
        name,
        saved.flatMap((each) => rows(each.slice('saved_'.length), 0)),
      );
      states.add(rows('cell', 0).join());
    },
  });
  expect(stop).toBe('done');
  expect(states.size).toBeGreaterThan(4);
});
