/**
 * The best answer by an integer program. It is solved anew as long as its answer has cycles, each time with rows that
 * forbid them; a known answer cuts off what isn't better.
 */
import highsModule, { type Highs, type Model, type RowData } from 'highs';
import { invariant } from '../../base/assert.ts';
import { stronglyConnected } from '../../base/graph.ts';
import { at } from '../ints.ts';
import type { ChoiceGraph } from './choice-graph.ts';
import { type Program, type Row, supportRows } from './program.ts';
import { judgeSelection, type Selection, unchosen } from './selection.ts';

export type Solved = {
  /** An answer below the limit, the best one if the bound says so. */
  readonly better: Selection | undefined;
  /** No answer costs less than this or the limit. */
  readonly bound: number;
};

export type ProgramOptions = {
  /** The cost of a known answer: only what costs less is looked for. */
  readonly limit: number;
  readonly isOver: () => boolean;
  readonly secondsMax?: number;
  /** Nodes of the search tree, in each round. */
  readonly branchesMax?: number;
};

/** One instance, compiled when it is first needed; given up if it ever fails, since its memory may be broken. */
let solver: Promise<Highs> | undefined;

/** The package is declared as if its loader were a field of what it exports; it is the export itself. */
function isLoader(value: unknown): value is typeof highsModule.default {
  return typeof value === 'function';
}

function loadSolver(): Promise<Highs> {
  const loader: unknown = highsModule;
  invariant(isLoader(loader), 'the package exports its loader');
  return loader();
}

export async function solveProgram(
  graph: ChoiceGraph,
  program: Program,
  options: ProgramOptions,
): Promise<Solved> {
  try {
    solver ??= loadSolver();
    const highs = await solver;
    return highs.withModel((model) => search(highs, model, { graph, program }, options));
  } catch {
    solver = undefined;
    return { better: undefined, bound: 0 };
  }
}

function search(
  highs: Highs,
  model: Model,
  { graph, program }: { readonly graph: ChoiceGraph; readonly program: Program },
  { limit, isOver, secondsMax, branchesMax }: ProgramOptions,
): Solved {
  const { modelStatus: status, callbackType } = highs.constants;
  model.options.set({
    output_flag: false,
    mip_rel_gap: 0,
    ...(secondsMax === undefined ? {} : { time_limit: secondsMax }),
    ...(branchesMax === undefined ? {} : { mip_max_nodes: branchesMax }),
  });
  load(highs, model, program, limit);
  let bound = 0;
  while (!isOver()) {
    const { modelStatus } = model.run({
      [callbackType.mipInterrupt]: (event) => {
        if (isOver()) event.interrupt();
      },
    });
    if (modelStatus === status.infeasible) return { better: undefined, bound: limit };
    const reached = Number(model.info.get('mip_dual_bound'));
    if (Number.isFinite(reached)) bound = Math.max(bound, Math.min(reached, limit));
    const selection = chosen(graph, model.getSolution().colValue);
    const judged = judgeSelection(graph, selection);
    const better = judged.kind === 'valid' ? selection : undefined;
    if (better !== undefined || modelStatus !== status.optimal) return { better, bound };
    const loops = loopsOf(graph, selection);
    model.addRows(
      packed(
        loops.flatMap((loop) => supportRows(graph, program, loop)),
        program,
      ),
    );
  }
  return { better: undefined, bound };
}

function load(highs: Highs, model: Model, program: Program, limit: number): void {
  const { columnCount, integerCount, costs, lower, upper } = program;
  // Room for what rounding may do to an answer that is as good.
  const cutOff: Row = {
    columns: [...costs.keys()].filter((column) => costs[column] !== 0),
    factors: [...costs].filter((cost) => cost !== 0),
    lower: Number.NEGATIVE_INFINITY,
    upper: limit,
  };
  const { integer, continuous } = highs.constants.variableType;
  const rows = packed([...program.rows, cutOff], program);
  model.passModel({
    numCols: columnCount,
    numRows: rows.lower.length,
    colCost: costs,
    colLower: lower,
    colUpper: upper,
    rowLower: rows.lower,
    rowUpper: rows.upper,
    matrix: rows.matrix,
    integrality: Int32Array.from(costs, (_, column) =>
      column < integerCount ? integer : continuous,
    ),
  });
}

function packed(rows: readonly Row[], { columnCount }: Program): RowData {
  const starts = new Int32Array(rows.length + 1);
  for (const [row, { columns }] of rows.entries()) {
    starts[row + 1] = at(starts, row) + columns.length;
  }
  return {
    count: rows.length,
    lower: Float64Array.from(rows, (row) => row.lower),
    upper: Float64Array.from(rows, (row) => row.upper),
    matrix: {
      format: 'csr',
      numRows: rows.length,
      numCols: columnCount,
      starts,
      indices: Int32Array.from(rows.flatMap((row) => row.columns)),
      values: Float64Array.from(rows.flatMap((row) => row.factors)),
    },
  };
}

function chosen(graph: ChoiceGraph, columns: Float64Array): Selection {
  const selection = new Int32Array(graph.classCount).fill(unchosen);
  for (const [node, id] of graph.classOf.entries()) {
    if ((columns[node] ?? 0) > 0.5) selection[id] = node;
  }
  return selection;
}

/** The classes of each cycle among the chosen nodes. */
function loopsOf(graph: ChoiceGraph, selection: Selection): readonly (readonly number[])[] {
  const { childStart, children } = graph;
  const used = [...selection.keys()].filter((id) => at(selection, id) !== unchosen);
  const knots = stronglyConnected(used, (id) => {
    const node = at(selection, id);
    return children.subarray(at(childStart, node), at(childStart, node + 1));
  });
  return knots.filter(({ cyclic }) => cyclic).map(({ nodes }) => nodes);
}
