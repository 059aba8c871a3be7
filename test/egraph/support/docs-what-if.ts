/**
 * The example of sums, schedules and scopes in docs/egraph.md. docs.test.ts keeps the two
 * identical.
 */
// example: begin
import {
  collectionRule,
  EGraph,
  inAnyOrder,
  node,
  type Ruleset,
  rest,
  rewrite,
  run,
  runSchedule,
  saturated,
  sequence,
  variable,
} from '../../../src/egraph/index.ts';

const x = variable('x');
const others = rest('others');

const sums: Ruleset<never> = {
  name: 'sums',
  rules: [
    collectionRule('+', 'multiset'),
    // A term and its negation cancel anywhere in a sum.
    ...inAnyOrder(
      rewrite('cancel', node('+', [x, node('neg', [x]), others]), node('+', [others])),
      ['+'],
    ),
  ],
};
// This ruleset never saturates.
const growth: Ruleset<never> = {
  name: 'growth',
  rules: [rewrite('negate-twice', x, node('neg', [node('neg', [x])]))],
};
const schedule = sequence(run(growth), saturated(run(sums)));

export function whatIf(): readonly string[] {
  const egraph = new EGraph<never>();
  const a = egraph.add('a');
  const b = egraph.add('b');
  const c = egraph.add('c');
  const sum = egraph.add('+', [egraph.add('neg', [b]), egraph.add('+', [a, c])]);

  egraph.push();
  egraph.union(b, c, 'supposed');
  runSchedule(egraph, schedule);
  const supposed = egraph.same(sum, a);
  egraph.pop();

  const { stop } = runSchedule(egraph, schedule);
  return [
    `if b = c, then -b + (a + c) = a: ${supposed}`,
    `in general: ${egraph.same(sum, a)}`,
    `${stop.kind}, with ${egraph.nodeCount} e-nodes`,
  ];
}
// example: end
