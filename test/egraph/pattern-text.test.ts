/** Tests the s-expression parser and printer. */

import { expect, test } from 'vitest';
import {
  anyPayload,
  literal,
  node,
  payloadVariable,
  variable,
} from '../../src/egraph/match/pattern.ts';
import {
  parsePattern,
  parseRule,
  parseTerm,
  printPattern,
} from '../../src/egraph/match/pattern-text.ts';
import { integer, unwrap } from './support/read.ts';

test('a pattern is parsed with variables and payloads', () => {
  expect(unwrap(parsePattern('(f[3] ?x (g[?p]) h[_])', integer))).toEqual(
    node(
      'f',
      [variable('x'), node('g', [], payloadVariable('p')), node('h', [], anyPayload)],
      literal(3),
    ),
  );
});

test.each(['?x', 'x', '(f ?x ?y)', '(+ num[2] (* ?a num[?n]))', '(f[_] ?x)'])(
  '%s survives parsing and printing',
  (text) => {
    expect(printPattern(unwrap(parsePattern(text, integer)), String)).toBe(text);
  },
);

test.each<readonly [string, string, number]>([
  ['', 'expected an operator', 0],
  ['(f ?x', 'expected `)`', 0],
  ['(f ?x))', 'expected the end of the text', 6],
  ['()', 'expected an operator', 1],
  ['(f ?)', 'expected a name after `?`', 3],
  ['num[2', 'expected `]`', 3],
  ['num[two]', '`two` is not a valid payload', 3],
  [`${'(f '.repeat(2000)}`, 'nested deeper than 500', 1503],
])('%s is a syntax error', (text, message, start) => {
  const parsed = parsePattern(text, integer);
  expect(parsed.kind === 'err' ? [parsed.error.message, parsed.error.span.start] : []).toEqual([
    message,
    start,
  ]);
});

test('a payload may hold brackets and quotes', () => {
  const json = (text: string): string => text;
  const parsed = unwrap(parsePattern('f[{"a":["]"]}]', json));
  expect(parsed).toEqual(node('f', [], literal('{"a":["]"]}')));
});

test('a term has no variables', () => {
  expect(unwrap(parseTerm('(f x num[1])', integer)).children[1]?.payload).toBe(1);
  for (const text of ['?x', '(f ?x)', 'num[?n]', 'num[_]']) {
    expect(parseTerm(text, integer).kind).toBe('err');
  }
});

test('a rule has a pattern on each side', () => {
  const { left, right } = unwrap(parseRule('unwrap', '(f ?x) => ?x'));
  expect([left, right]).toEqual([node('f', [variable('x')]), variable('x')]);
});

test.each<readonly [string, string]>([
  ['(f ?x)', 'expected `=>`'],
  ['(f ?x) => ', 'expected an operator'],
  ['(f ?x) => ?x ?x', 'expected the end of the text'],
])('the rule %s is a syntax error', (text, message) => {
  const parsed = parseRule('bad', text);
  expect(parsed.kind === 'err' ? parsed.error.message : '').toBe(message);
});
