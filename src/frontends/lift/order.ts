/** The total order in which concurrent updates take effect, if they do not commute. */

import { err, ok, type Result } from '../../base/result.ts';
import { type Expression, int, variable } from '../../language/ir/expression.ts';
import { type ClassModel, type Method, type Parameter, type Typed, updatesOf } from './model.ts';
import { type ScalarType, tuple, zeroOf } from './term.ts';

/** Updates are sorted by timestamp, then by the rank of the method, then by their arguments. */
export interface Order {
  /** The parameter that holds the timestamp, if there is one. */
  readonly clock: string | null;
  /** The names of all updates, earliest first. */
  readonly ranking: readonly string[];
}

/** A class and its order. Without an order, the claim is about every order of the updates. */
export interface Specification extends ClassModel {
  readonly sorted: Order | null;
}

/** Parses `time`, `a < b` or `time, a < b`, and gives the timestamp to updates that lack it. */
export function withOrder(model: ClassModel, text: string): Result<Specification, string> {
  const compact = text.trim().replace(/\s*([,<])\s*/g, '$1');
  const [whole, clock = null, chain] = /^(?:(\w+)(?:,|$))?(\w+(?:<\w+)+)?$/.exec(compact) ?? [];
  if (!whole) return err(`\`${text}\` is not an order`);
  const ranked = chain?.split('<') ?? [];
  const updates = updatesOf(model);
  const names = updates.map(({ name }) => name);
  const unknown = ranked.find((name) => !names.includes(name));
  if (unknown) return err(`\`${unknown}\` is not one of the updates: ${names.join(', ')}`);
  if (new Set(ranked).size < ranked.length) return err('an update is ranked twice');
  const isClock = ({ name }: Parameter): boolean => name === clock;
  const clocks = updates.flatMap(({ parameters }) => parameters.filter(isClock));
  if (clock !== null && clock !== 'time' && clocks.length === 0) {
    return err(`no update has a parameter \`${clock}\``);
  }
  if (clocks.some(({ type }) => type !== 'int')) return err(`\`${clock}\` is not a number`);
  const methods = model.methods.map((method): Method => {
    if (clock === null || !updates.includes(method) || method.parameters.some(isClock))
      return method;
    return { ...method, parameters: [...method.parameters, { name: clock, type: 'int' }] };
  });
  const ranking = [...names.filter((name) => !ranked.includes(name)), ...ranked];
  return ok({ ...model, methods, sorted: { clock, ranking } });
}

export function describeOrder(order: Order | null): string {
  if (order === null) return 'in any order';
  const criteria = [
    ...(order.clock === null ? [] : [order.clock]),
    ...(order.ranking.length > 1 ? [order.ranking.join(' < ')] : []),
    'arguments',
  ];
  return `sorted by ${criteria.join(', then by ')}`;
}

/** Pads lists of parameters to rows of the same types. Each list keeps its order. */
export function aligned(lists: readonly (readonly Parameter[])[]): readonly (readonly Typed[])[] {
  const types: ScalarType[] = [];
  const rows = lists.map((list) => {
    const row: Expression[] = [];
    for (const { name, type } of list) {
      // A parameter takes the next column of its type, which is added if there is none.
      if (!types.includes(type, row.length)) types.push(type);
      row[types.indexOf(type, row.length)] = variable(name);
    }
    return row;
  });
  return rows.map((row) => types.map((type, at) => ({ type, term: row[at] ?? zeroOf(type) })));
}

/** The tuple by which the calls of an update are sorted. Without an order, all calls tie. */
export function sortKey({ sorted, methods }: Specification, method: Method): Expression {
  if (sorted === null) return int(0);
  const row = aligned(methods.map(({ parameters }) => parameters))[methods.indexOf(method)] ?? [];
  return tuple([
    sorted.clock === null ? int(0) : variable(sorted.clock),
    int(sorted.ranking.indexOf(method.name)),
    ...row.map(({ term }) => term),
  ]);
}
