/** Checks one clause: its literals, its head, their types, and range restriction. */

import { at } from '../../../base/assert.ts';
import type { Atom, Clause, Literal } from '../../ir/clause.ts';
import { type Expression, variablesOf } from '../../ir/expression.ts';
import type { Role } from '../../ir/program.ts';
import type { Visible, VisibleNames } from '../../ir/schema.ts';
import { syntaxMessages } from '../messages.ts';
import { checkArguments, declaredAt, expectPattern, lookUp } from './atom.ts';
import { requirePeriod } from './bounds.ts';
import { type Context, type Environment, spanOf } from './context.ts';
import { erase } from './erase.ts';
import { checkHead } from './head.ts';
import { checkMembership, expectType, infer, membershipParts, variableTerm } from './infer.ts';
import { checkRangeRestriction, membershipOf } from './range-restriction.ts';
import { BOOL_TERM, describeTerm, idTerm, unify } from './unification.ts';

export function checkClause(
  clause: Clause,
  role: Role,
  visible: VisibleNames,
  context: Context,
): void {
  const environment = checkBody(clause, role, visible, context);
  checkHead(clause, role, visible, environment);
  const erased = erase(clause, context);
  for (const literal of erased.body) {
    if (literal.kind === 'negated')
      for (const arg of literal.atom.args) rejectTupleWildcards(arg, context);
    if (membershipOf(literal, context) !== null)
      context.variables.set(clause.id, environment.variables);
  }
  checkRangeRestriction(erased, context);
}

/** Checks the types in a clause's body, and returns those of its variables. */
export function checkBody(
  { body }: Clause,
  role: Role,
  visible: VisibleNames,
  context: Context,
): Environment {
  const environment = { context, variables: new Map(), me: idTerm(context.program, role.name) };
  checkLiterals(
    body,
    'clause',
    (literal, inner) => checkAtom(literal, role, visible, inner),
    environment,
  );
  return environment;
}

/**
 * Checks the types of literals. Fields, components and overloads need the types of their operands.
 * Atoms therefore come first, then the literals that define variables, and then all other
 * expressions.
 */
export function checkLiterals(
  literals: readonly Literal[],
  of: 'clause' | 'invariant',
  checkOneAtom: (literal: Literal, environment: Environment) => void,
  outer: Environment,
): void {
  const deferred: (() => void)[] = [];
  const environment = { ...outer, deferred };
  for (const literal of literals) checkOneAtom(literal, environment);
  const definitions = new Map<Literal, Definition>();
  for (const literal of literals) {
    const definition = definitionOf(literal, of, outer);
    if (definition !== null) definitions.set(literal, definition);
  }
  const pending = new Map(definitions);
  const awaited = new Set([...definitions.values()].flatMap(({ outputs }) => outputs));
  const isReady = (name: string): boolean => outer.variables.has(name) || !awaited.has(name);
  while (pending.size > 0) {
    // Definitions that depend on each other are never ready, and are taken in source order.
    const remaining = [...pending];
    const [literal] = remaining.find(([, { inputs }]) => inputs.every(isReady)) ?? at(remaining, 0);
    pending.delete(literal);
    if (literal.kind === 'condition')
      checkMembership(literal.expression, expectPattern, environment);
    else checkExpressions(literal, environment);
  }
  for (const check of deferred) check();
  for (const literal of literals) if (!definitions.has(literal)) checkExpressions(literal, outer);
}

/** The variables from which a literal computes others. */
type Definition = Readonly<Record<'inputs' | 'outputs', readonly string[]>>;

/** Returns what `x = e` defines, or `x in xs` in a clause. Returns null for any other literal. */
function definitionOf(
  literal: Literal,
  of: 'clause' | 'invariant',
  { variables }: Environment,
): Definition | null {
  if (literal.kind === 'bind')
    return { inputs: variablesOf(literal.value), outputs: [literal.variable] };
  if (literal.kind !== 'condition' || of !== 'clause') return null;
  const membership = membershipParts(literal.expression);
  if (membership === null) return null;
  const outputs = variablesOf(membership.item).filter((name) => !variables.has(name));
  return { inputs: variablesOf(membership.collection), outputs };
}

function checkAtom(
  literal: Literal,
  role: Role,
  visible: VisibleNames,
  environment: Environment,
): void {
  if (literal.kind === 'condition' || literal.kind === 'bind') return;
  const { context } = environment;
  const { atom } = literal;
  const found = lookUp(atom.relation, atom, role, visible, context);
  if (atom.at !== null) {
    context.diagnostics.push(
      syntaxMessages.report('IR0602', spanOf(context, atom.at), { name: atom.relation }),
    );
  }
  if (atom.ever === true) {
    const parameters = { problem: 'ever' } as const;
    context.diagnostics.push(syntaxMessages.report('IR0601', spanOf(context, atom), parameters));
  }
  if (found !== null && literal.kind === 'stable') checkStable(atom, role, found, context);
  if (found !== null && literal.kind === 'expired') checkExpired(literal, found, context);
  const declared = found === null ? null : declaredAt(context, role, found);
  checkArguments(atom, found, declared, environment);
}

/** Rejects `!r((a, _))`. Tuple patterns are desugared in positive atoms only. */
function rejectTupleWildcards(arg: Expression, context: Context): void {
  if (arg.kind !== 'tuple') return;
  for (const item of arg.items) {
    if (item.kind === 'tuple') rejectTupleWildcards(item, context);
    if (item.kind !== 'wildcard') continue;
    context.diagnostics.push(syntaxMessages.report('IR0318', spanOf(context, item), {}));
  }
}

function checkStable(atom: Atom, role: Role, found: Visible, context: Context): void {
  const statement = context.scope.locals.get(role.name)?.get(found.name);
  if (statement?.kind === 'relation' && statement.durable) return;
  const declared = found.kind === 'relation' ? declaredAt(context, role, found) : null;
  context.diagnostics.push(
    syntaxMessages.report('IR0404', spanOf(context, atom), { name: atom.relation, declared }),
  );
}

function checkExpired(
  literal: Extract<Literal, { readonly kind: 'expired' }>,
  found: Visible,
  context: Context,
): void {
  if (found.kind !== 'relation') {
    const parameters = { name: found.name, kind: found.kind };
    context.diagnostics.push(
      syntaxMessages.report('IR0407', spanOf(context, literal.atom), parameters),
    );
  }
  requirePeriod(literal.delayMs, 'the delay of `after`', context);
}

function checkExpressions(literal: Literal, environment: Environment): void {
  const { context } = environment;
  switch (literal.kind) {
    case 'condition': {
      const of = 'a condition';
      expectType(literal.expression, { type: BOOL_TERM, of, declared: null }, environment);
      break;
    }
    case 'bind': {
      const type = infer(literal.value, environment, environment.variables.get(literal.variable));
      if (context.lowering.names.isParameter(literal.variable)) {
        const kind = context.scope.parameters.has(literal.variable) ? 'parameter' : 'variant';
        context.diagnostics.push(
          syntaxMessages.report('IR0216', spanOf(context, literal), {
            name: literal.variable,
            kind,
          }),
        );
      } else if (!unify(variableTerm(literal.variable, environment), type)) {
        context.diagnostics.push(
          syntaxMessages.report('IR0301', spanOf(context, literal.value), {
            text: literal.variable,
            found: describeTerm(type),
            expected: describeTerm(variableTerm(literal.variable, environment)),
            of: `\`${literal.variable}\` in the rest of the clause`,
            declared: null,
          }),
        );
      }
      break;
    }
    case 'expired':
      infer(literal.delayMs, environment);
      break;
    case 'atom':
    case 'negated':
    case 'stable':
      break;
  }
}
