/** Rules of every form over the uninterpreted operators of `random-graph.ts`. */
import fc from 'fast-check';
import type { Rule } from '../../../src/egraph/rule.ts';
import { rule } from './read.ts';

const rulePool: readonly Rule<number>[] = [
  rule('swap', '(f ?x ?y) => (f ?y ?x)'),
  rule('collapse', '(g (g ?x)) => ?x'),
  rule('lift', '(f (g ?x) ?y) => (g (f ?x ?y))'),
  rule('same', '(f ?x ?x) => (g ?x)'),
  rule('deep', '(f ?x (g (h ?y))) => (h ?x)'),
  rule('twice', '(f (h ?x) (h ?x)) => (h ?x)'),
  rule('tagged', '(f[?p] ?x) => (h[?p] ?x)'),
  rule('any', '(g[_] ?x ?y) => (g ?x)'),
  rule('ground', '(f ?x f) => (g ?x)'),
  rule('constant', 'f => g'),
  rule('grow', '?x => (g ?x)'),
];

export const someRules: fc.Arbitrary<readonly Rule<number>[]> = fc.subarray([...rulePool], {
  minLength: 1,
  maxLength: 5,
});
