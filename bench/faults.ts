/**
 * Mutation testing, fault-injection campaigns and overload measurements for the runtime
 * (docs/explanations/testing.md#fault-injection).
 *
 *     npx tsx bench/faults.ts kill [--json] [NAME..]
 *     npx tsx bench/faults.ts campaign [--json] [--commands N] [--seconds S] [--seed N]
 *       [--clients N] [--only FAULT] [FILE.ir..]
 *     npx tsx bench/faults.ts overload [--json] [--factor N]
 *     npm run build && npx tsx bench/faults.ts robustness [--only overload|outages|idle]
 *       FILE.ir|PLAN.json..
 *
 * - `kill` applies each mutant whose name contains a NAME (by default all) to a copy of the
 *   project, and runs its killing test. A mutant counts as caught only if that test passes without
 *   it.
 * - `campaign` runs each program under faults until N commands are acknowledged or S seconds pass.
 * - `overload` offers N times the peak throughput.
 * - `robustness` compares programs by start-up and idle cost, goodput under overload, and outages.
 */
import { parseArgs } from 'node:util';
import { type Mutant, mutants } from '../test/service/runtime/faults/mutants.ts';
import {
  copyProject,
  runKillingTest,
  type Verdict,
} from '../test/service/runtime/faults/mutation-runner.ts';
import type { Overload } from '../test/service/runtime/faults/overload.ts';
import { type Campaign, campaign } from './faults/campaign.ts';
import { overloads } from './faults/overloads.ts';
import { robustness } from './faults/robustness.ts';
import { headerLines, tableLine } from './markdown-table.ts';

interface Row {
  readonly bug: string;
  readonly file: string;
  readonly verdict: Verdict;
  readonly testFile: string;
  readonly seconds: number;
}

async function kill(names: readonly string[], json: boolean): Promise<boolean> {
  const chosen = mutants.filter(
    ({ name }) => names.length === 0 || names.some((part) => name.includes(part)),
  );
  const copy = copyProject();
  const rows: Row[] = [];
  try {
    const passesUnmutated = new Map<string, boolean>();
    for (const mutant of chosen) {
      const began = performance.now();
      const key = `${mutant.testFile} ${mutant.test}`;
      if (!passesUnmutated.has(key))
        passesUnmutated.set(key, (await runKillingTest(copy, mutant, false)).kind === 'survived');
      const verdict: Verdict = passesUnmutated.get(key)
        ? await runKillingTest(copy, mutant, true)
        : { kind: 'broken', text: 'the test fails without the mutant' };
      const seconds = (performance.now() - began) / 1000;
      const row = {
        bug: mutant.name,
        file: mutant.file,
        verdict,
        testFile: mutant.testFile,
        seconds,
      };
      rows.push(row);
      if (!json) console.log(lineOf(row, mutant));
    }
  } finally {
    copy.remove();
  }
  const caught = rows.filter(({ verdict }) => verdict.kind === 'caught').length;
  if (json) console.log(JSON.stringify({ schema: 'compart/planted@1', caught, rows }, null, 2));
  else console.log(`${caught} of ${rows.length} caught`);
  return caught === rows.length;
}

function lineOf({ verdict, seconds }: Row, { name, testFile }: Mutant): string {
  const file = testFile.replace('test/service/runtime/', '').replace('.test.ts', '');
  let by = 'NOT CAUGHT';
  if (verdict.kind === 'caught') {
    const others = verdict.by.length > 1 ? ` (and ${verdict.by.length - 1} more)` : '';
    by = `${file}: ${verdict.by[0]}${others}`;
  } else if (verdict.kind !== 'survived') by = `BROKEN: ${verdict.text.split('\n')[0]}`;
  return `${name.padEnd(52)} ${seconds.toFixed(0).padStart(4)} s   ${by}`;
}

async function campaigns(files: readonly string[], flags: Flags, json: boolean): Promise<boolean> {
  const results: Campaign[] = [];
  for (const file of files) {
    const { commands, seconds, ...rest } = flags;
    const onLine = json ? () => undefined : (line: string) => console.log(line);
    const result = await campaign({ file, commands, secondsMax: seconds, ...rest, onLine });
    results.push(result);
    if (json) continue;
    const sortedMs = [...result.recoveryMs].sort((a, b) => a - b);
    const quantile = (q: number): string =>
      (sortedMs[Math.min(sortedMs.length - 1, Math.floor(q * sortedMs.length))] ?? 0).toFixed(0);
    console.log(
      `${file}, seed ${result.seed}: ${result.acknowledged} commands in ${result.seconds.toFixed(0)} s`,
    );
    console.log(`  lost ${result.lost}, doubled ${result.doubled}, wrong ${result.wrong.length}`);
    for (const text of result.wrong.slice(0, 10)) console.log(`  ${text.slice(0, 300)}`);
    for (const text of result.failures) console.log(`  failed: ${text}`);
    for (const [name, count] of Object.entries(result.faults)) console.log(`  ${count} x ${name}`);
    console.log(`  frames: ${JSON.stringify(result.network)}`);
    console.log(
      `  recovery after a leader crash: p50 ${quantile(0.5)} ms, p99 ${quantile(0.99)} ms (${sortedMs.length})`,
    );
    const megabytes = (result.residentMax / 2 ** 20).toFixed(0);
    console.log(
      `  ${result.restarts} restarts, ${result.retried} retries, at most ${megabytes} MB per process`,
    );
  }
  if (json) console.log(JSON.stringify({ schema: 'compart/campaign@1', results }, null, 2));
  return results.every(({ wrong, failures }) => wrong.length === 0 && failures.length === 0);
}

async function reportOverload(factor: number, json: boolean): Promise<void> {
  const results = await overloads(factor);
  if (json) console.log(JSON.stringify({ schema: 'compart/overload@1', factor, results }, null, 2));
  else for (const each of results) console.log(overloadLine(each));
}

function overloadLine({
  file,
  peak,
  goodput,
  offered,
  residentMax,
}: Overload & { file: string }): string {
  const ratio = (a: number, b: number): string => (a / Math.max(b, 1e-9)).toFixed(2);
  return [
    file,
    `peak ${peak.perSecond.toFixed(0)}/s`,
    `offered ${offered.toFixed(0)}/s`,
    `answered ${goodput.perSecond.toFixed(0)}/s (${ratio(goodput.perSecond, peak.perSecond)} of the peak`,
    `per CPU second ${ratio(goodput.perCpuSecond, peak.perCpuSecond)})`,
    `at most ${(residentMax / 2 ** 20).toFixed(0)} MB per process`,
  ].join(', ');
}

async function reportRobustness(files: readonly string[], only: string): Promise<void> {
  const columns: ReadonlyMap<string, string>[] = [];
  for (const file of files) columns.push(await robustness(file, only));
  const labels = new Set(columns.toReversed().flatMap((column) => [...column.keys()]));
  const rows = [...labels].map((label) => [label, ...columns.map((each) => each.get(label) ?? '')]);
  console.log([headerLines(['', ...files]), ...rows.map(tableLine)].join('\n'));
}

interface Flags {
  readonly commands: number;
  readonly seconds: number;
  readonly seed: number;
  readonly clients: number;
  readonly only: string;
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    json: { type: 'boolean', default: false },
    commands: { type: 'string', default: '1000000' },
    seconds: { type: 'string', default: '600' },
    seed: { type: 'string', default: '1' },
    clients: { type: 'string', default: '300' },
    only: { type: 'string', default: '' },
    factor: { type: 'string', default: '10' },
  },
});
const [command, ...names] = positionals;
if (command === 'kill') process.exitCode = (await kill(names, values.json)) ? 0 : 1;
else if (command === 'campaign') {
  const files = names.length > 0 ? names : ['protocols/paxos.ir'];
  const flags: Flags = {
    commands: Number(values.commands),
    seconds: Number(values.seconds),
    seed: Number(values.seed),
    clients: Number(values.clients),
    only: values.only,
  };
  process.exitCode = (await campaigns(files, flags, values.json)) ? 0 : 1;
} else if (command === 'overload') await reportOverload(Number(values.factor), values.json);
else if (command === 'robustness') await reportRobustness(names, values.only);
else {
  console.error('usage: npx tsx bench/faults.ts kill|campaign|overload|robustness [ARGUMENT..]');
  process.exitCode = 2;
}
