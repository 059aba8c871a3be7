/** Presents the first drafts: their plans when they were frozen, their plans now, and all their runs. */

import { at } from '../../src/base/assert.ts';
import { median } from '../../src/service/measure/statistics.ts';
import { table, times } from '../markdown-table.ts';
import { type Cell, experimentsFile, seriesFile } from './data.ts';

export const draftsFolder = 'test/data/programs/drafts';

function gainText(predicted: Cell | undefined): string {
  if (typeof predicted !== 'number') return `${predicted}`;
  return predicted > 1 ? times(predicted) : 'none';
}

export function draftsTable(): string {
  const recorded = experimentsFile.read().filter(({ name }) => name === 'drafts');
  const [before, now] = [at(recorded, 0), at(recorded, recorded.length - 1)];
  const gainsBefore = new Map(before.rows.map(({ Draft, Predicted }) => [Draft, Predicted]));
  const rows = now.rows.map(({ Draft, Machines, Predicted }) => {
    const ratios = seriesFile
      .read()
      .filter(({ command }) => command === `${draftsFolder}/${Draft}`)
      .filter(({ machines }) => machines?.join('→') === Machines)
      .flatMap(({ runs }) => runs.map(({ ratio }) => ratio));
    const [min, max] = [Math.min(...ratios), Math.max(...ratios)].map((each) => each.toFixed(2));
    const range = ratios.length > 1 ? ` (${min}–${max})` : '';
    return [
      `\`${Draft}\``,
      gainText(gainsBefore.get(Draft)),
      gainText(Predicted),
      `${Machines}`,
      ratios.length === 0 ? '' : times(median(ratios)) + range,
      ratios.length,
    ];
  });
  const columns = ['Draft', 'Before', 'Predicted', 'Machines', 'Measured', 'Runs'];
  return `${table(columns, rows)}\n\n*Before* is the prediction of commit ${before.commit}, and *predicted* that of ${now.commit}.`;
}
