/**
 * Decides which gateways accept new connections (ADR 55). With few connections, each further gateway
 * only adds a hop and a wake-up to every round. So the first one accepts alone while it has room.
 * The others stand by under a lease, which runs out if the supervisor hangs.
 */

import { fewConnections } from '../../language/plan/machines.ts';
import type { SocketHandle } from '../wire/sockets.ts';
import type { Clock } from '../wire/stream.ts';

export const standbyLimits = {
  /** New connections wait for a first gateway that hangs for up to two of these periods. */
  pingMs: 250,
  renewMs: 2_000,
  leaseMs: 5_000,
};

/** `standBy` comes with the socket from which the gateway accepts afterwards. `ping` asks for its room. */
export interface ToStandby {
  readonly kind: 'standBy' | 'accept' | 'ping';
}

interface Candidate {
  /** False if it has many connections, is stopping, or has missed a ping. */
  hasRoom: boolean;
  owesAnswer: boolean;
  /** When its lease was last renewed, or null if it accepts. */
  leasedAt: number | null;
}

export interface AcceptorsOptions<Gateway> {
  readonly clock: Clock;
  /** Returns the gateway that should accept alone, if it runs. */
  readonly first: () => Gateway | undefined;
  readonly send: (gateway: Gateway, message: ToStandby) => void;
}

/** The supervisor's side. It ignores a gateway that is still starting, which accepts meanwhile. */
export class Acceptors<Gateway> {
  readonly #options: AcceptorsOptions<Gateway>;
  readonly #candidates = new Map<Gateway, Candidate>();
  #isPinging = false;

  constructor(options: AcceptorsOptions<Gateway>) {
    this.#options = options;
  }

  add(gateway: Gateway): void {
    this.#candidates.set(gateway, { hasRoom: false, owesAnswer: false, leasedAt: null });
    if (this.#isPinging) this.#choose();
    else this.#pingFirst();
  }

  remove(gateway: Gateway): void {
    this.#candidates.delete(gateway);
    this.#choose();
  }

  handleRoom(gateway: Gateway, hasRoom: boolean): void {
    const candidate = this.#candidates.get(gateway);
    if (candidate === undefined) return;
    candidate.hasRoom = hasRoom;
    candidate.owesAnswer = false;
    this.#choose();
  }

  #pingFirst(): void {
    const { clock, first, send } = this.#options;
    this.#isPinging = this.#candidates.size > 1;
    if (!this.#isPinging) return;
    const gateway = first();
    const candidate = gateway && this.#candidates.get(gateway);
    if (candidate?.owesAnswer) candidate.hasRoom = false;
    else if (candidate) {
      candidate.owesAnswer = true;
      send(gateway, { kind: 'ping' });
    }
    this.#choose();
    clock.after(standbyLimits.pingMs, () => this.#pingFirst());
  }

  #choose(): void {
    const { clock, send } = this.#options;
    const first = this.#options.first();
    const isAlone = first !== undefined && this.#candidates.get(first)?.hasRoom;
    const now = clock.now();
    for (const [gateway, candidate] of this.#candidates) {
      if (gateway === first || !isAlone) {
        if (candidate.leasedAt !== null) send(gateway, { kind: 'accept' });
        candidate.leasedAt = null;
      } else if (now - (candidate.leasedAt ?? -Infinity) >= standbyLimits.renewMs) {
        send(gateway, { kind: 'standBy' });
        candidate.leasedAt = now;
      }
    }
  }
}

export interface StandbyOptions {
  readonly clock: Clock;
  /** Takes new connections from this socket, or none if it is null. */
  readonly acceptFrom: (socket: SocketHandle | null) => void;
  /** Tells the supervisor whether this gateway could take all new connections. */
  readonly reportRoom: (hasRoom: boolean) => void;
}

/** The side of a gateway, which accepts at first. */
export class Standby {
  readonly #options: StandbyOptions;
  #lease: { readonly socket: SocketHandle; readonly cancel: () => void } | null = null;
  #isCrowded = false;
  #isStopped = false;

  constructor(options: StandbyOptions) {
    this.#options = options;
  }

  handle({ kind }: ToStandby, socket?: SocketHandle): void {
    if (kind === 'ping') this.#reportRoom();
    else if (this.#isStopped) socket?.close();
    else if (socket === undefined) this.#accept();
    else this.#standBy(socket);
  }

  /** A crowded gateway has room again at half the limit, so that the others do not start and stop often. */
  handleConnections(count: number): void {
    const wasCrowded = this.#isCrowded;
    this.#isCrowded = count > fewConnections / (wasCrowded ? 2 : 1);
    if (this.#isCrowded !== wasCrowded) this.#reportRoom();
  }

  stop(): void {
    this.#isStopped = true;
    this.#endLease()?.close();
    this.#reportRoom();
  }

  #reportRoom(): void {
    this.#options.reportRoom(!this.#isCrowded && !this.#isStopped);
  }

  #standBy(socket: SocketHandle): void {
    const { clock, acceptFrom } = this.#options;
    const previous = this.#endLease();
    if (previous === undefined) acceptFrom(null);
    else previous.close();
    this.#lease = { socket, cancel: clock.after(standbyLimits.leaseMs, () => this.#accept()) };
  }

  #accept(): void {
    const socket = this.#endLease();
    if (socket !== undefined) this.#options.acceptFrom(socket);
  }

  #endLease(): SocketHandle | undefined {
    const lease = this.#lease;
    this.#lease = null;
    lease?.cancel();
    return lease?.socket;
  }
}
