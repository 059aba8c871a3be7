/**
 * Expressions, which appear in atom arguments, conditions and function bodies, and their
 * traversals.
 */

export type BinaryOperator =
  | '+'
  | '-'
  | '*'
  | '/'
  | '%'
  | '=='
  | '!='
  | '<'
  | '<='
  | '>'
  | '>='
  | '&&'
  | '||';

export type Expression =
  | { readonly kind: 'variable'; readonly name: string }
  /** `_`, which matches any value. It appears only in the arguments of body atoms. */
  | { readonly kind: 'wildcard' }
  | { readonly kind: 'int'; readonly value: number }
  | { readonly kind: 'bool'; readonly value: boolean }
  | { readonly kind: 'string'; readonly value: string }
  /** A parameter of the program (`param f = 1`). */
  | { readonly kind: 'parameter'; readonly name: string }
  /** The logical id of the current member, which all its components and partitions share. */
  | { readonly kind: 'me' }
  | {
      readonly kind: 'binary';
      readonly operator: BinaryOperator;
      readonly left: Expression;
      readonly right: Expression;
    }
  | { readonly kind: 'unary'; readonly operator: '-' | '!'; readonly operand: Expression }
  | {
      readonly kind: 'if';
      readonly condition: Expression;
      readonly then: Expression;
      readonly otherwise: Expression;
    }
  | { readonly kind: 'call'; readonly function: string; readonly args: readonly Expression[] }
  | { readonly kind: 'tuple'; readonly items: readonly Expression[] }
  /** `e.0`: a 0-based component of a tuple or of a `lex` lattice element. */
  | { readonly kind: 'component'; readonly of: Expression; readonly index: number }
  /** `{a, b}`: an element of a `set` lattice. `{}` is the bottom element. */
  | { readonly kind: 'set'; readonly items: readonly Expression[] }
  /** `{k: v}`: an element of a `map` lattice. */
  | {
      readonly kind: 'map';
      readonly entries: readonly { readonly key: Expression; readonly value: Expression }[];
    };

export const WILDCARD: Expression = { kind: 'wildcard' };
export const ME: Expression = { kind: 'me' };

export function variable(name: string): Expression {
  return { kind: 'variable', name };
}

export function int(value: number): Expression {
  return { kind: 'int', value };
}

/** Returns the direct subexpressions, in source order. */
export function subexpressions(expression: Expression): readonly Expression[] {
  switch (expression.kind) {
    case 'binary':
      return [expression.left, expression.right];
    case 'unary':
      return [expression.operand];
    case 'if':
      return [expression.condition, expression.then, expression.otherwise];
    case 'call':
      return expression.args;
    case 'tuple':
    case 'set':
      return expression.items;
    case 'component':
      return [expression.of];
    case 'map':
      return expression.entries.flatMap((entry) => [entry.key, entry.value]);
    case 'variable':
    case 'wildcard':
    case 'int':
    case 'bool':
    case 'string':
    case 'parameter':
    case 'me':
      return [];
  }
}

/** Applies `transform` to each direct subexpression. */
export function mapSubexpressions(
  expression: Expression,
  transform: (sub: Expression) => Expression,
): Expression {
  switch (expression.kind) {
    case 'binary':
      return {
        ...expression,
        left: transform(expression.left),
        right: transform(expression.right),
      };
    case 'unary':
      return { ...expression, operand: transform(expression.operand) };
    case 'if':
      return {
        ...expression,
        condition: transform(expression.condition),
        then: transform(expression.then),
        otherwise: transform(expression.otherwise),
      };
    case 'call':
      return { ...expression, args: expression.args.map(transform) };
    case 'tuple':
    case 'set':
      return { ...expression, items: expression.items.map(transform) };
    case 'component':
      return { ...expression, of: transform(expression.of) };
    case 'map':
      return {
        ...expression,
        entries: expression.entries.map((e) => ({
          key: transform(e.key),
          value: transform(e.value),
        })),
      };
    default:
      return expression;
  }
}

/** Returns the distinct variables of an expression, in order of first occurrence. */
export function variablesOf(expression: Expression): readonly string[] {
  const seen = new Set<string>();
  const visit = (e: Expression): void => {
    if (e.kind === 'variable') seen.add(e.name);
    else for (const sub of subexpressions(e)) visit(sub);
  };
  visit(expression);
  return [...seen];
}

/** Replaces variables simultaneously. Variables that are not in `replacement` are unchanged. */
export function substitute(
  expression: Expression,
  replacement: ReadonlyMap<string, Expression>,
): Expression {
  if (expression.kind === 'variable') return replacement.get(expression.name) ?? expression;
  return mapSubexpressions(expression, (sub) => substitute(sub, replacement));
}

/** Returns true if the expression compares two values by their order. */
export function isInequality(expression: Expression): boolean {
  return expression.kind === 'binary' && ['<', '<=', '>', '>='].includes(expression.operator);
}

/** Returns the names of the functions that an expression calls, outermost first. */
export function callsIn(expression: Expression): readonly string[] {
  const inner = subexpressions(expression).flatMap(callsIn);
  return expression.kind === 'call' ? [expression.function, ...inner] : inner;
}

/** Returns the arguments and the items of nested tuples, each with its place. */
export function leavesOf(
  args: readonly Expression[],
): readonly { leaf: Expression; path: number[] }[] {
  return args.flatMap((arg, at) =>
    arg.kind === 'tuple'
      ? leavesOf(arg.items).map(({ leaf, path }) => ({ leaf, path: [at, ...path] }))
      : [{ leaf: arg, path: [at] }],
  );
}
