/** Runs `http-clients.mjs` in a sandbox, and checks their history. */

import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { createInterface } from 'node:readline';
import type { ClientEvent } from '../../../../src/engine/verify/history/client-history.ts';
import { checkHistory } from '../../../../src/service/measure/history-check.ts';
import type { HistoryVerdict } from '../../../../src/service/measure/load-protocol.ts';
import { outputOf, type Sandbox, scriptsFolder } from './sandbox.ts';

export interface Load {
  readonly count: number;
  /** The time between a client's commands. */
  readonly pauseMs: number;
}

/** Emits `answer` for each acknowledged command. */
export class Clients extends EventEmitter {
  answered = 0;
  readonly #events: ClientEvent[] = [];
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #ended: Promise<unknown>;

  constructor(sandbox: Sandbox, url: string, tokenFile: string, { count, pauseMs }: Load) {
    super();
    const script = `TOKEN=$(cat ${tokenFile}) node ${scriptsFolder}/http-clients.mjs ${url} ${count} ${pauseMs}`;
    this.#child = sandbox.spawn(script, 0);
    // A test that fails stops the sandbox, and nobody then waits for the clients.
    this.#ended = outputOf(this.#child, script);
    this.#ended.catch(() => undefined);
    createInterface({ input: this.#child.stdout }).on('line', (line) => {
      const event: ClientEvent = JSON.parse(line);
      this.#events.push(event);
      if (event.type !== 'ok') return;
      this.answered++;
      this.emit('answer');
    });
  }

  /** Waits for `count` more answers. Throws if two minutes pass without one. */
  async progress(count: number): Promise<void> {
    const goal = this.answered + count;
    while (this.answered < goal) {
      await once(this, 'answer', { signal: AbortSignal.timeout(120_000) }).catch(() => {
        throw new Error(`no answers after ${JSON.stringify(this.#events.slice(-4))}`);
      });
    }
  }

  /** Stops the load, reads all keys back, and checks the whole history. */
  async finish(): Promise<HistoryVerdict> {
    this.#child.stdin.end();
    await this.#ended;
    const { answered } = this;
    const issued = this.#events.filter(({ type }) => type === 'invoke').length;
    // Retries and repeated replies stay inside the gateway.
    const hidden = {
      retried: 0,
      timedOut: 0,
      expired: 0,
      fault: 0,
      duplicated: 0,
      contradictory: 0,
      stray: 0,
    };
    return checkHistory(this.#events, { issued, answered, ...hidden });
  }
}

/** Clients without a pause would take the CPU time that restarting nodes need. */
export const lightLoad: Load = { count: 8, pauseMs: 200 };

/** What `finish` returns if nothing went wrong. */
export const intact = { verdict: 'linearizable', lost: 0, problem: null } as const;
