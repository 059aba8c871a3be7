/**
 * Measures what each rule earns: the share of predicted throughput that a plan loses if the
 * search runs without the rule (ADR 44).
 *
 *     npx tsx bench/ablation.ts [FOLDER...] [--functions FILE.mjs]
 *
 * The default folders are `protocols` and `test/cases`, which take about half an hour. Programs that
 * cannot be optimized, such as those without a workload, are listed on standard error.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { parseArgs } from 'node:util';
import { publishedModel } from '../cost-models/index.ts';
import type { Source } from '../src/base/source.ts';
import type { ExternalFunctions } from '../src/engine/exec/functions.ts';
import {
  type OptimizeOptions,
  optimize,
  type PlanDocument,
  type Rule,
  rules,
} from '../src/index.ts';
import { readFunctions } from '../src/tools/api/external-functions.ts';
import { headerLines, tableLine } from './markdown-table.ts';

/** A rule earns its place if a plan loses more than this share of its throughput without it. */
const lossMin = 0.05;

const settings: Readonly<Record<string, OptimizeOptions>> = {
  default: {},
  published: { model: publishedModel, machinesMax: 20 },
  routed: { routeClients: true, machinesMax: 8 },
};

/** A program with one of the settings, and its plan with all rules. */
interface Baseline {
  readonly title: string;
  readonly source: Source;
  readonly options: OptimizeOptions;
  readonly document: PlanDocument;
}

/** Returns the programs under the folders, the shortest first. */
function programsIn(folders: readonly string[]): readonly Source[] {
  const sources: Source[] = [];
  for (const folder of folders) {
    for (const path of readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort()) {
      const name = join(folder, path);
      if (name.endsWith('.ir')) sources.push({ name, text: readFileSync(name, 'utf8') });
    }
  }
  return sources.sort((a, b) => a.text.length - b.text.length);
}

async function baselinesOf(
  source: Source,
  functions: ExternalFunctions,
): Promise<readonly Baseline[]> {
  // Only replicas need clients that route, and only stale reads allow replicas.
  const hasStaleReads = /\bstale\b/.test(source.text.replace(/\/\/.*/g, ''));
  const baselines: Baseline[] = [];
  for (const [setting, chosen] of Object.entries(settings)) {
    if (setting === 'routed' && !hasStaleReads) continue;
    const title = `\`${basename(source.name)}\`, ${setting}`;
    const options = { ...chosen, functions };
    const result = await optimize(source, options);
    if (result.kind === 'err') console.error(`${title}: ${result.error[0]?.message}`);
    else baselines.push({ title, source, options, document: result.value.document });
  }
  return baselines;
}

/** Removing a rule cannot change a plan that does not use it, so those plans need no second search. */
function mayUse({ trace, search }: PlanDocument, rule: Rule): boolean {
  if (trace.some((step) => step.rule === rule.name)) return true;
  // An equation on clause bodies is no step of its own, but any cut may depend on it.
  return rule.kind === 'equation' && trace.length > 0 && (search.rules[rule.name] ?? 0) > 0;
}

async function lossWithout(rule: Rule, { source, options, document }: Baseline): Promise<number> {
  const others = rules.filter((other) => other !== rule);
  const result = await optimize(source, { ...options, rules: others });
  if (result.kind === 'err') throw new Error(`${source.name} has no plan without ${rule.name}`);
  return 1 - result.value.document.plan.predicted.throughput / document.plan.predicted.throughput;
}

async function rowOf(rule: Rule, baselines: readonly Baseline[]): Promise<string> {
  const users = baselines.filter(({ document }) => mayUse(document, rule));
  const isPublished = rule.cites.length > 0;
  const losses: string[] = [];
  for (const baseline of users) {
    const loss = await lossWithout(rule, baseline);
    if (loss <= lossMin) continue;
    losses.push(`${baseline.title}: ${Math.round(100 * loss)} %`);
    // A published rule stays in any case, so one example is enough.
    if (isPublished) break;
  }
  const published = isPublished ? 'yes' : 'no';
  return tableLine([`\`${rule.name}\``, published, users.length, losses.join('; ') || 'none']);
}

async function functionsIn(file: string | undefined): Promise<ExternalFunctions> {
  if (file === undefined) return {};
  const functions = await readFunctions(file);
  if (functions.kind === 'err') throw new Error(functions.error.message);
  return functions.value;
}

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: { functions: { type: 'string' } },
});
const folders = positionals.length > 0 ? positionals : ['protocols', 'test/cases'];
const functions = await functionsIn(flags.functions);
const baselines: Baseline[] = [];
for (const source of programsIn(folders)) baselines.push(...(await baselinesOf(source, functions)));

console.log(headerLines(['Rule', 'Published', 'Plans that may use it', 'Losses above 5 %']));
for (const rule of rules) console.log(await rowOf(rule, baselines));
