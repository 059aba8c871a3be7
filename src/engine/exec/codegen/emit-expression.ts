/**
 * Emits IR expressions as JavaScript expressions. Comparisons are specialized by static type, so
 * that primitives need no run-time dispatch.
 */

import { assertNever, at, defined, invariant } from '../../../base/assert.ts';
import { isBuiltin } from '../../../language/ir/builtins.ts';
import { evaluateInteger, parameterValues } from '../../../language/ir/constant.ts';
import { type Expression, subexpressions, variablesOf } from '../../../language/ir/expression.ts';
import { LIST } from '../../../language/ir/notation.ts';
import type { Program, Role } from '../../../language/ir/program.ts';
import type { Type } from '../../../language/ir/type.ts';
import { typeOf } from '../../../language/ir/typing.ts';
import { identifier, literal } from './js-source.ts';

/** Collects the functions that a module needs while its expressions are emitted. */
export interface FunctionEmitter {
  /** Emits a call of the named function. */
  readonly call: (name: string, args: readonly string[]) => string;
  /** Declares a function that returns the expression `body`, and returns its name. */
  readonly split: (parameters: readonly string[], body: string) => string;
}

export interface ExpressionContext {
  readonly program: Program;
  readonly role: Role;
  readonly functions: FunctionEmitter;
}

/** The JavaScript expression of each bound variable, and its type where known. */
export interface Bindings {
  readonly texts: ReadonlyMap<string, string>;
  readonly types: ReadonlyMap<string, Type>;
  /** The variables that may hold a failure instead of a value. Reading one then fails again. */
  readonly undefinable?: ReadonlySet<string>;
}

/** The nesting depth at which a subexpression is split into a function of its own. */
const nestingMax = 40;

/** Emits an expression. All of its variables must be in `bindings`. */
export function emitExpression(
  expression: Expression,
  bindings: Bindings,
  context: ExpressionContext,
): string {
  return write(expression, { bindings, context, depth: 0 });
}

/** Emits the condition that two values of this type are equal. A null type means unknown. */
export function emitEquals(type: Type | null, a: string, b: string): string {
  if (isPrimitive(type)) return `${a} === ${b}`;
  if (!isFlat(type) || !isName(a) || !isName(b)) return `eq(${a}, ${b})`;
  // Equal tuples are usually the same array, passed from relation to relation.
  const items = type.items.map((_, at) => `${a}[${at}] === ${b}[${at}]`);
  return `(${a} === ${b} || (${items.join(' && ')}))`;
}

/** Whether the type is a non-empty tuple of primitives. */
export function isFlat(type: Type | null): type is Extract<Type, { readonly kind: 'tuple' }> {
  return type?.kind === 'tuple' && type.items.length > 0 && type.items.every(isPrimitive);
}

/** Whether the code is an identifier or a field access, and so is safe to duplicate. */
export function isName(text: string): boolean {
  return /^[A-Za-z_][\w.]*$/.test(text);
}

/** Whether values of the type can be compared with `===`. */
export function isPrimitive(type: Type | null): boolean {
  return type !== null && ['int', 'bool', 'string', 'id'].includes(type.kind);
}

/** Returns the type of an expression under the bindings, or null if it is unknown. */
export function typeUnder(
  expression: Expression,
  bindings: Bindings,
  context: ExpressionContext,
): Type | null {
  const { program, role } = context;
  return typeOf(expression, { program, role, types: bindings.types });
}

interface EmitState {
  readonly bindings: Bindings;
  readonly context: ExpressionContext;
  readonly depth: number;
}

function write(expression: Expression, state: EmitState): string {
  if (state.depth >= nestingMax && subexpressions(expression).length > 0) {
    return writeSplit(expression, state);
  }
  const of = (sub: Expression): string => write(sub, { ...state, depth: state.depth + 1 });
  const { bindings, context } = state;
  switch (expression.kind) {
    case 'variable': {
      const { name } = expression;
      const text = defined(
        bindings.texts.get(name),
        'orderGoals waits until a variable has a value',
      );
      return bindings.undefinable?.has(name) === true ? `operand(${text})` : text;
    }
    case 'int':
    case 'bool':
    case 'string':
      return literal(expression.value);
    case 'parameter': {
      const { name } = expression;
      const parameter = context.program.parameters.find((each) => each.name === name);
      return literal(defined(parameter, 'a parameter of the program').value);
    }
    case 'me':
      return 'ME';
    case 'binary':
      return writeBinary(expression, of, state);
    case 'unary':
      return expression.operator === '!'
        ? `(${of(expression.operand)} !== true)`
        : `neg(${of(expression.operand)})`;
    case 'if':
      return `(${of(expression.condition)} === true ? ${of(expression.then)} : ${of(expression.otherwise)})`;
    case 'call':
      return writeCall(expression, of, state);
    case 'tuple':
      return `[${expression.items.map(of).join(', ')}]`;
    case 'component': {
      const type = typeUnder(expression.of, bindings, context);
      const isInRange = type?.kind === 'tuple' && expression.index < type.items.length;
      const [tuple, index] = [of(expression.of), literal(expression.index)];
      return isInRange ? `${tuple}[${index}]` : `item(${tuple}, ${index})`;
    }
    case 'set':
      return `makeSet([${expression.items.map(of).join(', ')}])`;
    case 'map':
      return `makeMap([${expression.entries.map((e) => `[${of(e.key)}, ${of(e.value)}]`).join(', ')}])`;
    case 'wildcard':
      invariant(false, 'the checker allows `_` only as an argument of a body atom');
      break;
    default:
      return assertNever(expression);
  }
}

function writeCall(
  { function: name, args }: Extract<Expression, { kind: 'call' }>,
  of: (sub: Expression) => string,
  state: EmitState,
): string {
  const { bindings, context } = state;
  if (name === LIST) return `[${args.map(of).join(', ')}]`;
  if (name === 'defined') {
    // A closure in the join itself would move the variables that it captures to the heap.
    const test = (operand: string): string => `isDefined(attempt(() => ${operand}))`;
    return writeSplit(at(args, 0), state, test);
  }
  // A replica takes each command from its batch with these functions.
  const [first] = args;
  const isCalled = (called: string, builtin: string): boolean =>
    called === builtin && context.program.functions.every((each) => each.name !== builtin);
  if (isCalled(name, 'single') && first?.kind === 'call' && isCalled(first.function, 'slice')) {
    return `element(${first.args.map(of).join(', ')})`;
  }
  if (isCalled(name, 'size') && first && typeUnder(first, bindings, context)?.kind === 'list') {
    return `${of(first)}.length`;
  }
  return context.functions.call(name, args.map(of));
}

function writeBinary(
  expression: Extract<Expression, { kind: 'binary' }>,
  of: (sub: Expression) => string,
  { bindings, context }: EmitState,
): string {
  const [a, b] = [of(expression.left), of(expression.right)];
  const type =
    typeUnder(expression.left, bindings, context) ?? typeUnder(expression.right, bindings, context);
  const native = isPrimitive(type);
  switch (expression.operator) {
    case '+':
    case '-':
      return `whole(${a} ${expression.operator} ${b})`;
    case '*':
      return `mul(${a}, ${b})`;
    // In place, V8 sees the constant and the range of the dividend, and avoids floating point.
    case '/': {
      const by = smallConstant(expression.right, context.program);
      return by === null ? `div(${a}, ${b})` : `Math.floor(${a} / ${by})`;
    }
    case '%': {
      const by = smallConstant(expression.right, context.program);
      return by === null ? `mod(${a}, ${b})` : `((${a} % ${by} + ${by}) % ${by})`;
    }
    case '==':
      return `(${emitEquals(type, a, b)})`;
    case '!=':
      return native ? `(${a} !== ${b})` : `!eq(${a}, ${b})`;
    case '<':
    case '<=':
    case '>':
    case '>=':
      return native
        ? `(${a} ${expression.operator} ${b})`
        : `(cmp(${a}, ${b}) ${expression.operator} 0)`;
    case '&&':
    case '||':
      return `(${a} === true ${expression.operator} ${b} === true)`;
    default:
      return assertNever(expression.operator);
  }
}

/** Returns the value of an expression if it is a constant from 1 to 2^30, and otherwise null. */
function smallConstant(expression: Expression, program: Program): number | null {
  const found = evaluateInteger(expression, parameterValues(program));
  return found.kind === 'ok' && found.value >= 1 && found.value <= 2 ** 30 ? found.value : null;
}

/**
 * Moves a subexpression into its own function, so that deep nesting overflows neither the
 * JavaScript parser nor a stack frame. The function returns `wrap` of the subexpression.
 */
function writeSplit(
  expression: Expression,
  { bindings, context }: EmitState,
  wrap = (body: string): string => body,
): string {
  const names = variablesOf(expression);
  const parameters = names.map((name, at) => identifier('a', at, name));
  const texts = new Map(names.map((name, at) => [name, parameters[at] ?? '']));
  const inner = { ...bindings, texts };
  const body = write(expression, { bindings: inner, context, depth: 0 });
  const name = context.functions.split(parameters, wrap(body));
  const args = names.map((each) => defined(bindings.texts.get(each), 'a bound variable'));
  return `${name}(${args.join(', ')})`;
}

/**
 * Emits the functions that a module calls. A function with a body becomes a JavaScript function.
 * External functions are passed in through the array `CALL`.
 */
export class FunctionWriter implements FunctionEmitter {
  readonly #context: ExpressionContext;
  readonly #names = new Map<string, string>();
  /** The names of the functions in `CALL`, in index order. */
  readonly calledFunctions: string[] = [];
  readonly texts: string[] = [];

  constructor(program: Program, role: Role) {
    this.#context = { program, role, functions: this };
  }

  call(name: string, args: readonly string[]): string {
    const known = this.#names.get(name);
    if (known !== undefined) return this.#applied(known, args);
    const declaration = this.#context.program.functions.find((each) => each.name === name);
    if (declaration === undefined) {
      invariant(isBuiltin(name), 'the checker resolves every function name');
      return `builtin.${name}(${args.join(', ')})`;
    }
    if (declaration.body === null) {
      const text = `CALL[${this.calledFunctions.length}]`;
      this.calledFunctions.push(name);
      this.#names.set(name, text);
      return this.#applied(text, args);
    }
    const text = identifier('f', this.#names.size, name);
    this.#names.set(name, text);
    const { parameters, body } = declaration;
    const names = parameters.map((each, at) => identifier('a', at, each.name));
    const bindings: Bindings = {
      texts: new Map(parameters.map((each, at) => [each.name, names[at] ?? ''])),
      types: new Map(parameters.map((each) => [each.name, each.type])),
    };
    const value = emitExpression(body, bindings, this.#context);
    this.texts.push(`function ${text}(${names.join(', ')}) { return ${value}; }`);
    return this.#applied(text, args);
  }

  split(parameters: readonly string[], body: string): string {
    const name = `part_${this.texts.length}`;
    this.texts.push(`function ${name}(${parameters.join(', ')}) { return ${body}; }`);
    return name;
  }

  #applied(text: string, args: readonly string[]): string {
    return text.startsWith('CALL')
      ? `${text}([${args.join(', ')}])`
      : `${text}(${args.join(', ')})`;
  }
}
