/** Type inference for expressions, by unification. Reports type errors and then continues. */

import { at, defined } from '../../../base/assert.ts';
import { nearestName } from '../../../base/suggest.ts';
import { call } from '../../ir/build.ts';
import {
  builtinNames,
  builtins,
  isBuiltin,
  printSignature,
  type Shape,
  type Signature,
} from '../../ir/builtins.ts';
import type { BinaryOperator, Expression } from '../../ir/expression.ts';
import { accessedField, type Call, IN, isCallOf, LIST } from '../../ir/notation.ts';
import { printExpression } from '../../ir/print/expression.ts';
import { syntaxMessages } from '../messages.ts';
import {
  type Context,
  declarationSpan,
  type Environment,
  type Expectation,
  type Membership,
  requireBuiltin,
  spanOf,
  termOfType,
} from './context.ts';
import {
  asRecord,
  checkRecord,
  inferField,
  inferVariant,
  rejectMisspelledVariant,
} from './named-types.ts';
import {
  argumentOf,
  BOOL_TERM,
  constructed,
  describeTerm,
  hole,
  INT_TERM,
  resolved,
  STRING_TERM,
  type Term,
  unify,
} from './unification.ts';

/**
 * Infers the type of an expression, and reports an error unless it unifies with the expected one.
 */
export function expectType(
  expression: Expression,
  expected: Expectation,
  environment: Environment,
): void {
  const { context } = environment;
  rejectMisspelledVariant(expression, expected.type, context);
  expectSame(expression, infer(expression, environment, expected.type), expected, context);
}

/** Reports an error unless `found`, the type of the expression, unifies with the expected one. */
export function expectSame(
  expression: Expression,
  found: Term,
  expected: Expectation,
  context: Context,
): void {
  if (unify(found, expected.type)) return;
  context.diagnostics.push(
    syntaxMessages.report('IR0301', spanOf(context, expression), {
      text: printExpression(expression),
      found: describeTerm(found),
      expected: describeTerm(expected.type),
      of: expected.of,
      declared: expected.declared,
    }),
  );
}

/**
 * Returns the type of an expression. After an error the result may be a hole, which matches any
 * type. `hint` is the expected type, which resolves records and variants that are ambiguous alone.
 */
export function infer(expression: Expression, environment: Environment, hint?: Term): Term {
  const { context } = environment;
  const type = inferByKind(expression, environment, hint);
  context.onType?.(spanOf(context, expression), type);
  return type;
}

function inferByKind(expression: Expression, environment: Environment, hint?: Term): Term {
  const { context } = environment;
  const record = asRecord(expression, hint, environment);
  if (record !== null) {
    return checkRecord(
      record,
      'value',
      (value, type) => expectType(value, type, environment),
      context,
    );
  }
  switch (expression.kind) {
    case 'variable':
      return variableTerm(expression.name, environment);
    case 'int':
      return INT_TERM;
    case 'parameter':
      if (context.scope.parameters.has(expression.name)) return INT_TERM;
      return inferVariant(expression, hint, context);
    case 'bool':
      return BOOL_TERM;
    case 'string':
      return STRING_TERM;
    case 'wildcard':
      context.diagnostics.push(syntaxMessages.report('IR0305', spanOf(context, expression), {}));
      return hole();
    case 'me':
      if (environment.me !== null) return environment.me;
      context.diagnostics.push(syntaxMessages.report('IR0306', spanOf(context, expression), {}));
      return hole();
    case 'binary':
      return inferBinary(expression, environment);
    case 'unary': {
      const type = expression.operator === '!' ? BOOL_TERM : INT_TERM;
      const of = `the operand of \`${expression.operator}\``;
      expectType(expression.operand, { type, of, declared: null }, environment);
      return type;
    }
    case 'if': {
      const of = 'the condition of `if`';
      expectType(expression.condition, { type: BOOL_TERM, of, declared: null }, environment);
      const type = infer(expression.then, environment, hint);
      const same = { type, of: 'the other branch of `if`', declared: null };
      expectType(expression.otherwise, same, environment);
      return type;
    }
    case 'call':
      return inferNotation(expression, environment, hint) ?? inferCall(expression, environment);
    case 'tuple':
      return constructed(
        'tuple',
        expression.items.map((item, index) =>
          infer(item, environment, argumentOf(hint, 'tuple', index)),
        ),
      );
    case 'component':
      return inferComponent(expression, environment);
    case 'set': {
      if (expression.items.length === 0) return hole('collection');
      const item = argumentOf(hint, 'set', 0);
      return constructed('set', [
        inferAlike(expression.items, 'element of the set', environment, item),
      ]);
    }
    case 'map': {
      const keys = expression.entries.map(({ key }) => key);
      const values = expression.entries.map(({ value }) => value);
      return constructed('map', [
        inferAlike(keys, 'key of the map', environment, argumentOf(hint, 'map', 0)),
        inferAlike(values, 'value of the map', environment, argumentOf(hint, 'map', 1)),
      ]);
    }
  }
}

/** Returns the type of the first item, and requires it of the others. `what` names an item. */
function inferAlike(
  [first, ...others]: readonly Expression[],
  what: string,
  environment: Environment,
  hint: Term | undefined,
): Term {
  const type = first === undefined ? hole() : infer(first, environment, hint);
  const same = { type, of: `the first ${what}`, declared: null };
  for (const item of others) expectType(item, same, environment);
  return type;
}

/** Returns the type of `[..]`, `x in xs` or `e.name`, and null for any other call. */
function inferNotation(expression: Call, environment: Environment, hint?: Term): Term | null {
  const { function: name, args } = expression;
  if (name === LIST) {
    const item = argumentOf(hint, 'list', 0);
    return constructed('list', [inferAlike(args, 'element of the list', environment, item)]);
  }
  if (name === IN) {
    checkMembership(expression, null, environment);
    return BOOL_TERM;
  }
  const field = accessedField(expression);
  if (field === null) return null;
  return inferField(expression, field, infer(at(args, 0), environment), environment.context);
}

/** Returns the two sides of `x in xs` or `contains(xs, x)`, or null for any other expression. */
export function membershipParts(
  expression: Expression,
): { readonly item: Expression; readonly collection: Expression } | null {
  if (expression.kind !== 'call' || expression.args.length !== 2) return null;
  const [first, second] = [at(expression.args, 0), at(expression.args, 1)];
  if (expression.function === IN) return { item: first, collection: second };
  return expression.function === 'contains' ? { item: second, collection: first } : null;
}

/**
 * Checks `x in xs` or `contains(xs, x)`. As a literal of a clause it may enumerate, and
 * `expectPattern` then checks `x`.
 */
export function checkMembership(
  expression: Expression,
  expectPattern: typeof expectType | null,
  environment: Environment,
): void {
  const { context } = environment;
  const { item, collection } = defined(membershipParts(expression) ?? undefined, 'a membership');
  const isInfix = isCallOf(IN, expression);
  const whole = resolved(infer(collection, environment));
  // Only `{}` has an open type in a valid program.
  const kind = whole.kind === 'hole' ? 'set' : whole.name;
  const isCollection = kind === 'list' || kind === 'set' || kind === 'map';
  const text = printExpression(collection);
  if (!isCollection) {
    const parameters = { text, found: describeTerm(whole), expected: 'collection' } as const;
    context.diagnostics.push(
      syntaxMessages.report('IR0322', spanOf(context, collection), parameters),
    );
  }
  const first = (isCollection ? argumentOf(whole, kind, 0) : undefined) ?? hole();
  const entry = constructed('tuple', [first, argumentOf(whole, 'map', 1) ?? hole()]);
  // In a map, `(k, v) in m` looks for an entry, and any other item is a key.
  const isEntry = isInfix && kind === 'map' && item.kind === 'tuple' && item.items.length === 2;
  const mapPart = isEntry ? 'an entry' : 'a key';
  const what = kind === 'map' ? mapPart : 'an element';
  const expected = { type: isEntry ? entry : first, of: `${what} of \`${text}\``, declared: null };
  (expectPattern ?? expectType)(item, expected, environment);
  if (isEntry) requireBuiltin('toList', context);
  let of: Membership['of'] = 'list';
  if (kind === 'set') of = 'set';
  if (kind === 'map' && !isEntry) of = 'keys';
  const membership = { of, item: kind === 'map' ? entry : first, isInfix };
  context.erasures.set(expression, (erased) => {
    const parts = defined(membershipParts(erased) ?? undefined, 'a membership');
    const searched = isEntry ? call('toList', parts.collection) : parts.collection;
    const test = call('contains', searched, parts.item);
    if (expectPattern !== null) context.memberships.set(test, membership);
    return test;
  });
}

/** Returns the type of a variable, creating a hole at its first use. */
export function variableTerm(name: string, environment: Environment): Term {
  const known = environment.variables.get(name);
  if (known !== undefined) return known;
  const fresh = hole();
  environment.variables.set(name, fresh);
  return fresh;
}

const integerOperators: ReadonlySet<BinaryOperator> = new Set(['+', '-', '*', '/', '%']);
const unordered: ReadonlySet<string> = new Set(['bool', 'list', 'set', 'map']);

function inferBinary(
  expression: Extract<Expression, { readonly kind: 'binary' }>,
  environment: Environment,
): Term {
  const { operator, left, right } = expression;
  const of = `an operand of \`${operator}\``;
  if (integerOperators.has(operator) || operator === '&&' || operator === '||') {
    const type = integerOperators.has(operator) ? INT_TERM : BOOL_TERM;
    expectType(left, { type, of, declared: null }, environment);
    expectType(right, { type, of, declared: null }, environment);
    return type;
  }
  const type = infer(left, environment);
  const other = `the other side of \`${operator}\``;
  expectType(right, { type, of: other, declared: null }, environment);
  const compared = resolved(type);
  if (operator !== '==' && operator !== '!=' && compared.kind === 'constructed') {
    if (unordered.has(compared.name)) {
      const { context } = environment;
      const parameters = { operator, found: describeTerm(compared) };
      context.diagnostics.push(
        syntaxMessages.report('IR0303', spanOf(context, expression), parameters),
      );
    }
  }
  return BOOL_TERM;
}

function inferComponent(
  expression: Extract<Expression, { readonly kind: 'component' }>,
  environment: Environment,
): Term {
  const { context } = environment;
  const whole = resolved(infer(expression.of, environment));
  const found = whole.kind === 'constructed' && whole.name === 'tuple' ? whole.args : [];
  const component = found[expression.index];
  if (component !== undefined) return component;
  const parameters = { index: expression.index, found: describeTerm(whole) };
  context.diagnostics.push(
    syntaxMessages.report('IR0310', spanOf(context, expression), parameters),
  );
  return hole();
}

function inferCall(expression: Call, environment: Environment): Term {
  const { context } = environment;
  const name = expression.function;
  const declared = context.functions.get(name);
  if (declared !== undefined) {
    const { parameters } = declared;
    if (parameters.length !== expression.args.length) {
      reportArity(
        expression,
        parameters.map((p) => p.name),
        environment,
      );
    }
    for (const [index, arg] of expression.args.entries()) {
      const parameter = parameters[index];
      if (parameter === undefined) continue;
      const type = termOfType(context, parameter.type);
      const of = `parameter \`${parameter.name}\` of \`${name}\``;
      const span = declarationSpan(context, 'function', name) ?? null;
      expectType(arg, { type, of, declared: span }, environment);
    }
    return termOfType(context, declared.result);
  }
  if (isBuiltin(name)) return inferBuiltin(expression, builtins[name].signatures, environment);
  for (const arg of expression.args) infer(arg, environment);
  reportUnknownFunction(expression, environment);
  return hole();
}

function reportUnknownFunction(expression: Call, environment: Environment): void {
  const { context } = environment;
  const { scope } = context;
  const name = expression.function;
  if (scope.unparsedNames.has(name)) return;
  const span = spanOf(context, expression);
  const isRelation =
    scope.channels.has(name) ||
    scope.roles.has(name) ||
    [...scope.locals.values()].some((locals) => locals.has(name));
  if (isRelation) {
    context.diagnostics.push(syntaxMessages.report('IR0314', span, { name }));
    return;
  }
  const nearest = nearestName(name, [...scope.functions.keys(), ...builtinNames]) ?? null;
  context.diagnostics.push(syntaxMessages.report('IR0204', span, { name, nearest }));
}

function reportArity(
  expression: Call,
  parameters: readonly string[],
  environment: Environment,
): void {
  const { context } = environment;
  const name = expression.function;
  context.diagnostics.push(
    syntaxMessages.report('IR0304', spanOf(context, expression), {
      name,
      parameters,
      given: expression.args.length,
      declared: declarationSpan(context, 'function', name) ?? null,
    }),
  );
}

function inferBuiltin(
  expression: Call,
  signatures: readonly Signature[],
  environment: Environment,
): Term {
  const { context } = environment;
  const types = expression.args.map((arg) => infer(arg, environment));
  const [first] = signatures;
  const arities = new Set(signatures.map((each) => each.parameters.length));
  if (first !== undefined && !arities.has(types.length)) {
    reportArity(
      expression,
      first.parameters.map((p) => p.name),
      environment,
    );
    return first.result === 'int' || first.result === 'bool' ? constructed(first.result) : hole();
  }
  for (const signature of signatures) {
    const fits = signature.parameters.every(({ shape }, index) => {
      const type = types[index];
      return type !== undefined && couldBe(shape, type);
    });
    if (!fits) continue;
    const variables = new Map<string, Term>();
    const isTyped = signature.parameters.every(({ shape }, index) => {
      const type = types[index];
      return type !== undefined && unify(termOfShape(shape, variables), type);
    });
    if (isTyped) return termOfShape(signature.result, variables);
  }
  const name = expression.function;
  context.diagnostics.push(
    syntaxMessages.report('IR0317', spanOf(context, expression), {
      name,
      found: types.map(describeTerm),
      signatures: signatures.map((each) => printSignature(name, each)),
    }),
  );
  return hole();
}

/** Returns true if the outermost constructor of `type` is compatible with `shape`. */
function couldBe(shape: Shape, type: Term): boolean {
  const term = resolved(type);
  if (shape === 'T' || shape === 'K' || shape === 'V') return true;
  // A compound shape has one field, which is named after its constructor.
  const name = typeof shape === 'string' ? shape : (Object.keys(shape)[0] ?? '');
  if (term.kind === 'constructed') return term.name === name || isIdOf(term.name, name);
  return !term.isCollection || name === 'set' || name === 'map';
}

/** The shape `id` matches the ids of any role, although each role has its own id type. */
function isIdOf(name: string, shape: string): boolean {
  return shape === 'id' && name.startsWith('id ');
}

function termOfShape(shape: Shape, variables: Map<string, Term>): Term {
  if (typeof shape !== 'string') {
    if ('list' in shape) return constructed('list', [termOfShape(shape.list, variables)]);
    if ('packed' in shape) return constructed('packed', [termOfShape(shape.packed, variables)]);
    if ('set' in shape) return constructed('set', [termOfShape(shape.set, variables)]);
    const [name, parts] = 'map' in shape ? ['map', shape.map] : ['tuple', shape.tuple];
    return constructed(
      name,
      parts.map((part) => termOfShape(part, variables)),
    );
  }
  if (shape === 'int' || shape === 'bool' || shape === 'string') return constructed(shape);
  const term = variables.get(shape) ?? hole();
  variables.set(shape, term);
  return term;
}
