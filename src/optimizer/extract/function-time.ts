/**
 * Estimates the time that a component spends in functions with a declared cost
 * (docs/explanations/scaling.md#declared-function-costs).
 */

import { sum } from '../../base/collections.ts';
import { memoized } from '../../base/memoized.ts';
import {
  atomOf,
  type Clause,
  expressionsIn,
  type Literal,
  variablesIn,
} from '../../language/ir/clause.ts';
import { type Expression, subexpressions, variablesOf } from '../../language/ir/expression.ts';
import type { Program } from '../../language/ir/program.ts';
import { channelNamed } from '../../language/ir/schema.ts';
import type { RoleLoad } from '../../language/plan/load-profile.ts';
import type { ComponentView } from '../rewrite/component-view.ts';

/** Microseconds that a sender spends on the route of one message, by channel. */
export type RouteTimes = ReadonlyMap<string, number>;

type Timer = (expressions: readonly Expression[]) => number;

/** Returns a function that gives the microseconds to evaluate some expressions once. */
export const evaluationTimer: (functions: Program['functions']) => Timer = memoized((functions) => {
  // The checker rules out recursion.
  const known = new Map<string, number>();
  const callTime = (name: string): number => {
    const { body = null, cost = 0 } = functions.find((each) => each.name === name) ?? {};
    const time = known.get(name) ?? (body === null ? cost : timeOf(body));
    known.set(name, time);
    return time;
  };
  const timeOf = (expression: Expression): number => {
    if (expression.kind === 'if') {
      const { condition, then, otherwise } = expression;
      return timeOf(condition) + Math.max(timeOf(then), timeOf(otherwise));
    }
    const own = expression.kind === 'call' ? callTime(expression.function) : 0;
    return own + sum(subexpressions(expression).map(timeOf));
  };
  return (expressions) => sum(expressions.map(timeOf));
});

export function declaresCosts({ functions }: Program): boolean {
  return functions.some(({ cost = 0 }) => cost > 0);
}

/** Returns microseconds per command. `routeTimes` replaces the routes that the program declares. */
export function functionTime(view: ComponentView, load: RoleLoad, routeTimes?: RouteTimes): number {
  return sum(clauseFunctionTimes(view, load, routeTimes));
}

/** Like `functionTime`, for each clause of the component. Empty if no function has a cost. */
export function clauseFunctionTimes(
  { program, component }: ComponentView,
  load: RoleLoad,
  routeTimes?: RouteTimes,
): readonly number[] {
  if (!declaresCosts(program)) return [];
  const timeOf = evaluationTimer(program.functions);
  const resultsOf = ({ id }: Clause): number => load.sent[id]?.messages ?? load.derived[id] ?? 0;
  // The profile has a forward only at its sender.
  const newFacts = (name: string): number =>
    (load.received[name] ?? load.sent[name])?.messages ??
    sum(component.clauses.filter(({ head }) => head.relation === name).map(resultsOf));
  const clauseTime = (clause: Clause): number => {
    const { kind, head, body } = clause;
    const atoms = body.filter(isScan).flatMap((literal) => atomOf(literal) ?? []);
    const results = resultsOf(clause);
    const candidates = Math.max(results, ...atoms.map(({ relation }) => newFacts(relation)));
    // The profile counts distinct results, but a head is evaluated for each solution of the body.
    const isGrouped = head.args.some((arg) => arg.kind !== 'plain');
    const solutions = isGrouped || keepsEveryFact(body) ? candidates : results;
    const hasLateBinds = bindsLast(body);
    const isLate = (literal: Literal): boolean => hasLateBinds && literal.kind === 'bind';
    const late = body.filter(isLate);
    const early = body.filter((literal) => !isLate(literal));
    const values = head.args.flatMap((arg) => (arg.kind === 'plain' ? [arg.value] : arg.of));
    if (head.destination !== null) values.push(head.destination);
    const route = kind === 'send' ? (channelNamed(program, head.relation)?.route ?? []) : [];
    return (
      candidates * timeOf(early.flatMap(expressionsIn)) +
      solutions * timeOf([...late.flatMap(expressionsIn), ...values]) +
      results * (routeTimes?.get(head.relation) ?? timeOf(route))
    );
  };
  return component.clauses.map(clauseTime);
}

function isScan(literal: Literal): boolean {
  return literal.kind !== 'negated' && atomOf(literal) !== null;
}

/** Checks whether the body is one atom that matches every fact, with any number of bindings. */
function keepsEveryFact(body: readonly Literal[]): boolean {
  const [only, ...others] = body.filter((each) => each.kind !== 'bind');
  if (only === undefined || others.length > 0 || !isScan(only)) return false;
  const args = expressionsIn(only).filter((arg) => arg.kind !== 'wildcard');
  return args.every((arg) => arg.kind === 'variable') && variablesIn([only]).length === args.length;
}

/**
 * Checks whether the evaluator runs every filter before the bindings. It runs a condition as soon
 * as it can, but a binding before further atoms and negations (`exec/goal.ts`).
 */
function bindsLast(body: readonly Literal[]): boolean {
  const atoms = body.filter((each) => atomOf(each) !== null);
  const bound = new Set(variablesIn(atoms));
  const isReady = (each: Literal): boolean =>
    each.kind !== 'condition' || variablesOf(each.expression).every((name) => bound.has(name));
  return atoms.length === 1 && body.every(isReady);
}
