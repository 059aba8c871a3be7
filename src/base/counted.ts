/** Formats counts for messages and reports. */

/** Formats a count with its noun, such as `1 rule` or `2 rules`. */
export function counted(count: number, noun: string, plural: string = `${noun}s`): string {
  return `${grouped(count)} ${count === 1 ? noun : plural}`;
}

/** Formats an integer with thousands separators, such as `4,812`. */
export function grouped(count: number): string {
  return String(count).replace(/\B(?=(\d{3})+$)/g, ',');
}
