/**
 * The alphabet of the compositional search: interned actions, which are all that one member can
 * observe of another.
 */
import { Interner } from '../model/packed-numbers.ts';
import { type System, streamOf } from '../model/system.ts';

/**
 * The id of a list of messages that reach one receiver together. Messages of a stream are in stream
 * order.
 */
export type Delivery = number;

export const noDelivery: Delivery = 0;

/** Everything that leaves a member in one step. */
export interface Action {
  /** Indexed by receiving member. */
  readonly deliveries: readonly Delivery[];
  /** The outputs to clients, ascending. */
  readonly outputs: readonly number[];
  /** The streams of the action's ordered messages. */
  readonly streams: readonly number[];
}

export type ActionId = number;

/** The action of an internal step, which sends nothing outside the member. */
export const silent: ActionId = 0;

export class ActionTable {
  readonly #system: System;
  readonly #deliveries = new Interner<readonly number[]>();
  readonly #actions = new Interner<Action>();

  constructor(system: System) {
    this.#system = system;
    // The first ids go to `noDelivery` and `silent`.
    this.deliveryOf([]);
    this.actionOf([], []);
  }

  deliveryOf(messages: readonly number[]): Delivery {
    return this.#deliveries.idOf(messages.join(), () => messages);
  }

  messages(delivery: Delivery): readonly number[] {
    return this.#deliveries.at(delivery);
  }

  actionOf(messages: readonly number[], outputs: readonly number[]): ActionId {
    return this.#actions.idOf(`${messages} ${outputs}`, () => ({
      deliveries: this.#system.engine.deployment.domains.map((_, member) =>
        this.deliveryOf(messages.filter((id) => this.receiverOf(id) === member)),
      ),
      outputs,
      streams: messages.map((id) => streamOf(this.#system, id)).filter((stream) => stream >= 0),
    }));
  }

  action(id: ActionId): Action {
    return this.#actions.at(id);
  }

  receiverOf(message: number): number {
    return this.#system.place(this.#system.input(message).process).group;
  }

  /** Returns whether two actions share a stream, so that a receiver can observe their order. */
  areOrdered(one: ActionId, other: ActionId): boolean {
    const { streams } = this.action(other);
    return this.action(one).streams.some((stream) => streams.includes(stream));
  }
}
