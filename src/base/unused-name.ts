/** Generates fresh names. */

/** Returns the first of `hint`, `hint2`, `hint3`, … that is not in `taken`. */
export function unusedName(hint: string, taken: ReadonlySet<string>): string {
  let name = hint;
  for (let number = 2; taken.has(name); number += 1) name = `${hint}${number}`;
  return name;
}

/** Like `unusedName`, but also adds the name to `taken`. */
export function claimName(hint: string, taken: Set<string>): string {
  const name = unusedName(hint, taken);
  taken.add(name);
  return name;
}

/** Joins words in camel case: `leader` and `reply` become `leaderReply`. */
export function camelCase(first: string, ...rest: readonly string[]): string {
  return [first, ...rest.map((word) => `${word.charAt(0).toUpperCase()}${word.slice(1)}`)].join('');
}
