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
