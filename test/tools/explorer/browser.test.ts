/**
 * Drives every view in Chromium. A test fails on a console error, a request to the network, a
 * dialog, overlapping labels, or a violation of the accessibility rules of axe.
 */

import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import axe from 'axe-core';
import { type Browser, chromium, type Locator, type Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { root } from '../../support/files.ts';
import { integration } from '../../support/tiers.ts';
import { freshFolder, runProcess } from '../cli/support.ts';
import { attack, fixedModel, hostileProgram, Served } from './support.ts';

/** Playwright waits for a condition this long. The limit only ends a test that hangs. */
const timeout = 180_000;

let browser: Browser;
let page: Page;
const problems: string[] = [];

async function open(address: string, colorScheme: 'light' | 'dark' = 'light'): Promise<void> {
  page = await browser.newPage({ viewport: { width: 1440, height: 900 }, colorScheme });
  page.setDefaultTimeout(timeout);
  const url = address.startsWith('http') ? address : pathToFileURL(resolve(address)).href;
  page.on('console', (each) => each.type() === 'error' && problems.push(each.text()));
  page.on('pageerror', (error) => problems.push(`${error}`));
  page.on('dialog', (dialog) => problems.push(`a dialog: ${dialog.message()}`));
  page.on('request', (request) => {
    const isOwn = request.url() === url || request.url().startsWith(`${new URL(url).origin}/`);
    if (!isOwn) problems.push(`a request for ${request.url()}`);
  });
  await page.goto(url);
}

async function show(view: string): Promise<void> {
  const link = page.getByRole('navigation').getByRole('link', { name: view });
  await link.click();
  await link.and(page.locator('[aria-current=page]')).waitFor();
}

const button = (name: string | RegExp): Locator => page.getByRole('button', { name });
const region = (name: string): Locator => page.getByRole('region', { name, exact: true });
const see = (text: string | RegExp, within = page.locator('main')): Promise<void> =>
  within.getByText(text).first().waitFor();

/** Lists the deployments that need scrolling, and the labels that reach beyond their charts. */
const clipped = `[
  ...[...document.querySelectorAll('figure .viewport')].filter((each) => each.scrollWidth > each.clientWidth + 1 || each.scrollHeight > each.clientHeight + 1).map((each) => each.ariaLabel),
  ...[...document.querySelectorAll('.chart text')].filter((each) => each.getBoundingClientRect().left < each.ownerSVGElement.getBoundingClientRect().left - 1).map((each) => each.textContent),
]`;

/** Lists the boxes and labels of diagrams that overlap, and the lines of boxes that are cut off. */
const overlaps = `[...document.querySelectorAll('.canvas, .chart')].flatMap((canvas) => {
  const all = [...canvas.querySelectorAll('.node, text')].filter((each) => each.textContent);
  const boxes = all.map((each) => each.getBoundingClientRect());
  const meet = (a, b) => a.left + 2 < b.right && b.left + 2 < a.right && a.top + 3 < b.bottom && b.top + 3 < a.bottom;
  const cut = [...canvas.querySelectorAll('.role .line, .role b')].filter((each) => each.scrollWidth > each.clientWidth + 1);
  return [
    ...cut.map((each) => each.textContent + ' is cut off'),
    ...all.flatMap((a, i) => all.filter((_, j) => j < i && meet(boxes[i], boxes[j])).map((b) => a.textContent + ' overlaps ' + b.textContent)),
  ];
})`;

async function expectReadable(): Promise<void> {
  expect(await page.getByText('data is damaged').count()).toBe(0);
  expect(await page.evaluate(overlaps)).toEqual([]);
  await expect.poll(() => page.evaluate(clipped), { timeout }).toEqual([]);
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate<axe.AxeResults>('axe.run()');
  const found = violations.map(({ id, nodes }) => `${id}: ${nodes[0]?.html.slice(0, 200)}`);
  expect(found).toEqual([]);
}

async function cli(...argv: readonly string[]): Promise<string> {
  const { status, out, err } = await runProcess(argv);
  expect(status, err).toBeLessThan(2);
  return out;
}

const views = [
  'Plan',
  'Trace',
  'Blocked rewrites',
  'Trade-offs',
  'E-graph',
  'Runs',
  'Why',
  'Benchmark',
];

describe('in Chromium', integration, () => {
  beforeAll(async () => {
    freshFolder();
    const executablePath = execFileSync('which', ['chromium'], { encoding: 'utf8' }).trim();
    browser = await chromium.launch({ executablePath });
    await cli('voting.ir', ...fixedModel, '--out', 'voting.json');
    // A recorded output of `bench`, so that the charts are the same in every run.
    const bench = JSON.parse(readFileSync(join(root, 'test/data/voting-bench.json'), 'utf8'));
    const plan = JSON.parse(readFileSync('voting.json', 'utf8')).certificate.digest;
    const folder = '.compart/bench/20261226T000000Z-voting-1';
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'bench.json'), JSON.stringify({ ...bench, plan }));
    await cli('explore', 'latest', '--out', 'voting.html');
    // Paxos is split into components here. Raft has batches and groups.
    const split = ['--model', 'published', '--no-partition', '--machines', '18'];
    await Promise.all([
      cli('explore', 'paxos.ir', ...split, '--out', 'paxos.html'),
      cli('explore', 'raft.ir', '--machines', '8', '--out', 'raft.html'),
    ]);
  }, 900_000);

  afterEach(async () => {
    await page.close();
    expect(problems.splice(0)).toEqual([]);
  });

  afterAll(() => browser.close());

  test.each([
    ['paxos', 'light'],
    ['raft', 'light'],
    ['voting', 'light'],
    ['voting', 'dark'],
  ] as const)('every view of %s is readable in the %s scheme', async (name, scheme) => {
    await open(`${name}.html`, scheme);
    for (const view of views) {
      await show(view);
      await expectReadable();
    }
    await show('Plan');
    await region('Original')
      .getByRole('button', { name: /bottleneck/ })
      .click();
    await region('Dataflow').waitFor();
    await expectReadable();
  });

  test('the check of readability can fail', async () => {
    await open('voting.html');
    await region('Plan').waitFor();
    const restyle = (css: string) => page.addStyleTag({ content: css });
    await restyle('h1 { color: #ddd }');
    await expect(expectReadable()).rejects.toThrow();
    await restyle('figure .viewport { height: 50px }');
    expect(await page.evaluate(clipped)).toEqual(['Original', 'Plan']);
    await restyle('.node { left: 0 !important; top: 0 !important }');
    expect(await page.evaluate(overlaps)).not.toEqual([]);
  });

  test('the plan shows what changed, and a role leads to its source', async () => {
    await open('voting.html');
    await see(/original is limited by leader.*spreads the work of leader/);
    await region('Plan')
      .getByRole('button', { name: /leaderCollector.*new.*4 partitions by id/ })
      .click();
    await see('vote', region('Dataflow').locator('.stream.events'));
    await region('Dataflow').getByRole('button', { name: 'tally' }).click();
    await expect.poll(() => region('Clauses').locator('.related').count()).toBe(2);
    await region('Clauses').getByRole('link').first().click();
    await see(/^\s*tally\(count<src>/, page.locator('.source .current'));
  });

  test('the summary of a plan names its batches and groups', async () => {
    await open('raft.html');
    await see(/batches the commands of store, partitions store into 2 groups, and lets \d+ nodes/);
  });

  test.each([1280, 700])('a wide plan is whole in a window of %i pixels', async (width) => {
    await open('paxos.html');
    await page.setViewportSize({ width, height: 600 });
    for (const view of ['Plan', 'Trace', 'Trade-offs']) {
      await show(view);
      await page.keyboard.press('ArrowRight');
      await expectReadable();
    }
  });

  test('no kind of stream has the hue of the load', async () => {
    await open('voting.html');
    await page.evaluate('location.hash = "plan/original/leader"');
    await region('Dataflow').waitFor();
    // Orange, and any lighter shade of it, has clearly more red than green, and more green than blue.
    const orange = (selector: string) =>
      page.evaluate(`[...document.querySelectorAll('${selector}')].filter((each) => {
        const [r, g, b] = getComputedStyle(each).backgroundColor.match(/[\\d.]+/g).map(Number);
        return r > 1.06 * g && g > b;
      }).length`);
    expect([await orange('.role.bottleneck:has(.limit)'), await orange('.stream')]).toEqual([2, 0]);
  });

  test('an axis of few machines has each number once', async () => {
    await cli('explore', 'kvs.ir', '--out', 'small.html');
    await open('small.html');
    await show('Trade-offs');
    await see('machines', page.locator('.chart'));
    const labels = await page.locator('.chart text').allTextContents();
    expect(labels.filter((text) => /^[1-9]$/.test(text))).toEqual(['1', '2', '3']);
  });

  test('the designs of a replicated role are described in words', async () => {
    await open('raft.html');
    await show('E-graph');
    await button(/^✓ partitioned gives each partition .* by cell\(k\), put\(k\)/).waitFor();
    await button(/^✓ batched orders the commands/).waitFor();
    await button(/^direct too slow up to .* limited by store/).waitFor();
    expect(await region('E-graph').innerText()).not.toMatch(/[{"]/);
    await show('Trace');
    await see(/^This step orders the commands of store in batches/);
    await see(/^Batch size: \d+ commands at store/, region('Predicted costs'));
    const changes = region('Changes');
    await see(/^sent to batcher instead of store: put/, changes);
    expect(await changes.textContent()).not.toMatch(/:[-+~]/);
    await changes.getByRole('checkbox').check();
    await see('client -> batcher', changes);
    await see('unpacked', changes);
    await region('After step 1').locator('text').getByText(/^done/).first().waitFor();
  });

  test('the keyboard steps through the trace, and plumbing is folded at first', async () => {
    await open('paxos.html');
    await show('Trace');
    await button(/Step 2/).press('Enter');
    await region('After step 2').waitFor();
    await page.keyboard.press('ArrowRight');
    await see(/moves the work behind out from proposer to the new role proposerCollector/);
    await see('proposerCollector', region('After step 3'));
    await see('certified for runs of any length', region('Certificate'));
    await expectReadable();
    const changes = region('Changes');
    await see(/^moved from proposer to proposerCollector: .*\.ir:\d+/, changes);
    expect(await changes.textContent()).not.toContain('channel proposerLock');
    await changes.getByRole('checkbox').press('Space');
    await see('channel proposerLock', changes);
    await button(/Step 4/).press('Enter');
    await see('on 18 machines', page.locator('figcaption'));
    await page.reload();
    await region('After step 4').waitFor();
  });

  test('a blocked rewrite is drawn on the source, with its edit', async () => {
    const source = JSON.parse(readFileSync('voting.json', 'utf8')).program.text;
    writeFileSync('ordered.ir', source.replace('participant -> leader', '$& ordered'));
    await cli('explore', 'ordered.ir', '--out', 'ordered.html');
    await open('ordered.html');
    await show('Blocked rewrites');
    await region('Obstacles')
      .getByRole('link', { name: /the edit below/ })
      .first()
      .click();
    await see('ordered', page.locator('.current mark'));
    await see('ordered', page.locator('.current .remark del'));
    await expectReadable();
  });

  test('a plan that misses its target has the verdict of the command line', async () => {
    writeFileSync('unfit.json', await cli('voting.ir', '--machines=4', '--target=900k', '--json'));
    await cli('explore', 'unfit.json', '--out', 'unfit.html');
    await open('unfit.html');
    await see('no plan reaches 900 k/s on 4 machines', page.locator('h1'));
  });

  test('a point of the front shows its plan', async () => {
    await open('voting.html');
    await show('Trade-offs');
    await page.locator('.points circle').last().click();
    await see(/This plan is not certified.*passed over/);
    const [, target = ''] = /--target (\d+)/.exec(await page.locator('main').innerText()) ?? [];
    expect(await cli('voting.ir', ...fixedModel, '--target', target, '--no-save')).toContain(
      'on 10 machines',
    );
    await see(/6 partitions by id/, region('Alternative'));
    await button('4 machines').press('Enter');
    await region('Original').waitFor();
  });

  test('the e-graph expands from the chosen e-nodes down to a clause', async () => {
    await open('voting.html');
    await show('E-graph');
    await button(/✓ decouple\/mutually-independent 5 machines/).waitFor();
    await button(/^alone too slow/)
      .first()
      .waitFor();
    await button(/✓ leader, 1 clause/).click();
    await button(/✓ ask@p/).press('Enter');
    await button(/✓ join/).waitFor();
    await expectReadable();
  });

  test('a run is stepped through with the state of each process, and faults are marked', async () => {
    await open('voting.html');
    await show('Runs');
    const [diagram, step] = [page.getByRole('region', { name: /Sequence/ }), region('Step')];
    await see(/client:\d receives reply/, step);
    expect(await diagram.locator('.cause').count()).toBe(3);
    await diagram.press('Home');
    while ((await step.locator('.added').count()) === 0) await diagram.press('ArrowDown');
    await see(/leaderCollector\S* receives vote/, step);
    await see(/^votes\(participant/, step.locator('.added'));
    await diagram.press('End');
    await see(/client:\d receives reply/, step);
    await page.getByLabel('Run', { exact: false }).first().selectOption('The plan, with faults');
    await diagram.press('Home');
    await see(/✕/, diagram);
  });

  test('the benchmark puts predicted beside measured loads', async () => {
    await open('voting.html');
    await page.getByRole('link', { name: /Measured/ }).click();
    await see(/The plan of voting serves/);
    await region('Load')
      .getByRole('row', { name: /plan: leaderCollector [\d.]+ µs [\d.]+ µs/ })
      .waitFor();
    expect(await page.locator('.chart svg').count()).toBe(2);
  });

  test('hostile text in a program, a plan and a counterexample stays text', async () => {
    writeFileSync('hostile.ir', hostileProgram);
    writeFileSync('verdict.json', await cli('verify', 'hostile.ir', '--json'));
    // Every free text of the plan gets the attack. Names must agree with the program, but not here.
    const free = /^(summary|reason|suggestion|claim|rule|model|bottleneck|from|to|name|origin)$/;
    const plan = JSON.parse(readFileSync('voting.json', 'utf8'));
    const poison = (value: unknown) =>
      JSON.parse(JSON.stringify(value), (key, each) =>
        free.test(key) ? `${each}${attack}` : each,
      );
    const trace = plan.trace.map((step: object) => ({ ...poison(step), ir: plan.ir }));
    const [blocked, frontier] = [poison(plan.blocked), poison(plan.frontier)];
    const program = { ...plan.program, name: '<img src=x onerror=alert(1)>' };
    writeFileSync('hostile.json', JSON.stringify({ ...plan, trace, blocked, frontier, program }));
    await cli('explore', 'hostile.json', 'verdict.json', '--out', 'hostile.html');
    await open('hostile.html');
    await see(/does not match its certificate/, page.locator('header'));
    for (const view of views) {
      await show(view);
      expect(await page.locator('#page :is(img, script)').count(), view).toBe(0);
      expect(await page.getByText('data is damaged').count(), view).toBe(0);
    }
    await show('Runs');
    await see(/The invariant silent is violated/);
    await see('onerror=alert(1)', region('Step'));
  });

  test.each([
    ['all of its data', '{"document":', '{"document"'],
    ['one field', '"frontier":[', '"frontier":[null,'],
  ])('a page with damage to %s says so', async (_, from, to) => {
    writeFileSync('damaged.html', readFileSync('voting.html', 'utf8').replace(from, to));
    await open('damaged.html');
    await page.evaluate('location.hash = "trade-offs"');
    await page.getByText(/its data is damaged/).waitFor();
  });

  test('the Why view explains sample facts offline, and any fact when it is served', async () => {
    const missing = await cli('sim', 'voting.ir', '--why-not', 'reply(900, _)', '--json');
    writeFileSync('missing.json', missing);
    await cli('explore', 'voting.json', 'missing.json', '--out', 'why.html');
    await open('why.html');
    await show('Why');
    await see('no client sent it', region('Explanation'));
    await page.getByRole('combobox').selectOption('The plan, with faults');
    await see(/sent it at .* but/, region('Explanation'));
    await expectReadable();
    const served = await Served.start('voting.json');
    try {
      await open(served.url.href);
      await show('Runs');
      await page.getByRole('combobox').selectOption('The original, without faults');
      await page.locator('a[href^="#why/2/"]').click();
      await button(/Why reply\(.*@client/).waitFor();
      const answer = region('Explanation');
      await page.getByLabel('Show clauses').check();
      await see(
        'reply@c(id, x) :~ done(c, id, x)',
        answer.getByRole('row', { name: 'voting.ir:22' }),
      );
      await page.getByLabel('Fact').fill('replie(1, _)');
      await page.keyboard.press('Enter');
      await see('did you mean `reply`?', page.getByRole('alert'));
      await page.getByLabel('Fact').fill('tally(4, _, 1)');
      await button('Why not?').click();
      await see('the aggregate was 3', answer);
      await expectReadable();
    } finally {
      await served.stop();
    }
    await open('paxos.html');
    await show('Why');
    await button(/^Unfold/)
      .last()
      .click();
    const reply = region('Explanation').getByRole('row', { name: /\b(done|value)@/ });
    await reply.waitFor({ state: 'detached' });
    await button('Back').click();
    await reply.waitFor();
  });

  test('the playground checks while typing, runs jobs, and cancels one', async () => {
    const served = await Served.start('voting.json');
    try {
      await open(served.url.href);
      await show('Playground');
      const [editor, job] = [page.getByRole('textbox', { name: 'Program' }), region('Job')];
      await see('no errors', region('Diagnostics'));
      await editor.press('Control+End');
      await page.keyboard.type('invariant never: replie@c(id, x) => id < 0');
      await see(/replie.*reply/, region('Diagnostics'));
      await page.locator('.cm-lintRange-error').waitFor();
      expect(await button('Optimize').isDisabled()).toBe(true);
      await expectReadable();
      await page.keyboard.press('Shift+Home');
      await page.keyboard.type('invariant never: reply@c(id, x) => id < 0');
      await button('Verify').click();
      await see(/invariant never is violated/, job);
      await job.getByRole('link').click();
      await see(/reply\(/, region('Step'));

      await show('Playground');
      await page.getByLabel('Protocol').selectOption('paxos.ir');
      await see('replicated by Multi-Paxos', editor);
      await button('Verify').click();
      await see(/random runs/, job);
      await button('Cancel').click();
      await see('Cancelled', job);

      await page.getByLabel('Protocol').selectOption('2pc.ir');
      await page.getByLabel('Machines').fill('6');
      await page.getByLabel('Parameters').fill('participants=2');
      await button('Optimize').click();
      await see(/predicted throughput on/, job);
      await page.getByRole('heading', { name: /^2pc: .* on [456] machines \(was 3\)/ }).waitFor();
      await page.getByLabel('Simulate and verify').selectOption('its plan');
      await button('Simulate').click();
      await see(/10 of 10 commands answered/, job);
      await expectReadable();
    } finally {
      await served.stop();
    }
  });
});
