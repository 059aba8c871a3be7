/**
 * The registry of the relational operators that clauses consist of, and their properties. The
 * stratification check uses `blocking`, the analyses and the solver's lemmas use monotonicity and
 * statefulness, and cost models use the cost class.
 */

import { assertNever } from '../../base/assert.ts';
import type { AggregateName, Clause, Head, Literal } from './clause.ts';

export interface Operator {
  /** The number of inputs. A `max` of null means unbounded. */
  readonly arity: { readonly min: number; readonly max: number | null };
  /**
   * Whether more input yields more output. `first` means monotone in the first input only, like an
   * antijoin. `lattice` means monotone in the lattice order.
   */
  readonly monotone: 'yes' | 'no' | 'first' | 'lattice';
  /** True if the operator carries facts from one tick to the next. */
  readonly stateful: boolean;
  /** True if the operator needs its complete input for the tick, so that it ends a stratum. */
  readonly blocking: boolean;
  /** True if the operator's facts are events that hold in one tick only, like arriving messages. */
  readonly event: boolean;
  /** The term of the cost model that the operator is charged to. */
  readonly cost: CostClass;
  readonly doc: string;
}

/**
 * The kind of work that an operator does.
 *
 * - `free`: none.
 * - `fact`: constant work per input fact.
 * - `probe`: an index lookup per input fact.
 * - `group`: a group update per input fact.
 * - `sort`: like `group`, plus n log n in the number of facts in the tick.
 * - `state`: a write to memory that outlives the tick.
 * - `disk`: a flushed disk write.
 * - `timer`: a timer per fact.
 * - `message`: a message per fact, plus its bytes.
 */
export type CostClass =
  | 'free'
  | 'fact'
  | 'probe'
  | 'group'
  | 'sort'
  | 'state'
  | 'disk'
  | 'timer'
  | 'message';

export const operatorNames = [
  'scan',
  'stable',
  'expired',
  'join',
  'antijoin',
  'filter',
  'bind',
  'project',
  'count',
  'sum',
  'min',
  'max',
  'collect',
  'choose',
  'default',
  'index',
  'union',
  'merge',
  'next',
  'persist',
  'flush',
  'send',
  'route',
] as const;

export type OperatorName = (typeof operatorNames)[number];

const source = { min: 0, max: 0 } as const;
const unary = { min: 1, max: 1 } as const;
const binary = { min: 2, max: 2 } as const;
const many = { min: 1, max: null } as const;

export const operators: Readonly<Record<OperatorName, Operator>> = {
  scan: {
    arity: source,
    monotone: 'yes',
    stateful: false,
    blocking: false,
    event: false,
    cost: 'free',
    doc: 'The facts of a relation, channel, timer, static relation or role in this tick.',
  },
  stable: {
    arity: source,
    monotone: 'yes',
    stateful: true,
    blocking: false,
    event: false,
    cost: 'free',
    doc: 'The facts of a durable relation that were on disk when the tick began.',
  },
  expired: {
    arity: source,
    monotone: 'yes',
    stateful: true,
    blocking: false,
    event: true,
    cost: 'timer',
    doc: 'Each fact of a relation once, in some tick after its delay. It is an input, like a message.',
  },
  join: {
    arity: { min: 2, max: null },
    monotone: 'yes',
    stateful: false,
    blocking: false,
    event: false,
    cost: 'probe',
    doc: 'The combinations of facts that agree on their shared variables.',
  },
  antijoin: {
    arity: binary,
    monotone: 'first',
    stateful: false,
    blocking: true,
    event: false,
    cost: 'probe',
    doc: 'The facts without a match in a relation that is complete for this tick.',
  },
  filter: {
    arity: unary,
    monotone: 'yes',
    stateful: false,
    blocking: false,
    event: false,
    cost: 'fact',
    doc: 'The facts that satisfy a condition.',
  },
  bind: {
    arity: unary,
    monotone: 'yes',
    stateful: false,
    blocking: false,
    event: false,
    cost: 'fact',
    doc: 'A new variable with the value of an expression.',
  },
  project: {
    arity: unary,
    monotone: 'yes',
    stateful: false,
    blocking: false,
    event: false,
    cost: 'fact',
    doc: 'The arguments of the head, without duplicates.',
  },
  count: aggregate('The number of distinct values in each group.', 'group'),
  sum: aggregate(
    'The sum of the first expression over the distinct values in each group.',
    'group',
  ),
  min: aggregate(
    'The least value in each group. Several expressions are compared lexicographically.',
    'group',
  ),
  max: aggregate(
    'The greatest value in each group. Several expressions are compared lexicographically.',
    'group',
  ),
  collect: aggregate('The distinct values in each group as a sorted list.', 'sort'),
  choose: aggregate(
    'One value of each group. It is always the least, so that runs are deterministic.',
    'group',
  ),
  default: {
    arity: binary,
    monotone: 'no',
    stateful: false,
    blocking: true,
    event: false,
    cost: 'probe',
    doc: 'A default value for each empty group among those that a relation lists.',
  },
  index: {
    arity: unary,
    monotone: 'no',
    stateful: false,
    blocking: true,
    event: false,
    cost: 'sort',
    doc: 'The rank, from 0, of each distinct value of the tick in the canonical order.',
  },
  union: {
    arity: many,
    monotone: 'yes',
    stateful: false,
    blocking: false,
    event: false,
    cost: 'free',
    doc: 'The facts of all clauses with the same head relation.',
  },
  merge: {
    arity: many,
    monotone: 'lattice',
    stateful: false,
    blocking: false,
    event: false,
    cost: 'group',
    doc: 'One fact for all that agree on their other columns, with the least upper bound in each lattice column.',
  },
  next: {
    arity: unary,
    monotone: 'yes',
    stateful: true,
    blocking: false,
    event: false,
    cost: 'state',
    doc: 'Facts that hold in the next tick.',
  },
  persist: {
    arity: unary,
    monotone: 'yes',
    stateful: true,
    blocking: false,
    event: false,
    cost: 'state',
    doc: 'Facts that keep holding in later ticks.',
  },
  flush: {
    arity: unary,
    monotone: 'yes',
    stateful: true,
    blocking: false,
    event: false,
    cost: 'disk',
    doc: 'Facts of a durable relation that are being written to disk.',
  },
  send: {
    arity: unary,
    monotone: 'yes',
    stateful: false,
    blocking: false,
    event: false,
    cost: 'message',
    doc: 'Messages to a logical id, which arrive at any later time.',
  },
  route: {
    arity: unary,
    monotone: 'yes',
    stateful: false,
    blocking: false,
    event: false,
    cost: 'fact',
    doc: 'The partition of the addressed member that receives a message.',
  },
};

/** The operators that reduce or rank a group of facts: the aggregates and `index`. */
export type FoldName = AggregateName | 'index';

/**
 * The monotonicity of a fold. `grows` is the direction in which its first result changes when the
 * group gains facts, or `mixed` if it can be either.
 */
export interface Fold {
  readonly grows: 'up' | 'down' | 'mixed';
  /**
   * Whether `grows` requires the folded values to `stay` fixed, or also holds if they `move` in the
   * direction of the result. `max` allows values to rise. `count` does not: {1, 2} could become
   * {2}.
   */
  readonly values: 'stay' | 'move';
  /** True if `grows` holds only for non-negative values. */
  readonly needsNonNegative: boolean;
}

export const folds: Readonly<Record<FoldName, Fold>> = {
  count: { grows: 'up', values: 'stay', needsNonNegative: false },
  sum: { grows: 'up', values: 'stay', needsNonNegative: true },
  min: { grows: 'down', values: 'move', needsNonNegative: false },
  max: { grows: 'up', values: 'move', needsNonNegative: false },
  collect: { grows: 'mixed', values: 'stay', needsNonNegative: false },
  choose: { grows: 'mixed', values: 'stay', needsNonNegative: false },
  index: { grows: 'mixed', values: 'stay', needsNonNegative: false },
};

/**
 * Lists the operators of a clause from body to head. A body with n positive atoms has n - 1 joins.
 */
export function operatorsOf(clause: Clause): readonly OperatorName[] {
  const found: OperatorName[] = [];
  let sources = 0;
  for (const literal of clause.body) {
    found.push(literalOperator(literal));
    if (literal.kind !== 'atom' && literal.kind !== 'stable' && literal.kind !== 'expired')
      continue;
    sources += 1;
    if (sources > 1) found.push('join');
  }
  found.push(...headOperators(clause.head), 'project');
  if (clause.kind === 'send') found.push('send');
  if (clause.kind === 'next') found.push(clause.written === 'clause' ? 'next' : 'persist');
  return found;
}

/** The operators that body literals correspond to. */
export type BodyOperator = 'scan' | 'antijoin' | 'stable' | 'expired' | 'filter' | 'bind';

export function literalOperator(literal: Literal): BodyOperator {
  switch (literal.kind) {
    case 'atom':
      return 'scan';
    case 'negated':
      return 'antijoin';
    case 'stable':
    case 'expired':
    case 'bind':
      return literal.kind;
    case 'condition':
      return 'filter';
    default:
      return assertNever(literal);
  }
}

/**
 * Lists the aggregates and ranks of a head. `default` follows each aggregate that has a default.
 */
export function headOperators(head: Head): readonly OperatorName[] {
  return head.args.flatMap((argument): readonly OperatorName[] => {
    if (argument.kind === 'plain') return [];
    if (argument.kind === 'index') return ['index'];
    return argument.fallback === null ? [argument.aggregate] : [argument.aggregate, 'default'];
  });
}

function aggregate(doc: string, cost: CostClass): Operator {
  return { arity: unary, monotone: 'no', stateful: false, blocking: true, event: false, cost, doc };
}
