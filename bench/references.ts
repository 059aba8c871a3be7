/**
 * Compares Paxos with references other than its original, and a class with a role, by the method of
 * `optimize bench` (docs/explanations/bench.md).
 *
 *     npx tsx bench/references.ts expansion|groups|unreplicated|class [--rounds 12] [--seconds 3] [--warmup 100]
 */

import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { match } from 'ts-pattern';
import { serviceRules } from '../rules/index.ts';
import { defined } from '../src/base/assert.ts';
import { renderDiagnostics } from '../src/base/diagnostic-text.ts';
import type { Source } from '../src/base/source.ts';
import { type OptimizeOptions, optimize } from '../src/index.ts';
import { designOf } from '../src/language/ir/design.ts';
import type { Program } from '../src/language/ir/program.ts';
import { withCountsOf, withDesign } from '../src/language/syntax/load.ts';
import { type LoadedPlan, loadPlan, specificationOf } from '../src/tools/api/load.ts';
import { readProgramText } from '../src/tools/cli/input/program-text.ts';
import { shippedText } from './shipped.ts';
import { compareSides, programIn, recordComparison } from './side-by-side.ts';

type Side = readonly [name: string, program: Program];
type Pair = readonly [reference: Side, subject: Side];

/** The expansion must not be the slower one, or plans would be measured against a weaker original. */
async function baselineAndExpansion(): Promise<Pair> {
  const baseline = await programIn(fileURLToPath(new URL('baseline/paxos.ir', import.meta.url)));
  return [
    ['baseline', baseline],
    ['expansion', await programIn('paxos.ir')],
  ];
}

/** The reference has the plan's groups and routers, but one slot for each command. */
async function plainGroupsAndPlan(): Promise<Pair> {
  const { document, texts, program } = await paxosPlan({});
  const keys = defined(
    designOf(document.design ?? {}, 'store')?.keys ?? undefined,
    'the plan has groups',
  );
  const plain = withDesign(texts.original, { store: { isBatched: false, hasGroups: true, keys } });
  if (plain.kind === 'err') throw new Error(plain.error);
  return [
    ['plain groups', withCountsOf(program, plain.value)],
    ['plan', program],
  ];
}

/** The reference is the same durable store, with its sessions, in one process. */
async function serverAndOneLog(): Promise<Pair> {
  const plan = await paxosPlan({
    serviceRules: serviceRules.filter(({ name }) => name !== 'partition/groups'),
  });
  return [
    ['unreplicated server', specificationOf(plan)],
    ['plan with one log', plan.program],
  ];
}

/** Both are default plans for `--tolerate 1`, each under its own workload. */
async function roleAndClass(): Promise<Pair> {
  const side = async (name: string): Promise<Side> => {
    const file = fileURLToPath(new URL(`../test/cases/services/${name}`, import.meta.url));
    const text = await readProgramText(file, 'optimize', { tolerate: '1' });
    if (text.kind === 'err') throw new Error(`${name} cannot be read`);
    return [`plan of ${name}`, (await planOf(text.value.source, {})).program];
  };
  return [await side('store.ir'), await side('seats.ts')];
}

function paxosPlan(options: Partial<OptimizeOptions>): Promise<LoadedPlan> {
  return planOf({ name: 'paxos.ir', text: shippedText('paxos') }, options);
}

async function planOf(source: Source, options: Partial<OptimizeOptions>): Promise<LoadedPlan> {
  const result = await optimize(source, options);
  if (result.kind === 'err') throw new Error(renderDiagnostics(result.error, source));
  const plan = loadPlan(result.value.document, 'plan.json');
  if (plan.kind === 'err') throw new Error(`the plan of ${source.name} does not load`);
  return plan.value;
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '12' },
    seconds: { type: 'string', default: '3' },
    // An upper limit. A side ends its warm-up once it has answered enough commands.
    warmup: { type: 'string', default: '100' },
  },
});

const [experiment = ''] = positionals;
const [[reference, before], [subject, after]] = await match(experiment)
  .with('expansion', baselineAndExpansion)
  .with('groups', plainGroupsAndPlan)
  .with('unreplicated', serverAndOneLog)
  .with('class', roleAndClass)
  .otherwise(() => {
    throw new Error('usage: references.ts expansion|groups|unreplicated|class');
  });
const options = { reference: {}, subject: {} };
const comparison = await compareSides(after, options, values, { reference: before });
recordComparison(experiment, { reference, subject }, comparison);
