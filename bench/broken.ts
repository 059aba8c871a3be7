/**
 * Model-checks each known protocol bug (test/data/programs/broken) against the correct protocol, at
 * the scope given in test/support/broken-scopes.ts. It reports how the bug is caught, and the
 * states, steps and CPU seconds needed.
 *
 *     node --import tsx bench/broken.ts [PROGRAM ..] [--json]
 */

import { modelCheck } from '../src/engine/verify/search/model-check.ts';
import { type BrokenScope, brokenScopes } from '../test/support/broken-scopes.ts';
import { programOf, protocolMutants, shipped } from '../test/support/protocols.ts';
import { headerLines, tableLine } from './markdown-table.ts';

interface Row {
  readonly name: string;
  /** The name of the violated invariant, or else the verdict. */
  readonly caught: string;
  /** The states of all searches, including the delay-bounded one. */
  readonly states: number;
  /** The length of the counterexample. */
  readonly steps: number;
  readonly cpuSeconds: number;
}

const programs = new Map(protocolMutants().map((each) => [each.name, each]));

function measure({ name, scope, commandSets }: BrokenScope): Row {
  const broken = programs.get(name);
  if (broken === undefined) throw new Error(`no broken program is named ${name}`);
  const started = process.cpuUsage();
  const { verdict, report, counterexample } = modelCheck(
    shipped(broken.base),
    programOf(broken.source),
    { scope, functions: {}, commandSets },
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
