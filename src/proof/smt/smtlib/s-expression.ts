/**
 * A parser for the S-expressions that a solver prints. Symbols, numbers and strings are all
 * returned as strings.
 */

export type SExpression = string | readonly SExpression[];

/** Matches a parenthesis, a `|symbol|`, a string, a plain word, or a quote that is never closed. */
const tokenPattern = /\(|\)|\|[^|]*\||"(?:[^"]|"")*"|[^\s()|"]+|[|"]/g;

/** Parses all expressions of a text. Returns null if parentheses or quotes are unbalanced. */
export function parseSExpressions(text: string): readonly SExpression[] | null {
  const open: SExpression[][] = [[]];
  for (const [token] of text.matchAll(tokenPattern)) {
    if (token === '|' || token === '"') return null;
    if (token === '(') open.push([]);
    else if (token === ')') {
      const closed = open.pop();
      const outer = open.at(-1);
      if (closed === undefined || outer === undefined) return null;
      outer.push(closed);
    } else open.at(-1)?.push(unquote(token));
  }
  return open.length === 1 ? (open[0] ?? null) : null;
}

function unquote(token: string): string {
  if (token.startsWith('|')) return token.slice(1, -1);
  return token.startsWith('"') ? token.slice(1, -1).replaceAll('""', '"') : token;
}
