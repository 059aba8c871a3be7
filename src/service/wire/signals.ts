/**
 * The control frames that nodes exchange on an open link for failure detection, admission control and
 * moves. `ping`, `probe` and `flush` travel with the messages and keep their place among them.
 * `pong`, `echo` and `flushed` answer them in the opposite direction, which is always read.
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

export type Signal = Ping | Probe | Flush | Awake;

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

/** Like a probe, but no strict message may be left behind (`runtime/node/drain.ts`). */
export interface Flush extends WaveId {
  readonly kind: 'flush';
}

export interface Flushed extends WaveId {
  readonly kind: 'flushed';
  /** True if a node that the wave reached has evaluated a strict message since the previous wave. */
  readonly wasActive: boolean;
}

/** A `pong` answers a ping or a probe at once, and shows that the process is running. */
export type Reply = { readonly kind: 'pong' } | Echo | Flushed;

export function writeSignal(to: ByteWriter, signal: Signal | Reply): void {
  const start = to.beginFrame(TAG[signal.kind]);
  if (signal.kind === 'ping') to.u32(signal.isPaused ? 1 : 0);
  else if ('origin' in signal) {
    to.u32(signal.origin);
    to.f64(signal.life);
    to.f64(signal.number);
    if (signal.kind === 'probe') {
      to.u32(signal.depth);
      to.u32(signal.requests);
    } else if (signal.kind === 'echo') to.u32(signal.hasReplied ? 1 : 0);
    else if (signal.kind === 'flushed') to.u32(signal.wasActive ? 1 : 0);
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
    case TAG.flush:
      return { kind: 'flush', ...readWaveId(from) };
    case TAG.awake:
      return { kind: 'awake' };
    default:
      throw new WireFault('unknown-tag');
  }
}

/** Throws `WireFault` for a frame that is no reply. */
export function readReply(tag: number, from: ByteReader): Reply {
  const reply = readReplyFields(tag, from);
  from.finish();
  return reply;
}

function readReplyFields(tag: number, from: ByteReader): Reply {
  switch (tag) {
    case TAG.pong:
      return { kind: 'pong' };
    case TAG.echo:
      return { kind: 'echo', ...readWaveId(from), hasReplied: from.u32() !== 0 };
    case TAG.flushed:
      return { kind: 'flushed', ...readWaveId(from), wasActive: from.u32() !== 0 };
    default:
      throw new WireFault('out-of-turn');
  }
}

function readWaveId(from: ByteReader): WaveId {
  return { origin: from.u32(), life: from.f64(), number: from.f64() };
}
