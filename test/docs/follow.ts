/** Executes a document as a reader would, in one shell. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, onTestFinished } from 'vitest';
import { compiledPath } from '../support/compiled.ts';
import { root } from '../support/files.ts';
import { mutated } from '../support/log-mutants.ts';
import { type CodeBlock, codeBlocks, missingLines, shownCommands } from '../support/markdown.ts';
import { freePort } from '../support/ports.ts';
import { freshFolder } from '../tools/cli/support.ts';

/**
 * Follows a document from top to bottom, in a folder that has only `protocols`. Returns the first
 * argument of each `npx optimize`.
 *
 * The commands of a block `console` must print the shown lines and succeed. Those of a block
 * `console exit=N` must end with status N. Other blocks may edit files.
 */
export async function follow(path: string): Promise<readonly string[]> {
  freshFolder();
  symlinkSync(join(root, 'protocols'), 'protocols');
  const execute = startShell();
  const optimize = `'${process.execPath}' '${compiledPath('src/tools/cli/main.ts')}'`;
  const port = `${await freePort()}`;
  const commands: string[] = [];
  for (const block of codeBlocks(path)) {
    const [language, exit = 'exit=0'] = block.info;
    if (language !== 'console') {
      editFile(block);
      continue;
    }
    for (const { command, argv, lines } of shownCommands(block)) {
      const local = command.replaceAll('8080', port).replaceAll('npx optimize', optimize);
      const { status, output } = await execute(local);
      const context = `${command}\n${output}`;
      expect(`exit=${status}`, context).toBe(exit);
      expect.soft(missingLines(lines, output), context).toEqual([]);
      commands.push(...argv.slice(0, 1));
    }
  }
  return commands;
}

/** A block such as `ir FILE` writes that file, `append` extends it, and `diff` replaces one line. */
function editFile({ info: [language = '', name, mode], text }: CodeBlock): void {
  if (name === undefined) return;
  if (language === 'diff') {
    const [from = '', to = ''] = text.split('\n').map((line) => line.slice(1));
    writeFileSync(name, mutated({ name, text: readFileSync(name, 'utf8') }, [[from, to]]).text);
  } else if (mode === 'append') appendFileSync(name, `\n${text}`);
  else if (['ir', 'ts', 'js'].includes(language)) writeFileSync(name, text);
}

/** Returns a function that runs one command. The shell and its jobs end with the test. */
function startShell(): (command: string) => Promise<{ status: number; output: string }> {
  const shell = spawn('bash', { detached: true, stdio: ['pipe', 'pipe', 'inherit'] });
  const closed = once(shell, 'close');
  const lines = createInterface(shell.stdout)[Symbol.asyncIterator]();
  // The shell leads its own process group. It stops that group even if the test's process dies.
  shell.stdin.write(`trap 'trap "" TERM; kill 0; wait' EXIT\n`);
  onTestFinished(async () => {
    shell.kill();
    await closed;
  });
  const marker = 'the command ended with ';
  return async (command) => {
    shell.stdin.write(`{ ${command}\n} < /dev/null 2>&1; printf '\\n${marker}%d\\n' $?\n`);
    let output = '';
    for (let line = await lines.next(); !line.done; line = await lines.next()) {
      if (line.value.startsWith(marker))
        return { status: Number(line.value.slice(marker.length)), output };
      output += `${line.value}\n`;
    }
    throw new Error(`the shell exited during: ${command}\n${output}`);
  };
}
