/** Emits IR expressions as Rust expressions. A partial operation leaves its scope through `?`. */

import { assertNever, at, defined, invariant } from '../../../base/assert.ts';
import { builtins, isBuiltin } from '../../../language/ir/builtins.ts';
import type { BinaryOperator, Expression } from '../../../language/ir/expression.ts';
import { type Call, LIST } from '../../../language/ir/notation.ts';
import type { Program } from '../../../language/ir/program.ts';
import { itemPath, stringLiteral, tuple } from './rust-source.ts';
import {
  isEmptyLiteral,
  isScalar,
  itemTypes,
  printRustType,
  type RustType,
  type Typing,
} from './types.ts';

/** A Rust expression. */
export interface Code {
  readonly text: string;
  readonly type: RustType;
  /**
   * A `place` names a value that must not be moved, and a `reference` points to one. A `compound`
   * needs parentheses as an operand.
   */
  readonly form: 'place' | 'reference' | 'value' | 'compound';
  /** Whether it contains `?`. */
  readonly canFail: boolean;
  /** The opposite condition, if it reads better than `!(text)`. */
  readonly negated?: string;
}

/** A function of the program, as generated code calls it. */
export interface Callee {
  readonly path: string;
  readonly canFail: boolean;
}

export interface Scope {
  readonly program: Program;
  readonly typing: Typing;
  readonly variables: ReadonlyMap<string, Code>;
  /** Returns the declared function of this name, or null for a built-in. */
  readonly callee: (name: string) => Callee | null;
}

/** Returns the code of a local variable: a scalar, or a reference to any other value. */
export function local(name: string, type: RustType): Code {
  return { text: name, type, form: isScalar(type) ? 'place' : 'reference', canFail: false };
}

export function owned({ text, type, form }: Code): string {
  if (form === 'reference') return isScalar(type) ? `*${text}` : `${text}.clone()`;
  return form === 'place' && !isScalar(type) ? `${text}.clone()` : text;
}

export function borrowed(code: Code): string {
  return code.form === 'reference' ? code.text : `&${operand(code)}`;
}

/** Emits a scalar by value, and anything else by reference. */
export function passed(code: Code): string {
  return isScalar(code.type) ? owned(code) : borrowed(code);
}

function operand({ text, form }: Code): string {
  if (form === 'compound') return `(${text})`;
  return form === 'reference' ? `*${text}` : text;
}

export function negation(code: Code): string {
  return code.negated ?? `!${operand(code)}`;
}

/** Returns item `at` of a tuple or of a fact. */
export function itemOf(code: Code, at: number): Code {
  const types = itemTypes(code.type);
  const whole = code.form === 'compound' ? `(${code.text})` : code.text;
  const type = defined(types[at], 'the checker resolves every component');
  return { text: whole + itemPath(at, types.length), type, form: 'place', canFail: code.canFail };
}

const opposites = { '==': '!=', '!=': '==', '<': '>=', '>=': '<', '>': '<=', '<=': '>' } as const;

export function comparison(left: Code, operator: keyof typeof opposites, right: Code): Code {
  const [a, b] = [operand(left), operand(right)];
  return {
    text: `${a} ${operator} ${b}`,
    negated: `${a} ${opposites[operator]} ${b}`,
    type: { kind: 'bool', args: [] },
    form: 'compound',
    canFail: left.canFail || right.canFail,
  };
}

/** Emits the conjunction of conditions. */
export function allOf(conditions: readonly Code[]): string {
  // Only a comparison has `negated`, and it binds more tightly than `&&`.
  const needsParentheses = ({ form, negated }: Code): boolean =>
    form === 'compound' && negated === undefined;
  const texts = conditions.map((each) => (needsParentheses(each) ? operand(each) : owned(each)));
  return texts.join(' && ') || 'true';
}

/** Emits an expression. All of its variables must be in the scope. */
export function emitExpression(expression: Expression, scope: Scope): Code {
  if (expression.kind === 'variable') {
    return defined(scope.variables.get(expression.name), 'a goal waits for its variables');
  }
  const types = new Map(Array.from(scope.variables, ([name, { type }]) => [name, type]));
  const type = scope.typing.typeOf(expression, types);
  // `of` records whether an operand can fail, so `value` must be called after it.
  let canFail = false;
  const of = (sub: Expression): Code => {
    const code = emitExpression(sub, scope);
    canFail ||= code.canFail;
    return code;
  };
  const value = (text: string, form: Code['form'] = 'value'): Code => ({
    text,
    type,
    form,
    canFail,
  });
  const values = (items: readonly Expression[]): readonly string[] => items.map(of).map(owned);
  if (isEmptyLiteral(expression))
    return value(`${printRustType(type).replace('<', '::<')}::of([])`);
  switch (expression.kind) {
    case 'int':
      return integer(expression.value, type);
    case 'parameter': {
      const parameter = scope.program.parameters.find(({ name }) => name === expression.name);
      return integer(defined(parameter, 'a parameter of the program').value, type);
    }
    case 'bool':
      return value(String(expression.value));
    case 'string':
      return value(`Text::literal(${stringLiteral(expression.value)})`);
    case 'me':
      return value('db.context.me');
    case 'unary': {
      const inner = of(expression.operand);
      const text = expression.operator === '!' ? negation(inner) : `-${operand(inner)}`;
      return value(text, 'compound');
    }
    case 'binary':
      return emitBinary(of(expression.left), expression.operator, of(expression.right), type);
    case 'if': {
      const condition = owned(of(expression.condition));
      const then = owned(of(expression.then));
      const otherwise = owned(of(expression.otherwise));
      return value(`if ${condition} { ${then} } else { ${otherwise} }`, 'compound');
    }
    case 'tuple':
      return value(expression.items.length === 0 ? 'Unit' : tuple(values(expression.items)));
    case 'component':
      return itemOf(of(expression.of), expression.index);
    case 'set':
      return value(`Set::of([${values(expression.items).join(', ')}])`);
    case 'map': {
      const entries = expression.entries.map((entry) => tuple(values([entry.key, entry.value])));
      return value(`Map::of([${entries.join(', ')}])`);
    }
    case 'call': {
      if (expression.function === LIST) {
        return value(`List::of([${values(expression.args).join(', ')}])`);
      }
      if (expression.function === 'defined') {
        const tried = emitExpression(at(expression.args, 0), scope);
        return value(`attempt(|| Ok(${owned(tried)})).is_ok()`);
      }
      const call = emitCall(expression, expression.args.map(of), scope);
      canFail ||= call.canFail;
      return value(call.text);
    }
    case 'wildcard':
      return invariant(false, 'the checker allows `_` only as an argument of a body atom') as never;
    default:
      return assertNever(expression);
  }
}

/** The suffix keeps Rust from taking a literal for an `i32` where any type would do. */
function integer(value: number, type: RustType): Code {
  return { text: `${value}i64`, type, form: value < 0 ? 'compound' : 'value', canFail: false };
}

const arithmetic = { '+': 'add', '-': 'sub', '*': 'mul', '/': 'div', '%': 'rem' } as const;

function emitBinary(left: Code, operator: BinaryOperator, right: Code, type: RustType): Code {
  if (operator === '&&' || operator === '||') {
    const text = [allOf([left]), operator, allOf([right])].join(' ');
    return { text, type, form: 'compound', canFail: left.canFail || right.canFail };
  }
  if (!isArithmetic(operator)) return comparison(left, operator, right);
  const text = `int::${arithmetic[operator]}(${owned(left)}, ${owned(right)})?`;
  return { text, type, form: 'value', canFail: true };
}

function isArithmetic(operator: string): operator is keyof typeof arithmetic {
  return Object.hasOwn(arithmetic, operator);
}

function emitCall(
  { function: name }: Call,
  args: readonly Code[],
  scope: Scope,
): Pick<Code, 'text' | 'canFail'> {
  const callee = scope.callee(name);
  const { path, canFail } = callee ?? builtinCallee(name, args);
  const texts = args.map(callee === null ? borrowed : passed);
  return { text: `${path}(${texts.join(', ')})${canFail ? '?' : ''}`, canFail };
}

/** Rust has no overloading, so the kind of the first argument prefixes an overloaded name. */
function builtinCallee(name: string, [first]: readonly Code[]): Callee {
  invariant(isBuiltin(name), 'the checker resolves every function name');
  if (name === 'unpack' && first !== undefined) {
    const item = printRustType(at(itemTypes(first.type), 0));
    return { path: `builtin::unpack::<${item}>`, canFail: false };
  }
  const overload = builtins[name].signatures.length > 1 ? `${first?.type.kind.toLowerCase()}_` : '';
  const path = `builtin::${overload}${name === 'toList' ? 'to_list' : name}`;
  return { path, canFail: name === 'single' || name === 'concat' };
}
