/**
 * Recognizes total expressions, which cannot fail and so may be evaluated early or speculatively.
 */
import type { Expression } from '../../language/ir/expression.ts';
import type { Program } from '../../language/ir/program.ts';

const comparisons: ReadonlySet<string> = new Set(['==', '!=', '<', '<=', '>', '>=', '&&', '||']);

/**
 * Whether the expression cannot fail. The test is conservative, and arithmetic is never total
 * because it may overflow. `isTotalFunction` decides the same for a called function.
 */
export function isTotal(
  expression: Expression,
  isTotalFunction: (name: string) => boolean,
): boolean {
  const of = (sub: Expression): boolean => isTotal(sub, isTotalFunction);
  switch (expression.kind) {
    case 'variable':
    case 'int':
    case 'bool':
    case 'string':
    case 'parameter':
    case 'me':
    case 'wildcard':
      return true;
    case 'tuple':
      return expression.items.every(of);
    case 'component':
      return of(expression.of);
    case 'binary':
      return comparisons.has(expression.operator) && of(expression.left) && of(expression.right);
    case 'unary':
      return expression.operator === '!' && of(expression.operand);
    case 'if':
      return of(expression.condition) && of(expression.then) && of(expression.otherwise);
    case 'call':
      if (expression.function === 'defined') return true;
      return isTotalFunction(expression.function) && expression.args.every(of);
    case 'set':
    case 'map':
      return false;
  }
}

/**
 * Recognizes the arithmetic of a bucket, which cannot fail either: `hash(x) % n` and `x % m * k % n`, with
 * small positive constants. `isTotal` leaves it out, because total expressions are evaluated repeatedly.
 */
export function isResidue(expression: Expression, program: Program, isTotal: IsTotal): boolean {
  const leftOf = (of: Expression | null, operator: '%' | '*'): Expression | null => {
    if (of?.kind !== 'binary' || of.operator !== operator || of.right.kind !== 'int') return null;
    return of.right.value > 0 && of.right.value < 2 ** 26 ? of.left : null;
  };
  const dividend = leftOf(expression, '%');
  if (dividend?.kind === 'call' && dividend.function === 'hash') {
    return program.functions.every(({ name }) => name !== 'hash') && dividend.args.every(isTotal);
  }
  const key = leftOf(leftOf(dividend, '*'), '%');
  return key !== null && isTotal(key);
}

/** Treats every function as partial. */
export const neverTotal: (name: string) => boolean = () => false;

/** Whether an expression cannot fail. */
export type IsTotal = (expression: Expression) => boolean;

/** Returns a test that also inspects the bodies of functions. The checker rules out recursion. */
export function totalityIn(program: Program): IsTotal {
  const known = new Map<string, boolean>();
  const isTotalFunction = (name: string): boolean => {
    const body = program.functions.find((each) => each.name === name)?.body;
    const result = known.get(name) ?? (body != null && isTotal(body, isTotalFunction));
    known.set(name, result);
    return result;
  };
  return (expression) => isTotal(expression, isTotalFunction);
}
