/** Static properties of the solutions of a clause body. */
import type { Expression } from '../../../../language/ir/expression.ts';
import type { ClausePlan } from './clause-plan.ts';

/**
 * Whether distinct solutions have distinct rows: every non-constant argument of a positive goal is
 * a variable of the row.
 */
export function solutionsDiffer({ head, goals }: ClausePlan): boolean {
  const named = new Set(head.row.flatMap((each) => (each.kind === 'variable' ? [each.name] : [])));
  const isInRow = (arg: Expression): boolean =>
    arg.kind === 'variable' ? named.has(arg.name) : isConstant(arg);
  return goals.every((goal) => goal.kind !== 'match' || goal.args.every(isInRow));
}

/** Whether the row consists of variables, none of which occurs twice. */
export function hasDistinctVariables(row: readonly Expression[]): boolean {
  const names = row.flatMap((value) => (value.kind === 'variable' ? [value.name] : []));
  return new Set(names).size === row.length;
}

/** Whether the name occurs at most once in the list. */
export function occursOnce(name: string, names: readonly string[]): boolean {
  return names.indexOf(name) === names.lastIndexOf(name);
}

/** Whether the head's only aggregate is a count without a default. */
export function isCount(plan: ClausePlan): boolean {
  const aggregates = plan.head.parts.filter((part) => part.kind !== 'plain');
  const [count] = aggregates;
  if (aggregates.length !== 1 || count?.kind !== 'aggregate') return false;
  return count.aggregate === 'count' && plan.defaultDomains.length === 0;
}

/** Whether the clause is a count, and distinct solutions have distinct rows. */
export function countsSolutions(plan: ClausePlan): boolean {
  return isCount(plan) && solutionsDiffer(plan);
}

/** Whether the head's arguments are the same variables as the goal's. */
export function repeatsGoal(
  { head }: ClausePlan,
  { args }: { readonly args: readonly Expression[] },
): boolean {
  const isSame = args.every((arg, at) => {
    const value = head.row[at];
    return arg.kind === 'variable' && value?.kind === 'variable' && arg.name === value.name;
  });
  return isSame && args.length === head.row.length;
}

/** Whether the expression is a literal, a parameter or `me`, and so is fixed for a member. */
export function isConstant({ kind }: Expression): boolean {
  return ['int', 'bool', 'string', 'parameter', 'me'].includes(kind);
}
