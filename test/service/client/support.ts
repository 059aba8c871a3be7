/** Scripted nodes for tests of clients. They decode with the codecs and routers of real nodes. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defined } from '../../../src/base/assert.ts';
import { wireTopology } from '../../../src/engine/exec/topology.ts';
import type { Fact } from '../../../src/engine/exec/value.ts';
import { type Checked, loadProgram } from '../../../src/language/syntax/load.ts';
import { Client, type ClientSettings } from '../../../src/service/client/client.ts';
import { describeService } from '../../../src/service/client/describe.ts';
import type { ClientError } from '../../../src/service/client/errors.ts';
import type { Service } from '../../../src/service/client/service.ts';
import { ByteWriter } from '../../../src/service/wire/byte-writer.ts';
import { FrameReader } from '../../../src/service/wire/frame-reader.ts';
import {
  CHANNEL_0,
  type Refused,
  TAG,
  writeJsonFrame,
} from '../../../src/service/wire/handshake.ts';
import {
  type ChannelCodec,
  programCodecs,
  writeMessage,
} from '../../../src/service/wire/program-codecs.ts';
import type { Clock, Dial } from '../../../src/service/wire/stream.ts';
import { root } from '../../support/files.ts';
import { readImport } from '../../support/protocols.ts';
import { TestClock } from '../runtime/support/memory-network.ts';

export const directoryFile: string = join(root, 'test/data/runtime/directory.ir');
export const directoryText: string = readFileSync(directoryFile, 'utf8');

/** A value of the type `Card` of that program. */
export const card: Readonly<Record<string, unknown>> = {
  size: 'Large',
  tags: ['a', 'é'],
  scores: [[-1, 2 ** 53 - 1]],
  pair: [true, { only: 7 }],
  blob: [false, 'x', { set: [1, 2] }, { map: [['k', []]] }],
  home: 1,
};

function checked(text: string): Checked {
  const loaded = loadProgram({ name: 'test.ir', text }, { readImport });
  if (loaded.kind === 'ok') return loaded.value;
  throw new Error(loaded.error.map(({ message }) => message).join('\n'));
}

export function serviceOf(text: string): Service {
  const { program, types } = checked(text);
  return JSON.parse(JSON.stringify(describeService(program, types)));
}

export interface Received {
  readonly node: string;
  readonly channel: string;
  readonly fact: Fact;
}

interface Connection {
  readonly node: string;
  readonly write: (frame: ByteWriter) => void;
  readonly close: () => void;
}

export class ScriptedNodes {
  readonly received: Received[] = [];
  /** Nodes that reject connections, that never answer a hello, and that refuse it. */
  readonly down: Set<string> = new Set();
  readonly mute: Set<string> = new Set();
  refusal: Refused | null = null;
  dials = 0;
  onRequest: (request: Received) => void = () => undefined;
  readonly #text: string;
  readonly #clock: Clock;
  readonly #codecs: readonly ChannelCodec[];
  readonly #nodeOf: (channel: string, member: number, fact: Fact) => string | undefined;
  readonly #open = new Set<Connection>();

  constructor(text: string, clock: Clock) {
    this.#text = text;
    this.#clock = clock;
    const topology = wireTopology(checked(text).program, {});
    this.#codecs = programCodecs(topology);
    this.#nodeOf = (channel, member, fact) =>
      topology.nodes[topology.router(channel)(member, fact) as number]?.name;
  }

  /** Returns a client with `count` ids from 10 on, whose request ids count from 1. */
  client(count: number, settings: ClientSettings = {}): Client {
    let id = 0;
    const environment = {
      ranges: [{ role: 'client', first: 10, count }],
      addressOf: (path: string) => ({ kind: 'unix', path }) as const,
      dial: this.#dial,
      clock: this.#clock,
      defer: (call: () => void) => void this.#clock.after(0, call),
      wallMs: () => 0,
      nextId: () => ++id,
      token: 'test',
      seed: 1,
    };
    return new Client(serviceOf(this.#text), environment, settings);
  }

  reply(client: unknown, channel: string, fact: readonly unknown[]): void {
    const frame = new ByteWriter();
    const codec = defined(
      this.#codecs.find(({ name }) => name === channel),
      'a channel',
    );
    writeMessage(frame, codec, fact as Fact, { client: Number(client), bytesMax: 1 << 16 });
    [...this.#open].at(-1)?.write(frame);
  }

  kill(node: string): void {
    this.down.add(node);
    for (const connection of this.#open) if (connection.node === node) connection.close();
  }

  readonly #dial: Dial = (_, events, node) => {
    this.dials += 1;
    const later = (call: () => void): void => void this.#clock.after(0, call);
    let isClosed = false;
    const connection: Connection = {
      node,
      write: (frame) => later(() => isClosed || events.onBytes(frame.written())),
      close: () => {
        if (!isClosed) later(events.onClosed);
        isClosed = true;
        this.#open.delete(connection);
      },
    };
    later(this.down.has(node) ? connection.close : events.onOpen);
    const frames = new FrameReader(4 << 20);
    const write = (bytes: Buffer): boolean => {
      frames.push(bytes, (tag, payload) => {
        if (isClosed) return false;
        if (tag === TAG.hello) this.#greet(connection);
        else {
          const { name: channel, codec } = defined(this.#codecs[tag - CHANNEL_0], 'a channel');
          const fact = codec.decode(payload);
          payload.finish();
          const expected = this.#nodeOf(channel, Number(/:(\d+)/.exec(node)?.[1] ?? 0), fact);
          if (node !== expected) throw new Error(`${channel} went to ${node}, not ${expected}`);
          this.received.push({ node, channel, fact });
          this.onRequest({ node, channel, fact });
        }
        return true;
      });
      return true;
    };
    const { close } = connection;
    return { write, queued: () => 0, pause: () => {}, resume: () => {}, end: close, close };
  };

  #greet(connection: Connection): void {
    if (this.mute.has(connection.node)) return;
    const frame = new ByteWriter();
    if (this.refusal === null) {
      writeJsonFrame(frame, TAG.welcome, {
        incarnation: 0,
        life: 1,
        volume: '',
        earlier: [],
        restartsAlone: false,
        received: 0,
      });
      this.#open.add(connection);
    } else writeJsonFrame(frame, TAG.refused, this.refusal);
    connection.write(frame);
  }
}

export interface ScriptedClient {
  readonly nodes: ScriptedNodes;
  readonly client: Client;
  readonly pass: (ms: number) => Promise<void>;
  /** Starts a call. Its `outcome` is the result or the error's code, once there is one. */
  readonly call: (...args: Parameters<Client['call']>) => { outcome: unknown; message: string };
  /** Takes the requests that the nodes have received. */
  readonly sent: () => string[];
}

/** A client of scripted nodes in virtual time. `before` prepares the nodes. */
export function scriptedClient(
  text: string,
  ids: number = 4,
  settings: ClientSettings = {},
  before: (nodes: ScriptedNodes) => void = () => {},
): ScriptedClient {
  const clock = new TestClock();
  const nodes = new ScriptedNodes(text, clock);
  before(nodes);
  const client = nodes.client(ids, settings);
  clock.advance(1);
  const pass = async (ms: number): Promise<void> => {
    clock.advance(ms);
    await new Promise(setImmediate);
  };
  const call = (...args: Parameters<typeof client.call>) => {
    const state = { outcome: 'pending' as unknown, message: '' };
    client.call(...args).then(
      (outcome) => Object.assign(state, { outcome }),
      ({ code, message }: ClientError) => Object.assign(state, { outcome: code, message }),
    );
    return state;
  };
  const sent = (): string[] => nodes.received.splice(0).map(({ node, fact }) => `${node} ${fact}`);
  return { nodes, client, pass, call, sent };
}
