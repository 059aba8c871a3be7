/** The building blocks of a lifted program: names, client channels, the workload and lookups. */

import { invariant } from '../../../base/assert.ts';
import { reachable } from '../../../base/graph.ts';
import { camelCase, unusedName } from '../../../base/unused-name.ts';
import { type Expression, int, variable, variablesOf } from '../../../language/ir/expression.ts';
import type { Call } from '../../../language/ir/notation.ts';
import { conjuncts } from '../../../language/ir/predicate.ts';
import { printExpression } from '../../../language/ir/print/expression.ts';
import { idempotentIdMin } from '../../../language/ir/sessions.ts';
import { format } from '../../../language/syntax/format.ts';
import { reservedWords } from '../../../language/syntax/parse/keywords.ts';
import { splitKeys } from '../design.ts';
import { constantsOf } from '../histories.ts';
import { type ClassModel, keyName, type Method, readsState, termsOf } from '../model.ts';
import { binary, call, constantOf, ite, replaceCalls, subterms, TRUE } from '../term.ts';

export interface Column {
  readonly name: string;
  readonly type: string;
}

/** A generated program, and the request channel of each method. */
export interface Service {
  readonly text: string;
  readonly channels: ReadonlyMap<Method, string>;
}

/** The columns that identify a request. A retry repeats them. */
export const requestId: readonly Column[] = [
  { name: 'c', type: 'client' },
  { name: 'req', type: 'int' },
];

/** Any client may repeat a request that has an idempotency key, so its id alone identifies it. */
export const sender: Expression = ite(
  binary('<', variable('req'), int(idempotentIdMin)),
  call('ordinal', variable('c')),
  int(0),
);

export function keyColumns(types: readonly string[]): readonly Column[] {
  return types.map((type, at) => ({ name: keyName(at), type }));
}

export function namesOf(columns: readonly Column[]): readonly string[] {
  return columns.map(({ name }) => name);
}

export function atom(name: string, ...args: readonly (string | Expression)[]): string {
  const texts = args.map((arg) => (typeof arg === 'string' ? arg : printExpression(arg)));
  return `${name}(${texts.join(', ')})`;
}

export function signature(name: string, ...columns: readonly Column[]): string {
  return atom(name, ...columns.map((column) => `${column.name}: ${column.type}`));
}

/** Turns `this.#scores.value.time` into `scoresTime`. */
export function shortName(path: string): string {
  const withoutPrivateMarks = path.replace(/\.[#_]+(?=[a-z])|\.#/gi, '.');
  const [, field = '', ...rest] = withoutPrivateMarks.split('.');
  return camelCase(field, ...rest.filter((part) => part !== 'value'));
}

/** Allocates the names of relations and channels. */
export class Names {
  readonly #taken: Set<string>;

  constructor(fixed: readonly string[]) {
    this.#taken = new Set([...reservedWords, 'client', 'ever', ...fixed]);
  }

  /** Takes a name that is free by itself and with each suffix. */
  fresh(hint: string, ...suffixes: readonly string[]): string {
    const family = (name: string): readonly string[] => ['', ...suffixes].map((end) => name + end);
    let name = hint;
    for (let n = 2; family(name).some((each) => this.#taken.has(each)); n++) name = hint + n;
    for (const each of family(name)) this.#taken.add(each);
    return name;
  }
}

/** Gives each method its request channel. The reply channel has the suffix `Reply`. */
export function requestChannels(model: ClassModel, names: Names): ReadonlyMap<Method, string> {
  return new Map(model.methods.map((method) => [method, names.fresh(method.name, 'Reply')]));
}

/** How a read of the state is answered: by another expression, or by an aggregate. */
export type Access =
  | Expression
  | {
      readonly kind: 'aggregate';
      readonly relation: string;
      /** The columns after the keys. */
      readonly rest: readonly string[];
      /** See `Summary.isTimed`. */
      readonly isTimed?: boolean;
      readonly aggregate: (rest: readonly string[]) => string;
    };

/** Aggregates the one column after the keys. `fallback` is the result if there is no fact. */
export function lastColumn(relation: string, operation: string, fallback: string): Access {
  const aggregate = ([column]: readonly string[]) => `${operation}<${column}> default ${fallback}`;
  return { kind: 'aggregate', relation, rest: ['x'], aggregate };
}

/** Writes clauses that start from the facts of one relation, and look up the state that they read. */
export class Clauses {
  readonly lines: string[] = [];
  readonly #root: string;
  readonly #columns: readonly string[];
  readonly #identity: readonly string[];
  readonly #names: Names;
  readonly #access: (read: Call) => Access | undefined;
  readonly #reads = new Map<string, Expression>();
  /** For each variable that holds a read, the literal that binds it and the variables it needs. */
  readonly #bindings = new Map<string, { literal: string; needs: readonly string[] }>();

  /** The columns in `identity` determine the others. */
  constructor(
    root: { name: string; columns: readonly string[]; identity: readonly string[] },
    names: Names,
    access: (read: Call) => Access | undefined,
  ) {
    this.#root = root.name;
    this.#columns = root.columns;
    this.#identity = root.identity;
    this.#names = names;
    this.#access = access;
  }

  /** Adds `head(args) operator root, guard`. A message goes to the client `c`. */
  add(
    head: string,
    args: readonly (string | Expression)[],
    operator: string,
    guard?: Expression,
  ): void {
    const values = args.map((arg) =>
      typeof arg === 'string' ? variable(arg) : this.#resolve(arg),
    );
    const conditions = guard && constantOf(guard) !== true ? conjuncts(this.#resolve(guard)) : [];
    const isSent = operator === ':~';
    const used = [...(isSent ? ['c'] : []), ...[...values, ...conditions].flatMap(variablesOf)];
    const body = [...this.#body(used), ...conditions.map(printCondition)];
    this.lines.push(
      `${atom(isSent ? `${head}@c` : head, ...values)} ${operator} ${body.join(', ')}`,
    );
  }

  #body(variables: readonly string[]): readonly string[] {
    const used = reachable(variables, (name) => this.#bindings.get(name)?.needs ?? []);
    const body = [atom(this.#root, ...this.#columns.map((name) => (used.has(name) ? name : '_')))];
    for (const [name, { literal }] of this.#bindings) if (used.has(name)) body.push(literal);
    return body;
  }

  #variable(hint: string): string {
    const taken = [...reservedWords, 'replicas', ...this.#columns, ...this.#bindings.keys()];
    return unusedName(hint, new Set(taken));
  }

  #resolve(term: Expression): Expression {
    return replaceCalls(term, (read) => {
      const access = this.#access(read);
      if (access === undefined) return undefined;
      if (access.kind !== 'aggregate') return this.#resolve(access);
      const key = printExpression(read);
      const known = this.#reads.get(key) ?? this.#lookUp(access, read.args);
      this.#reads.set(key, known);
      return known;
    });
  }

  #lookUp(access: Extract<Access, { kind: 'aggregate' }>, keys: readonly Expression[]): Expression {
    const helper = this.#names.fresh(camelCase(this.#root, access.relation));
    const rest = access.rest.map((hint) => this.#variable(hint));
    const result = `${access.aggregate(rest)} over ${this.#body(this.#identity)[0]}`;
    const [exact, since] = splitKeys(access, keys);
    const position = access.isTimed ? [this.#variable('time'), this.#variable('rank')] : [];
    const body = [
      ...this.#body([...this.#identity, ...keys.flatMap(variablesOf)]),
      ...keyGuards(keys).map(printExpression),
      atom(access.relation, ...exact, ...position, ...rest),
      ...(access.isTimed ? [`${atom('', ...position)} > ${atom('', ...since)}`] : []),
    ];
    this.lines.push(`${atom(helper, ...this.#identity, result)} :- ${body.join(', ')}`);
    const name = this.#variable(access.relation);
    this.#bindings.set(name, {
      literal: atom(helper, ...this.#identity, name),
      needs: this.#identity,
    });
    return variable(name);
  }
}

/**
 * The conditions that keep a lookup from faulting. A lookup is a clause of its own, so it also runs
 * for the calls in which a test of the class skips it.
 */
export function keyGuards(keys: readonly Expression[]): readonly Expression[] {
  const isArithmetic = (term: Expression) =>
    term.kind === 'binary' && /[-+*/%]/.test(term.operator);
  const partial = keys.filter((key) => subterms(key).some(isArithmetic));
  return partial.map((key) => binary('==', call('defined', key), TRUE));
}

/** A bare call in a body would be read as an atom. */
function printCondition(condition: Expression): string {
  if (condition.kind === 'call') return `${printExpression(condition)} == true`;
  if (condition.kind === 'unary' && condition.operand.kind === 'call')
    return `${printExpression(condition.operand)} == false`;
  return printExpression(condition);
}

/** The root of the clauses that handle the calls of a method in the relation `name`. */
export function callsIn(
  name: string,
  { parameters }: Method,
): ConstructorParameters<typeof Clauses>[0] {
  return { name, columns: namesOf([...requestId, ...parameters]), identity: namesOf(requestId) };
}

/** Declares a request and a reply for each method, and a workload that calls them all. */
export function clientInterface(
  model: ClassModel,
  channels: ReadonlyMap<Method, string>,
  clock: string | null,
): readonly string[] {
  const largest = Math.max(0, ...constantsOf(model).filter((value) => typeof value === 'number'));
  const bound = Math.min(10 + 2 * largest, 1_000_000);
  const commands = [...channels].flatMap(([method, channel]) => {
    const reply = atom(`${channel}Reply`, 'id', ...method.results.map(() => '_'));
    const variants = [true, false].map((isFirst) => {
      const args = workloadArguments(method, isFirst, clock, bound);
      return `issue ${atom(channel, 'me', 'id', ...args)} to any replica until ${reply}`;
    });
    return [...new Set(variants)];
  });
  return [
    ...[...channels].flatMap(([{ name, parameters, results }, channel]) => [
      `channel ${signature(channel, ...requestId, ...parameters)}: client -> replica key (c, req)`,
      ...(model.served ? [`  method ${JSON.stringify(model.served.descriptions.get(name))}`] : []),
      `channel ${signature(`${channel}Reply`, ...requestId.slice(1), ...results)}: replica -> client`,
    ]),
    '',
    'workload {',
    ...commands,
    'keys 8',
    'clients 4',
    'retry 500',
    '}',
  ];
}

/** A workload cannot draw booleans or short strings, so each method has two variants. */
function workloadArguments(
  method: Method,
  isFirst: boolean,
  clock: string | null,
  bound: number,
): readonly string[] {
  const reads = termsOf(method)
    .flatMap(subterms)
    .filter((term) => term.kind === 'call' && readsState(term));
  const keys = [...method.writes.flatMap((write) => write.keys), ...reads].flatMap(variablesOf);
  return method.parameters.map(({ name, type }) => {
    if (type === 'bool') return `${isFirst}`;
    if (name === clock) return 'id';
    if (name === keys[0]) return 'key';
    if (type === 'int') return `below(${keys.includes(name) ? 8 : bound})`;
    if (keys.includes(name)) return isFirst ? 'key' : '"k0"';
    return (isFirst && comparedString(method, name)) || 'bytes(8)';
  });
}

/** A string literal with which a method compares a parameter. Random payloads never equal it. */
function comparedString(method: Method, parameter: string): string | undefined {
  for (const term of termsOf(method).flatMap(subterms)) {
    if (term.kind !== 'binary' || term.right.kind !== 'string') continue;
    if (variablesOf(term.left).includes(parameter)) return printExpression(term.right);
  }
  return undefined;
}

export function formatted(lines: readonly string[]): string {
  const text = lines.join('\n');
  const result = format({ name: '<lifted>', text });
  invariant(result.kind === 'ok', `generated programs parse:\n${text}`);
  return result.value;
}
