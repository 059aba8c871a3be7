/**
 * The rules and goals of egg's test suites, as text that both engines read. A rule is
 * `left => right` with named conditions. A goal holds if the e-class of its start term matches its
 * patterns. The conditions are implemented in `math-goals.ts` and `lambda-goals.ts`.
 */

export type RuleText = {
  readonly name: string;
  readonly left: string;
  readonly right: string;
  /** Each condition is a name followed by its variables. */
  readonly when: readonly string[];
};

export type GoalText = {
  readonly name: string;
  readonly start: string;
  /** An extra term that is added before saturation. */
  readonly extraTerm?: string;
  /** The patterns that the start term's e-class must match. */
  readonly goals: readonly string[];
  /** True if the rules can derive the goal. */
  readonly holds: boolean;
  readonly iterationsMax: number;
  readonly nodesMax: number;
};

function ruleText(name: string, text: string, ...when: readonly string[]): RuleText {
  const [left = '', right = ''] = text.split(' => ');
  return { name, left, right, when };
}

function goal(
  name: string,
  start: string,
  goals: string | readonly string[],
  options: Partial<Pick<GoalText, 'extraTerm' | 'holds' | 'iterationsMax' | 'nodesMax'>> = {},
): GoalText {
  const wanted = typeof goals === 'string' ? [goals] : goals;
  return {
    name,
    start,
    goals: wanted,
    holds: true,
    iterationsMax: 30,
    nodesMax: 10_000,
    ...options,
  };
}

export const mathGoalRules: readonly RuleText[] = [
  ruleText('commute-sum', '(+ ?a ?b) => (+ ?b ?a)'),
  ruleText('commute-product', '(* ?a ?b) => (* ?b ?a)'),
  ruleText('associate-sum', '(+ ?a (+ ?b ?c)) => (+ (+ ?a ?b) ?c)'),
  ruleText('associate-product', '(* ?a (* ?b ?c)) => (* (* ?a ?b) ?c)'),
  ruleText('difference-as-sum', '(- ?a ?b) => (+ ?a (* -1 ?b))'),
  ruleText('quotient-as-product', '(/ ?a ?b) => (* ?a (pow ?b -1))', 'nonzero ?b'),
  ruleText('drop-zero', '(+ ?a 0) => ?a'),
  ruleText('multiply-zero', '(* ?a 0) => 0'),
  ruleText('drop-one', '(* ?a 1) => ?a'),
  ruleText('add-zero', '?a => (+ ?a 0)'),
  ruleText('multiply-one', '?a => (* ?a 1)'),
  ruleText('cancel-difference', '(- ?a ?a) => 0'),
  ruleText('cancel-quotient', '(/ ?a ?a) => 1', 'nonzero ?a'),
  ruleText('distribute', '(* ?a (+ ?b ?c)) => (+ (* ?a ?b) (* ?a ?c))'),
  ruleText('factor', '(+ (* ?a ?b) (* ?a ?c)) => (* ?a (+ ?b ?c))'),
  ruleText('multiply-powers', '(* (pow ?a ?b) (pow ?a ?c)) => (pow ?a (+ ?b ?c))'),
  ruleText('power-zero', '(pow ?x 0) => 1', 'nonzero ?x'),
  ruleText('power-one', '(pow ?x 1) => ?x'),
  ruleText('power-two', '(pow ?x 2) => (* ?x ?x)'),
  ruleText('power-as-reciprocal', '(pow ?x -1) => (/ 1 ?x)', 'nonzero ?x'),
  ruleText('cancel-reciprocal', '(* ?x (/ 1 ?x)) => 1', 'nonzero ?x'),
  ruleText('differentiate-variable', '(d ?x ?x) => 1', 'name ?x'),
  ruleText('differentiate-constant', '(d ?x ?c) => 0', 'name ?x', 'independent ?c ?x'),
  ruleText('differentiate-sum', '(d ?x (+ ?a ?b)) => (+ (d ?x ?a) (d ?x ?b))'),
  ruleText('differentiate-product', '(d ?x (* ?a ?b)) => (+ (* ?a (d ?x ?b)) (* ?b (d ?x ?a)))'),
  ruleText('differentiate-sine', '(d ?x (sin ?x)) => (cos ?x)'),
  ruleText('differentiate-cosine', '(d ?x (cos ?x)) => (* -1 (sin ?x))'),
  ruleText('differentiate-logarithm', '(d ?x (ln ?x)) => (/ 1 ?x)', 'nonzero ?x'),
  ruleText(
    'differentiate-power',
    '(d ?x (pow ?f ?g)) => (* (pow ?f ?g) (+ (* (d ?x ?f) (/ ?g ?f)) (* (d ?x ?g) (ln ?f))))',
    'nonzero ?f',
    'nonzero ?g',
  ),
  ruleText('integrate-one', '(i 1 ?x) => ?x'),
  ruleText(
    'integrate-power',
    '(i (pow ?x ?c) ?x) => (/ (pow ?x (+ ?c 1)) (+ ?c 1))',
    'constant ?c',
  ),
  ruleText('integrate-cosine', '(i (cos ?x) ?x) => (sin ?x)'),
  ruleText('integrate-sine', '(i (sin ?x) ?x) => (* -1 (cos ?x))'),
  ruleText('integrate-sum', '(i (+ ?f ?g) ?x) => (+ (i ?f ?x) (i ?g ?x))'),
  ruleText('integrate-difference', '(i (- ?f ?g) ?x) => (- (i ?f ?x) (i ?g ?x))'),
  ruleText(
    'integrate-by-parts',
    '(i (* ?a ?b) ?x) => (- (* ?a (i ?b ?x)) (i (* (d ?x ?a) (i ?b ?x)) ?x))',
  ),
];

export const mathGoals: readonly GoalText[] = [
  goal('sum is no quotient', '(+ x y)', '(/ x y)', { holds: false }),
  goal('simplify a sum', '(+ x (+ x (+ x x)))', '(* 4 x)'),
  goal('multiply powers', '(* (pow 2 x) (pow 2 y))', '(pow 2 (+ x y))'),
  goal('simplify to a constant', '(+ 1 (- a (* (- 2 1) a)))', '1'),
  goal(
    'simplify a root',
    '(/ 1 (- (/ (+ 1 (sqrt five)) 2) (/ (- 1 (sqrt five)) 2)))',
    '(/ 1 (sqrt five))',
    { nodesMax: 75_000 },
  ),
  goal('multiply out', '(* (+ x 3) (+ x 1))', '(+ (+ (* x x) (* 4 x)) 3)'),
  goal('differentiate a variable', '(d x x)', '1'),
  goal('differentiate another variable', '(d x y)', '0'),
  goal('differentiate a line', '(d x (+ 1 (* 2 x)))', '2'),
  goal('differentiate a sloped line', '(d x (+ 1 (* y x)))', 'y'),
  goal('differentiate a logarithm', '(d x (ln x))', '(/ 1 x)'),
  goal('differentiate a power', '(d x (pow x 3))', '(* 3 (pow x 2))'),
  goal(
    'differentiate a polynomial',
    '(d x (- (pow x 3) (* 7 (pow x 2))))',
    '(* x (- (* 3 x) 14))',
    { extraTerm: '(* x (- (* 3 x) 14))', iterationsMax: 60, nodesMax: 100_000 },
  ),
  goal('integrate one', '(i 1 x)', 'x'),
  goal('integrate a cosine', '(i (cos x) x)', '(sin x)'),
  goal('integrate a variable', '(i (pow x 1) x)', '(/ (pow x 2) 2)'),
  goal('integrate by parts', '(i (* x (cos x)) x)', '(+ (* x (sin x)) (cos x))'),
  goal('integrate by parts, turned', '(i (* (cos x) x) x)', '(+ (* x (sin x)) (cos x))'),
  goal('integrate a logarithm', '(i (ln x) x)', '(- (* x (ln x)) x)'),
];

export const lambdaGoalRules: readonly RuleText[] = [
  ruleText('take-then', '(if true ?then ?else) => ?then'),
  ruleText('take-else', '(if false ?then ?else) => ?else'),
  ruleText('drop-test', '(if (= (var ?x) ?e) ?then ?else) => ?else', 'alike'),
  ruleText('commute-sum', '(+ ?a ?b) => (+ ?b ?a)'),
  ruleText('associate-sum', '(+ (+ ?a ?b) ?c) => (+ ?a (+ ?b ?c))'),
  ruleText('commute-equals', '(= ?a ?b) => (= ?b ?a)'),
  ruleText('unfold', '(fix ?v ?e) => (let ?v (fix ?v ?e) ?e)'),
  ruleText('apply', '(app (lam ?v ?body) ?e) => (let ?v ?e ?body)'),
  ruleText('let-in-application', '(let ?v ?e (app ?a ?b)) => (app (let ?v ?e ?a) (let ?v ?e ?b))'),
  ruleText('let-in-sum', '(let ?v ?e (+ ?a ?b)) => (+ (let ?v ?e ?a) (let ?v ?e ?b))'),
  ruleText('let-in-equals', '(let ?v ?e (= ?a ?b)) => (= (let ?v ?e ?a) (let ?v ?e ?b))'),
  ruleText('let-in-constant', '(let ?v ?e ?c) => ?c', 'constant ?c'),
  ruleText(
    'let-in-if',
    '(let ?v ?e (if ?c ?then ?else)) => (if (let ?v ?e ?c) (let ?v ?e ?then) (let ?v ?e ?else))',
  ),
  ruleText('let-in-same-variable', '(let ?v ?e (var ?v)) => ?e'),
  ruleText('let-in-other-variable', '(let ?v ?e (var ?w)) => (var ?w)', 'distinct ?v ?w'),
  ruleText('let-in-same-lambda', '(let ?v ?e (lam ?v ?body)) => (lam ?v ?body)'),
  ruleText(
    'let-in-other-lambda',
    '(let ?v ?e (lam ?w ?body)) => (lam ?w (let ?v ?e ?body))',
    'rename',
  ),
];

const compose = '(lam f (lam g (lam x (app (var f) (app (var g) (var x))))))';
const successor = '(lam y (+ (var y) 1))';

/** The right-nested composition of `count` successor functions. */
function composed(count: number): string {
  return count === 1 ? '(var add1)' : `(app (app (var compose) (var add1)) ${composed(count - 1)})`;
}

export const lambdaGoals: readonly GoalText[] = [
  goal('evaluate under a lambda', '(lam x (+ 4 (app (lam y (var y)) 4)))', '(lam x 8)'),
  goal(
    'drop a test that decides nothing',
    '(if (= (var a) (var b)) (+ (var a) (var a)) (+ (var a) (var b)))',
    '(+ (var a) (var b))',
  ),
  goal('evaluate lets', '(let x 0 (let y 1 (+ (var x) (var y))))', '1'),
  goal('a bound variable is not replaced', '(let x 1 (lam x (var x)))', '(lam x 1)', {
    holds: false,
  }),
  goal(
    'a free variable is not captured',
    '(let y (+ (var x) (var x)) (lam x (var y)))',
    '(lam x (+ (var x) (var x)))',
    { holds: false },
  ),
  goal(
    'a closure keeps its variables',
    '(let five 5 (let add-five (lam x (+ (var x) (var five))) (let five 6 (app (var add-five) 1))))',
    '7',
    { holds: false },
  ),
  goal('compose two', `(let compose ${compose} (let add1 ${successor} ${composed(2)}))`, [
    '(lam ?x (+ 1 (app (lam ?y (+ 1 (var ?y))) (var ?x))))',
    '(lam ?x (+ (var ?x) 2))',
  ]),
  goal('evaluate an if', '(if (= 1 1) 7 9)', '7'),
  goal(
    'compose seven',
    `(let compose ${compose} (let add1 ${successor} ${composed(7)}))`,
    '(lam ?x (+ (var ?x) 7))',
  ),
  goal(
    'evaluate ifs',
    '(let zeroone (lam x (if (= (var x) 0) 0 1)) (+ (app (var zeroone) 0) (app (var zeroone) 10)))',
    '1',
  ),
];

/**
 * `resolve` applies only to an e-class that is true. The consequence of any other formula need not
 * be equivalent to it.
 */
export const propositionRules: readonly RuleText[] = [
  ruleText('define-implication', '(-> ?a ?b) => (| (~ ?a) ?b)'),
  ruleText('fold-implication', '(| (~ ?a) ?b) => (-> ?a ?b)'),
  ruleText('negate-twice', '?a => (~ (~ ?a))'),
  ruleText('commute-or', '(| ?a ?b) => (| ?b ?a)'),
  ruleText('commute-and', '(& ?a ?b) => (& ?b ?a)'),
  ruleText('resolve', '(& (-> ?a ?b) (-> (~ ?a) ?c)) => (| ?b ?c)', 'true'),
];

const small = { iterationsMax: 20, nodesMax: 5000 };

/** Each start term is assumed to be true. */
export const propositionGoals: readonly GoalText[] = [
  goal(
    'contraposition',
    '(-> x y)',
    ['(| (~ x) y)', '(| (~ x) (~ (~ y)))', '(| (~ (~ y)) (~ x))', '(-> (~ y) (~ x))'],
    small,
  ),
  goal(
    'a chain of implications',
    '(& (-> x y) (-> y z))',
    ['(& (-> (~ y) (~ x)) (-> y z))', '(& (-> y z) (-> (~ y) (~ x)))', '(| z (~ x))', '(-> x z)'],
    small,
  ),
  goal('a chain does not lead back', '(& (-> x y) (-> y z))', '(-> z x)', {
    ...small,
    holds: false,
  }),
];

/** This goal and `lambdaRepeat` take seconds each. */
export const lambdaFibonacci: GoalText = goal(
  'fibonacci',
  `(let fib (fix fib (lam n (if (= (var n) 0) 0 (if (= (var n) 1) 1
    (+ (app (var fib) (+ (var n) -1)) (app (var fib) (+ (var n) -2)))))))
    (app (var fib) 4))`.replace(/\s+/g, ' '),
  '3',
  { iterationsMax: 60, nodesMax: 500_000 },
);

export const lambdaRepeat: GoalText = goal(
  'repeat a function',
  `(let compose ${compose}
    (let repeat (fix repeat (lam fun (lam n (if (= (var n) 0) (lam i (var i))
      (app (app (var compose) (var fun)) (app (app (var repeat) (var fun)) (+ (var n) -1)))))))
    (let add1 ${successor} (app (app (var repeat) (var add1)) 2))))`.replace(/\s+/g, ' '),
  '(lam ?x (+ (var ?x) 2))',
  { iterationsMax: 60, nodesMax: 150_000 },
);
