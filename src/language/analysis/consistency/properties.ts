/** The properties that the analysis infers for a stream, and the causes of nondeterminism. */

import type { Growth } from './growth.ts';

/** What all complete runs with the same inputs have in common, for each kind of stream. */
export const streamKinds = {
  constant: 'never changes',
  growing: 'only grows, to the same facts in every run',
  events: 'carries the same facts in every run, at varying times',
  settling: 'may retract facts, but ends the same in every run',
  reads: 'reads state that may still change',
  racing: 'may differ between runs',
} as const;

export type StreamKind = keyof typeof streamKinds;

export interface Remedy {
  readonly kind: 'keep' | 'seal' | 'threshold' | 'answer' | 'gossip' | 'coordinate';
  readonly text: string;
}

/** A clause at which the timing of messages may change the result. */
export interface Cause {
  readonly clause: string;
  readonly sensitiveTo: 'order' | 'batching' | 'duplication';
  readonly text: string;
  readonly remedies: readonly Remedy[];
}

export interface Properties {
  readonly kind: StreamKind;
  /** Per column. If a column moves, runs agree only on its final or greatest value. */
  readonly columns: readonly Growth[];
  /** Why the stream is `settling`, `reads` or `racing`. It is empty for the other kinds. */
  readonly causes: readonly Cause[];
}

export const remedies = {
  keep: (name: string): Remedy => ({
    kind: 'keep',
    text: `keep the message: persist the facts of \`${name}\`, so that they meet later ones`,
  }),
  keepExpiry: (name: string): Remedy => ({
    kind: 'keep',
    text: `keep the expiry: derive a relation from the delay on \`${name}\` alone, and persist it`,
  }),
  seal: (name: string): Remedy => ({
    kind: 'seal',
    text: `seal the input: give the messages behind \`${name}\` a key, and wait until all keys of an announced range have arrived`,
  }),
  threshold: (name: string): Remedy => ({
    kind: 'threshold',
    text: `read a threshold: test only whether \`${name}\` has passed a bound`,
  }),
  answer: (name: string): Remedy => ({
    kind: 'answer',
    text: `answer every \`${name}\`, also when nothing matches, if a stale answer is acceptable`,
  }),
  gossip: (name: string): Remedy => ({
    kind: 'gossip',
    text: `gossip every change of \`${name}\` to every replica, without loss or repeatedly`,
  }),
  coordinate: (): Remedy => ({
    kind: 'coordinate',
    text: 'coordinate: let one leader or a consensus protocol decide the order',
  }),
};
