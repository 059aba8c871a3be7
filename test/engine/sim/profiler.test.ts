/** Load profiles of the shipped protocols and of small programs. */

import { expect, test } from 'vitest';
import { sum } from '../../../src/base/collections.ts';
import {
  defaultLoadOptions,
  type LoadOptions,
  measureLoad,
} from '../../../src/engine/sim/profile/profiler.ts';
import type { LoadProfile, RoleLoad } from '../../../src/language/plan/load-profile.ts';
import { shippedSource } from '../../support/protocols.ts';
import { programOf } from '../exec/role-runner.ts';

function profileOf(text: string, options: Partial<LoadOptions> = {}): LoadProfile {
  const measured = measureLoad(programOf(text), {
    ...defaultLoadOptions,
    commands: 20,
    ...options,
  });
  if (measured.kind === 'err') throw new Error(measured.error.message);
  return measured.value;
}

function shipped(name: string): string {
  return shippedSource(name).text;
}

function roleIn(profile: LoadProfile, role: string): RoleLoad | undefined {
  return profile.roles.find((each) => each.role === role);
}

test('a voting command sends three requests and is answered after three votes', () => {
  const profile = profileOf(shipped('voting'));
  expect(profile).toMatchObject({ commands: 20, answered: 20 });
  expect(roleIn(profile, 'leader')).toEqual({
    role: 'leader',
    process: 'leader',
    received: { req: { messages: 1, bytes: 36 }, vote: { messages: 3, bytes: 132 } },
    sent: { 'leader.1': { messages: 3, bytes: 108 }, 'leader.6': { messages: 1, bytes: 28 } },
    derived: { 'leader.2': 3, 'leader.3': 2, 'leader.4': 3, 'leader.5': 1 },
    syncs: 0,
  });
  expect(roleIn(profile, 'participant')?.received).toEqual({ ask: { messages: 1, bytes: 36 } });
  expect(profile.path).toEqual({
    hops: 4,
    flushes: 0,
    channels: ['req', 'ask', 'vote', 'reply'],
    processes: ['leader', 'participant:2', 'leader'],
  });
});

test('the profile is deterministic and independent of the warm-up length', () => {
  const text = shipped('voting');
  const roles = profileOf(text).roles;
  expect(profileOf(text).roles).toEqual(roles);
  expect(profileOf(text, { warmup: 40, commands: 30 }).roles).toEqual(roles);
});

test.each([0, 1, 2])(
  'a profile has the declared mix, and its reads find values (seed %i)',
  (seed) => {
    const text = shipped('kvs').replace('bytes(16)', 'bytes(1000)');
    const { received = {}, sent = {} } =
      roleIn(profileOf(text, { seed, commands: 60 }), 'server') ?? {};
    const { put } = received;
    expect(Math.abs((put?.messages ?? 0) - 0.5)).toBeLessThan(0.02);
    // Half of the commands are gets, and over 60 % of them return a value.
    expect(sum(Object.values(sent).map(({ bytes }) => bytes))).toBeGreaterThan(300);
  },
);

test('flushes are counted, and those that a command waits for are on its critical path', () => {
  const profile = profileOf(shipped('2pc'));
  expect(roleIn(profile, 'coordinator')?.syncs).toBe(2);
  expect(roleIn(profile, 'participant')?.syncs).toBe(2);
  expect(profile.path?.hops).toBe(6);
  expect(profile.path?.flushes).toBe(3);
});

test('the profile has the value distribution of each channel column', () => {
  const { keys } = profileOf(shipped('voting'), { commands: 32 });
  const { req } = keys;
  const [client, id] = req ?? [];
  expect(id).toEqual({ distinct: 32, late: 16, heaviest: 1 / 32 });
  expect(client?.distinct).toBe(16);
});

test('counting starts after a leader is elected and the clients have found it', () => {
  const profile = profileOf(shipped('paxos'), { commands: 10 });
  expect(profile.answered).toBe(10);
  expect(profile.path?.hops).toBe(5);
  const acceptor = roleIn(profile, 'acceptor');
  const messages = Object.values(acceptor?.received ?? {}).reduce(
    (sum, flow) => sum + flow.messages,
    0,
  );
  expect(messages).toBeGreaterThanOrEqual(1);
  expect(messages).toBeLessThan(1.5);
});

test('the counted commands do not depend on the number of members', () => {
  const store = (members: number): RoleLoad['received'] | undefined => {
    const text = `
role client external
role store[${members}] { relation none()
  wrote@c(id) :~ put(c, id)
  read@c(id) :~ get(c, id) }
channel put(c: client, id: int): client -> store
channel get(c: client, id: int): client -> store
channel wrote(id: int): store -> client
channel read(id: int): store -> client
workload { issue put(me, id) to store until wrote(id)
  issue get(me, id) to store until read(id) }
`;
    return roleIn(profileOf(text), 'store')?.received;
  };
  expect(store(2)).toEqual(store(1));
  expect(store(3)).toEqual(store(1));
});

const stalls = `
role client external
role server { relation got(c: client, id: int)
  got(c, id) :- ask(c, id) }
channel ask(c: client, id: int): client -> server
channel answer(id: int): server -> client
workload { issue ask(me, id) to server until answer(id) clients 1 }
`;

test('a program that never answers has no answered commands and no critical path', () => {
  expect(profileOf(stalls)).toMatchObject({ commands: 20, answered: 0, path: null });
});

test('a runtime fault is returned as an error', () => {
  const text = stalls.replace('got(c, id) :- ask(c, id)', 'got(c, 1 / id) :- ask(c, id)');
  const measured = measureLoad(programOf(text), defaultLoadOptions);
  expect(measured).toMatchObject({ kind: 'err', error: { kind: 'expression', node: 'server' } });
});

test('the load of a timer follows from its period and the nominal command rate', () => {
  const beating = `
role client external
role a { timer beat every 10
  hb@b(1) :~ beat(), other(b)
  answer@c(id) :~ ask(c, id) }
role other { relation seen(x: int)
  seen(x) :- hb(x) }
channel ask(c: client, id: int): client -> a
channel answer(id: int): a -> client
channel hb(x: int): a -> other
workload { issue ask(me, id) to a until answer(id) clients 1 }
`;
  const at = (nominalRate: number): number | undefined => {
    const { hb } =
      roleIn(profileOf(beating, { nominalRate, commands: 100 }), 'other')?.received ?? {};
    return hb?.messages;
  };
  expect(at(1000)).toBeCloseTo(0.1, 1);
  expect(at(100)).toBeCloseTo(1, 1);
});

test('a run that spends its work budget still counts ticks, with fewer clients', () => {
  const profileWith = (workMax: number) => {
    const limits = { ...defaultLoadOptions.limits, workMax };
    const found = measureLoad(programOf(shipped('voting')), {
      ...defaultLoadOptions,
      saturates: true,
      limits,
    });
    if (found.kind === 'err') throw new Error('voting.ir faults');
    const { leader } = found.value.saturation?.ticks ?? {};
    return { leftOut: found.value.commandsLeftOut, ticks: leader };
  };
  const [whole, partial] = [profileWith(1_000_000), profileWith(500)];
  expect([whole.leftOut, partial.leftOut > 0]).toEqual([0, true]);
  expect(partial.ticks?.blocks).toBeGreaterThan(0);
  expect(partial.ticks?.batches).toBeGreaterThan(whole.ticks?.batches ?? 1);
});

test('only messages to processes count as a sign of a livelock', () => {
  // A command takes a request, three questions and three votes, and then a reply to the client.
  const within = (messagesMax: number) => () =>
    profileOf(shipped('voting'), { limits: { ...defaultLoadOptions.limits, messagesMax } });
  expect(within(7)).not.toThrow();
  expect(within(6)).toThrow('more than 6 messages');
});
