/**
 * The channels on which clients send, and values for their columns. The workload names only some
 * commands and typical values, so the checker also derives commands from the column types.
 */

import { defined } from '../../../base/assert.ts';
import { expressionsIn } from '../../../language/ir/clause.ts';
import { evaluateInteger, parameterValues } from '../../../language/ir/constant.ts';
import { type Expression, subexpressions } from '../../../language/ir/expression.ts';
import type { Channel, Program } from '../../../language/ir/program.ts';
import { baseRole, isClient, isExternal } from '../../../language/ir/schema.ts';
import { sessionOf } from '../../../language/ir/sessions.ts';
import type { Lattice, Type } from '../../../language/ir/type.ts';
import { memberCount } from '../../exec/topology.ts';
import { equalValues, type Fact, makeMap, makeSet, type Value } from '../../exec/value.ts';

/** Returns the channels from a client to a role with processes. */
export function clientChannels(program: Program): readonly Channel[] {
  const inputs = program.channels.filter(
    ({ from, to }) => isClient(program, from) && !isExternal(program, to),
  );
  // A client may acknowledge only what it has received, so that is no command.
  return inputs.filter((channel) => sessionOf(program, channel)?.ack !== channel);
}

/** Chooses the scalars and collection sizes from which a value of any type is built. */
export interface ValueSource {
  readonly int: () => number;
  readonly string: () => string;
  /** Returns an integer from 0 to `bound` - 1. */
  readonly below: (bound: number) => number;
}

/** Returns the source that always gives the number `n`, or the key with that number. */
export function numbered(n: number): ValueSource {
  return { int: () => n, string: () => `k${n}`, below: (bound) => n % bound };
}

/** The sender of a command, and the number of members of an external role without a fixed size. */
export interface Sender {
  readonly client: number;
  readonly clients: number;
}

/** Builds a value of a type. Collections have at most two elements. */
export function valueOfType(
  program: Program,
  type: Type,
  source: ValueSource,
  clients: number,
): Value {
  const of = (each: Type): Value => valueOfType(program, each, source, clients);
  const some = <T>(make: () => T): T[] => {
    // A source that always gives 0 gets one element, which is more useful than none.
    const length = (source.below(3) + 1) % 3;
    return Array.from({ length }, make);
  };
  const element = (lattice: Lattice): Value => {
    switch (lattice.kind) {
      case 'max':
      case 'min':
        return of(lattice.of);
      case 'or':
        return source.below(2) === 1;
      case 'set':
        return makeSet(some(() => of(lattice.of)));
      case 'map':
        return makeMap(some(() => [of(lattice.key), element(lattice.value)] as const));
      case 'lex':
        return [of(lattice.version), element(lattice.value)];
      case 'declared': {
        const declared = program.lattices.find(({ name }) => name === lattice.name);
        return of(defined(declared, 'the type checker resolves lattices').element);
      }
    }
  };
  switch (type.kind) {
    case 'int':
      return source.int();
    case 'bool':
      return source.below(2) === 1;
    case 'string':
    case 'opaque':
      return source.string();
    case 'id':
      return source.below(memberCount(program, type.role, clients));
    case 'tuple':
      return type.items.map(of);
    case 'list':
      return makeSet(some(() => of(type.item))).items;
    case 'lattice':
      return element(type.lattice);
  }
}

/**
 * Builds a command for a channel that the workload does not issue. The first column with the
 * sender's type names the sender, and an integer column `id` gets `id`. `sourceOf` gives the values
 * of the other columns, which it numbers from 0.
 */
export function generatedFact(
  program: Program,
  channel: Channel,
  { client, clients, id }: Sender & { readonly id: number },
  sourceOf: (column: number) => ValueSource,
): Fact {
  const role = baseRole(program, channel.from);
  const sender = channel.columns.findIndex(({ type }) => type.kind === 'id' && type.role === role);
  let others = 0;
  return channel.columns.map(({ name, type }, at) => {
    if (at === sender) return client;
    if (name === 'id' && type.kind === 'int') return id;
    return valueOfType(program, type, sourceOf(others++), clients);
  });
}

/** Returns whether two facts of a channel together break one of its declared dependencies. */
export function conflicts({ columns, dependencies }: Channel, a: Fact, b: Fact): boolean {
  const agree = (names: readonly string[]): boolean =>
    columns.every(
      ({ name }, at) => !names.includes(name) || equalValues(a[at] as Value, b[at] as Value),
    );
  return dependencies.some(({ from, to }) => agree(from) && !agree(to));
}

/** The values at which the behaviour of a program is most likely to change. */
export interface BoundaryValues {
  /** Each parameter and constant expression with its two neighbours, and -1 to 2. */
  readonly ints: readonly number[];
  readonly strings: readonly string[];
}

/** The limits of 32-bit and safe integers. Arithmetic on them often overflows. */
export const extremeInts: readonly number[] = [
  2 ** 31 - 1,
  2 ** 31,
  -(2 ** 31) - 1,
  2 ** 32,
  Number.MAX_SAFE_INTEGER,
  Number.MIN_SAFE_INTEGER,
];

/**
 * Collects the boundary values of a plan and its original. The constants that only one of them has
 * are the most suspect, and are repeated to make up about a third of the integers.
 */
export function boundaryValuesOf(original: Program, plan: Program): BoundaryValues {
  const before = constantsOf(original);
  const after = constantsOf(plan);
  const all = [...new Set([...before, ...after])];
  const numbers = all.filter((value) => typeof value === 'number');
  const near = new Set([0, 1, ...numbers].flatMap((value) => [value - 1, value, value + 1]));
  const changed = numbers.filter((value) => before.has(value) !== after.has(value));
  const repeats = Math.ceil(near.size / 2 / Math.max(changed.length, 1));
  const ints = [...near, ...Array.from({ length: repeats }, () => changed).flat()];
  const strings = all.filter((value) => typeof value === 'string');
  return { ints: ints.filter(Number.isSafeInteger), strings: ['', 'é"\\ \u{1f600}', ...strings] };
}

function constantsOf(program: Program): ReadonlySet<number | string> {
  const parameters = parameterValues(program);
  const constants = new Set<number | string>(parameters.values());
  const visit = (expression: Expression): void => {
    if (expression.kind === 'string') constants.add(expression.value);
    const constant = evaluateInteger(expression, parameters);
    if (constant.kind === 'ok') constants.add(constant.value);
    subexpressions(expression).forEach(visit);
  };
  expressionsOf(program).forEach(visit);
  return constants;
}

function expressionsOf({ roles, channels, functions, lattices }: Program): readonly Expression[] {
  const clauses = roles.flatMap((role) => role.clauses);
  const headArguments = clauses.flatMap(({ head }) => head.args);
  const statics = roles.flatMap((role) => role.statics);
  const initial = roles.flatMap((role) => role.initial);
  return [
    ...headArguments.flatMap((arg) => (arg.kind === 'plain' ? [arg.value] : arg.of)),
    ...clauses.flatMap(({ head }) => head.destination ?? []),
    ...clauses.flatMap(({ body }) => body).flatMap(expressionsIn),
    ...statics.flatMap(({ facts }) => facts.flat()),
    ...initial.flatMap(({ args }) => args),
    ...channels.flatMap(({ route }) => route),
    ...functions.flatMap(({ body }) => body ?? []),
    ...lattices.map(({ merge }) => merge),
  ];
}
