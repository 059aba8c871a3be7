/** A command that takes a `sum` out of range changes nothing. Every other total is exact. */

import { expect, test } from 'vitest';
import { defaultSimulationOptions, simulate } from '../../../src/engine/sim/simulate.ts';
import { programOf } from '../../support/protocols.ts';

const max = Number.MAX_SAFE_INTEGER;
/** These take the total to both ends of the range, and try three times to go beyond. */
const amounts = [max, 1, -max, -max, -1, 1, max - 1, 2 ** 26, max, -(2 ** 26)];

/** The first sum reads state, and so needs the undo log. The second is found by the trial. */
const sums = {
  'over the state': `
    entry(id, x) :- amount(_, id, x)
    persist entry
    total(sum<x, id> default 0 over known(), count<id> default 0 over known()) :- entry(id, x)
    balance@c(id, t, n) :~ amount(c, id, _), total(t, n)`,
  'in a reply': `
    entry(id, x) :- amount(_, id, x)
    persist entry
    balance@c(id, sum<x, i>, count<i>) :~ amount(c, id, _), entry(i, x)`,
};

const text = (clauses: string): string => `
role client external
role ledger sequential replicated by paxos {
  relation known()
  relation entry(id: int, x: int)
  init known()
  persist known
  amount(c, id, get([${amounts.join(', ')}], id % ${amounts.length}, 0)) :- add(c, id)
  ${clauses}
}
channel add(c: client, id: int): client -> ledger once
channel balance(id: int, total: int, entries: int): ledger -> client
workload {
  issue add(me, id) to ledger until balance(id, _, _)
}`;

const seed = 0;

test.each(Object.entries(sums))(`a sum %s (seed ${seed})`, (_, clauses) => {
  const program = programOf({ name: 'ledger.ir', text: text(clauses) });
  const options = { ...defaultSimulationOptions, seed, clients: 1, commands: 20 };
  const { history, stop } = simulate(program, options);
  expect(stop).toBe('done');

  const expected = new Map<unknown, readonly unknown[]>();
  const totals: bigint[] = [];
  for (const { kind, channel, fact } of history) {
    if (kind !== 'send') expect([channel, ...fact]).toEqual(expected.get(fact[0]));
    if (kind !== 'send' || expected.has(fact[1])) continue;
    const [, id = 0] = fact.map(Number);
    const total = (totals.at(-1) ?? 0n) + BigInt(amounts[id % amounts.length] ?? 0);
    if (total > max || total < -max) expected.set(id, ['session_error', id, 'fault']);
    else expected.set(id, ['balance', id, Number(total), totals.push(total)]);
  }
  expect(expected.size - totals.length).toBe(6);
  expect(totals).toEqual(expect.arrayContaining([BigInt(max), BigInt(-max)]));
});
