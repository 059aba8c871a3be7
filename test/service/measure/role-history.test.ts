/** Checks the histories of the load generator with a sequential role as the model. */
import { describe, expect, test } from 'vitest';
import { at } from '../../../src/base/assert.ts';
import { Prng } from '../../../src/base/prng.ts';
import type { Fact, Value } from '../../../src/engine/exec/value.ts';
import { withFewerKeys } from '../../../src/engine/sim/workload.ts';
import { checkLinearizable } from '../../../src/engine/verify/history/linearizability.ts';
import { roleModelOf } from '../../../src/engine/verify/history/role-model.ts';
import { checkRoleHistory } from '../../../src/service/measure/history-check.ts';
import { LoadGenerator } from '../../../src/service/measure/load-generator.ts';
import type { HistoryVerdict } from '../../../src/service/measure/load-protocol.ts';
import { CallRecorder } from '../../../src/service/measure/recorder.ts';
import { loadService } from '../../support/services.ts';
import { soak } from '../../support/tiers.ts';

type Reply = readonly [channel: string, ...columns: Value[]];

/** Executes a request, given without its client and id. The reply lacks its id too. */
type Server = (channel: string, columns: Fact) => Reply;

interface Load {
  readonly clients?: number;
  readonly commands?: number;
  readonly keys?: number;
  readonly callsMax?: number;
  readonly seed?: number;
}

const programs = {
  counter: loadService('counter', '').program,
  accounts: loadService('accounts', '').program,
  store: loadService('store', '').program,
};

type Service = keyof typeof programs;

/** Runs the workload. Requests and replies each overtake up to a tenth of the clients. */
function record(name: Service, server: Server, load: Load) {
  const { clients = 8, commands = 400, keys = 3, callsMax = commands, seed = 1 } = load;
  const program = withFewerKeys(programs[name], keys);
  const model = roleModelOf(program);
  if (model?.kind !== 'ok') throw new Error(`${name} has no model`);
  const recorder = new CallRecorder(model.value, callsMax);
  const prng = Prng.fromSeed(seed);
  const requests: (() => void)[] = [];
  const replies: (() => void)[] = [];
  const generator = new LoadGenerator({
    program,
    members: () => 2,
    memberOf: () => 0,
    clients,
    retryPolicy: { retryMs: null, timeoutMs: 1 },
    prng: prng.split(),
    now: () => 0,
    send: (channel, _, fact) => {
      requests.push(() => {
        const [reply, ...columns] = server(channel, fact.slice(2));
        replies.push(() => generator.receive(Number(fact[0]), reply, [at(fact, 1), ...columns], 0));
      });
      return true;
    },
    recorder,
  });
  generator.start({ kind: 'closed', clients, commands });
  while (!generator.isDrained) {
    const queue =
      prng.below(requests.length + replies.length) < requests.length ? requests : replies;
    const [next] = queue.splice(
      prng.below(Math.min(queue.length, 3 + Math.floor(clients / 10))),
      1,
    );
    next?.();
  }
  return { calls: recorder.calls, verdict: checkRoleHistory(recorder, generator.totals, {}) };
}

function verdictOn(name: Service, server: Server, load: Load = {}): HistoryVerdict {
  return record(name, server, load).verdict;
}

/** Each server has its bug, if any, at the requests for which `isWrong` holds. */
const servers = {
  /** The bug: the counter does not advance. */
  counter: (isWrong: () => boolean): Server => {
    let next = 0;
    return () => ['ticket', isWrong() ? next : next++];
  },
  /** The bug: a deposit is counted twice. */
  accounts: (isWrong: () => boolean): Server => {
    const balances = new Map<Value | undefined, number>();
    return (channel, [account, amount]) => {
      const balance = balances.get(account) ?? 0;
      const copies = channel === 'deposit' && isWrong() ? 2 : 1;
      const change = Number(amount) * (channel === 'withdraw' ? -1 : copies);
      const isAccepted = change !== 0 && balance + change >= 0;
      if (isAccepted) balances.set(account, balance + change);
      return ['outcome', isAccepted];
    };
  },
  /** The bug: a write is acknowledged but lost. */
  store: (isWrong: () => boolean): Server => {
    const cells = new Map<Value | undefined, Value | undefined>();
    return (channel, [key, value]) => {
      if (channel === 'get') return ['value', cells.get(key) !== undefined, cells.get(key) ?? ''];
      if (!isWrong()) cells.set(key, value);
      return ['done'];
    };
  },
};

const never = (): boolean => false;

function every(period: number): () => boolean {
  let count = 0;
  return () => ++count % period === 0;
}

describe.each(['counter', 'accounts', 'store'] as const)('%s, seed 1', (name) => {
  test('the history of a correct server is linearizable', () => {
    const verdict = verdictOn(name, servers[name](never));
    expect(verdict).toMatchObject({ verdict: 'linearizable', object: 'role', commands: 400 });
  });

  test('a bug in one of three updates is found', () => {
    const { verdict, problem } = verdictOn(name, servers[name](every(3)));
    expect(verdict).toBe('violated');
    expect(problem).toMatch(name === 'counter' ? /^no order of the commands makes/ : /on key \d/);
  });
});

test('the store as the model agrees with the checker of registers', () => {
  const verdicts = new Set<string>();
  for (let seed = 0; seed < 30; seed++) {
    const { calls, verdict } = record('store', servers.store(every(5)), { commands: 100, seed });
    const operations = calls.map(({ client, request, reply, invoked, returned }) => {
      const [, , key, written] = request.fact;
      const isRead = request.channel === 'get';
      const value = isRead && reply !== 'fault' ? reply?.fact[2] : written;
      const access = { f: isRead ? 'read' : 'write', key: String(key) } as const;
      return { ...access, value: value ? String(value) : null, process: client, invoked, returned };
    });
    expect(verdict.verdict, `seed ${seed}`).toBe(checkLinearizable(operations).kind);
    verdicts.add(verdict.verdict);
  }
  expect(verdicts).toEqual(new Set(['linearizable', 'violated']));
});

test('a store with 40 concurrent commands on each key is decided', () => {
  const load = { clients: 400, commands: 4000, keys: 10 };
  expect(verdictOn('store', servers.store(never), load).verdict).toBe('linearizable');
});

test('a counter with 1,000 concurrent commands is decided', soak, () => {
  const load = { clients: 1000, commands: 3000 };
  expect(verdictOn('counter', servers.counter(never), load).verdict).toBe('linearizable');
});

test('a history that is cut off stays linearizable', () => {
  const { verdict, commands } = verdictOn('counter', servers.counter(never), { callsMax: 100 });
  expect(verdict).toBe('linearizable');
  expect(commands).toBe(100 - 8 + 1);
});

/** A counter that rejects every tenth request, after it has taken effect or not. */
function rejecting(reason: string, takesEffect: boolean): Server {
  const counter = servers.counter(never);
  const isRejected = every(10);
  return (channel, columns) => {
    if (!isRejected()) return counter(channel, columns);
    if (takesEffect) counter(channel, columns);
    return ['session_error', reason];
  };
}

test.each([true, false])('an expired request may have taken effect: %s', (takesEffect) => {
  const verdict = verdictOn('counter', rejecting('expired', takesEffect), { commands: 60 });
  expect(verdict).toMatchObject({ verdict: 'linearizable', commands: 54, lost: 0 });
});

test('a fault is reported only for a command on which the role faults', () => {
  const { verdict, problem } = verdictOn('counter', rejecting('fault', false));
  expect(verdict).toBe('violated');
  expect(problem).toContain('with a fault');
});
