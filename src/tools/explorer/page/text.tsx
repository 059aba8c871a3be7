/** Shows untrusted text. It only ever becomes text nodes, never markup. */

import type { Span } from '../../../base/source.ts';
import { aggregateWords, reservedWords } from '../../../language/syntax/parse/keywords.ts';
import { lex } from '../../../language/syntax/parse/lexer.ts';

/** A sentence of the compiler, in which backticks enclose code. */
export function Prose({ text }: { text: string }) {
  return <>{text.split('`').map((part, at) => (at % 2 === 0 ? part : <code>{part}</code>))}</>;
}

export function Notice({ text }: { text: string }) {
  return (
    <p class="notice">
      <Prose text={text} />
    </p>
  );
}

/** Returns the spans of a program's text that get a colour, in order, with their CSS classes. */
export function highlights(text: string): readonly (Span & { readonly style: string })[] {
  const { kinds, starts, ends, comments } = lex(text, 0);
  const tokens = kinds.flatMap((kind, at) => {
    const [start = 0, end = 0] = [starts[at], ends[at]];
    const word = text.slice(start, end);
    const isKeyword = reservedWords.has(word) || (aggregateWords.has(word) && text[end] === '<');
    if (isKeyword || /^:[-+~]$/.test(kind)) return [{ start, end, style: 'keyword' }];
    return kind === 'int' || kind === 'string' ? [{ start, end, style: 'literal' }] : [];
  });
  const remarks = comments.map(({ span }) => ({ ...span, style: 'comment' }));
  return [...tokens, ...remarks].sort((a, b) => a.start - b.start);
}

/** Source text with syntax colours. */
export function Code({ text }: { text: string }) {
  let done = 0;
  const parts = [];
  for (const { start, end, style } of highlights(text)) {
    parts.push(text.slice(done, start), <span class={style}>{text.slice(start, end)}</span>);
    done = end;
  }
  return (
    <code>
      {parts}
      {text.slice(done)}
    </code>
  );
}

const ruler = document.createElement('canvas').getContext('2d');

/** Returns the width of a text in the page's font, in pixels. */
export function textWidth(text: string, size: string): number {
  if (ruler === null) return 8 * text.length;
  ruler.font = `${size} ${getComputedStyle(document.body).fontFamily}`;
  return Math.ceil(ruler.measureText(text).width);
}
