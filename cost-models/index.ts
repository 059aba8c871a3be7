/**
 * The built-in cost models. Every model serves every objective: `--cost` selects what to optimize,
 * and `--model` selects the unit costs. See docs/cost-model.md.
 */

import { invariant } from '../src/base/assert.ts';
import type { CostModel } from '../src/extract/cost-model.ts';
import { costModelOf } from '../src/extract/cost-model-file.ts';
import processes from './processes.json' with { type: 'json' };
import throughput from './throughput.json' with { type: 'json' };

/** The default model, fitted to published throughputs by `npm run calibrate`. */
export const throughputModel: CostModel = parseBuiltIn(throughput, 'cost-models/throughput.json');

/**
 * The model fitted to the CPU time of this project's runtime by
 * `bench/cost-model/calibrate-processes.ts`.
 */
export const processesModel: CostModel = parseBuiltIn(processes, 'cost-models/processes.json');

export const costModels: readonly CostModel[] = [throughputModel, processesModel];

function parseBuiltIn(data: unknown, file: string): CostModel {
  const model = costModelOf(data, file);
  invariant(model.kind === 'ok', `${file} is a valid cost model`);
  return model.value;
}
