/**
 * Refinement checking with inexact state sets, where one witness run stands in for all states of
 * the original.
 */
import { expect, test } from 'vitest';
import { checkPlan, commandSet } from './support.ts';

/** Sends `early` when the echo of an `ask` returns. `unless` adds conditions to that clause. */
const program = (unless: string): string => `
  role client external
  role server {
    relation done(c: client)
    done(c) :+ tell(c)
    persist done
    told@c() :~ tell(c)
    asked@c() :~ ask(c)
    ping@e(c) :~ ask(c), echo(e)
    early@c() :~ pong(c)${unless}
  }
  role echo {
    pong@s(c) :~ ping(c), server(s)
  }
  channel tell(c: client): client -> server
  channel ask(c: client): client -> server
  channel told(): server -> client
  channel asked(): server -> client
  channel early(): server -> client
  channel ping(c: client): server -> echo
  channel pong(c: client): echo -> server
  workload {
    issue ask(me) to server until asked()
    issue tell(me) to server until told()
    clients 2
  }`;

const orders = [[commandSet('0: ask(0)', '1: tell(1)')], [commandSet('1: tell(1)', '0: ask(0)')]];

test.each([
  ['all', 5_000, 5_000, 'violated'],
  ['none', 5_000, 5_000, 'violated'],
  ['all', 0, 0, 'unknown'],
  ['none', 0, 0, 'unknown'],
  ['all', 0, 5_000, 'violated'],
  ['none', 0, 5_000, 'violated'],
] as const)(
  'histories that share a witness state stay distinct (reductions %s, limits %i and %i)',
  (reductions, statesPerEventMax, statesUnsureMax, verdict) => {
    const faults = { losses: 0, duplicates: 0, crashes: 0 };
    const scope = { ...faults, reductions, statesPerEventMax, statesUnsureMax };
    const right = program(', !done(_), !tell(_)');
    for (const commandSets of orders) {
      expect(checkPlan(right, right, commandSets, scope).verdict).toBe('refines');
      expect(checkPlan(right, program(''), commandSets, scope).verdict).toBe(verdict);
    }
  },
);
