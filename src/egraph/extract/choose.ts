/**
 * The best answer to a graph of choices, where a class that several nodes need is paid once: by search, which says
 * how far from the best it may be, or with proof.
 */
import { branch } from './branch.ts';
import { Budget } from './budget.ts';
import { rootsWithoutTerm } from './cheapest-trees.ts';
import type { ChoiceGraph } from './choice-graph.ts';
import { type Searched, searchPortfolio } from './portfolio.ts';
import { programOf } from './program.ts';
import type { Priced } from './refine.ts';
import { judgeSelection, type Selection, trimmed } from './selection.ts';
import { solveProgram } from './solve-program.ts';

export type Answer =
  | {
      readonly kind: 'found';
      readonly selection: Selection;
      readonly cost: number;
      /** No answer costs less. */
      readonly bound: number;
      /** Whether the cost is the bound, but for rounding. */
      readonly isOptimal: boolean;
    }
  /** Some roots need themselves, whatever is chosen, or only nodes that can't be chosen. */
  | { readonly kind: 'none'; readonly roots: readonly number[] };

export type ChooseOptions = {
  /** How much may be looked at, in edges; equal limits give equal answers. */
  readonly stepsMax?: number;
  /** Asked now and then; once it says yes, the best so far is returned. */
  readonly isOver?: () => boolean;
  readonly seed?: number;
};

export type ProveOptions = ChooseOptions & {
  /** For the integer program, which takes over where branching hasn't ended after `stepsMax`. */
  readonly program?: { readonly secondsMax?: number; readonly branchesMax?: number };
};

const defaults = { stepsMax: 10_000_000, isOver: () => false, seed: 1 };
const stepsToProve = 50_000_000;

/** A part of the steps finds an answer, before the rest proves it. */
const searchShare = 0.2;

/**
 * A bound this close to the answer says that the linear relaxation is good, by which integer programs live: branching
 * then gets only a part of its steps before the program takes over.
 */
const tightGap = 0.1;
const shareIfTight = 0.1;

export function choose(graph: ChoiceGraph, options: ChooseOptions = {}): Answer {
  const { stepsMax, isOver, seed } = { ...defaults, ...options };
  const missing = rootsWithoutTerm(graph);
  if (missing.length > 0) return { kind: 'none', roots: missing };
  const { best, bound } = searchPortfolio(graph, new Budget(stepsMax, isOver), seed);
  return answer(graph, best.selection, bound);
}

/** Branches without the integer program: for many small graphs, and where nothing may wait. */
export function chooseByBranching(graph: ChoiceGraph, options: ChooseOptions = {}): Answer {
  const missing = rootsWithoutTerm(graph);
  if (missing.length > 0) return { kind: 'none', roots: missing };
  const { best, bound } = searchAndBranch(graph, options, 1);
  return answer(graph, best.selection, bound);
}

export async function chooseBest(graph: ChoiceGraph, options: ProveOptions = {}): Promise<Answer> {
  const missing = rootsWithoutTerm(graph);
  if (missing.length > 0) return { kind: 'none', roots: missing };
  const { best, bound, rest } = searchAndBranch(graph, options, shareIfTight);
  const isOver = options.isOver ?? defaults.isOver;
  if (rest === undefined || isOver()) return answer(graph, best.selection, bound);
  const solved = await solveProgram(rest.graph, programOf(rest.graph), {
    limit: best.cost - rest.offset,
    isOver,
    ...options.program,
  });
  const selection = solved.better === undefined ? best.selection : rest.lift(solved.better);
  return answer(graph, selection, Math.max(bound, solved.bound + rest.offset));
}

function searchAndBranch(graph: ChoiceGraph, options: ChooseOptions, tightShare: number): Searched {
  const { stepsMax, isOver, seed } = { ...defaults, stepsMax: stepsToProve, ...options };
  const found = searchPortfolio(graph, new Budget(stepsMax * searchShare, isOver), seed);
  const { best, rest } = found;
  if (rest === undefined) return found;
  const isTight = found.bound > best.cost * (1 - tightGap);
  const share = (1 - searchShare) * (isTight ? tightShare : 1);
  const budget = new Budget(stepsMax * share, isOver);
  const branched = branch(rest.graph, best.cost - rest.offset, budget);
  const better: Priced =
    branched.better === undefined
      ? best
      : {
          selection: rest.lift(branched.better.selection),
          cost: branched.better.cost + rest.offset,
        };
  const bound = Math.min(better.cost, Math.max(found.bound, branched.bound + rest.offset));
  return { best: better, bound, rest: bound < better.cost ? rest : undefined };
}

/** Sums in different order differ in their last digits. */
const rounding = 1e-9;

/** Says only what the answer itself shows. */
function answer(graph: ChoiceGraph, selection: Selection, bound: number): Answer {
  const judged = judgeSelection(graph, selection);
  if (judged.kind === 'invalid') {
    const { kind, classId } = judged.fault;
    throw new Error(`the search made an invalid answer: ${kind} at class ${classId}`);
  }
  const { cost, order } = judged;
  const isOptimal = bound >= cost - rounding * Math.max(1, cost);
  return {
    kind: 'found',
    selection: trimmed(selection, order),
    cost,
    bound: isOptimal ? cost : bound,
    isOptimal,
  };
}
