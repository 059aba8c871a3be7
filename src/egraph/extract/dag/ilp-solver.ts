/**
 * Solves the extraction ILP with HiGHS, using lazy constraints: while the solution has cycles, it
 * adds rows that exclude them and solves again.
 */
import highsModule, { type Highs, type Model, type RowData } from 'highs';
import { invariant } from '../../../base/assert.ts';
import { stronglyConnected } from '../../../base/graph.ts';
import { at } from '../../typed-arrays.ts';
import { type ChoiceGraph, childrenOf } from './choice-graph.ts';
import { type Ilp, loopConstraints, type Row } from './ilp.ts';
import { checkSelection, type Selection, unchosen } from './selection.ts';

export type IlpResult = {
  /** A solution within the limit, if one was found. It is optimal if its cost equals `bound`. */
  readonly better: Selection | undefined;
  /** A lower bound on the minimum of the optimal cost and the limit. */
  readonly bound: number;
};

export type IlpOptions = {
  /** The cost of a known solution. More expensive solutions are cut off. */
  readonly limit: number;
  readonly shouldStop: () => boolean;
  readonly secondsMax?: number;
  /** The maximum number of branch-and-bound nodes per round. */
  readonly branchesMax?: number;
};

/**
 * The WebAssembly instance, loaded on first use. It is discarded after any failure, because its
 * memory may be corrupt.
 */
let solver: Promise<Highs> | undefined;

/** The package's types declare the loader as a field of its export, but it is the export itself. */
function isLoader(value: unknown): value is typeof highsModule.default {
  return typeof value === 'function';
}

function loadSolver(): Promise<Highs> {
  const loader: unknown = highsModule;
  invariant(isLoader(loader), 'the package exports its loader');
  return loader();
}

/**
 * Returns a power of two by which to divide costs of about `limit`. HiGHS has absolute tolerances,
 * so it treats very small costs as zero and very large ones as infinite.
 */
export function ilpUnit(limit: number): number {
  if (limit >= 1 && limit <= 1e12) return 1;
  const exponent = Math.floor(Math.log2(Math.min(limit, Number.MAX_VALUE)));
  return Math.max(2 ** (exponent - 20), Number.MIN_VALUE);
}

/** Solves the ILP. If the solver fails, the result has no solution and a bound of 0. */
export async function solveIlp(
  graph: ChoiceGraph,
  ilp: Ilp,
  options: IlpOptions,
): Promise<IlpResult> {
  try {
    solver ??= loadSolver();
    const highs = await solver;
    return highs.withModel((model) =>
      solveWithLazyConstraints(highs, model, { graph, ilp }, options),
    );
  } catch {
    solver = undefined;
    return { better: undefined, bound: 0 };
  }
}

function solveWithLazyConstraints(
  highs: Highs,
  model: Model,
  { graph, ilp }: { readonly graph: ChoiceGraph; readonly ilp: Ilp },
  { limit, shouldStop, secondsMax, branchesMax }: IlpOptions,
): IlpResult {
  const { modelStatus: status, callbackType } = highs.constants;
  model.options.set({
    output_flag: false,
    mip_rel_gap: 0,
    ...(secondsMax === undefined ? {} : { time_limit: secondsMax }),
    ...(branchesMax === undefined ? {} : { mip_max_nodes: branchesMax }),
  });
  load(highs, model, ilp, limit);
  let bound = 0;
  while (!shouldStop()) {
    const { modelStatus } = model.run({
      [callbackType.mipInterrupt]: (event) => {
        if (shouldStop()) event.interrupt();
      },
    });
    if (modelStatus === status.infeasible) return { better: undefined, bound: limit };
    const reached = Number(model.info.get('mip_dual_bound'));
    if (Number.isFinite(reached)) bound = Math.max(bound, Math.min(reached, limit));
    const selection = readSelection(graph, model.getSolution().colValue);
    const checked = checkSelection(graph, selection);
    const better = checked.kind === 'valid' ? selection : undefined;
    if (better !== undefined || modelStatus !== status.optimal) return { better, bound };
    const rows = loopsOf(graph, selection).flatMap((loop) => loopConstraints(graph, ilp, loop));
    model.addRows(toSparseRows(rows, ilp));
  }
  return { better: undefined, bound };
}

function load(highs: Highs, model: Model, ilp: Ilp, limit: number): void {
  const { columnCount, integerCount, costs, lower, upper } = ilp;
  // The limit is inclusive, so rounding does not cut off an equally good solution.
  const cutOff: Row = {
    columns: [...costs.keys()].filter((column) => costs[column] !== 0),
    factors: [...costs].filter((cost) => cost !== 0),
    lower: Number.NEGATIVE_INFINITY,
    upper: limit,
  };
  const { integer, continuous } = highs.constants.variableType;
  const rows = toSparseRows([...ilp.rows, cutOff], ilp);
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

function toSparseRows(rows: readonly Row[], { columnCount }: Ilp): RowData {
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

function readSelection(graph: ChoiceGraph, columns: Float64Array): Selection {
  const selection = new Int32Array(graph.classCount).fill(unchosen);
  for (const [node, id] of graph.classOf.entries()) {
    if ((columns[node] ?? 0) > 0.5) selection[id] = node;
  }
  return selection;
}

/** The cyclic strongly connected components of a selection. */
function loopsOf(graph: ChoiceGraph, selection: Selection): readonly (readonly number[])[] {
  const used = [...selection.keys()].filter((id) => at(selection, id) !== unchosen);
  const components = stronglyConnected(used, (id) => childrenOf(graph, at(selection, id)));
  return components.filter(({ cyclic }) => cyclic).map(({ nodes }) => nodes);
}
