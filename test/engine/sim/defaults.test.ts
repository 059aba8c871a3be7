import { expect, test } from 'vitest';
import { defaultSimulationOptions, simulate } from '../../../src/engine/sim/simulate.ts';
import { load } from '../verify/support.ts';

test.each(['', 'sequential replicated by paxos'])(
  'the least default counts in a role %s',
  (kind) => {
    const program = load(`
    role client external
    role server ${kind} {
      d(c, id, 2) :- ask(c, id)
      d(c, id, 1) :- ask(c, id)
      d(c, id, 3) :- ask(c, id)
      done@c(id, max<id> default v over d(c, id, v)) :~ ask(c, id), id < 0
    }
    channel ask(c: client, id: int): client -> server
    channel done(id: int, v: int): server -> client
    workload { issue ask(me, id) to server until done(id, _) retry 300 }
  `);
    const { history } = simulate(program, { ...defaultSimulationOptions, faults: [], commands: 3 });
    const replies = history.filter(({ channel }) => channel === 'done');
    expect(new Set(replies.map(({ fact }) => fact[1]))).toEqual(new Set([1]));
  },
);
