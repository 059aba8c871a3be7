/**
 * Enumerates the ways in which a cell might be kept in lattices, simplest first. The terms come
 * from the class's own assignments. Nothing here has to be right: candidates are tested and proved.
 */

import { groupBy } from '../../base/collections.ts';
import { type Expression, int, variable } from '../../language/ir/expression.ts';
import { distinctExpressions, isConstant, sameExpression } from '../../language/ir/predicate.ts';
import { BOOL, INT, type Type } from '../../language/ir/type.ts';
import { type Delta, lookup, type Summary } from './design.ts';
import { constantsOf } from './histories.ts';
import {
  type Cell,
  cellsRead,
  initially,
  keyVariables,
  type Method,
  readsState,
  type Typed,
  valueAfter,
  type Write,
} from './model.ts';
import { aligned, type Specification } from './order.ts';
import {
  and,
  binary,
  call,
  constantOf,
  infinity,
  ite,
  negative,
  not,
  nth,
  or,
  type ScalarType,
  TRUE,
  tuple,
  zeroOf,
} from './term.ts';

export interface Candidate {
  readonly summaries: readonly Summary[];
  /** Expressions over the summaries, one of which may equal the cell. */
  readonly readings: readonly Expression[];
}

/** A write of a cell without its dependence on the state. `writes` are all those of its method. */
interface Site extends Write {
  readonly method: Method;
  readonly writes: readonly Write[];
  /** Whether the new value is computed from the old one. */
  readonly isRelative: boolean;
}

/** One component of a lattice element, with an expression for each site. */
type Column = readonly Typed[];

function hasSameKeys(a: Pick<Cell, 'keys'>, b: Pick<Cell, 'keys'>): boolean {
  return a.keys.join() === b.keys.join();
}

export function* candidates(spec: Specification, cell: Cell): Generator<Candidate> {
  yield* ungated(spec, cell, [0, 1, 2, 3]);
  // A write may count only if another update has set a flag, as when only members can be removed.
  const writes = spec.methods.flatMap((method) => method.writes);
  const cellWrites = writes.filter((write) => write.cell === cell.name);
  const tested = cellWrites.flatMap(({ guard }) => cellsRead(guard));
  for (const flag of spec.cells) {
    if (!tested.includes(flag.name) || !hasSameKeys(flag, cell)) continue;
    const sites = sitesOf(spec, flag, withoutState);
    const setters = sites.filter(({ value }) => constantOf(value) === true);
    if (setters.length === 0) continue;
    const deltas = setters.map((site) => deltaOf(site, TRUE));
    const name = `${cell.name}.allowed`;
    const gate: Summary = { name, keys: cell.keys, merge: 'max', type: BOOL, deltas };
    const isOpen = nth(readings(flag, [gate]), 0);
    for (const inner of ungated(spec, cell, [0])) {
      yield {
        summaries: [...inner.summaries, gate],
        readings: inner.readings.map((reading) => ite(isOpen, reading, cell.initial)),
      };
    }
  }
}

/** `depths` are the numbers of scores to combine. */
function* ungated(
  spec: Specification,
  cell: Cell,
  depths: readonly number[],
): Generator<Candidate> {
  const keys = keyVariables(cell.keys);
  const sizes = spec.cells.filter((each) => each.counts && hasSameKeys(each, cell));
  yield {
    summaries: [],
    readings: [cell.initial, ...sizes.map(({ name }) => call(name, ...keys))],
  };
  // A test of the state either keeps out arguments that lose to the initial value, or is left to
  // the merge.
  const untested = sitesOf(spec, cell, withoutState);
  const testedInitially = sitesOf(spec, cell, (guard) => initially(spec.cells, guard));
  const variants = [untested, testedInitially].filter((sites) => sites.length > 0);
  for (const depth of depths) {
    for (const sites of variants) {
      const values = sites.map(({ value }) => ({ term: value, type: cell.type }));
      for (const head of sequences(scores(spec, cell, sites), depth)) {
        for (const ties of tieBreakers(spec, sites)) {
          yield winner(cell, sites, [], [...head, ...ties, values], 'max');
          yield winner(cell, sites, head, [...ties, values], 'min');
        }
      }
    }
    // A sum keeps a fact for each request, so it comes after the simple extremes.
    if (depth > 0) continue;
    for (const sites of variants) {
      yield* stages(cell, sites);
      yield* sums(spec, cell, sites);
      yield* sumsSinceAssignment(spec, cell, sites);
    }
  }
}

/** Weakens a guard to its conditions on the arguments. */
function withoutState(guard: Expression): Expression {
  if (!readsState(guard)) return guard;
  if (guard.kind === 'if') {
    return withoutState(
      or(and(guard.condition, guard.then), and(not(guard.condition), guard.otherwise)),
    );
  }
  return guard.kind === 'binary' && (guard.operator === '&&' || guard.operator === '||')
    ? binary(guard.operator, withoutState(guard.left), withoutState(guard.right))
    : TRUE;
}

function sitesOf(
  spec: Specification,
  cell: Cell,
  relax: (guard: Expression) => Expression,
): readonly Site[] {
  const sites: Site[] = [];
  for (const method of spec.methods) {
    const writes = method.writes.map((write) => ({
      ...write,
      isRelative: cellsRead(write.value).includes(write.cell),
      guard: relax(write.guard),
      value: initially(spec.cells, write.value),
    }));
    for (const write of writes) {
      if (write.cell !== cell.name || constantOf(write.guard) === false) continue;
      if (!write.keys.some(readsState)) sites.push({ ...write, method, writes });
    }
  }
  return sites;
}

const stagesMax = 5;

/** A cell that advances through constants, such as a status, in each of their orders. */
function* stages(cell: Cell, sites: readonly Site[]): Generator<Candidate> {
  const constants = distinctExpressions(sites.map(({ value }) => value));
  if (constants.length > stagesMax || !constants.every(isConstant)) return;
  const values = sites.map(({ value }) => ({ term: value, type: cell.type }));
  for (const order of sequences(constants, constants.length)) {
    const stage: Column = sites.map(({ value }) => ({
      term: int(order.findIndex((each) => sameExpression(each, value))),
      type: 'int',
    }));
    yield winner(cell, sites, [], [stage, values], 'max');
  }
}

function* sums(spec: Specification, cell: Cell, sites: readonly Site[]): Generator<Candidate> {
  if (cell.type === 'string' || sites.some(({ keys }) => keys.length < cell.keys.length)) return;
  const deltas = sites.map((site) =>
    deltaOf(site, cell.type === 'int' ? binary('-', site.value, cell.initial) : int(1)),
  );
  const summary: Summary = { name: cell.name, keys: cell.keys, merge: 'sum', type: INT, deltas };
  const total = lookup(cell.name, keyVariables(cell.keys));
  const isOdd = binary('==', binary('%', total, int(2)), int(1));
  const value = binary('+', cell.initial, total);
  const limits = constantsOf(spec).filter((constant) => typeof constant === 'number');
  const reached = limits.flatMap((limit) => [
    binary('>=', total, int(limit)),
    binary('>', total, int(limit)),
  ]);
  const limited = limits.flatMap((limit) => [
    ite(binary('>', value, int(limit)), int(limit), value),
    ite(binary('<', value, int(limit)), int(limit), value),
    ...(limit > 1 ? [binary('%', value, int(limit))] : []),
  ]);
  yield {
    summaries: [summary],
    readings:
      cell.type === 'int'
        ? [value, ...limited]
        : [isOdd, ...reached].flatMap((test) => [test, not(test)]),
  };
}

/** The last assigned value plus what later updates add, as in a counter that can be reset. */
function* sumsSinceAssignment(
  spec: Specification,
  cell: Cell,
  sites: readonly Site[],
): Generator<Candidate> {
  const relative = sites.filter((site) => site.isRelative);
  const absolute = sites.filter((site) => !site.isRelative);
  const { sorted } = spec;
  if (!sorted?.clock || cell.type !== 'int' || relative.length === 0 || absolute.length === 0)
    return;
  const time = variable(sorted.clock);
  const position = ({ method }: Site) => [time, int(sorted.ranking.indexOf(method.name))];
  // An assignment is kept as its time, its rank and its value.
  const triple: Type = { kind: 'tuple', items: [INT, INT, INT] };
  const assigned = byKeyCount(
    { name: cell.name, keys: cell.keys, merge: 'max', type: triple },
    absolute.map((site) => deltaOf(site, tuple([...position(site), site.value]))),
  );
  const added: Summary = {
    name: `${cell.name}.later`,
    keys: [...cell.keys, 'int', 'int'],
    merge: 'sum',
    type: INT,
    isTimed: true,
    deltas: relative.map((site) => ({
      ...deltaOf(site, binary('-', site.value, cell.initial)),
      keys: [...site.keys, ...position(site)],
    })),
  };
  const never = tuple([int(-infinity), int(0), cell.initial]);
  const last = assigned
    .map(({ name, keys }): Expression => call('first', lookup(name, keyVariables(keys)), never))
    .reduce((a, b) => ite(binary('>', a, b), a, b));
  const part = (index: number): Expression => ({ kind: 'component', of: last, index });
  const since = lookup(added.name, [...keyVariables(cell.keys), part(0), part(1)]);
  yield { summaries: [added, ...assigned], readings: [binary('+', part(2), since)] };
}

function deltaOf({ method, keys, guard }: Site, value: Expression): Delta {
  return { method: method.name, keys, guard, value };
}

/** A `clear()` has fewer keys than its cell, so it needs a summary of its own, which comes later. */
function byKeyCount(summary: Omit<Summary, 'deltas'>, all: readonly Delta[]): readonly Summary[] {
  return [...groupBy(all, ({ keys }) => keys.length)]
    .sort(([a], [b]) => b - a)
    .map(([length, deltas]) => ({
      ...summary,
      name: summary.name + '.cleared'.repeat(summary.keys.length - length),
      keys: summary.keys.slice(0, length),
      deltas,
    }));
}

/** Bounds the search, which is cubic in the number of scores. */
const scoresMax = 10;

/** What may decide which write wins: a parameter, or what the same call writes to another cell. */
function scores(spec: Specification, cell: Cell, sites: readonly Site[]): readonly Column[] {
  const shared: Column[] = [];
  for (const { name, type } of nth(sites, 0).method.parameters) {
    const hasParameter = ({ method }: Site): boolean =>
      method.parameters.some((each) => each.name === name && each.type === type);
    if (!sites.every(hasParameter) || sites.every((site) => isKey(site, name))) continue;
    shared.push(sites.map(() => ({ term: variable(name), type })));
  }
  const valueWritten = ({ writes, keys }: Site, name: string): Expression => {
    const unconditional = writes
      .filter((write) => write.keys.length <= keys.length)
      .map((write) => ({ ...write, guard: TRUE }));
    return initially(spec.cells, valueAfter(unconditional, name, keys));
  };
  const written = spec.cells
    .filter((other) => other !== cell && !other.counts && hasSameKeys(other, cell))
    .map(({ name, type }) => sites.map((site) => ({ term: valueWritten(site, name), type })));
  const ascending = informative([...shared, ...written]);
  const descending = ascending.filter((column) => column[0]?.type !== 'string').map(reversed);
  return [...ascending, ...descending].slice(0, scoresMax);
}

function isKey({ keys }: Site, parameter: string): boolean {
  return keys.some((key) => sameExpression(key, variable(parameter)));
}

function reversed(column: Column): Column {
  return column.map(({ term, type }) => ({
    term: type === 'int' ? negative(term) : not(term),
    type,
  }));
}

/** Prefixes of the declared order. A method that yields to ties needs the ranks reversed. */
function tieBreakers(
  { sorted }: Specification,
  sites: readonly Site[],
): readonly (readonly Column[])[] {
  if (sorted === null) return [[]];
  const { clock, ranking } = sorted;
  const time: Column = sites.map(() => ({
    term: clock === null ? int(0) : variable(clock),
    type: 'int',
  }));
  const rank: Column = sites.map(({ method }) => ({
    term: int(ranking.indexOf(method.name)),
    type: 'int',
  }));
  const otherParameters = (site: Site) =>
    site.method.parameters.filter(({ name }) => name !== clock && !isKey(site, name));
  const rows = aligned(sites.map(otherParameters));
  const columnAt = (at: number): Column => rows.map((row) => nth(row, at));
  const args = nth(rows, 0).map((_, at) => columnAt(at));
  return [[], [time], [time, rank], [time, rank, ...args], [time, reversed(rank), ...args]];
}

/** Returns all sequences of `length` distinct items. */
function sequences<T>(items: readonly T[], length: number): readonly (readonly T[])[] {
  if (length === 0) return [[]];
  return items.flatMap((item) => {
    const others = items.filter((other) => other !== item);
    return sequences(others, length - 1).map((rest) => [item, ...rest]);
  });
}

/** Drops the columns that are constant or repeat an earlier one. */
function informative(columns: readonly Column[]): readonly Column[] {
  const same = (a: Column, b: Column): boolean =>
    a.every(({ term }, at) => sameExpression(term, nth(b, at).term));
  return columns.filter((column, at) => {
    const isRepeat = columns.findIndex((other) => same(column, other)) !== at;
    const isFixed = column.every(
      ({ term }) => isConstant(term) && sameExpression(term, nth(column, 0).term),
    );
    return !isRepeat && !isFixed;
  });
}

/** Keeps the write with the greatest `head`, and among those the one with the extreme `tail`. */
function winner(
  cell: Cell,
  sites: readonly Site[],
  head: readonly Column[],
  tail: readonly Column[],
  extreme: 'max' | 'min',
): Candidate {
  const informativeTail = informative([...head, ...tail]).slice(head.length);
  const payload = informativeTail.length > 0 ? informativeTail : tail.slice(-1);
  const parts = head.length > 0 ? [head, payload] : [payload];
  const tupleType = (items: readonly Type[]): Type =>
    items.length === 1 ? nth(items, 0) : { kind: 'tuple', items };
  const typeOfPart = (part: readonly Column[]): Type =>
    tupleType(part.map((column) => ({ kind: nth(column, 0).type })));
  const type = tupleType(parts.map(typeOfPart));
  const deltas = sites.map((site, at) => {
    const termOfPart = (part: readonly Column[]) =>
      tuple(part.map((column) => nth(column, at).term));
    return deltaOf(site, tuple(parts.map(termOfPart)));
  });
  const merge = head.length > 0 ? 'lex' : extreme;
  const summaries = byKeyCount({ name: cell.name, keys: cell.keys, merge, type }, deltas);
  return { summaries, readings: readings(cell, summaries) };
}

function zero(type: Type): Expression {
  return type.kind === 'tuple' ? tuple(type.items.map(zero)) : zeroOf(type.kind as ScalarType);
}

function components(term: Expression, type: Type): readonly Typed[] {
  if (type.kind !== 'tuple') return [{ term, type: type.kind as ScalarType }];
  return type.items.flatMap((item, index) =>
    components(
      term.kind === 'tuple' ? nth(term.items, index) : { kind: 'component', of: term, index },
      item,
    ),
  );
}

/** The ways to read a cell from a summary, unless one with fewer keys holds a later reset. */
export function readings(
  cell: Cell,
  [summary, ...others]: readonly Summary[],
): readonly Expression[] {
  if (summary === undefined || !hasSameKeys(summary, cell)) return [];
  const list = ({ name, keys }: Summary): Expression => lookup(name, keyVariables(keys));
  if (summary.merge === 'sum') return [list(summary)];
  const { type, deltas } = summary;
  const resets = others.filter(({ keys }) => keys.length < cell.keys.length);
  if (resets.length > 0 && type.kind === 'bool') return [];
  const exists = (of: Summary): Expression => binary('>', call('size', list(of)), int(0));
  const element = (of: Summary): Expression => call('first', list(of), zero(type));
  const isCurrent = and(
    exists(summary),
    ...resets.map((reset) => or(not(exists(reset)), binary('>', element(summary), element(reset)))),
  );
  const values = components(element(summary), type).flatMap((part, at) => {
    if (part.type === cell.type) {
      const variants = part.type === 'string' ? [part] : [part, ...reversed([part])];
      return variants.map(({ term }) => term);
    }
    if (cell.type !== 'bool' || part.type !== 'int') return [];
    // A flag may say which update won, if each update writes its own constant into this part.
    const written = deltas.map(({ value }) => nth(components(value, type), at).term);
    return written.filter(isConstant).map((tag) => binary('==', part.term, tag));
  });
  return distinctExpressions([
    ...(cell.type === 'bool' ? [isCurrent] : []),
    ...(type.kind === cell.type ? [call('first', list(summary), cell.initial)] : []),
    ...values,
    ...values.map((value) => ite(isCurrent, value, cell.initial)),
  ]);
}
