/** The tables that the cost model `published` predicts. They are computed, and need no data. */

import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { publishedModel } from '../../cost-models/index.ts';
import { defined } from '../../src/base/assert.ts';
import { compareWithPublished } from '../cost-model/comparison.ts';
import { fitCosts } from '../cost-model/fit.ts';
import { readLoads } from '../cost-model/published.ts';
import { gainRange } from '../cost-model/ranges.ts';
import { type Cells, table, times } from '../markdown-table.ts';
import { optimizeText, readSource } from '../shipped.ts';
import { compareWithExperts, type ExpertsRow, expertsCases } from './experts.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** Other spellings of Paxos and Raft. */
const otherPrograms: readonly string[] = [
  'test/cases/spelling/paxos-one-trim.ir',
  'test/cases/spelling/paxos-plain-commit.ir',
  'test/cases/spelling/textbook-paxos.ir',
  'test/cases/spelling/raft.ir',
];

export async function othersTable(): Promise<string> {
  const rows: Cells[] = [];
  for (const path of otherPrograms) {
    const settings = { name: basename(path, '.ir'), machines: 20 };
    const { document } = await optimizeText(settings, readSource(join(root, path)).text);
    const { original, plan } = document;
    const gain = plan.predicted.throughput / original.predicted.throughput;
    rows.push([`\`${path}\``, `${original.machines} to ${plan.machines}`, times(gain)]);
  }
  return table(['Program', 'Machines', 'Predicted'], rows);
}

export function publishedTable(): string {
  const loads = readLoads(root);
  const { regions } = fitCosts(loads);
  const rows = compareWithPublished(loads, publishedModel.work);
  const cases = loads.flatMap((load, index) => {
    const base = loads.find(({ protocol }) => protocol === load.protocol) ?? load;
    return base === load ? [] : [{ load, base, row: defined(rows[index], 'one row per plan') }];
  });
  const cells = cases.map(({ load, base, row }) => {
    const { min, max } = gainRange(regions, base.roles, load.roles);
    const predicted = `${times(row.predictedRatio)} (${min.toFixed(2)}–${max.toFixed(2)})`;
    return [row.name, row.use === 'fit' ? 'yes' : 'no', times(row.publishedRatio), predicted];
  });
  return table(['Plan', 'Fitted', 'Published', 'Predicted'], cells);
}

export async function expertsTable(): Promise<string> {
  const rows: Cells[] = [];
  for (const each of expertsCases) rows.push(expertsCells(await compareWithExperts(each)));
  return table(['Protocol', 'Limit', 'Machines used', 'compart', 'Experts', 'As published'], rows);
}

/** The cells of one row of the table `experts`. */
export function expertsCells(row: ExpertsRow): Cells {
  const ratios = [row.ratio, row.experts.ratio, row.published ?? row.experts.ratio];
  return [row.label, row.machines, row.used, ...ratios.map(times)];
}
