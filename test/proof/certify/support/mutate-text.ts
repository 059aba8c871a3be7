/** Mechanical mutants of the clauses in a text: each drops a literal or a clause, shifts a bound, or swaps variables. */

export interface TextMutant {
  readonly operator: 'drop a clause' | 'drop a literal' | 'shift a bound' | 'swap variables';
  /** The clause before and after, each on one line. */
  readonly from: string;
  readonly to: string;
  readonly text: string;
}

/** A statement of a role starts at column 2, and continues at column 4. */
const statementPattern = /^ {2}(?!\/\/)\S.*(?:\n {4}.*)*/gm;
const clausePattern = /^(.*?\) :[-+~] |persist .* until )(.*)$/;

const shifts: Readonly<Record<string, string>> = {
  ' < ': ' <= ',
  ' <= ': ' < ',
  ' > ': ' >= ',
  ' >= ': ' > ',
  ' + 1': '',
  ' - 1': '',
};

/** Lists all mutants of a formatted text. Many of them do not load. */
export function* textMutants(text: string): Generator<TextMutant> {
  for (const { 0: written, index } of text.matchAll(statementPattern)) {
    const from = written.trim().replaceAll(/\s+/g, ' ');
    const [, head, body] = clausePattern.exec(from) ?? [];
    if (head === undefined || body === undefined) continue;
    const mutant = (operator: TextMutant['operator'], to: string): TextMutant => {
      const changed = `${text.slice(0, index)}  ${to}${text.slice(index + written.length)}`;
      return { operator, from, to, text: changed };
    };
    const replaced = (at: number, old: string, by: string): string =>
      from.slice(0, at) + by + from.slice(at + old.length);
    yield mutant('drop a clause', '');
    const literals = literalsOf(body);
    for (const at of literals.length > 1 ? literals.keys() : []) {
      yield mutant('drop a literal', head + literals.toSpliced(at, 1).join(', '));
    }
    for (const { 0: old, index: at } of from.matchAll(/ [<>]=? | [+-] 1\b/g)) {
      yield mutant('shift a bound', replaced(at, old, shifts[old] ?? old));
    }
    for (const { 1: one = '', 2: other, index: at } of from.matchAll(
      /(?<=\(|, )([a-z]\w*)(?=, ([a-z]\w*)[,)])/g,
    )) {
      yield mutant('swap variables', replaced(at, `${one}, ${other}`, `${other}, ${one}`));
    }
  }
}

/** Splits a body at the commas outside brackets. */
function literalsOf(body: string): readonly string[] {
  const literals: string[] = [];
  let depth = 0;
  for (const piece of body.split(', ')) {
    literals.push(depth === 0 ? piece : `${literals.pop()}, ${piece}`);
    depth += piece.split(/[([{]/).length - piece.split(/[)\]}]/).length;
  }
  return literals;
}
