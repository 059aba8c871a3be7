/** Resolves the names in expressions to variables, parameters or variants of enums. */

import type { Span } from '../../../base/source.ts';
import { type Expression, mapSubexpressions, subexpressions } from '../../ir/expression.ts';
import { accessedField } from '../../ir/notation.ts';

export interface NameResolution {
  /** True for a named constant. A variant is a `parameter` too, until the checker replaces it. */
  readonly isParameter: (name: string) => boolean;
  readonly isEnum: (name: string) => boolean;
  /** The spans of nodes. Resolution adds those of the nodes that it creates. */
  readonly spans: Map<object, Span>;
}

/** Resolves an expression. Unchanged nodes keep their identity, and with it their spans. */
export function resolveExpression(expression: Expression, resolution: NameResolution): Expression {
  if (expression.kind === 'variable') {
    if (!resolution.isParameter(expression.name)) return expression;
    return inheritSpan(expression, { kind: 'parameter', name: expression.name }, resolution);
  }
  const variant = accessedField(expression);
  const [type] = variant === null ? [] : subexpressions(expression);
  if (type?.kind === 'variable' && resolution.isEnum(type.name)) {
    return inheritSpan(
      expression,
      { kind: 'parameter', name: `${type.name}.${variant}` },
      resolution,
    );
  }
  let changed = false;
  const resolved = mapSubexpressions(expression, (sub) => {
    const next = resolveExpression(sub, resolution);
    changed ||= next !== sub;
    return next;
  });
  return changed ? inheritSpan(expression, resolved, resolution) : expression;
}

export function resolveAll(
  expressions: readonly Expression[],
  resolution: NameResolution,
): readonly Expression[] {
  const resolved = expressions.map((each) => resolveExpression(each, resolution));
  return resolved.some((each, index) => each !== expressions[index]) ? resolved : expressions;
}

/** Gives the node `to` the span of the node `from` that it replaces, and returns it. */
export function inheritSpan<Node extends object>(
  from: object,
  to: Node,
  resolution: NameResolution,
): Node {
  const span = resolution.spans.get(from);
  if (span !== undefined) resolution.spans.set(to, span);
  return to;
}
