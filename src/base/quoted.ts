/** Quotes names for messages. */

/** Puts each name in backticks, and joins them. */
export function quotedList(names: Iterable<string>, separator = ', '): string {
  return Array.from(names, (name) => `\`${name}\``).join(separator);
}
