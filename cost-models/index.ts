/**
 * The built-in cost models. Every model serves every objective: `--cost` selects what to optimize,
 * and `--model` selects the unit costs. See docs/explanations/scaling.md#the-cost-model.
 */

import { invariant } from '../src/base/assert.ts';
import type { CostModel } from '../src/optimizer/extract/cost-model.ts';
import { costModelOf } from '../src/optimizer/extract/cost-model-file.ts';
import dfir from './dfir.json' with { type: 'json' };
import node from './node.json' with { type: 'json' };
import published from './published.json' with { type: 'json' };

/** The default model, fitted to this project's runtime by `optimize calibrate`. */
export const nodeModel: CostModel = parseBuiltIn(node, 'cost-models/node.json');

/** The model fitted by `optimize calibrate --engine dfir`. */
const dfirModel: CostModel = parseBuiltIn(dfir, 'cost-models/dfir.json');

/** The model fitted to published throughputs by `npm run calibrate`. */
export const publishedModel: CostModel = parseBuiltIn(published, 'cost-models/published.json');

export const costModels: readonly CostModel[] = [nodeModel, dfirModel, publishedModel];

function parseBuiltIn(data: unknown, file: string): CostModel {
  const model = costModelOf(data, file);
  invariant(model.kind === 'ok', `${file} is a valid cost model`);
  return model.value;
}
