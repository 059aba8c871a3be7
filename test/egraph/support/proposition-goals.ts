/** Propositional logic, with constant folding of truth values. */
import type { Analysis } from '../../../src/egraph/egraph.ts';
import { EGraph } from '../../../src/egraph/egraph.ts';
import type { Condition, Rule } from '../../../src/egraph/rule.ts';
import { type GoalText, propositionRules } from './goals.ts';
import { rule, termOf } from './read.ts';

type Truth = boolean | undefined;

const not = (value: Truth): Truth => (value === undefined ? undefined : !value);

/** Three-valued disjunction. */
function either(left: Truth, right: Truth): Truth {
  if (left === true || right === true) return true;
  return left === undefined ? undefined : right;
}

/** Any other operator is a variable. */
const folds: ReadonlyMap<string, (left: Truth, right: Truth) => Truth> = new Map<
  string,
  (left: Truth, right: Truth) => Truth
>([
  ['true', () => true],
  ['false', () => false],
  ['~', not],
  ['&', (left, right) => not(either(not(left), not(right)))],
  ['|', either],
  ['->', (left, right) => either(not(left), right)],
]);

const truth: Analysis<number, boolean> = {
  make: (egraph, node, of) => {
    const { op, children } = egraph.node(node);
    const [left, right] = children.map(of);
    return folds.get(op)?.(left, right);
  },
  join: (left, right) => {
    if (left !== right) throw new Error('true and false were made equal');
    return left;
  },
  equals: (left, right) => left === right,
  modify: (egraph, id, value) => {
    egraph.union(id, egraph.add(String(value)));
  },
};

export function propositionGraph(): EGraph<number> {
  const egraph = new EGraph<number>();
  egraph.attach(truth);
  return egraph;
}

/** An e-graph in which the goal's start term is true. */
export function graphAssuming({ start }: GoalText): EGraph<number> {
  const egraph = propositionGraph();
  egraph.union(egraph.addTerm(termOf(start)), egraph.add('true'));
  return egraph;
}

const isTrue: Condition<number> = (egraph, _, root) => egraph.factsOf(truth)?.of(root) === true;

export const propositionRuleSet: readonly Rule<number>[] = propositionRules.map(
  ({ name, left, right, when }) =>
    rule(name, `${left} => ${right}`, when.includes('true') ? { when: isTrue } : {}),
);
