/**
 * The output buffer of the formatter, which interleaves the source's comments with formatted lines.
 *
 * A comment before or inside a declaration, clause or literal is written before it. A trailing
 * comment stays at the end of its line.
 */

import type { Span } from '../../base/source.ts';
import { fill, type Pieces } from '../ir/print/layout.ts';
import type { Comment } from './parse/lexer.ts';

export class CommentWriter {
  readonly text: string;
  /** The number of spaces before each further line, in addition to its own indentation. */
  margin = 0;
  readonly #comments: readonly Comment[];
  readonly #lines: string[] = [];
  /** The index of the next comment to write. */
  #next = 0;
  /** The source offset at which the last written element ends. Null at the start of a block. */
  #lastEnd: number | null = null;

  constructor(text: string, comments: readonly Comment[]) {
    this.text = text;
    this.#comments = comments;
  }

  /**
   * Writes the `lines` of the element at `span`, preceded by the comments before and inside it, and
   * followed by its trailing comment.
   */
  write(span: Span, lines: readonly string[], indent: number): void {
    this.writeCommentsBefore(span, indent);
    for (const line of lines) this.#push(line);
    this.#lastEnd = span.end;
    this.#writeTrailingComment();
  }

  /** Like `write`, but drops blank lines before the element. */
  writeInside(span: Span, lines: readonly string[], indent: number): void {
    this.#lastEnd = null;
    this.write(span, lines, indent);
  }

  /** Writes the lines that open a block. Blank lines directly after them are dropped. */
  open(header: Span, lines: readonly string[], indent: number): void {
    this.write(header, lines, indent);
    this.#lastEnd = null;
  }

  /** Writes the remaining comments of a block, then its closing line. */
  close(block: Span, line: string, indent: number): void {
    this.writeCommentsBefore({ start: block.end - 1, end: block.end - 1 }, indent);
    if (this.#lines.at(-1) === '') this.#lines.pop();
    this.#push(line);
    this.#lastEnd = block.end;
    this.#writeTrailingComment();
  }

  /** Writes the pending comments that start before the end of `span`, one per line. */
  writeCommentsBefore(span: Span, indent: number): void {
    for (;;) {
      const comment = this.#comments[this.#next];
      if (comment === undefined || comment.span.start >= Math.max(span.start, span.end)) break;
      // A comment from inside the element moves directly before it.
      const offset = Math.min(comment.span.start, span.start);
      this.#keepBlankLine(offset);
      this.#push(' '.repeat(indent) + comment.text);
      this.#lastEnd = Math.min(comment.span.end, span.start);
      this.#next += 1;
    }
    this.#keepBlankLine(span.start);
  }

  /** Returns true if a pending comment starts in the range of offsets `[start, end)`. */
  hasCommentBetween(start: number, end: number): boolean {
    for (let index = this.#next; index < this.#comments.length; index++) {
      const at = this.#comments[index]?.span.start ?? end;
      if (at >= end) return false;
      if (at >= start) return true;
    }
    return false;
  }

  finish(): string {
    this.writeCommentsBefore({ start: this.text.length, end: this.text.length }, 0);
    while (this.#lines.at(-1) === '') this.#lines.pop();
    return this.#lines.length === 0 ? '' : `${this.#lines.join('\n')}\n`;
  }

  /** Breaks pieces into lines that fit beside the margin. */
  fill(pieces: Pieces, indent: number): readonly string[] {
    return fill(pieces, this.margin + indent).map((line) => line.slice(this.margin));
  }

  #push(line: string): void {
    this.#lines.push(' '.repeat(this.margin) + line);
  }

  /** Writes one blank line if the source has any between the last element and `start`. */
  #keepBlankLine(start: number): void {
    if (this.#lastEnd === null) return;
    const between = this.text.slice(this.#lastEnd, start);
    const breaks = between.match(/\r\n|\n|\r/g)?.length ?? 0;
    if (breaks >= 2 && this.#lines.at(-1) !== '') this.#lines.push('');
  }

  /**
   * Appends the next comment to the last line if only spaces, `,` or `;` separate it from the
   * element.
   */
  #writeTrailingComment(): void {
    const comment = this.#comments[this.#next];
    const last = this.#lines.at(-1);
    if (comment === undefined || last === undefined || this.#lastEnd === null) return;
    if (comment.span.start < this.#lastEnd) return;
    if (!/^[ \t,;]*$/.test(this.text.slice(this.#lastEnd, comment.span.start))) return;
    this.#lines[this.#lines.length - 1] = `${last} ${comment.text}`;
    this.#lastEnd = comment.span.end;
    this.#next += 1;
  }
}
