/**
 * Detects that no message is in flight on the strict channels behind a node, whose group is closed to
 * other inputs (ADR 64). It works in any plan, because it follows the links.
 *
 * A wave passes over each of those links behind its messages, and returns by the echo algorithm. If no
 * node has evaluated such a message between two waves, the first has left none behind (Mattern, 1987).
 */

import type { NodeInput } from '../../../engine/exec/node-state.ts';
import { sendsBetween, type Topology, type TopologyNode } from '../../../engine/exec/topology.ts';
import { isStrict } from '../../../language/ir/buckets.ts';
import { innerChannels } from '../../../language/ir/schema.ts';
import { drainMs } from '../../wire/limits.ts';
import type { Flush, Flushed } from '../../wire/signals.ts';
import type { Clock } from '../../wire/stream.ts';
import { compareWaves } from './waves.ts';

export interface DrainOptions {
  readonly topology: Topology;
  readonly identity: TopologyNode;
  readonly clock: Clock;
  /** Sends behind the messages for that node, or not at all. */
  readonly send: (to: TopologyNode, flush: Flush) => void;
  /** Calls back once the inputs so far are evaluated, and their messages have left. */
  readonly afterInputs: (call: () => void) => void;
}

interface Wave {
  readonly flush: Flush;
  /** The strict messages that this node had evaluated when it passed the wave on. */
  readonly evaluated: number;
  readonly unanswered: Set<TopologyNode>;
  readonly onDone: (wasActive: boolean) => void;
  wasActive: boolean;
}

/** A wave ends with a connection that breaks, so one that takes this long is replaced. */
const waveMs = 1000;
const betweenMs = 2;

export class Drain {
  readonly #options: DrainOptions;
  readonly #strict: ReadonlySet<string>;
  readonly #receivers: readonly TopologyNode[];
  /** The latest wave of each origin. */
  readonly #waves = new Map<number, Wave>();
  #evaluated = 0;
  #lastWave = 0;
  #cancel: () => void = () => undefined;

  constructor(options: DrainOptions) {
    const { topology, identity } = options;
    const { program, nodes } = topology;
    this.#options = options;
    this.#strict = new Set(
      innerChannels(program)
        .filter(isStrict)
        .map(({ name }) => name),
    );
    this.#receivers = nodes.filter(
      (to) =>
        to !== identity &&
        sendsBetween(topology, identity, to).some(({ relation }) => this.#strict.has(relation)),
    );
  }

  count(batch: readonly NodeInput[]): void {
    for (const input of batch) {
      if (input.kind === 'message' && this.#strict.has(input.channel)) this.#evaluated += 1;
    }
  }

  /** Calls back once nothing is in flight, unless that takes `drainMs` or a later call replaces this one. */
  await(life: number, onDrained: () => void): void {
    const { clock, identity } = this.#options;
    const endMs = clock.now() + drainMs;
    const begin = (followsWave: boolean): void => {
      this.#cancel();
      if (clock.now() > endMs) return;
      this.#cancel = clock.after(waveMs, () => begin(false));
      const number = ++this.#lastWave;
      this.handleFlush({ kind: 'flush', origin: identity.index, life, number }, (wasActive) => {
        if (number !== this.#lastWave) return;
        this.#cancel();
        if (followsWave && !wasActive) onDrained();
        else this.#cancel = clock.after(betweenMs, () => begin(true));
      });
    };
    begin(false);
  }

  /** Only the first flush of a wave waits for the nodes behind this one. */
  handleFlush(flush: Flush, onDone: Wave['onDone']): void {
    this.#options.afterInputs(() => {
      const previous = this.#waves.get(flush.origin);
      if (previous !== undefined && compareWaves(flush, previous.flush) <= 0) return onDone(false);
      const evaluated = this.#evaluated;
      const wasActive = evaluated !== previous?.evaluated;
      const unanswered = new Set(this.#receivers);
      this.#waves.set(flush.origin, { flush, evaluated, unanswered, onDone, wasActive });
      for (const to of unanswered) this.#options.send(to, flush);
      if (unanswered.size === 0) onDone(wasActive);
    });
  }

  handleFlushed(from: TopologyNode, flushed: Flushed): void {
    const wave = this.#waves.get(flushed.origin);
    if (wave === undefined || compareWaves(flushed, wave.flush) !== 0) return;
    wave.wasActive ||= flushed.wasActive;
    if (wave.unanswered.delete(from) && wave.unanswered.size === 0) wave.onDone(wave.wasActive);
  }
}
