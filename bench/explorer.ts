/**
 * Measures the explorer in Chromium: the page of Paxos, diagnostics while typing, a plan with 100
 * roles, and a run with over 5,000 steps. `chromium` must be on the PATH.
 *
 *     npm run build && npx tsx bench/explorer.ts
 *
 * Each time lasts from the action until its result is in the page, and includes the driver's delay.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { chromium } from 'playwright-core';
import { median } from '../src/service/measure/statistics.ts';
import { headerLines, tableLine } from './markdown-table.ts';

const cli = fileURLToPath(new URL('../dist/src/tools/cli/main.js', import.meta.url));
const cwd = mkdtempSync(join(tmpdir(), 'compart-explorer-'));
const optimize = (...argv: readonly string[]): Buffer =>
  execFileSync(process.execPath, [cli, ...argv], { cwd, maxBuffer: 1 << 30, stdio: 'pipe' });

/** A tree of 100 roles that passes each request down. The first role also answers it. */
function manyRoles(): string {
  const roles = Array.from({ length: 100 }, (_, at) => {
    const children = [1, 2, 3].map((child) => 3 * at + child).filter((child) => child < 100);
    const sends = children.map((child) => `m${child}@x(c, id) :~ m${at}(c, id), r${child}(x)`);
    const answer = at === 0 || children.length === 0 ? [`a${at}@c(id) :~ m${at}(c, id)`] : [];
    return `role r${at} { ${[...sends, ...answer].join('\n')} }
      channel m${at}(c: client, id: int): ${at === 0 ? 'client' : `r${Math.floor((at - 1) / 3)}`} -> r${at}
      ${answer.length === 0 ? '' : `channel a${at}(id: int): r${at} -> client`}`;
  });
  return `role client external\n${roles.join('\n')}\nworkload { issue m0(me, id) to r0 until a0(id) }`;
}

writeFileSync(join(cwd, 'many.ir'), manyRoles());
optimize('explore', 'many.ir', '--machines', '100', '--out', 'many.html');
optimize('paxos.ir');
optimize('explore', 'latest', '--out', 'paxos.html');
const long = optimize('sim', 'latest', '--commands', '500', '--events', '--json');
writeFileSync(join(cwd, 'long.json'), long);
const steps: number = JSON.parse(`${long}`).run.steps.length;
optimize('explore', 'latest', '--with', 'long.json', '--out', 'long.html');

const executablePath = execFileSync('which', ['chromium'], { encoding: 'utf8' }).trim();
const browser = await chromium.launch({ executablePath });
const server = spawn(process.execPath, [cli, 'explore', 'latest'], { cwd });
try {
  const address = /http\S+/.exec(`${await once(server.stdout, 'data')}`)?.[0] ?? '';
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 }, bypassCSP: true });
  const until = (condition: string) => page.waitForFunction(condition, null, { polling: 'raf' });
  const open = async (file: string, selector: string): Promise<void> => {
    await page.goto('about:blank');
    await page.goto(`${pathToFileURL(cwd).href}/${file}`);
    await page.waitForSelector(selector);
  };
  const time = async (what: string, times: number, action: (round: number) => Promise<unknown>) => {
    const all: number[] = [];
    for (let round = 0; round < times; round++) {
      const began = performance.now();
      await action(round);
      all.push(performance.now() - began);
    }
    console.log(tableLine([what, median(all).toFixed(0), Math.max(...all).toFixed(0)]));
  };
  const megabytes = statSync(join(cwd, 'paxos.html')).size / 1e6;
  console.log(`The page of Paxos has ${megabytes.toFixed(1)} MB.\n`);
  console.log(headerLines(['Action', 'Median, ms', 'Longest, ms']));
  await time('Open the page of Paxos', 5, () => open('paxos.html', '.role'));
  await time('Open a plan with 100 roles', 5, () => open('many.html', '.role'));
  await time('Select one of its roles', 10, async (round) => {
    await page.locator('.role').nth(round).dispatchEvent('click');
    await until(
      `document.querySelector('[aria-label=Role] h2')?.innerText.startsWith('r${round}:')`,
    );
  });
  await time(`Open a run with ${steps} steps`, 5, () => open('long.html#runs', '.sequence'));
  await page.locator('.sequence').focus();
  await time('Jump to its other end', 20, async (round) => {
    await page.keyboard.press(round % 2 === 0 ? 'End' : 'Home');
    await until(`(document.querySelector('[type=range]').value === '0') === ${round % 2 === 1}`);
  });
  await page.goto(`${address}#playground`);
  await page.getByText('no errors').waitFor();
  await page.getByRole('textbox', { name: 'Program' }).press('Control+End');
  await time('Diagnostics after a keystroke in `paxos.ir`', 40, async (round) => {
    await page.keyboard.press(round % 2 === 0 ? 'x' : 'Backspace');
    await until(`(document.querySelector('.problems .good') === null) === ${round % 2 === 0}`);
  });
} finally {
  server.kill();
  await browser.close();
  rmSync(cwd, { recursive: true });
}
