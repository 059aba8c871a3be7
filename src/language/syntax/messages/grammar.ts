/** Lexical errors (IR00xx) and syntax errors (IR01xx). */

import type { MessageTable } from '../../../base/diagnostic.ts';
import type { Span } from '../../../base/source.ts';

export type GrammarTable = {
  IR0001: { found: string };
  IR0002: object;
  IR0003: { text: string };
  IR0004: { digits: string };
  IR0005: { word: string };
  IR0006: { sign: string };
  IR0007: object;
  IR0101: { expected: string; found: string; help: string | null };
  IR0102: { what: string; opened: Span; closer: string };
  IR0103: { limit: number };
  IR0104: { word: string; what: string };
  IR0105: { found: string };
  IR0106: { relation: string };
  IR0107: { relation: string; found: string };
  IR0108: { relation: string };
  IR0109: { found: string };
  IR0110: object;
  IR0111: { found: string };
  IR0112: { missing: 'role' | 'clause' };
  IR0113: { flag: string; first: Span };
  IR0114: { found: string; nearest: string | null };
  IR0115: { aggregate: string };
  IR0117: object;
  IR0118: { isExtern: boolean };
  IR0119: Record<string, never>;
  IR0116: { word: string; nearest: string | null; known: string };
};

export const grammarMessages: MessageTable<GrammarTable> = {
  IR0001: {
    title: 'invalid character',
    remedy: 'Use only ASCII letters, digits and operators outside strings and comments.',
    render: ({ found }) => ({
      message: `invalid character ${quoteCharacters(found)}`,
      help: [
        'outside strings and comments, use only ASCII letters, digits, `_` and the operators of docs/reference/language.md',
      ],
    }),
  },
  IR0002: {
    title: 'unterminated string',
    remedy: 'Close the string on the same line.',
    render: () => ({
      message: 'this string has no closing quote',
      label: 'the line ends inside the string',
      help: ['close it with `"`; write a line break inside a string as `\\n`'],
    }),
  },
  IR0003: {
    title: 'unknown escape sequence',
    remedy: 'Use the escapes of JSON.',
    render: () => ({
      message: 'this string contains an unknown escape sequence',
      help: ['use the escapes of JSON, such as `\\"`, `\\\\`, `\\n`, `\\t`, `\\r` and `\\u00e9`'],
    }),
  },
  IR0004: {
    title: 'integer too large',
    remedy: 'Keep integers below 2^53.',
    render: ({ digits }) => ({
      message: `the integer ${digits.length > 30 ? `${digits.slice(0, 27)}...` : digits} is too large`,
      help: [`the largest integer is ${Number.MAX_SAFE_INTEGER}`],
    }),
  },
  IR0005: {
    title: 'letters in a number',
    remedy: 'Start a name with a letter or `_`.',
    render: ({ word }) => ({
      message: `\`${word}\` is neither an integer nor a name`,
      help: ['a name must start with a letter or `_`'],
    }),
  },
  IR0006: {
    title: 'unsupported comment syntax',
    remedy: 'Start a comment with `//`.',
    render: ({ sign }) => ({
      message: `comments cannot start with \`${sign}\``,
      help: ['write `// ..`, which extends to the end of the line'],
    }),
  },
  IR0007: {
    title: 'half a character in a string',
    remedy: 'Write the character itself, or both halves of its surrogate pair.',
    render: () => ({
      message: 'this string contains half of a surrogate pair, which is not a character',
      help: ['write the character itself, or both halves together, as in `\\ud83d\\ude00`'],
    }),
  },
  IR0101: {
    title: 'unexpected token',
    remedy: 'Write what the message expects at this place.',
    render: ({ expected, found, help }) => ({
      message: `expected ${expected}, found ${found}`,
      label: `expected ${expected}`,
      help: help === null ? [] : [help],
    }),
  },
  IR0102: {
    title: 'unclosed bracket',
    remedy: 'Close the bracket that the message marks.',
    render: ({ what, opened, closer }) => ({
      message: `${what} is not closed`,
      label: `expected \`${closer}\` before this`,
      labels: [{ span: opened, message: 'opened here' }],
    }),
  },
  IR0103: {
    title: 'nesting too deep',
    remedy: 'Move a subexpression into a variable or a function.',
    render: ({ limit }) => ({
      message: `this is nested more than ${limit} levels deep`,
      help: ['move a subexpression into a variable (`x = ..`) or a function'],
    }),
  },
  IR0104: {
    title: 'keyword used as a name',
    remedy: 'Choose another name.',
    render: ({ word, what }) => ({
      message: `\`${word}\` is a keyword and cannot be the name of ${what}`,
      help: [`choose another name, such as \`${word}_\``],
    }),
  },
  IR0105: {
    title: 'missing comma',
    remedy: 'Separate literals with commas.',
    render: ({ found }) => ({
      message: `expected \`,\` or the end of the clause, found ${found}`,
      help: [
        'separate literals with `,`; a new clause starts with a head followed by `:-`, `:+` or `:~`',
      ],
    }),
  },
  IR0106: {
    title: 'clause outside a role',
    remedy: 'Move the clause into the role that should run it.',
    render: ({ relation }) => ({
      message: `this clause for \`${relation}\` is outside any role`,
      help: ['move it into the block of the role that should run it'],
    }),
  },
  IR0107: {
    title: 'clause without `:-`, `:+` or `:~`',
    remedy: 'Add a body, or write `init` before an initial fact.',
    render: ({ relation, found }) => ({
      message: `expected \`:-\`, \`:+\` or \`:~\` after the head \`${relation}(..)\`, found ${found}`,
      help: [
        '`:-` derives in the same tick, `:+` in the next one, `:~` sends a message',
        `for an initial fact, write \`init ${relation}(..)\``,
      ],
    }),
  },
  IR0108: {
    title: '`not` instead of `!`',
    remedy: 'Write `!relation(..)`.',
    render: ({ relation }) => ({
      message: 'negation is written `!`, not `not`',
      help: [`write \`!${relation}(..)\``],
    }),
  },
  IR0109: {
    title: 'punctuation after a clause',
    remedy: 'Remove it. A clause ends where the next one begins.',
    render: ({ found }) => ({
      message: `unexpected \`${found}\` after a clause or declaration`,
      help: ['remove it: a clause ends where the next one begins'],
    }),
  },
  IR0110: {
    title: 'chained comparison',
    remedy: 'Write `a < b, b < c`.',
    render: () => ({
      message: 'comparisons cannot be chained',
      help: ['write `a < b, b < c`, or `a < b && b < c` inside an expression'],
    }),
  },
  IR0111: {
    title: '`=` instead of `==`',
    remedy: 'Write `==` to compare.',
    render: ({ found }) => ({
      message: '`=` defines a variable, but its left side is not a variable',
      help: [`write \`${found} == ..\` to compare`],
    }),
  },
  IR0112: {
    title: 'program without a role or clause',
    remedy: 'Declare at least one role with a clause.',
    render: ({ missing }) => ({
      message: `the program has no ${missing}`,
      help: [
        missing === 'role'
          ? 'a program needs at least one `role NAME { .. }` with a clause in it'
          : 'a program needs at least one clause, such as `seen(x) :- message(x)`',
      ],
    }),
  },
  IR0113: {
    title: 'repeated or conflicting channel flag',
    remedy: 'Give each flag once. `reliable` excludes `lossy` and `duplicating`.',
    render: ({ flag, first }) => ({
      message: `\`${flag}\` contradicts or repeats an earlier flag`,
      labels: [{ span: first, message: 'first given here' }],
      help: [
        flag === 'by'
          ? 'list all routing expressions in one `by`: `by (a, b)`'
          : 'give each flag once, and do not combine `reliable` with `lossy` or `duplicating`',
      ],
    }),
  },
  IR0114: {
    title: 'unknown declaration keyword',
    remedy: 'Start with a keyword such as `role`, `channel` or `param`.',
    render: ({ found, nearest }) => ({
      message: `expected a declaration, found \`${found}\``,
      help: [
        nearest === null
          ? 'a declaration starts with a keyword such as `role`, `channel` or `param`'
          : `did you mean \`${nearest}\`?`,
      ],
    }),
  },
  IR0115: {
    title: 'aggregate in a clause body',
    remedy: 'Derive the aggregate in the head of another clause.',
    render: ({ aggregate }) => ({
      message: `the aggregate \`${aggregate}<..>\` is allowed only in the head of a clause`,
      help: [
        `derive it first: \`total(${aggregate}<x>) :- r(x)\`, then read \`total(n)\` in another clause`,
      ],
    }),
  },
  IR0117: {
    title: 'trailing comma',
    remedy: 'Remove the comma, or add a literal.',
    render: () => ({
      message: 'this clause ends with a comma',
      label: 'expected a literal after this comma',
      help: ['remove the comma, or add a literal'],
    }),
  },
  IR0118: {
    title: 'misplaced `cost`',
    remedy: 'Write `cost` once, directly after `extern`.',
    render: ({ isExtern }) =>
      isExtern
        ? {
            message: '`cost` is given once, directly after `extern`',
            help: ['write `extern cost 250 fd (..)`'],
          }
        : {
            message: 'only an `extern` function declares a cost',
            help: [
              'remove it: a function with a body costs as much as the functions that it calls',
            ],
          },
  },
  IR0119: {
    title: 'invalid `method`',
    remedy: 'Pass the `.ts` file instead of editing the generated program.',
    render: () => ({
      message: 'this string does not describe a method',
      help: ['the compiler writes it for a class; pass the `.ts` file instead of editing it'],
    }),
  },
  IR0116: {
    title: 'unknown workload entry',
    remedy: 'Use one of the names that the message suggests.',
    render: ({ word, nearest, known }) => ({
      message: `unknown workload entry \`${word}\``,
      help: [nearest === null ? `expected one of ${known}` : `did you mean \`${nearest}\`?`],
    }),
  },
};

/** Quotes the first four characters, writing unprintable ones as code points. */
function quoteCharacters(found: string): string {
  const points = [...found];
  const first = points
    .slice(0, 4)
    .map((c) => (/[\p{L}\p{N}\p{P}\p{S}]/u.test(c) ? c : codePointName(c)));
  const more = points.length > 4 ? ` and ${points.length - 4} more` : '';
  return `\`${first.join('')}\`${more}`;
}

function codePointName(character: string): string {
  const number = character.codePointAt(0) ?? 0;
  return `U+${number.toString(16).toUpperCase().padStart(4, '0')}`;
}
