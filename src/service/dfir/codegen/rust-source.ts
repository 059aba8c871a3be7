/**
 * Building blocks of generated Rust.
 *
 * No program text reaches the output unescaped: names become identifiers of ASCII letters, digits
 * and `_`, and strings and comments have their control characters escaped.
 */

/** Lines of code, each with its indentation. */
export type Lines = readonly string[];

export function indent(lines: Lines): Lines {
  return lines.map((line) => (line === '' ? '' : `    ${line}`));
}

/** Emits `head { body }`, followed by `tail`. */
export function block(head: string, body: Lines, tail = ''): Lines {
  return [`${head} {`, ...indent(body), `}${tail}`];
}

/** Joins groups of lines with an empty line between them. Empty groups are left out. */
export function paragraphs(groups: readonly Lines[]): Lines {
  const filled = groups.filter((lines) => lines.length > 0);
  return filled.flatMap((lines, at) => (at === 0 ? lines : ['', ...lines]));
}

export function stringLiteral(text: string): string {
  return `"${escaped(text.replace(/["\\]/g, '\\$&'))}"`;
}

/** Emits a line comment. `marker` is `//`, `///` or `//!`. */
export function comment(marker: string, text: string): string {
  return `${marker} ${escaped(text)}`;
}

/** Escapes line breaks, and the invisible characters that the Rust compiler rejects. */
function escaped(text: string): string {
  return text.replace(
    /[\p{C}\p{Zl}\p{Zp}]/gu,
    (each) => `\\u{${each.codePointAt(0)?.toString(16)}}`,
  );
}

/** Rust implements its standard traits for tuples of up to this many items. */
const tupleItemsMax = 12;

/** Emits a tuple. A long one ends in a nested tuple, which `wrapRest` marks as a `More`. */
function nested(items: readonly string[], wrapRest: (rest: string) => string): string {
  if (items.length === 1) return `(${items[0]},)`;
  if (items.length <= tupleItemsMax) return `(${items.join(', ')})`;
  const direct = items.slice(0, tupleItemsMax - 1);
  const rest = nested(items.slice(direct.length), wrapRest);
  return `(${direct.join(', ')}, ${wrapRest(rest)})`;
}

export function tuple(values: readonly string[]): string {
  return nested(values, (rest) => `More(${rest})`);
}

export function tupleType(types: readonly string[]): string {
  return nested(types, (rest) => `More<${rest}>`);
}

/** Emits the field access for item `at` of a tuple of `size` items, such as `.2`. */
export function itemPath(at: number, size: number): string {
  const direct = tupleItemsMax - 1;
  if (size <= tupleItemsMax || at < direct) return `.${at}`;
  return `.${direct}.0${itemPath(at - direct, size - direct)}`;
}

const keywords = `abstract as async await become box break const continue crate do dyn else enum
  extern false final fn for gen if impl in let loop macro match mod move mut override priv pub ref
  return self static struct super trait true try type typeof unsafe unsized use virtual where while
  yield`.split(/\s+/);

/** Hands out distinct identifiers in snake case. */
export class Names {
  readonly #taken: Set<string>;

  /** `reserved` are identifiers that the surrounding code uses. */
  constructor(reserved: Iterable<string> = []) {
    this.#taken = new Set([...keywords, ...reserved]);
  }

  /** Returns a new identifier that resembles `hint`. */
  take(hint: string): string {
    const words = hint.replace(/([a-z0-9])([A-Z])/g, '$1_$2').toLowerCase();
    const plain = words.replace(/[^a-z0-9]+/g, '_').replace(/^_|_$/g, '');
    const base = /^[a-z]/.test(plain) ? plain : `v${plain}`;
    let name = base;
    for (let number = 2; this.#taken.has(name); number++) name = `${base}_${number}`;
    this.#taken.add(name);
    return name;
  }

  /** Returns a copy, whose identifiers may be handed out again here. */
  nested(): Names {
    return new Names(this.#taken);
  }
}

export function slice(items: readonly string[]): string {
  return `&[${items.join(', ')}]`;
}
