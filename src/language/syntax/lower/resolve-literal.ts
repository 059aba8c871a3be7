/** Resolves the names in literals, and decides whether `f(x)` is an atom or a function call. */

import { isBuiltin, isCondition } from '../../ir/builtins.ts';
import type { Atom, Literal } from '../../ir/clause.ts';
import type { Lowering } from './context.ts';
import { inheritSpan, resolveAll, resolveExpression } from './resolve-expression.ts';

/**
 * Resolves a body. `isRelation` identifies the relations, channels, timers and roles in scope,
 * which take precedence over functions.
 */
export function resolveLiterals(
  literals: readonly Literal[],
  isRelation: (name: string) => boolean,
  lowering: Lowering,
): readonly Literal[] {
  const { functions } = lowering.scope;
  const isCall = (atom: Atom): boolean =>
    atom.at === null &&
    !isRelation(atom.relation) &&
    (functions.has(atom.relation) || (isBuiltin(atom.relation) && isCondition(atom.relation)));
  return literals.map((literal) => resolveLiteral(literal, isCall, lowering));
}

function resolveLiteral(
  literal: Literal,
  isCall: (atom: Atom) => boolean,
  lowering: Lowering,
): Literal {
  const { names } = lowering;
  switch (literal.kind) {
    case 'atom':
    case 'negated': {
      const atom = resolveAtom(literal.atom, lowering);
      if (!isCall(atom)) {
        return atom === literal.atom ? literal : inheritSpan(literal, { ...literal, atom }, names);
      }
      const call = { kind: 'call', function: atom.relation, args: atom.args } as const;
      inheritSpan(literal.atom, call, names);
      const expression =
        literal.kind === 'atom'
          ? call
          : inheritSpan(literal, { kind: 'unary', operator: '!', operand: call } as const, names);
      return inheritSpan(literal, { kind: 'condition', expression } as const, names);
    }
    case 'stable': {
      const atom = resolveAtom(literal.atom, lowering);
      return atom === literal.atom ? literal : inheritSpan(literal, { ...literal, atom }, names);
    }
    case 'expired': {
      const atom = resolveAtom(literal.atom, lowering);
      const delayMs = resolveExpression(literal.delayMs, names);
      if (atom === literal.atom && delayMs === literal.delayMs) return literal;
      return inheritSpan(literal, { ...literal, delayMs, atom }, names);
    }
    case 'condition': {
      const expression = resolveExpression(literal.expression, names);
      if (expression === literal.expression) return literal;
      return inheritSpan(literal, { ...literal, expression }, names);
    }
    case 'bind': {
      const value = resolveExpression(literal.value, names);
      return value === literal.value ? literal : inheritSpan(literal, { ...literal, value }, names);
    }
  }
}

function resolveAtom(atom: Atom, lowering: Lowering): Atom {
  const args = resolveAll(atom.args, lowering.names);
  return args === atom.args ? atom : inheritSpan(atom, { ...atom, args }, lowering.names);
}
