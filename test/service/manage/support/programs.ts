/** Programs for the tests of managed deployments, and clients that check their answers. */

import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { compileClass } from '../../../../src/frontends/class/compile.ts';
import type { Design } from '../../../../src/language/ir/design.ts';
import { printProgram } from '../../../../src/language/ir/print/program.ts';
import { onlyRoleOf } from '../../../../src/language/replication/movable.ts';
import type { Client } from '../../../../src/service/client/client.ts';
import type { Target } from '../../../../src/service/manage/release.ts';
import { loadDirectory } from '../../../../src/tools/api/directory.ts';
import { searchBuckets } from '../../../../src/tools/cli/input/buckets.ts';
import { type Deployable, targetOf } from '../../../../src/tools/cli/input/target.ts';
import { checkedOf, readImport } from '../../../support/protocols.ts';
import { designed } from '../../../support/services.ts';

/** Each key has a counter. Its tickets show any command that is lost or executed twice. */
export const counters: string = `role client external
role counters sequential {
  durable relation total(k: int, n: int) key (k)
  counted(k, n + 1) :- take(_, _, k), total(k, n)
  counted(k, 1) :- take(_, _, k), !total(k, _)
  total(k, n) :+ counted(k, n)
  total(k, n) :+ total(k, n), !counted(k, _)
  ticket@c(id, n) :~ take(c, id, k), counted(k, n)
}
channel take(c: client, id: int, k: int): client -> counters once
channel ticket(id: int, n: int): counters -> client
workload {
  issue take(me, id, key) to counters until ticket(id, _)
  keys 1000
  clients 64
}`;

export async function managed(plan: Deployable): Promise<Target> {
  const target = await targetOf(plan, 'plan.json');
  if (target.kind === 'err' || typeof target.value === 'string')
    throw new Error(JSON.stringify(target));
  return target.value;
}

const targets = new Map<string, Promise<Target>>();

/** Compiles a program for one group. With `design`, it does so as for a plan with that design. */
export function compiled(
  text: string,
  replication = 'raft tolerating 0',
  design: Design = {},
): Promise<Target> {
  const compile = async (): Promise<Target> => {
    const source = { name: 'test.ir', text: `${text}\nreplicate all by ${replication}\n` };
    const checked = checkedOf(source, { readImport });
    const role = onlyRoleOf(checked.written);
    const direct = role && (await searchBuckets(checked)).design[role];
    const keyed = direct ? { [role]: { ...direct, ...design[role], keys: direct.keys } } : design;
    const base = designed(checked, keyed);
    const ir = printProgram(base.program);
    const f = Math.min(...(base.program.display?.tolerated ?? []).map(([, count]) => count));
    const directory = loadDirectory(f).text;
    const plan = { roles: [], groups: [{ count: 1, tolerates: f }], predicted: { throughput: 0 } };
    const document = { design: keyed, ir, directory, cost: {}, plan };
    const texts = { running: base, original: checked, base };
    return managed({ texts, document } as unknown as Deployable);
  };
  const key = JSON.stringify([text, replication, design]);
  const target = targets.get(key) ?? compile();
  targets.set(key, target);
  return target;
}

/** Compiles a program as `run` does without a plan. It gets no log. */
export function unreplicated(text: string): Promise<Target> {
  const checked = checkedOf({ name: 'test.ir', text }, { readImport });
  return managed({ texts: { running: checked, original: checked } });
}

export async function compiledClass(text: string): Promise<Target> {
  const file = join(mkdtempSync(join(tmpdir(), 'class-')), 'service.ts');
  writeFileSync(file, text);
  const result = await compileClass({ name: 'service.ts', text }, file);
  if (result.kind === 'err') throw new Error(result.error[0]?.message);
  return compiled(result.value.role.text);
}

/**
 * Checks the history of `counters` while it happens. It is linearizable exactly if the tickets of each
 * key are 1, 2, 3, .., and each call gets a higher one than all calls that ended before it began.
 */
export class TicketChecker {
  answered = 0;
  readonly #problems: string[] = [];
  /** By key: the highest ticket, and the lower ones that nobody has got yet. */
  readonly #highest = new Map<number, number>();
  readonly #gaps = new Set<string>();

  async take(client: Client, k: number): Promise<void> {
    const floor = this.#highest.get(k) ?? 0;
    const { n } = (await client.call('take', { k })) as { n: number };
    const highest = this.#highest.get(k) ?? 0;
    this.answered += 1;
    if (n <= floor) this.#problems.push(`key ${k} went back from ${floor} to ${n}`);
    else if (n <= highest && !this.#gaps.delete(`${k}:${n}`))
      this.#problems.push(`key ${k} gave ${n} twice`);
    for (let skipped = highest + 1; skipped < n; skipped++) this.#gaps.add(`${k}:${skipped}`);
    this.#highest.set(k, Math.max(highest, n));
  }

  /** Is complete only once all calls have ended. */
  problems(): readonly string[] {
    return [...this.#problems, ...Array.from(this.#gaps, (gap) => `nobody got the ticket ${gap}`)];
  }
}

export interface Repeating {
  /** Resolves once the steps in progress have ended. */
  readonly stop: () => Promise<void>;
}

/** Runs `count` loops of a step. */
export function repeat(count: number, step: () => Promise<unknown>): Repeating {
  let isStopping = false;
  const loop = async (): Promise<void> => {
    while (!isStopping) await step();
  };
  const ended = Promise.all(Array.from({ length: count }, loop));
  ended.catch(() => undefined);
  return {
    stop: async () => {
      isStopping = true;
      await ended;
    },
  };
}
