/**
 * Caches solver replies by the hash of the solver version and the query, optionally in a file. The
 * cache holds the solver's raw output, so a cached reply goes through the same strict parser as a
 * fresh one.
 */

import { existsSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { z } from 'zod';
import { sha256 } from '../../base/digest.ts';
import { compareStrings } from '../../base/order.ts';
import type { Job, Reply } from './z3-thread.ts';

export interface ReplyCache {
  /** Returns the cached reply, or calls `solve`. Concurrent identical queries share one call. */
  readonly lookup: (job: Job, solve: () => Promise<Reply>) => Promise<Reply>;
  /** Writes the cache file, if there is one and the cache has changed. */
  readonly save: () => Promise<void>;
}

const fileShape = z.object({
  engine: z.string(),
  replies: z.record(z.string(), z.object({ answer: z.string(), details: z.string() })),
});

export function createReplyCache(engine: string, file: string | null): ReplyCache {
  const known = new Map<string, Reply>(file === null ? [] : readReplies(engine, file));
  const inFlight = new Map<string, Promise<Reply>>();
  let isDirty = false;

  const lookup: ReplyCache['lookup'] = async (job, solve) => {
    const key = hash(engine, job);
    const shared = known.get(key) ?? (await inFlight.get(key));
    // If the shared query was interrupted, this caller must run it again.
    if (shared?.kind === 'answered') return shared;
    const pending = solve();
    inFlight.set(key, pending);
    const reply = await pending;
    if (inFlight.get(key) === pending) inFlight.delete(key);
    if (reply.kind === 'answered') {
      known.set(key, reply);
      isDirty = true;
    }
    return reply;
  };

  const save = async (): Promise<void> => {
    if (file === null || !isDirty) return;
    const sorted = [...known].sort(([left], [right]) => compareStrings(left, right));
    const replies = Object.fromEntries(
      sorted.flatMap(([key, reply]) =>
        reply.kind === 'answered'
          ? [[key, { answer: reply.answer, details: reply.details }] as const]
          : [],
      ),
    );
    await writeFile(file, `${JSON.stringify({ engine, replies }, null, 1)}\n`);
    isDirty = false;
  };

  return { lookup, save };
}

/**
 * Reads the cache file. A missing or malformed file, or one from another solver version, is
 * ignored.
 */
function readReplies(engine: string, file: string): [string, Reply][] {
  if (!existsSync(file)) return [];
  const parsed = fileShape.safeParse(parseJson(readFileSync(file, 'utf8')));
  if (!parsed.success || parsed.data.engine !== engine) return [];
  return Object.entries(parsed.data.replies).map(([key, reply]) => [
    key,
    { kind: 'answered', ...reply },
  ]);
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}

function hash(engine: string, { script, onSat, onUnsat }: Job): string {
  return sha256(JSON.stringify([engine, script, onSat, onUnsat]));
}
