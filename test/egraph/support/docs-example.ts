/** The worked example of docs/reference/egraph.md. docs.test.ts keeps the two identical. */
// example: begin
import {
  EGraph,
  extractTree,
  type Parsed,
  parseRule,
  parseTerm,
  printTerm,
  saturate,
} from '../../../src/egraph/index.ts';

function orThrow<T>(parsed: Parsed<T>): T {
  if (parsed.kind === 'err') throw new Error(parsed.error.message);
  return parsed.value;
}

const rules = [
  orThrow(parseRule('double', '(* ?x 2) => (<< ?x 1)')),
  orThrow(parseRule('regroup', '(/ (* ?x ?y) ?z) => (* ?x (/ ?y ?z))')),
  orThrow(parseRule('cancel', '(/ ?x ?x) => 1')),
  orThrow(parseRule('one', '(* ?x 1) => ?x')),
];

export function example(): readonly string[] {
  const egraph = new EGraph();
  const root = egraph.addTerm(orThrow(parseTerm('(/ (* a 2) 2)')));
  const { stop } = saturate(egraph, rules);
  const smallest = extractTree(egraph).termOf(root);
  return [stop.kind, printTerm(smallest)];
}
// example: end
