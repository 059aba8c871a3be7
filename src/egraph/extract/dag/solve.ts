/**
 * Entry points for minimum-cost DAG extraction from a choice graph, which is NP-hard. There are
 * three stages: heuristic search, branch and bound, and an integer linear program (ILP). Every
 * solution comes with a lower bound on the optimum.
 */
import { branchAndBound } from './branch-and-bound.ts';
import { Budget } from './budget.ts';
import { rootsWithoutTerm } from './cheapest-trees.ts';
import type { ChoiceGraph } from './choice-graph.ts';
import { type SearchResult, searchHeuristically } from './heuristic-search.ts';
import { buildIlp } from './ilp.ts';
import { ilpUnit, solveIlp } from './ilp-solver.ts';
import type { CostedSelection } from './local-search.ts';
import { checkSelection, restrictSelection, type Selection } from './selection.ts';

export type Solution =
  | {
      readonly kind: 'found';
      readonly selection: Selection;
      readonly cost: number;
      /** A lower bound on the optimal cost. */
      readonly bound: number;
      /** True if the cost equals the lower bound, up to rounding. */
      readonly isOptimal: boolean;
    }
  /** There is no solution, because the listed roots have no finite term. */
  | { readonly kind: 'none'; readonly roots: readonly number[] };

export type SolveOptions = {
  /** The work budget, in edges visited. Equal budgets give equal solutions. */
  readonly stepsMax?: number;
  /** Polled periodically. Once it returns true, the best solution so far is returned. */
  readonly shouldStop?: () => boolean;
  readonly seed?: number;
};

export type ExactOptions = SolveOptions & {
  /** Limits for the ILP solver, which takes over if branch and bound does not finish. */
  readonly ilp?: { readonly secondsMax?: number; readonly branchesMax?: number };
};

const defaults = { stepsMax: 10_000_000, shouldStop: () => false, seed: 1 };
const exactStepsMax = 50_000_000;

/** The fraction of the budget for heuristic search. The rest is for branch and bound. */
const searchShare = 0.2;

/**
 * A relative gap below this indicates a tight LP relaxation, which favours the ILP solver. Branch
 * and bound then gets only `shareIfTight` of its budget.
 */
const tightGap = 0.1;
const shareIfTight = 0.1;

/** Runs the heuristic search only. The default budget is 10 million steps. */
export function solveHeuristic(graph: ChoiceGraph, options: SolveOptions = {}): Solution {
  const { stepsMax, shouldStop, seed } = { ...defaults, ...options };
  const missing = rootsWithoutTerm(graph);
  if (missing.length > 0) return { kind: 'none', roots: missing };
  const { best, bound } = searchHeuristically(graph, new Budget(stepsMax, shouldStop), seed);
  return toSolution(graph, best.selection, bound);
}

/**
 * Runs heuristic search and branch and bound, but no ILP. It suits many small graphs and callers
 * that must be synchronous.
 */
export function solveByBranching(graph: ChoiceGraph, options: SolveOptions = {}): Solution {
  const missing = rootsWithoutTerm(graph);
  if (missing.length > 0) return { kind: 'none', roots: missing };
  const { best, bound } = searchAndBranch(graph, options, 1);
  return toSolution(graph, best.selection, bound);
}

/**
 * Runs all three stages. The solution is optimal unless a limit is reached or the ILP solver fails.
 * The default budget before the ILP is 50 million steps.
 */
export async function solveExact(
  graph: ChoiceGraph,
  options: ExactOptions = {},
): Promise<Solution> {
  const missing = rootsWithoutTerm(graph);
  if (missing.length > 0) return { kind: 'none', roots: missing };
  const { best, bound, remaining } = searchAndBranch(graph, options, shareIfTight);
  const shouldStop = options.shouldStop ?? defaults.shouldStop;
  if (remaining === undefined || shouldStop()) return toSolution(graph, best.selection, bound);
  const limit = best.cost - remaining.offset;
  const unit = ilpUnit(limit);
  const scaled = { ...remaining.graph, costs: remaining.graph.costs.map((cost) => cost / unit) };
  const solved = await solveIlp(scaled, buildIlp(scaled), {
    limit: limit / unit,
    shouldStop,
    ...options.ilp,
  });
  const selection = solved.better === undefined ? best.selection : remaining.lift(solved.better);
  return toSolution(graph, selection, Math.max(bound, solved.bound * unit + remaining.offset));
}

/** `tightShare` is the part of its budget that branch and bound gets if the gap is tight. */
function searchAndBranch(
  graph: ChoiceGraph,
  options: SolveOptions,
  tightShare: number,
): SearchResult {
  const { stepsMax, shouldStop, seed } = { ...defaults, stepsMax: exactStepsMax, ...options };
  const found = searchHeuristically(graph, new Budget(stepsMax * searchShare, shouldStop), seed);
  const { best, remaining } = found;
  if (remaining === undefined) return found;
  const isTight = found.bound > best.cost * (1 - tightGap);
  const share = (1 - searchShare) * (isTight ? tightShare : 1);
  const budget = new Budget(stepsMax * share, shouldStop);
  const branched = branchAndBound(remaining.graph, best.cost - remaining.offset, budget);
  const better: CostedSelection =
    branched.better === undefined
      ? best
      : {
          selection: remaining.lift(branched.better.selection),
          cost: branched.better.cost + remaining.offset,
        };
  const bound = Math.min(better.cost, Math.max(found.bound, branched.bound + remaining.offset));
  return { best: better, bound, remaining: bound < better.cost ? remaining : undefined };
}

/**
 * The amount by which rounding may keep a bound below an optimal cost. It is relative, so that it
 * suits every unit of cost, and it hides no difference between integer costs below 10^14.
 */
function toleranceOf(cost: number): number {
  return Math.max(1e-14 * cost, Math.min(1e-9 * cost, 1e-3));
}

/** Validates a selection and recomputes its cost, independently of the search that found it. */
function toSolution(graph: ChoiceGraph, selection: Selection, bound: number): Solution {
  const checked = checkSelection(graph, selection);
  if (checked.kind === 'invalid') {
    const { kind, classId } = checked.fault;
    throw new Error(`the search produced an invalid solution: ${kind} at class ${classId}`);
  }
  const { cost, order } = checked;
  const isOptimal = bound >= cost - toleranceOf(cost);
  return {
    kind: 'found',
    selection: restrictSelection(selection, order),
    cost,
    bound: isOptimal ? cost : bound,
    isOptimal,
  };
}
