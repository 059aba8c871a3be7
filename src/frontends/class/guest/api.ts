/** The module `compart/class`, which a class may import (docs/reference/classes.md). */

/** The client id and the request id of a call. */
export type Ticket = readonly [client: number, id: number];

/** What a service does for the call that it is running. */
export interface Service {
  setAlarm(atMs: number | null): void;
  caller(): string;
  defer(reply: object): Ticket;
  answer(ticket: Ticket, outcome: 'returned' | 'threw', value: unknown): void;
}

/** The bundle supplies it. */
declare const $service: Service | undefined;

function service(): Service | null {
  return typeof $service === 'undefined' ? null : $service;
}

/**
 * Has the method `alarm` of this instance called once, at `atMs` or later. An instance has one
 * alarm, so this replaces the previous one. It does nothing outside a service, as in a unit test.
 *
 * @param atMs Milliseconds since 1970, or null to cancel the alarm.
 * @throws RangeError if the time is not a valid date.
 */
export function setAlarm(atMs: number | null): void {
  service()?.setAlarm(atMs);
}

/** Returns the name in the credential of the current call. It is empty in an alarm, and outside a service. */
export function caller(): string {
  return service()?.caller() ?? '';
}

/**
 * The answer to the current call, to be given later. The method keeps it in a field, and returns it.
 * Another call or the alarm then settles it. Only the first answer counts.
 */
export class Reply<Result> {
  #ticket = service()?.defer(this);

  resolve(result: Result): void {
    this.#settle('returned', result);
  }

  /** Fails the call with this message. Unlike a `throw`, it takes back no change. */
  reject(message: string): void {
    this.#settle('threw', message);
  }

  /** @throws TypeError always, because a reply is no result. */
  toJSON(): never {
    throw new TypeError('only the call that has made a Reply can return it, and only on its own');
  }

  #settle(outcome: 'returned' | 'threw', value: unknown): void {
    if (this.#ticket !== undefined) service()?.answer(this.#ticket, outcome, value);
    this.#ticket = undefined;
  }
}
