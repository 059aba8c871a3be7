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

/** Turns a name into a safe identifier. `number` makes it unique. */
export function identifier(name: string, number: number): string {
  const plain = name.replace(/[^A-Za-z0-9_]/g, '_').slice(0, 32);
  return `${plain}_${number}`;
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
