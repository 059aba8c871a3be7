/** Parses the text of a `datalog!` program. */

import type { Diagnostic } from '../../../base/diagnostic.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import type { Span } from '../../../base/source.ts';
import { type Expression, int, variable, WILDCARD } from '../../../language/ir/expression.ts';
import type { Origin } from '../importer.ts';
import { report } from './messages.ts';
import {
  type Aggregate,
  binary,
  condition,
  type Declaration,
  FLATTEN,
  type HeadArgument,
  type Item,
  type Literal,
  type Pipeline,
  plain,
  type Remark,
  type Rule,
} from './syntax.ts';

/** Parses the text at `origin`. Stops at the first error. */
export function parseDedalus(origin: Origin): Result<readonly Item[], readonly Diagnostic[]> {
  try {
    return ok(new Parser(origin).items());
  } catch (thrown) {
    if (thrown instanceof Unexpected) return err([thrown.diagnostic]);
    throw thrown;
  }
}

class Unexpected extends Error {
  readonly diagnostic: Diagnostic;

  constructor(diagnostic: Diagnostic) {
    super(diagnostic.message);
    this.diagnostic = diagnostic;
  }
}

/** A token, and the comments and blank lines before it. The last token has the empty text. */
type Token = Span & { readonly text: string; readonly remarks: readonly Remark[] };

/** A comment, a pipeline, a directive, a word, an operator of two characters, or one character. */
const tokenPattern =
  /(?:#|\/\/).*|`[^`]*`|\.(?:input|output|async|persist|static)\b|\w+|:[-+~]|[<>=!]=|\S/gu;

function lex({ source, span }: Origin): readonly Token[] {
  const text = source.text.slice(span.start, span.end);
  const tokens: Token[] = [];
  let remarks: Remark[] = [];
  let end = 0;
  for (const { 0: found, index } of text.matchAll(tokenPattern)) {
    const lineBreaks = text.slice(end, index).split('\n').length - 1;
    if (lineBreaks > 1) remarks.push({ kind: 'blank' });
    end = index + found.length;
    if (/^(#|\/\/)/.test(found)) {
      const isTrailing = lineBreaks === 0 && tokens.length > 0;
      remarks.push({ kind: 'comment', text: found.replace(/^[#/\s]+/, '').trimEnd(), isTrailing });
      continue;
    }
    tokens.push({ text: found, start: span.start + index, end: span.start + end, remarks });
    remarks = [];
  }
  return [...tokens, { text: '', start: span.start + end, end: span.start + end, remarks }];
}

const aggregates: ReadonlyMap<string, Aggregate> = new Map([
  ['count', 'count'],
  ['sum', 'sum'],
  ['min', 'min'],
  ['max', 'max'],
  ['choose', 'choose'],
  ['collect_vec', 'collect'],
  ['index', 'index'],
]);

const directives = ['.input', '.static', '.output', '.persist', '.async'] as const;

/** Bounds the nesting of expressions, and with it the recursion of all later steps. */
const operatorsMax = 200;

const mollySyntax = /\) @ (?:next|async|\d+) |\bnotin \w+ \(|\binclude "/;

class Parser {
  readonly #origin: Origin;
  readonly #tokens: readonly Token[];
  #at = 0;
  #operators = 0;

  constructor(origin: Origin) {
    this.#origin = origin;
    this.#tokens = lex(origin);
  }

  items(): readonly Item[] {
    const items: Item[] = [];
    for (;;) {
      const first = this.#at;
      items.push(...(this.#tokens[first]?.remarks ?? []));
      if (this.#peek() === '') return items;
      const item = this.#declaration() ?? this.#rule();
      // A comment inside a rule moves before it.
      for (const remark of this.#tokens.slice(first + 1, this.#at).flatMap((t) => t.remarks)) {
        if (remark.kind === 'comment') items.push({ ...remark, isTrailing: false });
      }
      items.push(item);
    }
  }

  #declaration(): Declaration | undefined {
    const first = this.#at;
    const directive = this.#accept(...directives);
    if (directive === undefined) return undefined;
    const kind = directive.slice(1) as Declaration['kind'];
    const relation = this.#name('the name of a relation');
    const origin = this.#since(first);
    const sink = kind === 'output' || kind === 'async' ? this.#pipeline() : undefined;
    const source = kind === 'output' || kind === 'persist' ? undefined : this.#pipeline();
    return { kind, relation, sink, source, origin };
  }

  /** Pipelines are optional, so that bare Dedalus text needs no Rust. */
  #pipeline(): Pipeline | undefined {
    const text = this.#peek();
    if (text === '`') this.#fail('a pipeline between two backticks');
    if (!text.startsWith('`')) return undefined;
    this.#at += 1;
    return { code: text.slice(1, -1), origin: this.#since(this.#at - 1) };
  }

  #rule(): Rule {
    const first = this.#at;
    const relation = this.#name(`a rule or one of ${directives.join(', ')}`);
    const address = this.#accept('@') ? [this.#headArgument()] : [];
    const args = [...address, ...this.#list(() => this.#headArgument())];
    const operator =
      address.length > 0
        ? (this.#accept(':~') ?? this.#fail('`:~` after a head with an address'))
        : (this.#accept(':-', ':+') ?? this.#fail('`:-` or `:+` after a head without an address'));
    const body = [this.#literal()];
    while (this.#accept(',')) body.push(this.#literal());
    const origin = this.#since(first);
    this.#accept('.');
    return { kind: 'rule', operator, relation, args, body, origin };
  }

  #headArgument(): HeadArgument {
    this.#operators = 0;
    const aggregate = this.#peek(1) === '(' ? aggregates.get(this.#peek()) : undefined;
    if (aggregate === undefined) return plain(this.#sum());
    this.#at += 2;
    const of: Expression[] = [];
    const countsRows = aggregate === 'count' && this.#accept('*') !== undefined;
    if (aggregate !== 'index' && !countsRows) {
      const takesSeveral = aggregate === 'count' || aggregate === 'collect';
      if (takesSeveral && this.#peek() === ')')
        this.#refuse(
          'this aggregate',
          'an empty list of variables is unsupported',
          'name a variable',
        );
      do of.push(variable(this.#name('a variable')));
      while (takesSeveral && this.#accept(','));
    }
    this.#expect(')');
    return { aggregate, of };
  }

  #literal(): Literal {
    this.#operators = 0;
    if (this.#accept('(')) {
      const left = this.#sum();
      const operator = this.#accept('<', '<=', '>', '>=', '==', '!=') ?? this.#fail('a comparison');
      const test = binary(left, operator, this.#sum());
      this.#expect(')');
      return condition(test);
    }
    const kind = this.#accept('!') ? 'negated' : 'atom';
    const relation = this.#name('an atom, or a comparison in parentheses');
    return { kind, relation, args: this.#list(() => this.#pattern()) };
  }

  #pattern(): Expression {
    this.#countOperator();
    if (this.#accept('_')) return WILDCARD;
    if (this.#accept('*')) return { kind: 'call', function: FLATTEN, args: [this.#pattern()] };
    if (/^\d/.test(this.#peek())) return this.#operand();
    if (this.#peek() !== '(') return variable(this.#name('a variable, `_` or a pattern'));
    const items = this.#list(() => this.#pattern());
    // Our tuples have at least two items, so a tuple of one is its item.
    return items.length > 1 ? { kind: 'tuple', items } : (items[0] ?? WILDCARD);
  }

  /** The macro pastes expressions into Rust as they are written, so Rust's precedence holds. */
  #sum(): Expression {
    let left = this.#product();
    for (let sign = this.#accept('+', '-'); sign; sign = this.#accept('+', '-')) {
      left = binary(left, sign, this.#product());
    }
    return left;
  }

  #product(): Expression {
    let left = this.#operand();
    for (let sign = this.#accept('*', '%'); sign; sign = this.#accept('*', '%')) {
      left = binary(left, sign, this.#operand());
    }
    return left;
  }

  #operand(): Expression {
    this.#countOperator();
    if (this.#accept('(')) {
      const inner = this.#sum();
      this.#expect(')');
      return inner;
    }
    if (!/^\d+$/.test(this.#peek())) return variable(this.#name('a variable or an integer'));
    const value = Number(this.#peek());
    if (!Number.isSafeInteger(value))
      this.#refuse('this integer', 'integers of 2^53 or more are unsupported', 'use a smaller one');
    this.#at += 1;
    return int(value);
  }

  #countOperator(): void {
    this.#operators += 1;
    if (this.#operators > operatorsMax)
      this.#refuse(
        'this expression',
        `more than ${operatorsMax} operands are unsupported`,
        'split the rule',
      );
  }

  #list<T>(item: () => T): readonly T[] {
    this.#expect('(');
    const items: T[] = [];
    while (!this.#accept(')')) {
      if (items.length > 0 && !this.#accept(',')) this.#fail('`,` or `)`');
      items.push(item());
    }
    return items;
  }

  #name(expected: string): string {
    const text = this.#peek();
    if (!/^(?:[A-Za-z]|_\w)/.test(text)) this.#fail(expected);
    this.#at += 1;
    return text;
  }

  #peek(ahead = 0): string {
    return this.#tokens[this.#at + ahead]?.text ?? '';
  }

  #accept<const Text extends string>(...texts: readonly Text[]): Text | undefined {
    const found = texts.find((text) => text === this.#peek());
    if (found !== undefined) this.#at += 1;
    return found;
  }

  #expect(text: string): void {
    if (!this.#accept(text)) this.#fail(`\`${text}\``);
  }

  #since(first: number, last = this.#at - 1): Origin {
    const span = { start: this.#tokens[first]?.start ?? 0, end: this.#tokens[last]?.end ?? 0 };
    return { source: this.#origin.source, span };
  }

  /** Stops at text that is valid Dedalus, and so is no syntax error. */
  #refuse(what: string, why: string, instead: string): never {
    throw new Unexpected(report('DD0004', this.#since(this.#at, this.#at), { what, why, instead }));
  }

  #fail(expected: string): never {
    if (mollySyntax.test(this.#tokens.map(({ text }) => text).join(' '))) {
      const why = "it is unsupported; the importer reads the dialect of Hydroflow's `datalog!`";
      const instead = 'write `@next` as `:+`, `@async` as `:~` and `notin` as `!`, without `;`';
      this.#refuse("Molly's dialect of Dedalus", why, instead);
    }
    const text = this.#peek();
    let found = text === '' ? 'the end of the program' : `\`${text}\``;
    if (text.startsWith('`')) found = text === '`' ? 'a single backtick' : 'a pipeline';
    throw new Unexpected(report('DD0001', this.#since(this.#at, this.#at), { expected, found }));
  }
}
