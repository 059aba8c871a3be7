/**
 * Tests the load generator on a fake clock: loops, timeouts, retries, duplicate replies and
 * recording.
 */
import { expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import type { Fact } from '../../../src/engine/exec/value.ts';
import { loadProgram } from '../../../src/language/syntax/load.ts';
import { LoadGenerator } from '../../../src/service/measure/load-generator.ts';
import { Recorder } from '../../../src/service/measure/recorder.ts';

const text = `
role client external
role server[2] {
  relation cell(k: int, v: string) key (k)
  cell(k, v) :+ put(_, _, k, v)
  cell(k, v) :+ cell(k, v), !put(_, _, k, _)
  done@c(id, "") :~ put(c, id, _, _)
  done@c(id, v) :~ get(c, id, k), cell(k, v)
}
channel put(c: client, id: int, k: int, v: string): client -> server
channel get(c: client, id: int, k: int): client -> server
channel done(id: int, v: string): server -> client
history store {
  write put(c, id, k, v) -> done(id, _) key k value v
  read get(c, id, k) -> done(id, v) key k value v
}
workload {
  issue put(me, id, key, bytes(8)) to server until done(id, _)
  issue get(me, id, key) to server until done(id, _)
  keys 4
}
`;

interface Sent {
  readonly client: number;
  readonly id: number;
  readonly member: number;
  readonly at: number;
  readonly channel?: string;
}

function setUp(
  options: {
    readonly retryMs?: number | null;
    readonly timeoutMs?: number;
    readonly text?: string;
    readonly drawNonce?: () => number;
  } = {},
): {
  readonly generator: LoadGenerator;
  readonly recorder: Recorder;
  readonly sent: Sent[];
  /** Advances the clock in steps of one millisecond. */
  readonly advance: (ms: number) => void;
  readonly answer: (sent: Sent | undefined, value?: string, node?: number) => void;
} {
  const loaded = loadProgram({ name: 'store.ir', text: options.text ?? text });
  if (loaded.kind === 'err') throw new Error(JSON.stringify(loaded.error));
  const { program } = loaded.value;
  const sent: Sent[] = [];
  const recorder = new Recorder(program);
  let now = 0;
  const generator = new LoadGenerator({
    program,
    members: () => 2,
    // Processes 0 and 1 belong to the same member.
    memberOf: (node) => (node < 2 ? 0 : 1),
    clients: 8,
    retryPolicy: { retryMs: options.retryMs ?? null, timeoutMs: options.timeoutMs ?? 10_000 },
    prng: Prng.fromSeed(1),
    now: () => now,
    drawNonce: options.drawNonce,
    send: (channel, member, fact) => {
      sent.push({ client: Number(fact[0]), id: Number(fact[1]), member, at: now, channel });
      return true;
    },
    recorder,
  });
  const advance = (ms: number): void => {
    for (let left = ms; left > 0; left--) {
      now += 1;
      generator.poll();
    }
  };
  const answer = (to: Sent | undefined, value = 'v', node = 0): void => {
    const fact: Fact = [to?.id ?? -1, value];
    generator.receive(to?.client ?? 0, 'done', fact, node);
  };
  return { generator, recorder, sent, advance, answer };
}

test('a closed loop keeps one command outstanding per client and measures latency from the send', () => {
  const { generator, sent, advance, answer } = setUp();
  generator.start({ kind: 'closed', clients: 3, commands: null });
  expect(sent.map(({ client }) => client)).toEqual([0, 1, 2]);
  advance(5);
  answer(sent[1]);
  expect(sent.map(({ client }) => client)).toEqual([0, 1, 2, 1]);
  expect(new Set(sent.map(({ id }) => id)).size).toBe(4);
  const { latency, totals, open } = generator.read();
  expect([Math.round(latency?.p50 ?? 0), totals.answered, totals.issued, open]).toEqual([
    5, 1, 4, 3,
  ]);
  expect(generator.read().latency).toBeNull();
  generator.pause();
  for (const each of sent) answer(each);
  expect(sent).toHaveLength(4);
  expect(generator.isDrained).toBe(true);
});

test('a larger population takes turns, without more commands outstanding', () => {
  const { generator, sent, answer } = setUp();
  generator.start({ kind: 'closed', clients: 3, population: 7, commands: null });
  for (let at = 0; at < 20; at++) {
    answer(sent[at]);
    expect(generator.read().open).toBe(3);
  }
  expect(new Set(sent.map(({ client }) => client))).toEqual(new Set([0, 1, 2, 3, 4, 5, 6]));
});

test('commands to any member are spread, and the others go to the target', () => {
  const spread = text.replace('key) to server', 'key) to any server');
  const { generator, sent, answer } = setUp({ text: spread });
  generator.start({ kind: 'closed', clients: 1, commands: 40 });
  for (const each of sent) answer(each);
  const members = (name: string): Set<number> =>
    new Set(sent.filter(({ channel }) => channel === name).map(({ member }) => member));
  expect([members('put'), members('get')]).toEqual([new Set([0]), new Set([0, 1])]);
});

test('a closed loop with a command limit ends by itself', () => {
  const { generator, sent, answer } = setUp();
  generator.start({ kind: 'closed', clients: 2, commands: 5 });
  for (let at = 0; at < 5; at++) answer(sent[at]);
  expect([sent.length, generator.isDrained]).toEqual([5, true]);
});

test('an unanswered request is retried at the next member and finally abandoned', () => {
  const { generator, recorder, sent, advance, answer } = setUp({ retryMs: 20, timeoutMs: 50 });
  generator.start({ kind: 'closed', clients: 1, commands: 1 });
  advance(41);
  expect(sent.map(({ id, member }) => [id, member])).toEqual([
    [0, 0],
    [0, 1],
    [0, 0],
  ]);
  advance(20);
  expect([generator.totals.retried, generator.totals.timedOut]).toEqual([2, 1]);
  // A reply after the timeout neither completes a command nor counts as an anomaly.
  answer(sent[0]);
  expect(generator.totals).toMatchObject({
    answered: 0,
    duplicated: 0,
    contradictory: 0,
    stray: 0,
  });
  expect(recorder.events.map(({ type }) => type)).toEqual(['invoke', 'info']);
});

test('an equal reply may be repeated, because clients cannot observe that', () => {
  const { generator, sent, answer } = setUp();
  generator.start({ kind: 'closed', clients: 1, commands: 2 });
  for (const value of ['v', 'v', 'w']) answer(sent[0], value, 0);
  expect(generator.totals).toMatchObject({ duplicated: 0, contradictory: 1 });
});

test('on a `bag` channel a member may reply once per attempt', () => {
  const bag = text.replace('server -> client', 'server -> client bag');
  const { generator, sent, answer } = setUp({ text: bag });
  generator.start({ kind: 'closed', clients: 1, commands: 2 });
  answer(sent[0], 'v', 0);
  // The other member replies too, as replicas do.
  answer(sent[0], 'v', 2);
  expect(generator.totals.duplicated).toBe(0);
  // A second process of the first member replies, so that member executed the command twice.
  answer(sent[0], 'v', 1);
  expect(generator.totals).toMatchObject({ answered: 1, duplicated: 1, contradictory: 0 });
  answer(sent[0], 'w', 3);
  expect(generator.totals).toMatchObject({ duplicated: 2, contradictory: 1, stray: 0 });
  answer({ client: 0, id: 99, member: 0, at: 0 });
  expect(generator.totals.stray).toBe(1);
});

test("the history records invocations and responses in the linearizability checker's format", () => {
  const { generator, recorder, sent, advance, answer } = setUp();
  generator.start({ kind: 'closed', clients: 1, commands: 12 });
  for (let at = 0; at < 12; at++) {
    advance(1);
    answer(sent[at], 'seen');
  }
  const { events } = recorder;
  expect(events).toHaveLength(24);
  const reads = events.filter(({ f }) => f === 'read');
  const writes = events.filter(({ f }) => f === 'write');
  expect(reads.slice(0, 2)).toEqual([
    expect.objectContaining({ process: 0, type: 'invoke', value: null }),
    expect.objectContaining({ process: 0, type: 'ok', value: 'seen' }),
  ]);
  expect(writes[0]?.value).toMatch(/^v\d+\.*$/);
  expect(writes[1]).toMatchObject({ type: 'ok', value: writes[0]?.value, key: writes[0]?.key });
  expect(events.map(({ time }) => time)).toEqual(
    [...events.map(({ time }) => time)].sort((a, b) => a - b),
  );
});

test('an audit reads every key once', () => {
  const { generator, recorder, sent, answer } = setUp();
  generator.start({ kind: 'audit' });
  for (const each of sent) answer(each, '');
  const { events } = recorder;
  const read = events.filter(
    ({ type, f, value }) => type === 'ok' && f === 'read' && value === null,
  );
  expect(read.map(({ key }) => key)).toEqual(['0', '1', '2', '3']);
  expect(generator.isDrained).toBe(true);
});

test('a retried read may return a newer value, but the replies to a write must agree', () => {
  const { generator, sent, advance, answer } = setUp({ retryMs: 20 });
  generator.start({ kind: 'closed', clients: 8, commands: null });
  let writes = 0;
  for (let round = 0; round < 8; round++) {
    advance(21);
    const open = new Map(sent.splice(0).map((each) => [each.client, each]));
    for (const each of open.values()) {
      answer(each, 'v', 0);
      answer(each, 'w', 2);
      writes += each.channel === 'put' ? 1 : 0;
    }
  }
  expect(generator.totals).toMatchObject({ answered: 64, contradictory: writes });
  expect(Math.min(writes, 64 - writes)).toBeGreaterThan(10);
});

const withSessions = text
  .replace(
    'role server[2] {',
    'role server[2] {\n  session_opened@c(id, 0, 0) :~ session_open(c, id)\n  session_error@c(id, "") :~ put(c, id, _, _)',
  )
  .concat(`
channel session_open(c: client, id: int): client -> server
channel session_opened(id: int, first: int, count: int): server -> client
channel session_error(id: int, reason: string): server -> client`);

function withSession() {
  let nonce = 70;
  const load = setUp({ text: withSessions, retryMs: 100, drawNonce: () => ++nonce });
  const taken = () =>
    load.sent.splice(0).map(({ channel, client, id, member }) => {
      return channel === 'session_open' ? `open ${id} at ${member}` : `${client} ${id}`;
    });
  return { ...load, taken };
}

test('commands wait for a block of request ids, and never leave the blocks', () => {
  const { generator, advance, taken } = withSession();
  generator.start({ kind: 'closed', clients: 2, commands: null });
  advance(100);
  generator.receive(0, 'session_opened', [5, 100, 2], 0);
  expect(taken()).toEqual(['open 71 at 0', 'open 71 at 1']);
  generator.receive(0, 'session_opened', [71, 500, 2], 0);
  expect(taken()).toEqual(['0 500', 'open 72 at 0', '1 501']);
  generator.receive(1, 'done', [501, ''], 0);
  expect(taken()).toEqual([]);
  generator.receive(0, 'session_opened', [72, 900, 100], 0);
  expect(taken()).toEqual(['1 900']);
  expect(generator.totals).toMatchObject({ issued: 3, answered: 1, stray: 0 });
});

test('a load drains if no session can be opened', () => {
  const { generator, advance } = withSession();
  generator.start({ kind: 'closed', clients: 1, commands: 1 });
  advance(10_000);
  expect(generator.isDrained).toBe(false);
  advance(1);
  expect([generator.isDrained, generator.totals.timedOut]).toEqual([true, 1]);
});

test('`session_error` ends a command, and is no contradiction if it answers a late copy', () => {
  const { generator, recorder, taken } = withSession();
  generator.start({ kind: 'closed', clients: 1, commands: null });
  generator.receive(0, 'session_opened', [71, 500, 100], 0);
  generator.receive(0, 'done', [500, ''], 0);
  generator.receive(0, 'session_error', [500, 'expired'], 0);
  generator.receive(0, 'session_error', [501, 'fault'], 0);
  generator.receive(0, 'session_error', [502, 'expired'], 0);
  generator.receive(0, 'done', [502, ''], 0);
  expect(taken()).toEqual(['open 71 at 0', '0 500', '0 501', '0 502', 'open 72 at 0']);
  expect(generator.totals).toMatchObject({ answered: 1, fault: 1, expired: 1, contradictory: 0 });
  const ends = recorder.events.filter(({ type }) => type !== 'invoke');
  expect(ends.map(({ type }) => type)).toEqual(['ok', 'fail', 'info']);
  // A command that faulted must never take effect.
  generator.receive(0, 'done', [501, ''], 0);
  expect(generator.totals.contradictory).toBe(1);
});
