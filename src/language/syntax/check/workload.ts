/** Checks the `workload` and `history` blocks, which describe the messages of clients. */

import { defaultLimits } from '../../../base/limits.ts';
import { nearestName } from '../../../base/suggest.ts';
import type { Atom } from '../../ir/clause.ts';
import type { Expression } from '../../ir/expression.ts';
import { LIST } from '../../ir/notation.ts';
import { boundBy } from '../../ir/pattern.ts';
import { isConstant } from '../../ir/predicate.ts';
import type { Channel, HistoryOperation, WorkloadCommand } from '../../ir/program.ts';
import { baseRole, roleNamed } from '../../ir/schema.ts';
import { syntaxMessages } from '../messages.ts';
import { checkArguments, nameSpan } from './atom.ts';
import { requireAtMost } from './bounds.ts';
import { type Context, declarationSpan, type Environment, spanOf, termOfType } from './context.ts';
import { erase } from './erase.ts';
import { expectSame, expectType } from './infer.ts';
import { asRecord, checkRecord } from './named-types.ts';
import { argumentOf, describeTerm, resolved, type Term, typeNameOf } from './unification.ts';

export function checkWorkload(context: Context): void {
  const { workload, history } = context.program;
  for (const command of workload?.commands ?? []) checkCommand(command, context);
  for (const operation of history?.operations ?? []) checkOperation(operation, context);
}

function checkCommand(command: WorkloadCommand, context: Context): void {
  const { diagnostics } = context;
  const send = clientChannel(command.send, 'from', context);
  if (send !== null) {
    // A plan may move the channel to another component of the role, and keeps the workload.
    const memberOf = (role: string): string => baseRole(context.program, role);
    if (memberOf(send.to) !== memberOf(command.to) && context.scope.roles.has(command.to)) {
      const parameters = { name: send.name, to: send.to, given: command.to };
      diagnostics.push(syntaxMessages.report('IR0607', spanOf(context, command.send), parameters));
    }
    requireArity(command.send, send, context);
    for (const [index, arg] of command.send.args.entries()) {
      const column = send.columns[index];
      if (column !== undefined) {
        checkIssued(arg, column.name, termOfType(context, column.type), send, context);
      }
    }
  }
  const until = clientChannel(command.until, 'to', context);
  if (until !== null) {
    requireArity(command.until, until, context);
    if (send !== null && send.from !== until.to) {
      const parameters = { name: until.name, to: until.to, given: send.from };
      diagnostics.push(syntaxMessages.report('IR0607', spanOf(context, command.until), parameters));
    }
    for (const [index, arg] of command.until.args.entries()) {
      const column = until.columns[index];
      if (arg.kind !== 'parameter') checkAwaited(arg, context);
      else if (column !== undefined)
        checkIssued(arg, column.name, termOfType(context, column.type), until, context);
    }
  }
  const weight = { what: 'the weight of a command', value: command.weight };
  if (command.weight < 1) {
    diagnostics.push(syntaxMessages.report('IR0608', spanOf(context, command), weight));
  }
  requireAtMost(weight, defaultLimits.workloadMax, spanOf(context, command), context);
}

/**
 * Returns the channel of an atom. Returns null, after reporting, if it is unknown or if its `end`
 * is not an external role.
 */
function clientChannel(atom: Atom, end: 'from' | 'to', context: Context): Channel | null {
  const { program, diagnostics, scope } = context;
  const span = nameSpan(context, atom, atom.relation);
  const channel = context.channels.get(atom.relation);
  if (channel === undefined) {
    if (scope.unparsedNames.has(atom.relation)) return null;
    const nearest = nearestName(atom.relation, context.channels.keys()) ?? null;
    diagnostics.push(syntaxMessages.report('IR0606', span, { name: atom.relation, nearest }));
    return null;
  }
  const role = roleNamed(program, channel[end]);
  if (role !== undefined && !role.external) {
    const declared = declarationSpan(context, 'channel', channel.name) ?? null;
    const parameters = { name: channel.name, end, role: role.name, declared };
    diagnostics.push(syntaxMessages.report('IR0609', span, parameters));
    return null;
  }
  return channel;
}

function requireArity(atom: Atom, channel: Channel, context: Context): void {
  if (atom.args.length === channel.columns.length) return;
  context.diagnostics.push(
    syntaxMessages.report('IR0302', spanOf(context, atom), {
      name: channel.name,
      columns: channel.columns,
      given: atom.args.length,
      declared: declarationSpan(context, 'channel', channel.name) ?? null,
    }),
  );
}

/** Checks that an argument of `issue` can produce a value of the column's type. */
function checkIssued(
  arg: Expression,
  column: string,
  type: Term,
  channel: Channel,
  context: Context,
): void {
  const at = resolved(type);
  const environment: Environment = { context, variables: new Map(), me: null };
  const expected = { type, of: `column \`${column}\` of \`${channel.name}\``, declared: null };
  const record = asRecord(arg, type, environment);
  const element = argumentOf(type, 'list', 0);
  if (record !== null) {
    const found = checkRecord(
      record,
      'value',
      (value, field) => checkIssued(value, column, field.type, channel, context),
      context,
    );
    expectSame(arg, found, expected, context);
    return;
  }
  if (arg.kind === 'parameter') {
    expectType(arg, expected, environment);
    return;
  }
  if (arg.kind === 'call' && arg.function === LIST && element !== undefined) {
    for (const item of arg.args) checkIssued(item, column, element, channel, context);
    return;
  }
  if (arg.kind === 'tuple' && at.kind === 'constructed' && at.name === 'tuple') {
    if (at.args.length === arg.items.length) {
      for (const [index, item] of arg.items.entries()) {
        const part = at.args[index];
        if (part !== undefined) checkIssued(item, column, part, channel, context);
      }
      return;
    }
  }
  const fits = issuedTypes(arg, channel, context);
  const isOpaque = context.program.opaqueTypes.includes(typeNameOf(at) ?? '');
  if (fits !== null && (at.kind === 'hole' || fits.includes(isOpaque ? 'opaque' : at.name))) return;
  const parameters = { column, expected: describeTerm(type), known: fits !== null };
  context.diagnostics.push(syntaxMessages.report('IR0611', spanOf(context, arg), parameters));
}

/**
 * Returns the names of the types that an argument of `issue` can have, or null if it is not
 * allowed.
 */
function issuedTypes(
  arg: Expression,
  channel: Channel,
  context: Context,
): readonly string[] | null {
  switch (arg.kind) {
    case 'me':
      return [`id ${baseRole(context.program, channel.from)}`];
    case 'variable':
      if (arg.name === 'id' || arg.name === 'now') return ['int'];
      return arg.name === 'key' ? ['int', 'string', 'opaque'] : null;
    case 'call': {
      if (arg.function === 'oneOf') return typeOfChoices(arg.args);
      const [amount] = arg.args;
      if (arg.args.length !== 1 || amount?.kind !== 'int' || amount.value < 1) return null;
      if (arg.function === 'bytes') {
        const length = { what: 'the length of a payload', value: amount.value };
        requireAtMost(length, defaultLimits.payloadMax, spanOf(context, arg), context);
        return ['string', 'opaque'];
      }
      return arg.function === 'below' ? ['int'] : null;
    }
    case 'int':
      return ['int'];
    case 'bool':
    case 'string':
      return [arg.kind];
    default:
      return null;
  }
}

/** The arguments of `oneOf` are literals of one type. */
function typeOfChoices(choices: readonly Expression[]): readonly string[] | null {
  const kinds = new Set(choices.map(({ kind }) => kind));
  return kinds.size === 1 && choices.every((each) => 'value' in each) ? [...kinds] : null;
}

function checkAwaited(arg: Expression, context: Context): void {
  const isKnown =
    arg.kind === 'me' ||
    arg.kind === 'wildcard' ||
    isConstant(arg) ||
    (arg.kind === 'variable' && arg.name === 'id');
  if (!isKnown) context.diagnostics.push(syntaxMessages.report('IR0612', spanOf(context, arg), {}));
}

function checkOperation(operation: HistoryOperation, context: Context): void {
  const environment: Environment = { context, variables: new Map(), me: null };
  const call = clientChannel(operation.call, 'from', context);
  const reply = clientChannel(operation.reply, 'to', context);
  const checkMessage = (atom: Atom, channel: Channel): void => {
    const declared = declarationSpan(context, 'channel', channel.name) ?? null;
    checkArguments(atom, { ...channel, kind: 'channel' }, declared, environment);
  };
  if (call !== null) checkMessage(operation.call, call);
  if (reply !== null) checkMessage(operation.reply, reply);
  const called = new Set(erase(operation.call, context).args.flatMap(boundBy));
  const replied = new Set(erase(operation.reply, context).args.flatMap(boundBy));
  const isRead = operation.kind === 'read';
  requireVariable(operation, 'key', isRead ? [called, replied] : [called], context);
  requireVariable(operation, 'value', isRead ? [replied] : [called], context);
}

function requireVariable(
  operation: HistoryOperation,
  what: 'key' | 'value',
  where: readonly ReadonlySet<string>[],
  context: Context,
): void {
  const name = operation[what];
  if (where.some((variables) => variables.has(name))) return;
  const parameters = { name, what, kind: operation.kind };
  context.diagnostics.push(syntaxMessages.report('IR0613', spanOf(context, operation), parameters));
}
