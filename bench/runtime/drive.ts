/**
 * The load driver. It sends precomputed bytes over one socket, and counts replies without decoding
 * them.
 */
import { connect, type Socket } from 'node:net';
import type { Program } from '../../src/language/ir/program.ts';
import { ByteWriter } from '../../src/service/wire/byte-writer.ts';
import {
  CHANNEL_0,
  PROTOCOL_VERSION,
  TAG,
  writeJsonFrame,
} from '../../src/service/wire/handshake.ts';
import { SINK_BYTE } from './serve.ts';

/**
 * `echo` keeps 1024 requests in flight. `sink` sends as fast as the socket accepts, and gets no
 * replies.
 */
export type Traffic = 'echo' | 'sink';

export type Shape =
  | { readonly kind: 'socket' }
  | { readonly kind: 'engine'; readonly plan: string; readonly program: Program };

export interface DriveResult {
  readonly perSecond: number;
  readonly cpuUs: number;
}

const inFlight = 1024;
const warmUpMs = 700;
/** Messages per write for `sink` traffic. */
const burst = 2048;

interface Target {
  readonly port: number;
  readonly cpuUs: () => Promise<number>;
}

export async function drive(
  target: Target,
  shape: Shape,
  options: { readonly traffic: Traffic; readonly seconds: number },
): Promise<DriveResult> {
  const { traffic, seconds } = options;
  const socket = connect({ host: '127.0.0.1', port: target.port });
  socket.setNoDelay(true);
  await new Promise((resolve) => socket.once('connect', resolve));
  if (shape.kind === 'engine') await handshake(socket, shape.plan);
  const pump = traffic === 'echo' ? echoPump(socket, shape) : sinkPump(socket, shape);
  await new Promise((resolve) => setTimeout(resolve, warmUpMs));
  const cpuBefore = await target.cpuUs();
  const before = pump.count();
  const began = performance.now();
  await new Promise((resolve) => setTimeout(resolve, seconds * 1000));
  const count = pump.count() - before;
  const elapsed = (performance.now() - began) / 1000;
  // The CPU time is read later than `count`, so count again.
  const cpu = (await target.cpuUs()) - cpuBefore;
  const counted = pump.count() - before;
  pump.stop();
  socket.destroy();
  return { perSecond: count / elapsed, cpuUs: cpu / counted };
}

interface Pump {
  readonly count: () => number;
  readonly stop: () => void;
}

async function handshake(socket: Socket, plan: string): Promise<void> {
  const hello = new ByteWriter();
  const from = { kind: 'client', role: 'client', first: 0, count: 4, token: 'bench' } as const;
  writeJsonFrame(hello, TAG.hello, { compart: PROTOCOL_VERSION, plan, from, to: 'server' });
  const welcome = new Promise<Buffer>((resolve) => socket.once('data', resolve));
  socket.write(hello.written());
  const answer = await welcome;
  if (answer.readUInt16LE(4) !== TAG.welcome) throw new Error(`refused: ${answer.toString()}`);
}

/** Returns `count` encoded messages with distinct 16-byte payloads. */
function messages(shape: Shape, traffic: Traffic, count: number): Buffer {
  const writer = new ByteWriter();
  for (let at = 0; at < count; at++) {
    const payload = Buffer.from(`${traffic === 'sink' ? '\x01' : 'm'}${at}`.padEnd(16, '.'));
    if (shape.kind === 'socket') {
      writer.u32(payload.length);
      writer.raw(payload);
      continue;
    }
    const start = writer.beginFrame(CHANNEL_0 + (traffic === 'sink' ? 2 : 0));
    writer.u32(0);
    writer.varint(payload.length);
    writer.raw(payload);
    writer.endFrame(start, 1000);
  }
  return Buffer.from(writer.written());
}

function echoPump(socket: Socket, shape: Shape): Pump {
  const block = messages(shape, 'echo', inFlight);
  const size = block.length / inFlight;
  // Requests and replies have the same size: both carry the client number and the payload, or only
  // the payload.
  const answerSize = size;
  let answered = 0;
  let bytes = 0;
  let next = 0;
  const send = (count: number): void => {
    for (let left = count; left > 0; ) {
      const part = Math.min(left, inFlight - next);
      socket.write(block.subarray(next * size, (next + part) * size));
      next = (next + part) % inFlight;
      left -= part;
    }
  };
  socket.on('data', (chunk) => {
    bytes += chunk.length;
    const whole = Math.floor(bytes / answerSize);
    bytes -= whole * answerSize;
    answered += whole;
    if (whole > 0) send(whole);
  });
  send(inFlight);
  return { count: () => answered, stop: () => socket.removeAllListeners('data') };
}

/** Counts the messages written. At most one socket buffer of them is still in flight at the end. */
function sinkPump(socket: Socket, shape: Shape): Pump {
  const block = messages(shape, 'sink', burst);
  if (shape.kind === 'socket' && block[4] !== SINK_BYTE)
    throw new Error('the payload does not start with SINK_BYTE');
  let sent = 0;
  let isStopped = false;
  const send = (): void => {
    if (isStopped) return;
    sent += burst;
    socket.write(block, () => setImmediate(send));
  };
  send();
  return {
    count: () => sent,
    stop: () => {
      isStopped = true;
    },
  };
}
