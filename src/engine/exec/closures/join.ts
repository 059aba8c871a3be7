/**
 * Compiles bodies to nested closures, in which each goal calls the next once per match. Invariants
 * are evaluated this way; roles run generated code instead. A goal with an undefined operand does
 * not hold.
 */

import { defined, invariant } from '../../../base/assert.ts';
import type { Expression } from '../../../language/ir/expression.ts';
import type { FactSet } from '../fact-set.ts';
import { asUndefined, EvaluationAbort } from '../fault.ts';
import type { AbsentGoal } from '../goal.ts';
import { bindingOf, type Goal, isKnown, orderGoals } from '../goal.ts';
import { equalValues, type Fact, isTuple, type Value } from '../value.ts';
import {
  compileExpression,
  type Evaluate,
  type ExpressionScope,
  type Frame,
} from './expression.ts';

export type Action = (frame: Frame) => void;

/** Assigns frame indexes to the variables of one clause. */
export interface VariableTable {
  readonly at: (name: string) => number;
  readonly count: () => number;
}

export function variableTable(): VariableTable {
  const places = new Map<string, number>();
  const at = (name: string): number => {
    const place = places.get(name) ?? places.size;
    places.set(name, place);
    return place;
  };
  return { at, count: () => places.size };
}

export interface JoinOptions {
  readonly goals: readonly Goal[];
  /** The variables that are already bound in the frame. */
  readonly bound: readonly string[];
  /** The index of the goal that reads `frame.delta` instead of its slot, or null. */
  readonly delta: number | null;
  readonly isSmall: (slot: number) => boolean;
  readonly scope: ExpressionScope;
}

/** Compiles a join that calls `found` once per solution, with the variables set in the frame. */
export function compileJoin(options: JoinOptions, found: Action): Action {
  const order = orderGoals(options.goals, { ...options, first: options.delta });
  const bound = new Set(options.bound);
  const makers: ((next: Action) => Action)[] = [];
  for (const index of order) {
    const goal = defined(options.goals[index], 'a goal');
    makers.push(compileGoal(goal, { bound, scope: options.scope, delta: index === options.delta }));
  }
  return makers.reduceRight((next, make) => make(next), found);
}

interface GoalContext {
  /** The bound variables. The set grows as goals are compiled. */
  readonly bound: Set<string>;
  readonly scope: ExpressionScope;
  readonly delta: boolean;
}

function compileGoal(goal: Goal, context: GoalContext): (next: Action) => Action {
  switch (goal.kind) {
    case 'test': {
      const binding = bindingOf(goal, context.bound);
      if (binding !== null) return compileBind(binding.variable, binding.value, context);
      const test = compileOperand(goal.expression, context);
      return (next) => (frame) => {
        if (test(frame) === true) next(frame);
      };
    }
    case 'bind':
      return compileBind(goal.variable, goal.value, context);
    case 'match':
      return compileMatch(goal.slot, goal.args, context);
    case 'absent':
      return compileAbsent(goal, context);
  }
}

/** Compiles an operand of a goal. The closure returns null if the operand is undefined. */
function compileOperand(expression: Expression, { scope }: GoalContext): Operand {
  const evaluate = compileExpression(expression, scope);
  return (frame) => {
    try {
      return evaluate(frame);
    } catch (thrown) {
      asUndefined(thrown);
      return null;
    }
  };
}

type Operand = (frame: Frame) => Value | null;

function areDefined(values: readonly (Value | null)[]): values is readonly Value[] {
  return !values.includes(null);
}

function compileBind(
  name: string,
  value: Expression,
  context: GoalContext,
): (next: Action) => Action {
  const evaluate = compileOperand(value, context);
  const at = context.scope.variable(name);
  if (context.bound.has(name)) {
    return (next) => (frame) => {
      const result = evaluate(frame);
      if (result !== null && equalValues(frame.variables[at] as Value, result)) next(frame);
    };
  }
  context.bound.add(name);
  return (next) => (frame) => {
    const result = evaluate(frame);
    if (result === null) return;
    frame.variables[at] = result;
    next(frame);
  };
}

/**
 * How an atom matches a fact: `columns` are probed with `values`, and `rest` binds or tests the
 * others.
 */
interface Pattern {
  readonly columns: readonly number[];
  readonly values: readonly Operand[];
  readonly rest: readonly ((fact: Fact, frame: Frame) => boolean)[];
  readonly arity: number;
}

function compilePattern(args: readonly Expression[], context: GoalContext): Pattern {
  const columns: number[] = [];
  const values: Operand[] = [];
  const known = args.map((arg) => isKnown(arg, context.bound));
  const rest: ((fact: Fact, frame: Frame) => boolean)[] = [];
  for (const [column, arg] of args.entries()) {
    if (known[column]) {
      columns.push(column);
      values.push(compileOperand(arg, context));
      continue;
    }
    const match = compileDestructure(arg, context);
    if (match !== null) rest.push((fact, frame) => match(fact[column] as Value, frame));
  }
  return { columns, values, rest, arity: args.length };
}

/** Compiles the match of an argument against a value. Returns null for a wildcard. */
function compileDestructure(
  arg: Expression,
  context: GoalContext,
): ((value: Value, frame: Frame) => boolean) | null {
  if (arg.kind === 'wildcard') return null;
  if (arg.kind === 'variable' && !context.bound.has(arg.name)) {
    context.bound.add(arg.name);
    const at = context.scope.variable(arg.name);
    return (value, frame) => {
      frame.variables[at] = value;
      return true;
    };
  }
  if (isKnown(arg, context.bound)) {
    const evaluate = compileOperand(arg, context);
    return (value, frame) => {
      const result = evaluate(frame);
      return result !== null && equalValues(value, result);
    };
  }
  invariant(arg.kind === 'tuple', 'orderGoals waits until an argument can be matched');
  const items = arg.items.map((item) => compileDestructure(item, context));
  return (value, frame) =>
    typeof value === 'object' &&
    isTuple(value) &&
    value.length === items.length &&
    items.every((match, at) => match === null || match(value[at] as Value, frame));
}

function compileMatch(
  slot: number,
  args: readonly Expression[],
  context: GoalContext,
): (next: Action) => Action {
  const pattern = compilePattern(args, context);
  const { delta } = context;
  return (next) => (frame) => {
    const facts = delta ? frame.delta : (frame.slots[slot] as FactSet);
    if (facts.size === 0) return;
    const values = pattern.values.map((value) => value(frame));
    if (!areDefined(values)) return;
    if (values.length === pattern.arity) {
      if (facts.has(values)) next(frame);
      return;
    }
    const examined = candidates(facts, pattern, values);
    spendBudget(frame, examined.length);
    for (const fact of examined) if (matches(fact, pattern, values, frame)) next(frame);
  };
}

function spendBudget(frame: Frame, facts: number): void {
  frame.budget -= facts;
  if (frame.budget < 0)
    throw new EvaluationAbort('tick-diverges', 'a join looks at too many facts');
}

function compileAbsent(
  { slot, args, tests }: AbsentGoal,
  context: GoalContext,
): (next: Action) => Action {
  invariant(tests.length === 0, 'only generated code has tests here');
  // Bindings of existential variables must not leak to later goals.
  const pattern = compilePattern(args, { ...context, bound: new Set(context.bound) });
  return (next) => (frame) => {
    const facts = frame.slots[slot] as FactSet;
    const values = pattern.values.map((value) => value(frame));
    if (!areDefined(values)) return;
    if (facts.size > 0) {
      if (values.length === pattern.arity && facts.has(values)) return;
      for (const fact of candidates(facts, pattern, values)) {
        if (matches(fact, pattern, values, frame)) return;
      }
    }
    next(frame);
  };
}

function candidates(facts: FactSet, pattern: Pattern, values: readonly Value[]): readonly Fact[] {
  return pattern.columns.length === 0 ? facts.values() : facts.probe(pattern.columns, values);
}

function matches(fact: Fact, pattern: Pattern, values: readonly Value[], frame: Frame): boolean {
  const { columns, rest } = pattern;
  for (let at = 0; at < columns.length; at++) {
    if (!equalValues(fact[columns[at] as number] as Value, values[at] as Value)) return false;
  }
  for (const match of rest) if (!match(fact, frame)) return false;
  return true;
}

export interface RowsContext {
  readonly scope: (variables: VariableTable) => ExpressionScope;
  readonly isSmall: (slot: number) => boolean;
  readonly joinStepsMax: number;
}

/** Compiles a body to a function that emits the values of `row` for every solution. */
export function compileRows(
  row: readonly Expression[],
  goals: readonly Goal[],
  delta: number | null,
  context: RowsContext,
): RunClause {
  const variables = variableTable();
  const scope = context.scope(variables);
  const { isSmall, joinStepsMax: budget } = context;
  // Compile the join first, because it binds the variables that the row reads.
  let evaluate: readonly Evaluate[] = [];
  const found: Action = (frame) => frame.emit(evaluate.map((value) => value(frame)));
  const join = compileJoin({ goals, bound: [], delta, isSmall, scope }, found);
  evaluate = row.map((expression) => compileExpression(expression, scope));
  const count = variables.count();
  return (slots, me, deltaFacts, emit) => {
    const variableValues = new Array<never>(count);
    join({ me, slots, delta: deltaFacts, emit, variables: variableValues, budget });
  };
}

/** Evaluates a body and emits its rows, possibly with duplicates. */
export type RunClause = (
  slots: readonly FactSet[],
  me: number,
  delta: FactSet,
  emit: (row: Fact) => void,
) => void;
