/**
 * Compiles expressions to closures. Code outside a role's generated module uses them: initial
 * facts, static tables, lattice merges, function bodies and invariants.
 */

import { assertNever, defined, invariant } from '../../../base/assert.ts';
import type { BinaryOperator, Expression } from '../../../language/ir/expression.ts';
import { divisor, exact, floorDivide, floorModulo, integer } from '../arithmetic.ts';
import { EMPTY, type FactSet } from '../fact-set.ts';
import { asUndefined, EvaluationAbort } from '../fault.ts';
import {
  compareValues,
  equalValues,
  type Fact,
  isTuple,
  makeMap,
  makeSet,
  type Value,
} from '../value.ts';

/** The environment in which compiled closures run. */
export interface Frame {
  readonly me: number;
  /** The values of the variables, by index. */
  readonly variables: Value[];
  /** By slot: the facts of this tick. */
  readonly slots: readonly FactSet[];
  /** The new facts, which the delta goal reads instead of its slot. */
  readonly delta: FactSet;
  /** Receives each derived row. */
  readonly emit: (row: Fact) => void;
  /** The number of facts that the join may still examine before it aborts. */
  budget: number;
}

/** Returns a frame for an expression outside a join. It has no facts to read. */
export function frameOf(variables: Value[], me = 0): Frame {
  return { me, variables, slots: [], delta: EMPTY, emit: () => undefined, budget: 0 };
}

export type Evaluate = (frame: Frame) => Value;

export type Apply = (args: readonly Value[]) => Value;

export interface ExpressionScope {
  /** Returns the index of a variable in the frame. */
  readonly variable: (name: string) => number;
  readonly parameter: (name: string) => number;
  /** Resolves a built-in, declared or external function. */
  readonly call: (name: string) => Apply;
}

/** Compiles an expression. The closure throws `EvaluationAbort` if evaluation fails. */
export function compileExpression(expression: Expression, scope: ExpressionScope): Evaluate {
  const compile = (sub: Expression): Evaluate => compileExpression(sub, scope);
  switch (expression.kind) {
    case 'variable': {
      const at = scope.variable(expression.name);
      return (frame) => frame.variables[at] as Value;
    }
    case 'int':
    case 'bool':
    case 'string': {
      const value = expression.value;
      return () => value;
    }
    case 'parameter': {
      const value = scope.parameter(expression.name);
      return () => value;
    }
    case 'me':
      return (frame) => frame.me;
    case 'binary':
      return compileBinary(
        expression.operator,
        compile(expression.left),
        compile(expression.right),
      );
    case 'unary':
      return compileUnary(expression.operator, compile(expression.operand));
    case 'if': {
      const condition = compile(expression.condition);
      const then = compile(expression.then);
      const otherwise = compile(expression.otherwise);
      return (frame) => (condition(frame) === true ? then(frame) : otherwise(frame));
    }
    case 'call': {
      const apply = scope.call(expression.function);
      const args = expression.args.map(compile);
      const call: Evaluate = (frame) => apply(args.map((arg) => arg(frame)));
      return expression.function === 'defined' ? falseIfUndefined(call) : call;
    }
    case 'tuple': {
      const items = expression.items.map(compile);
      return (frame) => items.map((item) => item(frame));
    }
    case 'component':
      return compileComponent(compile(expression.of), expression.index);
    case 'set': {
      const items = expression.items.map(compile);
      return (frame) => makeSet(items.map((item) => item(frame)));
    }
    case 'map': {
      const keys = expression.entries.map((entry) => compile(entry.key));
      const values = expression.entries.map((entry) => compile(entry.value));
      return (frame) =>
        makeMap(keys.map((key, at) => [key(frame), defined(values[at], 'a pair')(frame)]));
    }
    case 'wildcard':
      invariant(false, 'the checker allows `_` only as an argument of a body atom');
      break;
    default:
      return assertNever(expression);
  }
}

function falseIfUndefined(evaluate: Evaluate): Evaluate {
  return (frame) => {
    try {
      return evaluate(frame);
    } catch (thrown) {
      asUndefined(thrown);
      return false;
    }
  };
}

function compileBinary(operator: BinaryOperator, left: Evaluate, right: Evaluate): Evaluate {
  switch (operator) {
    case '+':
      return (frame) => exact(integer(left(frame)) + integer(right(frame)));
    case '-':
      return (frame) => exact(integer(left(frame)) - integer(right(frame)));
    case '*':
      return (frame) => exact(integer(left(frame)) * integer(right(frame)));
    case '/':
      return (frame) => floorDivide(integer(left(frame)), divisor(right(frame)));
    case '%':
      return (frame) => floorModulo(integer(left(frame)), divisor(right(frame)));
    case '==':
      return (frame) => equalValues(left(frame), right(frame));
    case '!=':
      return (frame) => !equalValues(left(frame), right(frame));
    case '<':
      return (frame) => compareValues(left(frame), right(frame)) < 0;
    case '<=':
      return (frame) => compareValues(left(frame), right(frame)) <= 0;
    case '>':
      return (frame) => compareValues(left(frame), right(frame)) > 0;
    case '>=':
      return (frame) => compareValues(left(frame), right(frame)) >= 0;
    case '&&':
      return (frame) => left(frame) === true && right(frame) === true;
    case '||':
      return (frame) => left(frame) === true || right(frame) === true;
    default:
      return assertNever(operator);
  }
}

function compileUnary(operator: '-' | '!', operand: Evaluate): Evaluate {
  return operator === '!'
    ? (frame) => operand(frame) !== true
    : (frame) => -integer(operand(frame)) + 0;
}

function compileComponent(of: Evaluate, index: number): Evaluate {
  return (frame) => {
    const whole = of(frame);
    const item = typeof whole === 'object' && isTuple(whole) ? whole[index] : undefined;
    if (item === undefined) throw new EvaluationAbort('expression', `no component ${index}`);
    return item;
  };
}
