/** Compares e-matching with a naive matcher on random e-graphs. */

import fc from 'fast-check';
import { expect, test } from 'vitest';
import { EGraph } from '../../src/egraph/egraph.ts';
import { node, type Pattern, payloadVariable } from '../../src/egraph/match/pattern.ts';
import { matchesOf } from '../../src/egraph/match/query.ts';
import type { Match } from '../../src/egraph/match/rule-runner.ts';
import { type Bindings, naiveMatches } from './support/naive-matcher.ts';
import { build, commands } from './support/random-graph.ts';
import { pattern } from './support/read.ts';

const seed = 20261123;

const patternTexts: readonly string[] = [
  '?x',
  'f',
  'f[1]',
  'g[?p]',
  'g[_]',
  '(f ?x)',
  '(f ?x ?x)',
  '(f ?x (g ?y))',
  '(f (g ?x) (g ?x))',
  '(f (f ?x ?y) ?y)',
  '(f[?p] (g[?p] ?x) ?y)',
  '(f[_] ?x f)',
  '(g (h) ?x)',
  '(f[_] (g[_] ?x ?x) ?x)',
  '(f[_] (g[_] ?x f) ?x)',
  '(f[1] (g[_] ?x) ?x)',
  '(f (g (h ?x) ?y) (h ?z))',
];

/** The variables of the patterns above. Only `?p` stands for a payload. */
const names = ['p', 'x', 'y', 'z'];

function printBindings(root: number, bindings: Bindings): string {
  return [root, ...names.map((name) => bindings.get(name))].join(' ');
}

function printMatch(text: string, { root, substitution }: Match<number>): string {
  const bindings = new Map<string, number>();
  for (const name of names.filter((each) => text.includes(`?${each}`))) {
    bindings.set(name, name === 'p' ? substitution.payload(name) : substitution.class(name));
  }
  return printBindings(root, bindings);
}

test.each(patternTexts)('%s matches what a naive matcher finds', (text) => {
  const wanted = pattern(text);
  const printAll = (matches: readonly Match<number>[]): readonly string[] =>
    matches.map((match) => printMatch(text, match)).sort();
  let matched = 0;
  fc.assert(
    fc.property(commands, (script) => {
      const egraph = new EGraph<number>();
      build(egraph, script);
      const classes = egraph.classes();
      const expected = classes.flatMap((id) =>
        naiveMatches(egraph, wanted, id).map((bindings) => printBindings(id, bindings)),
      );
      expected.sort();
      matched += expected.length;
      expect(printAll(matchesOf(egraph, wanted))).toEqual(expected);
      expect(printAll(classes.flatMap((id) => matchesOf(egraph, wanted, id)))).toEqual(expected);
    }),
    { seed, numRuns: 50 },
  );
  expect(matched).toBeGreaterThan(0);
});

test('a payload variable is bound to the payload', () => {
  const egraph = new EGraph<{ readonly column: string }>();
  egraph.add('key', [], { column: 'slot' });
  const key: Pattern<{ readonly column: string }> = node('key', [], payloadVariable('k'));
  const [match] = matchesOf(egraph, key);
  expect(match?.substitution.payload('k')).toEqual({ column: 'slot' });
  expect(() => match?.substitution.class('k')).toThrow('`?k` is not bound to a class');
});
