/** The module `compart/class`, which a class may import (docs/classes.md#alarms). */

/** The bundle supplies it. */
declare const $setAlarm: typeof setAlarm | undefined;

/**
 * Has the method `alarm` of this instance called once, at `atMs` or later. An instance has one
 * alarm, so this replaces the previous one. It does nothing outside a service, as in a unit test.
 *
 * @param atMs Milliseconds since 1970, or null to cancel the alarm.
 * @throws RangeError if the time is not a valid date.
 */
export function setAlarm(atMs: number | null): void {
  if (typeof $setAlarm !== 'undefined') $setAlarm(atMs);
}
