/**
 * Attacks the certificate checker with edited plans and random programs
 * (docs/explanations/testing.md#fuzzing). It prints each failure, and then exits with status 1.
 *
 *     node --import tsx bench/certify.ts [RULE ..] [--edits N] [--programs N] [--survivors]
 *
 * By default it checks all edits and 100 programs per rule, which takes hours.
 */
import { parseArgs } from 'node:util';
import { printProgram } from '../src/language/ir/print/program.ts';
import { createSolver } from '../src/proof/smt/solver.ts';
import { checkEdits } from '../test/proof/certify/support/edits.ts';
import { type FuzzedStep, fuzzSteps } from '../test/proof/certify/support/fuzz.ts';
import { steppingRules } from '../test/proof/certify/support/steps.ts';
import { headerLines, tableLine } from './markdown-table.ts';

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    edits: { type: 'string', default: 'Infinity' },
    programs: { type: 'string', default: '100' },
    survivors: { type: 'boolean', default: false },
  },
});

function fail(what: string, text: string): void {
  console.error(`\n${what}\n${text}`);
  process.exitCode = 1;
}

function counts(found: readonly { readonly status: string }[]): readonly number[] {
  return [found.length, found.filter(({ status }) => status === 'certified').length];
}

const solver = createSolver({ workersMax: 1 });
console.log(headerLines(['rule', 'edits', 'certified', 'random steps', 'certified']));
for (const rule of steppingRules) {
  if (positionals.length > 0 && !positionals.includes(rule.name)) continue;
  const edits = await checkEdits(rule, solver, Number(flags.edits));
  for (const { kind, text, status, difference } of edits) {
    if (difference !== null) fail(`${rule.name}, ${kind}: ${difference}`, text);
    else if (flags.survivors && status === 'certified') console.error(`\n// ${kind}\n${text}`);
  }
  const steps: FuzzedStep[] = [];
  for (let seed = 0; seed < Number(flags.programs); seed++) {
    steps.push(...(await fuzzSteps(rule, seed, solver)));
  }
  for (const { before, failure } of steps) {
    if (failure !== null) fail(`${rule.name}: ${failure}`, printProgram(before));
  }
  console.log(tableLine([rule.name, ...counts(edits), ...counts(steps)]));
}
await solver.dispose();
