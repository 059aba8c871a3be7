/**
 * Optimizes each first draft with no flags, and records its plan for `npm run results`. It needs a
 * build of a clean commit, and takes about 10 minutes. `record-runs.ts` measures a draft's plan.
 *
 *     npx tsx bench/drafts.ts
 */

import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { PlanDocument } from '../src/language/plan/document.ts';
import { startRecording } from './results/data.ts';
import { draftsFolder } from './results/drafts.ts';
import { inEmptyFolder, runOptimize } from './run-optimize.ts';

const folder = fileURLToPath(new URL(`../${draftsFolder}`, import.meta.url));
const record = startRecording('drafts');
for (const name of readdirSync(folder).filter((each) => each.endsWith('.ir'))) {
  const { original, plan } = inEmptyFolder((cwd) =>
    runOptimize<PlanDocument>(cwd, `${folder}/${name}`),
  );
  record({
    Draft: name,
    Machines: `${original.machines}→${plan.machines}`,
    Predicted: Number((plan.predicted.throughput / original.predicted.throughput).toFixed(2)),
  });
}
