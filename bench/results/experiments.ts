/** Presents the latest run of each experiment. */

import { defined, invariant } from '../../src/base/assert.ts';
import { median } from '../../src/service/measure/statistics.ts';
import { type Cells, table } from '../markdown-table.ts';
import { type Cell, experimentsFile } from './data.ts';

/** The table of one experiment, with its commit below. */
export function experimentTable(name: string, columns: readonly string[]): string {
  const { commit, rows } = latestRun(name, columns);
  return `${table(columns, rows)}\n\nCommit ${commit}.`;
}

/** One table for several experiments, with the commit in each row. */
export function comparisonTable(names: readonly string[], columns: readonly string[]): string {
  const runs = names.map((name) => latestRun(name, columns));
  const lines = runs.flatMap(({ commit, rows }) => rows.map((row) => [...row, commit]));
  return table([...columns, 'Commit'], lines);
}

/** Returns the rows that have all the columns. Throws if there is none, as after an aborted run. */
function latestRun(
  name: string,
  columns: readonly string[],
): { readonly commit: string; readonly rows: readonly Cells[] } {
  const found = experimentsFile.read().findLast((each) => each.name === name);
  const run = defined(found, `${name} has been recorded`);
  const rows = run.rows
    .map((row) => columns.map((column) => row[column]))
    .filter((cells) => cells.every((cell) => cell !== undefined))
    .map((cells) => cells.map(textOf));
  invariant(rows.length > 0, `the latest run of ${name} has the columns ${columns.join(', ')}`);
  return { commit: run.commit, rows };
}

function textOf(cell: Cell): string {
  if (typeof cell === 'string') return cell;
  if (typeof cell === 'number') return cell.toLocaleString('en-US');
  const rounded = (figure: number): string => textOf(Number(figure.toPrecision(3)));
  const middle = rounded(median(cell));
  if (cell.length === 1) return middle;
  return `${middle} (${rounded(Math.min(...cell))}–${rounded(Math.max(...cell))})`;
}
