/** The analyses and rule conditions for the lambda calculus with explicit substitution. */
import type { Analysis } from '../../../src/egraph/egraph.ts';
import { EGraph } from '../../../src/egraph/egraph.ts';
import type { ClassId } from '../../../src/egraph/ids.ts';
import { type Condition, type Rule, rewrite } from '../../../src/egraph/rule.ts';
import { lambdaGoalRules } from './goals.ts';
import { numberOf } from './math-goals.ts';
import { pattern, rule } from './read.ts';

type Names = ReadonlySet<ClassId>;

const none: Names = new Set();

function without(names: Names, name: ClassId): Names {
  if (!names.has(name)) return names;
  const left = new Set(names);
  left.delete(name);
  return left;
}

function isSubset(names: Names, others: Names): boolean {
  if (names === others) return true;
  if (names.size > others.size) return false;
  for (const name of names) if (!others.has(name)) return false;
  return true;
}

function unionOf(left: Names, right: Names): Names {
  if (isSubset(right, left)) return left;
  return isSubset(left, right) ? right : new Set([...left, ...right]);
}

/** The free variables of an e-class: the intersection over its terms. */
const freeVariables: Analysis<number, Names> = {
  make: (egraph, node, of) => {
    const arity = egraph.arityOf(node);
    const name = arity === 0 ? '' : egraph.operatorName(egraph.opOf(node));
    if (name === 'var') return new Set([egraph.childOf(node, 0)]);
    const binds = name === 'let' || name === 'lam' || name === 'fix';
    let names = none;
    // The last child is the body.
    for (let position = arity - 1; position >= (binds ? 1 : 0); position--) {
      names = unionOf(names, of(egraph.childOf(node, position)) ?? none);
      if (binds && position === arity - 1) names = without(names, egraph.childOf(node, 0));
    }
    return names;
  },
  join: (left, right) => {
    if (isSubset(left, right)) return left;
    return isSubset(right, left) ? right : new Set([...left].filter((name) => right.has(name)));
  },
  equals: (left, right) => left.size === right.size && isSubset(left, right),
};

/** Constant folding for numbers and truth values. */
const values: Analysis<number, number | boolean> = {
  make: (egraph, node, of) => {
    const name = egraph.operatorName(egraph.opOf(node));
    if (name === 'true' || name === 'false') return name === 'true';
    if (egraph.arityOf(node) === 0) return numberOf(name);
    if (name !== '+' && name !== '=') return undefined;
    const left = of(egraph.childOf(node, 0));
    const right = of(egraph.childOf(node, 1));
    if (left === undefined || right === undefined) return undefined;
    if (name === '=') return left === right;
    return typeof left === 'number' && typeof right === 'number' ? left + right : undefined;
  },
  join: (left, right) => {
    if (left !== right) throw new Error(`${left} and ${right} were made equal`);
    return left;
  },
  equals: (left, right) => left === right,
  modify: (egraph, id, value) => {
    egraph.union(id, egraph.add(String(value)));
  },
};

export function lambdaGoalGraph(): EGraph<number> {
  const egraph = new EGraph<number>();
  egraph.attach(freeVariables);
  egraph.attach(values);
  return egraph;
}

const isDistinct: Condition<number> = (egraph, found) =>
  !egraph.same(found.class('v'), found.class('w'));

const isConstant: Condition<number> = (egraph, found) =>
  egraph.factsOf(values)?.of(found.class('c')) !== undefined;

const conditions: ReadonlyMap<string, Condition<number>> = new Map([
  ['distinct ?v ?w', isDistinct],
  ['constant ?c', isConstant],
]);

/**
 * Drops an `if` whose branches are equal once the tested value is substituted for the variable. It
 * adds both substituted branches, so that other rules can find them equal.
 */
function dropTest(name: string, left: string): Rule<number> {
  return rewrite<number>(name, pattern(left), (egraph, found) => {
    const [then, otherwise] = ['then', 'else'].map((branch) =>
      egraph.add('let', [found.class('x'), found.class('e'), found.class(branch)]),
    );
    if (then === undefined || otherwise === undefined || !egraph.same(then, otherwise)) return null;
    return found.class('else');
  });
}

/** Moves a `let` under a lambda, and renames the bound variable if it would be captured. */
function moveUnderLambda(name: string, left: string): Rule<number> {
  return rewrite<number>(
    name,
    pattern(left),
    (egraph, found, root) => {
      const [v, w, e, body] = ['v', 'w', 'e', 'body'].map((each) => found.class(each));
      if (v === undefined || w === undefined || e === undefined || body === undefined) return null;
      const isFree = egraph.factsOf(freeVariables)?.of(e)?.has(egraph.find(w)) === true;
      if (!isFree) return egraph.add('lam', [w, egraph.add('let', [v, e, body])]);
      const fresh = egraph.add(`_${egraph.find(root)}`);
      const renamed = egraph.add('let', [w, egraph.add('var', [fresh]), body]);
      return egraph.add('lam', [fresh, egraph.add('let', [v, e, renamed])]);
    },
    { when: isDistinct },
  );
}

export const lambdaGoalRuleSet: readonly Rule<number>[] = lambdaGoalRules.map(
  ({ name, left, right, when }) => {
    const [condition] = when;
    if (condition === undefined) return rule(name, `${left} => ${right}`);
    if (condition === 'rename') return moveUnderLambda(name, left);
    if (condition === 'alike') return dropTest(name, left);
    const holds = conditions.get(condition);
    if (holds === undefined) throw new Error(`no condition ${condition}`);
    return rule(name, `${left} => ${right}`, { when: holds });
  },
);
