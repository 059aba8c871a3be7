/**
 * The attacks of docs/explanations/testing.md#fault-injection, against nodes of both engines that
 * run on their own, with the credentials of `optimize credentials`.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import {
  cpSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import { requestBytesMax } from '../../../src/engine/exec/message-limits.ts';
import { wireTopology } from '../../../src/engine/exec/topology.ts';
import type { Fact } from '../../../src/engine/exec/value.ts';
import { ByteWriter } from '../../../src/service/wire/byte-writer.ts';
import { FrameReader } from '../../../src/service/wire/frame-reader.ts';
import { CHANNEL_0, PROTOCOL_VERSION, TAG } from '../../../src/service/wire/handshake.ts';
import { type Credentials, readCredentials } from '../../../src/service/wire/identity.ts';
import { printPeers } from '../../../src/service/wire/peers.ts';
import { planHash } from '../../../src/service/wire/plan-hash.ts';
import { programCodecs, writeMessage } from '../../../src/service/wire/program-codecs.ts';
import { dialer, insecure, type Listener, listenAt } from '../../../src/service/wire/sockets.ts';
import { type Address, printAddress } from '../../../src/service/wire/stream.ts';
import { compiledPath } from '../../support/compiled.ts';
import { integration, soak } from '../../support/tiers.ts';
import { freshFolder, run } from '../../tools/cli/support.ts';
import { binaryOf } from '../dfir/support/binaries.ts';
import { pause } from './faults/fault-cluster.ts';
import { programOf } from './support/values.ts';

/** The leader sends each value on eight times over, so a permitted request exceeds a frame. */
const text = `
role client external
role leader {
  out@r(c, id, 100 / n, (v, v, v, v, v, v, v, v)) :~ put(c, id, n, v), replica(r)
}
role replica {
  durable relation latest(id: int)
  latest(id) :+ out(_, id, _, _)
  answer@c(id, share) :~ out(c, id, share, _)
}
channel put(c: client, id: int, n: int, v: string): client -> leader
channel out(c: client, id: int, share: int,
  v: (string, string, string, string, string, string, string, string)): leader -> replica reliable
channel answer(id: int, share: int): replica -> client
`;
const program = programOf(text, 'relay');
const codecs = programCodecs(wireTopology(program, {}));

type Name = 'leader' | 'replica';
const peers = new Map<Name, { address: Address; metrics: Address }>();
const processes = new Map<Name, { child: ChildProcess; log: string }>();
const entryOf = (name: Name) => defined(peers.get(name), 'a node');
/** The compiled engine under test, or null for `optimize node`. */
let binary: string | null = null;

function startNode(name: Name, ...flags: readonly string[]): Promise<number | null> {
  const argv = ['--name', name, '--peers', 'peers.json', '--folder', name, ...flags];
  const child =
    binary === null
      ? spawn(process.execPath, [
          compiledPath('src/tools/cli/main.ts'),
          'node',
          'relay.ir',
          ...argv,
        ])
      : spawn(binary, argv);
  const started = { child, log: '' };
  processes.set(name, started);
  child.stderr.on('data', (data) => {
    started.log += data;
  });
  return new Promise((resolve) => child.on('close', resolve));
}

async function stopNode(name: Name, signal: NodeJS.Signals): Promise<number | null> {
  const { child } = defined(processes.get(name), 'a process');
  child.kill(signal);
  return child.exitCode ?? new Promise((resolve) => child.on('close', resolve));
}

async function until(condition: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await condition())) await pause(20);
}

async function page(name: Name, path: string): Promise<string> {
  const response = await fetch(`http://${printAddress(entryOf(name).metrics)}${path}`).catch(
    () => null,
  );
  return `${response?.status} ${await response?.text()}`;
}

const untilReady = (name: Name) => until(async () => (await page(name, '/readyz')) === '200 ok\n');

/** A connection that sends a hello, and records the frames that it receives. */
class Session {
  readonly frames: string[] = [];
  readonly closed: Promise<void>;
  readonly #write: (bytes: Buffer) => void;
  readonly close: () => void;

  constructor(credentials: Credentials | null, to: Name, from: object, changes: object = {}) {
    const body = { compart: PROTOCOL_VERSION, plan: planHash(program), from, to, ...changes };
    const reader = new FrameReader(1 << 20);
    let onClosed = (): void => undefined;
    this.closed = new Promise((resolve) => {
      onClosed = resolve;
    });
    const onBytes = (chunk: Buffer): void => {
      // A node answers plain text with a TLS alert, which is no frame.
      if (credentials === null) return;
      reader.push(chunk, (tag, payload) => {
        if (tag < CHANNEL_0)
          this.frames.push(payload.bytes.toString('utf8', payload.at, payload.end));
        else
          this.frames.push(`${payload.u32()}: ${codecs[tag - CHANNEL_0]?.codec.decode(payload)}`);
        return true;
      });
    };
    const events = { onOpen: () => undefined, onBytes, onClosed: () => onClosed() };
    const stream = dialer(credentials)(entryOf(to).address, events, to);
    this.#write = stream.write;
    this.close = stream.close;
    const hello = new ByteWriter();
    const start = hello.beginFrame(TAG.hello);
    hello.raw(Buffer.from(JSON.stringify(body)));
    hello.endFrame(start, 4096);
    stream.write(hello.written());
  }

  send(channel: string, fact: Fact): this {
    const writer = new ByteWriter();
    const codec = defined(
      codecs.find(({ name }) => name === channel),
      'a channel',
    );
    writeMessage(writer, codec, fact, { client: null, bytesMax: 4 << 20 });
    this.#write(writer.written());
    return this;
  }

  /** Waits until the node closes the connection, and returns the last frame. */
  async outcome(): Promise<string | undefined> {
    await this.closed;
    return this.frames.at(-1);
  }
}

const clients = (first: number) => ({
  kind: 'client',
  role: 'client',
  first,
  count: 1,
  token: 't',
});
const leader = { kind: 'node', role: 'leader', member: 0, part: 0, incarnation: 0, volume: 'v' };
const forged = [0, 1, 666, Array.from({ length: 8 }, () => '')];
const of = (identity: string): Credentials => readCredentials(join('credentials', identity));
let lastId = 0;

/** Sends the requests of the honest client 0, and checks that only the last is answered. */
async function expectService(...requests: readonly (readonly [number, string])[]): Promise<void> {
  const [front, back] = (['leader', 'replica'] as const).map(
    (to) => new Session(of('clients/alice'), to, clients(0)),
  ) as [Session, Session];
  await until(() => back.frames.length > 0);
  for (const [n, v] of requests.length > 0 ? requests : [[5, '']])
    front.send('put', [0, ++lastId, n, v] as Fact);
  await until(() => back.frames.length > 1);
  expect(back.frames.slice(1)).toEqual([`0: ${lastId},20`]);
  for (const session of [front, back]) session.close();
}

/** Writes the program, the credentials and the peers file to a new working directory. */
async function prepareFolder(): Promise<void> {
  freshFolder();
  writeFileSync('relay.ir', text);
  const ids = ['--identity', 'alice=0-9', '--identity', 'mallory=10-19'];
  for (const out of ['credentials', 'foreign'])
    await run('credentials', 'relay.ir', '--out', out, ...ids);
  const listeners: Listener[] = [];
  const freeAddress = async (): Promise<Address> => {
    const any = { kind: 'tcp', host: '127.0.0.1', port: 0 } as const;
    const listener = await listenAt(any, insecure, () => ({ onBytes: () => 0, onClosed: () => 0 }));
    if (listener.kind === 'err') throw new Error(listener.error);
    listeners.push(listener.value);
    return listener.value.address;
  };
  for (const name of ['leader', 'replica'] as const) {
    peers.set(name, { address: await freeAddress(), metrics: await freeAddress() });
  }
  for (const { close } of listeners) close();
  writeFileSync('peers.json', printPeers(peers));
}

function attacks(): void {
  beforeAll(async () => {
    await prepareFolder();
    for (const name of peers.keys()) void startNode(name);
    for (const name of peers.keys()) await untilReady(name);
  });

  afterAll(() => {
    for (const { child } of processes.values()) child.kill('SIGKILL');
  });

  test('a peer without a certificate of this deployment learns nothing', async () => {
    const foreign = { ...readCredentials('foreign/nodes/leader'), ca: of('clients/alice').ca };
    const anonymous = { ...foreign, cert: '', key: '' };
    for (const credentials of [null, anonymous, foreign]) {
      const session = new Session(
        credentials,
        'replica',
        { ...leader, life: 1 },
        { plan: 'wrong' },
      );
      expect(await session.send('out', forged).outcome()).toBeUndefined();
    }
    const counted = 'compart_connections_refused_total{reason="unauthenticated",node="replica"} 3';
    await until(async () => (await page('replica', '/metrics')).includes(counted));
  });

  test('a wrong plan hash is not answered with the right one', async () => {
    const session = new Session(of('clients/mallory'), 'leader', clients(10), { plan: 'wrong' });
    expect(await session.outcome()).toBe(
      '{"reason":"plan-hash","detail":"this node runs another plan"}',
    );
  });

  test('a client cannot forge a decision', async () => {
    const asLeader = new Session(of('clients/mallory'), 'replica', { ...leader, life: 1 });
    expect(await asLeader.send('out', forged).outcome()).toContain('"forbidden"');
    await new Session(of('clients/mallory'), 'replica', clients(10)).send('out', forged).closed;
    expect(await page('replica', '/metrics')).toContain('compart_replies_total{node="replica"} 0');
  });

  test("a client cannot send in another's name, or take its replies", async () => {
    const sender = new Session(of('clients/mallory'), 'leader', clients(10));
    expect(await sender.send('put', [0, 2 ** 50, 1, '']).outcome()).toContain('"forbidden"');
    expect(await new Session(of('clients/mallory'), 'replica', clients(0)).outcome()).toContain(
      '"forbidden"',
    );
    await expectService();
  });

  test('hellos with a high life do not lock out the real leader', async () => {
    for (const identity of ['clients/mallory', 'nodes/replica']) {
      const session = new Session(of(identity), 'replica', { ...leader, life: 2 ** 52 });
      expect(await session.outcome()).toContain('"forbidden"');
    }
    await expectService();
  });

  test('a client does not talk to a node at the address of another', async () => {
    const problem = await new Promise((onClosed) => {
      const events = { onOpen: () => onClosed('open'), onBytes: () => undefined, onClosed };
      dialer(of('clients/alice'))(entryOf('leader').address, events, 'replica');
    });
    expect(problem).toContain('is that of URI:urn:compart:node:leader');
  });

  test('a value that is too large is refused, and a permitted one crosses several frames', async () => {
    const session = new Session(of('clients/mallory'), 'leader', clients(10));
    session.send('put', [10, 1, 1, 'x'.repeat(4_194_250)]);
    expect(await session.outcome()).toContain('"too-large"');
    await expectService([5, 'x'.repeat(requestBytesMax - 25)]);
  });

  test('a command that faults is logged, and the next one is answered', async () => {
    await expectService([0, ''], [5, '']);
    await until(() => processes.get('leader')?.log.includes('faulted') === true);
    const lines = (processes.get('leader')?.log ?? '').trim().split('\n');
    expect(lines.map((line) => JSON.parse(line))).toContainEqual(
      expect.objectContaining({
        level: 'warn',
        node: 'leader',
        fault: expect.stringContaining('zero'),
      }),
    );
  });

  test('a flood of connections that never authenticate locks nobody out', soak, async () => {
    const { address } = entryOf('leader');
    const port = address.kind === 'tcp' ? address.port : 0;
    const flood = Array.from({ length: 600 }, () =>
      connect(port, '127.0.0.1').on('error', () => 0),
    );
    await until(() => flood.every(({ connecting }) => !connecting));
    await expectService();
    for (const socket of flood) socket.destroy();
  });

  test('data and keys are private to the user', () => {
    const paths = ['credentials', 'leader', 'replica'].flatMap((folder) => [
      folder,
      ...readdirSync(folder, { recursive: true }).map((path) => join(folder, `${path}`)),
    ]);
    expect(paths).toContain(join('replica', 'node.json'));
    expect(paths.filter((path) => (statSync(path).mode & 0o077) !== 0)).toEqual([]);
  });

  test(
    'a node restarts from its folder with other settings, but not from an old or empty one',
    soak,
    async () => {
      await stopNode('replica', 'SIGKILL');
      cpSync('replica', 'old', { recursive: true });
      await until(async () =>
        (await page('leader', '/readyz')).includes('503 waiting for half of'),
      );
      expect(await page('leader', '/healthz')).toBe('200 ok\n');
      void startNode('replica', '--client-ids', '5000', '--durability', 'each');
      await untilReady('leader');
      await expectService();
      expect(JSON.parse(readFileSync('replica/node.json', 'utf8'))).toMatchObject({
        incarnation: 1,
      });
      expect(await stopNode('replica', 'SIGTERM')).toBe(0);
      rmSync('replica', { recursive: true });
      renameSync('old', 'replica');
      expect(await startNode('replica')).toBe(4);
      expect(JSON.parse(readFileSync('replica/node.json', 'utf8')).retired).toContain('old copy');
      rmSync('replica', { recursive: true });
      expect(await startNode('replica')).toBe(4);
      expect(processes.get('replica')?.log).toContain('leader knew this node with another folder');
    },
  );
}

describe('attacks on Node.js', attacks);

describe('attacks on DFIR', integration, () => {
  beforeAll(async () => {
    binary = await binaryOf(program);
  }, 0);

  attacks();

  test.each([
    [['--name', 'replca'], 'must be one of leader, replica'],
    [['--peers', 'relay.ir'], 'cannot use relay.ir: it is not JSON'],
    [['--listen', '7000'], 'must be HOST:PORT'],
    [['--durability', 'some'], 'must be none, group or each'],
    [['--set', 'f=2'], 'unknown argument `--set`'],
    [['--credentials', 'nowhere'], 'issue them with `optimize credentials`'],
    [
      ['--credentials', 'credentials/nodes/leader'],
      'is for urn:compart:node:leader, not for replica',
    ],
  ])('the binary rejects %j before anything starts', async (flags, message) => {
    const status = await startNode('replica', ...flags);
    expect([status, processes.get('replica')?.log]).toEqual([2, expect.stringContaining(message)]);
  });
});

describe('bad arguments', () => {
  beforeAll(prepareFolder);

  test.each([
    [['--name', 'replca'], 'did you mean `replica`'],
    [['--peers', 'relay.ir'], 'relay.ir cannot be used: it is not JSON'],
    [['--listen', '7000'], '--listen got `7000`, expected HOST:PORT'],
    [['--credentials', 'nowhere'], 'optimize credentials relay.ir --out nowhere'],
    [
      ['--credentials', 'credentials/nodes/leader'],
      'is for urn:compart:node:leader, not for replica',
    ],
  ] as const)('node %j is rejected before anything starts', async ([flag, value], message) => {
    const flags = { '--name': 'replica', '--peers': 'peers.json', '--folder': 'x', [flag]: value };
    const { status, err } = await run('node', 'relay.ir', ...Object.entries(flags).flat());
    expect([status, err.replace(/\s+/g, ' ')]).toEqual([2, expect.stringContaining(message)]);
  });

  test.each([
    [['a=0-9', 'b=9-12'], 'ids of its own, but b has 9-12'],
    [['a=2000-2100'], 'gateway-0 has 2048-3071'],
    [['a=0-5000'], 'ids below 4096'],
    [['../a=0-1'], 'a new name and ids'],
  ])('the client identities %j are rejected', async (texts, message) => {
    const { status, err } = await run(
      'credentials',
      'relay.ir',
      ...texts.flatMap((each) => ['--identity', each]),
    );
    expect([status, err.replace(/\s+/g, ' ')]).toEqual([2, expect.stringContaining(message)]);
  });
});
