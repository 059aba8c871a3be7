/** Starts commands that keep running, such as `run` and `gateway`, as child processes. */

import { spawn } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { resolve as resolvePath } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { onTestFinished } from 'vitest';
import { compiledPath } from '../../support/compiled.ts';
import { freePort } from '../../support/ports.ts';

export interface Running {
  /** Standard output and standard error so far. */
  readonly output: () => string;
  /** Sends SIGTERM or this signal, and resolves to the exit status. */
  readonly stop: (signal?: NodeJS.Signals) => Promise<number | null>;
}

/** Resolves once the output matches `started`. The command is stopped when the test ends. */
export function start(
  argv: readonly string[],
  started: RegExp,
  token: string = '',
  env: NodeJS.ProcessEnv = {},
): Promise<Running> {
  const child = spawn(process.execPath, [compiledPath('src/tools/cli/main.ts'), ...argv], {
    env: { ...process.env, ...env, COMPART_TOKEN: token },
  });
  const exited = new Promise<number | null>((resolve) => child.on('close', resolve));
  const stop = (signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> => {
    child.kill(signal);
    return exited;
  };
  onTestFinished(async () => void (await stop()));
  let text = '';
  return new Promise((resolve, reject) => {
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (chunk) => {
        text += chunk;
        if (started.test(text)) resolve({ output: () => text, stop });
      });
    }
    void exited.then((status) => reject(new Error(`exit status ${status}: ${text}`)));
  });
}

export const deploymentToken: string = 'a'.repeat(64);

/** Resolves with the status and the fields of the response. */
type Post = (
  channel: string,
  input: object,
  headers?: Readonly<Record<string, string>>,
) => Promise<Record<string, unknown> & { status: number; result?: unknown }>;

export interface Served extends Running {
  readonly url: string;
  readonly post: Post;
}

/** Runs a program in the folder `data`, and resolves once its gateway is ready. */
export async function served(...argv: readonly string[]): Promise<Served> {
  const port = await freePort();
  const flags = ['--folder', 'data', '--http', `${port}`];
  const running = await start(['run', ...argv, ...flags], /v1\/\w+\n/, deploymentToken);
  return { ...running, ...(await gatewayAt(port)) };
}

export async function gatewayAt(port: number): Promise<Pick<Served, 'url' | 'post'>> {
  const url = `http://127.0.0.1:${port}`;
  while (!(await fetch(`${url}/readyz?exclude=nodes`)).ok) await sleep(100);
  const post: Post = async (channel, input, headers = {}) => {
    const response = await fetch(`${url}/v1/${channel}`, {
      method: 'POST',
      headers: { authorization: `Bearer ${deploymentToken}`, ...headers },
      body: JSON.stringify(input),
    });
    return { status: response.status, ...JSON.parse(await response.text()) };
  };
  return { url, post };
}

export interface Unsupervised extends Pick<Served, 'post'> {
  readonly outputOf: (node: string) => string;
  readonly kill: (nodes: readonly string[]) => Promise<unknown>;
  readonly restart: (nodes: readonly string[]) => Promise<unknown>;
}

/** Runs nodes and a gateway without a supervisor, so that a killed node stays down. */
export async function unsupervised(
  program: readonly string[],
  names: readonly string[],
  envOf: (node: string) => NodeJS.ProcessEnv = () => ({}),
): Promise<Unsupervised> {
  const addresses = names.map((name, index) => [name, { address: resolvePath(`${index}.sock`) }]);
  writeFileSync(
    'peers.json',
    JSON.stringify({ schema: 'compart/peers@1', nodes: Object.fromEntries(addresses) }),
  );
  const common = [...program, '--peers=peers.json', '--insecure'];
  const nodes = new Map<string, Running>();
  const startNode = async (name: string): Promise<void> => {
    const index = names.indexOf(name);
    rmSync(`${index}.sock`, { force: true });
    nodes.set(
      name,
      await start(
        ['node', ...common, `--name=${name}`, `--folder=${index}`],
        /"running"/,
        '',
        envOf(name),
      ),
    );
  };
  await Promise.all(names.map(startNode));
  const port = await freePort();
  await start(
    ['gateway', ...common, `--listen=127.0.0.1:${port}`, '--timeout=60'],
    /listening/,
    deploymentToken,
  );
  return {
    ...(await gatewayAt(port)),
    outputOf: (name) => nodes.get(name)?.output() ?? '',
    kill: (some) => Promise.all(some.map((name) => nodes.get(name)?.stop('SIGKILL'))),
    restart: (some) => Promise.all(some.map(startNode)),
  };
}
