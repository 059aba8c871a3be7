/** Executes the statements and expressions of the subset symbolically, along one path. */

import ts from 'typescript';
import { type BinaryOperator, type Expression, int } from '../../../language/ir/expression.ts';
import type { Typed } from '../model.ts';
import {
  binary,
  call,
  FALSE,
  infinity,
  ite,
  literal,
  negative,
  not,
  TRUE,
  zeroOf,
} from '../term.ts';
import {
  create,
  type Heap,
  isScalar,
  type Reference,
  reference,
  scalar,
  Undefined,
  type Value,
} from './heap.ts';
import { nameOf, outside, Unsupported } from './shape.ts';

/** Ends a path at a `throw` statement. */
export class Thrown extends Error {}

/** The variables of the enclosing blocks, innermost first. */
type Scope = readonly Map<string, Value>[];
type Completion = { readonly returned: Value } | 'break' | undefined;

const number = (term: Expression): Typed => ({ term, type: 'int' });
const boolean = (term: Expression): Typed => ({ term, type: 'bool' });
const string = (term: Expression): Typed => ({ term, type: 'string' });

const constants = new Map<string, Value>([
  ['true', boolean(TRUE)],
  ['false', boolean(FALSE)],
  ['null', null],
  ['undefined', undefined],
  ['Infinity', number(int(infinity))],
  ['Number.POSITIVE_INFINITY', number(int(infinity))],
  ['Number.MAX_SAFE_INTEGER', number(int(infinity))],
  ['Number.NEGATIVE_INFINITY', number(int(-infinity))],
  ['Number.MIN_SAFE_INTEGER', number(int(-infinity))],
]);

export function hasModifier(node: ts.Declaration, flags: ts.ModifierFlags): boolean {
  return (ts.getCombinedModifierFlags(node) & flags) !== 0;
}

export function isStatic(node: ts.Declaration): boolean {
  return hasModifier(node, ts.ModifierFlags.Static);
}

export function constantsIn({ statements }: ts.SourceFile): readonly ts.VariableDeclaration[] {
  const lists = statements.filter(ts.isVariableStatement).map((each) => each.declarationList);
  return lists.flatMap((list) => (list.flags & ts.NodeFlags.Const ? list.declarations : []));
}

export class Interpreter {
  /** The operands of arithmetic and of concatenation on this path, which must be finite. */
  readonly operands: { readonly term: Expression; readonly node: ts.Node }[] = [];
  readonly #heap: Heap;
  readonly #class: ts.ClassDeclaration;
  readonly #self: Reference;
  readonly #active = new Set<ts.Node>();

  constructor(heap: Heap, declaration: ts.ClassDeclaration, self: Reference) {
    this.#heap = heap;
    this.#class = declaration;
    this.#self = self;
  }

  /** Calls a method, accessor, constructor or function. */
  invoke(callee: ts.FunctionLikeDeclaration, args: readonly Value[]): Value {
    const { body } = callee;
    const canSuspend = callee.asteriskToken || hasModifier(callee, ts.ModifierFlags.Async);
    if (!body || !ts.isBlock(body) || canSuspend) {
      throw outside(callee, 'write a synchronous method with a body');
    }
    const scope = [new Map<string, Value>()];
    for (const [at, { name, initializer, dotDotDotToken }] of callee.parameters.entries()) {
      if (dotDotDotToken) throw outside(name.parent, 'take a fixed number of parameters');
      const isDefault = args[at] === undefined && initializer !== undefined;
      this.#declare(name, isDefault ? this.value(initializer, scope) : args[at], scope);
    }
    const completion = this.#once(callee, () => this.#statement(body, scope));
    return typeof completion === 'object' ? completion.returned : undefined;
  }

  #once<T>(node: ts.Node, run: () => T): T {
    if (this.#active.has(node)) throw new Unsupported('recursion cannot be lifted', 'remove it');
    this.#active.add(node);
    const result = run();
    this.#active.delete(node);
    return result;
  }

  #declare(name: ts.BindingName, value: Value, scope: Scope): void {
    if (!ts.isObjectBindingPattern(name)) {
      scope[0]?.set(nameOf(name), value);
      return;
    }
    for (const element of name.elements) {
      if (element.initializer || element.dotDotDotToken) throw outside(element, 'name one field');
      const field = this.#property(value, nameOf(element.propertyName ?? element.name));
      this.#declare(element.name, field, scope);
    }
  }

  #block(statements: readonly ts.Statement[], outer: Scope): Completion {
    const scope = [new Map<string, Value>(), ...outer];
    for (const statement of statements) {
      const completion = located(statement, () => this.#statement(statement, scope));
      if (completion !== undefined) return completion;
    }
    return undefined;
  }

  /** Replies do not carry the error, but the expressions in its message may change the state. */
  #throw(error: ts.Expression, scope: Scope): never {
    for (const part of partsOfError(error)) {
      const value = this.value(part, scope);
      // The constructor of the error could change an object.
      if (value != null && !isScalar(value))
        throw outside(part, 'build the error from numbers, strings and booleans');
    }
    throw new Thrown();
  }

  #statement(node: ts.Statement, scope: Scope): Completion {
    if (ts.isBlock(node)) return this.#block(node.statements, scope);
    if (ts.isThrowStatement(node)) this.#throw(node.expression, scope);
    if (ts.isBreakStatement(node)) return 'break';
    if (ts.isSwitchStatement(node)) return this.#switch(node, scope);
    if (ts.isReturnStatement(node)) {
      return { returned: node.expression && this.value(node.expression, scope) };
    }
    if (ts.isIfStatement(node)) {
      const holds = this.#test(this.value(node.expression, scope));
      const branch = holds ? node.thenStatement : node.elseStatement;
      return branch && this.#statement(branch, scope);
    }
    if (ts.isExpressionStatement(node)) this.value(node.expression, scope);
    else if (
      ts.isVariableStatement(node) &&
      node.declarationList.flags & ts.NodeFlags.BlockScoped
    ) {
      for (const { name, initializer } of node.declarationList.declarations) {
        this.#declare(name, initializer && this.value(initializer, scope), scope);
      }
    } else if (ts.isIterationStatement(node, false)) {
      const help = 'keep its result in a field that each update maintains';
      throw new Unsupported('a loop cannot be lifted', help, node);
    } else if (!ts.isEmptyStatement(node)) {
      throw outside(node, 'use `const`, `let`, `if`, `switch`, `return`, `throw` and assignments');
    }
    return undefined;
  }

  #switch({ expression, caseBlock: { clauses } }: ts.SwitchStatement, scope: Scope): Completion {
    const subject = this.value(expression, scope);
    const isMatch = (clause: ts.CaseOrDefaultClause): boolean =>
      ts.isCaseClause(clause) &&
      this.#heap.decide(equality(subject, this.value(clause.expression, scope), 'strict'));
    const match = clauses.findIndex(isMatch);
    const from = match < 0 ? clauses.findIndex(ts.isDefaultClause) : match;
    const statements = from < 0 ? [] : clauses.slice(from).flatMap((clause) => clause.statements);
    const completion = this.#block(statements, scope);
    return completion === 'break' ? undefined : completion;
  }

  #test(value: Value): boolean {
    return this.#heap.decide(truthiness(value));
  }

  value(node: ts.Expression, scope: Scope = []): Value {
    return located(node, () => this.#expression(node, scope));
  }

  #expression(node: ts.Expression, scope: Scope): Value {
    const of = (inner: ts.Expression): Value => this.value(inner, scope);
    if (constants.has(node.getText())) return constants.get(node.getText());
    if (node.kind === ts.SyntaxKind.ThisKeyword) return this.#self;
    if (
      ts.isParenthesizedExpression(node) ||
      ts.isNonNullExpression(node) ||
      ts.isAsExpression(node)
    ) {
      return of(node.expression);
    }
    if (ts.isIdentifier(node)) {
      const block = scope.find((each) => each.has(node.text));
      return block === undefined ? this.#constant(node) : block.get(node.text);
    }
    if (ts.isConditionalExpression(node)) {
      return of(this.#test(of(node.condition)) ? node.whenTrue : node.whenFalse);
    }
    if (ts.isBinaryExpression(node)) return this.#binary(node, scope);
    if (ts.isPrefixUnaryExpression(node) || ts.isPostfixUnaryExpression(node)) {
      return this.#unary(node, scope);
    }
    if (ts.isCallExpression(node)) return this.#call(node, scope);
    if (!ts.isPropertyAccessExpression(node) && !ts.isElementAccessExpression(node)) {
      return this.#literal(node, of);
    }
    if (node.expression.getText() === this.#class.name?.text) return this.#constant(node);
    const owner = of(node.expression);
    if (owner == null && ts.isOptionalChain(node)) return undefined;
    if (ts.isPropertyAccessExpression(node)) return this.#property(owner, node.name.text);
    return this.#heap.get(reference(owner, 'array'), scalar(of(node.argumentExpression)));
  }

  #literal(node: ts.Expression, of: (node: ts.Expression) => Value): Value {
    if (ts.isStringLiteralLike(node)) return string(literal(node.text));
    if (ts.isNumericLiteral(node)) {
      if (Number.isSafeInteger(Number(node.text))) return number(int(Number(node.text)));
      throw outside(node, 'use integers below 2^53, such as cents instead of dollars');
    }
    if (ts.isTemplateExpression(node)) {
      const parts = node.templateSpans.flatMap((span) => [
        scalar(of(span.expression)),
        string(literal(span.literal.text)),
      ]);
      return this.#concatenate(node, [string(literal(node.head.text)), ...parts]);
    }
    if (ts.isObjectLiteralExpression(node)) {
      const fields = node.properties.flatMap((each): readonly [string, Value][] => {
        if (ts.isPropertyAssignment(each)) return [[nameOf(each.name), of(each.initializer)]];
        if (ts.isShorthandPropertyAssignment(each)) return [[nameOf(each.name), of(each.name)]];
        if (!ts.isSpreadAssignment(each)) throw outside(each, 'an object can hold only data');
        return this.#heap.fields(reference(of(each.expression), 'record'));
      });
      return create('record', fields);
    }
    if (ts.isArrayLiteralExpression(node) && node.elements.length === 0) return create('array');
    const isCollection = ts.isNewExpression(node) && /^(Map|Set)$/.test(node.expression.getText());
    if (isCollection && !node.arguments?.length) return create('map');
    throw outside(node, 'collections start empty, and are read and changed one entry at a time');
  }

  /** Evaluates a constant of the file, or a static field. */
  #constant(node: ts.Expression): Value {
    const declarations = ts.isIdentifier(node)
      ? constantsIn(node.getSourceFile())
      : this.#class.members.filter(ts.isPropertyDeclaration).filter(isStatic);
    const name = node.getText().split('.').at(-1);
    const initializer = declarations.find((each) => each.name.getText() === name)?.initializer;
    if (initializer) return scalar(this.#once(initializer, () => this.value(initializer)));
    throw outside(
      node,
      'use only fields, parameters and constants; pass a time or a random number as a parameter',
    );
  }

  #member<T extends ts.ClassElement>(
    owner: Value,
    name: string,
    is: (node: ts.Node) => node is T,
  ): T | undefined {
    if (owner !== this.#self) return undefined;
    const members = this.#class.members.filter(is);
    return members.find((member) => !isStatic(member) && member.name?.getText() === name);
  }

  #property(owner: Value, name: string): Value {
    const getter = this.#member(owner, name, ts.isGetAccessor);
    if (getter !== undefined) return this.invoke(getter, []);
    const object = reference(owner);
    const sizeProperty = { map: 'size', array: 'length', record: undefined }[object.kind];
    if (name === sizeProperty) return number(this.#heap.size(object));
    return this.#heap.field(reference(owner, 'record'), name);
  }

  #target(node: ts.Expression, scope: Scope): { get: () => Value; set: (value: Value) => unknown } {
    if (ts.isPropertyAccessExpression(node)) {
      const owner = reference(this.value(node.expression, scope), 'record');
      const name = node.name.text;
      const setter = this.#member(owner, name, ts.isSetAccessor);
      return {
        get: () => this.#property(owner, name),
        set: (value) =>
          setter ? this.invoke(setter, [value]) : this.#heap.setField(owner, name, value),
      };
    }
    const name = node.getText();
    const block = scope.find((each) => each.has(name));
    if (block === undefined) throw outside(node, 'assign to a field or variable, or use a Map');
    return { get: () => block.get(name), set: (value) => block.set(name, value) };
  }

  #unary(node: ts.PrefixUnaryExpression | ts.PostfixUnaryExpression, scope: Scope): Value {
    const operator = ts.tokenToString(node.operator);
    if (operator === '++' || operator === '--') {
      const target = this.#target(node.operand, scope);
      const old = scalar(target.get(), 'int');
      const next = this.#arithmetic(node, operator === '++' ? '+' : '-', old, number(int(1)));
      target.set(next);
      return ts.isPrefixUnaryExpression(node) ? next : old;
    }
    const operand = this.value(node.operand, scope);
    if (operator === '!') return boolean(not(truthiness(operand)));
    if (operator === '~') throw outside(node, 'avoid bitwise operators');
    const { term } = scalar(operand, 'int');
    return number(operator === '-' ? negative(term) : term);
  }

  #binary(node: ts.BinaryExpression, scope: Scope): Value {
    const { kind } = node.operatorToken;
    const assigns = kind >= ts.SyntaxKind.FirstAssignment && kind <= ts.SyntaxKind.LastAssignment;
    const target = assigns ? this.#target(node.left, scope) : undefined;
    const operator = node.operatorToken.getText().slice(0, assigns ? -1 : undefined);
    // A plain assignment has no operator, and does not read its target.
    let left: Value;
    if (operator !== '') left = target ? target.get() : this.value(node.left, scope);
    if (operator === '??' && left != null) return left;
    const shortCircuitsOn = operator === '||';
    if ((operator === '&&' || operator === '||') && this.#test(left) === shortCircuitsOn) {
      return isScalar(left) && left.type === 'bool' ? boolean(literal(shortCircuitsOn)) : left;
    }
    const right = this.value(node.right, scope);
    const result = ['', '??', '&&', '||'].includes(operator)
      ? right
      : this.#operate(node, operator, left, right);
    target?.set(result);
    return result;
  }

  #operate(node: ts.Node, operator: string, left: Value, right: Value): Value {
    if (/^[=!]==?$/.test(operator)) {
      const equal = equality(left, right, ['===', '!=='].includes(operator) ? 'strict' : 'loose');
      return boolean(operator.startsWith('!') ? not(equal) : equal);
    }
    const [a, b] = [scalar(left), scalar(right)];
    if (operator === '<' || operator === '<=' || operator === '>' || operator === '>=') {
      const type = a.type === 'string' ? 'string' : 'int';
      return boolean(binary(operator, scalar(a, type).term, scalar(b, type).term));
    }
    if (operator === '+' && [a.type, b.type].includes('string'))
      return this.#concatenate(node, [a, b]);
    if (operator === '+' || operator === '-' || operator === '*' || operator === '%') {
      return this.#arithmetic(node, operator, a, b);
    }
    throw outside(node, 'numbers are integers, with `+`, `-`, `*`, `%` and `Math.floor(a / b)`');
  }

  #concatenate(node: ts.Node, parts: readonly Typed[]): Typed {
    for (const { term, type } of parts) if (type === 'int') this.operands.push({ term, node });
    return parts.reduce(concatenation);
  }

  #arithmetic(node: ts.Node, operator: BinaryOperator, left: Value, right: Value): Typed {
    const [a, b] = [scalar(left, 'int').term, scalar(right, 'int').term];
    this.operands.push({ term: a, node }, { term: b, node });
    if ((operator === '/' || operator === '%') && this.#heap.decide(binary('==', b, int(0)))) {
      throw new Undefined('the divisor can be zero');
    }
    if (operator !== '%') return number(binary(operator, a, b));
    // In JavaScript, a remainder has the sign of the dividend.
    const remainder = binary('%', absolute(a), absolute(b));
    return number(ite(binary('<', a, int(0)), negative(remainder), remainder));
  }

  #call(node: ts.CallExpression, scope: Scope): Value {
    const callee = node.expression;
    const args = (): readonly Value[] => node.arguments.map((arg) => this.value(arg, scope));
    if (/^(Math|Number)\./.test(callee.getText())) return this.#math(node, scope);
    if (!ts.isPropertyAccessExpression(callee)) {
      const functions = node.getSourceFile().statements.filter(ts.isFunctionDeclaration);
      const declared = functions.find(({ name }) => name?.text === callee.getText());
      if (declared === undefined) throw outside(callee, 'declare it in this file with `function`');
      return this.invoke(declared, args());
    }
    const owner = this.value(callee.expression, scope);
    if (owner == null && ts.isOptionalChain(node)) return undefined;
    const method = this.#member(owner, callee.name.text, ts.isMethodDeclaration);
    if (method !== undefined) return this.invoke(method, args());
    const object = reference(owner);
    const operation = collectionMethods[`${object.kind}.${callee.name.text}`];
    if (operation !== undefined) return operation(this.#heap, object, args());
    throw outside(
      callee.name,
      'sets and maps have add, set, get, has, delete and clear; arrays have push, pop and shift',
    );
  }

  #math(node: ts.CallExpression, scope: Scope): Value {
    const name = node.expression.getText();
    const of = (arg: ts.Expression): Typed => scalar(this.value(arg, scope), 'int');
    const [only] = node.arguments;
    const isQuotient = only && ts.isBinaryExpression(only) && only.operatorToken.getText() === '/';
    if (name === 'Math.floor' && isQuotient) {
      return this.#arithmetic(only, '/', of(only.left), of(only.right));
    }
    const [first, ...rest] = node.arguments.map((arg) => of(arg).term);
    if (first && name === 'Math.abs') return number(absolute(first));
    if (first && /^Number\.is(Integer|Finite)$/.test(name)) {
      this.operands.push({ term: first, node });
      return boolean(TRUE);
    }
    if (first && (name === 'Math.max' || name === 'Math.min')) {
      const beats = name === 'Math.max' ? '>' : '<';
      return number(rest.reduce((a, b) => ite(binary(beats, b, a), b, a), first));
    }
    throw outside(node, 'use Math.max, Math.min, Math.abs or Math.floor(a / b)');
  }
}

type CollectionMethod = (heap: Heap, object: Reference, args: readonly Value[]) => Value;

const setEntry: CollectionMethod = (heap, map, [key, value]) => {
  heap.put(map, scalar(key), value);
  return map;
};

const collectionMethods: Readonly<Record<string, CollectionMethod>> = {
  'map.has': (heap, map, [key]) => boolean(heap.has(map, scalar(key))),
  'map.get': (heap, map, [key]) => heap.get(map, scalar(key)),
  'map.set': setEntry,
  'map.add': (heap, set, [key]) => setEntry(heap, set, [key, create('record')]),
  'map.delete': (heap, map, [key]) => boolean(heap.delete(map, scalar(key))),
  'map.clear': (heap, map) => void heap.clear(map),
  'array.shift': (heap, array) => heap.take(array, '.start'),
  'array.pop': (heap, array) => heap.take(array, '.end'),
  'array.push': (heap, array, items) => {
    for (const item of items) heap.put(array, number(int(0)), item);
    return number(array.entries ? int(array.entries.length) : heap.size(array));
  },
};

/** Runs a step, and points its failures at `node` unless they have a narrower location. */
export function located<T>(node: ts.Node, step: () => T): T {
  try {
    return step();
  } catch (thrown) {
    if (thrown instanceof Unsupported) thrown.node ??= node;
    throw thrown;
  }
}

function absolute(term: Expression): Expression {
  return ite(binary('<', term, int(0)), negative(term), term);
}

function truthiness(value: Value): Expression {
  if (!isScalar(value)) return literal(value != null);
  return value.type === 'bool' ? value.term : binary('!=', value.term, zeroOf(value.type));
}

function equality(left: Value, right: Value, mode: 'strict' | 'loose'): Expression {
  if (left == null || right == null) {
    return literal(mode === 'strict' ? left === right : left == null && right == null);
  }
  const { term, type } = scalar(left);
  return binary('==', term, scalar(right, type).term);
}

function concatenation(left: Typed, right: Typed): Typed {
  const text = ({ term, type }: Typed): Expression =>
    type === 'string' ? term : call('str', term);
  const [a, b] = [text(left), text(right)];
  if (a.kind === 'string' && b.kind === 'string') return string(literal(a.value + b.value));
  if (a.kind === 'string' && a.value === '') return string(b);
  return string(b.kind === 'string' && b.value === '' ? a : call('concat', a, b));
}

/** Returns the operands of `new E(..)`, of templates and of `+`, in the order of their evaluation. */
function partsOfError(node: ts.Expression): readonly ts.Expression[] {
  if (ts.isNewExpression(node) && ts.isIdentifier(node.expression))
    return (node.arguments ?? []).flatMap(partsOfError);
  if (ts.isTemplateExpression(node))
    return node.templateSpans.flatMap(({ expression }) => partsOfError(expression));
  if (ts.isBinaryExpression(node) && node.operatorToken.kind === ts.SyntaxKind.PlusToken)
    return [node.left, node.right].flatMap(partsOfError);
  return [node];
}
