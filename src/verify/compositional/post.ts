/** What goes from member to member, by number: all that the others can tell of one. */
import { Interner } from '../model/packed-numbers.ts';
import { streamOf } from '../model/queued-messages.ts';
import type { System } from '../model/system.ts';

/** Messages that reach one receiver together; those of a stream are in its order. */
export type Parcel = number;

export const noParcel: Parcel = 0;

/** All that leaves a member in one step. */
export interface Sending {
  /** By member. */
  readonly parcels: readonly Parcel[];
  /** To clients, ascending. */
  readonly outputs: readonly number[];
  /** Of its ordered messages. */
  readonly streams: readonly number[];
}

export type SendingId = number;

/** Of a step that nobody else can tell. */
export const silent: SendingId = 0;

export class Post {
  readonly #system: System;
  readonly #parcels = new Interner<readonly number[]>();
  readonly #sendings = new Interner<Sending>();

  constructor(system: System) {
    this.#system = system;
    this.parcelOf([]);
    this.sendingOf([], []);
  }

  parcelOf(messages: readonly number[]): Parcel {
    return this.#parcels.idOf(messages.join(), () => messages);
  }

  messages(parcel: Parcel): readonly number[] {
    return this.#parcels.at(parcel);
  }

  sendingOf(messages: readonly number[], outputs: readonly number[]): SendingId {
    return this.#sendings.idOf(`${messages} ${outputs}`, () => ({
      parcels: this.#system.engine.deployment.domains.map((_, member) =>
        this.parcelOf(messages.filter((id) => this.receiverOf(id) === member)),
      ),
      outputs,
      streams: messages.map((id) => streamOf(this.#system, id)).filter((stream) => stream >= 0),
    }));
  }

  sending(id: SendingId): Sending {
    return this.#sendings.at(id);
  }

  receiverOf(message: number): number {
    return this.#system.place(this.#system.input(message).process).group;
  }

  /** Receivers can tell which of the two was sent first. */
  areOrdered(one: SendingId, other: SendingId): boolean {
    const { streams } = this.sending(other);
    return this.sending(one).streams.some((stream) => streams.includes(stream));
  }
}
