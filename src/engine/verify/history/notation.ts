/**
 * Splits the text of a history into entries. It reads JSON, EDN and Jepsen's text log.
 *
 * The reader is our own because a history needs exact numbers and a line number for each entry.
 * `JSON.parse` and `edn-data` round large integers, and the latter also accepts truncated text.
 */
import { type ClientValue, isMap, parseNumber, printClientValue, setOf } from './value.ts';

/** The formats of a history file. */
export type HistoryFormat = 'json' | 'edn' | 'log';

/** One top-level value of a history, and the 1-based line on which it starts. */
export interface Entry {
  readonly line: number;
  readonly value: ClientValue;
  /** True if the entry is an element of one enclosing list. */
  readonly isEnclosed: boolean;
}

/** Thrown while a history is read. `parseClientHistory` turns it into a diagnostic. */
export class MalformedHistory extends Error {
  readonly line: number;

  constructor(line: number, message: string) {
    super(message);
    this.line = line;
  }
}

/** A client's line in a log: any prefix, then the process, the type, the function and the value. */
const logLine = /(?:^|\s)(\d+)[ \t]+:(invoke|ok|fail|info)[ \t]+(\S+)(.*)/;

/** Guesses the format from the first characters. Unrecognizable text counts as JSON. */
export function detectFormat(text: string): HistoryFormat {
  if (/^\s*(\[\s*)?\{\s*"/.test(text)) return 'json';
  if (/^\s*([;#({]|\[[\s,]*[;#{\]])/.test(text)) return 'edn';
  return logLine.test(text) ? 'log' : 'json';
}

/** Yields the entries, which follow each other or are the elements of one list. */
export function entriesOf(text: string, format: HistoryFormat): Iterable<Entry> {
  return format === 'log' ? logEntries(text) : new Reader(text, format, 1).entries();
}

/** Parses text that consists of one value. */
export function parseValue(text: string, format: HistoryFormat): ClientValue {
  const reader = new Reader(text, format === 'json' ? 'json' : 'edn', 1);
  const value = reader.value();
  reader.expect('');
  return value;
}

function* logEntries(text: string): Iterable<Entry> {
  if (!logLine.test(text)) {
    throw new MalformedHistory(1, 'the log has no line such as `3 :invoke :cas [1 2]`');
  }
  for (const [at, content] of text.split('\n').entries()) {
    const [, process, type = '', f = '', rest = ''] = logLine.exec(content) ?? [];
    if (process === undefined) continue;
    const line = at + 1;
    // Free text may follow the value, and may replace the value of an operation that went wrong.
    const value = type === 'invoke' || type === 'ok' ? new Reader(rest, 'edn', line).value() : null;
    const fields = { process: Number(process), type, f: parseValue(f, 'log'), value };
    yield { line, value: { entries: Object.entries(fields) }, isEnclosed: false };
  }
}

const stringToken = String.raw`"[^"\\]*(?:\\.[^"\\]*)*"`;

/** Skips blanks and captures one token. The token is empty at the end of the text. */
const tokenPatterns = {
  json: new RegExp(String.raw`\s*(${stringToken}|[\w.+-]+|.|$)`, 'ys'),
  edn: new RegExp(
    String.raw`(?:[\s,]|;[^\n]*)*(#?${stringToken}|#[{_]|#<[^>]*>|(?:\\.|[^\s,;"()[\]{}])[^\s,;"()[\]{}]*|.|$)`,
    'ys',
  ),
};

const closers = new Map([
  ['[', ']'],
  ['(', ')'],
  ['{', '}'],
  ['#{', '}'],
]);

const escapes: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', b: '\b', f: '\f' };

/** The limit keeps the recursion of reading and printing within the call stack. */
const depthMax = 500;

/** A recursive-descent parser with one token of lookahead. */
class Reader {
  readonly #text: string;
  readonly #notation: 'json' | 'edn';
  #token = '';
  /** The offset after the current token. */
  #end = 0;
  /** The line of the entry being read, and the offset of the first newline after its start. */
  #line: number;
  #newline: number;
  #depth = 0;

  constructor(text: string, notation: 'json' | 'edn', line: number) {
    this.#text = text;
    this.#notation = notation;
    this.#line = line;
    this.#newline = text.indexOf('\n');
    this.#advance();
  }

  *entries(): Iterable<Entry> {
    const closer = this.#token === '[' || this.#token === '(' ? closers.get(this.#token) : '';
    const isEnclosed = closer !== '';
    if (isEnclosed) this.#advance();
    for (let count = 0; this.#token !== closer && this.#token !== ''; count++) {
      if (isEnclosed && count > 0) this.#separator(',');
      yield { line: this.#seekLine(), value: this.value(), isEnclosed };
    }
    this.#seekLine();
    this.expect(closer ?? '');
    this.expect('');
  }

  value(): ClientValue {
    this.#descend();
    const value = this.#notation === 'json' ? this.#jsonValue() : this.#ednValue();
    this.#depth--;
    return value;
  }

  expect(token: string): void {
    if (this.#token !== token) this.#fail(tokenText(token));
    this.#advance();
  }

  #jsonValue(): ClientValue {
    const token = this.#token;
    if (token === '[' || token === '{') return this.#collection();
    let value = token.startsWith('"') ? null : parseNumber(token, 'json');
    try {
      value ??= JSON.parse(token) as string | boolean | null;
    } catch {
      this.#fail('a value');
    }
    this.#advance();
    return value;
  }

  #ednValue(): ClientValue {
    const token = this.#token;
    if (closers.has(token)) return this.#collection();
    if (/^[)\]}"#]?$/.test(token)) this.#fail('a value');
    this.#advance();
    if (token.startsWith('"')) return unescaped(token.slice(1, -1));
    if (/^#[a-zA-Z:]/.test(token)) {
      const value = this.value();
      return isMap(value)
        ? { ...value, tag: token }
        : { text: `${token} ${printClientValue(value)}` };
    }
    if (token === 'nil') return null;
    if (token === 'true' || token === 'false') return token === 'true';
    return parseNumber(token, 'edn') ?? { text: token === 'null' ? "'null" : token };
  }

  #collection(): ClientValue {
    const opener = this.#token;
    const closer = closers.get(opener);
    const members: ClientValue[] = [];
    const entries: [ClientValue, ClientValue][] = [];
    this.#advance();
    while (this.#token !== closer) {
      if (this.#token === '') this.#fail(`\`${closer}\``);
      if (members.length + entries.length > 0) this.#separator(',');
      const member = this.value();
      if (opener === '{') {
        this.#separator(':');
        entries.push([member, this.value()]);
      } else members.push(member);
    }
    this.#advance();
    if (opener === '{') return { entries };
    return opener === '#{' ? setOf(members) : members;
  }

  #descend(): void {
    this.#depth++;
    if (this.#depth > depthMax) this.#fail(`at most ${depthMax} levels of nesting`);
  }

  #separator(token: string): void {
    if (this.#notation === 'json') this.expect(token);
  }

  #advance(): void {
    const pattern = tokenPatterns[this.#notation];
    pattern.lastIndex = this.#end;
    this.#token = pattern.exec(this.#text)?.[1] ?? '';
    this.#end = pattern.lastIndex;
    if (this.#token !== '#_') return;
    // `#_` discards the next value.
    this.#descend();
    this.#advance();
    this.value();
    this.#depth--;
  }

  /** Moves the line counter to the current token. */
  #seekLine(): number {
    while (this.#newline >= 0 && this.#newline < this.#end - this.#token.length) {
      this.#line++;
      this.#newline = this.#text.indexOf('\n', this.#newline + 1);
    }
    return this.#line;
  }

  /** Blames the line where the entry starts, because a torn entry is noticed only after it. */
  #fail(expected: string): never {
    const line = this.#line;
    const place = this.#token === '' || this.#seekLine() === line ? '' : ` on line ${this.#line}`;
    const problem = `expected ${expected}, found ${tokenText(this.#token)}${place}`;
    const what = this.#notation === 'json' ? 'a JSON object' : 'valid EDN';
    throw new MalformedHistory(line, `not ${what}: ${problem}`);
  }
}

/** Replaces the escape sequences of an EDN string: `\uXXXX`, or a backslash and one character. */
function unescaped(text: string): string {
  const sequence = /\\(?:u([\da-fA-F]{4})|(.))/gs;
  return text.replace(sequence, (_, code: string | undefined, letter: string) => {
    if (code !== undefined) return String.fromCharCode(Number.parseInt(code, 16));
    return escapes[letter] ?? letter;
  });
}

function tokenText(token: string): string {
  return token === '' ? 'the end of the text' : `\`${token.slice(0, 30)}\``;
}
