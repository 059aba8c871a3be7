/**
 * A sandbox for real container engines: private network, mount, process and cgroup namespaces,
 * without a route to the outside. It needs root and the programs of `.ci/install-tools`.
 */

import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { root } from '../../../support/files.ts';
import { toolsFolder } from '../../../support/tools.ts';

/** The folder of the scripts that run in a sandbox. */
export const scriptsFolder: string = join(root, 'test/service/cluster/support');

/** This limit only stops a script that hangs. */
const scriptSecondsMax = 600;

export class Sandbox {
  /** The home and working folder of all scripts. It is also visible from outside. */
  readonly folder: string = mkdtempSync(join(tmpdir(), 'compart-sandbox-'));
  readonly #env = {
    HOME: this.folder,
    TOOLS: toolsFolder,
    PATH: `${toolsFolder}/bin:${dirname(process.execPath)}:/usr/sbin:/usr/bin:/sbin:/bin`,
  };
  // In a session of its own, the keeper survives a Ctrl-C of its caller and can clean up.
  readonly #keeper = spawn('bash', [join(scriptsFolder, 'sandbox.sh'), this.folder], {
    env: this.#env,
    detached: true,
  });
  readonly #ended = outputOf(this.#keeper, 'sandbox.sh');

  static async start(): Promise<Sandbox> {
    const sandbox = new Sandbox();
    await Promise.race([once(sandbox.#keeper.stdout, 'data'), sandbox.#ended]);
    return sandbox;
  }

  /** Starts a Bash script in the sandbox. The script stops at its first failing command. */
  spawn(script: string, secondsMax: number = scriptSecondsMax): ChildProcessWithoutNullStreams {
    const namespaces = `/proc/${readFileSync(join(this.folder, 'pid'), 'utf8').trim()}/ns`;
    const enter = [
      ...['net', 'uts', 'ipc', 'cgroup'].map((kind) => `--${kind}=${namespaces}/${kind}`),
      `--mount=${namespaces}/mnt`,
      `--pid=${namespaces}/pid_for_children`,
    ];
    const prelude = 'for each in /sys/fs/cgroup/*/cgroup.procs; do echo $$ >$each; done; cd';
    const shell = ['bash', '--norc', '-eu', '-o', 'pipefail', '-c', `${prelude}\n${script}`];
    return spawn('nsenter', [...enter, 'timeout', `${secondsMax}`, ...shell], { env: this.#env });
  }

  /** Runs a script, and returns its standard output. Throws if it fails. */
  run(script: string): Promise<string> {
    const child = this.spawn(script);
    child.stdin.end();
    return outputOf(child, script);
  }

  /** Ends all processes, and removes the namespaces, the cgroups and the folder. */
  async stop(): Promise<void> {
    this.#keeper.stdin.end();
    await this.#ended;
  }
}

/** Waits for a process, and returns its standard output. Throws with all output if it fails. */
export async function outputOf(
  child: ChildProcessWithoutNullStreams,
  name: string,
): Promise<string> {
  const text = { out: '', err: '' };
  child.stdout.on('data', (data) => {
    text.out += data;
  });
  child.stderr.on('data', (data) => {
    text.err += data;
  });
  const [status] = await once(child, 'close');
  if (status === 0) return text.out;
  throw new Error(`exit status ${status}: ${name}\n${text.out.slice(-4000)}${text.err}`);
}
