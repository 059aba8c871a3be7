/** The order of execution as a witness of linearizability. */
import { expect, test } from 'vitest';
import { defaultSimulationOptions, simulate } from '../../../src/engine/sim/simulate.ts';
import { checkSimulatedHistory } from '../../../src/engine/verify/random/observed-history.ts';
import { loadProgram } from '../../../src/language/syntax/load.ts';
import { readImport } from '../../support/protocols.ts';

/** Only a rare read shows the order of the writes before it. */
const text = `
  role client external
  role mixer sequential replicated by raft {
    durable relation digest(n: int)
    init digest(1)
    digest((31 * n + id) % 1000003) :+ mix(_, id), digest(n)
    digest(n) :+ digest(n), !mix(_, _)
    mixed@c(id) :~ mix(c, id)
    seen@c(id, n) :~ look(c, id), digest(n)
  }
  channel mix(c: client, id: int): client -> mixer once
  channel look(c: client, id: int): client -> mixer
  channel mixed(id: int): mixer -> client
  channel seen(id: int, n: int): mixer -> client
  workload {
    issue mix(me, id) to mixer until mixed(id) weight 20
    issue look(me, id) to mixer until seen(id, _)
    retry 500
  }`;
const loaded = loadProgram({ name: 'mixer.ir', text }, { readImport });
if (loaded.kind === 'err') throw new Error(loaded.error[0]?.message);
const { program } = loaded.value;
const runOf = (clients: number, commands: number) =>
  simulate(program, { ...defaultSimulationOptions, clients, commands, faults: ['reorder'] });
const kindOf = (run: ReturnType<typeof runOf>) => checkSimulatedHistory(program, run, {})?.kind;

test('it decides a history that the search does not', () => {
  const run = runOf(8, 300);
  expect(kindOf(run)).toBe('linearizable');
  expect(kindOf({ ...run, executed: [] })).toBe('unknown');
});

test('it is not trusted', () => {
  const run = runOf(1, 80);
  expect(kindOf({ ...run, executed: run.executed.toReversed() })).toBe('linearizable');
  const wrongReplies = run.history.map((each) =>
    each.channel === 'seen' ? { ...each, fact: each.fact.with(1, -1) } : each,
  );
  expect(kindOf({ ...run, history: wrongReplies })).toBe('violated');
  const backwards = run.history.toSorted((a, b) => (b.command ?? 0) - (a.command ?? 0));
  expect(kindOf({ ...run, history: backwards })).toBe('violated');
});
