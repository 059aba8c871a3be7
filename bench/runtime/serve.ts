/**
 * The baselines for a node process: a bare socket server, and a server with the real handshake,
 * frames and codecs.
 */

import { createServer, type Socket } from 'node:net';
import { topologyOf } from '../../src/engine/exec/topology.ts';
import type { Program } from '../../src/language/ir/program.ts';
import { defaultRuntimeLimits } from '../../src/service/runtime/limits.ts';
import { newCounters } from '../../src/service/runtime/status.ts';
import { InboundConnections } from '../../src/service/runtime/transport/inbound.ts';
import { ByteWriter } from '../../src/service/wire/byte-writer.ts';
import { systemClock } from '../../src/service/wire/event-loop.ts';
import { programCodecs } from '../../src/service/wire/program-codecs.ts';
import { insecure, listenAt, wallClockMs } from '../../src/service/wire/sockets.ts';
import { openMembership, silentLogger } from '../../test/service/runtime/support/runners.ts';

export type ServerKind = 'socket' | 'frames';

export interface ServerReport {
  readonly port: number;
  readonly cpuUs: number;
}

/**
 * The bare socket server echoes each `[u32 length][payload]` unless the payload starts with this
 * byte.
 */
export const SINK_BYTE = 1;

export function serve(kind: ServerKind, program: Program, plan: string): void {
  if (kind === 'socket') serveSocket();
  else void serveFrames(program, plan);
}

function reportOnRequest(port: () => number): void {
  process.on('message', () => {
    const { user, system } = process.cpuUsage();
    process.send?.({ port: port(), cpuUs: user + system } satisfies ServerReport);
  });
  process.on('disconnect', () => process.kill(process.pid));
}

function serveSocket(): void {
  const server = createServer({ noDelay: true }, (socket) => echo(socket));
  const listening = new Promise<number>((resolve) => {
    server.listen(0, '127.0.0.1', () => {
      const address = server.address();
      resolve(typeof address === 'object' && address !== null ? address.port : 0);
    });
  });
  void listening.then((port) => reportOnRequest(() => port));
}

function echo(socket: Socket): void {
  const out = new ByteWriter();
  let rest: Buffer = Buffer.alloc(0);
  let isFlushing = false;
  const flush = (): void => {
    isFlushing = false;
    if (out.at === 0) return;
    socket.write(out.written());
    if (socket.writableLength === 0) out.reset();
    else out.detach();
  };
  socket.on('error', () => undefined);
  socket.on('data', (chunk) => {
    const bytes = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    let at = 0;
    while (at + 4 <= bytes.length) {
      const end = at + 4 + bytes.readUInt32LE(at);
      if (end > bytes.length) break;
      if (bytes[at + 4] !== SINK_BYTE) out.raw(bytes.subarray(at, end));
      at = end;
    }
    rest = at === bytes.length ? Buffer.alloc(0) : Buffer.from(bytes.subarray(at));
    if (isFlushing) return;
    isFlushing = true;
    setImmediate(flush);
  });
}

async function serveFrames(program: Program, plan: string): Promise<void> {
  const topology = topologyOf(program, { clients: 4, functions: {} });
  const codecs = programCodecs(topology);
  const identity = topology.nodes[0];
  const pong = codecs.find((codec) => codec.info.channel.name === 'pong');
  if (identity === undefined || pong === undefined)
    throw new Error('the program lacks the server or the `pong` channel');
  let isFlushing = false;
  const inbound: InboundConnections = new InboundConnections({
    wallClockMs,
    plan,
    topology,
    identity,
    membership: openMembership(1),
    onPeer: () => undefined,
    codecs,
    limits: defaultRuntimeLimits,
    clock: systemClock,
    counters: newCounters(),
    onMessage: () => undefined,
    onSignal: () => undefined,
    onRequest: (channel, fact) => {
      if (channel === 'ping') inbound.sendToClient(pong, Number(fact[0]), fact.slice(1));
      if (isFlushing) return;
      isFlushing = true;
      setImmediate(() => {
        isFlushing = false;
        inbound.flush();
      });
    },
    logger: silentLogger,
  });
  const at = { kind: 'tcp', host: '127.0.0.1', port: 0 } as const;
  const listener = await listenAt(at, insecure, (stream) => inbound.accept(stream, null));
  if (listener.kind === 'err') throw new Error(listener.error);
  const { address } = listener.value;
  reportOnRequest(() => (address.kind === 'tcp' ? address.port : 0));
}
