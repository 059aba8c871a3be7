/** Starts a gateway on a real port, in front of scripted nodes. It stops when the test ends. */
import { Agent, type IncomingHttpHeaders, request } from 'node:http';
import { connect, type Socket } from 'node:net';
import { pino } from 'pino';
import { Counter, Registry } from 'prom-client';
import { onTestFinished } from 'vitest';
import { type Gateway, startGateway } from '../../../src/service/gateway/gateway.ts';
import { systemClock } from '../../../src/service/wire/event-loop.ts';
import { directoryText, ScriptedNodes } from '../client/support.ts';

interface Response {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

/** A connection of the test's own. */
export interface Peer {
  readonly socket: Socket;
  /** Resolves to all that has arrived, once that matches `pattern` or the connection has closed. */
  readonly read: (pattern?: RegExp) => Promise<string>;
}

export interface Setting {
  readonly nodes: ScriptedNodes;
  readonly gateway: Gateway;
  readonly lines: readonly string[];
  readonly send: (
    path: string,
    body?: string | Buffer,
    authorization?: string,
  ) => Promise<Response>;
  /** Writes bytes, half-closes the connection, and returns all that comes back. */
  readonly raw: (bytes: Uint8Array | string) => Promise<string>;
  /** Connects, and resolves once the bytes are written or the connection has failed. */
  readonly open: (bytes: Uint8Array | string) => Promise<Peer>;
}

export const token = 'secret';

export async function setUp(
  options: {
    timeoutMs?: number;
    text?: string;
    filesMax?: number;
    absent?: readonly string[];
  } = {},
): Promise<Setting> {
  const { timeoutMs = 60_000, text = directoryText, filesMax = 1024 } = options;
  const nodes = new ScriptedNodes(text, systemClock);
  nodes.onRequest = ({ channel, fact: [first, second] }) => {
    const [from, id] = Array.isArray(first) ? first : [];
    if (channel === 'echo') nodes.reply(from, 'echoed', [id, second]);
    if (channel === 'get') nodes.reply(first, 'found', [second, 'value']);
  };
  const client = nodes.client(8, { timeoutMs });
  await client.ready(60_000);
  const lines: string[] = [];
  const other = new Registry();
  other.setDefaultLabels({ node: 'other' });
  new Counter({ name: 'process_cpu_seconds_total', help: 'CPU', registers: [other] }).inc(5);
  const started = await startGateway({
    client,
    listen: { kind: 'tcp', host: '127.0.0.1', port: 0 },
    name: 'gateway',
    token,
    filesMax,
    log: pino({}, { write: (line) => void lines.push(line) }),
    findAbsent: async () => options.absent ?? [],
    moreMetrics: () => other.getMetricsAsJSON(),
  });
  if (started.kind === 'err') throw new Error(started.error.reason);
  const gateway = started.value;
  onTestFinished(gateway.stop);
  const port = gateway.address.kind === 'tcp' ? gateway.address.port : 0;
  const agent = new Agent({ keepAlive: true });
  const send = (path: string, body?: string | Buffer, authorization = `Bearer ${token}`) =>
    new Promise<Response>((resolve, reject) => {
      const method = body === undefined ? 'GET' : 'POST';
      const options = { host: '127.0.0.1', port, agent, path, method, headers: { authorization } };
      request(options, async (response) => {
        const text = Buffer.concat(await response.toArray()).toString();
        resolve({ status: response.statusCode ?? 0, headers: response.headers, text });
      })
        .on('error', reject)
        .end(body);
    });
  const raw = (bytes: Uint8Array | string) =>
    new Promise<string>((resolve) => {
      let text = '';
      const socket = connect(port, '127.0.0.1').end(bytes);
      socket.on('data', (chunk) => (text += chunk)).on('error', () => undefined);
      socket.on('close', () => resolve(text));
    });
  const open = async (bytes: Uint8Array | string): Promise<Peer> => {
    const socket = connect(port, '127.0.0.1').on('error', () => undefined);
    onTestFinished(() => void socket.destroy());
    await new Promise((resolve) => socket.write(bytes, resolve));
    let received = '';
    const read = (pattern?: RegExp) =>
      new Promise<string>((resolve) => {
        const check = (): void => {
          if (socket.destroyed || pattern?.test(received)) resolve(received);
        };
        if (socket.listenerCount('data') === 0) socket.on('data', (chunk) => (received += chunk));
        socket.on('data', check).on('close', check);
        check();
      });
    return { socket, read };
  };
  return { nodes, gateway, lines, send, raw, open };
}
