/**
 * The integer arithmetic of egglog's tests, in this library's notation. Relations over terms
 * control which rules apply. A row of a relation is an e-node in the e-class of `holds`, so that
 * rows can be counted.
 */
import { EGraph } from '../../../src/egraph/egraph.ts';
import { type Condition, type Rule, rewrite } from '../../../src/egraph/rule.ts';
import type { Term } from '../../../src/egraph/term.ts';
import { pattern, rule, termOf } from './read.ts';

/** The condition that `num[value]` exists and is not in the variable's e-class. */
function differs(variable: string, value: number): Condition<number> {
  return (egraph, found) => {
    const number = egraph.lookup('num', [], value);
    return number !== undefined && !egraph.same(found.class(variable), number);
  };
}

type Evaluate = (left: number, right: number) => number | undefined;

function evaluation(op: string, evaluate: Evaluate): Rule<number> {
  return rewrite(`evaluate ${op}`, pattern(`(${op} num[?a] num[?b])`), (egraph, found) => {
    const value = evaluate(found.payload('a'), found.payload('b'));
    // Adding 0 turns -0 into 0, which would otherwise be distinct constants.
    return value === undefined ? null : egraph.add('num', [], value + 0);
  });
}

const binary = ['d', 'i', '+', '-', '*', '/', 'pow', '>>', '<<', 'mod'];

const known: readonly Rule<number>[] = [
  ...binary.map((op) => [`(${op} ?x ?y)`, op]),
  ['num[?x]', 'num'],
  ['var[?x]', 'var'],
  ['(not ?x)', 'not'],
].map(([left, name]) => rule(`know ${name}`, `?t = holds, ?e = ${left} => ?t = (known ?e)`));

export const integerRules: readonly Rule<number>[] = [
  ...known,
  rule('use a value', '?t = (evaluates[?v] ?x) => ?x = num[?v]'),
  rule('a number has a value', '?t = holds, ?e = num[?v] => ?t = (evaluates[?v] ?e)'),
  rule('not zero', '?t = (known ?a) => ?t = (nonzero ?a)', { when: differs('a', 0) }),
  evaluation('+', (left, right) => left + right),
  evaluation('-', (left, right) => left - right),
  evaluation('*', (left, right) => left * right),
  evaluation('/', (left, right) => (right === 0 ? undefined : Math.trunc(left / right))),
  evaluation('>>', (left, right) => (right < 0 ? undefined : Math.floor(left / 2 ** right))),
  evaluation('<<', (left, right) => (right < 0 ? undefined : left * 2 ** right)),
  rewrite('evaluate not', pattern('(not num[?a])'), (egraph, found) =>
    egraph.add('num', [], -1 - found.payload('a')),
  ),
  rule('commute-sum', '(+ ?a ?b) => (+ ?b ?a)'),
  rule('commute-product', '(* ?a ?b) => (* ?b ?a)'),
  rule('associate-sum', '(+ ?a (+ ?b ?c)) => (+ (+ ?a ?b) ?c)'),
  rule('associate-product', '(* ?a (* ?b ?c)) => (* (* ?a ?b) ?c)'),
  rule('difference-as-sum', '(- ?a ?b) => (+ ?a (* num[-1] ?b))'),
  rule('drop-zero', '(+ ?a num[0]) => ?a'),
  rule('multiply-zero', '(* ?a num[0]) => num[0]'),
  rule('drop-one', '(* ?a num[1]) => ?a'),
  rule('add-zero', '?t = (known ?a) => ?a = (+ ?a num[0])', { when: differs('a', 0) }),
  rule('multiply-one', '?t = (known ?a) => ?a = (* ?a num[1])', { when: differs('a', 1) }),
  rule('cancel-difference', '(- ?a ?a) => num[0]'),
  rule('cancel-quotient', '?e = (/ ?a ?a), ?t = (nonzero ?a) => ?e = num[1]'),
  rule('distribute', '(* ?a (+ ?b ?c)) => (+ (* ?a ?b) (* ?a ?c))'),
  rule('factor', '(+ (* ?a ?b) (* ?a ?c)) => (* ?a (+ ?b ?c))'),
  rule(
    'multiply-powers',
    `?e = (* (pow ?a ?b) (pow ?a ?c)), ?t = (nonzero ?b), ?u = (nonzero ?c)
      => ?e = (pow ?a (+ ?b ?c))`,
  ),
  rule('power-zero', '?e = (pow ?x num[0]), ?t = (nonzero ?x) => ?e = num[1]'),
  rule('power-one', '(pow ?x num[1]) => ?x'),
  rule('power-two', '(pow ?x num[2]) => (* ?x ?x)'),
  rule('reciprocal', '?e = (pow ?x num[-1]), ?t = (nonzero ?x) => ?e = (/ num[1] ?x)'),
  rule('shift-left', '(* ?x (pow num[2] ?y)) => (<< ?x ?y)'),
  rule('shift-right', '(/ ?x (pow num[2] ?y)) => (>> ?x ?y)'),
  rule('negate-twice', '(not (not ?x)) => ?x'),
];

/** Two equal quotients. `var[1]` to `var[3]` are variables. */
export const integerTerms: readonly Term<number>[] = [
  `(/ (* var[1] (pow num[2] num[3]))
      (+ var[3] (- (* var[2] num[2]) (* var[2] num[2]))))`,
  '(/ (<< var[1] num[3]) (* var[3] (not (not num[1]))))',
].map(termOf);

export function integerGraph(): EGraph<number> {
  const egraph = new EGraph<number>({ explanations: false });
  egraph.add('holds');
  for (const term of integerTerms) egraph.addTerm(term);
  return egraph;
}
