/** The simulator and the model checker go on after a replicated role has rejected a command. */
import { describe, expect, test } from 'vitest';
import { defaultSimulationOptions, simulate } from '../../../src/engine/sim/simulate.ts';
import { defaultVerifyOptions, verify } from '../../../src/engine/verify/verify.ts';
import type { Checked } from '../../../src/language/syntax/load.ts';
import { checkedOf, readImport } from '../../support/protocols.ts';
import { withTemplateChange } from '../../support/services.ts';
import { soak } from '../../support/tiers.ts';
import { valueIn, watch } from '../provenance/support.ts';

/** The role counts its commands. The clauses make those with k = 0 fault. */
function counter(clauses: string, read = readImport): Checked {
  const text = `
    lattice Same(a: int, b: int) = if a == b then a else a / 0
    role client external
    role counter sequential replicated by paxos {
      relation total(n: int) key ()
      init total(0)
      total(n + 1) :+ total(n), add(_, _, _)
      total(n) :+ total(n), !add(_, _, _)
      before@c(id, n) :~ add(c, id, _), total(n)
      ${clauses}
    }
    channel add(c: client, id: int, k: int): client -> counter once
    channel before(id: int, n: int): counter -> client
    workload {
      issue add(me, id, below(3)) to counter until before(id, _)
      retry 300
    }`;
  return checkedOf({ name: 'counter.ir', text }, { readImport: read });
}

const later = 'soon(k) :+ add(_, _, k)  later(k) :+ soon(k)';
const cell = 'relation cell(k: int, v: Same)  init cell(0, 0)  persist cell';
const faults = {
  'a division': 'share(6 / k) :- add(_, _, k)',
  'a late division': `${later}  share(6 / k) :- later(k)`,
  'a merge': `${cell}  cell(k, 1) :+ add(_, _, k)`,
  'a late merge': `${cell}  ${later}  cell(k, 1) :+ later(k)`,
};

const seed = 0;

/** Only scheduled runs, so that nothing but the comparison with the specification can fail. */
const compare = ({ specification, program }: Checked) =>
  verify(specification, program, {
    ...defaultVerifyOptions,
    scope: null,
    seeds: 0,
    comparedSeeds: 2,
  });

describe.each(Object.entries(faults))(`after a fault in %s (seed ${seed})`, (_, clauses) => {
  test.each(['specification', 'program'] as const)('the %s has changed nothing', (which) => {
    const totals = new Set<unknown>();
    const commands = 30;
    const result = simulate(counter(clauses)[which], {
      ...defaultSimulationOptions,
      seed,
      commands,
      onTick: (_, { sent }) => {
        for (const { channel, fact } of sent) if (channel === 'before') totals.add(fact[1]);
      },
    });
    const rejected = result.rejected.fault;
    expect(result.fault).toBeNull();
    expect(result.commandFaults[0]?.message).toMatch(/by zero.*rejected/);
    expect(rejected).toBeGreaterThan(0);
    expect(totals).toEqual(new Set(Array(commands - rejected).keys()));
  });

  test('the replicas have only histories of the specification', soak, () => {
    const { counterexample, random } = compare(counter(clauses));
    expect(counterexample?.history).toBeUndefined();
    expect(random).toMatchObject({ originalFails: 0, comparedUnknown: 0 });
    expect(random?.comparedCommandsMax).toBeGreaterThan(3);
  });
});

test('a rejection has a cause even if no clause is to blame', () => {
  // The host blames only clauses that write to memory, and this replica merges on its disk.
  const text = `
    lattice Same(a: int, b: int) = if a == b then a else a / 0
    role client external
    role replica sequential {
      relation replica_rejected(slot: int)
      relation replica_next(slot: int)
      relation replica_executed(slot: int)
      relation replica_serving()
      relation replica_restore()
      init replica_rejected(-1)
      init replica_next(0)
      persist replica_next
      durable relation cell(v: Same)
      init cell(0)
      persist cell
      cell(1) :+ add(_, _), !replica_rejected(0)
      done@c(id) :~ add(c, id), cell(_)
    }
    channel add(c: client, id: int): client -> replica
    channel done(id: int): replica -> client
    workload { issue add(me, id) to replica until done(id) }`;
  const { program } = checkedOf({ name: 'replica.ir', text });
  const { fault, commandFaults } = simulate(program, { ...defaultSimulationOptions, commands: 1 });
  expect(fault).toBeNull();
  expect(commandFaults).toMatchObject([
    { clause: null, message: 'division by zero, so the command was rejected' },
  ]);
});

test('the explanation of a rejection names the failed merge', async () => {
  const run = await watch(counter(faults['a late merge']), { seed, commands: 8 });
  const { steps } = valueIn(run.why('session_error(_, "fault")'));
  expect(steps.find(({ kind }) => kind === 'rejected')?.note).toContain('division by zero');
});

test('the comparison refutes an undo log that keeps the new facts', soak, () => {
  const mutant = withTemplateChange('undo', 'drops(x) :- faulty(), isNew(x)', '');
  const { verdict, counterexample } = compare(counter(faults['a late division'], mutant));
  expect(verdict).toBe('violated');
  expect(counterexample?.history.join()).toContain('"fault"');
});
