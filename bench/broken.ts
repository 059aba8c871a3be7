/**
 * The known ways to get the shipped programs wrong (test/data/programs/broken), judged against the programs that they were
 * made of, each at a small scope that has what the mistake takes (test/support/broken-scopes.ts): how each is caught, after
 * how many states, steps and processor seconds. Stops at the first violation. A table, and JSON with `--json`; names
 * select programs.
 */

import { judgeExhaustively } from '../src/verify/search/exhaustive.ts';
import { type BrokenScope, brokenScopes } from '../test/support/broken-scopes.ts';
import { brokenPrograms, programOf, shipped } from '../test/support/protocols.ts';
import { headerLines, tableLine } from './markdown-table.ts';

interface Row {
  readonly name: string;
  /** The invariant that is violated, or the verdict. */
  readonly caught: string;
  /** Of all searches, also of those for invariants alone. */
  readonly states: number;
  /** Of the run that shows it. */
  readonly steps: number;
  readonly cpuSeconds: number;
}

const programs = new Map(brokenPrograms().map((each) => [each.name, each]));

function measure({ name, scope, pools }: BrokenScope): Row {
  const broken = programs.get(name);
  if (broken === undefined) throw new Error(`${name} is kept as a patch`);
  const started = process.cpuUsage();
  const { verdict, report, counterexample } = judgeExhaustively(
    shipped(broken.base),
    programOf(broken.source),
    { scope, functions: {}, pools },
  );
  const used = process.cpuUsage(started);
  const violated = report.invariants.find((each) => each.verdict === 'violated');
  return {
    name,
    caught: violated?.name ?? verdict,
    states: report.states + (report.near?.states ?? 0),
    steps: counterexample?.events.length ?? 0,
    cpuSeconds: (used.user + used.system) / 1e6,
  };
}

function line({ name, caught, states, steps, cpuSeconds }: Row): string {
  return tableLine([name, caught, states, steps, cpuSeconds.toFixed(1)]);
}

const args = process.argv.slice(2);
const named = brokenScopes.filter(({ name }) => args.includes(name));
const isJson = args.includes('--json');
if (!isJson) {
  console.log(headerLines(['broken program', 'caught by', 'states', 'steps', 'CPU s']));
}
const rows = (named.length === 0 ? brokenScopes : named).map((broken) => {
  const row = measure(broken);
  if (!isJson) console.log(line(row));
  return row;
});
if (isJson) console.log(JSON.stringify({ schema: 'compart/broken-bench@2', rows }));
