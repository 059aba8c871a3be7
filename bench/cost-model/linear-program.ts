/**
 * Solvers for small problems over `x >= 0` with constraints `row · x <= bound`: linear programs by
 * the two-phase simplex method, and Euclidean projection by Hildreth's method.
 */

export interface Constraint {
  readonly row: readonly number[];
  readonly bound: number;
}

export interface Optimum {
  readonly x: readonly number[];
  readonly value: number;
}

const epsilon = 1e-9;
const pivotsMax = 5_000;

/** Minimizes `cost · x`. Returns null if the program is infeasible or unbounded. */
export function minimize(
  cost: readonly number[],
  constraints: readonly Constraint[],
): Optimum | null {
  const table = tableau(cost.length, constraints);
  const { rows, basis, width } = table;
  const artificial = Array.from({ length: width }, (_, at) => (at >= table.artificialFrom ? 1 : 0));
  if (!runSimplex(table, artificial, width)) return null;
  if (costOf(table, artificial) > 1e-7) return null;
  removeArtificialFromBasis(table);
  const full = Array.from({ length: width }, (_, at) => cost[at] ?? 0);
  if (!runSimplex(table, full, table.artificialFrom)) return null;
  const x = cost.map((_, at) => {
    const row = basis.indexOf(at);
    return row < 0 ? 0 : (rows[row]?.[width] ?? 0);
  });
  return { x, value: cost.reduce((sum, each, at) => sum + each * (x[at] ?? 0), 0) };
}

export function isFeasible(variables: number, constraints: readonly Constraint[]): boolean {
  return minimize(new Array<number>(variables).fill(0), constraints) !== null;
}

const sweepsMax = 200_000;

/**
 * Returns the feasible `x` nearest to `target`. The constraints must be feasible.
 *
 * This is coordinate ascent on the dual problem (Hildreth, "A Quadratic Programming Procedure",
 * 1957): each sweep projects onto one constraint at a time, after undoing that constraint's earlier
 * correction.
 */
export function nearestTo(
  target: readonly number[],
  constraints: readonly Constraint[],
): readonly number[] {
  const x = [...target];
  const nonNegative = x.map((_, at) => ({
    row: x.map((_, other) => (other === at ? -1 : 0)),
    bound: 0,
  }));
  const halfSpaces = [...constraints, ...nonNegative]
    .map(({ row, bound }) => ({
      row,
      bound,
      norm: row.reduce((sum, n) => sum + n * n, 0),
      multiplier: 0,
    }))
    .filter(({ norm }) => norm > 0);
  for (let sweep = 0; sweep < sweepsMax; sweep++) {
    let moved = 0;
    for (const halfSpace of halfSpaces) {
      const excess = halfSpace.row.reduce((sum, n, at) => sum + n * (x[at] ?? 0), -halfSpace.bound);
      const step = Math.max(-halfSpace.multiplier, excess / halfSpace.norm);
      halfSpace.multiplier += step;
      moved = Math.max(moved, Math.abs(step) * Math.sqrt(halfSpace.norm));
      for (const [at, n] of halfSpace.row.entries()) x[at] = (x[at] ?? 0) - step * n;
    }
    if (moved < 1e-12) break;
  }
  return x.map((value) => Math.max(0, value));
}

interface Tableau {
  /**
   * Each row has the coefficients of the original, slack and artificial variables, then the
   * right-hand side.
   */
  readonly rows: number[][];
  readonly basis: number[];
  readonly width: number;
  readonly artificialFrom: number;
}

function tableau(variables: number, constraints: readonly Constraint[]): Tableau {
  const count = constraints.length;
  const negative = constraints.filter(({ bound }) => bound < 0).length;
  const artificialFrom = variables + count;
  const width = artificialFrom + negative;
  let artificial = artificialFrom;
  const basis: number[] = [];
  const rows = constraints.map(({ row, bound }, index) => {
    const sign = bound < 0 ? -1 : 1;
    const line = new Array<number>(width + 1).fill(0);
    for (const [at, value] of row.entries()) line[at] = sign * value;
    line[variables + index] = sign;
    line[width] = sign * bound;
    if (sign < 0) {
      line[artificial] = 1;
      basis.push(artificial++);
    } else basis.push(variables + index);
    return line;
  });
  return { rows, basis, width, artificialFrom };
}

function costOf({ rows, basis, width }: Tableau, cost: readonly number[]): number {
  return rows.reduce((sum, row, at) => sum + (cost[basis[at] ?? 0] ?? 0) * (row[width] ?? 0), 0);
}

/**
 * Pivots artificial variables out of the basis after phase one, so that they cannot become positive
 * again.
 */
function removeArtificialFromBasis({ rows, basis, artificialFrom }: Tableau): void {
  for (const [at, row] of rows.entries()) {
    if ((basis[at] ?? 0) < artificialFrom) continue;
    const entering = row.findIndex((n, column) => column < artificialFrom && Math.abs(n) > epsilon);
    // No column can enter, so the constraint is redundant.
    if (entering < 0) continue;
    pivot(rows, at, entering);
    basis[at] = entering;
  }
}

/**
 * Runs simplex iterations with Bland's rule, which cannot cycle. Only columns before `until` may
 * enter the basis. Returns false if the objective is unbounded.
 */
function runSimplex(table: Tableau, cost: readonly number[], until: number): boolean {
  const { rows, basis, width } = table;
  for (let pivots = 0; pivots < pivotsMax; pivots++) {
    const reduced = (column: number): number =>
      rows.reduce(
        (sum, row, at) => sum - (cost[basis[at] ?? 0] ?? 0) * (row[column] ?? 0),
        cost[column] ?? 0,
      );
    let entering = 0;
    while (entering < until && reduced(entering) >= -epsilon) entering++;
    if (entering >= until) return true;
    let leaving = -1;
    let least = Number.POSITIVE_INFINITY;
    for (const [at, row] of rows.entries()) {
      const pivot = row[entering] ?? 0;
      if (pivot <= epsilon) continue;
      const ratio = (row[width] ?? 0) / pivot;
      const tie = Math.abs(ratio - least) <= epsilon && (basis[at] ?? 0) < (basis[leaving] ?? 0);
      if (ratio < least - epsilon || tie) {
        least = ratio;
        leaving = at;
      }
    }
    if (leaving < 0) return false;
    pivot(rows, leaving, entering);
    basis[leaving] = entering;
  }
  return true;
}

function pivot(rows: number[][], leaving: number, entering: number): void {
  const line = rows[leaving] ?? [];
  const by = line[entering] ?? 1;
  for (const [at, value] of line.entries()) line[at] = value / by;
  for (const [at, row] of rows.entries()) {
    const factor = row[entering] ?? 0;
    if (at === leaving || factor === 0) continue;
    for (const [column, value] of line.entries()) row[column] = (row[column] ?? 0) - factor * value;
  }
}
