/** `optimize explore` without a browser: its files, its data, and its errors. */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { DOMParser } from 'linkedom';
import { beforeAll, expect, test } from 'vitest';
import { at, defined } from '../../../src/base/assert.ts';
import { sum } from '../../../src/base/collections.ts';
import type { ExplorerDocument } from '../../../src/tools/explorer/document.ts';
import { freshFolder, run } from '../cli/support.ts';
import { attack, fixedModel, hostileProgram } from './support.ts';

function dataOf(file: string): ExplorerDocument {
  const [, text = ''] = /id="data">(.*?)<\/script>/.exec(readFileSync(file, 'utf8')) ?? [];
  return JSON.parse(text).document;
}

let saved: ExplorerDocument;

beforeAll(async () => {
  freshFolder();
  writeFileSync('hostile.ir', hostileProgram);
  await run('voting.ir', ...fixedModel, '--out', 'plan.json');
  saved = dataOf(`.compart/runs/${at(readdirSync('.compart/runs'), 0)}/explorer.html`);
});

test('a saved run has a page with its plan, its e-graph and a run', () => {
  expect(saved.plan).toEqual(JSON.parse(readFileSync('plan.json', 'utf8')));
  expect(saved.runs.map(({ document }) => document.verdict)).toEqual(['ok']);
  expect(Object.keys(saved.egraph?.nodes ?? {})).toHaveLength(saved.plan?.search.enodes ?? -1);
});

test('the chosen e-nodes are the cheapest of their classes, and add up to the plan', () => {
  const { nodes, root_eclasses: roots } = defined(saved.egraph, 'an e-graph');
  const costs = roots.map((root) => {
    const members = Object.values(nodes).filter(({ eclass }) => eclass === root);
    const chosen = members.filter((node) => node.chosen).map(({ machines }) => machines ?? 0);
    expect(chosen).toEqual([Math.min(...members.map(({ machines }) => machines ?? Infinity))]);
    return sum(chosen);
  });
  expect(sum(costs)).toBe(saved.plan?.plan.machines);
});

test('the plan, each step and each point of the front have a deployment with its traffic', () => {
  const { plan, trace, frontier } = defined(saved.plan, 'a plan');
  expect(plan.traffic).toEqual([
    { from: 'client', to: 'leader', messages: { req: 1 } },
    { from: 'leaderCollector', to: 'client', messages: { reply: 1 } },
    { from: 'leader', to: 'participant', messages: { ask: 3 } },
    { from: 'participant', to: 'leaderCollector', messages: { vote: 3 } },
  ]);
  for (const { after, deployment } of trace) expect(deployment?.machines).toBe(after.machines);
  for (const { throughput, deployment } of frontier) {
    expect(deployment?.predicted.throughput).toBe(throughput);
  }
});

test('a plan file finds the e-graph of its saved run, and an edit is reported', async () => {
  expect((await run('explore', 'plan.json', '--out', 'page.html')).status).toBe(0);
  expect(dataOf('page.html')).toMatchObject({ egraph: saved.egraph, edit: null });
  const certificate = { ...saved.plan?.certificate, assumptions: ['none'] };
  writeFileSync('edited.json', JSON.stringify({ ...saved.plan, certificate }));
  expect(JSON.parse((await run('explore', 'edited.json', '--json')).out).edit).toMatch(/digest/);
});

test.each([
  [['broken.json'], '{"schema": "compart/plan@1"', /broken.json is not .*JSON/],
  [['broken.json'], '{"schema": "compart/plan@1"}', /broken.json.*`program`/],
  [['plan.json', 'broken.json'], '{"schema": "other"}', /cannot be shown: its schema/],
  [['plan.json', 'broken.json'], '{"schema": "compart/simulation@1"}', /`verdict`/],
])('explore %j refuses %s and writes nothing', async (argv, text, message) => {
  writeFileSync('broken.json', text);
  const { status, err } = await run('explore', ...argv, '--out', 'never.html');
  expect([status, readdirSync('.').includes('never.html')]).toEqual([2, false]);
  expect(err).toMatch(message);
});

test.each([
  ['explore', 'plan.json', '--out', './plan.json'],
  ['sim', 'hostile.ir', '--out', 'hostile.ir'],
  ['verify', 'hostile.ir', '--out', 'hostile.ir'],
  ['optimize', 'hostile.ir', '--out', 'hostile.ir'],
])('%s does not overwrite %s', async (...argv) => {
  expect(await run(...argv)).toMatchObject({
    status: 2,
    err: expect.stringMatching(/is an input|expected a \.svg file/),
  });
});

test.each([
  ['sim', '--commands', '2'],
  ['verify', '--seeds', '0', '--workers', '1'],
])('%s --out draws the violation, with hostile facts as text', async (command, ...flags) => {
  expect((await run(command, 'hostile.ir', ...flags, '--out', 'run.svg')).status).toBe(1);
  const svg = new DOMParser().parseFromString(readFileSync('run.svg', 'utf8'), 'image/svg+xml');
  const texts = (tag: string) => [...svg.querySelectorAll(tag)].map((each) => each.textContent);
  expect(texts('text')).toEqual(
    expect.arrayContaining(['client:0', expect.stringMatching(/^ask\(/)]),
  );
  expect(texts('text').at(-1)).toMatch(/^✕ The invariant silent is violated/);
  expect(texts('title').at(-1)).toContain(JSON.stringify(attack));
  expect(texts('img, script')).toEqual([]);
});
