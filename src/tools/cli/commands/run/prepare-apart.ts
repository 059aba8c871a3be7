/**
 * Runs the `prepare.ts` of `run` or `node` in a short-lived process. A supervisor or a host would
 * otherwise keep TypeScript, Z3 and the optimizer in its memory for as long as the service runs.
 */

import { fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { shortRunFlags } from '../../../../service/runtime/supervisor/apart.ts';
import type { Context } from '../../context.ts';
import { EXIT, type ExitStatus } from '../../exit-status.ts';
import { printError } from '../../failure.ts';
import { planningWords } from '../../options/planning.ts';
import { watchShutdown } from '../../terminal/shutdown.ts';
import { type Stream, styleOf } from '../../terminal/terminal.ts';
import type { HostSettings, NodeFlags } from '../node/prepare.ts';
import type { RunFlags } from './options.ts';
import type { Prepared } from './prepare.ts';

const PREPARE_FLAG = '--compart-prepare';

interface Jobs {
  readonly run: { readonly flags: RunFlags; readonly result: Prepared };
  readonly node: { readonly flags: NodeFlags; readonly result: HostSettings };
}

/** The child writes through the terminal of its parent. */
type StreamTraits = Omit<Stream, 'write' | 'style'> & { readonly hasColor: boolean };

interface Request extends Omit<Context, 'terminal'> {
  readonly streams: Readonly<Record<'out' | 'err', StreamTraits>>;
  readonly file: string;
  readonly job: keyof Jobs;
  readonly flags: Jobs[keyof Jobs]['flags'];
}

type Reply =
  | { readonly kind: 'out' | 'err'; readonly text: string }
  | { readonly kind: 'done'; readonly result: Jobs[keyof Jobs]['result'] | ExitStatus }
  | { readonly kind: 'thrown'; readonly thrown: unknown };

/** Behaves like `prepare`, and settles only once the process is gone. */
export async function prepareApart<Job extends keyof Jobs>(
  { terminal, ...context }: Context,
  file: string,
  flags: Jobs[Job]['flags'],
  job: Job,
): Promise<Jobs[Job]['result'] | ExitStatus> {
  const mayOptimize = planningWords(context.planning).length > 0;
  const child = fork(fileURLToPath(import.meta.url), [PREPARE_FLAG], {
    serialization: 'advanced',
    execArgv: mayOptimize ? process.execArgv : shortRunFlags,
  });
  const stop = watchShutdown();
  void stop.requested.then(() => child.kill('SIGKILL'));
  const replies: Reply[] = [];
  child.on('message', (reply: Reply) => {
    if ('text' in reply) terminal[reply.kind].write(reply.text);
    else replies.push(reply);
  });
  const streams = { out: traitsOf(terminal.out), err: traitsOf(terminal.err) };
  child.send({ ...context, streams, file, flags, job } satisfies Request);
  const how = await new Promise((resolve) => {
    child.on('error', resolve).on('close', (code, signal) => resolve(signal ?? `status ${code}`));
  });
  stop.dispose();
  const [last] = replies;
  if (stop.isRequested()) return stop.status();
  if (last?.kind === 'done') return last.result;
  if (last?.kind === 'thrown') throw last.thrown;
  printError(
    terminal,
    `the process that compiles ${file} has died (${how})`,
    'json' in flags && flags.json,
  );
  return EXIT.environment;
}

function traitsOf({ columns, isTerminal, unicode, style }: Stream): StreamTraits {
  return { columns, isTerminal, unicode, hasColor: style.error('x') !== 'x' };
}

async function serve({ streams, file, flags, job, ...context }: Request): Promise<Reply> {
  const streamOf = (kind: 'out' | 'err'): Stream => ({
    ...streams[kind],
    style: styleOf(streams[kind].hasColor),
    write: (text) => void process.send?.({ kind, text } satisfies Reply),
  });
  const terminal = { out: streamOf('out'), err: streamOf('err'), clock: () => performance.now() };
  try {
    const within = { ...context, terminal };
    if (job === 'run') {
      const { prepare } = await import('./prepare.ts');
      return { kind: 'done', result: await prepare(within, file, flags as RunFlags) };
    }
    const { prepare } = await import('../node/prepare.ts');
    return { kind: 'done', result: await prepare(within, file, flags as NodeFlags) };
  } catch (thrown) {
    return { kind: 'thrown', thrown };
  }
}

if (process.argv[2] === PREPARE_FLAG) {
  process.once('disconnect', () => process.exit());
  process.once('message', async (request: Request) => {
    process.send?.(await serve(request), () => process.exit());
  });
}
