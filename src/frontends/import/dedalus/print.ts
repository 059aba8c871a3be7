/** Prints translated roles and channels, and converts between ids and integers where needed. */

import { at } from '../../../base/assert.ts';
import { claimName, unusedName } from '../../../base/unused-name.ts';
import {
  type Expression,
  int,
  mapSubexpressions,
  substitute,
  variable,
  variablesOf,
} from '../../../language/ir/expression.ts';
import {
  printAggregated,
  printDestination,
  printExpression,
} from '../../../language/ir/print/expression.ts';
import type { Fragment } from '../importer.ts';
import type { Channel } from './channels.ts';
import type { Row } from './inputs.ts';
import { variableUses } from './normalize.ts';
import type { Role, Statement, Surroundings } from './role.ts';
import type { Schema, Table } from './schema.ts';
import {
  type Atom,
  atom,
  binary,
  condition,
  expressionsOfRule,
  type HeadArgument,
  type Literal,
  mapRule,
  plain,
  type Rule,
} from './syntax.ts';
import {
  arithmetic,
  numberFrom,
  parseType,
  printType,
  resolve,
  roleOf,
  type Type,
  type TypeScope,
  typeOf,
} from './types.ts';
import { readExpression, type Wiring } from './wiring.ts';

export function printRole(
  role: Role,
  schema: Schema,
  surroundings: Surroundings,
): readonly Fragment[] {
  const { name, wiring, statements, renamed } = role;
  const logs = Object.keys(wiring.outputs).filter((each) => wiring.outputs[each] === 'durable');
  const durable = [...logs, ...wiring.stable].map(renamed);
  const declared = new Map(
    Object.entries(wiring.declare).map(([key, text]) => [renamed(key), text]),
  );
  const signature = (relation: string): string =>
    `${relation}(${printColumns(schema.tableOf(name, relation))}) ${declared.get(relation) ?? ''}`;
  const tables = statements.flatMap((each) => (each.kind === 'static' ? [each.relation] : []));
  const relations = [...schema.relationsOf(name)].filter(
    ([relation]) => !tables.includes(relation),
  );
  const printRow = (relation: string, row: Row): string => {
    const scope = schema.scopeOf(name, undefined);
    const columns = schema.tableOf(name, relation)?.columns;
    const values = row.map((value, index) => convert(value, columns?.[index]?.type, scope));
    return `(${values.map(printExpression).join(', ')})`;
  };
  const print = (each: Statement): string => {
    switch (each.kind) {
      case 'blank':
        return '';
      case 'comment':
        return `// ${each.text}`;
      case 'persist':
        return `persist ${each.relation}`;
      case 'timer':
        return `timer ${each.relation} every ${printExpression(each.periodMs)}`;
      case 'init':
        return each.rows
          .map((row) => `init ${each.relation}${printRow(each.relation, row)}`)
          .join('\n');
      case 'static': {
        const rows = each.rows.map((row) => printRow(each.relation, row));
        return `static ${signature(each.relation)} { ${rows.join(', ')} }`;
      }
      case 'rule':
        return printRule(markUnused(withIds(each, name, schema, surroundings)));
    }
  };

  const body: Fragment[] = [];
  for (const each of statements) {
    const last = body.at(-1);
    if (each.kind === 'comment' && each.isTrailing && last?.origin !== undefined) {
      body[body.length - 1] = { ...last, text: `${last.text} ${print(each)}` };
    } else body.push({ text: print(each), origin: 'origin' in each ? each.origin : undefined });
  }
  return [
    ...relations.map(([relation, { origin }]) => ({
      text: `${durable.includes(relation) ? 'durable ' : ''}relation ${signature(relation)}`,
      origin: declared.has(relation)
        ? surroundings.wiring.keyAt(['roles', name, 'declare'])
        : origin,
    })),
    { text: '' },
    ...body,
  ];
}

export function printChannel(
  { name, from, to, columns, declare, origin }: Channel,
  schema: Schema,
): Fragment {
  const written = columns && Object.entries(columns).map(([column, type]) => `${column}: ${type}`);
  const list = written?.join(', ') ?? printColumns(schema.tableOf(from.role, name));
  return { text: `channel ${name}(${list}): ${from.role} -> ${to.role} ${declare}`, origin };
}

/** Names each column after the longest variable that stands in it. */
function printColumns(table: Table | undefined): string {
  const taken = new Set<string>();
  const columns = (table?.columns ?? []).map(({ names, type }) => {
    const longest = names.reduce((best, name) => (name.length > best.length ? name : best), '');
    return `${claimName(longest || 'value', taken)}: ${printType(type)}`;
  });
  return columns.join(', ');
}

const ordinal = (id: Expression): Expression => ({ kind: 'call', function: 'ordinal', args: [id] });

/** Applies `ordinal` to each id that stands where an integer is expected. */
function convert(value: Expression, expected: Type | undefined, scope: TypeScope): Expression {
  const integer = numberFrom('int');
  if (value.kind === 'variable' || value.kind === 'me') {
    const isId = roleOf(typeOf(value, scope)) !== undefined;
    return isId && expected !== undefined && printType(expected) === 'int' ? ordinal(value) : value;
  }
  if (value.kind === 'tuple') {
    const types = expected === undefined ? [] : resolve(expected).items;
    return {
      ...value,
      items: value.items.map((item, index) => convert(item, types[index], scope)),
    };
  }
  if (value.kind === 'call') {
    const parameters = scope.functions.get(value.function)?.parameters ?? [];
    const types = parameters.map((parameter) => parseType(parameter, scope.roles));
    return { ...value, args: value.args.map((arg, index) => convert(arg, types[index], scope)) };
  }
  if (value.kind !== 'binary')
    return mapSubexpressions(value, (part) => convert(part, undefined, scope));
  const comparesIds =
    !arithmetic.has(value.operator) &&
    roleOf(typeOf(value.left, scope)) === roleOf(typeOf(value.right, scope));
  return mapSubexpressions(value, (part) =>
    convert(part, comparesIds ? undefined : integer, scope),
  );
}

/** Turns the atom of a role into a test of the range, if its argument is no id of that role. */
function testMembership(
  { kind, relation, args: [arg] }: Literal & Atom,
  scope: TypeScope,
  wiring: Wiring,
): Literal | undefined {
  const role = scope.roles.includes(relation) ? wiring.roles[relation] : undefined;
  if (role === undefined || role.external || arg === undefined || arg.kind === 'wildcard')
    return undefined;
  if (roleOf(typeOf(arg, scope)) === relation) return undefined;
  // The checker reports a malformed size, at the role.
  const size = readExpression(role.size ?? '1', { wiring, path: [], diagnostics: [] }) ?? int(1);
  const address = convert(arg, numberFrom('int'), scope);
  const isMember = binary(binary(int(0), '<=', address), '&&', binary(address, '<', size));
  return condition(
    kind === 'negated' ? { kind: 'unary', operator: '!', operand: isMember } : isMember,
  );
}

/** Converts the ids of a rule. An address that is an integer selects the member with that index. */
function withIds(
  rule: Rule,
  role: string,
  schema: Schema,
  { channels, parameters, wiring }: Surroundings,
): Rule {
  const scope = schema.scopeOf(role, rule);
  const typeAt = (relation: string, index: number): Type | undefined =>
    schema.tableOf(role, relation)?.columns[index]?.type;
  const body = rule.body.map((literal): Literal => {
    if (literal.kind === 'each') return literal;
    if (literal.kind === 'condition') return condition(convert(literal.test, undefined, scope));
    const membership = testMembership(literal, scope, wiring);
    if (membership !== undefined) return membership;
    const args = literal.args.map((arg, index) =>
      convert(arg, typeAt(literal.relation, index), scope),
    );
    return { ...literal, args };
  });
  const isSend = rule.operator === ':~';
  // The first argument of a send is the address, which has no column.
  const offset = isSend ? 1 : 0;
  const args = rule.args.map((arg, index): HeadArgument => {
    // The other aggregates do not pass on their operands, or keep them inside a list.
    const isCopied = arg.aggregate !== 'count' && arg.aggregate !== 'index' && arg.of.length === 1;
    const fillsColumn = isCopied || arg.aggregate === 'sum';
    let type = fillsColumn ? typeAt(rule.relation, index - offset) : undefined;
    if (type !== undefined && arg.aggregate === 'collect') type = resolve(type).items[0];
    return { ...arg, of: arg.of.map((value) => convert(value, type, scope)) };
  });
  if (!isSend) return { ...rule, args, body };
  const receiver = channels.find(({ name }) => name === rule.relation)?.to.role;
  const address = args[0]?.of[0];
  if (receiver === undefined || address === undefined) return { ...rule, args, body };
  if (roleOf(typeOf(address, scope)) === receiver) return { ...rule, args, body };
  const taken = new Set([...parameters, ...expressionsOfRule(rule).flatMap(variablesOf)]);
  const to = variable(unusedName('to', taken));
  const selects = binary(ordinal(to), '==', convert(address, numberFrom('int'), scope));
  return {
    ...rule,
    args: [plain(to), ...args.slice(1)],
    body: [...body, atom(receiver, [to]), condition(selects)],
  };
}

/** Puts `_` before each variable that occurs once, which keeps its name and avoids a warning. */
function markUnused(rule: Rule): Rule {
  const uses = variableUses(expressionsOfRule(rule));
  const inHead = rule.args.flatMap(({ of }) => of).flatMap(variablesOf);
  const usedOnce = uses.filter((name) => uses.indexOf(name) === uses.lastIndexOf(name));
  const unused = usedOnce.filter((name) => !name.startsWith('_') && !inHead.includes(name));
  const marked = new Map(
    unused.map((name) => [name, variable(unusedName(`_${name}`, new Set(uses)))]),
  );
  return mapRule(rule, (each) => substitute(each, marked));
}

function printRule({ operator, relation, args, body }: Rule): string {
  const columns = args.map(({ aggregate, of }) =>
    aggregate === null
      ? printExpression(at(of, 0))
      : `${aggregate}<${of.map(printAggregated).join(', ')}>`,
  );
  const address = operator === ':~' ? args[0]?.of[0] : undefined;
  const head =
    address === undefined
      ? `${relation}(${columns.join(', ')})`
      : `${relation}@${printDestination(address)}(${columns.slice(1).join(', ')})`;
  return `${head} ${operator} ${body.map(printLiteral).join(', ') || 'true'}`;
}

function printLiteral(literal: Literal): string {
  if (literal.kind === 'condition') return printExpression(literal.test);
  if (literal.kind === 'each')
    return `${printExpression(literal.pattern)} in ${printExpression(literal.list)}`;
  const prefix = { atom: '', negated: '!', stable: 'stable ' }[literal.kind];
  return `${prefix}${literal.relation}(${literal.args.map(printExpression).join(', ')})`;
}
