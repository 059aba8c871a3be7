/**
 * Predicates on a channel's messages. A predicate is an expression over the channel's column names.
 * These functions extract predicates from readers, and translate them into the variables of a
 * sender or a reader.
 */

import type { Atom, Clause, Literal } from '../../../src/language/ir/clause.ts';
import {
  type Expression,
  substitute,
  variable,
  variablesOf,
} from '../../../src/language/ir/expression.ts';
import {
  conditionsOf,
  conjuncts,
  isConstant,
  isTriviallyTrue,
  sameExpression,
} from '../../../src/language/ir/predicate.ts';
import { printExpression } from '../../../src/language/ir/print/expression.ts';
import type { Channel } from '../../../src/language/ir/program.ts';
import { columnArguments } from './channel-use.ts';

/**
 * Adds the predicate's missing conjuncts to a sender. Returns the same object if none is missing.
 */
export function withSendGuard(clause: Clause, channel: Channel, predicate: Expression): Clause {
  const own = conditionsOf(clause).map(printExpression);
  const added = conjuncts(predicateAtSender(clause, channel, predicate)).filter(
    (each) => !isTriviallyTrue(each) && !own.includes(printExpression(each)),
  );
  if (added.length === 0) return clause;
  const literals = added.map((expression): Literal => ({ kind: 'condition', expression }));
  return { ...clause, body: [...clause.body, ...literals] };
}

/** Translates a predicate into a sender's variables. Aggregated columns are left untranslated. */
export function predicateAtSender(
  clause: Clause,
  channel: Channel,
  predicate: Expression,
): Expression {
  const args = columnArguments(clause, channel);
  const values = channel.columns.flatMap(({ name }, column) => {
    const arg = args[column];
    return arg?.kind === 'plain' ? [[name, arg.value] as const] : [];
  });
  return substitute(predicate, new Map(values));
}

/** Translates a predicate into the arguments of an atom that reads the channel. */
export function predicateAtReader(atom: Atom, channel: Channel, predicate: Expression): Expression {
  const values = channel.columns.flatMap(({ name }, column) => {
    const arg = atom.args[column];
    return arg === undefined || arg.kind === 'wildcard' ? [] : [[name, arg] as const];
  });
  return substitute(predicate, new Map(values));
}

/** Returns the predicates that a clause imposes on the message that one of its atoms reads. */
export function predicatesOnMessage(
  clause: Clause,
  atom: Atom,
  channel: Channel,
): readonly Expression[] {
  const known = messageBindings(clause, atom, channel);
  const fixed = atom.args.flatMap((arg, index) => {
    const column = variable(channel.columns[index]?.name ?? '');
    if (isConstant(arg)) return [equals(column, arg)];
    const earlier = arg.kind === 'variable' ? known.get(arg.name) : undefined;
    return earlier === undefined || sameExpression(earlier, column)
      ? []
      : [equals(earlier, column)];
  });
  const tested = conditionsOf(clause).filter(
    (each) => isComputableFrom(each, known) && variablesOf(each).length > 0,
  );
  return [...fixed, ...tested.map((each) => substitute(each, known))];
}

/** Maps each variable that the message determines to its value over the channel's column names. */
export function messageBindings(
  clause: Clause,
  atom: Atom,
  { columns }: Channel,
): ReadonlyMap<string, Expression> {
  const known = new Map<string, Expression>();
  for (const [index, arg] of atom.args.entries()) {
    if (arg.kind === 'variable' && !known.has(arg.name)) {
      known.set(arg.name, variable(columns[index]?.name ?? ''));
    }
  }
  for (const literal of clause.body) {
    if (
      literal.kind === 'bind' &&
      isComputableFrom(literal.value, known) &&
      !known.has(literal.variable)
    ) {
      known.set(literal.variable, substitute(literal.value, known));
    }
  }
  return known;
}

function equals(left: Expression, right: Expression): Expression {
  return { kind: 'binary', operator: '==', left, right };
}

/** Whether a sender can safely evaluate the expression from the known variables. */
export function isComputableFrom(
  expression: Expression,
  known: ReadonlyMap<string, Expression>,
): boolean {
  return isTotal(expression) && variablesOf(expression).every((name) => known.has(name));
}

/**
 * Whether the expression has the same value at the sender and cannot fail. `me` names another
 * member there. Arithmetic or a function call may fail on a message that the reader's other
 * literals would have filtered out.
 */
function isTotal(expression: Expression): boolean {
  switch (expression.kind) {
    case 'variable':
    case 'int':
    case 'bool':
    case 'string':
    case 'parameter':
      return true;
    case 'unary':
      return isTotal(expression.operand);
    case 'component':
      return isTotal(expression.of);
    case 'tuple':
      return expression.items.every(isTotal);
    case 'if':
      return [expression.condition, expression.then, expression.otherwise].every(isTotal);
    case 'binary': {
      const { operator, left, right } = expression;
      const divides = operator === '/' || operator === '%';
      const isSafe = divides
        ? right.kind === 'int' && right.value !== 0
        : !['+', '-', '*'].includes(operator);
      return isSafe && isTotal(left) && isTotal(right);
    }
    default:
      return false;
  }
}
