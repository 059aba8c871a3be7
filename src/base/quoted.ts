/** Quotes and lists names for messages. */

/** Puts each name in backticks, and joins them. */
export function quotedList(names: Iterable<string>, separator = ', '): string {
  return Array.from(names, (name) => `\`${name}\``).join(separator);
}

/** Joins the first `max` names and counts the rest, as in `a, b and 3 more`. */
export function nameList(names: readonly string[], max: number): string {
  if (names.length <= max) return names.join(', ');
  return `${names.slice(0, max).join(', ')} and ${names.length - max} more`;
}
