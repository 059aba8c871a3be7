/** Checks atoms: the relation must be in scope, and the arguments must match its columns. */

import type { Span } from '../../../base/source.ts';
import { nearestName } from '../../../base/suggest.ts';
import { isBuiltin } from '../../ir/builtins.ts';
import type { Atom } from '../../ir/clause.ts';
import type { Expression } from '../../ir/expression.ts';
import { computedIn } from '../../ir/pattern.ts';
import type { Role } from '../../ir/program.ts';
import type { Visible, VisibleNames } from '../../ir/schema.ts';
import type { Column } from '../../ir/type.ts';
import { syntaxMessages } from '../messages.ts';
import {
  type Context,
  declarationSpan,
  type Environment,
  type Expectation,
  localDeclarationSpan,
  spanOf,
  termOfType,
} from './context.ts';
import { expectSame, expectType, infer } from './infer.ts';
import { asRecord, checkRecord } from './named-types.ts';
import { argumentOf, constructed, hole, type Term } from './unification.ts';

/**
 * Resolves a relation name in a role. If it is not in scope, reports an error at `node` and returns
 * null.
 */
export function lookUp(
  name: string,
  node: object,
  role: Role,
  visible: VisibleNames,
  context: Context,
): Visible | null {
  const found = visible.get(name);
  if (found === undefined) reportNotInScope(name, node, role, visible, context);
  return found ?? null;
}

/** Returns the span of the name at the start of an atom or head. */
export function nameSpan(context: Context, node: object, name: string): Span | undefined {
  const span = spanOf(context, node);
  return span && { start: span.start, end: Math.min(span.end, span.start + name.length) };
}

function reportNotInScope(
  name: string,
  node: object,
  role: Role,
  visible: VisibleNames,
  context: Context,
): void {
  const { program, scope, diagnostics } = context;
  if (scope.unparsedNames.has(name)) return;
  const span = nameSpan(context, node, name);
  const channel = context.channels.get(name);
  if (channel !== undefined) {
    const declared = declarationSpan(context, 'channel', name) ?? null;
    const parameters = { name, role: role.name, to: channel.to, from: channel.from, declared };
    diagnostics.push(syntaxMessages.report('IR0504', span, parameters));
    return;
  }
  const owner = program.roles.find((each) => scope.locals.get(each.name)?.has(name) === true);
  if (owner !== undefined) {
    const declared = localDeclarationSpan(context, owner.name, name) ?? null;
    const columns = owner.relations.find((each) => each.name === name)?.columns ?? [];
    const parameters = { name, role: role.name, owner: owner.name, columns, declared };
    diagnostics.push(syntaxMessages.report('IR0503', span, parameters));
    return;
  }
  const candidates = [...visible.keys()];
  const builtin = isBuiltin(name);
  const nearest = builtin ? null : (nearestName(name, candidates) ?? null);
  const declared =
    nearest === null
      ? null
      : (localDeclarationSpan(context, role.name, nearest) ??
        declarationSpan(context, 'channel', nearest) ??
        declarationSpan(context, 'role', nearest) ??
        null);
  diagnostics.push(
    syntaxMessages.report('IR0201', span, { name, role: role.name, builtin, nearest, declared }),
  );
}

/**
 * Checks the number and types of an atom's arguments. `visible` is null if the relation is unknown;
 * any arguments are then accepted.
 */
export function checkArguments(
  atom: Atom,
  visible: Visible | null,
  declared: Span | null,
  environment: Environment,
): void {
  const { context } = environment;
  if (visible === null) {
    for (const arg of atom.args) inferPattern(arg, environment);
    return;
  }
  if (atom.args.length !== visible.columns.length) {
    context.diagnostics.push(
      syntaxMessages.report('IR0302', spanOf(context, atom), {
        name: atom.relation,
        columns: visible.columns,
        given: atom.args.length,
        declared,
      }),
    );
  }
  for (const [index, arg] of atom.args.entries()) {
    const column = visible.columns[index];
    if (column === undefined) inferPattern(arg, environment);
    else
      expectPattern(arg, columnExpectation(column, visible.name, declared, context), environment);
  }
}

/** Returns the expectation that a value has the type of `column`. */
export function columnExpectation(
  column: Column,
  relation: string,
  declared: Span | null,
  context: Context,
): Expectation {
  const of = `column \`${column.name}\` of \`${relation}\``;
  return { type: termOfType(context, column.type), of, declared };
}

/** Like `expectType`, but allows `_` in tuples and records, and lets records omit fields. */
export function expectPattern(
  arg: Expression,
  expected: Expectation,
  environment: Environment,
): void {
  const { context, deferred } = environment;
  const isPattern =
    ['wildcard', 'tuple'].includes(arg.kind) || asRecord(arg, expected.type, environment) !== null;
  if (isPattern) expectSame(arg, inferPattern(arg, environment, expected.type), expected, context);
  else if (deferred !== undefined && computedIn(arg).length > 0) {
    deferred.push(() => expectType(arg, expected, environment));
  } else expectType(arg, expected, environment);
}

function inferPattern(arg: Expression, environment: Environment, hint?: Term): Term {
  const { context } = environment;
  if (arg.kind === 'wildcard') return hole();
  if (arg.kind === 'tuple') {
    const items = arg.items.map((item, index) =>
      inferPattern(item, environment, argumentOf(hint, 'tuple', index)),
    );
    return constructed('tuple', items);
  }
  const record = asRecord(arg, hint, environment);
  if (record !== null) {
    return checkRecord(
      record,
      'pattern',
      (value, type) => expectPattern(value, type, environment),
      context,
    );
  }
  if (hint === undefined) return infer(arg, environment);
  expectPattern(
    arg,
    { type: hint, of: 'this component of the tuple', declared: null },
    environment,
  );
  return hint;
}

/** Returns the span of the name in the declaration of a relation, channel or role. */
export function declaredAt(context: Context, role: Role, visible: Visible): Span | null {
  switch (visible.kind) {
    case 'channel':
      return declarationSpan(context, 'channel', visible.name) ?? null;
    case 'members':
      return declarationSpan(context, 'role', visible.name) ?? null;
    default:
      return localDeclarationSpan(context, role.name, visible.name) ?? null;
  }
}
