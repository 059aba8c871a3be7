/**
 * Building blocks of generated JavaScript.
 *
 * No program text reaches the output unescaped: names become identifiers of letters, digits and
 * `_`, constants become JSON, and everything else goes into line comments.
 */

/** Lines of code, each with its indentation. */
export type Lines = readonly string[];

export function indent(lines: Lines): Lines {
  return lines.map((line) => (line === '' ? '' : `  ${line}`));
}

/** Emits `head { body }`. */
export function block(head: string, body: Lines): Lines {
  return [`${head} {`, ...indent(body), '}'];
}

/**
 * Returns the identifier `label`, `number`, `__`, `name`, such as `t3__votes`. The label and the
 * number must identify it. The program's `name` is only a hint for the reader.
 *
 * No label, prefix or fixed name of the generator contains `__`. Two identifiers that differ before
 * their first `__` therefore differ for all programs, and none equals a keyword or a helper.
 */
export function identifier(label: string, number: number, name: string): string {
  return `${label}${number}__${name.replace(/[^A-Za-z0-9_]/g, '_').slice(0, 32)}`;
}

/**
 * Emits a constant as JSON. U+2028 and U+2029 are escaped, because old parsers end a line at them.
 */
export function literal(value: number | boolean | string): string {
  if (Object.is(value, -0)) return '0';
  return JSON.stringify(value).replace(/[\u2028\u2029]/g, escapeUnit);
}

/** Emits line comments, escaping every character that could end a line. */
export function comment(text: string): Lines {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: line ends and other control characters are escaped
  const safe = (line: string): string => line.replace(/[\u0000-\u001f\u2028\u2029]/g, escapeUnit);
  return text.split('\n').map((line) => `// ${safe(line)}`);
}

/** Emits an array literal. */
export function list(items: readonly string[]): string {
  return `[${items.join(', ')}]`;
}

/** Emits an array of the record's columns, starting at column `from`. */
export function factOf(record: string, arity: number, from = 0): string {
  return list(Array.from({ length: arity - from }, (_, at) => `${record}.c${at + from}`));
}

export function range(count: number): readonly number[] {
  return Array.from({ length: count }, (_, at) => at);
}

function escapeUnit(unit: string): string {
  return `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
