/** Loads and optimizes the shipped protocols for benchmarks and tests. */

import { readFileSync } from 'node:fs';
import { publishedModel } from '../cost-models/index.ts';
import { renderDiagnostics } from '../src/base/diagnostic-text.ts';
import { defaultRules, type Optimized, type OptimizeOptions, optimize } from '../src/index.ts';

/** A protocol and the settings to optimize it with. */
export interface Case {
  /** The name of a file in `protocols/`, without its extension. */
  readonly name: string;
  /** The most machines that the plan may use. */
  readonly machines: number;
  /** Overrides parameters of the program. */
  readonly set?: Readonly<Record<string, number>>;
}

/** Returns the text of the shipped protocol with this name. */
export function shippedText(name: string): string {
  return readFileSync(new URL(`../protocols/${name}.ir`, import.meta.url), 'utf8');
}

/** Optimizes `text` for throughput under the published cost model. Throws if that fails. */
export async function optimizeText(
  { name, machines, set = {} }: Case,
  text: string,
  onProgress: OptimizeOptions['onProgress'] = () => {},
  rules: OptimizeOptions['rules'] = defaultRules,
): Promise<Optimized> {
  const source = { name: `${name}.ir`, text };
  const options = { set, rules, model: publishedModel, machinesMax: machines, onProgress };
  const result = await optimize(source, options);
  if (result.kind === 'err') throw new Error(renderDiagnostics(result.error, source));
  return result.value;
}
