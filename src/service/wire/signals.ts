/**
 * The control frames that nodes exchange on an open link for failure detection and admission
 * control. `ping` and `probe` travel with the messages and keep their place among them.
 * `pong` and `echo` answer them in the opposite direction, which is always read.
 */
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';
import { TAG } from './handshake.ts';
import { WireFault } from './wire-fault.ts';

/** Renews the lease of a sibling, or tells it that the member is paused. */
export interface Ping {
  readonly kind: 'ping';
  readonly isPaused: boolean;
}

/** Keeps a group from hibernating. It has no answer. */
export interface Awake {
  readonly kind: 'awake';
}

export type Signal = Ping | Probe | Awake;

/** Identifies a wave of probes: the index of the node that began it, its process, and a counter. */
export interface WaveId {
  readonly origin: number;
  readonly life: number;
  readonly number: number;
}

/** Asks for an `echo` once the messages before it, and those that they caused, are evaluated. */
export interface Probe extends WaveId {
  readonly kind: 'probe';
  /** The number of links that the wave has crossed, including this one. */
  readonly depth: number;
  /** The number of client requests that the wave follows. */
  readonly requests: number;
}

export interface Echo extends WaveId {
  readonly kind: 'echo';
  /** True if a node that the wave reached has replied to a client since the previous wave. */
  readonly hasReplied: boolean;
}

/** A `pong` answers a ping or a probe at once, and shows that the process is running. */
export type Reply = { readonly kind: 'pong' } | Echo;

export function writeSignal(to: ByteWriter, signal: Signal | Reply): void {
  const start = to.beginFrame(TAG[signal.kind]);
  if (signal.kind === 'ping') to.u32(signal.isPaused ? 1 : 0);
  else if (signal.kind === 'probe' || signal.kind === 'echo') {
    to.u32(signal.origin);
    to.f64(signal.life);
    to.f64(signal.number);
    if (signal.kind === 'probe') {
      to.u32(signal.depth);
      to.u32(signal.requests);
    } else to.u32(signal.hasReplied ? 1 : 0);
  }
  to.endFrame(start, 0xffff);
}

/** Throws `WireFault` for a frame that is no signal. */
export function readSignal(tag: number, from: ByteReader): Signal {
  const signal = readFields(tag, from);
  from.finish();
  return signal;
}

function readFields(tag: number, from: ByteReader): Signal {
  switch (tag) {
    case TAG.ping:
      return { kind: 'ping', isPaused: from.u32() !== 0 };
    case TAG.probe:
      return { kind: 'probe', ...readWaveId(from), depth: from.u32(), requests: from.u32() };
    case TAG.awake:
      return { kind: 'awake' };
    default:
      throw new WireFault('unknown-tag');
  }
}

/** Decodes a `pong` or an `echo`. Throws `WireFault` for any other frame. */
export function readReply(tag: number, from: ByteReader): Reply {
  if (tag !== TAG.pong && tag !== TAG.echo) throw new WireFault('out-of-turn');
  const reply: Reply =
    tag === TAG.pong
      ? { kind: 'pong' }
      : { kind: 'echo', ...readWaveId(from), hasReplied: from.u32() !== 0 };
  from.finish();
  return reply;
}

function readWaveId(from: ByteReader): WaveId {
  return { origin: from.u32(), life: from.f64(), number: from.f64() };
}
