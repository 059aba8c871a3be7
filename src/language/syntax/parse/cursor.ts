/**
 * The parser's state: its position in the token stream, the spans and diagnostics collected so far,
 * and panic-mode error recovery.
 */

import { defined } from '../../../base/assert.ts';
import type { Diagnostic } from '../../../base/diagnostic.ts';
import type { Span } from '../../../base/source.ts';
import type { Expression } from '../../ir/expression.ts';
import type { Name } from '../ast.ts';
import { syntaxMessages } from '../messages.ts';
import { reservedWords } from './keywords.ts';
import type { TokenKind, Tokens } from './lexer.ts';
import { clauseStarts, isItemStart, isStatementStart, matchingBrackets } from './lookahead.ts';

/** The deepest allowed nesting of expressions and types. Later phases traverse them recursively. */
const nestingMax = 200;

/**
 * A position in the token stream. By convention, a parsing function returns null after it has
 * reported an error, and its caller then fails too.
 */
export class Cursor {
  readonly text: string;
  readonly tokens: Tokens;
  readonly diagnostics: Diagnostic[] = [];
  readonly spans: Map<object, Span> = new Map();
  /** Names whose declarations failed to parse. */
  readonly unparsedNames: Set<string> = new Set();
  index = 0;
  /** The current nesting depth of the expression or type being parsed. */
  nesting = 0;
  readonly #depths: Map<object, number> = new Map();
  readonly #closers: ReadonlyMap<number, number>;
  readonly #clauseStarts: ReadonlySet<number>;

  constructor(text: string, tokens: Tokens) {
    this.text = text;
    this.tokens = tokens;
    this.#closers = matchingBrackets(tokens);
    this.#clauseStarts = clauseStarts(tokens, this.#closers);
  }

  kind(ahead: number = 0): TokenKind {
    return this.tokens.kinds[this.index + ahead] ?? 'end';
  }

  start(ahead: number = 0): number {
    return this.tokens.starts[this.index + ahead] ?? this.text.length;
  }

  /** Returns the text of a token, or the empty string at the end of the file. */
  word(ahead: number = 0): string {
    return this.text.slice(this.start(ahead), this.tokens.ends[this.index + ahead]);
  }

  isWord(word: string, ahead: number = 0): boolean {
    return this.kind(ahead) === 'name' && this.word(ahead) === word;
  }

  /** Returns the offset at which the previous token ends. */
  previousEnd(): number {
    return this.index === 0 ? 0 : (this.tokens.ends[this.index - 1] ?? 0);
  }

  currentSpan(): Span {
    return {
      start: this.start(),
      end: defined(this.tokens.ends[Math.min(this.index, this.tokens.ends.length - 1)], 'a token'),
    };
  }

  /** Returns the span from `start` to the end of the previous token. */
  spanFrom(start: number): Span {
    return { start, end: Math.max(start, this.previousEnd()) };
  }

  advance(): void {
    if (this.kind() !== 'end') this.index += 1;
  }

  accept(kind: TokenKind): boolean {
    if (this.kind() !== kind) return false;
    this.index += 1;
    return true;
  }

  acceptWord(word: string): boolean {
    if (!this.isWord(word)) return false;
    this.index += 1;
    return true;
  }

  /** Consumes a token of the given kind. Otherwise reports an error and returns false. */
  expect(kind: TokenKind, expected: string = `\`${kind}\``): boolean {
    if (this.accept(kind)) return true;
    this.unexpected(expected);
    return false;
  }

  expectWord(word: string): boolean {
    if (this.acceptWord(word)) return true;
    this.unexpected(`\`${word}\``);
    return false;
  }

  /** Consumes a name. `what` describes the expected name in the error message. */
  name(what: string): Name | null {
    if (this.kind() !== 'name' || this.word() === '_') {
      this.unexpected(what);
      return null;
    }
    const name: Name = { text: this.word(), span: this.currentSpan() };
    this.advance();
    return name;
  }

  /** Consumes a number such as `250` or `0.99`. Expressions have no such literals. */
  decimal(what: string): number | null {
    const start = this.start();
    if (!this.expect('int', what)) return null;
    if (this.accept('.') && !this.expect('int', 'digits after the decimal point')) return null;
    const span = this.spanFrom(start);
    const text = this.text.slice(start, span.end);
    // With more places, a small number would be printed with an exponent.
    if (/^\d+(\.\d{1,6})?$/.test(text)) return Number(text);
    const help = 'write at most 6 decimal places, without spaces';
    const parameters = { expected: what, found: `\`${text}\``, help };
    return this.report(syntaxMessages.report('IR0101', span, parameters));
  }

  /** Consumes the name of a declaration, and reports an error if it is a reserved word. */
  declaredName(what: string): Name | null {
    const name = this.name(`the name of ${what}`);
    if (name !== null && reservedWords.has(name.text)) {
      this.diagnostics.push(syntaxMessages.report('IR0104', name.span, { word: name.text, what }));
    }
    return name;
  }

  unexpected(expected: string, help: string | null = null): null {
    const found = this.found();
    return this.report(
      syntaxMessages.report('IR0101', this.currentSpan(), { expected, found, help }),
    );
  }

  report(diagnostic: Diagnostic): null {
    this.diagnostics.push(diagnostic);
    return null;
  }

  /** Describes the current token for an error message. */
  found(): string {
    if (this.kind() === 'end') return 'the end of the file';
    const word = this.word();
    return `\`${word.length > 40 ? `${word.slice(0, 37)}...` : word}\``;
  }

  /**
   * Records the span of a node that began at `start`. Compound expressions use `nested` instead.
   */
  withSpan<Node extends object>(node: Node, start: number): Node {
    this.spans.set(node, this.spanFrom(start));
    return node;
  }

  /**
   * Like `withSpan`, but reports an error and returns null if the tree is deeper than `nestingMax`.
   */
  nested<Node extends Expression>(
    node: Node,
    start: number,
    parts: readonly Expression[],
  ): Node | null {
    let depth = 1;
    for (const part of parts) {
      const inner = isLeaf(part) ? 0 : (this.#depths.get(part) ?? 1);
      if (inner >= depth) depth = inner + 1;
    }
    if (depth > nestingMax) {
      return this.report(
        syntaxMessages.report('IR0103', this.spanFrom(start), { limit: nestingMax }),
      );
    }
    // Most nodes have depth 1, which is the default and is not stored.
    if (depth > 1) this.#depths.set(node, depth);
    return this.withSpan(node, start);
  }

  /**
   * Runs `read` one nesting level deeper. Reports an error and returns null beyond `nestingMax`.
   */
  descend<Node>(read: () => Node | null): Node | null {
    if (this.nesting >= nestingMax) {
      return this.report(
        syntaxMessages.report('IR0103', this.currentSpan(), { limit: nestingMax }),
      );
    }
    this.nesting += 1;
    const node = read();
    this.nesting -= 1;
    return node;
  }

  /** Returns true if a clause starts here: a head followed by a clause operator. */
  atClause(): boolean {
    return this.#clauseStarts.has(this.index);
  }

  /** Recovers from an error by skipping to the next statement or to the end of the block. */
  skipToStatement(): void {
    while (this.kind() !== 'end') {
      if (this.kind() === '}' || this.atClause()) return;
      if (this.startsLine() && (isStatementStart(this) || isItemStart(this))) return;
      this.#skipToken();
    }
  }

  /**
   * Recovers from an error in the declaration that began at token `began`. Skips to the next
   * declaration, or to the `}` of the enclosing log.
   */
  skipToItem(began: number): void {
    const enclosing = [...this.#closers].filter(([open, close]) => open < began && close > began);
    const ends = new Set(enclosing.map(([, close]) => close));
    while (this.kind() !== 'end' && !ends.has(this.index)) {
      if (this.startsLine() && isItemStart(this)) return;
      this.advance();
    }
  }

  /**
   * Skips one token, or a whole `{ .. }` group so that its `}` does not end the enclosing block.
   */
  #skipToken(): void {
    const closer = this.kind() === '{' ? this.#closers.get(this.index) : undefined;
    this.index = closer === undefined ? this.index + 1 : closer + 1;
  }

  /** Returns true if the current token is the first on its line. */
  startsLine(): boolean {
    return /[\n\r]/.test(this.text.slice(this.previousEnd(), this.start())) || this.index === 0;
  }
}

function isLeaf(expression: Expression): boolean {
  switch (expression.kind) {
    case 'variable':
    case 'wildcard':
    case 'int':
    case 'bool':
    case 'string':
    case 'parameter':
    case 'me':
      return true;
    default:
      return false;
  }
}
