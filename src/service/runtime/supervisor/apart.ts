/**
 * Runs a function in a short-lived process. What that loads and allocates is free again afterwards, and
 * the caller does not stand still meanwhile.
 */

import { fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';

/** A process that runs for a second or two ends before V8's optimizing compiler has paid off. */
export const shortRunFlags: string[] = [...process.execArgv, '--no-opt', '--sparkplug'];

type Reply<T> = { readonly value: T } | { readonly thrown: unknown };

/**
 * Returns a function that calls `job` in a new process, and rejects if that dies. The process runs the
 * module at `url`, which must call this when it is loaded. Arguments and results are plain data.
 */
export function apart<Args extends unknown[], T>(
  url: string,
  name: string,
  job: (...args: Args) => Promise<T>,
): (...args: Args) => Promise<T> {
  // A bundle may put several jobs into one module.
  const flag = `--compart-${name}`;
  if (process.argv[2] === flag) process.on('message', (args: Args) => serve(job(...args)));
  return (...args) =>
    new Promise((resolve, reject) => {
      fork(fileURLToPath(url), [flag], { serialization: 'advanced', execArgv: shortRunFlags })
        .on('message', (reply: Reply<T>) =>
          'value' in reply ? resolve(reply.value) : reject(reply.thrown),
        )
        .on('error', reject)
        .on('close', (code, signal) =>
          reject(new Error(`the ${name} has died (${signal ?? code})`)),
        )
        .send(args);
    });
}

async function serve<T>(result: Promise<T>): Promise<void> {
  const reply: Reply<T> = await result.then(
    (value) => ({ value }),
    (thrown) => ({ thrown }),
  );
  process.send?.(reply, () => process.connected && process.disconnect());
}
