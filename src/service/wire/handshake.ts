/**
 * The control frames of the wire protocol.
 *
 * The connecting side sends `hello`. The node replies with `welcome`, or with `refused` and closes
 * the connection. Either side may also send `refused` later. These three frames carry JSON of at
 * most `handshakeBytesMax` bytes. Between nodes, `resume` and `ack` then carry sequence numbers of
 * reliable messages, and `mark` the sender's last durable tick. `signals.ts` has the other control
 * frames.
 */
import { isJsonObject, type JsonObject, parseJson } from '../../base/json-document.ts';
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';
import { decodeLives, encodeLives, type Past } from './earlier-lives.ts';
import { WireFault } from './wire-fault.ts';

export const PROTOCOL_VERSION = 3;

/** Tags of the control frames. The tag 9 is `FRAGMENT`. */
export const TAG = {
  hello: 0,
  welcome: 1,
  refused: 2,
  resume: 3,
  ack: 4,
  ping: 5,
  pong: 6,
  probe: 7,
  echo: 8,
  mark: 10,
  awake: 11,
  flush: 12,
  flushed: 13,
} as const;
/** A message on the channel with index n has the tag `CHANNEL_0 + n`. */
export const CHANNEL_0 = 16;

/** Tells the processes that have run one node apart. */
export interface ProcessIdentity extends Past {
  /** The incarnation of the member, which increases when all of its processes restart together. */
  readonly incarnation: number;
  /** Increases whenever this node restarts, even if it does so alone. */
  readonly life: number;
  /** The id of the node's folder. */
  readonly volume: string;
  /** True if the node may restart without the rest of its member. */
  readonly restartsAlone: boolean;
}

/** Identifies a node that connects to another. */
export interface NodeSender extends ProcessIdentity {
  readonly kind: 'node';
  readonly role: string;
  readonly member: number;
  readonly part: number;
}

/** Identifies a group of logical clients that share a connection. */
export interface ClientSender {
  readonly kind: 'client';
  readonly role: string;
  /** The group consists of the clients `first` to `first + count - 1`. */
  readonly first: number;
  readonly count: number;
  /** A new connection with the same token replaces the old one. */
  readonly token: string;
}

export interface Hello {
  /** The protocol version. */
  readonly compart: number;
  /** The plan hash, which must be equal on both sides. */
  readonly plan: string;
  readonly from: NodeSender | ClientSender;
  /** The name of the node that the sender expects to reach. */
  readonly to: string;
}

export interface Welcome extends ProcessIdentity {
  /** Sequence number of the last reliable message received from the sender's process, or 0. */
  readonly received: number;
  /** The node's clock, in whole milliseconds since 1970. */
  readonly timeMs?: number | undefined;
}

/** The reasons for which a node refuses a connection. */
export type Refusal =
  /** The TLS handshake failed. It is sent only for a certificate that has expired or is not yet valid. */
  | 'unauthenticated'
  /** The certificate does not cover the claimed node or client ids. */
  | 'forbidden'
  /** A request exceeds `requestBytesMax`. */
  | 'too-large'
  | 'protocol-version'
  | 'plan-hash'
  | 'wrong-node'
  | 'unknown-sender'
  /** The node's member is starting. A later attempt will succeed. */
  | 'not-ready'
  | 'lost-disk'
  | 'stale-process'
  /** The sender's folder lacks a tick that it once announced as durable. */
  | 'lost-writes'
  | 'clients-taken'
  | 'too-many-connections';

export interface Refused {
  readonly reason: Refusal;
  readonly detail: string;
}

export function writeJsonFrame(to: ByteWriter, tag: number, body: Hello | Welcome | Refused): void {
  const start = to.beginFrame(tag);
  to.raw(Buffer.from(JSON.stringify(encoded(body))));
  to.endFrame(start, 0xffff);
}

function encoded(body: Hello | Welcome | Refused): object {
  if ('from' in body && 'earlier' in body.from) return { ...body, from: encodeLives(body.from) };
  return 'earlier' in body ? encodeLives(body) : body;
}

/**
 * Writes a `resume` frame (the number of the next reliable message), an `ack` frame (the number of
 * the last one received) or a `mark` frame (the number of the last durable tick).
 */
export function writeSequenceFrame(to: ByteWriter, tag: number, value: number): void {
  const start = to.beginFrame(tag);
  to.f64(value);
  to.endFrame(start, 0xffff);
}

export function readSequence(from: ByteReader): number {
  const value = from.f64();
  from.finish();
  if (!Number.isSafeInteger(value) || value < 0) throw new WireFault('bad-value');
  return value;
}

/** Decodes a hello. Like all readers in this module, throws `WireFault` on malformed input. */
export function readHello(payload: ByteReader): Hello {
  const body = readJson(payload);
  const { from } = body;
  if (!isJsonObject(from)) throw new WireFault('bad-value');
  const { kind } = from;
  return {
    compart: naturalField(body, 'compart'),
    plan: stringField(body, 'plan'),
    to: stringField(body, 'to'),
    from:
      kind === 'node'
        ? {
            kind: 'node',
            role: stringField(from, 'role'),
            member: naturalField(from, 'member'),
            part: naturalField(from, 'part'),
            ...processOf(from),
          }
        : {
            kind: 'client',
            role: stringField(from, 'role'),
            first: naturalField(from, 'first'),
            count: naturalField(from, 'count'),
            token: stringField(from, 'token'),
          },
  };
}

export function readWelcome(payload: ByteReader): Welcome {
  const body = readJson(payload);
  const timeMs = 'timeMs' in body ? naturalField(body, 'timeMs') : undefined;
  return { ...processOf(body), received: naturalField(body, 'received'), timeMs };
}

/** The reason may be one that only a later version knows. */
export function readRefused(payload: ByteReader): Refused {
  const body = readJson(payload);
  return { reason: stringField(body, 'reason') as Refusal, detail: stringField(body, 'detail') };
}

function processOf(body: JsonObject): ProcessIdentity {
  const { restartsAlone } = body;
  return {
    earlier: decodeLives(integersField(body, 'earlierLives'), integersField(body, 'earlierTicks')),
    incarnation: naturalField(body, 'incarnation'),
    life: naturalField(body, 'life'),
    volume: stringField(body, 'volume'),
    restartsAlone: restartsAlone === true,
  };
}

function readJson({ bytes, at, end }: ByteReader): JsonObject {
  const body = parseJson(bytes.toString('utf8', at, end));
  if (body.kind === 'err' || !isJsonObject(body.value)) throw new WireFault('bad-value');
  return body.value;
}

function naturalField(body: JsonObject, field: string): number {
  const value = body[field];
  if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < 0) {
    throw new WireFault('bad-value');
  }
  return value;
}

function integersField(body: JsonObject, field: string): readonly number[] {
  const value = body[field] ?? [];
  if (!Array.isArray(value) || !value.every(Number.isSafeInteger)) throw new WireFault('bad-value');
  return value;
}

function stringField(body: JsonObject, field: string): string {
  const value = body[field];
  if (typeof value !== 'string' || value.length > 1024) throw new WireFault('bad-value');
  return value;
}
