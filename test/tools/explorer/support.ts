/** Programs and a server for the tests of the explorer. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { compiledPath } from '../../support/compiled.ts';
import { root } from '../../support/files.ts';

/** Text that would run or show as markup if any view pasted it into the page. */
export const attack = '</script><img src=x onerror=alert(1)><!--<script>`"\'&';

/** A small program with a violated invariant, and with `attack` in a comment and in its facts. */
export const hostileProgram: string = `// ${attack}
role client external
role server[2] {
  relation seen(id: int, text: string)
  seen(id, ${JSON.stringify(attack)}) :- ask(_, id)
  persist seen
  told@c(id, ${JSON.stringify(attack)}) :~ ask(c, id)
}
channel ask(c: client, id: int): client -> server
channel told(id: int, text: string): server -> client
invariant silent: told@c(id, text) => text == ""
workload { issue ask(me, id) to server until told(id, _) }
`;

/** `optimize explore` in a process of its own. */
export class Served {
  readonly url: URL;
  readonly child: ChildProcess;

  private constructor(url: URL, child: ChildProcess) {
    this.url = url;
    this.child = child;
  }

  static async start(...argv: readonly string[]): Promise<Served> {
    const command = [compiledPath('src/tools/cli/main.ts'), 'explore', ...argv];
    const child = spawn(process.execPath, command, { stdio: ['ignore', 'pipe', 'ignore'] });
    const [line] = await Promise.race([once(child.stdout, 'data'), once(child, 'exit')]);
    return new Served(new URL(/http\S+/.exec(`${line}`)?.[0] ?? `it ended with ${line}`), child);
  }

  /** Resolves to the exit status. */
  async stop(): Promise<unknown> {
    if (this.child.exitCode !== null) return this.child.exitCode;
    this.child.kill('SIGINT');
    return (await once(this.child, 'exit'))[0];
  }
}

/** A cost model that is never fitted again, so that the plan of voting keeps its roles. */
export const fixedModel: readonly string[] = ['--model', join(root, 'test/data/voting-model.json')];
