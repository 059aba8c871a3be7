/**
 * The server of `optimize explore`. It has two routes: `GET /` returns the page, and
 * `POST /jobs` runs a command of this program on the text in the request.
 */

import { spawn } from 'node:child_process';
import { randomBytes, timingSafeEqual } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text as readBody } from 'node:stream/consumers';
import { z } from 'zod';
import { parseJson } from '../../../../base/json-document.ts';
import { ok, type Result } from '../../../../base/result.ts';
import { linkImports } from '../../../../language/syntax/link.ts';
import { bind } from '../../../../service/wire/sockets.ts';
import { cliEntry } from '../../../api/shipped-folder.ts';
import type { JobEvent, JobRequest } from '../../../explorer/document.ts';

export interface ServerOptions {
  readonly page: string;
  /** 0 selects any free port. */
  readonly port: number;
  readonly functionsFile: string | null;
}

export interface ExplorerServer {
  /** The address of the page, with its token. */
  readonly url: string;
  /** Also ends all jobs. */
  readonly close: () => Promise<void>;
}

const bodyBytesMax = 32 << 20;
const jobsMax = 4;

const headers = {
  'cache-control': 'no-store',
  'content-security-policy': "frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
};

const count = z.int().nonnegative().optional();

const fact = z
  .string()
  .max(10_000)
  .refine((text) => !text.includes('\0'))
  .optional();

const jobRequest = z.object({
  command: z.enum(['optimize', 'sim', 'verify']),
  name: z.string(),
  input: z.union([z.string(), z.looseObject({})]),
  flags: z.strictObject({
    machines: count,
    seed: count,
    commands: count,
    clients: count,
    why: fact,
    'why-not': fact,
    faults: z.enum(['none', 'all']).optional(),
    model: z.enum(['node', 'published']).optional(),
    set: z.array(z.string().regex(/^\w+=-?\d+$/)).optional(),
    'route-clients': z.boolean().optional(),
  }),
});

const commandLines = {
  optimize: ['explore', '--json'],
  sim: ['sim', '--json', '--events'],
  verify: ['verify', '--json'],
} as const;

/** Starts to listen on 127.0.0.1. An error is the code of the system, such as `EADDRINUSE`. */
export async function serveExplorer(
  options: ServerOptions,
): Promise<Result<ExplorerServer, string>> {
  const token = randomBytes(24).toString('base64url');
  const jobs = new Set<Promise<void>>();
  let hosts: readonly string[] = [];
  const handle = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const reply = (status: number, text: string, type = 'text/plain'): void =>
      void response
        .writeHead(status, { ...headers, 'content-type': `${type}; charset=utf-8` })
        .end(text);
    const { host = '', origin = `http://${host}`, 'content-length': length } = request.headers;
    // A foreign name that resolves to this machine is how a web site would reach the server.
    if (!hosts.includes(host)) return reply(403, 'This server answers only as 127.0.0.1.\n');
    if (origin !== `http://${host}`) return reply(403, 'Other sites may not call this server.\n');
    const [path, query] = (request.url ?? '').split('?');
    if (!isSame(new URLSearchParams(query).get('token') ?? '', token)) {
      return reply(401, 'Open the whole address that `optimize explore` has printed.\n');
    }
    const route = `${request.method} ${path}`;
    if (route === 'GET /') return reply(200, options.page, 'text/html');
    if (route !== 'POST /jobs') return reply(404, 'There is no such page.\n');
    if (!(Number(length) <= bodyBytesMax)) return reply(413, 'The request is too large.\n');
    const job = readJob(await readBody(request));
    if (typeof job === 'string') return reply(400, `${job}\n`);
    if (jobs.size >= jobsMax) return reply(429, 'Too many jobs are running. Cancel one.\n');
    const running = runJob(job, options.functionsFile, response);
    jobs.add(running);
    await running.finally(() => jobs.delete(running));
  };
  const server = createServer((request, response) => {
    handle(request, response).catch(() => response.destroy());
  });
  const bound = await bind(server, { kind: 'tcp', host: '127.0.0.1', port: options.port });
  if (bound.kind === 'err') return bound;
  const port = bound.value.address.kind === 'tcp' ? bound.value.address.port : 0;
  hosts = [`127.0.0.1:${port}`, `localhost:${port}`];
  const close = async (): Promise<void> => {
    server.close();
    server.closeAllConnections();
    await Promise.allSettled(jobs);
  };
  return ok({ url: `http://${hosts[0]}/?token=${token}`, close });
}

function isSame(given: string, secret: string): boolean {
  const [a, b] = [Buffer.from(given), Buffer.from(secret)];
  return a.length === b.length && timingSafeEqual(a, b);
}

/** Returns the job, or what is wrong with it. */
function readJob(body: string): JobRequest | string {
  const data = parseJson(body);
  const parsed = jobRequest.safeParse(data.kind === 'ok' ? data.value : undefined);
  if (!parsed.success) return z.prettifyError(parsed.error);
  const job = parsed.data as JobRequest;
  if (typeof job.input !== 'string') return job;
  // The command would look for a missing import on the disk. A plan never makes it read a file.
  const source = { name: fileNameOf(job), text: job.input };
  const linked = linkImports(source, () => ({ kind: 'err', error: { reason: '' } }));
  return linked.kind === 'ok' ? job : 'The program must include the files that it imports.';
}

function fileNameOf({ name, input }: JobRequest): string {
  const stem = name.replace(/[^\w-]|^-/g, '_').slice(0, 64) || 'program';
  return `${stem}.${typeof input === 'string' ? 'ir' : 'json'}`;
}

/** Runs the command in a folder of its own, until it ends or the page closes the connection. */
async function runJob(
  job: JobRequest,
  functionsFile: string | null,
  response: ServerResponse,
): Promise<void> {
  const { command, input } = job;
  const flags: string[] = [];
  for (const [name, value] of Object.entries({ ...job.flags, functions: functionsFile })) {
    if (value === false || value === null) continue;
    if (value === true) flags.push(`--${name}`);
    else for (const each of [value].flat()) flags.push(`--${name}=${each}`);
  }
  const folder = mkdtempSync(join(tmpdir(), 'compart-playground-'));
  try {
    const file = fileNameOf(job);
    writeFileSync(join(folder, file), typeof input === 'string' ? input : JSON.stringify(input));
    // In a process group of its own, so that cancelling also ends the workers of `verify`.
    const child = spawn(process.execPath, [cliEntry, ...commandLines[command], file, ...flags], {
      cwd: folder,
      env: { ...process.env, COMPART_PROGRESS: '1', NO_COLOR: '1' },
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: true,
    });
    const cancel = (): void => {
      const isRunning = child.exitCode === null && child.signalCode === null;
      if (isRunning && child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
    };
    const send = (event: JobEvent): void => void response.write(`${JSON.stringify(event)}\n`);
    response.on('close', cancel);
    process.on('exit', cancel);
    response.writeHead(200, { ...headers, 'content-type': 'application/x-ndjson' }).flushHeaders();
    child.stderr.setEncoding('utf8').on('data', (progress: string) => send({ progress }));
    const ended = new Promise<number | null>((resolve) => {
      child.on('close', resolve).on('error', () => resolve(null));
    });
    const [output, status] = await Promise.all([readBody(child.stdout), ended]);
    process.off('exit', cancel);
    send({ status, output });
    response.end();
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
