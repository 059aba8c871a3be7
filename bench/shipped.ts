/** Loads and optimizes the shipped protocols for benchmarks and tests. */

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { publishedModel } from '../cost-models/index.ts';
import { partitionBuckets } from '../rules/partition/buckets/rule.ts';
import { renderDiagnostics } from '../src/base/diagnostic-text.ts';
import type { Source } from '../src/base/source.ts';
import { rules as allRules, type Optimized, type OptimizeOptions, optimize } from '../src/index.ts';
import { linkImports } from '../src/language/syntax/link.ts';
import { importsBeside } from '../src/tools/api/import-files.ts';

/** A protocol and the settings to optimize it with. */
export interface Case {
  /** The name of a file in `protocols/`, without its extension. */
  readonly name: string;
  /** The most machines that the plan may use. */
  readonly machines: number;
  /** Overrides parameters of the program. */
  readonly set?: Readonly<Record<string, number>>;
  /** True if a replicated role keeps its one log, with buckets and without batches. */
  readonly keepsLog?: boolean;
}

/** Reads a program with the files that it imports. Throws if one is missing. */
export function readSource(file: string): Source {
  const source = { name: file, text: readFileSync(file, 'utf8') };
  const linked = linkImports(source, importsBeside(file));
  if (linked.kind === 'err') throw new Error(renderDiagnostics(linked.error, source));
  return linked.value;
}

/** Returns the linked text of the shipped protocol with this name. */
export function shippedText(name: string): string {
  return readSource(fileURLToPath(new URL(`../protocols/${name}.ir`, import.meta.url))).text;
}

/**
 * Returns the linked text of the frozen baseline: Multi-Paxos and its store as one flat program.
 * It never changes, so it also serves the tests that need a large program with stable names.
 */
export function baselineText(): string {
  return readSource(fileURLToPath(new URL('baseline/paxos.ir', import.meta.url))).text;
}

/** Optimizes `text` for throughput under the published cost model. Throws if that fails. */
export async function optimizeText(
  { name, machines, set = {}, keepsLog = false }: Case,
  text: string,
  onProgress: OptimizeOptions['onProgress'] = () => {},
  rules: OptimizeOptions['rules'] = allRules,
): Promise<Optimized> {
  const source = { name: `${name}.ir`, text };
  const options = { set, rules, model: publishedModel, machinesMax: machines, onProgress };
  const design = keepsLog && { serviceRules: [partitionBuckets] };
  const result = await optimize(source, { ...options, ...design });
  if (result.kind === 'err') throw new Error(renderDiagnostics(result.error, source));
  return result.value;
}
