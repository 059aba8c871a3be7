/** The wall clock, and streams over TCP and Unix sockets, with mutual TLS or without. */
import net, { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import {
  connect as connectTls,
  createSecureContext,
  createServer as createTlsServer,
} from 'node:tls';
import { getSystemErrorName } from 'node:util';
import { err, ok, type Result } from '../../base/result.ts';
import { ByteWriter } from './byte-writer.ts';
import { TAG, writeJsonFrame } from './handshake.ts';
import { type Credentials, identitiesOf, nodeIdentity } from './identity.ts';
import type { Accept, Address, Dial, Stream, StreamEvents } from './stream.ts';

/** Time after `end` until the socket is destroyed, even if the peer has not read everything. */
const lingerMs = 1000;

/** Idle time after which TCP checks that the peer's host still knows the connection. */
const keepAliveMs = 5000;

/** How often the revoked certificates are read. */
const revocationMs = 1000;

/** Both ends are ours, so no older protocol is needed. AES-128 is the cheapest cipher of TLS 1.3. */
const tlsSettings = { minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256' } as const;

/** What OpenSSL's codes say about the dates of a certificate, or of its authority. */
const dateProblems: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: 'has expired; `optimize credentials` issues new ones',
  CERT_NOT_YET_VALID: 'is not yet valid; check the clocks',
};

/** Returns the milliseconds since 1970. Unlike `systemClock`, all processes of a machine share it. */
export function wallClockMs(): number {
  return performance.timeOrigin + performance.now();
}

/**
 * Returns a function that connects to nodes and checks their identity. Without credentials, the
 * connections are neither authenticated nor encrypted. Throws if the credentials are malformed.
 */
export function dialer(credentials: Credentials | null): Dial {
  const secureContext = credentials && createSecureContext({ ...credentials, ...tlsSettings });
  return (address, events, node) => {
    const socket =
      secureContext === null
        ? connect(endpointOf(address))
        : connectTls({
            ...endpointOf(address),
            secureContext,
            rejectUnauthorized: true,
            checkServerIdentity: (_, { subjectaltname }) =>
              identitiesOf(subjectaltname).includes(nodeIdentity(node))
                ? undefined
                : new Error(`the certificate at ${node}'s address is that of ${subjectaltname}`),
          });
    socket.on(secureContext === null ? 'connect' : 'secureConnect', events.onOpen);
    return streamOf(socket, () => events);
  };
}

export interface ListenOptions {
  /** Null accepts anyone, without encryption. */
  readonly credentials: Credentials | null;
  /** Time allowed for the TLS handshake. */
  readonly handshakeMs: number;
  /** The most TLS handshakes in progress. A further connection displaces the oldest. */
  readonly handshakesMax: number;
  /** Called with the reason whenever a TLS handshake fails. */
  readonly onUnauthenticated: (reason: string) => void;
  /** Returns the serial numbers of the revoked certificates. Their open connections are closed too. */
  readonly readRevoked?: (() => readonly string[]) | undefined;
}

/** Accepts anyone, without encryption. */
export const insecure: ListenOptions = {
  credentials: null,
  handshakeMs: 0,
  handshakesMax: 0,
  onUnauthenticated: () => undefined,
};

export interface Listener {
  /** The bound address, which has a real port if port 0 was requested. */
  readonly address: Address;
  readonly close: () => void;
}

/**
 * Starts listening. An error is the system error code, such as
 * `EADDRINUSE`. Throws if the credentials are malformed.
 */
export function listenAt(
  address: Address,
  options: ListenOptions,
  accept: Accept,
): Promise<Result<Listener, string>> {
  const { credentials } = options;
  const server =
    credentials === null
      ? createServer((socket) => streamOf(socket, (stream) => accept(stream, null)))
      : secureServer(credentials, options, accept);
  return bind(server, address);
}

/** Makes any server listen. The result is that of `listenAt`. */
export async function bind(
  server: Server,
  to: Address | SocketHandle,
): Promise<Result<Listener, string>> {
  const problem = await new Promise<string | null>((resolve) => {
    server.on('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    server.listen('kind' in to ? endpointOf(to) : to, () => resolve(null));
  });
  if (problem !== null) return err(problem);
  const close = (): void => void server.close();
  if ('kind' in to && to.kind === 'unix') return ok({ address: to, close });
  const { address, port } = server.address() as AddressInfo;
  return ok({ address: { kind: 'tcp', host: 'kind' in to ? to.host : address, port }, close });
}

/** Stops accepting. The `close` of an HTTP server would end its idle connections too. */
export function unbind(server: Server): void {
  net.Server.prototype.close.call(server);
}

/** A bound socket, which a message to a child process can carry. */
export interface SocketHandle {
  readonly close: () => void;
}

interface BoundHandle extends SocketHandle {
  /** Fills in the address. Returns 0, or the negative code of a system error. */
  readonly getsockname: (address: { port: number }) => number;
}

export interface SharedSocket extends Listener {
  readonly handle: SocketHandle;
}

/** Binds a socket from which only child processes accept. The result is that of `listenAt`. */
export function bindShared(host: string, port: number): Result<SharedSocket, string> {
  // Every public server accepts connections itself. `node:cluster` uses this function too.
  const handle: BoundHandle | number = Reflect.get(net, '_createServerHandle')(host, port, 4);
  if (typeof handle === 'number') return err(getSystemErrorName(handle));
  // A taken port shows only now. A trial server would reset the clients that already retry.
  const bound = { port };
  const status = handle.getsockname(bound);
  const close = (): void => handle.close();
  if (status === 0) return ok({ address: { kind: 'tcp', host, port: bound.port }, handle, close });
  close();
  return err(getSystemErrorName(status));
}

function secureServer(credentials: Credentials, options: ListenOptions, accept: Accept): Server {
  // Strangers can hold connections in the handshake. Refusing new ones at a limit would let them
  // lock out the real peers, which need only a few milliseconds.
  const pending = new Map<string, Socket>();
  const keyOf = (socket: Socket): string => `${socket.remoteAddress} ${socket.remotePort}`;
  const server = createTlsServer({
    ...credentials,
    ...tlsSettings,
    requestCert: true,
    rejectUnauthorized: false,
    handshakeTimeout: options.handshakeMs,
  });
  server.on('connection', (socket: Socket) => {
    const key = keyOf(socket);
    pending.set(key, socket);
    socket.once('close', () => {
      if (pending.get(key) === socket) pending.delete(key);
    });
    for (const [oldestKey, oldest] of pending) {
      if (pending.size <= options.handshakesMax) break;
      pending.delete(oldestKey);
      oldest.destroy();
    }
  });
  server.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
    socket.destroy();
    options.onUnauthenticated(error.code ?? error.message);
  });
  const serials = new Map<Socket, string>();
  const { readRevoked } = options;
  if (readRevoked !== undefined) {
    const closeRevoked = (): void => {
      const revoked = readRevoked();
      for (const [socket, serial] of serials) if (revoked.includes(serial)) socket.destroy();
    };
    const timer = setInterval(closeRevoked, revocationMs).unref();
    server.on('close', () => clearInterval(timer));
  }
  server.on('secureConnection', (socket) => {
    pending.delete(keyOf(socket));
    // `rejectUnauthorized` would close the connection too, but it would hide the reason.
    if (!socket.authorized) {
      options.onUnauthenticated(refuse(socket, String(socket.authorizationError)));
      return;
    }
    const { subjectaltname, serialNumber } = socket.getPeerCertificate();
    if (readRevoked?.().includes(serialNumber)) {
      socket.destroy();
      options.onUnauthenticated('CERT_REVOKED');
      return;
    }
    serials.set(socket, serialNumber);
    socket.once('close', () => serials.delete(socket));
    const identities = identitiesOf(subjectaltname);
    streamOf(socket, (stream) => accept(stream, identities));
  });
  return server;
}

/** Closes a connection, and returns the reason. The peer learns only of wrong dates. */
function refuse(socket: Socket, code: string): string {
  const problem = dateProblems[code];
  if (problem === undefined) {
    socket.destroy();
    return code;
  }
  const frame = new ByteWriter();
  const detail = `the certificate of this process ${problem}`;
  writeJsonFrame(frame, TAG.refused, { reason: 'unauthenticated', detail });
  const stream = streamOf(socket, () => ({ onBytes: () => undefined, onClosed: () => undefined }));
  stream.write(frame.written());
  stream.end();
  return `the peer's certificate ${problem}`;
}

function problemOf({ code, message }: NodeJS.ErrnoException): string {
  // The DFIR engine sends this alert, which TLS has for both ends of the validity period.
  if (code?.endsWith('ALERT_CERTIFICATE_EXPIRED'))
    return 'the certificate of this process has expired, or is not yet valid';
  const problem = dateProblems[code ?? ''];
  return problem === undefined ? (code ?? message) : `the node's certificate ${problem}`;
}

function endpointOf(address: Address): { host: string; port: number } | { path: string } {
  return address.kind === 'tcp'
    ? { host: address.host, port: address.port }
    : { path: address.path };
}

function streamOf(socket: Socket, eventsFor: (stream: Stream) => StreamEvents): Stream {
  socket.setNoDelay(true).setKeepAlive(true, keepAliveMs);
  const isEncrypted = 'encrypted' in socket;
  const stream: Stream = {
    write: (bytes) => {
      if (!socket.writable) return true;
      // TLS never completes a write at once. A copy costs less than the growth of the caller's new buffer.
      socket.write(isEncrypted ? Buffer.from(bytes) : bytes);
      return isEncrypted || socket.writableLength === 0;
    },
    queued: () => socket.writableLength,
    pause: () => void socket.pause(),
    resume: () => void socket.resume(),
    end: () => {
      socket.end();
      setTimeout(() => socket.destroy(), lingerMs).unref();
    },
    close: () => void socket.destroy(),
  };
  const events = eventsFor(stream);
  let problem: string | undefined;
  socket.on('data', events.onBytes);
  socket.on('error', (error: NodeJS.ErrnoException) => {
    problem ??= problemOf(error);
  });
  socket.on('close', () => events.onClosed(problem));
  return stream;
}
