/** Compiles classes from text, and calls them without a service. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { at, defined } from '../../../src/base/assert.ts';
import type { Source } from '../../../src/base/source.ts';
import { embeddedFunction } from '../../../src/engine/exec/embedded-function.ts';
import { compileClass } from '../../../src/frontends/class/compile.ts';
import type { Effect } from '../../../src/frontends/class/guest/host.ts';
import { checkedOf } from '../../support/protocols.ts';

type Files = Readonly<Record<string, string>>;

/** The files are gone afterwards, so the result must be self-contained. */
export async function compiled(text: string, others: Files = {}): ReturnType<typeof compileClass> {
  const folder = mkdtempSync(join(tmpdir(), 'compart-class-'));
  for (const [name, content] of Object.entries({ 'main.ts': text, ...others })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  const result = await compileClass({ name: 'main.ts', text }, join(folder, 'main.ts'));
  rmSync(folder, { recursive: true });
  return result;
}

export async function roleOf(text: string, others: Files = {}): Promise<Source> {
  const result = await compiled(text, others);
  if (result.kind === 'err') throw new Error(result.error.map(({ message }) => message).join('\n'));
  return result.value.role;
}

/** One key of a compiled class. */
export class Instance {
  state = '';
  key = 'a';
  id = 0;
  caller = 'ann';
  /** The late replies so far, as `ID OUTCOME VALUE`. */
  readonly answers: string[] = [];
  nowMs = 1_000_000;
  /** Null if no alarm is set. */
  wakesAtMs: number | null = null;
  readonly #invoke: ReturnType<typeof embeddedFunction>;

  constructor(role: Source) {
    const { code } = at(checkedOf(role).program.functions, 0);
    this.#invoke = embeddedFunction(defined(code, 'a class has code'));
  }

  /** Returns the result, or `{ threw }` or `{ invalid }` with the message. */
  call(method: string, args: object = {}): unknown {
    const [, outcome, value] = this.#apply(method, JSON.stringify(args));
    return outcome === 'returned' ? JSON.parse(value) : { [outcome]: value };
  }

  /** Lets time pass, and returns the number of sleeps that ended. */
  wait(ms: number): number {
    const endMs = this.nowMs + ms;
    let sleeps = 0;
    for (; this.wakesAtMs !== null && this.wakesAtMs <= endMs; sleeps++) {
      this.nowMs = this.wakesAtMs;
      this.#apply('', '');
    }
    this.nowMs = endMs;
    return sleeps;
  }

  #apply(method: string, args: string): Effect {
    const effect = this.#invoke(
      method,
      args,
      this.state,
      this.id++,
      this.nowMs,
      this.caller,
      0,
      this.key,
    ) as Effect;
    const [state, , , sleepMs, wakesAtMs, answers] = effect;
    for (const [, ...answer] of answers) this.answers.push(answer.join(' '));
    this.state = state;
    this.wakesAtMs = sleepMs === 0 ? null : wakesAtMs;
    return effect;
  }
}
