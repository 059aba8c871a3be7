/**
 * Decides when a request is served, and limits what connections can hold meanwhile (ADR 55).
 * Strangers and callers with the token have separate budgets, so a stranger never evicts a caller.
 */

import { type IncomingMessage, type Server, type ServerResponse, STATUS_CODES } from 'node:http';
import { at } from '../../base/assert.ts';
import type { Clock } from '../wire/stream.ts';
import { Budget } from './budget.ts';

type Socket = IncomingMessage['socket'];
type Budgets = Readonly<Record<'connections' | 'bytes', Budget>>;

const bytesMax = 64 << 20;

/** The memory of the objects around a request, and around a chunk of its body, in bytes. */
const requestOverhead = 2048;
const chunkOverhead = 256;

/** Node.js reads about this many bytes of a body that nobody consumes yet. */
const readAheadBytes = 80 << 10;

/** The rate at which bodies are refused for overload, and the longest delay that it may cause. */
const refusedBytesPerMs = 16 << 10;
const refusalDelayMaxMs = 20_000;

const parserStatuses: Readonly<Record<string, number>> = {
  ERR_HTTP_REQUEST_TIMEOUT: 408,
  HPE_HEADER_OVERFLOW: 431,
};

export class Admission {
  readonly #strangers: Budgets;
  readonly #callers: Budgets;
  /** The connections that have presented the token, and whether each awaits the end of a call. */
  readonly #trusted = new WeakMap<object, boolean>();
  readonly #clock: Clock;
  #nextRefusalAt = 0;

  /** A process without free file descriptors accepts nobody, so each class gets a third of them. */
  constructor(filesMax: number, clock: Clock) {
    this.#clock = clock;
    const connectionsMax = Math.min(filesMax / 3, 8192);
    this.#strangers = { connections: new Budget(connectionsMax), bytes: new Budget(bytesMax) };
    this.#callers = { connections: new Budget(connectionsMax), bytes: new Budget(bytesMax) };
  }

  /** Calls `onConnections` with the number of open connections whenever it changes. */
  watch(server: Server, onConnections?: (count: number) => void): void {
    // Node.js reports the connection below a TLS socket separately, and only the address links them.
    const plain = new Map<string, Socket>();
    const addressOf = (socket: Socket): string => `${socket.remoteAddress} ${socket.remotePort}`;
    server.on('connection', (socket) => {
      const address = addressOf(socket);
      plain.set(address, socket);
      onConnections?.(plain.size);
      socket.on('close', () => {
        if (plain.get(address) === socket) plain.delete(address);
        onConnections?.(plain.size);
      });
      this.#opened(socket);
    });
    server.on('secureConnection', (socket: Socket) => {
      this.#strangers.connections.release(plain.get(addressOf(socket)) ?? socket);
      this.#opened(socket);
    });
    // By default, a malformed request gets its 400 in place of the response to an earlier call.
    server.on('clientError', ({ code = '' }: NodeJS.ErrnoException, socket) => {
      const status = parserStatuses[code] ?? 400;
      const head = `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\n\r\n`;
      if (socket.writable && !this.#trusted.get(socket)) socket.write(head);
      socket.destroy();
    });
  }

  /** Calls `serve` once all earlier requests of the connection have their responses. */
  admit(response: ServerResponse, hasToken: boolean, serve: () => void): void {
    const { req: request } = response;
    const { socket } = request;
    if (socket.destroyed) return;
    if (hasToken && !this.#trusted.has(socket)) {
      this.#strangers.connections.release(socket);
      this.#trusted.set(socket, false);
      this.#callers.connections.charge(socket, 1, () => socket.destroy());
    }
    // Node.js assigns the socket to a pipelined response when the previous one has been written.
    if (response.socket !== null) {
      serve();
      return;
    }
    response.once('socket', () => setImmediate(() => socket.destroyed || serve()));
    const { headers, rawHeaders, url = '' } = request;
    const announced = headers['transfer-encoding']
      ? Infinity
      : Number(headers['content-length'] ?? 0);
    const head = url.length + rawHeaders.join('').length + rawHeaders.length * 32;
    const size = requestOverhead + head + Math.min(announced, readAheadBytes);
    const { bytes } = this.#budgetsOf(socket);
    request.on('close', () => bytes.release(request));
    bytes.charge(request, size, () => socket.destroy());
  }

  /** Accounts for the latest chunk of an incomplete body. `evict` must respond, and drop all chunks. */
  buffered(request: IncomingMessage, chunks: readonly Buffer[], evict: () => void): void {
    const { bytes } = this.#callers;
    if (chunks.length === 1) request.on('close', () => bytes.release(request));
    bytes.charge(request, at(chunks, chunks.length - 1).length + chunkOverhead, evict);
  }

  /** Protects the connection until the response. Returns false if it has been closed already. */
  beginCall(request: IncomingMessage): boolean {
    this.#callers.bytes.release(request);
    // Node.js goes on parsing requests after a response has ended the connection.
    if (!request.socket.writable) return false;
    this.#callers.connections.clear(request.socket);
    this.#trusted.set(request.socket, true);
    return true;
  }

  /**
   * Calls `refuse` after a delay that grows with the bytes that were refused before. Callers that send
   * a large body again at once would otherwise leave the host no time for anything but parsing.
   */
  paceRefusal(bytes: number, refuse: () => void): void {
    const now = this.#clock.now();
    const delayMs = Math.min(Math.max(this.#nextRefusalAt - now, 0), refusalDelayMaxMs);
    this.#nextRefusalAt = now + delayMs + bytes / refusedBytesPerMs;
    this.#clock.after(delayMs, refuse);
  }

  /** Makes the connection the newest, and accounts for what its peer has not read yet. */
  responded(response: ServerResponse): void {
    const { req: request, writableLength } = response;
    const { socket } = request;
    const { connections, bytes } = this.#budgetsOf(socket);
    bytes.release(request);
    if (socket.destroyed) return;
    connections.clear(socket);
    connections.charge(socket, 1, () => socket.destroy());
    if (this.#trusted.has(socket)) this.#trusted.set(socket, false);
    if (writableLength === 0) return;
    response.on('close', () => bytes.release(response));
    bytes.charge(response, writableLength, () => socket.destroy());
  }

  #opened(socket: Socket): void {
    socket.on('close', () => this.#budgetsOf(socket).connections.release(socket));
    this.#strangers.connections.charge(socket, 1, () => socket.destroy());
  }

  #budgetsOf(socket: Socket): Budgets {
    return this.#trusted.has(socket) ? this.#callers : this.#strangers;
  }
}
