/**
 * Measures the certificate of the default Paxos plan by mutation.
 *
 *     npx tsx bench/chain-mutants.ts [--count 240] [--seed 0] [SUBJECT ..]
 *
 * A subject is a template, or `text` for the plan's text. Mutants are drawn at random, one subject after
 * another. Those that do not load, or that leave the plan's text as it is, do not count. The proofs
 * are redone for each of the others, and `verify` runs on each that is certified. Its specification has
 * the shipped templates. The exit status is 1 if a certified mutant is unsafe.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Prng } from '../src/base/prng.ts';
import { parameterValues, withParameters } from '../src/language/ir/constant.ts';
import { printProgram } from '../src/language/ir/print/program.ts';
import type { Program } from '../src/language/ir/program.ts';
import type { PlanDocument } from '../src/language/plan/document.ts';
import { createSolver } from '../src/proof/smt/solver.ts';
import {
  checkTextMutant,
  paxosPlan,
  TemplateMutants,
} from '../test/proof/certify/support/chain-mutants.ts';
import { textMutants } from '../test/proof/certify/support/mutate-text.ts';
import { programOf } from '../test/support/protocols.ts';
import { startRecording } from './results/data.ts';
import { inEmptyFolder, main, runOptimize } from './run-optimize.ts';

const templates = ['batched', 'replica', 'sessions', 'handover', 'transfer', 'moved-sessions'];
/** A mutant may tick forever. */
const verifyMsMax = 300_000;

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: { count: { type: 'string', default: '240' }, seed: { type: 'string', default: '0' } },
});
const planText = printProgram(paxosPlan);
const prng = Prng.fromSeed(Number(flags.seed));
const queues = (positionals.length > 0 ? positionals : [...templates, 'text']).map((subject) => {
  const path = new URL(`../protocols/std/${subject}.ir`, import.meta.url);
  const text = subject === 'text' ? planText : readFileSync(path, 'utf8');
  return { subject, mutants: [...prng.shuffle([...textMutants(text)])] };
});

const document = inEmptyFolder((folder) => runOptimize<PlanDocument>(folder, 'paxos.ir'));
const settings = Object.fromEntries(
  parameterValues(programOf({ name: 'plan.ir', text: document.ir })),
);

/** Runs `optimize verify` on the default plan, with the mutant in place of its text. */
function verdictOn(mutant: Program): string {
  return inEmptyFolder((cwd) => {
    const ir = printProgram(withParameters(mutant, settings));
    writeFileSync(join(cwd, 'plan.json'), JSON.stringify({ ...document, ir }));
    const options = { cwd, encoding: 'utf8', maxBuffer: 1 << 28, timeout: verifyMsMax } as const;
    const { stdout, status } = spawnSync(
      process.execPath,
      [main, 'verify', 'plan.json', '--json'],
      options,
    );
    return (stdout === '' ? null : JSON.parse(stdout).verdict) ?? `exit status ${status}`;
  });
}

const solver = createSolver();
const checker = new TemplateMutants(solver);
const record = startRecording('chain mutants');
let count = 0;
while (count < Number(flags.count) && queues.some(({ mutants }) => mutants.length > 0)) {
  for (const { subject, mutants } of queues) {
    for (let mutant = mutants.pop(); mutant !== undefined; mutant = mutants.pop()) {
      const { operator, from, to, text } = mutant;
      const result =
        subject === 'text' ? checkTextMutant(text) : await checker.check(subject, text);
      if (result === null || printProgram(result.plan) === planText) continue;
      const verdict = result.refusal === null ? verdictOn(result.plan) : '';
      record({
        subject,
        operator,
        from,
        to,
        refusedBy: result.refusal?.link ?? '',
        reason: result.refusal?.reason.slice(0, 120) ?? '',
        verdict,
      });
      if (verdict === 'violated') process.exitCode = 1;
      count += 1;
      break;
    }
  }
}
await solver.dispose();
