/** Starts commands that keep running, such as `run` and `gateway`, as child processes. */
import { spawn } from 'node:child_process';
import { createServer } from 'node:net';
import { onTestFinished } from 'vitest';
import { compiledPath } from '../../support/compiled.ts';

export interface Running {
  /** Standard output and standard error so far. */
  readonly output: () => string;
  /** Sends SIGTERM, and resolves to the exit status. */
  readonly stop: () => Promise<number | null>;
}

/** Resolves once the output matches `started`. The command is stopped when the test ends. */
export function start(
  argv: readonly string[],
  started: RegExp,
  token: string = '',
): Promise<Running> {
  const child = spawn(process.execPath, [compiledPath('src/tools/cli/main.ts'), ...argv], {
    env: { ...process.env, COMPART_TOKEN: token },
  });
  const exited = new Promise<number | null>((resolve) => child.on('close', resolve));
  const stop = (): Promise<number | null> => {
    child.kill('SIGTERM');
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

export async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as { port: number };
  await new Promise((resolve) => server.close(resolve));
  return port;
}
